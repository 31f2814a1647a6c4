"""Measures what the process `history` spends on a million open orders when all of them change.

    python perf/bench_open_orders.py [--orders 1000000] [--build BUILD] [--json]

The venue has the production configuration. Each step runs once, and lasts until `history` has
caught up. Its CPU time is divided by that of entering the same orders, which precedes the step.
The exit code is 1 if a target is missed.
"""

import argparse
import contextlib
import gc
import sys
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Final

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

from oms.datadir.processes import HISTORY
from perf.builds_in_turn import OWN, NoFigure, Run, build_folder
from perf.figures import progress, show
from perf.flows import members
from perf.flows.cases import Ratio, Round, judge, medians_by_case
from perf.flows.catalog import Kind
from perf.flows.member_rounds import BY_OUCH, MemberVenue
from perf.flows.plan import DEPTH_TICKS, TICK, Action, Order, Request
from perf.process_usage import cpu_ns, pss_mib
from perf.started_venue import started_venue

SYMBOL: Final = members.SYMBOLS[0]  # The split concerns this instrument.
SPLIT_ORDERS: Final = 8_000  # The venue splits no instrument with many more open orders.
IDLE_NS_PER_S: Final = 30_000_000
MIDDLE_PRICE: Final = 100_0000
RATIOS: Final = {
    "mass_cancel": Ratio("cpu_s", "mass_cancel", "entry", 1.5),
    "auction": Ratio("cpu_s", "auction", "crossing_entry", 3),
    "day_end": Ratio("cpu_s", "day_end", "last_entry", 1.5),
    "cancel_after_restart": Ratio("cpu_s", "cancel_after_restart", "entry_before_restart", 1.5),
    "cancel_after_split": Ratio("cpu_s", "cancel_after_split", "entry_before_split", 1.5),
    "memory_after_restart": Ratio("memory_mib", "restart", "entry", 1.2),
    "memory_after_split": Ratio("memory_mib", "split", "entry", 1.2),
}


class Steps:
    """Runs steps in a venue, and keeps their figures."""

    def __init__(self, traders: MemberVenue) -> None:
        self._traders = traders
        self.played: Round = {}

    def measure(self, name: str, work: Callable[[], object]) -> None:
        pid = self._history()
        before_ns = cpu_ns(pid)
        work()
        self._traders.wait_until_idle()
        if self._history() != pid:
            pid, before_ns = self._history(), 0
            wait_for_checksums(pid)
        run: Run = {"cpu_s": (cpu_ns(pid) - before_ns) / 1e9, "memory_mib": pss_mib(pid)}
        progress(f"{name}: {run['cpu_s']:.1f} s, {run['memory_mib']:.0f} MiB")
        self.played[name] = run

    def _history(self) -> int:
        if not (pid := self._traders.venue.pids()[HISTORY]):
            raise NoFigure("the process `history` has ended")
        return pid


def wait_for_checksums(pid: int) -> None:
    """A new `history` process verifies the whole database in its pauses."""
    before_ns = 0
    while (now_ns := cpu_ns(pid)) - before_ns > IDLE_NS_PER_S:
        before_ns = now_ns
        time.sleep(1)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--orders", type=int, default=1_000_000)
    parser.add_argument("--build", type=build_folder, default=OWN, help="a checkout with its .venv")
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    gc.disable()  # The plans have many objects, which a collection would visit again and again.
    config = members.production_config()
    with started_venue(options.build, config) as venue, contextlib.ExitStack() as stack:
        members.set_production_limits(venue, max_open_orders=options.orders)
        venue.administrator.set_capacity(orders=2 * options.orders + 1_000_000)
        rounds = [play(MemberVenue(venue, config, stack), options.orders)]
    ratios, missed = judge(rounds, RATIOS)
    show(
        {"cases": medians_by_case(rounds), "ratios": ratios, "missed": missed}, as_json=options.json
    )
    return 1 if missed else 0


def play(traders: MemberVenue, orders: int) -> Round:
    steps, administrator = Steps(traders), traders.venue.administrator
    cancel = partial(administrator.cancel, everything=True)
    auctioned, *others = members.SYMBOLS[1:]

    def enter(symbols: list[str], *, ticks: int = -1, count: int = orders) -> Callable[[], object]:
        plans = [resting(member, count, symbols, ticks) for member in range(len(members.MEMBERS))]
        return partial(traders.saturate, BY_OUCH, plans)

    def restart() -> None:
        traders.venue.restart(HISTORY)
        administrator.set_phase(SYMBOL, "CONTINUOUS")  # The new process must apply an entry.

    def split() -> None:
        administrator.set_phase(SYMBOL, "HALTED")
        administrator.split(SYMBOL, "2:1")

    steps.measure("entry", enter(members.SYMBOLS))
    steps.measure("mass_cancel", cancel)
    steps.measure("entry_before_restart", enter(members.SYMBOLS))
    steps.measure("restart", restart)
    steps.measure("cancel_after_restart", cancel)
    steps.measure("entry_before_split", enter(others))
    enter([SYMBOL], count=min(orders, SPLIT_ORDERS))()
    steps.measure("split", split)
    steps.measure("cancel_after_split", cancel)
    administrator.set_phase(auctioned, "OPENING_AUCTION")
    steps.measure("crossing_entry", enter([auctioned], ticks=1))
    steps.measure("auction", partial(administrator.set_phase, auctioned, "CONTINUOUS"))
    steps.measure("last_entry", enter(others))
    steps.measure("day_end", administrator.end_day)
    return steps.played


def resting(member: int, orders: int, symbols: list[str], ticks: int) -> list[Request]:
    """Return a member's share of the orders. With positive `ticks`, buyers and sellers cross."""
    is_buy = member % 2 == 0
    step = ticks * (TICK if is_buy else -TICK)
    kinds = [
        Request(Action.NEW, Order(Kind.PLAIN, symbol.encode(), is_buy, 1, MIDDLE_PRICE + n * step))
        for n in range(1, DEPTH_TICKS + 1)
        for symbol in symbols
    ]
    return [kinds[n % len(kinds)] for n in range(orders // len(members.MEMBERS))]


if __name__ == "__main__":
    try:
        sys.exit(main())
    except (NoFigure, OSError) as error:
        sys.exit(f"no figure: {error}")
