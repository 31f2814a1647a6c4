"""A small recording in many formats, which must all give the same result."""

import io
import itertools
import struct
from pathlib import Path

from oms.replay.formats.lobster_table import read_messages
from oms.replay.lobster import COLUMNS, Messages
from oms.replay.recording import Recording
from oms.replay.sending.flow import build
from oms.replay.sending.tally import Tally, count_exact, count_trades
from oms.replay.tables.csv_source import CsvSource
from oms.replay.tables.header import Header
from tests.support.plain_book import PlainBook

LINES = """34200.100000000,1,101,100,500000,1
34200.200000000,1,102,50,500000,1
34200.300000000,1,103,200,500100,-1
34200.400000000,1,104,80,500200,-1
34200.500000000,4,101,60,500000,1
34200.600000000,4,101,40,500000,1
34200.700000000,4,102,10,500000,1
34200.800000000,2,103,50,500100,-1
34200.900000000,4,103,150,500100,-1
34201.000000000,3,104,80,500200,-1
34201.100000000,5,0,25,500050,1
34201.200000000,1,105,30,499900,1
"""
ROWS = [line.split(",") for line in LINES.splitlines()]
# Messages, orders, cancels, trades, shares, executions known, executions exact; how long it lasts.
RESULT = (11, 9, 2, 4, 260, 4, 4, 1_100_000_000)


def result(recording: Recording) -> tuple[int, ...]:
    """The counts when a plain price-time book plays the recording."""
    (flow,) = build(recording.messages, symbol="TEST", firms=["R01"])
    flow.number_from(1)
    tally = Tally(flow, 1)
    tally.take(PlainBook().answer(flow), 1)
    assert tally.is_complete
    executions = tally.executions()
    lasts_ns = int(flow.times_ns[-1] - flow.times_ns[0])
    exact = count_exact(flow.known, executions)
    trades = count_trades(executions)
    sent = (flow.message_count, tally.accepted_count, flow.cancel_count)
    return (*sent, *trades, len(flow.known), exact, lasts_ns)


def written(folder: Path, name: str, content: str | bytes) -> Path:
    """A file with this content."""
    path = folder / name
    path.write_bytes(content.encode() if isinstance(content, str) else content)
    return path


def itch_day(symbols: dict[str, int]) -> bytes:
    """ROWS as an ITCH 5.0 day file: all orders of each symbol, its number first in their ids."""
    messages = [_itch("S", 0, 0, b"O")]
    messages += [
        _itch("R", locate, 0, symbol.ljust(8).encode(), b"QN\0\0\0dNCZ PN 1N\0\0\0\0N")
        for symbol, locate in symbols.items()
    ]
    for row, (symbol, locate) in itertools.product(ROWS, symbols.items()):
        time_ns, kind = round(float(row[0]) * 10**9), int(row[1])
        order_id, size, price = (int(cell) for cell in row[2:5])
        reference = struct.pack(">Q", locate << 32 | order_id)
        shares, at = struct.pack(">I", size), struct.pack(">I", price)
        side, stock = b"B" if row[5] == "1" else b"S", symbol.ljust(8).encode()
        form = {
            1: ("A", reference, side, shares, stock, at),
            2: ("X", reference, shares),
            3: ("D", reference),
            4: ("E", reference, shares, bytes(8)),
            5: ("P", bytes(8), side, shares, stock, at, bytes(8)),
        }[kind]
        messages.append(_itch(form[0], locate, time_ns, *form[1:]))
    return b"".join([*messages, _itch("S", 0, 0, b"C")])


def _itch(kind: str, locate: int, time_ns: int, *parts: bytes) -> bytes:
    head = kind.encode() + struct.pack(">HH", locate, 0) + time_ns.to_bytes(6, "big")
    message = head + b"".join(parts)
    return struct.pack(">H", len(message)) + message


def parsed(lines: str) -> Messages:
    """The messages of lines in LOBSTER's format."""
    table = CsvSource(io.StringIO(lines), "test").table(Header(",", list(COLUMNS), 0))
    return read_messages(table, None).messages
