"""Measures what further gateways and drop copies add to the latency of an order.

    python perf/bench_gateways.py [--rate 1000] [--rounds 6] [--seconds 4] [--beside BUILD]

The venue has the production configuration, with two OUCH and two FIX gateways. Each round starts a
new venue, in which the members use one OUCH gateway without and with drop copies, and then all four
gateways. A ratio is the median of the rounds' ratios. The exit code is 1 if a target is missed.
"""

import argparse
import contextlib
import sys
from functools import partial
from pathlib import Path
from typing import Final

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

from oms.local.venue import LocalVenue
from perf.builds_in_turn import OWN, NoFigure, build_folder
from perf.figures import progress, show
from perf.flows import members, readers
from perf.flows.cases import Ratio, Round, judge, medians_by_case
from perf.flows.member_rounds import BY_OUCH, MemberVenue, Place
from perf.started_venue import run_oms, started_venue

FOUR_GATEWAYS: Final = (Place("binary"), Place("binary", 1), Place("fix"), Place("fix", 1))
WAKEUPS: Final = "gateway_wakeups_per_request"
RATIOS: Final = {
    "four_to_one_p50": Ratio("p50_us", "four", "one", 1.5),
    "four_to_one_wakeups": Ratio(WAKEUPS, "four", "one", 1.6),
    "copy_to_order_p50": Ratio("copy_p50_us", "copies", "copies", 1.3, base_figure="p50_us"),
    "copy_to_order_p50_with_four": Ratio("copy_p50_us", "four", "four", 1.3, base_figure="p50_us"),
}
RATIOS_BESIDE: Final = {
    "one_to_other_p50": Ratio("p50_us", "one", "other_one", 1.05),
    "copies_to_other_p50": Ratio("p50_us", "copies", "other_copies", 1.05),
    "four_to_other_p50": Ratio("p50_us", "four", "other_four"),
    "other_four_to_one_p50": Ratio("p50_us", "other_four", "other_one"),
    "other_four_to_one_wakeups": Ratio(WAKEUPS, "other_four", "other_one"),
}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--rate", type=int, default=1_000, help="new orders a second")
    parser.add_argument("--rounds", type=int, default=6)
    parser.add_argument("--seconds", type=float, default=4, help="of each case")
    parser.add_argument("--beside", type=build_folder, help="another checkout, with its .venv")
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    if min(options.rate, options.rounds, options.seconds) <= 0:
        parser.error("--rate, --rounds and --seconds must be positive")
    builds = {"": OWN} | ({"other_": options.beside} if options.beside else {})
    rounds: list[Round] = []
    for number in range(1, options.rounds + 1):
        played: Round = {}
        for prefix in sorted(builds, reverse=number % 2 == 0):
            cases = measure(builds[prefix], rate=options.rate, seconds=options.seconds, seed=number)
            played |= {prefix + case: run for case, run in cases.items()}
        medians = {case: round(run["p50_us"]) for case, run in played.items()}
        progress(f"round {number} of {options.rounds}, p50 in µs: {medians}")
        rounds.append(played)
    ratios, missed = judge(rounds, RATIOS | (RATIOS_BESIDE if options.beside else {}))
    figures = {"cases": medians_by_case(rounds), "ratios": ratios, "missed": missed}
    show(figures, as_json=options.json)
    return 1 if missed else 0


def measure(build: Path, *, rate: int, seconds: float, seed: int) -> Round:
    config = members.production_config()
    with started_venue(build, config) as started, contextlib.ExitStack() as stack:
        for protocol in ("binary", "fix"):
            run_oms(build, started.folder.path, "gateway", "add", "--protocol", protocol)
        venue = MemberVenue(LocalVenue.open(started.folder.path), config, stack)
        members.set_production_limits(venue.venue)
        drop_copies = venue.add_drop_copies()
        pace = partial(venue.pace, rate=rate, seconds=seconds, seed=seed)
        played = {"one": pace(BY_OUCH)}
        with readers.logged_on(drop_copies) as copies:
            played["copies"] = pace(BY_OUCH, copies=copies)
            played["four"] = pace(FOUR_GATEWAYS, copies=copies)
    return played


if __name__ == "__main__":
    try:
        sys.exit(main())
    except (NoFigure, OSError) as error:
        sys.exit(f"no figure: {error}")
