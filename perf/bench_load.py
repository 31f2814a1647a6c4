"""Measures the CPU time from a file of market data to the summary of a backtest.

    python -m perf.bench_load [--recording LOBSTER_FILE] [--rows N] [--rounds N] [--json]

Generated LOBSTER and Tardis files get a trivial backtest. Their yardstick is one pass of
`csv.reader` over the same files that converts two cells of each row. The recording gets the market
maker of lab_strategies.py in plain Python, and is compared with hftbacktest's compiled one. That
requires hftbacktest and Polars. day_memory.py measures the cached opening of a long day.

All ways take turns in one process. A time is the median of the rounds, and a ratio is the median of
the ratios within a round. Imports and compiling are excluded. The targets apply with pyarrow, both
with default options and without a log. The exit code is 1 if one is missed. The time with the
report has its target in report_memory.py.
"""

import argparse
import csv
import gc
import os
import sys
import tempfile
import time
from collections.abc import Callable, Mapping
from functools import partial
from pathlib import Path
from statistics import median
from typing import Final

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

from oms.lab import Market, RecordedDay, Strategy
from perf.figures import progress, show
from perf.lab_strategies import maker
from perf.recorded_files import write_lobster, write_tardis

LATENCY_MS: Final = 0.2
RATIOS_MAX: Final = {
    ("LOBSTER", "new"): 2.0,
    ("Tardis", "new"): 2.5,
    ("recording", "new"): 2.0,
    ("recording", "cached"): 1.0,
}

Ways = dict[str, Callable[[], object]]
Timings = dict[str, dict[str, float]]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--recording", type=Path, help="a LOBSTER message file")
    parser.add_argument("--rows", type=int, default=200_000, help="of each generated file")
    parser.add_argument("--rounds", type=int, default=7)
    parser.add_argument("--json", action="store_true", help="one line of JSON")
    wanted = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        groups = generated_ways(Path(folder), wanted.rows)
        if wanted.recording:
            groups["recording"] = recording_ways(wanted.recording, Path(folder, "cache"))
        figures = {name: in_turn(name, ways, wanted.rounds) for name, ways in groups.items()}
    missed = [
        f"{name}, {way}, {options}: above {ratio_max}"
        for (name, way), ratio_max in RATIOS_MAX.items()
        for options in ("default options", "without a log")
        if name in figures and figures[name][f"{way}, {options}"]["ratio"] > ratio_max
    ]
    show({**figures, "missed": missed}, as_json=wanted.json)
    sys.exit(bool(missed))


def generated_ways(folder: Path, rows: int) -> dict[str, Ways]:
    messages, (book, trades) = write_lobster(folder, rows), write_tardis(folder, rows)
    return {
        "LOBSTER": {
            "yardstick": partial(yardstick, [messages], columns=(3, 4)),
            **backtests("new", partial(Market.day, messages), buy_once),
        },
        "Tardis": {
            "yardstick": partial(yardstick, [book, trades], columns=(6, 7)),
            **backtests("new", partial(Market.day, book, trades=trades), buy_once),
        },
    }


def recording_ways(path: Path, cache: Path) -> Ways:
    os.environ.setdefault("POLARS_MAX_THREADS", "1")  # More threads would use more CPU time.
    try:
        from perf.hftbacktest_speed import Peer, read_lobster  # noqa: PLC0415 - it may be missing
    except ImportError as error:
        sys.exit(f"--recording requires hftbacktest ({error}): pip install hftbacktest")
    load, round_trip_ns = partial(Market.day, path, latency_ms=LATENCY_MS), round(LATENCY_MS * 2e6)
    return {
        "hftbacktest": lambda: Peer(read_lobster(path), round_trip_ns).seconds("maker"),
        "hftbacktest, loading only": partial(read_lobster, path),
        **backtests("new", load, maker),
        **backtests("cached", partial(load, cache=cache), maker),
    }


def backtests(
    name: str, load: Callable[[], RecordedDay], strategy: Callable[[Strategy], None]
) -> Ways:
    return {
        f"{name}, default options": lambda: load().backtest(strategy).summary,
        f"{name}, without a log": lambda: load().backtest(strategy, log=False).summary,
        f"{name}, with the report": lambda: load().backtest(strategy).report,
        f"{name}, loading only": load,
    }


def in_turn(name: str, ways: Mapping[str, Callable[[], object]], count: int) -> Timings:
    """The time of each way, and its ratio to the first way."""
    progress(name)
    rounds = [[seconds_of(way) for way in ways.values()] for _ in range(1 + count)]
    del rounds[0]  # It imports, compiles and fills the cache.
    return {
        way: {
            "ms": round(median(one[place] for one in rounds) * 1e3, 1),
            "ratio": round(median(one[place] / one[0] for one in rounds), 2),
        }
        for place, way in enumerate(ways)
    }


def seconds_of(way: Callable[[], object]) -> float:
    gc.collect()
    began_s = time.process_time()
    way()
    return time.process_time() - began_s


def yardstick(paths: list[Path], columns: tuple[int, int]) -> None:
    """Convert the price and the size of each row after the first."""
    first, second = columns
    for path in paths:
        with path.open(newline="") as file:
            next(file)
            for row in csv.reader(file):
                float(row[first])
                float(row[second])


def buy_once(s: Strategy) -> None:
    s.step(seconds=600)
    s.buy(None, 1)


if __name__ == "__main__":
    main()
