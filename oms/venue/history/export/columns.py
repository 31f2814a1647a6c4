"""Selects the rows of a report from a log's orders and fills, and converts them to its columns.

Each report here has the values and the row order of its query in `reports.py`, provided that the
log has no later changes (`History.is_later_than`).
"""

from collections.abc import Iterator
from typing import Final

import numpy as np
import pyarrow as pa

from oms.messages import words
from oms.messages.enums import OrdType, Side
from oms.messages.links import Membership
from oms.venue.history.export.arrays import (
    Integers,
    Lookup,
    Mask,
    amounts,
    dates,
    numbers,
    optional_amounts,
    texts,
    times,
)
from oms.venue.history.export.reading import History, OnProgress
from oms.venue.history.export.rows import CODES, FILL, REASONS
from oms.venue.history.export.spill import Rows, Spill
from oms.venue.history.reading.reports import REPORTS, Selection

Batch = dict[str, pa.Array]  # Some rows of a report, by the names of its columns.

_SIDES: Final = Lookup([words.SIDES[code] for code in CODES])
_ORD_TYPES: Final = Lookup([words.ORD_TYPES[code] for code in CODES])
_TIMES_IN_FORCE: Final = Lookup([words.TIMES_IN_FORCE[code] for code in CODES])
_STATUSES: Final = Lookup([words.STATUSES[code] for code in CODES])
_LIQUIDITIES: Final = Lookup([words.LIQUIDITIES[code] for code in CODES])
_LINK_ROLES: Final = Lookup([Membership(0, bits).role for bits in CODES])
_TRIGGERS: Final = Lookup(["", *(words.TRIGGERS[code] for code in CODES)])
_REASONS: Final = Lookup(REASONS)
_BUSTED: Final = Lookup(["", "BUSTED"])
_TRAILING: Final = (OrdType.TRAILING_STOP, OrdType.TRAILING_STOP_LIMIT)
_UNITS: Final = 10_000  # An amount of 1 has so many.


class Columns:
    """Computes the selected rows of one report, block by block."""

    def __init__(
        self,
        history: History,
        wanted: Selection,
        on_progress: OnProgress,
        *,
        is_scaled: bool = False,
    ) -> None:
        self._average_factor = _UNITS if is_scaled else 1  # described.py explains it.
        self._history = history
        self._wanted = wanted
        self._on_progress = on_progress
        by_day = np.array(history.dates)
        self._is_wanted_day = (wanted.from_date <= by_day) & (by_day <= wanted.to_date)
        self._accounts, self._users = Lookup(history.accounts), Lookup(history.users)
        self._symbols, self._currencies = Lookup(history.symbols), Lookup(history.currencies)
        self._participants, self._isins = Lookup(history.participants), Lookup(history.isins)
        self._texts = Lookup(history.texts)
        busts = history.busted_fills
        self._busted_fills = np.array(list(busts), np.int64)
        self._busted_now = self._busted_fills[self._is_wanted_day[list(busts.values())]]
        # An earlier order is listed if it is open, or has an event after this one.
        self._days = history.days(wanted)
        self._before_seq = [0, *history.end_seqs][self._days[0]] if self._days else 0

    def of_report(self, name: str) -> Iterator[list[pa.Array]]:
        """Yield the columns of `fills`, `trades` or `orders`, for some rows at a time."""
        batches = {"fills": self._fills, "trades": self._trades, "orders": self._orders}[name]
        for batch in batches():
            yield [batch[column] for column in REPORTS[name].columns]

    # ---- selecting and joining

    def _is_selected(self, rows: Rows, account_id: int) -> Mask:
        """Whether the rows have the wanted instrument, and this account unless it is 0."""
        is_selected = np.ones(len(rows), bool)
        if account_id:
            is_selected &= rows["account_id"] == account_id
        if self._wanted.instrument_id:
            is_selected &= rows["instrument_id"] == self._wanted.instrument_id
        return is_selected

    def _blocks(self, spill: Spill) -> Iterator[int]:
        """The blocks of the step that writes the report, which takes most of the time."""
        blocks = spill.blocks
        for done, block in enumerate(blocks, 1):
            yield block
            self._on_progress(done, len(blocks))

    def _sorted_fills(self, account_id: int, key: str) -> Iterator[Rows]:
        """The wanted fills, sorted by `key` and by event."""
        spill = self._history.new_spill(FILL, key)
        for block in self._history.fills.blocks:
            fills = self._history.fills.read(block)
            is_wanted = self._is_wanted_day[fills["day"]]
            is_wanted |= np.isin(fills["event_seq"], self._busted_now)
            spill.add(fills.compress(is_wanted & self._is_selected(fills, account_id)))
        for block in self._blocks(spill):
            fills = spill.read(block)
            yield fills.take(np.lexsort((fills["event_seq"], fills[key])))

    # ---- the reports

    def _fills(self) -> Iterator[Batch]:
        for fills in self._sorted_fills(self._wanted.account_id, "event_seq"):
            yield self._trade_columns(fills) | self._party_columns(fills) | {
                "account": self._accounts(fills["account_id"]),
                "user": self._users(fills["session_id"]),
                "side": _SIDES(fills["side"]),
                "fee": amounts(fills["fee"]),
                "liquidity": _LIQUIDITIES(fills["liquidity"]),
                "order_id": numbers(fills["order_id"]),
                "client_order_id": texts(fills["client_order_id"]),
            }  # fmt: skip

    def _trades(self) -> Iterator[Batch]:
        for fills in self._sorted_fills(0, "match_id"):
            seconds = np.flatnonzero(np.diff(fills["match_id"]) == 0) + 1
            accounts, order_ids = fills["account_id"], fills["order_id"]
            if account_id := self._wanted.account_id:
                is_own = accounts == account_id
                seconds = seconds[is_own[seconds] | is_own[seconds - 1]]
            if not len(seconds):
                continue
            is_buy = fills["side"][seconds] == Side.BUY.value
            buys, sells = seconds - ~is_buy, seconds - is_buy
            yield self._trade_columns(fills.take(seconds)) | {
                "buyer": self._accounts(accounts[buys]),
                "seller": self._accounts(accounts[sells]),
                "buy_order_id": numbers(order_ids[buys]),
                "sell_order_id": numbers(order_ids[sells]),
            }

    def _trade_columns(self, fills: Rows) -> Batch:
        """The columns that a fill has in common with its trade."""
        return {
            "trading_date": dates(self._history.dates, fills["day"]),
            "time": times(fills["time_ns"]),
            "symbol": self._symbols(fills["instrument_id"]),
            "quantity": amounts(fills["qty"]),
            "price": amounts(fills["price"]),
            "value": amounts(fills["value"]),
            "currency": self._currencies(fills["instrument_id"]),
            "match_id": numbers(fills["match_id"]),
            "busted": _BUSTED(np.isin(fills["event_seq"], self._busted_fills)),
            "isin": self._isins(fills["instrument_id"]),
        }

    def _party_columns(self, rows: Rows) -> Batch:
        return {
            "participant": self._participants(rows["account_id"]),
            "capacity": self._texts(rows["capacity"]),
            "parties": self._texts(rows["parties"]),
        }

    def _orders(self) -> Iterator[Batch]:
        if not self._days:
            return
        for block in self._blocks(self._history.orders):
            orders = self._history.orders.read(block)
            is_wanted = (orders["open"] > 0) | (orders["last_seq"] > self._before_seq)
            is_wanted &= self._is_selected(orders, self._wanted.account_id)
            valid = _valid_rows(orders)
            if len(chosen := valid[is_wanted[valid]]):
                yield self._order_columns(orders.take(chosen))

    def _order_columns(self, orders: Rows) -> Batch:
        filled, canceled, leaves, busted, value, stop_price, entry_stop_price = (
            orders[name].copy()
            for name in (
                "filled", "canceled", "open", "busted", "value", "stop_price", "entry_stop_price",
            )
        )  # fmt: skip
        is_trailing = np.isin(orders["ord_type"], _TRAILING)
        entry_stop_price = np.where(entry_stop_price, entry_stop_price, stop_price)
        return self._party_columns(orders) | {
            "isin": self._isins(orders["instrument_id"]),
            "trading_date": dates(self._history.dates, orders["day"]),
            "entered": times(orders["entered_ns"]),
            "changed": times(orders["changed_ns"]),
            "account": self._accounts(orders["account_id"]),
            "user": self._users(orders["session_id"]),
            "symbol": self._symbols(orders["instrument_id"]),
            "side": _SIDES(orders["side"]),
            "ord_type": _ORD_TYPES(orders["ord_type"]),
            "time_in_force": _TIMES_IN_FORCE(orders["time_in_force"]),
            "price": optional_amounts(orders["price"]),
            "ordered": amounts(filled + canceled + leaves),
            "filled": amounts(filled),
            "canceled": amounts(canceled),
            "open": amounts(leaves),
            "busted": amounts(busted),
            "average_price": _average(
                np.where(busted, orders["kept_value"], value),
                (filled - busted) // self._average_factor,
            ),
            "value": amounts(value),
            "fee": amounts(orders["fee"]),
            "status": _STATUSES(orders["status"]),
            "reason": _REASONS(orders["reason"]),
            "order_id": numbers(orders["order_id"]),
            "client_order_id": texts(orders["client_order_id"]),
            "stop_price": optional_amounts(np.where(is_trailing & (leaves != 0), 0, stop_price)),
            "shown": optional_amounts(orders["shown"]),
            "entry_stop_price": optional_amounts(np.where(is_trailing, entry_stop_price, 0)),
            "link_id": numbers(orders["link_id"], orders["link_id"] != 0),
            "link_role": _LINK_ROLES(orders["link_bits"]),
            "stop_trigger": _TRIGGERS(np.where(stop_price, orders["trigger"].astype(int) + 1, 0)),
        }


def _valid_rows(orders: Rows) -> Integers:
    """The position of the last row of each order, sorted by first_seq."""
    first_seqs = orders["first_seq"].copy()
    positions = np.argsort(first_seqs, kind="stable")
    is_last: Mask = np.append(np.diff(first_seqs[positions]) != 0, values=True)
    return positions[is_last]


def _average(value: Integers, quantity: Integers) -> pa.Array:
    """Divide and round half up. The average of an order without fills is empty."""
    divisor = np.maximum(quantity, 1)
    whole, rest = np.divmod(value, divisor)
    return amounts(whole * _UNITS + (rest * 2 * _UNITS + divisor) // (2 * divisor), quantity > 0)
