"""Compares a replayed Databento `mbo` file with the book that the file describes, once a second.

    python -m perf.compare_mbo FILE.dbn[.zst]

The reference shares no code with the conversion. It applies only the records A, C, M and R, as
Databento documents. The comparison begins with the first trade. The exit code is 1 if the best
prices or their sizes differ in more than 1% of the seconds.
"""

import sys
from collections import Counter
from collections.abc import Iterator
from pathlib import Path
from typing import Final

import numpy as np
import numpy.typing as npt

from oms.lab import Market
from oms.replay.formats.databento import IN_SNAPSHOT, RECORD
from oms.replay.lobster import NS
from oms.replay.packed_file import open_packed

DIFFERENT_MAX: Final = 0.01
Quote = tuple[int, int, int, int]


def reference(records: npt.NDArray[np.void], moments_ns: range) -> Iterator[Quote]:
    orders: dict[int, tuple[bytes, int, int]] = {}
    levels = {b"B": Counter[int](), b"A": Counter[int]()}
    names = ["ts_event", "order_id", "price", "size", "flags", "action", "side"]
    done = 0
    for time_ns, order_id, price, size, flags, action, side in records[names].tolist():
        while not flags & IN_SNAPSHOT and done < len(moments_ns) and moments_ns[done] < time_ns:
            bid, ask = max(+levels[b"B"], default=0), min(+levels[b"A"], default=0)
            yield bid, levels[b"B"][bid], ask, levels[b"A"][ask]
            done += 1
        if action == b"R":
            orders, levels = {}, {b"B": Counter(), b"A": Counter()}
        if action in b"CM" and order_id in orders:
            old_side, old_price, old_size = orders.pop(order_id)
            left = max(old_size - size, 0) if action == b"C" else 0
            levels[old_side][old_price] -= old_size - left
            if left:
                orders[order_id] = old_side, old_price, left
        if action in b"AM":
            orders[order_id] = side, price, size
            levels[side][price] += size


def main() -> None:
    path = Path(sys.argv[1])
    with open_packed(path) as file:
        data = file.stream.read()
    records = np.frombuffer(data[8 + int.from_bytes(data[4:8], "little") :], RECORD)
    first_trade_ns = int(records["ts_event"][records["action"] == b"T"][0])
    moments_ns = range(first_trade_ns + NS // 2, int(records["ts_event"][-1]), NS)
    day = Market.day(path)
    s, different = day.strategy(log=False), 0
    tick = round(s.tick * 1e9)  # The file has prices in units of 10^-9.
    for moment_ns, quote in zip(moments_ns, reference(records, moments_ns), strict=True):
        s.step(ns=moment_ns - s.time_ns)
        bid, bid_size, ask, ask_size = s.depth(1)[:, 0].tolist()
        different += (bid * tick, bid_size, ask * tick, ask_size) != quote
    print(f"the best prices or their sizes differ in {different:,} of {len(moments_ns):,} seconds")
    print(day.agreements[0])
    sys.exit(different > DIFFERENT_MAX * len(moments_ns))


if __name__ == "__main__":
    main()
