"""Measures the memory of a long recorded day that is read and played without a log.

    python -m perf.day_memory [MESSAGES]

The day has ten million messages by default. It is written as a temporary LOBSTER file, which takes
about 40 bytes a message, and is then backtested in a new process.
"""

import multiprocessing
import resource
import sys
import tempfile
import time
from pathlib import Path
from typing import Final

import numpy as np

from oms.lab import Market, Strategy
from oms.replay import synthetic
from oms.replay.lobster import NS, Kind, Messages

MESSAGES: Final = 10_000_000
PIECE: Final = 100_000  # generated messages, which are repeated with new ids and times
OPEN_NS: Final = 34_200 * NS
DAY_NS: Final = 23_400 * NS
LIMIT_BYTES: Final = 1_500_000_000


def closed_piece() -> Messages:
    """Generated flow, followed by the deletion of every order that it leaves open."""
    piece = synthetic.generate(1, PIECE)
    left: dict[int, int] = {}
    for kind, size, order_id in piece[["kind", "size", "order_id"]].tolist():
        gone = left.get(order_id, 0) if kind == Kind.DELETE else size
        left[order_id] = size if kind == Kind.NEW else left[order_id] - gone
    open_ids = [order_id for order_id, size in left.items() if size]
    deletions = piece[(piece["kind"] == Kind.NEW) & np.isin(piece["order_id"], open_ids)]
    deletions["kind"] = Kind.DELETE
    return np.concatenate([piece, deletions])


def write_day(path: Path, count: int) -> None:
    piece = closed_piece()
    rows = piece[["kind", "size", "order_id", "price", "direction"]].tolist()
    id_step, gap_ns = int(piece["order_id"].max()), DAY_NS // count
    with path.open("w") as file:
        for place in range(count):
            repeat, at = divmod(place, len(rows))
            kind, size, order_id, price, direction = rows[at]
            seconds, fraction = divmod(OPEN_NS + place * gap_ns, NS)
            order_id += repeat * id_step
            file.write(f"{seconds}.{fraction:09},{kind},{order_id},{size},{price},{direction}\n")


def quote(s: Strategy) -> None:
    bid = ask = None
    while s.step(ms=100):
        if s.bid and s.ask:
            bid = s.keep(bid, "BUY", s.bid, 100)
            ask = s.keep(ask, "SELL", s.ask, 100)


def peak_bytes() -> int:
    return resource.getrusage(resource.RUSAGE_SELF).ru_maxrss * 1_024


def measure(path: Path) -> None:
    day = Market.day(path)
    loaded_s = time.process_time()
    print(f"loaded in {loaded_s:.0f} s of CPU time, with a peak of {peak_bytes() / 1e9:.2f} GB")
    print(day.agreements[0])
    quote(day.strategy(log=False))
    played_s = time.process_time() - loaded_s
    print(f"played in {played_s:.0f} s of CPU time, with a peak of {peak_bytes() / 1e9:.2f} GB")
    sys.exit(peak_bytes() > LIMIT_BYTES)


def main() -> None:
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder) / "TEST_2024-01-02_34200000_57600000_message_50.csv"
        write_day(path, int(sys.argv[1]) if sys.argv[1:] else MESSAGES)
        process = multiprocessing.get_context("spawn").Process(target=measure, args=(path,))
        process.start()
        process.join()
    sys.exit(process.exitcode)


if __name__ == "__main__":
    main()
