"""Measures every query, subscription and operation in a small and in a ten times larger venue.

    python perf/bench_request_cost.py [--rounds 3] [--only PATTERN] [--json]

The figure is the CPU time of the node, the gateways, `history` and the caller together, without
what the idle venue uses in the same time. Both venues run at once, and get each request in turn.
Each round starts new venues, and the table has the medians of the rounds.

The exit code is 1 if a request about one account, user or instrument costs more than twice as much
in the larger venue, if a request about all of them grows faster than their number, or if one fails.
"""

import argparse
import re
import statistics
import sys
import time
from collections import defaultdict
from collections.abc import Iterator, Sequence
from contextlib import ExitStack
from pathlib import Path
from typing import Final

import grpc

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

from oms.errors import QuorateError
from perf.figures import progress, show
from perf.request_cost.case import Case
from perf.request_cost.operations import IMPORT, LONE_DEPOSIT, operation_cases
from perf.request_cost.queries import query_cases
from perf.request_cost.streams import stream_cases
from perf.request_cost.venue import RequestFailed, Size, SizedVenue, sized_venue

SIZES: Final = (Size(100, 64), Size(1_000, 640))
RATIO_OF_ONE_MAX: Final = 2.0
RATIO_OF_ALL_MAX: Final = 11.5  # A linear cost has the ratio 10, and 15% more is a tie.
QUERY_REPEATS: Final = 20
LONG_QUERY_REPEATS: Final = 3
QUERY_ATTEMPTS: Final = 3
OPERATION_REPEATS: Final = 4
IDLE_SAMPLES: Final = 5
IDLE_SAMPLE_S: Final = 2.0
APART_S: Final = 0.1  # This keeps a process from reacting to several operations at once.
DEFERRED_S: Final = 1.1  # `history` usually writes the postponed balances within a second.
_NS_PER_MS: Final = 1e6


class Meter:
    """Measures cases in the venues of one round."""

    def __init__(self, venues: Sequence[SizedVenue]) -> None:
        self._venues = venues
        self._settle()
        # Work that is left from the start would raise a mean, and would then hide real costs.
        samples = [self._cpu_ns_per_s() for _ in range(IDLE_SAMPLES)]
        self._idle_ns_per_s = [min(rates) for rates in zip(*samples, strict=True)]
        progress(f"idle ms per second: {[round(one / _NS_PER_MS) for one in self._idle_ns_per_s]}")

    def _cpu_ns_per_s(self) -> list[float]:
        before, began_s = [venue.cpu_ns() for venue in self._venues], time.monotonic()
        time.sleep(IDLE_SAMPLE_S)
        elapsed_s = time.monotonic() - began_s
        return [
            (venue.cpu_ns() - first) / elapsed_s
            for venue, first in zip(self._venues, before, strict=True)
        ]

    def cost_ms(self, case: Case, repeats: int, *, is_query: bool) -> list[float]:
        """Return the mean CPU time of the case's request in each venue."""
        venues, index = self._venues, self._venues[0].applied_index()
        self._reconnect()
        requests = [[case.prepare(venue, number) for number in range(repeats)] for venue in venues]
        if case.awaits_balances or venues[0].applied_index() != index:
            self._settle(with_balances=case.awaits_balances)
        self._reconnect()
        if is_query:
            for own in requests:
                own[0]()  # The first request may import a module or fill a cache.
        used_ns, began_s = [-venue.cpu_ns() for venue in venues], time.monotonic()
        for number in range(repeats):
            for place in sorted(range(len(venues)), reverse=number % 2 == 1):
                before_ns = time.process_time_ns()
                requests[place][number]()
                used_ns[place] += time.process_time_ns() - before_ns
            if not is_query:
                time.sleep(APART_S)
        if not is_query:
            self._settle(with_balances=case.awaits_balances)
        elapsed_s = time.monotonic() - began_s
        return [
            (used + venue.cpu_ns() - idle * elapsed_s) / repeats / _NS_PER_MS
            for venue, used, idle in zip(venues, used_ns, self._idle_ns_per_s, strict=True)
        ]

    def _settle(self, *, with_balances: bool = False) -> None:
        for venue in self._venues:
            venue.await_history(with_balances=with_balances)
        time.sleep(DEFERRED_S)

    def _reconnect(self) -> None:
        for venue in self._venues:
            venue.reconnect()


def all_cases() -> Iterator[tuple[Case, int, bool]]:
    """Yield each case with its number of repeats, and whether it is a query."""
    for case in stream_cases():  # They come first, because some queries load every channel.
        yield case, QUERY_REPEATS, True
    for case in query_cases():
        yield case, LONG_QUERY_REPEATS if case.concerns_all else QUERY_REPEATS, True
    yield LONE_DEPOSIT, 1, False
    for case in operation_cases():
        yield case, OPERATION_REPEATS, False
    yield IMPORT, 1, False


def measure(meter: Meter, case: Case, repeats: int, *, is_query: bool) -> list[float] | None:
    """Return None if the case fails. A query can time out on a busy host, so it is tried again."""
    for _ in range(QUERY_ATTEMPTS if is_query else 1):
        try:
            return meter.cost_ms(case, repeats, is_query=is_query)
        except (RequestFailed, QuorateError, grpc.RpcError) as error:
            progress(f"{case.name} failed: {error}")
    return None


def judge(case: Case, rounds: Sequence[Sequence[float] | None]) -> dict[str, object]:
    """Return a case's row. A cost that is lost in the idle venue's noise counts as a miss."""
    measured = [one for one in rounds if one is not None]
    if len(measured) < len(rounds):
        return {"small_ms": "", "large_ms": "", "ratio": "", "bound": "", "result": "FAILED"}
    small, large = (statistics.median(costs) for costs in zip(*measured, strict=True))
    ratio = large / small if small > 0 else float("inf")
    bound = RATIO_OF_ALL_MAX if case.concerns_all else RATIO_OF_ONE_MAX
    return {
        "small_ms": round(small, 2),
        "large_ms": round(large, 2),
        "ratio": round(ratio, 2),
        "bound": bound,
        "result": "met" if ratio <= bound else "MISSED",
    }


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--only", default="", help="a regular expression for the names of cases")
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    cases = [one for one in all_cases() if re.search(options.only, one[0].name)]
    if not cases:
        parser.error(f"no case matches {options.only}")
    costs = defaultdict[Case, list[list[float] | None]](list)
    for number in range(options.rounds):
        with ExitStack() as stack:
            meter = Meter([stack.enter_context(sized_venue(size)) for size in SIZES])
            for case, repeats, is_query in cases:
                found = measure(meter, case, repeats, is_query=is_query)
                costs[case].append(found)
                if found is not None:
                    small, large = found
                    progress(f"round {number + 1}, {case.name}: {small:.2f} and {large:.2f} ms")
    rows = {case.name: judge(case, rounds) for case, rounds in costs.items()}
    show(rows, as_json=options.json)
    return int(any(row["result"] != "met" for row in rows.values()))


if __name__ == "__main__":
    sys.exit(main())
