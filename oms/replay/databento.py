"""Reads Databento's market-by-order files in DBN, and converts their records.

Called by `recording.py`, and by `databento_csv.py` for the same records as text. An execution has
two records, a fill and a cancel of the same shares; they become one message. An order with a new
price or a larger size becomes a deletion and a new order. Prices are in 10^-9, times since 1970.

Only the records of new and changed orders have a price. Orders of a snapshot have the times of
their entry, perhaps days before; they get the time of the next record, like records without a time.
"""

import io
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from typing import Final

import numpy as np
import numpy.typing as npt

from oms.replay.blocks import Blocks
from oms.replay.lobster import MESSAGE, Kind, Messages, Row
from oms.replay.refusal import refusal

BLOCK: Final = 1 << 16  # records
SIGN: Final = b"DBN"
AS_CSV: Final = "convert the file to CSV with Databento's library (`to_csv`), and use the CSV file"
_SCHEMA_AT: Final = 24  # after sign, version, length and name of the data set
_ORDERS_TYPE: Final = 0xA0
PRICE_UNIT: Final = 100_000  # 10^-9 in 10^-4
ACTIONS: Final = "ACFMNRT"
SIDES: Final = "ABN"
PRICED: Final = "AM"  # actions that have a price
NO_TIME: Final = (1 << 64) - 1
TIME_END: Final = 1 << 63
IN_SNAPSHOT: Final = 0x20  # a flag
_RECORD: Final = np.dtype(
    [
        ("length", "u1"), ("rtype", "u1"), ("publisher_id", "<u2"), ("instrument_id", "<u4"),
        ("ts_event", "<u8"), ("order_id", "<u8"), ("price", "<i8"), ("size", "<u4"),
        ("flags", "u1"), ("channel_id", "u1"), ("action", "S1"), ("side", "S1"),
        ("ts_recv", "<u8"), ("ts_in_delta", "<i4"), ("sequence", "<u4"),
    ]
)  # fmt: skip
# Time since 1970 (0: none), action, side, price in 10^-4, size, order.
Event = tuple[int, str, str, int, int, int]


@dataclass(slots=True, eq=False)
class _Order:
    order_id: int
    direction: int
    price: int
    left: int
    filled: int = 0  # shares of a fill whose cancel follows


class Orders:
    """Converts records to messages."""

    def __init__(self) -> None:
        self._open: dict[int, _Order] = {}

    def messages(self, events: Iterable[Event]) -> Messages:
        """The messages for these records, with times since 1970."""
        rows: list[Row] = []
        for time_ns, action, side, price, size, order_id in events:
            order = self._open.get(order_id)
            if action == "A" or (action == "M" and order is None):
                rows.append(self._enter(time_ns, order_id, 1 if side == "B" else -1, price, size))
            elif action == "R":
                rows += [_row(time_ns, Kind.DELETE, one, one.left) for one in self._open.values()]
                self._open.clear()
            elif order is None or action not in "MFC":
                continue  # entered before the file begins, or no change of the book
            elif action == "F":
                order.filled += size
                rows.append(_row(time_ns, Kind.EXECUTE, order, size))
            elif action == "M" and (price != order.price or size > order.left):
                rows.append(_row(time_ns, Kind.DELETE, order, order.left))
                rows.append(self._enter(time_ns, order_id, order.direction, price, size))
            else:
                gone = size if action == "C" else order.left - size
                canceled = max(gone - order.filled, 0)
                order.filled = max(order.filled - gone, 0)
                order.left -= gone
                if canceled:
                    rows.append(_row(time_ns, Kind.REDUCE, order, canceled))
                if order.left <= 0:
                    del self._open[order_id]
        return np.array(rows, dtype=MESSAGE)

    def _enter(self, time_ns: int, order_id: int, direction: int, price: int, size: int) -> Row:
        signed = order_id - (order_id >> 63 << 64)
        order = self._open[order_id] = _Order(signed, direction, price, size)
        return _row(time_ns, Kind.NEW, order, size)


def _row(time_ns: int, kind: Kind, order: _Order, size: int) -> Row:
    return time_ns, kind, order.direction, size, order.order_id, order.price


def fill_times(messages: Messages) -> Messages:
    """The same messages; those without a time get that of the next."""
    times = messages["time_ns"]
    known = np.flatnonzero(times)
    if len(known):
        unknown = np.flatnonzero(times == 0)
        following = np.searchsorted(known, unknown)
        times[unknown] = times[known[np.minimum(following, len(known) - 1)]]
    return messages


def _is_valid(records: npt.NDArray[np.void]) -> bool:
    is_time = (records["ts_event"] < TIME_END) | (records["ts_event"] == NO_TIME)
    is_known = np.isin(records["action"], [one.encode() for one in ACTIONS])
    is_side = np.isin(records["side"], [one.encode() for one in SIDES])
    return bool((is_time & is_known & is_side).all())


def read_dbn(stream: io.BufferedReader, name: str, on_block: Callable[[], None]) -> Messages:
    """The messages of the one instrument in it. Raises: SettingsError."""
    head = stream.read(8)
    described = stream.read(int.from_bytes(head[4:], "little"))
    if len(described) < _SCHEMA_AT:
        raise refusal(name, "the DBN file ends within its metadata", AS_CSV)
    if described[_SCHEMA_AT - 8 :][:2] != bytes(2):
        why = "the schema of the DBN file is not `mbo`, so it has no individual orders"
        raise refusal(name, why, "download the data from Databento with the schema `mbo`")
    orders = Orders()
    blocks = Blocks(name, on_block)
    instruments: set[int] = set()
    while data := stream.read(BLOCK * _RECORD.itemsize):
        records = np.frombuffer(data[: len(data) // _RECORD.itemsize * _RECORD.itemsize], _RECORD)
        instruments.update(np.unique(records["instrument_id"]).tolist())
        if not _is_valid(records):
            why = "the DBN file contains invalid records"
            raise refusal(name, why, "download the file again, because it is damaged")
        actions = records["action"].astype("U1")
        has_price = np.isin(actions, list(PRICED))
        prices = np.where(has_price, records["price"] // PRICE_UNIT, 0)
        is_exact = (prices * PRICE_UNIT == records["price"]) | ~has_price
        has_time = (records["flags"] & IN_SNAPSHOT == 0) & (records["ts_event"] != NO_TIME)
        if len(data) % _RECORD.itemsize or not (records["rtype"] == _ORDERS_TYPE).all():
            raise refusal(name, "the DBN file contains records that are not orders", AS_CSV)
        if len(instruments) > 1:
            raise refusal(name, "the DBN file contains several instruments", AS_CSV)
        if (prices[has_price] <= 0).any():
            why = "the file has orders with a zero or negative price"
            raise refusal(name, why, "replay an outright instrument instead of a spread")
        if not is_exact.all():
            why = "the file has orders without a price, or with more than four decimal places"
            raise refusal(name, why, "replay another instrument")
        columns = [np.where(has_time, records["ts_event"], 0).tolist(), actions.tolist()]
        columns += [records["side"].astype("U1").tolist(), prices.tolist()]
        columns += [records["size"].tolist(), records["order_id"].tolist()]
        blocks.add(orders.messages(zip(*columns, strict=True)))
    return fill_times(blocks.joined())
