"""Measures which process limits a saturated venue, and how fast a node's disk fills.

    python -m perf.bench_saturation [--seconds 15] [--json]

Two OUCH sessions send the order flow of bench_steady.py as fast as the venue of `oms up` accepts
it. A process's share of a core covers the time of the load. Its CPU time per order also covers the
time until the reporting database has caught up, because `history` runs at a low priority.
The exit code is 1 if the load causes an election or an order is rejected.
"""

import argparse
import contextlib
import os
import sys
import time
from collections.abc import Mapping
from pathlib import Path
from typing import Final

from msgspec.structs import replace

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

from oms.local.venue import LocalVenue
from oms.venue.history.store import tables_of
from oms.venue.node.events.event_file import EVENTS
from perf.bench_history import wait_for_rows
from perf.bench_rest import processor_s
from perf.bench_steady import Load, statuses
from perf.builds_in_turn import OWN
from perf.figures import Figures, show
from perf.process_usage import pss_mib
from perf.started_venue import load_config, started_venue

SESSIONS: Final = 2


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--seconds", type=float, default=15)
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    config = load_config(SESSIONS)
    traders = replace(config, users=config.users[:-1], accounts=config.accounts[:-1])
    with started_venue(OWN, config) as venue:
        wait_for_rows(tables_of(venue.folder.path), venue)
        with contextlib.closing(Load(venue, traders)) as load:
            figures = measure(venue, load, options.seconds)
    show(figures, as_json=options.json)
    return 1 if figures["elections"] or figures["rejected"] else 0


def measure(venue: LocalVenue, load: Load, seconds: float) -> Figures:
    [leader] = (status for status in statuses(venue).values() if status.accepting)
    pids = {name: pid for name, pid in venue.pids().items() if pid} | {"client": os.getpid()}
    memory = {name: round(pss_mib(pid)) for name, pid in venue.pids().items() if pid}
    before_s, began_s = cpu_seconds(pids), time.monotonic()
    while time.monotonic() - began_s < seconds:
        load.play()
    loaded_s, ended_s = cpu_seconds(pids), time.monotonic()
    wait_for_rows(tables_of(venue.folder.path), venue)
    after_s, caught_up_s = cpu_seconds(pids), time.monotonic()
    after, took_s = statuses(venue)[leader.node_id], ended_s - began_s
    node = venue.folder.path / leader.node_id
    return {
        "orders": load.orders,
        "cancels": load.commands - load.orders - load.rejected,
        "rejected": load.rejected,
        "orders_per_s": round(load.orders / took_s),
        "leader": leader.node_id,
        "elections": after.term - leader.term,
        "core_percent": {
            name: round(100 * (loaded_s[name] - before_s[name]) / took_s, 1) for name in pids
        },
        "cpu_us_per_order": {
            name: round(1e6 * (after_s[name] - before_s[name]) / load.orders, 1) for name in pids
        },
        "pss_mib_before_the_load": memory,
        "history_catch_up_s": round(caught_up_s - ended_s, 1),
        "node_bytes_per_order": {
            "journal": round((after.journal_bytes - leader.journal_bytes) / load.orders),
            "events": round((node / EVENTS).stat().st_size / load.orders),
            "all files": round(allocated_bytes(node) / load.orders),
        },
    }


def cpu_seconds(pids: Mapping[str, int]) -> dict[str, float]:
    return {name: processor_s(pid) for name, pid in pids.items()}


def allocated_bytes(folder: Path) -> int:
    blocks = 0
    for path in folder.rglob("*"):
        with contextlib.suppress(FileNotFoundError):  # The node replaces its snapshots.
            blocks += path.stat().st_blocks
    return blocks * 512


if __name__ == "__main__":
    sys.exit(main())
