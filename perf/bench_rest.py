"""What a venue costs that nobody trades at: the processor time of its processes.

    python perf/bench_rest.py [--seconds 20] [--json]

A test's fixture, a teacher's laptop and a venue at night do just this. Reported is the share of one
core that each process takes, in percent, by the system's own accounting.
"""

import argparse
import os
import sys
import time
from pathlib import Path
from typing import Final

from oms.bounds import ELECTION_TIMEOUT_MS

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

from oms.admin.samples import replay_config
from oms.local.venue import LocalVenue, VenueError
from perf.figures import Figures, progress, show

SETTLED_S: Final = 5.0  # the interpreters' own warm-up is not counted
_TICKS_PER_S: Final = os.sysconf("SC_CLK_TCK")


def processor_s(pid: int) -> float:
    """User and system time so far."""
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / _TICKS_PER_S


def measure(venue: LocalVenue, seconds: float) -> Figures:
    """Wait, and see what it took. Raises: VenueError."""
    time.sleep(SETTLED_S)
    pids = {name: pid for name, pid in venue.pids().items() if pid is not None}
    before, started_s = {name: processor_s(pid) for name, pid in pids.items()}, time.monotonic()
    time.sleep(seconds)
    took_s = time.monotonic() - started_s
    shares = {
        name: round(100 * (processor_s(pid) - before[name]) / took_s, 1)
        for name, pid in pids.items()
    }
    return {"core_percent": shares, "all_percent": round(sum(shares.values()), 1)}


def main() -> int:
    """Command line."""
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0] if __doc__ else "")
    parser.add_argument("--seconds", type=float, default=20)
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    progress("starting a venue")
    try:
        with LocalVenue.temporary(
            replay_config(symbol="AAPL", session_count=1), election_timeout_ms=ELECTION_TIMEOUT_MS
        ) as venue:
            figures = measure(venue, options.seconds)
    except VenueError as error:
        print(f"no figure: {error}", file=sys.stderr)
        return 1
    show(figures, as_json=options.json)
    return 0


if __name__ == "__main__":
    sys.exit(main())
