"""The latency of an order with slow disks and distant followers. It requires root.

    python perf/bench_syncs.py [--rounds 3] [--seconds 3] [--json]

An OUCH gateway beside the leader receives 1,000 orders a second at random times. The files are in
memory, so a sync takes only its simulated time. Cases with equal disks are compared with the limit
of syncs/disks.py, plus the latency without any delay. Cases with a slow leader are compared with
equal disks. The figures are medians of the rounds. The exit code is 1 if a target is missed.
"""

import argparse
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path
from typing import Final, NamedTuple

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

from oms.check.chaos import networks
from oms.check.chaos.relay import Relays
from oms.local.venue import LocalVenue
from perf.builds_in_turn import Run
from perf.delay_line import delayed
from perf.figures import progress, quantiles, show
from perf.pair_load import PairLoad, connected
from perf.started_venue import load_config
from perf.syncs.disks import NODES, Disk, SlowDisks, limits_ms, slow_disks
from perf.timed_client import Schedule, at_random

RATE: Final = 1_000
WARM_UP_S: Final = 0.5
ADAPT_S: Final = 4  # The leader needs 1,000 entries to adapt after a case without delay.
CONFIG: Final = load_config(1)


class Case(NamedTuple):
    """The disks, and the round trip between the nodes."""

    leader: Disk
    followers: Disk
    round_trip_ms: float


EQUAL: Final = {
    f"sync_{sync}_trip_{trip}": Case(Disk(sync), Disk(sync), trip)
    for trip in (1, 10)
    for sync in (1, 3, 8)
}
CASES: Final = {
    "leader_sync_8": Case(Disk(8), Disk(1), 1),
    "leader_pause_200": Case(Disk(1, pause_ms=200), Disk(1), 1),
    **EQUAL,
    "no_delay": Case(Disk(0), Disk(0), 0),
}
TARGETS: Final = {"leader_sync_8": 1.3, "leader_pause_200": 2, **dict.fromkeys(EQUAL, 1.25)}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=float, default=3, help="for each case")
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    if options.rounds < 1 or options.seconds < 1:
        parser.error("--rounds and --seconds must be at least 1")
    if why_not := networks.why_not():
        parser.error(f"cannot create network namespaces: {why_not}")
    rounds = []
    with slow_disks() as disks, _venue() as venue:
        client = PairLoad([connected(venue.addresses_of("binary")[0], CONFIG.users[0])])
        for number in range(1, options.rounds + 1):
            arrivals = _arrivals(options.seconds, seed=number)
            _measure(venue, disks, client, EQUAL["sync_1_trip_1"], _arrivals(ADAPT_S, seed=0))
            runs = {name: _measure(venue, disks, client, CASES[name], arrivals) for name in CASES}
            _add_ratios(runs)
            progress(f"round {number}: {[round(runs[name]['ratio'], 2) for name in TARGETS]}")
            rounds.append(runs)
    figures = {name: _summary([runs[name] for runs in rounds]) for name in CASES}
    missed = [name for name, target in TARGETS.items() if figures[name]["ratio"] > target]
    show({**figures, "missed": missed}, as_json=options.json)
    return 1 if missed else 0


@contextmanager
def _venue() -> Iterator[LocalVenue]:
    with ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(dir="/dev/shm"))) / "venue"
        router = stack.enter_context(closing(networks.Router()))
        venue = LocalVenue.format(folder, CONFIG, election_timeout_ms=2_000, is_test=False)
        networks.Networks(venue, stack.enter_context(closing(Relays())), router)
        gateway = venue.addresses_of("binary")[0][0]
        for way in ("from", "to"):  # These rules precede those of the delay line.
            rule = ["pref", "800", way, gateway, "lookup", "main"]
            subprocess.run(["ip", "rule", "add", *rule], check=True)
        stack.callback(venue.stop)
        venue.start()
        yield venue


def _arrivals(seconds: float, *, seed: int) -> Schedule:
    return at_random([int(seconds * RATE)], seconds=seconds, seed=seed)


def _measure(
    venue: LocalVenue, disks: SlowDisks, client: PairLoad, case: Case, arrivals: Schedule
) -> Run:
    leader = venue.leader()
    for node in NODES:
        disks.set(node, case.leader if node == leader else case.followers)
    with delayed(case.round_trip_ms):
        client.by_schedule(_arrivals(WARM_UP_S, seed=0))
        took_us, host = client.by_schedule(arrivals)
        time.sleep(0.1)  # Packets in the delay line are lost when it is removed.
    if venue.leader() != leader:
        raise RuntimeError(f"{leader} stopped leading during {case}")
    took, times_s = quantiles(took_us), (arrivals.due_ns / 1e9).tolist()
    limits = limits_ms(times_s, (case.leader, case.followers, case.followers), case.round_trip_ms)
    return {
        "p50_ms": took["p50"] / 1_000,
        "p99_ms": took["p99"] / 1_000,
        "limit_ms": statistics.median(limits),
        "longest_sync_ms": disks.longest_sync_ms(),
        **host,
    }


def _add_ratios(runs: dict[str, Run]) -> None:
    for name in EQUAL:
        run = runs[name]
        run["ratio"] = run["p50_ms"] / (run["limit_ms"] + runs["no_delay"]["p50_ms"])
    for name, figure in (("leader_sync_8", "p50_ms"), ("leader_pause_200", "p99_ms")):
        runs[name]["ratio"] = runs[name][figure] / runs["sync_1_trip_1"][figure]


def _summary(runs: Sequence[Run]) -> Run:
    summary = {name: round(statistics.median(run[name] for run in runs), 2) for name in runs[0]}
    return summary | {"longest_sync_ms": round(max(run["longest_sync_ms"] for run in runs), 1)}


if __name__ == "__main__":
    sys.exit(main())
