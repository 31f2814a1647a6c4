"""Measures `why` in a short and in a long day, a sweep, and the Gymnasium environments.

    python perf/bench_research.py [--messages 3000000] [--recording FILE] [--json]

The long day repeats a generated recording. Figures are processor time, except those of the sweep.
Each time of `why` is that of the first call for its order, after the run's log has been written.
"""

import argparse
import sys
import tempfile
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

import numpy as np

from oms.lab import Market, RecordedDay, Strategy
from oms.lab.gym import ExecutionEnv, MarketMakingEnv
from oms.lab.why.explain import explain
from oms.lab.why.log import SavedLog
from oms.replay.lobster import MESSAGE, Kind, Messages
from oms.replay.synthetic import OPEN_NS, generate
from perf.figures import progress, show

BLOCK = 100_000  # generated messages, which are repeated
DAY_NS = 23_400 * 10**9
STEPS = 50_000


def maker(s: Strategy, away: int = 1, ms: int = 1_000) -> None:
    """Quote on both sides, and keep the position within 500 shares."""
    bid = ask = 0
    while s.step(ms=ms):
        if s.bid and s.ask:
            bid = s.keep(bid, "BUY", s.bid - away, 100 * (s.position < 500))
            ask = s.keep(ask, "SELL", s.ask + away, 100 * (s.position > -500))


def closed_block() -> Messages:
    """Generated messages, followed by a delete for each order that they leave in the book."""
    messages = generate(1, BLOCK)
    left: dict[int, list[int]] = {}
    for _, kind, direction, size, order_id, price in messages.tolist():
        left.setdefault(order_id, [direction, 0, order_id, price])[1] += (
            size if kind == Kind.NEW else -size
        )
    end_ns = int(messages["time_ns"][-1])
    deletes = [(end_ns, Kind.DELETE, *one) for one in left.values() if one[1]]
    return np.concatenate([messages, np.array(deletes, MESSAGE)])


def long_day(count: int) -> RecordedDay:
    """A day of about so many messages, in at most six and a half hours."""
    block, blocks = closed_block(), max(count // BLOCK, 1)
    since_ns = block["time_ns"] - OPEN_NS
    since_ns = (since_ns * min(DAY_NS / blocks / since_ns[-1], 1)).astype(np.int64)
    names = ("kind", "order_id", "size", "price", "direction")
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder) / "orders.csv"
        with path.open("w") as file:
            for number in range(blocks):
                times_ns = OPEN_NS + number * (since_ns[-1] + 1) + since_ns
                columns = [*divmod(times_ns, 10**9), *(block[name] for name in names)]
                rows = zip(*(one.tolist() for one in columns), strict=True)
                file.writelines(map("%d.%09d,%d,%d,%d,%d,%d\n".__mod__, rows))
                block["order_id"] += 10 * BLOCK
        return Market.day(path)


def took_s(work: Callable[[], object], clock: Callable[[], float] = time.process_time) -> float:
    began = clock()
    work()
    return round(clock() - began, 3)


def why_figures(count: int) -> dict[str, float]:
    progress(f"why in a day of {count:,} messages")
    run = long_day(count).backtest(maker)
    orders = run.orders
    figures = {f"writing the log, {count:,} messages, s": took_s(lambda: run.day)}
    ids = np.zeros(0, np.int64)
    for state in ("canceled", "filled"):
        ids = np.asarray(orders["id"])[np.asarray(orders["state"]) == state]
        for when, place in (("late", len(ids) * 99 // 100), ("early", len(ids) // 100)):
            name = f"why, {count:,} messages, {when} {state} order, s"
            figures[name] = took_s(partial(run.why, int(ids[place])))
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder) / "day.log"
        run.day.save(path)
        for time_of in ("first time", "again"):
            name = f"why in the saved log, {count:,} messages, late order, {time_of}, s"
            figures[name] = took_s(lambda: explain(SavedLog(path), str(ids[-2]), "GUEST"))
    kept = run.day._venue.moments.found  # noqa: SLF001 - their memory is measured
    figures[f"snapshots, {count:,} messages, MB"] = sum(len(one.state) for one in kept) >> 20
    return figures


def steps_per_s(env: MarketMakingEnv | ExecutionEnv) -> int:
    """With random actions, and including the resets."""
    env.action_space.seed(1)
    actions = [env.action_space.sample() for _ in range(1_000)] * (STEPS // 1_000)
    env.reset(seed=1)
    began = time.process_time()
    for action in actions:
        _, _, is_terminated, is_truncated, _ = env.step(action)  # type: ignore[arg-type]
        if is_terminated or is_truncated:
            env.reset()
    return round(STEPS / (time.process_time() - began))


def main() -> None:
    """Measure, and print."""
    arguments = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    arguments.add_argument("--json", action="store_true", help="one line of JSON")
    arguments.add_argument("--messages", type=int, default=3_000_000, help="of the long day")
    arguments.add_argument("--recording", type=Path, help="the day of the sweep and Gymnasium")
    wanted = arguments.parse_args()
    progress("a sweep, and Gymnasium")
    day = Market.day(wanted.recording, latency_ms=0.2)
    sweep = partial(day.sweep, maker, away=range(16), ms=100, progress=False)
    figures = {
        "sweep of 16 runs, one process, wall s": took_s(partial(sweep, workers=1), time.monotonic),
        "sweep of 16 runs, all cores, wall s": took_s(sweep, time.monotonic),
        "MarketMakingEnv, steps/s": steps_per_s(MarketMakingEnv(day)),
        "ExecutionEnv, steps/s": steps_per_s(ExecutionEnv(day, qty=10_000)),
        **why_figures(BLOCK),
        **why_figures(wanted.messages),
    }
    show(figures, as_json=wanted.json)


if __name__ == "__main__":
    main()
