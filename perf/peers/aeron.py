"""Compares the production venue by OUCH with an Aeron Cluster that only acknowledges.

    python perf/peers/aeron.py [--rounds 3] [--seconds 2] [--seed 1] [--json]
    python perf/peers/aeron.py --beside BUILD --servers quorate beside synced_sleeping

Both have three members and a TCP gateway on this host, and the venue also has its drop copies and
`history`. Each round starts every server in turn on the same disk, and measures it with the same
client and plans. The exit code is 1 if a target is missed. Without Java, nothing is measured.
"""

import argparse
import contextlib
import gc
import os
import sys
from collections.abc import Callable, Iterator, Sequence
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final, NamedTuple

sys.path.insert(0, str(Path(__file__).resolve().parent.parent.parent))

from perf.builds_in_turn import OWN, NoFigure, Run, build_folder, medians
from perf.disk import sync_alone
from perf.figures import progress, show
from perf.flows import members, readers
from perf.flows.cases import Ratio, Round, judge, medians_by_case
from perf.flows.member_rounds import BY_OUCH, MemberVenue
from perf.flows.sessions import OuchClient
from perf.flows.timed_rounds import TimedRound, paced_orders, warmed_up
from perf.peers import java_build
from perf.peers.cluster import processes
from perf.process_usage import cpu_ns
from perf.started_venue import started_venue
from perf.stolen_time import STOLEN, StolenTime

OURS: Final = "quorate"
BESIDE: Final = "beside"
CLUSTERS: Final[dict[str, tuple[processes.Idle, bool]]] = {  # The flag enables the syncs.
    "synced_sleeping": ("sleep", True),
    "synced_yielding": ("yield", True),
    "unsynced": ("yield", False),
}
RATES: Final = (1_000, 10_000)
COMPARED: Final = (
    ("at_1000", "p50_us"),
    ("at_1000", "p99_us"),
    ("at_10000", "p50_us"),
    ("at_10000", "p99_us"),
    ("at_10000", "venue_us"),
    ("saturated", "sustained_per_s"),
)
RATIOS_MAX: Final = {
    "quorate_to_synced_sleeping_at_1000_p50_us": 1.0,
    "quorate_to_synced_sleeping_at_10000_p50_us": 1.5,
    "quorate_to_synced_sleeping_at_10000_venue_us": 1.2,
}


class Server(NamedTuple):
    """`pace` takes a rate and a seed."""

    pace: Callable[[int, int], Run]
    saturate: Callable[[], Run]


def main() -> int:
    options = parse_options()
    if not java_build.has_tools():
        return 0
    gc.disable()  # The plans have many objects, which a collection would visit again and again.
    names, rounds = list(options.servers), list[Round]()
    with TemporaryDirectory() as folder:
        built = Path(folder)
        version, syncs = processes.build(built), sync_alone(built)
        servers = {OURS: partial(quorate, OWN), BESIDE: partial(quorate, options.beside)}
        servers |= {name: partial(aeron, built, name) for name in CLUSTERS}
        for number in range(options.rounds):
            rounds.append({})
            for name in names:
                with servers[name](options) as server:
                    cases = measure(server, seed=options.seed + number)
                rounds[-1] |= {f"{name}_{case}": run for case, run in cases.items()}
                found = (f"{case}_{figure} {cases[case][figure]:.0f}" for case, figure in COMPARED)
                progress(f"round {number + 1} of {options.rounds}, {name}: {', '.join(found)}")
            names.append(names.pop(0))
    ratios, missed = judge(rounds, ratios_for(options.servers))
    figures = {"aeron": version, "fdatasync_us": syncs, "cases": medians_by_case(rounds)}
    by_line = {name: {"ratio": text} for name, text in ratios.items()}
    show({**figures, "ratios": by_line, "missed": missed}, as_json=options.json)
    return 1 if missed else 0


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=float, default=2, help="of each measurement at a rate")
    parser.add_argument("--orders", type=int, default=160_000, help="of a round at saturation")
    parser.add_argument("--open-orders", type=int, default=members.OPEN_ORDERS, help="of Quorate")
    parser.add_argument("--seed", type=int, default=1, help="of the first round's request times")
    parser.add_argument("--servers", nargs="+", choices=[OURS, BESIDE, *CLUSTERS])
    parser.add_argument("--beside", type=build_folder, help="another checkout to compare with")
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    if min(options.rounds, options.seconds, options.orders, options.seed) <= 0:
        parser.error("--rounds, --seconds, --orders and --seed must be positive")
    options.servers = options.servers or [OURS, *([BESIDE] if options.beside else []), *CLUSTERS]
    if (BESIDE in options.servers) != bool(options.beside):
        parser.error(f"--beside and the server {BESIDE} require each other")
    return options


def measure(server: Server, *, seed: int) -> Round:
    os.sync()  # Writing back earlier files would delay the syncs of the next orders.
    cases = {f"at_{rate}": server.pace(rate, seed) for rate in RATES}
    stolen = StolenTime()
    return cases | {"saturated": server.saturate() | {STOLEN: stolen.elapsed_ms()}}


def ratios_for(servers: Sequence[str]) -> dict[str, Ratio]:
    """Return the ratios of each checkout to each cluster, and of this checkout to the other."""
    pairs = [(OURS, BESIDE), *((ours, peer) for ours in (OURS, BESIDE) for peer in CLUSTERS)]
    ratios = {
        f"{ours}_to_{peer}_{case}_{figure}": Ratio(figure, f"{ours}_{case}", f"{peer}_{case}")
        for ours, peer in pairs
        if ours in servers and peer in servers
        for case, figure in COMPARED
    }
    return {
        name: ratio._replace(most=RATIOS_MAX.get(name, ratio.most))
        for name, ratio in ratios.items()
    }


@contextlib.contextmanager
def quorate(build: Path, options: argparse.Namespace) -> Iterator[Server]:
    book = members.book_of(options.orders, open_orders=options.open_orders, seed=options.seed)
    config = members.production_config()
    with started_venue(build, config) as started, contextlib.ExitStack() as stack:
        members.set_production_limits(started)
        venue = MemberVenue(started, config, stack)
        copies = stack.enter_context(readers.logged_on(venue.add_drop_copies()))

        def pace(rate: int, seed: int) -> Run:
            sizes = {"seconds": options.seconds, "open_orders": options.open_orders}
            return venue.pace(BY_OUCH, rate=rate, seed=seed, copies=copies, **sizes)

        yield Server(pace, lambda: venue.saturate_book(BY_OUCH, book, copies=copies))


@contextlib.contextmanager
def aeron(built: Path, name: str, options: argparse.Namespace) -> Iterator[Server]:
    plans, seconds = members.plans_of(options.orders), options.seconds
    idle, is_synced = CLUSTERS[name]
    with (
        processes.running(built, idle=idle, is_synced=is_synced) as cluster,
        contextlib.ExitStack() as stack,
    ):
        sessions = [OuchClient(cluster.address, user) for user in members.production_config().users]
        saturating = TimedRound(sessions, plans, matches=False)
        for session in sessions:
            stack.enter_context(session.socket)

        def metered(timed: TimedRound, play: Callable[[], Run]) -> Run:
            before_ns = sum(map(cpu_ns, cluster.pids))
            run = play()
            used_ns = sum(map(cpu_ns, cluster.pids)) - before_ns
            return run | {"venue_us": used_ns / timed.orders / 1_000}

        def pace(rate: int, seed: int) -> Run:
            rounds = map(members.plans_of, paced_orders(rate, seconds))
            timed = warmed_up(sessions, rounds, rate=rate, matches=False)
            return metered(timed, lambda: timed.at_rate(rate, seed=seed))

        def saturate(window: int = members.MEMBER_WINDOW, timed: TimedRound = saturating) -> Run:
            """The service keeps no state, so the same requests repeat until the time is over."""
            runs = list[Run]()
            while sum(run["seconds"] for run in runs) < seconds:
                runs.append(metered(timed, partial(timed.at_saturation, window)))
            return medians(runs)

        # The JVMs compile their code for large and for small batches during this warm-up.
        saturate()
        saturate(1, TimedRound(sessions, members.plans_of(RATES[0]), matches=False))
        yield Server(pace, saturate)


if __name__ == "__main__":
    try:
        sys.exit(main())
    except (NoFigure, OSError) as error:
        sys.exit(f"no figure: {error}")
