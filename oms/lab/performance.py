"""Computes the tables and the summary of a backtest from its fills and orders. Pure.

Called by `run.py`, `sweep.py` and `run_page.py`. A position is always valued at the midpoint of the
recording without the strategy, so that a strategy cannot improve its result by moving a price.
"""

import math
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from decimal import Decimal
from functools import cached_property
from typing import Final, NamedTuple

import numpy as np
import numpy.typing as npt

from oms.lab.backtest.midpoints import Midpoints, midpoints_of
from oms.lab.backtest.valuation import Contract, fees_of, in_currency
from oms.lab.tables import Column, Table, Times
from oms.lab.tape import Rows
from oms.messages.enums import TimeInForce
from oms.messages.reasons import RejectReason
from oms.replay.units import Units
from oms.venue.history.contract_values import BPS

Floats = npt.NDArray[np.float64]
Mask = npt.NDArray[np.bool_]
Nanoseconds = npt.NDArray[np.int64]

MARKOUT_SECONDS: Final = (1, 10)
STATES: Final = ("pending", "open", "filled", "canceled", "rejected", "replaced")
OPEN, FILLED, CANCELED, REJECTED, REPLACED = range(1, 6)
_NS: Final = 1_000_000_000


@dataclass(frozen=True, slots=True)
class Summary:
    """The key figures of a backtest. Money is in the currency of the data, as a float.

    For an inverse contract, money is in the base currency.

    Attributes:
        profit: The profit after fees. Positions are valued at the last midpoint of the recording
            without the strategy.
        fees: The fees paid. Rebates count as negative fees.
        turnover: The value of the fills, purchases and sales alike, without self-trades.
        fills: The number of fills. A self-trade has two.
        orders: The number of orders, including rejected ones.
        rejected: The number of rejected orders.
        position: The final position, negative if it is short. With several instruments, it is the
            final position with the largest absolute quantity.
        largest_position: The largest absolute quantity that was held in one instrument.
        drawdown: The largest fall of the profit from an earlier peak, measured after every fill and
            every change of a midpoint. It is 0 or positive.
        passive_share: The fraction of the fills, from 0 to 1, in which the order was resting in the
            book. It is NaN without fills.
        markout_1s_bps: What the fills had gained at the midpoint one second later, before fees, in
            basis points of their value. A negative value shows adverse selection. Fills in the last
            second are left out, and the value is NaN if no fill remains.
        markout_10s_bps: The gain after ten seconds, measured like `markout_1s_bps`.
        self_trades: The number of trades between two of your own orders. They are left out of
            `turnover`, `passive_share` and the markouts, but their fees count.
    """

    profit: float
    fees: float
    turnover: float
    fills: int
    orders: int
    rejected: int
    position: float
    largest_position: float
    drawdown: float
    passive_share: float
    markout_1s_bps: float
    markout_10s_bps: float
    self_trades: int


class Priced(NamedTuple):
    """An instrument with each change of its undisturbed midpoint, in the engine's units."""

    instrument_id: int
    symbol: str
    units: Units
    contract: Contract
    midpoints: Midpoints
    best: Rows  # Every change of the best prices, including those within an update.
    end_ns: int  # of its recording


@dataclass(frozen=True)
class Performance:
    """What a strategy did. `fills` and `orders` have the columns of `backtest.Record`."""

    fills: Rows  # in the order of time
    orders: Rows
    instruments: tuple[Priced, ...]
    start_ns: int
    end_ns: int
    time_zone: str
    booked_ns: Nanoseconds  # For each fill, the time from which it counts in the profit.

    def summary(self) -> Summary:
        fills, money = self.fills, self.instruments[0].units.money
        changes = [self.booked_ns, *(one.midpoints.times_ns for one, _ in self._traded())]
        times_ns = np.concatenate([*changes, [self.end_ns]])
        profits = self.profits(np.sort(times_ns[times_ns <= self.end_ns], kind="stable"))
        is_with_other = ~is_self_trade(fills)
        with_others = fills[is_with_other]
        held = [
            one.units.quantity((_signed(fills) * is_with_other)[is_own].cumsum())
            for one, is_own in self._traded()
        ]
        short, long = (self._markout_bps(seconds) for seconds in MARKOUT_SECONDS)
        return Summary(
            profit=float(profits[-1]),
            fees=money(float(self._fees.sum())),
            turnover=money(float(np.abs(self._values[is_with_other]).sum())),
            fills=len(fills),
            orders=len(self.orders),
            rejected=int((self.orders["state"] == REJECTED).sum()),
            position=max((float(one[-1]) for one in held), key=abs, default=0.0),
            largest_position=max((float(np.abs(one).max()) for one in held), default=0.0),
            drawdown=float((np.maximum.accumulate(np.maximum(profits, 0)) - profits).max()),
            passive_share=float(with_others["is_passive"].mean()) if len(with_others) else math.nan,
            markout_1s_bps=short,
            markout_10s_bps=long,
            self_trades=(len(fills) - len(with_others)) // 2,
        )

    def profits(self, times_ns: Nanoseconds) -> Floats:
        """The profit after fees at each time, in currency."""
        total = self._cash(times_ns)
        for one, _ in self._traded():
            total += one.contract.worth(self._held(one, times_ns), one.midpoints.at(times_ns))
        return self.instruments[0].units.money(total)

    def positions(self, instrument: Priced, times_ns: Nanoseconds) -> Floats:
        return instrument.units.quantity(self._held(instrument, times_ns))

    def equity_table(self, times_ns: Nanoseconds) -> Table:
        money = self.instruments[0].units.money
        columns: dict[str, Column | Times] = {
            "time": Times(times_ns, self.time_zone),
            "pnl": self.profits(times_ns),
            "cash": money(self._cash(times_ns)),
            "fees": money(_sums_at(self.booked_ns, self._fees, times_ns)),
        }
        for one in self.instruments:
            suffix = f"_{one.symbol}" if len(self.instruments) > 1 else ""
            columns[f"position{suffix}"] = self.positions(one, times_ns)
            columns[f"mid{suffix}"] = one.units.price(one.midpoints.at(times_ns))
        return Table(columns)

    def fills_table(self) -> Table:
        fills, units = self.fills, self.instruments[0].units
        markouts = {
            f"markout_{seconds}s": self._prices(fills, self._markouts(seconds))
            for seconds in MARKOUT_SECONDS
        }
        midpoints = self._by_instrument(
            lambda one, is_own: midpoints_of(one.best).at(fills["time_ns"][is_own])
        )
        return Table({
            **self._common_columns(fills),
            "fee": np.array([in_currency(fee, units) for fee in self._exact_fees]),
            "is_passive": fills["is_passive"] != 0,
            "mid": self._prices(fills, midpoints),
            **markouts,
            "is_self_trade": is_self_trade(fills),
        })  # fmt: skip

    def orders_table(self) -> Table:
        orders = self.orders
        reasons = np.where(orders["state"] == REJECTED, orders["reason"], 0)
        return Table({
            **self._common_columns(orders),
            "tif": _names(orders["tif"], TimeInForce),
            "filled": self._quantities(orders, orders["filled"]),
            "state": np.array(STATES)[orders["state"]],
            "ended": Times(orders["ended_ns"].astype(np.int64), self.time_zone),
            "reject_reason": _names(reasons, RejectReason),
            "order_id": orders["order_id"].astype(np.int64),
        })  # fmt: skip

    def _common_columns(self, rows: Rows) -> dict[str, Column | Times]:
        symbols = {one.instrument_id: one.symbol for one in self.instruments}
        return {
            "time": Times(rows["time_ns"].astype(np.int64), self.time_zone),
            "id": rows["id"].astype(np.int64),
            "symbol": np.array(
                [symbols.get(one, "") for one in rows["instrument_id"].tolist()], str
            ),
            "side": np.where(rows["side"] > 0, "BUY", "SELL"),
            "price": self._prices(rows, np.where(rows["price"] == 0, np.nan, rows["price"])),
            "qty": self._quantities(rows, rows["qty"]),
        }

    def _prices(self, rows: Rows, prices: Floats) -> Floats:
        found = np.full(len(rows), np.nan)
        for one in self.instruments:
            is_own = rows["instrument_id"] == one.instrument_id
            found[is_own] = one.units.price(prices[is_own])
        return found

    def _quantities(self, rows: Rows, quantities: Floats) -> Floats:
        found = quantities.astype(np.float64)
        for one in self.instruments:
            is_own = rows["instrument_id"] == one.instrument_id
            found[is_own] = one.units.quantity(found[is_own])
        return found

    def _traded(self) -> Iterator[tuple[Priced, Mask]]:
        """Each instrument that has fills, with the mask that selects these fills."""
        for one in self.instruments:
            is_own = self.fills["instrument_id"] == one.instrument_id
            if is_own.any():
                yield one, is_own

    def _by_instrument(self, compute: Callable[[Priced, Mask], Floats]) -> Floats:
        """A figure for each fill, which is computed for one instrument at a time."""
        found = np.full(len(self.fills), np.nan)
        for one, is_own in self._traded():
            found[is_own] = compute(one, is_own)
        return found

    @cached_property
    def _fees(self) -> Floats:
        return np.array(self._exact_fees, np.float64)

    @cached_property
    def _exact_fees(self) -> list[Decimal] | list[int]:
        return fees_of(self.fills, [one.contract for one in self.instruments])

    @cached_property
    def _values(self) -> Floats:
        """As floats, which are exact up to 2 ** 53 units and cannot overflow beyond."""
        qty, prices = (self.fills[name].astype(np.float64) for name in ("qty", "price"))
        return self._by_instrument(
            lambda one, is_own: one.contract.worth(qty[is_own], prices[is_own])
        )

    def _held(self, instrument: Priced, times_ns: Nanoseconds) -> Floats:
        is_own = self.fills["instrument_id"] == instrument.instrument_id
        return _sums_at(self.booked_ns[is_own], _signed(self.fills)[is_own], times_ns)

    def _cash(self, times_ns: Nanoseconds) -> Floats:
        return _sums_at(self.booked_ns, -self.fills["side"] * self._values - self._fees, times_ns)

    def _markouts(self, seconds: int) -> Floats:
        """For each fill, the gain of one unit so much later. It is NaN after the end."""

        def gains(one: Priced, is_own: Mask) -> Floats:
            sides, prices = self.fills["side"][is_own], self.fills["price"][is_own]
            times_ns = self.fills["time_ns"][is_own] + seconds * _NS
            later = one.contract.worth(sides, one.midpoints.at(times_ns))
            is_known = times_ns <= min(self.end_ns, one.end_ns)
            return np.where(is_known, later - one.contract.worth(sides, prices), np.nan)

        found = self._by_instrument(gains)
        found[is_self_trade(self.fills)] = np.nan
        return found

    def _markout_bps(self, seconds: int) -> float:
        gains = self._markouts(seconds) * self.fills["qty"]
        is_known = ~np.isnan(gains)
        if not is_known.any():
            return math.nan
        return float(BPS * gains[is_known].sum() / np.abs(self._values[is_known]).sum())


def is_self_trade(fills: Rows) -> npt.NDArray[np.bool_]:
    """For each fill, whether the other side of its trade is among the fills, where it is next."""
    is_pair = fills["match_id"][1:] == fills["match_id"][:-1]
    found = np.zeros(len(fills), np.bool_)
    found[1:] |= is_pair
    found[:-1] |= is_pair
    return found


def _signed(fills: Rows) -> Floats:
    found: Floats = (fills["side"] * fills["qty"]).astype(np.float64)
    return found


def _sums_at(booked_ns: Nanoseconds, amounts: Floats, times_ns: Nanoseconds) -> Floats:
    """The sum of the amounts of all fills up to and including each time."""
    sums: Floats = np.concatenate([[0.0], np.cumsum(amounts, dtype=np.float64)])
    return sums[np.searchsorted(booked_ns, times_ns, "right")]


def _names(codes: npt.NDArray[np.int64], kind: type[TimeInForce | RejectReason]) -> Column:
    names = {int(one): one.name for one in kind}
    return np.array([names.get(code, "") if code else "" for code in codes.tolist()], str)
