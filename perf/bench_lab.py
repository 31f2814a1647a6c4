"""What a market in memory costs: to make, to use in a test, to search a program with.

    python perf/bench_lab.py [--recording FILE] [--json]

Figures are processor time of one core, the middle one of several runs. Of a recorded day they say
how many of its messages go by in a second; hftbacktest stands beside them where it is installed
(hftbacktest_speed.py).
"""

import argparse
import sys
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path
from statistics import median

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

from oms.client import Client, PriceUnits
from oms.lab import Market
from oms.lab.read_day import MADE_UP
from oms.lab.recorded import RecordedDay
from oms.lab.search.day import Round, draw_day
from oms.lab.search.play import Play
from oms.lab.search.program import Program
from oms.lab.venue import PLAYED_BEST
from oms.messages.enums import Side, TimeInForce
from oms.replay.recording import read
from oms.replay.synthetic import generate
from perf.figures import progress, show
from perf.hftbacktest_speed import messages_per_s

BOT = Path(__file__).resolve().parents[1] / "tests/unit/lab/bots/right.py"
DAYS = 40
ORDERS = 2_000
RECORDED_RUNS = 5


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
    order = None
    while True:
        bids = day.book("AAPL", 1).bids
        price = PriceUnits(bids[0].price - 100) if bids else None
        if price and (order is None or order.price != price):
            client.cancel_all()
            order = client.enter("AAPL", "BUY", 100, price)
        client.sleep(0.1)


def quote_directly(day: RecordedDay) -> None:
    """The same, with commands straight into the log."""
    trader = day.trader()
    number = price = 0
    while not day.is_over:
        day.sleep(0.1)
        wanted = day.best[0] - 100
        if wanted > 0 and wanted != price:
            if number:
                trader.cancel(number)
            number, price = number + 1, wanted
            trader.enter(number, Side.BUY, 100, price, TimeInForce.DAY)


def loop_alone(day: RecordedDay) -> None:
    """The compiled loop, stopped at each new best price."""
    engine = day._venue.engine  # noqa: SLF001 - nothing else is to be measured
    while not day.is_over:
        engine.play(day._tape, 1 << 62, PLAYED_BEST)  # noqa: SLF001


def recorded_day(path: Path | None) -> dict[str, float]:
    """Messages in a second, in three ways; the day is read before."""
    ways: dict[str, Callable[[RecordedDay], object]] = {
        "quoting each 100 ms as a client": lambda day: day.play(partial(quote, day)),
        "quoting each 100 ms directly": quote_directly,
        "the loop alone, each new best price": loop_alone,
    }
    messages = read(path).messages if path else generate(1, MADE_UP)
    figures: dict[str, float] = {}
    for name, way in ways.items():
        took = []
        for _ in range(RECORDED_RUNS):
            day = Market.day(path)
            began = time.process_time()
            way(day)
            took.append(time.process_time() - began)
        figures[f"recorded messages/s, {name}"] = round(len(messages) / median(took))
    try:
        beside, _ = messages_per_s(messages)
        figures["the same quotes, hftbacktest"] = round(beside)
    except ImportError as error:
        progress(f"hftbacktest is left out ({error}): pip install hftbacktest")
    return figures


def main() -> None:
    """Measure, and print."""
    arguments = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    arguments.add_argument("--json", action="store_true", help="one line of JSON")
    arguments.add_argument("--recording", type=Path, help="a day to play (else a made-up one)")
    wanted = arguments.parse_args()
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
        **recorded_day(wanted.recording),
        "search: a day of 20 s, ms": round(middle_ms(partial(days, program), runs=3) / DAYS, 1),
    }
    show(figures, as_json=wanted.json)


if __name__ == "__main__":
    main()
