"""What a market in memory costs: to make, to use in a test, to search a program with.

    python perf/bench_lab.py [--recording FILE] [--strategies] [--json]

Figures are processor time of one core, the middle one of several runs. The strategies of
lab_strategies.py run in a recorded day. Where hftbacktest is installed, it runs them too
(hftbacktest_speed.py), and `relative` is the time as a multiple of its time.
"""

import argparse
import sys
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path
from statistics import median
from typing import cast

from numba import njit

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

from oms.client import Client, PriceUnits
from oms.lab import Market, Strategy
from oms.lab.backtest.convert_day import MADE_UP
from oms.lab.backtest.recorded import RecordedDay
from oms.lab.backtest.runner import record_of
from oms.lab.search.day import Round, draw_day
from oms.lab.search.play import Play
from oms.lab.search.program import Program
from oms.replay.recording import read
from oms.replay.synthetic import generate
from perf.figures import progress, show
from perf.lab_strategies import imbalance, imbalance_with_lists, maker

BOT = Path(__file__).resolve().parents[1] / "tests/unit/lab/bots/right.py"
DAYS = 40
ORDERS = 2_000
ROUNDS = 15
LATENCY_MS = 0.2
PEER = "hftbacktest"
STRATEGIES: dict[str, Callable[[Strategy], object]] = {"maker": maker, "imbalance": imbalance}


def middle_ms(work: Callable[[], object], runs: int = 20) -> float:
    """The middle one of some runs."""
    took = []
    for _ in range(runs):
        began = time.process_time()
        work()
        took.append(time.process_time() - began)
    return round(median(took) * 1e3, 2)


def one_test() -> None:
    """Two clients trade with each other in a market of their own."""
    market = Market()
    market.client("MAKE1").enter("ALDER", "SELL", 100, "108.00").outcome(timeout=5)
    order = market.client("GUEST").enter("ALDER", "BUY", 100, "108.00")
    assert order.wait(timeout=5).name == "FILLED"


def requests_each() -> None:
    """One client enters and cancels, and waits for each answer."""
    client = Market().client()
    for _ in range(ORDERS // 2):
        order = client.enter("ALDER", "BUY", 1, "100.00")
        order.outcome(timeout=1)
        client.cancel(order)
        order.wait(timeout=1)


def days(program: Program) -> None:
    """Searched days, of every round."""
    for seed in range(DAYS // len(Round)):
        for what in Round:
            assert Play(program, draw_day(seed, what)).run() is None


def quote(day: RecordedDay, client: Client) -> None:
    """Each 100 ms a bid a cent below the best one, if that has moved."""
    order, symbol = None, day.report().symbol
    while True:
        bids = day.book(symbol, 1).bids
        price = PriceUnits(bids[0].price - 100) if bids else None
        if price and (order is None or order.price != price):
            client.cancel_all()
            order = client.enter(symbol, "BUY", 100, price)
        client.sleep(0.1)


def client_messages_per_s(path: Path | None) -> int:
    """Recorded messages in a second with `quote`; the day is read before."""
    day = Market.day(path)
    count = len(read(path).messages) if path else MADE_UP

    def play() -> None:
        fork = day.fork()
        fork.play(partial(quote, fork))

    return round(count / middle_ms(play, runs=3) * 1e3)


def backtest_seconds(
    day: RecordedDay, strategy: Callable[[Strategy], object], *, log: bool
) -> tuple[float, float]:
    """The CPU time of the strategy: alone, and with the fork and the arrays of orders and fills."""
    prepared = time.process_time()
    fork = day.fork()
    s = fork.strategy(log=log)
    began = time.process_time()
    strategy(s)
    took = time.process_time() - began
    record_of(fork, s)
    return took, time.process_time() - prepared


def strategies(path: Path | None) -> dict[str, float]:
    """Each strategy in each way. The ways take turns, so that all meet the same load."""
    day = Market.day(path, latency_ms=LATENCY_MS)
    peer = None
    try:
        from perf.hftbacktest_speed import Peer, events_of  # noqa: PLC0415 - it may be missing

        messages = read(path).messages if path else generate(1, MADE_UP)
        peer = Peer(events_of(messages), round(2 * LATENCY_MS * 1e6))
    except ImportError as error:
        progress(f"hftbacktest is left out ({error}): pip install hftbacktest")
    figures: dict[str, float] = {}
    for name, strategy in STRATEGIES.items():
        ways: dict[str, Callable[[], tuple[float, float]]] = (
            {PEER: partial(peer.seconds, name)} if peer else {}
        )
        compiled = cast("Callable[[Strategy], object]", njit(strategy))
        forms: dict[str, Callable[[Strategy], object]] = {"Python": strategy, "numba": compiled}
        if strategy is imbalance:
            forms["Python and lists"] = imbalance_with_lists
        for form, function in forms.items():
            ways[form] = partial(backtest_seconds, day, function, log=False)
            ways[f"{form} with a log"] = partial(backtest_seconds, day, function, log=True)
        rounds = [{way: run() for way, run in ways.items()} for _ in range(1 + ROUNDS)]
        del rounds[0]  # It includes the compilation.
        for way in ways:
            figures[f"{name}, {way}, ms"] = round(median(one[way][0] for one in rounds) * 1e3, 1)
            if peer and way != PEER:
                for part, words in enumerate(("relative", "relative with the setup")):
                    ratio = median(one[way][part] / one[PEER][part] for one in rounds)
                    figures[f"{name}, {way}, {words}"] = round(ratio, 2)
    return figures


def main() -> None:
    """Measure, and print."""
    arguments = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    arguments.add_argument("--json", action="store_true", help="one line of JSON")
    arguments.add_argument("--recording", type=Path, help="a day to play (else a made-up one)")
    arguments.add_argument("--strategies", action="store_true", help="only the two strategies")
    wanted = arguments.parse_args()
    if wanted.strategies:
        show(strategies(wanted.recording), as_json=wanted.json)
        return
    progress("a market, a test, robots")
    market = Market()
    moving = Market(robots=1_000)
    program = Program(BOT)
    days(program)
    figures = {
        "Market(), ms": middle_ms(Market),
        "its first client, ms": middle_ms(partial(market.client, "GUEST")),
        "a test with two clients, ms": middle_ms(one_test),
        "Market(robots=1000), ms": middle_ms(partial(Market, robots=1_000)),
        "a second of it, ms": middle_ms(partial(moving.sleep, 1), runs=5),
        "a request and its answer, us": round(middle_ms(requests_each, runs=5) * 1e3 / ORDERS, 1),
        "fork(), ms": middle_ms(market.fork),
        "recorded messages/s, with a client": client_messages_per_s(wanted.recording),
        **strategies(wanted.recording),
        "search: a day of 20 s, ms": round(middle_ms(partial(days, program), runs=3) / DAYS, 1),
    }
    show(figures, as_json=wanted.json)


if __name__ == "__main__":
    main()
