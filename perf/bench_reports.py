"""Measures the CPU time of a page of every report, with 100,000 and with 1,000,000 fills.

    python perf/bench_reports.py --keep DIR

Each page of 1,000 rows is read on a new connection and encoded as JSON, as in the HTTP gateway. A
figure is that of the slowest of the first, the middle and the last page, each the best of three
runs. For the target, each run is divided by the host's slowness directly after it, and the median
of a page's runs counts. The databases and the positions of their pages are stored in DIR, and later
runs reuse them.
"""

import argparse
import json
import sqlite3
import statistics
import sys
import time
from collections import defaultdict
from contextlib import closing
from pathlib import Path
from typing import Final

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

from oms.gateways.http.reports.reading import json_objects
from oms.venue.history.reading.pages import Page
from oms.venue.history.reading.positions import Key
from oms.venue.history.reading.reports import REPORTS, Report, Selection
from perf.figures import show_host
from perf.report_workload import SELECTIONS, build, page_starts
from perf.yardsticks import HostSpeed

PAGE_ROWS: Final = 1_000
PAGE_MS_MAX: Final = 50  # On the reference host (yardsticks.py).
RUNS: Final = 3
Starts = dict[str, dict[str, dict[str, Key]]]  # By report, selection and page.
Timing = tuple[float, int]  # A page's CPU time in milliseconds, and its number of rows.
SlowestPages = dict[tuple[str, str], list[Timing]]  # By report and selection, for each database.


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.partition("\n")[0])
    parser.add_argument("--keep", type=Path, required=True, help="The databases' directory.")
    parser.add_argument("--fills", type=int, nargs="+", default=[100_000, 1_000_000])
    options = parser.parse_args()
    options.keep.mkdir(parents=True, exist_ok=True)
    paths = {fills: options.keep / f"{fills}.sqlite" for fills in options.fills}
    starts = {path: prepare(path, fills) for fills, path in paths.items()}
    host = HostSpeed()
    times, reference_ms = measure_all(starts, host)
    print(f"{'fills':>58}", *(f"{fills:>20,}" for fills in paths))
    for (name, label), slowest in times.items():
        print(f"{name:10}{label:48}", *(f"{rows:5} rows {ms:6.1f} ms" for ms, rows in slowest))
    print(f"The slowest page would take {reference_ms:.1f} ms on the reference host.")
    show_host(host.slowness)
    sys.exit(int(reference_ms > PAGE_MS_MAX))


def measure_all(starts: dict[Path, Starts], host: HostSpeed) -> tuple[SlowestPages, float]:
    """Return the slowest pages, and the longest time of any page on the reference host in ms.

    A page's runs are far apart, so that a few slow seconds of the host affect only one of them.
    """
    selections = [(name, label) for name in REPORTS for label in SELECTIONS[name]]
    runs = defaultdict[tuple[str, str, Path, str], list[Timing]](list)
    reference_ms = defaultdict[tuple[str, str, Path, str], list[float]](list)
    for name, label in selections * RUNS:
        for path, keys in starts.items():
            for page, key in keys[name][label].items():
                timing = measure(path, REPORTS[name], SELECTIONS[name][label], tuple(key))
                runs[name, label, path, page].append(timing)
                reference_ms[name, label, path, page].append(timing[0] / host.slowness_now())
    slowest = {
        (name, label): [
            max(min(runs[name, label, path, page]) for page in keys[name][label])
            for path, keys in starts.items()
        ]
        for name, label in selections
    }
    return slowest, max(map(statistics.median, reference_ms.values()))


def prepare(path: Path, fills: int) -> Starts:
    stored = path.with_suffix(".json")
    if not stored.exists():
        path.unlink(missing_ok=True)
        build(path, fills, rare_trades=PAGE_ROWS)
        with closing(sqlite3.connect(path)) as db:
            found = {
                name: {
                    label: page_starts(db, REPORTS[name], wanted, PAGE_ROWS)
                    for label, wanted in selections.items()
                }
                for name, selections in SELECTIONS.items()
            }
        stored.write_text(json.dumps(found))
    starts: Starts = json.loads(stored.read_text())
    return starts


def measure(path: Path, report: Report, wanted: Selection, after: Key) -> Timing:
    began_s = time.process_time()
    with closing(sqlite3.connect(path)) as db:
        db.execute("BEGIN")
        rows = json_objects(report, Page(db, report, wanted, after, PAGE_ROWS))
    return (time.process_time() - began_s) * 1_000, len(rows)


if __name__ == "__main__":
    main()
