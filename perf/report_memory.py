"""Measures what `run.report` adds to the memory and the CPU time of a backtest.

    python -m perf.report_memory [ROWS] [--rounds N] [--json]

The day has 4.4 million rows by default. It is written as price-level updates in Tardis files, and
as orders in a LOBSTER file. For each, new processes load the day and backtest a market maker,
alternately without and with `run.report`. The ratios are the medians of these pairs. Times are CPU
time without Quorate's imports.

The exit code is 1 if the report raises the peak memory more than 1.5 times, or the CPU time more
than 1.2 times.
"""

import argparse
import json
import statistics
import subprocess
import sys
import tempfile
import time
import warnings
from pathlib import Path
from typing import Final

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

from oms.lab import BacktestWarning, Market
from perf.day_memory import peak_gb, quote
from perf.figures import progress, show
from perf.recorded_files import write_lobster, write_tardis

ROWS: Final = 4_400_000
RATIOS_MAX: Final = {"peak_gb": 1.5, "cpu_s": 1.2}

Figures = dict[str, float]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("rows", type=int, nargs="?", default=ROWS)
    parser.add_argument("--rounds", type=int, default=3, help="pairs of processes for each file")
    parser.add_argument("--json", action="store_true", help="one line of JSON")
    parser.add_argument("--measure", help=argparse.SUPPRESS)
    wanted = parser.parse_args()
    if wanted.measure:
        show(measure(**json.loads(wanted.measure)), as_json=True)
        return
    with tempfile.TemporaryDirectory() as folder:
        levels, trades = write_tardis(Path(folder), wanted.rows)
        days = {
            "price levels": {"recording": str(levels), "trades": str(trades)},
            "orders": {"recording": str(write_lobster(Path(folder), wanted.rows))},
        }
        figures = {name: compare(name, day, wanted.rounds) for name, day in days.items()}
    show(figures, as_json=wanted.json)
    ratios = [one["ratio"] for one in figures.values()]
    sys.exit(any(one[key] > most for one in ratios for key, most in RATIOS_MAX.items()))


def compare(name: str, day: dict[str, str], rounds: int) -> dict[str, Figures]:
    pairs = []
    for number in range(1, rounds + 1):
        progress(f"{name}, round {number} of {rounds}")
        pairs.append((in_new_process(day, has_report=False), in_new_process(day, has_report=True)))
    plain, reported = zip(*pairs, strict=True)
    ratios = [{key: two[key] / one[key] for key in RATIOS_MAX} for one, two in pairs]
    return {"without": medians(*plain), "with": medians(*reported), "ratio": medians(*ratios)}


def medians(*rows: Figures) -> Figures:
    keys = [key for key in rows[0] if key != "stolen_cpu_ms"]
    return {key: round(statistics.median(row[key] for row in rows), 3) for key in keys}


def in_new_process(day: dict[str, str], *, has_report: bool) -> Figures:
    arguments = json.dumps({"day": day, "has_report": has_report})
    output = subprocess.check_output([sys.executable, __file__, "--measure", arguments])
    return dict(json.loads(output))


def measure(day: dict[str, str], *, has_report: bool) -> Figures:
    warnings.simplefilter("ignore", BacktestWarning)
    Market.day()  # It imports the modules that a day needs.
    began_s = time.process_time()
    run = Market.day(day["recording"], trades=day.get("trades")).backtest(quote)
    played_s = time.process_time()
    figures = {"trades": run.report.trades} if has_report else {}
    ended_s = time.process_time()
    return {
        "cpu_s": ended_s - began_s,
        "report_s": ended_s - played_s,
        "peak_gb": peak_gb(),
        **figures,
    }


if __name__ == "__main__":
    main()
