"""Writes generated order flow as a LOBSTER file, a pair of Tardis files, or quotes and trades.

Called by bench_load.py, day_memory.py, report_memory.py and slow_features.py. The same arguments
always give the same files.
"""

from collections import Counter
from collections.abc import Iterator
from pathlib import Path
from typing import Final

import numpy as np

from oms.replay import synthetic
from oms.replay.lobster import DOLLAR, NS, Kind, Messages

PIECE: Final = 100_000  # generated messages, which are repeated with new ids and times
OPEN_NS: Final = 34_200 * NS
DAY_NS: Final = 23_400 * NS
MIDNIGHT_NS: Final = 1_704_153_600 * NS  # 2024-01-02
NEW_YORK_NS: Final = 5 * 3_600 * NS  # New York is this far behind UTC on that day.


def write_lobster(folder: Path, count: int) -> Path:
    path = folder / "TEST_2024-01-02_34200000_57600000_message_50.csv"
    with path.open("w") as file:
        for time_ns, kind, size, order_id, price, direction in _messages(count):
            seconds, fraction = divmod(time_ns, NS)
            file.write(f"{seconds}.{fraction:09},{kind},{order_id},{size},{price},{direction}\n")
    return path


def write_tardis(folder: Path, count: int) -> tuple[Path, Path]:
    """Write `count` level updates and their trades. A share becomes a thousandth of a coin."""
    paths, levels = (folder / "book.csv", folder / "trades.csv"), Counter[tuple[int, int]]()
    left: dict[int, int] = {}
    with paths[0].open("w") as book, paths[1].open("w") as trades:
        book.write("exchange,symbol,timestamp,local_timestamp,is_snapshot,side,price,amount\n")
        trades.write("exchange,symbol,timestamp,local_timestamp,id,side,price,amount\n")
        for time_ns, kind, size, order_id, price, direction in _messages(count):
            levels[direction, price] += _change(left, kind, size, order_id)
            time_us = (MIDNIGHT_NS + time_ns) // 1_000
            start = f"binance-futures,TESTUSDT,{time_us},{time_us + 2_000}"
            side, aggressor = ("bid", "sell") if direction > 0 else ("ask", "buy")
            amount = levels[direction, price] / 1_000
            book.write(f"{start},false,{side},{price / DOLLAR},{amount}\n")
            if kind == Kind.EXECUTE:
                trades.write(f"{start},{time_us},{aggressor},{price / DOLLAR},{size / 1_000}\n")
    return paths


def write_quotes(folder: Path, count: int, seed: int = 1) -> tuple[Path, Path]:
    """Write `count` best quotes of a random walk, and a trade at every tenth bid."""
    paths, draw = (folder / "quotes.csv", folder / "prints.csv"), np.random.default_rng(seed)
    cents = 10_000 + np.cumsum(draw.choice([-1, 0, 1], count, p=[0.02, 0.96, 0.02]))
    times_ns = MIDNIGHT_NS + NEW_YORK_NS + OPEN_NS + np.arange(count) * (DAY_NS // count)
    times = np.datetime_as_string(times_ns.astype("datetime64[ns]"))
    sizes = 100 * draw.integers(1, 30, (2, count))
    with paths[0].open("w") as quotes, paths[1].open("w") as trades:
        quotes.write("time,bid_price,ask_price,bid_size,ask_size\n")
        trades.write("time,price,size,exchange\n")
        rows = zip(times.tolist(), cents.tolist(), *sizes.tolist(), strict=True)
        last_bid = 0
        for place, (time, bid, bid_size, ask_size) in enumerate(rows):
            start = f"{time.replace('T', ' ')}+00:00"
            quotes.write(f"{start},{bid / 100},{(bid + 1) / 100},{bid_size},{ask_size}\n")
            if place % 10 == 5:
                trades.write(f"{start},{last_bid / 100},100,N\n")
            last_bid = bid
    return paths


def _messages(count: int) -> Iterator[tuple[int, ...]]:
    """That many messages, evenly spread over a trading day."""
    piece = _closed_piece(min(count, PIECE))
    rows = piece[["kind", "size", "order_id", "price", "direction"]].tolist()
    id_step, gap_ns = int(piece["order_id"].max()), DAY_NS // count
    for place in range(count):
        repeat, at = divmod(place, len(rows))
        kind, size, order_id, price, direction = rows[at]
        yield OPEN_NS + place * gap_ns, kind, size, order_id + repeat * id_step, price, direction


def _closed_piece(count: int) -> Messages:
    """Generated flow, followed by the deletion of every order that it leaves open."""
    piece = synthetic.generate(1, count)
    left: dict[int, int] = {}
    for kind, size, order_id in piece[["kind", "size", "order_id"]].tolist():
        _change(left, kind, size, order_id)
    open_ids = [order_id for order_id, size in left.items() if size]
    deletions = piece[(piece["kind"] == Kind.NEW) & np.isin(piece["order_id"], open_ids)]
    deletions["kind"] = Kind.DELETE
    return np.concatenate([piece, deletions])


def _change(left: dict[int, int], kind: int, size: int, order_id: int) -> int:
    """Apply a message to the open sizes by order ID, and return by how much its order grew."""
    before = left.get(order_id, 0)
    left[order_id] = size if kind == Kind.NEW else 0 if kind == Kind.DELETE else before - size
    return left[order_id] - before
