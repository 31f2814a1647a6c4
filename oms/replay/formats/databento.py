"""Reads Databento's market-by-order files in DBN.

Called by `mbo_table.py`, which also maps other tables to the same records. Prices are in
10^-9, and times count from 1970. `databento_book.py` converts the records to messages.

Orders of a snapshot have the times of their entry, perhaps days before. They get the time of the
next record, like records without a time.
"""

from typing import Final

import msgspec
import numpy as np
import numpy.typing as npt

from oms.replay.blocks import Blocks
from oms.replay.converted import Converted
from oms.replay.disorder import delays_of, disorder_of
from oms.replay.formats.databento_book import EVENT, Events, Orders
from oms.replay.formats.databento_fills import LoneFills
from oms.replay.formats.databento_gaps import FirstSnapshot, FlaggedGaps, UntimedRecords
from oms.replay.formats.databento_rolls import Rolls
from oms.replay.halts import hold_during_halts, without_momentary_halts
from oms.replay.lobster import Kind, Messages
from oms.replay.refusal import refusal
from oms.replay.rescaling import CENT, with_engine_prices, with_increments
from oms.replay.scaling import Increments
from oms.replay.tables.table import Mask
from oms.replay.units import Units

BLOCK: Final = 1 << 16  # records
SIGN: Final = b"DBN"
AS_CSV: Final = "convert the file to CSV with Databento's library (`to_csv`), and use the CSV file"
CUT_RECORD: Final = "the DBN file is incomplete, because it ends within a record"
AGAIN: Final = "download or copy the file again"
WITH_DEPTH: Final = "download the schema `mbp-1`, or a data set that has the depth of the book"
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
NO_SIZE: Final = (1 << 32) - 1
TOP_OF_BOOK: Final = 0x40  # the flag F_TOB
IN_SNAPSHOT: Final = 0x20  # the flag F_SNAPSHOT
PRICE_LEVEL: Final = 0x10  # the flag F_MBP
AFTER_GAP: Final = 0x04  # the flag F_MAYBE_BAD_BOOK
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

    def __init__(self, name: str, increments: Increments, *, has_flags: bool) -> None:
        self._name, self._increments = name, increments
        self._orders = Orders()
        self._blocks = Blocks(name)
        self._gaps, self._snapshot = FlaggedGaps(), FirstSnapshot(has_flags=has_flags)
        self._lone_fills, self._untimed = LoneFills(), UntimedRecords()
        self.rolls = Rolls()

    def add(self, records: npt.NDArray[np.void], *, follows_flag: Mask, has_new_id: Mask) -> None:
        """Convert an array of RECORD. See `ChannelGaps` and `Rolls`. Raises: SettingsError."""
        actions, flags = records["action"].view(np.uint8).copy(), records["flags"].copy()
        is_order, is_clear = _is_one_of(actions, "ACM"), actions == ord("R")
        _require_orders(flags[is_order], self._name)
        events = _events_of(records, actions, flags, self._name)
        times_ns = events["time_ns"]
        is_flagged = (flags & AFTER_GAP != 0) | (follows_flag & ~is_clear)
        self._gaps.add(times_ns, is_flagged=is_flagged, is_restated=is_clear)
        self.rolls.add(times_ns, has_new_id)
        is_snapshot = is_clear | (flags & IN_SNAPSHOT != 0)
        self._snapshot.add(times_ns, is_snapshot=is_snapshot, is_order=is_order)
        self._untimed.add(times_ns, is_snapshot=is_snapshot)
        trades, fills = np.flatnonzero(actions == ord("T")), np.flatnonzero(actions == ord("F"))
        events["action"][self._lone_fills.find(events, trades=trades, fills=fills)] = b"N"
        self._blocks.add(self._orders.messages(events))

    def finish(self) -> Converted:
        """The messages, with times since 1970. Raises: SettingsError."""
        converted = with_engine_prices(self._in_raw_units(), self._increments, self._name)
        converted = msgspec.structs.replace(
            converted,
            tick=_tick_of(converted),
            disorder=disorder_of(delays_of(converted.messages["time_ns"])),
        )
        converted = with_increments(converted, self._increments, self._name)
        snapshot_ns = self._snapshot.time_ns
        start_ns = int(converted.messages["time_ns"][:1].min(initial=snapshot_ns))
        checks = (self._snapshot, self._gaps, self._orders, self._lone_fills, self._untimed)
        faults = tuple(fault for check in checks for fault in check.faults())
        return msgspec.structs.replace(
            converted, faults=converted.faults + faults, flagged_gaps=self._gaps.bounds(),
            incomplete_ns=snapshot_ns - start_ns,
            remarks=converted.remarks + self._untimed.remarks(),
        )  # fmt: skip

    def _in_raw_units(self) -> Converted:
        last, best = self._orders.finish()
        if self._orders.has_order_without_side:
            why = "the file has orders without a side"
            raise refusal(self._name, why, "give every new order the side A or B, or remove it")
        self._blocks.add(last)
        messages = hold_during_halts(fill_times(self._blocks.joined()))
        messages = without_momentary_halts(messages)
        skipped = self._orders.skipped | self._lone_fills.skipped
        return Converted(messages, units=_RAW_UNITS, best=best).with_skipped(skipped)


def _require_orders(flags: npt.NDArray[np.uint8], name: str) -> None:
    """Databento also uses the schema `mbo` for feeds that have no individual orders."""
    if (flags & TOP_OF_BOOK).any():
        why = "the records have the flag F_TOB, so they are best prices and not orders"
        raise refusal(name, why, WITH_DEPTH)
    if (flags & PRICE_LEVEL).any():
        why = "the records have the flag F_MBP, so they are price levels and not orders"
        raise refusal(name, why, "download the data with the schema `mbp-10`")


def _is_one_of(letters: npt.NDArray[np.uint8], allowed: str) -> Mask:
    is_allowed = np.zeros(256, bool)
    is_allowed[list(allowed.encode())] = True
    return is_allowed.take(letters)


def _events_of(
    records: npt.NDArray[np.void],
    actions: npt.NDArray[np.uint8],
    flags: npt.NDArray[np.uint8],
    name: str,
) -> Events:
    prices, is_order = records["price"].copy(), _is_one_of(actions, PRICED)
    has_price = (prices > 0) & (prices < _PRICE_END)
    if (is_order & (prices <= 0)).any():
        why = "the file has orders with a zero or negative price"
        raise refusal(name, why, "replay an outright instrument instead of a spread")
    if (is_order & ~has_price).any():
        raise refusal(name, "the file has orders without a price", "replay another instrument")
    if _is_one_of(actions[records["size"] == NO_SIZE], PRICED + TRADED).any():
        why = "the file has orders or trades without a size"
        raise refusal(name, why, "replay another instrument")
    times_ns = records["ts_event"].copy()
    times_ns[(flags & IN_SNAPSHOT != 0) | (times_ns == NO_TIME)] = 0
    events = np.empty(len(records), EVENT)
    events["time_ns"] = times_ns
    events["price"] = np.where(has_price, prices, 0)
    for column in ("action", "side"):  # numpy copies integers faster than strings.
        events[column].view(np.uint8)[:] = records[column].view(np.uint8)
    for column in ("size", "order_id"):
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
    is_known = _is_one_of(records["action"].view(np.uint8), ACTIONS)
    is_side = _is_one_of(records["side"].view(np.uint8), SIDES)
    return bool((is_time & is_known & is_side).all())


def records_of(data: bytes, name: str) -> npt.NDArray[np.void]:
    records = np.frombuffer(data, RECORD, len(data) // RECORD.itemsize)
    is_order = (records["rtype"] == _ORDERS_TYPE) & (records["length"] == RECORD.itemsize // 4)
    rest = data[records.nbytes :]
    is_cut = bool(rest) and len(rest) < 4 * rest[0]  # A record begins with its length in words.
    if not is_order.all() or (rest and not is_cut):
        raise refusal(name, "the DBN file contains records that are not orders", AS_CSV)
    if is_cut:
        raise refusal(name, CUT_RECORD, AGAIN)
    if not _is_valid(records):
        why = "the DBN file contains invalid records"
        raise refusal(name, why, "download the file again, because it is damaged")
    return records
