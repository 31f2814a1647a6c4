"""The operations that control trading: phases, days, splits, bands and cancels."""

import re
import shlex
from typing import Annotated, Final

from msgspec import Meta

from oms.admin import halt_notes
from oms.admin.common_fields import Symbol
from oms.admin.defined.money import Key, Posted
from oms.admin.fields import NOT_REPORTED, U32_MAX, described, nothing_named
from oms.admin.instruments import UNSIGNED
from oms.admin.invalid import usable, wrong
from oms.admin.names import BLANKS
from oms.admin.new_names import ALL
from oms.admin.operation import About, Facts, Operation, Plan, Result, Role, Step, one_step
from oms.admin.trading_day import next_trading_day, parse_date
from oms.admin.wanted import rows_named_by
from oms.messages import admin_commands as ac
from oms.messages import views
from oms.messages.directory_parts import Also, RowSelection
from oms.messages.enums import HaltRank, Phase, Side
from oms.messages.records import RULES_OF_ACTS
from oms.messages.rule_versions import (
    RULES_AUCTION_BANDS,
    RULES_FINISHED_DAYS,
    RULES_LASTING_KEYS,
    RULES_RESUMED_OPENING,
)

_NS_PER_S: Final = 1_000_000_000
_SECONDS_MAX: Final = 9e9  # As nanoseconds, this still fits a command.
_RATIO: Final = re.compile(r"\s*([0-9]{1,9})\s*:\s*([0-9]{1,9})\s*")
PHASES: Final = tuple(Phase.__members__)
_AUCTIONS: Final = (Phase.OPENING_AUCTION, Phase.VOLATILITY_AUCTION, Phase.CLOSING_AUCTION)
# This selects an instrument that is named like the keyword. It is too long to be a symbol.
_SYMBOL_ALL: Final = f"symbol:{ALL}"


class SetPhase(Operation[Result], frozen=True, kw_only=True):
    """Set the trading phase of one instrument or of all.

    A halt lasts until you end it, also on later days. `all` does not end the halt of an instrument
    that you have halted by its symbol.

    Example: oms admin phase ALDER HALTED
    """

    about = About(
        name="set-phase",
        words="phase",
        group="Trading",
        arguments=("symbol", "phase"),
        is_destructive=True,
    )

    symbol: Annotated[str, described("The instrument's symbol, or `all`.")]
    phase: Annotated[
        str,
        described(
            "The new phase: PRE_OPEN, OPENING_AUCTION, CONTINUOUS, VOLATILITY_AUCTION,"
            " CLOSING_AUCTION, HALTED, CANCEL_ONLY or CLOSED.",
            choices=PHASES,
        ),
    ]
    seconds: Annotated[
        float,
        described(
            "End the auction automatically after this many seconds (0: at the next phase change).",
            ge=0,
            le=_SECONDS_MAX,
            flags=("--for",),
        ),
    ] = 0.0
    abandon_auction: Annotated[bool, described("Allow canceling a halted auction's orders.")] = (
        False
    )

    def wanted(self) -> RowSelection | None:
        if self.symbol == ALL:
            return RowSelection(also=Also.ALL_INSTRUMENTS)
        return rows_named_by(self, symbols=[ALL] if self.symbol == _SYMBOL_ALL else ())

    def opens_all(self) -> bool:
        """Whether every instrument could trade, at once or when an auction ends."""
        names = (phase.name for phase in (Phase.CONTINUOUS, *_AUCTIONS))
        return self.symbol == ALL and self.phase.upper() in names

    def plan(self, facts: Facts) -> Plan[Result]:
        phase = phase_named(self.phase)
        if facts.has_groups:
            why = (
                "it would open the schedule's groups outside their times; name a symbol, or end a"
                " halt of the market with `oms admin timetable resume --end-halt`"
            )
            raise wrong(f"{phase.name} cannot be set for all instruments", why, "symbol")
        if self.seconds and phase not in _AUCTIONS:
            why = f"only an auction ends automatically, and {phase.name} is not an auction"
            raise wrong("--for cannot be used with this phase", why, "seconds")
        is_all = self.symbol == ALL
        symbol = ALL if self.symbol == _SYMBOL_ALL else self.symbol
        one = 0 if is_all else facts.names.instrument(symbol).instrument_id
        if not self.abandon_auction:
            _check_halted_auctions(facts.directory, one, phase)
        notes = []
        if is_all and any(it.symbol.strip(BLANKS) == ALL for it in facts.directory.instruments):
            notes.append(
                f"{ALL} selects every instrument; to select only the instrument named {ALL}, write"
                f" {_SYMBOL_ALL}"
            )
        if phase is not Phase.CLOSED and not facts.directory.is_day_open:
            notes.append(
                "no trading day is open; the next day will start in this phase instead of PRE_OPEN"
            )
            if phase is Phase.CONTINUOUS and facts.directory.rule_version >= RULES_FINISHED_DAYS:
                notes.append("an instrument with crossing or auction orders becomes PRE_OPEN")
        if is_all and phase is not Phase.CLOSED and _has_delisted(facts):
            notes.append("delisted instruments stay CLOSED")
        subject = "all instruments" if is_all else self.symbol
        sentence = f"the phase of {subject} is {phase.name}"
        if phase in halt_notes.HALTS:
            notes.append(halt_notes.duration(facts.directory, self.symbol))
        elif is_all:
            notes += halt_notes.after_change_of_all(facts.directory, HaltRank.ALL)
        if is_all and any(it.halt_rank == HaltRank.NAMED for it in facts.directory.instruments):
            sentence += ", except for those that were halted by name"
        if phase is Phase.CONTINUOUS and halt_notes.has_killed(facts.directory, one):
            sentence = f"requested CONTINUOUS for {subject}, but a killed instrument does not trade"
            notes += halt_notes.still_killed(facts.directory, one)
        elif phase is Phase.CONTINUOUS and _can_stay_paused(facts, one):
            sentence += ", unless orders still cross outside the price band"
            notes.append("such orders extend the auction; widen the band to let them trade")
        return one_step(
            sentence,
            ac.SetPhase(*UNSIGNED, one, phase, round(self.seconds * _NS_PER_S)),
            notes=notes,
        )


def _check_halted_auctions(directory: views.Directory, instrument_id: int, phase: Phase) -> None:
    """Reject a phase that would cancel the orders for a halted auction. Raises: InvalidField."""
    for auction in (Phase.OPENING_AUCTION, Phase.CLOSING_AUCTION):
        keeping = [auction, Phase.CLOSED, *halt_notes.HALTS]
        if auction is Phase.OPENING_AUCTION:
            keeping.append(Phase.PRE_OPEN)
            if directory.rule_version >= RULES_RESUMED_OPENING:
                keeping.append(Phase.CONTINUOUS)
        halted = [
            one
            for one in directory.instruments
            if one.halted_auction == auction
            and (one.instrument_id == instrument_id if instrument_id else _follows_all(one))
        ]
        if halted and phase not in keeping:
            raise wrong(
                f"{phase.name} would cancel the orders for the halted auction of"
                f" {halt_notes.symbols_of(halted)}",
                f"resume the auction with `oms admin phase SYMBOL {auction.name}`, or add"
                " --abandon-auction to cancel its orders",
                "phase",
            )


def _follows_all(instrument: views.InstrumentView) -> bool:
    return instrument.halt_rank != HaltRank.NAMED


def _has_delisted(facts: Facts) -> bool:
    return any(one.is_delisted for one in facts.directory.instruments)


def _can_stay_paused(facts: Facts, instrument_id: int) -> bool:
    """Whether that instrument, or any if it is 0, has bands and may have collected orders."""
    is_for_all = facts.directory.rule_version >= RULES_AUCTION_BANDS
    return any(
        one.phase == Phase.VOLATILITY_AUCTION
        or (is_for_all and one.has_bands and one.phase != Phase.CONTINUOUS)
        for one in facts.directory.instruments
        if instrument_id in (0, one.instrument_id)
    )


def phase_named(name: str) -> Phase:
    if name.upper() not in PHASES:
        why = f"the phases are {', '.join(PHASES)}"
        raise wrong(f"{name!r} is not a valid phase", why, "phase")
    return Phase[name.upper()]


class DayStarted(Result, frozen=True, kw_only=True):
    """The result of starting a trading day.

    Attributes:
        trading_date: The date, as the number yyyymmdd.
    """

    trading_date: Annotated[int, Meta(description="The date, as the number yyyymmdd.")]


class StartDay(Operation[DayStarted], frozen=True, kw_only=True):
    """Start a trading day.

    Every session's outgoing sequence numbers restart at 1. Orders are collected but not matched
    until you open the market with `oms admin phase all CONTINUOUS`.
    """

    about = About(name="start-day", words="day start", group="Trading")

    date: (
        Annotated[
            str,
            described(
                "The trading date, as YYYY-MM-DD (default: today, or the day after the last"
                " trading day if that is later)."
            ),
        ]
        | None
    ) = None

    def wanted(self) -> RowSelection | None:
        return RowSelection(also=Also.ALL_INSTRUMENTS)

    def plan(self, facts: Facts) -> Plan[DayStarted]:
        with usable(f"{self.date!r} is not a valid date", "date"):
            wanted = None if self.date is None else parse_date(self.date)
        day, midnight_ns = next_trading_day(
            facts.now_ns, facts.time_zone, last=facts.directory.trading_date, wanted=wanted
        )
        instruments = [one for one in facts.directory.instruments if not one.is_delisted]
        note = "no instrument is trading yet; open the market with `oms admin phase all CONTINUOUS`"
        if trading := sum(one.phase == Phase.CONTINUOUS for one in instruments):
            note = (
                f"{trading} of {len(instruments)} instruments are trading, because they were set to"
                " CONTINUOUS before the day started"
            )
        step = Step([ac.StartDay(*UNSIGNED, day, midnight_ns)], f"started the trading day {day}")
        notes = (
            note,
            *halt_notes.still_halted(facts.directory),
            *halt_notes.still_killed(facts.directory),
        )
        return Plan([step], DayStarted(trading_date=day, notes=notes))


class EndDay(Operation[Result], frozen=True, kw_only=True):
    """End the trading day, which expires all DAY orders."""

    about = About(name="end-day", words="day end", group="Trading", is_destructive=True)

    def wanted(self) -> RowSelection | None:
        return RowSelection(also=Also.ALL_INSTRUMENTS)

    def plan(self, facts: Facts) -> Plan[Result]:
        return one_step(
            "ended the trading day; DAY orders expire",
            ac.EndDay(*UNSIGNED),
            notes=halt_notes.after_change_of_all(facts.directory, HaltRank.SCHEDULE),
        )


class Split(Operation[Posted], frozen=True, kw_only=True):
    """Apply a stock split or reverse split to an instrument.

    The instrument must be halted or closed. Positions, open orders and prices are adjusted.
    Partly filled orders are canceled. Fractional shares are paid in cash at the last price.

    Example: oms admin split ALDER 3:1
    """

    about = About(
        name="split",
        words="split",
        group="Instruments",
        arguments=("symbol", "ratio"),
        is_destructive=True,
    )

    symbol: Symbol
    ratio: Annotated[
        str,
        described("The ratio NEW:OLD. 3:1 turns one share into three, and 1:3 is a reverse split."),
    ]
    key: Key = 0

    def plan(self, facts: Facts) -> Plan[Posted]:
        match = _RATIO.fullmatch(self.ratio)
        if match is None:
            why = "the ratio must have the form NEW:OLD, such as 3:1 or 1:3"
            raise wrong(f"{self.ratio!r} is not a valid split ratio", why, "ratio")
        new, old = map(int, match.groups())
        facts.names.require_rules(RULES_LASTING_KEYS if self.key else ac.RULES_OF_SPLIT)
        one = facts.names.instrument(self.symbol).instrument_id
        command = ac.SplitShares(*UNSIGNED, one, new, old, self.key)
        step = Step([command], f"split {self.symbol} {new}:{old}")
        return Plan([step], Posted())


StaticBand = Annotated[
    int,
    described(
        "The band around the last auction price, in basis points (0: no static band).",
        ge=0,
        le=U32_MAX,
    ),
]
DynamicBand = Annotated[
    int,
    described(
        "The band around the last trade price, in basis points (0: no dynamic band).",
        ge=0,
        le=U32_MAX,
    ),
]


class SetBands(Operation[Result], frozen=True, kw_only=True):
    """Set the price bands that trigger a volatility auction.

    Omitted options keep their values.

    Example: oms admin bands ALDER --static 1000 --dynamic 300 --for 120
    """

    about = About(name="set-bands", words="bands", group="Instruments", arguments=("symbol",))

    symbol: Symbol
    static: StaticBand | None = None
    dynamic: DynamicBand | None = None
    seconds: (
        Annotated[
            float,
            described(
                "The duration of a volatility auction, in seconds (0: until the next phase"
                " change).",
                ge=0,
                le=_SECONDS_MAX,
                flags=("--for",),
            ),
        ]
        | None
    ) = None

    def plan(self, facts: Facts) -> Plan[Result]:
        if self == SetBands(symbol=self.symbol):
            raise nothing_named(self)
        now = facts.names.instrument(self.symbol)
        static, dynamic = self._bands(now)
        kept_ns = now.volatility_auction_ns
        duration_ns = kept_ns if self.seconds is None else round(self.seconds * _NS_PER_S)
        return one_step(
            f"price bands of {self.symbol}: static {static}, dynamic {dynamic} basis points",
            ac.SetBands(*UNSIGNED, now.instrument_id, static, dynamic, duration_ns),
            notes=[self._duration_note(duration_ns)] if static or dynamic else [],
        )

    def _bands(self, now: views.InstrumentView) -> tuple[int, int]:
        if now.band_bps is None and now.has_bands and None in {self.static, self.dynamic}:
            raise wrong("both --static and --dynamic are required", NOT_REPORTED, "static")
        static, dynamic = now.band_bps or (0, 0)
        return (
            static if self.static is None else self.static,
            dynamic if self.dynamic is None else self.dynamic,
        )

    def _duration_note(self, duration_ns: int) -> str:
        if duration_ns:
            return f"a volatility auction lasts {duration_ns / _NS_PER_S:,.10g} s"
        return (
            "warning: a volatility auction lasts until the next phase change; to limit it, run"
            f" `oms admin bands {shlex.quote(self.symbol)} --for SECONDS`"
        )


class Cancel(Operation[Result], frozen=True, kw_only=True):
    """Cancel all open orders that match the given options.

    Example: oms admin cancel --user GUEST --symbol ALDER
    """

    about = About(
        name="cancel", words="cancel", group="Orders", role=Role.RISK, is_destructive=True
    )

    user: Annotated[str, described("Cancel only this user's orders.")] | None = None
    account: Annotated[str, described("Cancel only this account's orders.")] | None = None
    symbol: Annotated[str, described("Cancel only orders in this instrument.")] | None = None
    side: (
        Annotated[
            str, described("Cancel only orders on this side: BUY or SELL.", choices=("BUY", "SELL"))
        ]
        | None
    ) = None
    everything: Annotated[
        bool,
        described(
            "Cancel every order in the venue. It cannot be combined with a narrower scope.",
            flags=("--all",),
        ),
    ] = False

    def plan(self, facts: Facts) -> Plan[Result]:
        user, account, symbol, side = self.user, self.account, self.symbol, self.side
        scope = {"user": user, "account": account, "symbol": symbol, "side": side}
        named = [f"{name} {value}" for name, value in scope.items() if value is not None]
        if not named and not self.everything:
            why = "either --all or one of --user, --account, --symbol and --side is required"
            raise wrong("this command would cancel every order", why, "everything")
        if named and self.everything:
            why = f"--all selects every order, but the scope is also limited to {', '.join(named)}"
            raise wrong("the scope is contradictory", why, "everything")
        if side is not None and side.upper() not in {"BUY", "SELL"}:
            raise wrong(f"{side!r} is not a valid side", "the side must be BUY or SELL", "side")
        names = facts.names
        others = (
            0 if account is None else names.account(account).account_id,
            0 if symbol is None else names.instrument(symbol).instrument_id,
            0 if side is None else int(Side[side.upper()]),
        )
        session_ids = [0] if user is None else [one.session_id for one in names.sessions(user)]
        return one_step(
            f"canceled open orders: {', '.join(named) or 'all'}",
            *(ac.AdminMassCancel(*UNSIGNED, number, *others) for number in session_ids),
        )


class CancelOrder(Operation[Result], frozen=True, kw_only=True):
    """Cancel one open order.

    Example: oms admin cancel-order 1042
    """

    about = About(
        name="cancel-order",
        words="cancel-order",
        group="Orders",
        arguments=("order_id",),
        role=Role.RISK,
        is_destructive=True,
    )

    order_id: Annotated[
        int, described("The order's ID, as listed by `oms admin show orders`.", ge=1)
    ]

    def plan(self, facts: Facts) -> Plan[Result]:
        facts.names.require_rules(RULES_OF_ACTS)
        command = ac.AdminCancelOrder(*UNSIGNED, self.order_id)
        return one_step(f"canceled order {self.order_id}", command)
