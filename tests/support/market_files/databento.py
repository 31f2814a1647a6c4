"""Writes a generated market in Databento's schemas `mbo` and `mbp-10`.

The container is "dbn" (version 2), "raw" (CSV with integer prices and times), or one of those of
`tables.stored`. Each writer returns the arguments of `Market.day`.
"""

import struct
from collections import Counter
from decimal import Decimal
from itertools import pairwise
from pathlib import Path
from typing import Final, NamedTuple

import pandas as pd

from tests.support.market_files.model import BUY, NS, OPEN_NS, SELL, Event, Order
from tests.support.market_files.tables import Arguments, Row, stored

_LAST: Final = 128  # F_LAST
_SNAPSHOT: Final = 32 | 8  # F_SNAPSHOT and F_BAD_TS_RECV
_NO_PRICE: Final = (1 << 63) - 1
_SIDES: Final = {BUY: "B", SELL: "A", 0: "N"}
_NO_ORDER: Final = Order(0, 0, Decimal(0), Decimal(0))
_ARRIVAL_NS: Final = 20_000
_SYMBOL_BYTES: Final = 71
_DEPTH: Final = 10
_LEVEL_FIELDS: Final = [
    f"{side}_{what}_{level:02}"
    for level in range(_DEPTH)
    for what in ("px", "sz", "ct")
    for side in ("bid", "ask")
]


class Schema(NamedTuple):
    number: int
    rtype: int
    layout: struct.Struct
    fields: list[str]  # of a binary record, after its length


_HEADER: Final = ["rtype", "publisher_id", "instrument_id", "ts_event"]
_ARRIVAL: Final = ["ts_recv", "ts_in_delta", "sequence"]
_MBO: Final = Schema(
    0, 160, struct.Struct("<BBHIQ QqIBBcc QiI"),
    [*_HEADER, "order_id", "price", "size", "flags", "channel_id", "action", "side", *_ARRIVAL],
)  # fmt: skip
_MBP: Final = Schema(
    2, 10, struct.Struct("<BBHIQ qIccBB QiI" + "qqIIII" * _DEPTH),
    [*_HEADER, "price", "size", "action", "side", "flags", "depth", *_ARRIVAL, *_LEVEL_FIELDS],
)  # fmt: skip


def mbo(events: list[Event], folder: Path, container: str) -> Arguments:
    rows: list[Row] = []
    entered_ns = {one.order.order_id: one.time_ns for one in events if one.action == "new"}
    first_ids: dict[int, int] = {}
    cleared: set[int] = set()
    for before, event in pairwise([events[0], *events]):
        records = _mbo_records(event)
        if event.instrument.number not in cleared:  # A session begins with a cleared book.
            cleared.add(event.instrument.number)
            records.insert(0, ("R", _NO_ORDER))
        if event.is_replacement and event.action == "new":  # It is one record with the old ID.
            first_ids[event.order.order_id] = first_ids.get(old := before.order.order_id, old)
            records = [("M", event.order)]
        elif event.is_replacement:
            continue
        for place, (action, order) in enumerate(records, 1):
            row = _row(_MBO, event, action, order, is_last=place == len(records))
            if event.action == "snapshot":  # Its orders have the times of their entry.
                row["ts_event"] = entered_ns.get(order.order_id, event.time_ns)
            rows.append(
                row | {"channel_id": 0, "order_id": first_ids.get(order.order_id, order.order_id)}
            )
    return _stored(_MBO, rows, folder, container)


def _mbo_records(event: Event) -> list[tuple[str, Order]]:
    """A trade and a fill do not change the book. Orders with odd IDs shrink by a modification."""
    order = event.order
    left = [one for one in event.book if one.order_id == order.order_id]
    change = ("M", left[0]) if left and order.order_id % 2 else ("C", order)
    trade = "T", order._replace(order_id=0, side=-order.side)
    if event.action == "snapshot":
        return [("R", _NO_ORDER), *(("A", one) for one in event.book)]
    records = {"new": [("A", order)], "execute": [trade, ("F", order), change], "hidden": [trade]}
    return records.get(event.action, [change])


def mbp_10(events: list[Event], folder: Path, container: str) -> Arguments:
    """A trade has the levels from before it. A change beyond the ten levels has no record."""
    rows: list[Row] = []
    shown: dict[int, Row] = {}
    for event in events:
        order, before, after = event.order, shown.get(event.instrument.number, {}), _shown(event)
        shown[event.instrument.number] = after
        if event.action in ("execute", "hidden"):
            trade = order._replace(side=-order.side)
            row = _row(_MBP, event, "T", trade, is_last=event.action == "hidden")
            rows.append(row | {"depth": 0} | before)
        if event.action == "snapshot":
            row = _row(_MBP, event, "A", event.book[-1]._replace(side=0), is_last=True)
            rows.append(row | {"depth": 0} | after)
        elif after != before:
            levels = event.levels(order.side)
            depth = sum((price - order.price) * order.side > 0 for price, _ in levels)
            row = _row(_MBP, event, "A" if event.action == "new" else "C", order, is_last=True)
            rows.append(row | {"depth": depth} | after)
    return _stored(_MBP, rows, folder, container)


def _shown(event: Event) -> Row:
    counts = Counter(order.price for order in event.book)
    empty = [(Decimal(0), Decimal(0))] * _DEPTH
    bids, asks = ((event.levels(side) + empty)[:_DEPTH] for side in (BUY, SELL))
    values = []
    for (bid, bid_size), (ask, ask_size) in zip(bids, asks, strict=True):
        values += [_fixed(bid), _fixed(ask), int(bid_size), int(ask_size), counts[bid], counts[ask]]
    return dict(zip(_LEVEL_FIELDS, values, strict=True))


def _row(schema: Schema, event: Event, action: str, order: Order, *, is_last: bool) -> Row:
    return {
        "ts_recv": event.time_ns + _ARRIVAL_NS, "ts_event": event.time_ns, "rtype": schema.rtype,
        "publisher_id": 1, "instrument_id": event.instrument.number, "action": action,
        "side": _SIDES[order.side], "price": _fixed(order.price), "size": int(order.size),
        "flags": _LAST * is_last | _SNAPSHOT * (event.action == "snapshot"), "ts_in_delta": 0,
        "sequence": (event.time_ns - OPEN_NS) // 1_000, "symbol": event.instrument.symbol,
    }  # fmt: skip


def _fixed(price: Decimal) -> int:
    return int(price * NS) or _NO_PRICE


def _stored(schema: Schema, rows: list[Row], folder: Path, container: str) -> Arguments:
    path = folder / "data.dbn"
    if container == "dbn":
        path.write_bytes(_metadata(schema, rows) + b"".join(_packed(schema, row) for row in rows))
        return {"recording": path}
    if container == "raw":
        return {"recording": stored(rows, path, "csv")}
    pretty = [{name: _pretty(name, value) for name, value in row.items()} for row in rows]
    return {"recording": stored(pretty, path, container)}


def _pretty(name: str, value: object) -> object:
    if name == "price" or "_px_" in name:
        return None if value == _NO_PRICE else Decimal(f"{value}e-9")
    return pd.Timestamp(value, tz="UTC") if name in ("ts_recv", "ts_event") else value


def _packed(schema: Schema, row: Row) -> bytes:
    values = [row[name] for name in schema.fields]
    encoded = [value.encode() if isinstance(value, str) else value for value in values]
    return schema.layout.pack(schema.layout.size // 4, *encoded)


def _metadata(schema: Schema, rows: list[Row]) -> bytes:
    """The header of a request by raw symbols, which maps each symbol to its instrument ID."""
    numbers = {row["symbol"]: row["instrument_id"] for row in rows}
    count, none = struct.pack("<I", len(numbers)), bytes(4)
    period = rows[0]["ts_event"], rows[-1]["ts_recv"]
    data = struct.pack(
        "<16sHQQQBBBH53x", b"GLBX.MDP3", schema.number, *period, 0, 1, 0, 0, _SYMBOL_BYTES
    )
    data += none + count + b"".join(map(_padded, numbers)) + none + none + count
    for symbol, number in numbers.items():
        data += _padded(symbol) + struct.pack("<III", 1, 20240501, 20240502) + _padded(number)
    return b"DBN\x02" + struct.pack("<I", len(data)) + data


def _padded(symbol: object) -> bytes:
    return str(symbol).encode().ljust(_SYMBOL_BYTES, b"\0")
