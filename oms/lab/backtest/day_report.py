"""The report of a backtest: the result of the strategy, and how far it can be trusted."""

import math
from collections.abc import Sequence
from dataclasses import dataclass, field, fields
from decimal import Decimal
from typing import Protocol

import numpy as np

from oms.bounds import EVENT_BYTES
from oms.lab.backtest.agreement import Agreement
from oms.lab.backtest.day_state import DayState
from oms.lab.backtest.outcomes import Outcomes
from oms.lab.backtest.strategy_effects import different_in, strategy_warnings
from oms.lab.backtest.terms import Terms
from oms.lab.backtest.valuation import Ledger
from oms.lab.backtest.wrong_data import accepted_alarms
from oms.lab.tape import Rows, fills_of, rejections_of, trips_of
from oms.messages.decimals import in_own_context
from oms.messages.event_records import unpack_event
from oms.messages.printing import object_text
from oms.messages.trips import trip_at
from oms.messages.words import EXACT_REFUSALS
from oms.replay.sending.packets import Integers
from oms.replay.units import Units, decimal_text
from oms.venue.history.contract_values import CONTRACT_DECIMALS
lazy from oms.lab.backtest.run import Run


class ContractUnits(Units, frozen=True):
    """Units with finer money, for amounts that are not a price times a quantity."""

    @property
    def money_decimals(self) -> int:
        return max(self.price_decimals + self.quantity_decimals, CONTRACT_DECIMALS)


class _Printer(Protocol):
    def text(self, text: str) -> None: ...


class _WithRun:
    """Holds the run outside the fields, so that it is neither compared, copied nor pickled."""

    __slots__ = ("_run",)
    _run: Run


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
            units than those above. With a multiplier, an inverse contract or fees per share or
            contract, money has at least 12 decimal places. `units.money` converts it.
        terms: For each instrument, the terms that were used, and which of them were inferred.
        start: The date, the time of day and the time zone at which the backtest started.
        start_warnings: The doubts about the time zone in a report that an earlier release stored.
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
    terms: tuple[Terms, ...] = field(default=(), compare=False)
    start: str = field(default="", compare=False)
    start_warnings: tuple[str, ...] = field(default=(), compare=False)

    @property
    def run(self) -> Run:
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
        tenths = round(self.midpoints[symbol] * 10) * self.units.price_factor
        midpoint = decimal_text(tenths, self.units.price_decimals + 1)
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
            *(f"WARNING: {text}." for text in accepted_alarms(self.agreements)),
            *self._result_lines(),
            f"{gave_way} recorded shares were canceled because you took their fills",
            f"{self.not_traded:,} of {self.trades:,} recorded trades did not happen as recorded",
            f"the best prices differed from the recording {self.different:.1%} of the time",
            *map(str, self.agreements),
            *map(str, self.terms),
            *([f"the backtest started at {self.start}"] if self.start else []),
            "Note: the recorded orders do not react to your orders.",
        ]
        return "\n".join([*lines, *(f"Warning: {text}." for text in self._own_warnings())])

    def _own_warnings(self) -> list[str]:
        own = strategy_warnings(self.rejected, self.first_reject_reason, self.trips, self.different)
        return [*self.start_warnings, *own]

    @property
    def warnings(self) -> tuple[str, ...]:
        """All warnings of the summary, with those about the file first."""
        return (*accepted_alarms(self.agreements), *self._own_warnings())

    def __setstate__(self, values: Sequence[object]) -> None:
        """Unpickle a report. One from an earlier release lacks the last fields."""
        for at, one in enumerate(fields(self)):
            object.__setattr__(self, one.name, values[at] if at < len(values) else one.default)


def attach_run(report: Report, run: Run) -> None:
    object.__setattr__(report, "_run", run)


def _trimmed(number: str) -> str:
    """A decimal number with two decimal places, or as many more as it needs."""
    whole, _, fraction = number.partition(".")
    return f"{whole}.{fraction.rstrip('0'):0<2}"


def report_of(day: DayState, own_fills: Rows, outcomes: Outcomes) -> Report:
    """The report up to the venue's current time. The fills have the columns of `runner.Record`."""
    venue, tape, undisturbed, events = day.venue, day.tape, day.undisturbed, outcomes.events
    alone, now_ns = undisturbed.alone, venue.now_ns
    fills, rejections = fills_of(events), rejections_of(events, tape.is_taken_over)
    first = _reason_at(events, rejections[0]) if rejections else ""
    recorded = alone.trades[(undisturbed.start_ns < alone.times_ns) & (alone.times_ns <= now_ns)]
    own = [one for one in np.unique(fills["session_id"]).tolist() if tape.is_taken_over(one)]
    fills = fills[np.isin(fills["session_id"], own)]
    signed = own_fills["side"] * own_fills["qty"]
    positions, midpoints = {}, {}
    for number, symbol, *_ in (one.instrument for one in day.contracts):
        positions[symbol] = int(signed[own_fills["instrument_id"] == number].sum())
        midpoints[symbol] = float(day.midpoints(number).at(now_ns))
    profit, fees, units = _money_of(day, own_fills, positions, midpoints)
    different = different_in(day)
    return Report(
        symbol=", ".join(positions), fills=len(own_fills), bought=int(signed[signed > 0].sum()),
        sold=-int(signed[signed < 0].sum()), position=int(signed.sum()), profit=profit,
        gave_way=tape.gave_way, not_traded=outcomes.count_missing(recorded), trades=len(recorded),
        different=different, rejected=len(rejections), first_reject_reason=first,
        trips=_trips(day, events, fills["account_id"]), positions=positions,
        midpoints=midpoints, fees=fees, agreements=undisturbed.agreements, units=units,
        terms=tuple(one.terms for one in day.contracts),
        start=day.dated_text(undisturbed.at_ns),
    )  # fmt: skip


@in_own_context
def _money_of(
    day: DayState, fills: Rows, positions: dict[str, int], midpoints: dict[str, float]
) -> tuple[int, int, Units]:
    """The profit and the fees, and their units. Fractions of a unit count against the strategy."""
    units = venue_units = day.contracts[0].units
    if any(one.has_contract_terms for one in day.contracts):
        units = ContractUnits(units.price_decimals, units.quantity_decimals, units.price_factor)
    scale = 10 ** (units.money_decimals - venue_units.money_decimals)
    ledger = Ledger(day.contracts)
    ledger.book(fills)
    profit = ledger.cash
    for one in day.contracts:
        symbol = one.instrument.symbol
        profit += one.exact_worth(positions[symbol], Decimal(midpoints[symbol]))
    return math.floor(profit * scale), math.ceil(ledger.fees * scale), units


def _trips(day: DayState, events: bytes | bytearray, account_ids: Integers) -> tuple[str, ...]:
    directory, texts = day.venue.engine.directory(), []
    for offset in trips_of(events, account_ids):
        event = _record_at(events, offset)
        trip = trip_at(event, 0)
        firm = directory.accounts[trip.account_id - 1].firm.strip("\0 ")
        time = day.time_text(unpack_event(event, 0).timestamp_ns)
        texts.append(f"a daily limit tripped {firm} to close-only at {time}: {trip.figures}")
    return tuple(texts)


def _reason_at(events: bytes | bytearray, offset: int) -> str:
    return EXACT_REFUSALS[unpack_event(_record_at(events, offset), 0).reason]


def _record_at(events: bytes | bytearray, offset: int) -> bytes:
    return bytes(events[offset : offset + EVENT_BYTES])
