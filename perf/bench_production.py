"""Measures a venue with the production configuration, beside a bare one, and what readers cost.

    python perf/bench_production.py [--rounds 5] [--orders 16000] [--seconds 3] [--json]

flows/members.py defines the configuration. In the cases `production`, each member's FIX drop copy
is connected, and in the cases `rules`, none is. Both venues are those of `oms up`. Most cases take
turns, and each ratio is the median of the rounds' ratios. CPU times are per new order, which has
about 0.9 cancels and replaces, or per resent copy. The exit code is 1 if a target is missed.
"""

import argparse
import contextlib
import gc
import socket
import sys
from collections.abc import Iterator, Sequence
from pathlib import Path
from statistics import median
from typing import Final, NamedTuple

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

from perf.builds_in_turn import OWN, NoFigure, Run, build_folder
from perf.figures import progress, show
from perf.flows import members, readers
from perf.flows.member_rounds import MemberVenue
from perf.flows.plan import Request
from perf.started_venue import started_venue

LATENCY_RATE: Final = 1_000

Plans = Sequence[list[Request]]
Round = dict[str, Run]  # The figures by case.


class Ratio(NamedTuple):
    """A figure of one case, divided by that of another."""

    figure: str
    case: str
    base: str
    limit: float


RATIOS: Final = {
    "fix_gateway_with_copy": Ratio("fix_us", "fix_production", "fix_rules", 2.0),
    "copy_of_ouch_order": Ratio("fix_us", "ouch_production", "fix_rules", 1.2),
    "resent_copy": Ratio("fix_us", "fix_resent", "fix_rules", 1.0),
    "venue_by_fix": Ratio("venue_us", "fix_production", "fix_bare", 1.5),
    "venue_by_ouch": Ratio("venue_us", "ouch_production", "ouch_bare", 1.5),
}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--orders", type=int, default=16_000, help="in a round at saturation")
    parser.add_argument("--seconds", type=float, default=3, help="of a round for the latency")
    parser.add_argument("--build", type=build_folder, default=OWN, help="a checkout with its .venv")
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    burst, paced = plans_of(options.orders), plans_of(round(options.seconds * LATENCY_RATE))
    gc.disable()  # A collection among the prepared messages would stall the client.
    with contextlib.ExitStack() as stack:
        bare, production = (
            MemberVenue(stack.enter_context(started_venue(options.build, config)), config, stack)
            for config in (members.bare_config(), members.production_config())
        )
        copies = configure(production)
        rounds = []
        for number in range(options.rounds):
            rounds.append(play_round(bare, production, copies, burst=burst, paced=paced))
            progress(f"round {number + 1} of {options.rounds} is complete")
        add_http_readers(production, burst, rounds)
    medians = {
        case: {key: round(median(one[case][key] for one in rounds), 1) for key in figures}
        for case, figures in rounds[0].items()
    }
    ratios = {
        name: round(median(one[case][figure] / one[base][figure] for one in rounds), 2)
        for name, (figure, case, base, _) in RATIOS.items()
    }
    missed = [name for name, ratio in ratios.items() if ratio > RATIOS[name].limit]
    show({"cases": medians, "ratios": ratios, "missed": missed}, as_json=options.json)
    return 1 if missed else 0


def plans_of(orders: int) -> Plans:
    count = len(members.MEMBERS)
    return [members.plan_member(member, max(1, orders // count)) for member in range(count)]


def configure(production: MemberVenue) -> list[readers.DropCopy]:
    members.set_production_limits(production.venue)
    [address] = production.venue.addresses_of("fix")
    copies = [readers.DropCopy(address, user) for user in production.users]
    for user, copy in zip(production.users, copies, strict=True):
        production.venue.administrator.add_session(user.name, name=copy.name, drop_copy=True)
    return copies


def play_round(
    bare: MemberVenue,
    production: MemberVenue,
    copies: Sequence[readers.DropCopy],
    *,
    burst: Plans,
    paced: Plans,
) -> Round:
    played = {}
    for protocol in ("ouch", "fix"):
        played[f"{protocol}_bare"] = bare.measure(protocol, burst)
        played[f"{protocol}_rules"] = production.measure(protocol, burst)
        with logged_on(copies) as sockets:
            reading = counting(sockets, burst, readers.REPORT)
            played[f"{protocol}_production"] = production.measure(protocol, burst, reading=reading)
            if protocol == "fix":
                played["fix_resent"] = resend(production, copies, burst)
    played["latency_bare"] = bare.measure("ouch", paced, rate=LATENCY_RATE)
    with logged_on(copies) as sockets:
        played["latency_production"] = production.measure(
            "ouch", paced, reading=counting(sockets, paced, readers.REPORT), rate=LATENCY_RATE
        )
    return played


def resend(production: MemberVenue, copies: Sequence[readers.DropCopy], plans: Plans) -> Run:
    used = production.meter(sum(map(members.report_count, plans)))
    with counting([copy.connection for copy in copies], plans, readers.REPORT):
        for copy in copies:
            copy.request_resend()
    return used()


def add_http_readers(production: MemberVenue, plans: Plans, rounds: Sequence[Round]) -> None:
    """These cases come last, because a gateway follows an account from its first query on."""
    [address] = production.venue.addresses_of("http")
    for user in production.users:
        readers.query_orders(address, user)
    for played in rounds:
        played["ouch_queried"] = production.measure("ouch", plans)
    for played in rounds:
        with contextlib.ExitStack() as stack:
            streams = (readers.order_stream(address, user) for user in production.users)
            sockets = [stack.enter_context(stream) for stream in streams]
            reading = counting(sockets, plans, readers.ORDER_EVENT)
            played["ouch_websocket"] = production.measure("ouch", plans, reading=reading)


@contextlib.contextmanager
def logged_on(copies: Sequence[readers.DropCopy]) -> Iterator[list[socket.socket]]:
    with contextlib.ExitStack() as stack:
        yield [stack.enter_context(copy.logged_on()) for copy in copies]


def counting(
    sockets: Sequence[socket.socket], plans: Plans, marker: bytes
) -> contextlib.AbstractContextManager[None]:
    counts = map(members.report_count, plans)
    return readers.counting(dict(zip(sockets, counts, strict=True)), marker)


if __name__ == "__main__":
    try:
        sys.exit(main())
    except (NoFigure, OSError) as error:
        sys.exit(f"no figure: {error}")
