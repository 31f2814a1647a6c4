"""Reads Databento's market-by-order files in DBN.

Called by `mbo_table.py`, which also maps other tables to the same records. Prices are in
10^-9, and times count from 1970. `databento_book.py` converts the records to messages.

Orders of a snapshot have the times of their entry, perhaps days before. They get the time of the
next record, like records without a time.
"""

import contextlib
import io
import struct
from typing import Final

import msgspec
import numpy as np
import numpy.typing as npt

from oms.replay.blocks import Blocks
from oms.replay.converted import Converted
from oms.replay.databento_book import EVENT, Events, Orders
from oms.replay.disorder import delays_of, disorder_of
from oms.replay.halts import hold_during_halts, without_momentary_halts
from oms.replay.lobster import Kind, Messages
from oms.replay.refusal import refusal
from oms.replay.rescaling import CENT, with_engine_prices, with_increments
from oms.replay.scaling import Increments
from oms.replay.units import Units

BLOCK: Final = 1 << 16  # records
SIGN: Final = b"DBN"
AS_CSV: Final = "convert the file to CSV with Databento's library (`to_csv`), and use the CSV file"
_SCHEMA_AT: Final = 24  # after sign, version, length and name of the data set
_SYMBOL_BYTES_AT: Final = 45  # in the metadata, from version 2 on
_SYMBOL_BYTES_V1: Final = 22
_LISTS_AT: Final = 100  # in the metadata
_ORDERS_TYPE: Final = 0xA0
_RAW_UNITS: Final = Units(price_decimals=9)
_PRICE_END: Final = 10**18
_PRICES_FOR_A_TICK: Final = 16  # fewer could have a common divisor by chance
ACTIONS: Final = "ACFMNRT"
SIDES: Final = "ABN"
PRICED: Final = "AM"  # actions that must have a price
TRADED: Final = "FT"  # actions that may have one
NO_PRICE: Final = (1 << 63) - 1
NO_TIME: Final = (1 << 64) - 1
TIME_END: Final = 1 << 63
IN_SNAPSHOT: Final = 0x20  # a flag
RECORD: Final = np.dtype(
    [
        ("length", "u1"), ("rtype", "u1"), ("publisher_id", "<u2"), ("instrument_id", "<u4"),
        ("ts_event", "<u8"), ("order_id", "<u8"), ("price", "<i8"), ("size", "<u4"),
        ("flags", "u1"), ("channel_id", "u1"), ("action", "S1"), ("side", "S1"),
        ("ts_recv", "<u8"), ("ts_in_delta", "<i4"), ("sequence", "<u4"),
    ]
)  # fmt: skip


class Converter:
    """Converts the records of one instrument, block by block."""

    def __init__(self, name: str, increments: Increments) -> None:
        self._name, self._increments = name, increments
        self._orders = Orders()
        self._blocks = Blocks(name)

    def add(self, records: npt.NDArray[np.void]) -> None:
        """Convert an array of RECORD. Raises: SettingsError."""
        self._blocks.add(self._orders.messages(_events_of(records, self._name)))

    def finish(self) -> Converted:
        """The messages, with times since 1970. Raises: SettingsError."""
        converted = with_engine_prices(self._in_raw_units(), self._increments, self._name)
        converted = msgspec.structs.replace(
            converted,
            tick=_tick_of(converted),
            disorder=disorder_of(delays_of(converted.messages["time_ns"])),
        )
        return with_increments(converted, self._increments, self._name)

    def _in_raw_units(self) -> Converted:
        last, best = self._orders.finish()
        self._blocks.add(last)
        messages = hold_during_halts(fill_times(self._blocks.joined()))
        messages = without_momentary_halts(messages)
        return Converted(messages, units=_RAW_UNITS, best=best).with_skipped(self._orders.skipped)


def _events_of(records: npt.NDArray[np.void], name: str) -> Events:
    actions, prices = records["action"].view(np.uint8), records["price"]
    is_order = np.isin(actions, list(PRICED.encode()))
    has_price = (prices > 0) & (prices < _PRICE_END)
    if (is_order & (prices <= 0)).any():
        why = "the file has orders with a zero or negative price"
        raise refusal(name, why, "replay an outright instrument instead of a spread")
    if (is_order & ~has_price).any():
        raise refusal(name, "the file has orders without a price", "replay another instrument")
    has_time = (records["flags"] & IN_SNAPSHOT == 0) & (records["ts_event"] != NO_TIME)
    events = np.empty(len(records), EVENT)
    events["time_ns"] = np.where(has_time, records["ts_event"], 0)
    events["price"] = np.where(has_price, prices, 0)
    for column in ("action", "side", "size", "order_id"):
        events[column] = records[column]
    return events


def _tick_of(converted: Converted) -> int | None:
    """None stands for the ticks of shares. Many prices can show a coarser one, as for a future."""
    messages, units = converted.messages, converted.units
    prices = np.unique(messages["price"][messages["kind"] == Kind.NEW])
    is_certain = len(prices) >= _PRICES_FOR_A_TICK
    one = 10 ** max(units.price_decimals, 0) // units.price_factor
    step = int(np.gcd.reduce(prices, initial=0 if is_certain else one))
    return step if units != Units() or (is_certain and step > CENT) else None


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


def schema_of(head: bytes) -> int:
    """The number of the schema of a DBN file that begins so. That of `mbo` is 0."""
    return int.from_bytes(head[_SCHEMA_AT:][:2], "little")


def read_metadata(stream: io.BufferedReader, name: str) -> dict[int, str]:
    """Read up to the first record; returns the symbols by instrument id. Raises: SettingsError."""
    head = stream.read(8)
    described = stream.read(int.from_bytes(head[4:], "little"))
    if len(described) < _SCHEMA_AT:
        raise refusal(name, "the DBN file ends within its metadata", AS_CSV)
    return _symbols_by_number(described, version=head[len(SIGN)])


def _symbols_by_number(described: bytes, *, version: int) -> dict[int, str]:
    """The symbols of the metadata by instrument id, as far as it has them."""
    stream, names = io.BytesIO(described[_LISTS_AT:]), {}
    width = int.from_bytes(described[_SYMBOL_BYTES_AT:][:2], "little")
    width = _SYMBOL_BYTES_V1 if version == 1 else width

    def count() -> int:
        return int(struct.unpack("<I", stream.read(4))[0])

    def text() -> str:
        return stream.read(width).partition(b"\0")[0].decode("ascii", "replace")

    with contextlib.suppress(struct.error):  # the metadata may end before the mappings
        stream.read(count())  # the definition of the schema
        for _ in ("requested", "partly found", "not found"):
            stream.read(count() * width)
        for _ in range(count()):
            symbol = text()
            for _ in range(count()):
                count(), count()  # the dates between which the mapping holds
                if (number := text()).isdigit():
                    names[int(number)] = symbol
    return names


def records_of(data: bytes, name: str) -> npt.NDArray[np.void]:
    records = np.frombuffer(data[: len(data) // RECORD.itemsize * RECORD.itemsize], RECORD)
    if not _is_valid(records):
        why = "the DBN file contains invalid records"
        raise refusal(name, why, "download the file again, because it is damaged")
    if len(data) % RECORD.itemsize or not (records["rtype"] == _ORDERS_TYPE).all():
        raise refusal(name, "the DBN file contains records that are not orders", AS_CSV)
    return records
