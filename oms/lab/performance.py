"""Computes the tables and the summary of a backtest from its fills and orders. Pure.

Called by `run.py`, `sweep.py` and `run_page.py`. A position is always valued at the midpoint of the
recording without the strategy, so that a strategy cannot improve its result by moving a price.
"""

import math
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Final, NamedTuple

import numpy as np
import numpy.typing as npt

from oms.lab.tables import Column, Table, Times
from oms.lab.tape import Rows
from oms.messages.enums import TimeInForce
from oms.messages.reasons import RejectReason
from oms.replay.units import Units

Floats = npt.NDArray[np.float64]
Nanoseconds = npt.NDArray[np.int64]

MARKOUT_SECONDS: Final = (1, 10)
STATES: Final = ("pending", "open", "filled", "canceled", "rejected", "replaced")
OPEN, FILLED, CANCELED, REJECTED, REPLACED = range(1, 6)
_NS: Final = 1_000_000_000
_BPS: Final = 10_000


@dataclass(frozen=True, slots=True)
class Summary:
    """The key figures of a backtest. Money is in the currency of the data, as a float.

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
    times_ns: Nanoseconds
    midpoints: Floats
    end_ns: int  # of its recording

    def midpoints_at(self, times_ns: Nanoseconds) -> Floats:
        """The first midpoint also applies before its time. Without any midpoint, all are 0."""
        if not len(self.midpoints):
            return np.zeros(len(times_ns))
        return self.midpoints[np.maximum(np.searchsorted(self.times_ns, times_ns, "right") - 1, 0)]


@dataclass(frozen=True)
class Performance:
    """What a strategy did. `fills` and `orders` have the columns of `backtest.Record`."""

    fills: Rows  # in the order of time
    orders: Rows
    instruments: tuple[Priced, ...]
    start_ns: int
    end_ns: int
    time_zone: str

    def summary(self) -> Summary:
        fills, money = self.fills, self.instruments[0].units.money
        changes = [fills["time_ns"], *(one.times_ns for one, _ in self._traded())]
        times_ns = np.concatenate([*changes, [self.end_ns]])
        profits = self.profits(np.sort(times_ns[times_ns <= self.end_ns], kind="stable"))
        with_others = fills[~is_self_trade(fills)]
        held = [
            one.units.quantity((_signed(own) * ~is_self_trade(own)).cumsum())
            for one, own in self._traded()
        ]
        short, long = (self._markout_bps(seconds) for seconds in MARKOUT_SECONDS)
        return Summary(
            profit=float(profits[-1]),
            fees=money(float(fills["fee"].sum())),
            turnover=money(float(_values(with_others).sum())),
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
        for one, own in self._traded():
            total += _sums_at(own, _signed(own), times_ns) * one.midpoints_at(times_ns)
        return self.instruments[0].units.money(total)

    def positions(self, instrument: Priced, times_ns: Nanoseconds) -> Floats:
        own = self.fills[self.fills["instrument_id"] == instrument.instrument_id]
        return instrument.units.quantity(_sums_at(own, _signed(own), times_ns))

    def equity_table(self, times_ns: Nanoseconds) -> Table:
        money = self.instruments[0].units.money
        columns: dict[str, Column | Times] = {
            "time": Times(times_ns, self.time_zone),
            "pnl": self.profits(times_ns),
            "cash": money(self._cash(times_ns)),
            "fees": money(_sums_at(self.fills, self.fills["fee"], times_ns)),
        }
        for one in self.instruments:
            suffix = f"_{one.symbol}" if len(self.instruments) > 1 else ""
            columns[f"position{suffix}"] = self.positions(one, times_ns)
            columns[f"mid{suffix}"] = one.units.price(one.midpoints_at(times_ns))
        return Table(columns)

    def fills_table(self) -> Table:
        fills = self.fills
        markouts = {
            f"markout_{seconds}s": self._prices(fills, self._markouts(seconds))
            for seconds in MARKOUT_SECONDS
        }
        return Table({
            **self._common_columns(fills),
            "fee": self.instruments[0].units.money(fills["fee"].astype(np.float64)),
            "is_passive": fills["is_passive"] != 0,
            "mid": self._prices(fills, self._midpoints_after(0)),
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

    def _traded(self) -> Iterator[tuple[Priced, Rows]]:
        """Each instrument that has fills, with these fills."""
        for one in self.instruments:
            own = self.fills[self.fills["instrument_id"] == one.instrument_id]
            if len(own):
                yield one, own

    def _cash(self, times_ns: Nanoseconds) -> Floats:
        fills = self.fills
        return _sums_at(fills, -fills["side"] * _values(fills) - fills["fee"], times_ns)

    def _midpoints_after(self, seconds: int) -> Floats:
        """For each fill, the midpoint so much later. A later one is NaN after the end."""
        times_ns, found = self.fills["time_ns"] + seconds * _NS, np.full(len(self.fills), np.nan)
        for one in self.instruments:
            end_ns = min(self.end_ns, one.end_ns) if seconds else self.end_ns
            is_own = (self.fills["instrument_id"] == one.instrument_id) & (times_ns <= end_ns)
            found[is_own] = one.midpoints_at(times_ns[is_own])
        return found

    def _markouts(self, seconds: int) -> Floats:
        found: Floats = self.fills["side"] * (self._midpoints_after(seconds) - self.fills["price"])
        found[is_self_trade(self.fills)] = np.nan
        return found

    def _markout_bps(self, seconds: int) -> float:
        gains = self._markouts(seconds) * self.fills["qty"]
        is_known = ~np.isnan(gains)
        if not is_known.any():
            return math.nan
        return float(_BPS * gains[is_known].sum() / _values(self.fills)[is_known].sum())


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


def _values(fills: Rows) -> Floats:
    """As floats, which are exact up to 2 ** 53 units and cannot overflow beyond."""
    found: Floats = fills["price"].astype(np.float64) * fills["qty"]
    return found


def _sums_at(fills: Rows, amounts: Floats, times_ns: Nanoseconds) -> Floats:
    """The sum of the amounts of all fills up to and including each time."""
    sums: Floats = np.concatenate([[0.0], np.cumsum(amounts, dtype=np.float64)])
    return sums[np.searchsorted(fills["time_ns"], times_ns, "right")]


def _names(codes: npt.NDArray[np.int64], kind: type[TimeInForce | RejectReason]) -> Column:
    names = {int(one): one.name for one in kind}
    return np.array([names.get(code, "") if code else "" for code in codes.tolist()], str)
