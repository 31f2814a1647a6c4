"""Workload files that are derived from other files."""

import csv
import struct
import sys
from pathlib import Path
from typing import Final, NamedTuple

import numpy as np

from perf.workloads.book import RecordingBook
from perf.workloads.file_format import (
    BUY,
    CANCEL,
    EXECUTE,
    FEED_FLAG,
    HEADER,
    NEW,
    RECORD,
    REDUCE,
    REPLACE,
    SCRAMBLED_FLAG,
    SELL,
    Header,
    Row,
    feed_totals,
    row,
    write_file,
    write_workload,
)

SCRAMBLE_FACTOR: Final = 0x9E3779B97F4A7C15  # It is odd, so distinct IDs stay distinct modulo 2^63.

MEB_MAGIC: Final = 0x4D4542575F303031  # "MEBW_001"
MEB_HEADER: Final = struct.Struct("<QII")  # magic, version, number of records
MEB_RECORD: Final = struct.Struct("<BBBxI8xQq8x")  # type, side, IOC, quantity, order ID, price
MEB_NEW, MEB_CANCEL = range(2)  # Any other type modifies an order.
MEB_SEED: Final = 23

SUBMISSION, PARTIAL_CANCEL, DELETION, EXECUTION = range(1, 5)  # LOBSTER's message types
LOBSTER_TICK: Final = 100  # One cent, in LOBSTER's unit of $0.0001.


def scramble(source: Path, target: Path) -> None:
    """Replace the dense order IDs of a workload file with 63-bit IDs."""
    data = source.read_bytes()
    header = Header(*HEADER.unpack_from(data))
    records = np.frombuffer(data, RECORD, offset=HEADER.size).copy()
    records["id"] = (records["id"] * np.uint64(SCRAMBLE_FACTOR)) & np.uint64((1 << 63) - 1)
    header = header._replace(flags=header.flags | SCRAMBLED_FLAG, max_id=0, trade_hash=0)
    write_file(target, header, records)


def convert_meb(source: Path, target: Path) -> None:
    """Convert a file from the generator of matching-engine-benchmark.

    Cancels and modifications of orders that do not rest are kept. Every engine must reject them.
    """
    data = source.read_bytes()
    magic, _, count = MEB_HEADER.unpack_from(data)
    if magic != MEB_MAGIC:
        sys.exit(f"{source} is not a MEBW_001 file")
    book = RecordingBook()
    for index in range(count):
        offset = MEB_HEADER.size + index * MEB_RECORD.size
        kind, side, ioc, qty, order_id, price = MEB_RECORD.unpack_from(data, offset)
        is_resting = order_id in book.orders
        if kind == MEB_NEW:
            book.enter(0, side, price, qty, ioc=ioc, order_id=order_id)
        elif kind == MEB_CANCEL and is_resting:
            book.cancel(order_id)
        elif kind == MEB_CANCEL:
            book.rows.append(row(CANCEL, side, 0, order_id, 0, 0))
        elif is_resting:
            book.replace(order_id, price, qty)
        else:
            book.rows.append(row(REPLACE, side, 0, order_id, price, qty))
    write_workload(
        target, book.rows, book.totals, name="meb", warm=0, max_id=book.max_id, seed=MEB_SEED
    )


class LobsterMessage(NamedTuple):
    """One line of a LOBSTER message file. The side is that of the resting order."""

    kind: int
    order_id: int
    qty: int
    price: int  # in ticks
    side: int


def read_lobster(path: Path) -> list[LobsterMessage]:
    """Read the messages about visible orders from a LOBSTER message file."""
    messages = []
    with path.open(encoding="utf-8-sig") as file:
        for line in csv.reader(file):
            if not line or not line[0][:1].isdigit():
                continue
            kind, order_id, qty, price, direction = map(int, line[1:6])
            if SUBMISSION <= kind <= EXECUTION:
                side = BUY if direction == 1 else SELL
                messages.append(LobsterMessage(kind, order_id, qty, price // LOBSTER_TICK, side))
    return messages


def earlier_orders(messages: list[LobsterMessage]) -> list[LobsterMessage]:
    """Return submissions for the orders that rested before the file begins, sorted by ID.

    Each has the total quantity that the file's messages cancel or execute.
    """
    submitted: set[int] = set()
    earlier: dict[int, LobsterMessage] = {}
    for message in messages:
        if message.kind == SUBMISSION:
            submitted.add(message.order_id)
        elif message.order_id not in submitted:
            order = earlier.get(message.order_id, message._replace(kind=SUBMISSION, qty=0))
            earlier[message.order_id] = order._replace(qty=order.qty + message.qty)
    return [earlier[order_id] for order_id in sorted(earlier)]


class LobsterReplay:
    """Applies LOBSTER messages to a book, and copies them to a feed, with dense order IDs."""

    def __init__(self, last_taker_id: int) -> None:
        self.book = RecordingBook()
        self.feed: list[Row] = []
        self.last_taker_id = last_taker_id
        self._dense_ids: dict[int, int] = {}
        self._recorded_qty: dict[int, int] = {}  # The open quantities according to the file.

    def apply(self, message: LobsterMessage) -> None:
        """Apply one message. An execution becomes an IOC order of the opposite side."""
        kind, recorded_id, qty, price, side = message
        order_id = self._dense_ids.setdefault(recorded_id, len(self._dense_ids) + 1)
        if kind == SUBMISSION:
            self.book.enter(0, side, price, qty, order_id=order_id)
            self._recorded_qty[order_id] = qty
            self.feed.append(row(NEW, side, 0, order_id, price, qty))
            return
        self._recorded_qty[order_id] -= qty
        if kind == EXECUTION:
            self.feed.append(row(EXECUTE, side, 0, order_id, price, qty))
            self.last_taker_id += 1
            self.book.enter(0, 1 - side, price, qty, ioc=1, order_id=self.last_taker_id)
            return
        op = REDUCE if self._recorded_qty[order_id] > 0 else CANCEL
        self.feed.append(row(op, side, 0, order_id, price, qty))
        if order_id not in self.book.orders:
            return
        if kind == DELETION or qty >= self.book.open_qty(order_id):
            self.book.cancel(order_id)
        else:
            self.book.reduce(order_id, qty)


def convert_lobster(source: Path, target: Path, feed: Path) -> None:
    """Convert a LOBSTER message file to a workload file and a feed file."""
    messages = read_lobster(source)
    earlier = earlier_orders(messages)
    submitted = {message.order_id for message in messages if message.kind == SUBMISSION}
    replay = LobsterReplay(last_taker_id=len(earlier) + len(submitted) + 10)
    for message in (*earlier, *messages):
        replay.apply(message)
    book, warm, max_id = replay.book, len(earlier), replay.last_taker_id
    write_workload(target, book.rows, book.totals, name="lobster", warm=warm, max_id=max_id)
    totals = feed_totals(replay.feed, book.totals)
    write_workload(
        feed, replay.feed, totals, name="lobster-feed", warm=warm, max_id=max_id, flags=FEED_FLAG
    )
