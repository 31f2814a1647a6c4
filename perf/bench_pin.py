"""Order to acknowledgment in a venue with one node, with and without `oms up --pin`.

    python perf/bench_pin.py [--rate 1000] [--seconds 3] [--rounds 6]

Each round starts both venues anew, in alternating order, with all default processes. The client
and its figures are those of bench_full.py. Beside the pinned venue, the client also stays off the
reserved core, as other programs do on a tuned host. Two physical cores are required.
"""

import argparse
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

from oms.config import VenueConfig
from oms.datadir import reserved_cores
from perf.bench_full import measure
from perf.builds_in_turn import OWN, Run, compare
from perf.figures import progress, show
from perf.started_venue import load_config, started_venue


def main() -> None:
    parser = argparse.ArgumentParser(description="The latency with and without --pin.")
    parser.add_argument("--rate", type=int, default=1_000, help="orders a second")
    parser.add_argument("--seconds", type=int, default=3)
    parser.add_argument("--rounds", type=int, default=6)
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    config = load_config(1)
    pairs: list[tuple[Run, Run]] = []
    for number in range(options.rounds):
        runs: dict[str, Run] = {}
        for option in ("--no-pin", "--pin") if number % 2 else ("--pin", "--no-pin"):
            runs[option] = run(config, option, rate=options.rate, seconds=options.seconds)
            progress(f"round {number + 1}/{options.rounds}, {option}: {runs[option]}")
        pairs.append((runs["--pin"], runs["--no-pin"]))
    show(compare(pairs, "pinned", "unpinned"), as_json=options.json)


def run(config: VenueConfig, option: str, *, rate: int, seconds: int) -> Run:
    with (
        started_venue(OWN, config, "--nodes", "1", option) as venue,
        reserved_cores.on_shared_cpus(venue.folder.path),
    ):
        pids = [pid for pid in venue.pids().values() if pid]
        return measure((venue.addresses_of("binary"), pids), config.users[:-1], rate, seconds)


if __name__ == "__main__":
    main()
