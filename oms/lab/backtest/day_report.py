"""The report of a backtest: the result of the strategy, and how far it can be trusted."""

from collections.abc import Sequence
from dataclasses import dataclass, field, fields
from typing import TYPE_CHECKING, Final, Protocol

import numpy as np

from oms.lab.backtest.agreement import Agreement, poor_agreement
from oms.lab.backtest.day_venue import DayInstrument
from oms.lab.backtest.undisturbed import Undisturbed
from oms.lab.past import clock
from oms.lab.tape import (
    best_of,
    different_share,
    fills_of,
    other_best_of,
    rejections_of,
    trades_of,
    trips_of,
)
from oms.lab.venue import Venue
from oms.messages.decimals import SCALE
from oms.messages.enums import Side
from oms.messages.event_records import unpack_event
from oms.messages.printing import object_text
from oms.messages.refusals import refusal_at
from oms.messages.trips import trip_at
from oms.replay.packets import Integers
from oms.replay.units import Units, decimal_text

if TYPE_CHECKING:
    from oms.lab.backtest.run import Run

DIFFERENT_SHARE_MAX: Final = 0.05  # of the time; beyond, the result is about another market


class _Printer(Protocol):
    def text(self, text: str) -> None: ...


class _WithRun:
    """Holds the run outside the fields, so that it is neither compared, copied nor pickled."""

    __slots__ = ("_run",)
    _run: "Run"


@dataclass(frozen=True, slots=True, repr=False)
class Report(_WithRun):
    """The result of a backtest. Printing it gives a summary.

    Attributes:
        symbol: The instrument that the report covers. Several are separated by commas.
        fills: The number of fills of your orders.
        bought: The number of shares that you bought.
        sold: The number of shares that you sold.
        position: `bought` minus `sold`.
        profit: Your profit after fees, in units of 0.0001. The position is valued at the midpoint
            of the recording without your orders, so your own trades cannot move that price.
        gave_way: The number of recorded shares that were canceled because you took their
            counterparty.
        not_traded: The number of recorded trades that did not happen, or had another quantity.
        trades: The number of trades in the recording so far.
        different: The fraction of the time, from 0 to 1, in which the best bid or ask differed from
            the recording. Your own orders are left out of the comparison. With several instruments,
            it is the highest fraction.
        rejected: The number of your orders that were rejected.
        first_reject_reason: The reason of the first rejection, or an empty string.
        trips: One text for each time that a daily limit tripped an account in which you traded,
            with the account, the time of day, the usage and the limit.
        positions: Your position in each instrument, by symbol.
        midpoints: The price at which each position is valued, in units of 0.0001, by symbol.
        fees: The fees that you paid, less rebates, in units of 0.0001.
        agreements: For each instrument, how well the replay without your orders agrees with the
            complete file. It is empty for the log of a venue, which is replayed exactly.
        units: The meaning of the integer prices, quantities and money, if the data needs other
            units than those above.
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
    positions: dict[str, int] = field(default_factory=dict, hash=False)
    midpoints: dict[str, float] = field(default_factory=dict, hash=False)
    fees: int = 0
    agreements: tuple[Agreement, ...] = field(default=(), hash=False)
    units: Units = field(default_factory=Units)

    @property
    def run(self) -> "Run":
        """The tables, the summary and the chart, in the report that `RecordedDay.play` returns."""
        try:
            return self._run
        except AttributeError:
            raise AttributeError("only the report of play() has a run; call day.result()") from None

    def __repr__(self) -> str:
        names = [one.name for one in fields(self)]
        shown = [*names[: names.index("positions")], "fees"]
        texts = {name: self._money(getattr(self, name)) for name in ("profit", "fees")}
        return object_text(self, shown, texts)

    def _repr_pretty_(self, printer: _Printer, _is_cycle: object) -> None:
        """Show the summary in a notebook."""
        printer.text(str(self))

    def _money(self, amount: int) -> str:
        return _trimmed(self.units.money_text(amount))

    def _holding(self, symbol: str) -> tuple[str, str]:
        position = self.positions[symbol]
        midpoint = decimal_text(round(self.midpoints[symbol] * 10), self.units.price_decimals + 1)
        return "+" * (position >= 0) + self.units.quantity_text(position), _trimmed(midpoint)

    def _result_lines(self) -> list[str]:
        fills = "1 fill" if self.fills == 1 else f"{self.fills:,} fills"
        bought, sold = map(self.units.quantity_text, (self.bought, self.sold))
        profit = f"profit {self._money(self.profit)}"
        profit += f" after fees of {self._money(self.fees)}" if self.fees else ""
        holdings = {symbol: self._holding(symbol) for symbol in self.positions}
        if len(holdings) == 1:
            position, midpoint = holdings[self.symbol]
            return [
                f"{fills}: {bought} {self.symbol} bought, {sold} sold",
                f"position {position}, {profit} at the recording's midpoint of {midpoint}",
            ]
        return [
            f"{fills}: {bought} bought, {sold} sold",
            f"{profit} at the recording's midpoints",
            *(f"  {name}: position {held} at {price}" for name, (held, price) in holdings.items()),
        ]

    def __str__(self) -> str:
        gave_way = self.units.quantity_text(self.gave_way)
        lines = [
            *(f"WARNING: {text}." for text in poor_agreement(self.agreements)),
            *self._result_lines(),
            f"{gave_way} recorded shares were canceled because you took their fills",
            f"{self.not_traded:,} of {self.trades:,} recorded trades did not happen as recorded",
            f"the best prices differed from the recording {self.different:.1%} of the time",
            *map(str, self.agreements),
            "Note: the recorded orders do not react to your orders.",
        ]
        return "\n".join([*lines, *(f"Warning: {text}." for text in self._own_warnings())])

    def _own_warnings(self) -> list[str]:
        return strategy_warnings(
            self.rejected, self.first_reject_reason, self.trips, self.different
        )

    @property
    def warnings(self) -> tuple[str, ...]:
        """All warnings of the summary, with those about the file first."""
        return (*poor_agreement(self.agreements), *self._own_warnings())


def attach_run(report: Report, run: "Run") -> None:
    object.__setattr__(report, "_run", run)


def strategy_warnings(
    rejected: int, first_reason: str, trips: Sequence[str], different: float
) -> list[str]:
    texts = []
    if rejected:
        count = "1 order was" if rejected == 1 else f"{rejected:,} orders were"
        texts.append(f"{count} rejected, the first with {first_reason}")
    texts += trips
    if different > DIFFERENT_SHARE_MAX:
        texts.append("your orders changed the market, so the result is unreliable")
    return texts


def _trimmed(number: str) -> str:
    """A decimal number with two decimal places, or as many more as it needs."""
    whole, _, fraction = number.partition(".")
    return f"{whole}.{fraction.rstrip('0'):0<2}"


def report_of(
    venue: Venue, undisturbed: Undisturbed, instruments: Sequence[DayInstrument], units: Units
) -> Report:
    """The report for these instruments, up to the current time of the venue."""
    tape, events = venue.tape, venue.events.open()
    assert tape is not None, "a recorded day has one"
    alone, now_ns = undisturbed.alone, venue.now_ns
    fills, rejections = fills_of(events), rejections_of(events, tape.is_taken_over)
    first = refusal_at(bytes(events), rejections[0], (SCALE, 0)).reason if rejections else ""
    recorded = alone.trades[(undisturbed.start_ns < alone.times_ns) & (alone.times_ns <= now_ns)]
    not_traded = ~np.isin(recorded, trades_of(fills)[0])
    own = [one for one in np.unique(fills["session_id"]).tolist() if tape.is_taken_over(one)]
    fills = fills[np.isin(fills["session_id"], own)]
    mine = fills[np.isin(fills["instrument_id"], [one.instrument_id for one in instruments])]
    signed = np.where(mine["side"] == int(Side.BUY), 1, -1) * mine["qty"].astype(np.int64)
    fees = int(mine["fee"].sum())
    profit = -int((signed * mine["price"]).sum()) - fees
    positions, midpoints = {}, {}
    for number, symbol, *_ in instruments:
        positions[symbol] = int(signed[mine["instrument_id"] == number].sum())
        midpoints[symbol] = float(undisturbed.midpoints(number, now_ns))
        profit += positions[symbol] * round(2 * midpoints[symbol]) // 2
    different = different_in(venue, undisturbed, instruments)
    return Report(
        symbol=", ".join(positions), fills=len(mine), bought=int(signed[signed > 0].sum()),
        sold=-int(signed[signed < 0].sum()), position=int(signed.sum()), profit=profit,
        gave_way=tape.gave_way, not_traded=int(not_traded.sum()), trades=len(recorded),
        different=different, rejected=len(rejections), first_reject_reason=first,
        trips=_trips(venue, bytes(events), fills["account_id"]), positions=positions,
        midpoints=midpoints, fees=fees, agreements=undisturbed.agreements, units=units,
    )  # fmt: skip


def different_in(
    venue: Venue, undisturbed: Undisturbed, instruments: Sequence[DayInstrument]
) -> float:
    """`Report.different`, which needs no log."""
    tape, different = venue.tape, 0.0
    assert tape is not None, "a recorded day has one"
    venue.engine.play(tape, 0)  # this notes the best prices after the strategy's last order
    period = undisturbed.start_ns, min(venue.now_ns, undisturbed.end_ns)
    for number, *_ in instruments:
        is_first = number == tape.instrument_id
        best = best_of(tape) if is_first else other_best_of(tape.other_best, number)
        different = max(different, different_share(best, undisturbed.best(number), *period))
    return different


def _trips(venue: Venue, events: bytes, account_ids: Integers) -> tuple[str, ...]:
    directory, texts = venue.engine.directory(), []
    for offset in trips_of(events, account_ids):
        trip = trip_at(events, offset)
        firm = directory.accounts[trip.account_id - 1].firm.strip("\0 ")
        time = clock(unpack_event(events, offset).timestamp_ns - directory.midnight_ns)
        texts.append(f"a daily limit tripped {firm} to close-only at {time}: {trip.figures}")
    return tuple(texts)
