"""Compares Quorate by FIX, with one and three nodes, with a QuickFIX/J acceptor.

    python perf/peers/quickfixj.py [--rounds 3] [--seconds 4] [--rates 300 1000] [--json]

The acceptor only acknowledges, with and without syncs of its store. Quorate has the production
rules without drop copies. Each round starts every server in turn on the same disk, warms it up, and
measures it with the same client and plans. Quorate's rates count the time until `history` has
caught up. The exit code is 1 if a target is missed. Without Java and Maven, nothing is measured.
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

from perf.builds_in_turn import OWN, NoFigure, Run
from perf.disk import sync_alone
from perf.figures import progress, show
from perf.flows import members
from perf.flows.cases import Ratio, Round, judge, medians_by_case
from perf.flows.catalog import FLOWS
from perf.flows.member_rounds import BY_FIX, MemberVenue
from perf.flows.sessions import FixClient
from perf.flows.timed_rounds import Plans, TimedRound, lasting, paced_orders, warmed_up
from perf.peers import java_build
from perf.peers.acceptor import process
from perf.started_venue import started_venue

THROUGHPUT_RATIO_MIN: Final = 8
WINDOWS: Final = (members.MEMBER_WINDOW, 1)  # The requests in flight of each member.
JIT_ROUNDS: Final = 2  # The JVM compiles its code during a warm-up of this many rounds' length.


class Server(NamedTuple):
    """`saturate` takes plans and a window, and `pace` takes a rate, seconds and a seed."""

    saturate: Callable[[Plans, int], Run]
    pace: Callable[[int, float, int], Run]


def main() -> int:
    options = parse_options()
    if not java_build.has_tools():
        return 0
    gc.disable()  # The plans have many objects, which a collection would visit again and again.
    with TemporaryDirectory() as folder:
        built = Path(folder)
        version, syncs = process.build(built), sync_alone(built)
        servers: dict[str, Callable[[], contextlib.AbstractContextManager[Server]]] = {
            "three_nodes": partial(quorate, nodes=3),
            "one_node": partial(quorate, nodes=1),
            "synced": partial(acceptor, built, is_synced=True),
            "unsynced": partial(acceptor, built, is_synced=False),
        }
        rounds, names = list[Round](), list(servers)
        for number in range(1, options.rounds + 1):
            rounds.append({})
            for name in names:
                with servers[name]() as server:
                    cases = measure(server, options.rates, seconds=options.seconds, seed=number)
                rounds[-1] |= {f"{name}_{case}": run for case, run in cases.items()}
                progress(f"round {number} of {options.rounds}: {name} is complete")
            names.append(names.pop(0))
    ratios, missed = judge(rounds, ratios_for(options.rates))
    figures = {"quickfixj": version, "fdatasync_us": syncs, "cases": medians_by_case(rounds)}
    show({**figures, "ratios": ratios, "missed": missed}, as_json=options.json)
    return 1 if missed else 0


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=float, default=4, help="of each measurement")
    parser.add_argument(
        "--rates", type=int, nargs="+", default=[300, 1_000], help="new orders a second"
    )
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    if min(options.rounds, options.seconds, *options.rates) <= 0:
        parser.error("--rounds, --seconds and --rates must be positive")
    return options


def measure(server: Server, rates: Sequence[int], *, seconds: float, seed: int) -> Round:
    _sustain(server, JIT_ROUNDS * seconds, window=members.MEMBER_WINDOW)
    os.sync()  # Writing back the warm-up's files would delay the syncs of the next orders.
    cases = {f"at_{rate}": server.pace(rate, seconds, seed) for rate in rates}
    return cases | {f"window_{size}": _sustain(server, seconds, window=size) for size in WINDOWS}


def _sustain(server: Server, seconds: float, *, window: int) -> Run:
    _, run = lasting(seconds, lambda plans: server.saturate(plans, window))
    return {name: run[name] for name in ("seconds", "sustained_per_s")}


def ratios_for(rates: Sequence[int]) -> dict[str, Ratio]:
    figures = {f"window_{size}": "sustained_per_s" for size in WINDOWS}
    figures |= {f"at_{rate}": "p50_us" for rate in rates}
    ratios = {
        f"{ours}_to_{peer}_{case}": Ratio(figure, f"{ours}_{case}", f"{peer}_{case}")
        for ours in ("three_nodes", "one_node")
        for peer in ("synced", "unsynced")
        for case, figure in figures.items()
    }
    target = f"three_nodes_to_synced_window_{members.MEMBER_WINDOW}"
    return ratios | {target: ratios[target]._replace(least=THROUGHPUT_RATIO_MIN)}


@contextlib.contextmanager
def quorate(*, nodes: int) -> Iterator[Server]:
    config = members.production_config()
    with (
        started_venue(OWN, config, "--nodes", str(nodes)) as started,
        contextlib.ExitStack() as stack,
    ):
        members.set_production_limits(started)
        venue = MemberVenue(started, config, stack)

        def pace(rate: int, seconds: float, seed: int) -> Run:
            return venue.pace(BY_FIX, rate=rate, seconds=seconds, seed=seed)

        yield Server(lambda plans, window: venue.saturate(BY_FIX, plans, window=window), pace)


@contextlib.contextmanager
def acceptor(built: Path, *, is_synced: bool) -> Iterator[Server]:
    with (
        process.running(built, members.MEMBERS, is_synced=is_synced) as address,
        contextlib.ExitStack() as stack,
    ):
        users = members.production_config().users
        sessions = [FixClient(address, user, FLOWS["fix-plain"]) for user in users]
        for session in sessions:
            stack.enter_context(session.socket)

        def saturate(plans: Plans, window: int) -> Run:
            return TimedRound(sessions, plans, matches=False).at_saturation(window)

        def pace(rate: int, seconds: float, seed: int) -> Run:
            rounds = map(members.plans_of, paced_orders(rate, seconds))
            timed = warmed_up(sessions, rounds, rate=rate, matches=False)
            return timed.at_rate(rate, seed=seed)

        yield Server(saturate, pace)


if __name__ == "__main__":
    try:
        sys.exit(main())
    except (NoFigure, OSError) as error:
        sys.exit(f"no figure: {error}")
