"""A node's memory at rest, and its peak during a snapshot without trading.

    python perf/snapshot_memory.py [--orders 1000000] [--rounds 3] [--json]

The orders enter a venue of one node by OUCH, and stay open. The memory is the sum of the node's
anonymous pages, its files in memory, and the private pages of the child that writes the snapshot.
"""

import argparse
import contextlib
import socket
import struct
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Final

from msgspec.structs import replace

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

from oms.config import UserConfig
from oms.local.venue import LocalVenue
from oms.messages.link import CreateSnapshot, SnapshotMade
from perf.bench_fix import SYMBOL
from perf.figures import Figures, show
from perf.started_venue import load_config, started_venue

ROOT: Final = Path(__file__).resolve().parent.parent
BATCH_ORDERS: Final = 500
SAMPLE_S: Final = 0.005
TIMEOUT_S: Final = 60.0
_ENTER: Final = struct.Struct(">H2sIcI8sQ19sH")  # An Enter Order in its SoupBinTCP packet.


def main() -> None:
    parser = argparse.ArgumentParser(description="Measure a node's memory during a snapshot.")
    parser.add_argument("--orders", type=int, default=1_000_000)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    config = load_config(1)
    config = replace(config, capacity=replace(config.capacity, orders_max=4 * options.orders))
    figures: dict[str, Figures] = {}
    with started_venue(ROOT, config, "--nodes", "1", "--no-history") as venue:
        for number in range(options.rounds):
            # A later round adds one order, so that the node has a new state to save.
            last = options.orders + number
            enter_orders(venue, config.users[0], range(last if number else 1, last + 1))
            figures[f"round {number + 1}"] = measure(venue)
    show(figures, as_json=options.json)


def enter_orders(venue: LocalVenue, user: UserConfig, numbers: range) -> None:
    """Send raw packets, because the Python client would take minutes to track so many orders."""
    address = venue.gateway_addresses[0]
    with socket.create_connection(address, TIMEOUT_S) as link, link.makefile("rb") as reader:

        def expect(prefix: bytes) -> None:
            while not (packet := reader.read(int.from_bytes(reader.read(2)))).startswith(prefix):
                if not packet or packet.startswith((b"J", b"SJ")):
                    raise ConnectionError(f"expected a packet {prefix!r}, but got {packet!r}")

        link.sendall(f"\0\x2fL{user.name:6}{user.password:10}{0:30}".encode())
        expect(b"A")
        terms = b"B", 1, SYMBOL.ljust(8), 5_850_000, b"0YANN".ljust(19), 0
        for first in range(0, len(numbers), BATCH_ORDERS):
            batch = numbers[first : first + BATCH_ORDERS]
            packets = (_ENTER.pack(_ENTER.size - 2, b"UO", number, *terms) for number in batch)
            link.sendall(b"".join(packets))
            for _ in batch:
                expect(b"SA")


def measure(venue: LocalVenue) -> Figures:
    node_id = venue.nodes[0].node_id
    pid = venue.pids()[node_id]
    assert pid is not None, "the node has exited"
    usual = peak = memory_bytes(pid)
    with ThreadPoolExecutor(1) as pool:
        ask = venue.requests().ask
        made = pool.submit(ask, node_id, CreateSnapshot(), SnapshotMade, TIMEOUT_S)
        while not made.done():
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # The child has ended.
                peak = max(peak, memory_bytes(pid))
            time.sleep(SAMPLE_S)
        made.result()
    return {"usual_mb": usual // 10**6, "peak_mb": peak // 10**6, "ratio": round(peak / usual, 2)}


def memory_bytes(pid: int) -> int:
    """The child writes to a file that the node has open, so only the node's files are counted."""
    process = Path(f"/proc/{pid}")
    files = [path.stat() for path in process.glob("fd/*") if "memfd:" in str(path.readlink())]
    total = sum({file.st_ino: 512 * file.st_blocks for file in files}.values())
    total += _field_bytes(process / "status", "RssAnon")
    for child in (process / f"task/{pid}/children").read_text().split():
        total += _field_bytes(Path(f"/proc/{child}/smaps_rollup"), "Private_Dirty")
    return total


def _field_bytes(path: Path, name: str) -> int:
    return 1024 * int(path.read_text().partition(f"{name}:")[2].split()[0])


if __name__ == "__main__":
    main()
