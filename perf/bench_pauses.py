"""The longest turns of the loops of a full venue, and its slowest quarter of a second.

    python perf/bench_pauses.py [--sessions 1000] [--seconds 90] [--build BUILD]

The load is that of bench_full.py. At 1,000 orders/s, 90 seconds include a snapshot and a new
journal segment on each node. A turn's CPU time includes its orders as well as its periodic work
(turn_timer.c). The benchmark requires Linux.
"""

import argparse
import os
import statistics
import subprocess
import sys
import time
from pathlib import Path
from tempfile import TemporaryDirectory

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

from oms.datadir.processes import HISTORY
from oms.wire.transport.process_start import raise_open_files
from perf.bench_full import WARM_UP_S
from perf.builds_in_turn import OWN, build_folder
from perf.figures import Figures, quantiles, show
from perf.pair_load import logged_in
from perf.started_venue import load_config, started_venue


def preload_turn_timer(folder: Path, *, logged_us: int = 500) -> Path:
    """Make the processes that start from now on log their long turns, and return the log."""
    library, log = folder / "turn_timer.so", folder / "turns"
    source = Path(__file__).with_name("turn_timer.c")
    flags = ["-std=gnu23", "-O2", "-shared", "-fPIC", f"-DLOGGED_US={logged_us}"]
    subprocess.run(["cc", *flags, "-o", library, source, "-ldl"], check=True)
    os.environ.update(LD_PRELOAD=str(library), TURN_LOG=str(log))
    return log


def measure(build: Path, folder: Path, *, sessions: int, rate: int, seconds: int) -> Figures:
    log = preload_turn_timer(folder)
    config = load_config(sessions)
    with (
        started_venue(build, config) as venue,
        logged_in(venue.addresses_of("binary"), config.users[:-1]) as load,
    ):
        pids = {name: pid for name, pid in venue.pids().items() if name != HISTORY}
        load.at_rate(rate, WARM_UP_S)
        took_us, host = load.at_rate(rate, seconds)
        began_us = time.monotonic_ns() // 1_000 - seconds * 1_000_000
        turns = [tuple(map(int, line.split())) for line in log.read_text().splitlines()]
    step = max(1, rate // 4)
    medians = {
        start / rate: round(statistics.median(took_us[start : start + step]))
        for start in range(0, len(took_us), step)
    }
    figures: dict[str, object] = {
        "latency_us": quantiles(took_us) | host,
        "highest p50 of 0.25 s, µs by second": _highest(medians),
    }
    for name, pid in pids.items():
        own = {(at - began_us) / 1e6: us for of, at, us in turns if of == pid and at >= began_us}
        figures[f"{name}: turns above 1 ms"] = sum(us > 1_000 for us in own.values())
        figures[f"{name}: longest turns, µs by second"] = _highest(own)
    return figures


def _highest(by_second: dict[float, int]) -> dict[str, int]:
    highest = sorted(by_second.items(), key=lambda item: -item[1])[:8]
    return {f"{second:.3f}:": value for second, value in highest}


def main() -> int:
    parser = argparse.ArgumentParser(description="The longest pauses of a full venue.")
    parser.add_argument("--rate", type=int, default=1_000, help="orders a second")
    parser.add_argument("--seconds", type=int, default=90)
    parser.add_argument("--sessions", type=int, default=1_000)
    parser.add_argument("--build", type=build_folder, default=OWN, help="a checkout with its .venv")
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    raise_open_files()
    with TemporaryDirectory() as folder:
        figures = measure(
            options.build,
            Path(folder),
            sessions=options.sessions,
            rate=options.rate,
            seconds=options.seconds,
        )
    show(figures, as_json=options.json)
    return 0


if __name__ == "__main__":
    sys.exit(main())
