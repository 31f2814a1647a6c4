"""A recorded day in which a strategy trades: the recorded orders are sent again around it.

Made by `Market.day`. When the strategy takes an execution that another order had in the recording,
that order would stay in the book for ever and trade with later ones. So one rule is applied after
each recorded message: no order has more left than it had in the recording, and the excess is
canceled at once. An order may have less, where the strategy traded with it.
"""

from collections.abc import Callable
from dataclasses import dataclass, fields
from functools import cached_property
from pathlib import Path
from types import FrameType
from typing import Final, NoReturn

import msgspec
import numpy as np

from oms._core.engine import Tape
from oms.admin.decimals import SCALE, to_text
from oms.admin.samples import GUEST, GUEST_FIRM, replay_config
from oms.client.blocking import Client
from oms.config import VenueConfig
from oms.errors import CommandRejected
from oms.lab.awake import awake
from oms.lab.market import Market, number_of, read_latency
from oms.lab.past import Past, clock, is_log, moment_of
from oms.lab.tape import (
    INSTRUMENT_ID,
    SESSION_ID,
    Alone,
    best_of,
    different_share,
    fills_of,
    play_alone,
    rejections_of,
    tape_of,
    trades_of,
    trips_of,
)
from oms.lab.trader import Trader
from oms.lab.venue import GATEWAY_ID, START_NS, Venue, open_venue
from oms.messages.commands import Login
from oms.messages.enums import Side
from oms.messages.event_records import unpack_event
from oms.messages.printing import object_text
from oms.messages.refusals import refusal_at
from oms.messages.trips import trip_at
from oms.replay import recording, synthetic
from oms.replay.own_venue import with_us_equity_ticks
from oms.replay.packets import Integers

SYMBOL: Final = "AAPL"  # for files without a symbol
MADE_UP: Final = 20_000  # generated messages without a file
BEFORE_NS: Final = 1_000_000_000  # the market opens so long before the first message
DIFFERENT_SHARE_MAX: Final = 0.05  # of the time; beyond, the result is about another market
HOUR_S: Final = 3_600
STILL_S: Final = 20.0  # of computing between two waits
_DAY_NS: Final = 86_400_000_000_000


class DayOver(BaseException):
    """The recording has ended. It passes through the strategy, which need not handle it."""


@dataclass(frozen=True, slots=True, repr=False)
class Report:
    """The result of a backtest. Printing it gives a summary.

    Attributes:
        symbol: The instrument that the report covers.
        fills: The number of fills of your orders.
        bought: The number of shares that you bought.
        sold: The number of shares that you sold.
        position: `bought` minus `sold`.
        profit: Your profit after fees, in units of 0.0001. The position is valued at the last trade
            price.
        gave_way: The number of recorded shares that were canceled because you took their
            counterparty.
        not_traded: The number of recorded trades that did not happen, or had another quantity.
        trades: The number of trades in the recording so far.
        different: The fraction of the time, from 0 to 1, in which the best bid or ask differed from
            the recording. Your own orders are left out of the comparison.
        rejected: The number of your orders that were rejected.
        first_reject_reason: The reason of the first rejection, or an empty string.
        trips: One text for each time that a daily limit tripped an account in which you traded,
            with the account, the time of day, the usage and the limit.
    """

    symbol: str
    fills: int
    bought: int
    sold: int
    position: int
    profit: int
    gave_way: int
    not_traded: int
    trades: int
    different: float
    rejected: int = 0
    first_reject_reason: str = ""
    trips: tuple[str, ...] = ()

    def __repr__(self) -> str:
        return object_text(self, [field.name for field in fields(self)])

    def __str__(self) -> str:
        fills = "1 fill" if self.fills == 1 else f"{self.fills:,} fills"
        lines = [
            f"{fills}: {self.bought:,} {self.symbol} bought, {self.sold:,} sold",
            f"position {self.position:+,}, profit {to_text(self.profit)} at the last price",
            f"{self.gave_way:,} recorded shares were canceled because you took their fills",
            f"{self.not_traded:,} of {self.trades:,} recorded trades did not happen as recorded",
            f"the best prices differed from the recording {self.different:.1%} of the time",
            "Note: the recorded orders do not react to your orders.",
        ]
        if self.rejected:
            count = "1 order was" if self.rejected == 1 else f"{self.rejected:,} orders were"
            lines.append(f"Warning: {count} rejected, the first with {self.first_reject_reason}.")
        lines += [f"Warning: {trip}." for trip in self.trips]
        if self.different > DIFFERENT_SHARE_MAX:
            lines.append("Warning: your orders changed the market, so the result is unreliable.")
        return "\n".join(lines)


class RecordedDay(Market):
    """A market that replays a recorded day, in which you backtest a strategy.

    Create it with `Market.day`. It has all methods of `Market`. The recorded orders arrive at their
    original times, and your orders queue and trade among them. If you take the counterparty of a
    recorded order, the quantity that this order could not trade is canceled. The recorded orders do
    not react to your orders in any other way.
    """

    def __init__(
        self, venue: Venue, tape: Tape, config: VenueConfig,
        latency_ms: float | tuple[float, float], alone: Alone | None = None,
    ) -> None:  # fmt: skip
        # `alone` is the result of the day without the strategy, if it is known.
        self.config = config
        self._latency = read_latency(latency_ms)
        self._begin = venue.engine.snapshot()
        self._untouched = tape.copy()
        if alone is not None:
            self._without_strategy = alone
        venue.tape = tape
        self._use_venue(venue)

    @property
    def is_over(self) -> bool:
        """Whether all recorded messages have been replayed."""
        return self._tape.is_over

    @property
    def _tape(self) -> Tape:
        assert self._venue.tape is not None, "it was given one"
        return self._venue.tape

    @property
    def best(self) -> tuple[int, int]:
        """The best bid and the best ask, in units of 0.0001, not counting your own orders.

        The price of an empty side is 0.
        """
        return self._tape.bid, self._tape.ask

    def trader(self, user: str = GUEST) -> Trader:
        """Log in and return a trader, which enters orders faster than a client does.

        Args:
            user: The user name.

        Returns:
            A trader for the recorded instrument. It receives no responses and has no network delay.

        Raises:
            InvalidArgument: The user does not exist.
        """
        self._check_user(user)
        views = self._venue.engine.directory()
        user_id = next(one.user_id for one in views.users if one.name.strip("\0 ") == user.upper())
        session = next(one for one in views.sessions if one.user_id == user_id)
        return Trader(
            self._venue, session_id=session.session_id, account_id=session.default_account_id,
            instrument_id=self._tape.instrument_id,
        )  # fmt: skip

    def play(self, strategy: Callable[[Client], object]) -> Report:
        """Run a strategy as the user GUEST until the recording ends.

        The strategy may loop forever, because it is stopped at its first wait after the end. If it
        returns earlier, the rest of the day is replayed with its open orders in the book. An
        exception from the strategy is raised again, with the report so far attached as a note.

        Args:
            strategy: A function that takes a connected `oms.client.Client`.

        Returns:
            The report for the complete recording.

        Raises:
            CommandRejected: The strategy used 20 seconds of CPU time without waiting.
        """
        client = self.client()
        self._venue.before_wait = self._end_if_over
        try:
            with awake(self._venue, STILL_S, self._refuse_to_stand_still):
                strategy(client)
        except DayOver:
            pass
        except Exception as error:
            now = clock(self._venue.now_ns - self._venue.engine.directory().midnight_ns)
            error.add_note(f"Backtest report up to {now}:\n{self.report()}")
            raise
        finally:
            self._venue.before_wait = None
        while not self.is_over:
            self.sleep(HOUR_S)
        return self.report()

    def _end_if_over(self) -> None:
        if self.is_over:
            raise DayOver

    def _refuse_to_stand_still(self, frame: FrameType | None) -> NoReturn:
        """Report the line in which the strategy keeps time from passing. Raises: SettingsError."""
        caller = frame
        while caller is not None and caller.f_code is not RecordedDay.play.__code__:
            if caller.f_globals.get("__name__", "").startswith("oms."):
                frame = caller.f_back  # the product's caller: at last that is the strategy
            caller = caller.f_back
        now = clock(self._venue.now_ns - self._venue.directory.midnight_ns)
        at = f"{frame.f_code.co_filename}, line {frame.f_lineno}" if frame else "an unknown line"
        raise CommandRejected(
            what=f"the strategy stopped making progress at {now} of the recorded day",
            why=f"it used {STILL_S:.0f} s of CPU time without letting simulated time pass, at {at}",
            do="add a wait to the loop, for example `client.sleep(0.1)`",
            read="docs/lab.md, Simulated time",
        )

    def report(self) -> Report:
        """Compute the result of the backtest.

        Returns:
            The report up to the current simulated time, for all users that you have logged in.
        """
        alone, now_ns = self._without_strategy, self._venue.now_ns
        tape, events = self._tape, self._venue.events.open()
        fills, rejections = fills_of(events), rejections_of(events, tape.is_taken_over)
        first = refusal_at(bytes(events), rejections[0], (SCALE, 0)).reason if rejections else ""
        recorded = alone.trades[alone.times_ns <= now_ns]
        not_traded = ~np.isin(recorded, trades_of(fills)[0])
        own = [one for one in np.unique(fills["session_id"]).tolist() if tape.is_taken_over(one)]
        mine = fills[
            np.isin(fills["session_id"], own) & (fills["instrument_id"] == tape.instrument_id)
        ]
        signed = np.where(mine["side"] == int(Side.BUY), 1, -1) * mine["qty"].astype(np.int64)
        instrument = self._venue.engine.directory().instruments[tape.instrument_id - 1]
        earned = -int((signed * mine["price"]).sum()) - int(mine["fee"].sum())
        position = int(signed.sum())
        accounts = fills["account_id"][np.isin(fills["session_id"], own)]
        return Report(
            symbol=instrument.symbol.strip(), fills=len(mine), bought=int(signed[signed > 0].sum()),
            sold=-int(signed[signed < 0].sum()), position=position,
            profit=earned + position * instrument.last_price, gave_way=tape.gave_way,
            not_traded=int(not_traded.sum()), trades=len(recorded),
            different=different_share(best_of(tape), alone.best, now_ns),
            rejected=len(rejections), first_reject_reason=first,
            trips=self._trips(bytes(events), accounts),
        )  # fmt: skip

    def _trips(self, events: bytes, account_ids: Integers) -> tuple[str, ...]:
        directory, texts = self._venue.engine.directory(), []
        for offset in trips_of(events, account_ids):
            trip = trip_at(events, offset)
            firm = directory.accounts[trip.account_id - 1].firm.strip("\0 ")
            time = clock(unpack_event(events, offset).timestamp_ns - directory.midnight_ns)
            texts.append(f"a daily limit tripped {firm} to close-only at {time}: {trip.figures}")
        return tuple(texts)

    @cached_property
    def _without_strategy(self) -> Alone:
        return play_alone(self._begin, self._untouched.copy())


def read_day(
    path: Path | str | None,
    *,
    symbol: str | None = None,
    latency_ms: float | tuple[float, float] = 0.0,
    at: str | None = None,
) -> RecordedDay:
    if path is not None and is_log(Path(path)):
        return _read_log(Path(path), symbol, latency_ms, at)
    if path is None:
        recorded = recording.Recording(synthetic.generate(1, MADE_UP))
    else:
        recorded = recording.read(Path(path), symbol=symbol)
    config = _two_traders(recorded.symbol or symbol or SYMBOL)
    venue = open_venue(config, opens_ns(recorded))
    tape = join(venue, recorded)
    if at is not None:
        venue.tape = tape
        between = (tape.next_ns, closes_ns(recorded))
        venue.wait(moment_of(at, _midnight_ns(recorded), between) - venue.now_ns)
    return RecordedDay(venue, tape, config, latency_ms)


def opens_ns(recorded: recording.Recording) -> int:
    midnight_ns = _midnight_ns(recorded)
    return max(midnight_ns, midnight_ns + int(recorded.messages["time_ns"][0]) - BEFORE_NS)


def closes_ns(recorded: recording.Recording) -> int:
    return _midnight_ns(recorded) + int(recorded.messages["time_ns"].max())


def join(venue: Venue, recorded: recording.Recording) -> Tape:
    """Log in the sender of the recorded orders; returns the recording as a tape."""
    venue.submit([Login(SESSION_ID, venue.next_number(), GATEWAY_ID)])
    entries, marks = tape_of(recorded.messages, _midnight_ns(recorded))
    return Tape(entries.view(np.uint8), marks.view(np.uint8), INSTRUMENT_ID)


def _midnight_ns(recorded: recording.Recording) -> int:
    return recorded.midnight_ns or START_NS - START_NS % _DAY_NS


def _read_log(
    path: Path, symbol: str | None, latency_ms: float | tuple[float, float], at: str | None
) -> RecordedDay:
    """A venue's own day. A first run without the strategy finds what its orders had left."""
    past = Past(path)
    venue, tape = past.open(past.first_ns if at is None else past.moment_ns(at))
    instruments = venue.directory.instruments
    number = number_of(symbol, instruments, "instrument") if symbol else 1
    alone = play_alone(venue.engine.snapshot(), Tape(past.data, b"", number, tape.at))
    tape = Tape(past.data, alone.marks.view(np.uint8), number, tape.at)
    tape.end = alone.end
    config = VenueConfig(instruments=[], participants=[], accounts=[], users=[])
    return RecordedDay(venue, tape, config, latency_ms, alone)


def _two_traders(symbol: str) -> VenueConfig:
    """A venue with the recording's trader and a guest with the same means."""
    config = with_us_equity_ticks(replay_config(symbol=symbol, account_count=1))
    mine = msgspec.structs.replace(config.accounts[0], firm=GUEST_FIRM, participant=GUEST)
    guest = msgspec.structs.replace(
        config.users[0], name=GUEST, participant=GUEST, accounts=[GUEST_FIRM]
    )
    return msgspec.structs.replace(
        config,
        participants=[*config.participants, GUEST],
        accounts=[*config.accounts, mine],
        users=[*config.users, guest],
    )
