"""Uses the lab while little address space is left. test_memory_limit.py runs this as a program.

    python -m tests.unit.lab.short_of_memory COUNT SEED USE...

Each use is tried with COUNT amounts of free address space, so that the memory runs out at many
different allocations. It must give its usual result, or raise a MemoryError that names the limit.
"""

import gc
import json
import random
import resource
import sys
import warnings
from contextlib import contextmanager
from pathlib import Path

from oms.lab import Market
from oms.lab.gym import MarketMakingEnv
from oms.messages import admin_commands as ac
from oms.messages.packing import pack_batch
from tests.unit._core.test_embedded import Pair
from tests.unit._core.venue import BUYER, NEVER
from tests.unit.lab.strategy_days import at_random

MIB = 1 << 20
ORDERS = 10_000  # They are more than an engine has room for at first.


def mapped_bytes():
    return int(Path("/proc/self/statm").read_text().split()[0]) * resource.getpagesize()


@contextmanager
def limited(free_bytes):
    before = resource.getrlimit(resource.RLIMIT_AS)
    if free_bytes is not None:
        resource.setrlimit(resource.RLIMIT_AS, (mapped_bytes() + free_bytes, before[1]))
    try:
        yield
    finally:
        resource.setrlimit(resource.RLIMIT_AS, before)


def is_refused(call):
    try:
        call()
    except MemoryError as error:
        return "cannot be used" in str(error)
    return False


def flood(s):
    for nth in range(ORDERS):
        s.buy(1_000 + nth, 1)
        if nth % 500 == 0:
            s.step(ms=1)
    s.step(seconds=1)


def market(_day, limit):
    with limit:
        made = Market(robots=200)
        made.sleep(1)
        return made.fork().digest()


def load(_day, limit):
    with limit:
        return Market.day(at="9:31").digest()


def backtest(day, limit):
    with limit:
        run = day.backtest(at_random)
        return run.report, run.summary.fills, str(run.why(1))


def steps(day, limit):
    """The tables, the log and the strategy's own arrays grow in the middle of a run."""
    fork = day.fork()
    s = fork.strategy()
    try:
        with limit:
            flood(s)
    except MemoryError:
        uses = (
            lambda: s.bid, lambda: s.cash, s.depth, lambda: s.left(1), lambda: s.buy(1, 1),
            lambda: s.step(ms=1), fork.digest, fork.fork, fork.report, lambda: fork.book("AAPL"),
        )  # fmt: skip
        refused = {is_refused(use) for use in uses}
        assert len(refused) == 1, "the day is neither intact nor abandoned"
        if refused == {False}:
            fork.internals.venue.engine.verify()
        raise
    return fork.digest()


def capacity(_day, limit):
    """Entries stretch some tables, rebuild the whole state, and replace the table of trades."""
    pair = Pair(client_order_ids_max=20_000)
    sizes = {"client_order_ids_max": 200_000, "accounts_max": 5_000, "trades_max": 200_000}
    commands = (
        ac.SetCapacity(BUYER, 1, 1, NEVER, **sizes), ac.EndDay(BUYER, 1, 2, NEVER),
        ac.StartDay(BUYER, 1, 3, NEVER, 20260106, 0),
    )  # fmt: skip
    with limit:
        for log_index, command in enumerate(commands, pair.index + 1):
            pair.embedded.apply(log_index, pack_batch(0, [command]))
        assert sizes.items() <= pair.embedded.directory().capacities.items()
        return pair.embedded.state_digest()


def gym(day, limit):
    with limit:
        environment = MarketMakingEnv(day, episode_seconds=1)
        environment.reset(options={"start": 1})
        return environment.step([1, 1])[0].tolist()


def sweep(day, limit):
    with limit:
        return day.sweep(at_random, seed=[1, 2], workers=2)["profit"].tolist()


# Each use, with an amount of free address space in MiB that is more than it needs.
USES = {market: 400, load: 160, backtest: 260, steps: 100, capacity: 200, gym: 200, sweep: 160}


def try_with_limits(use, day, count, draw):
    """Return the number of failures, and the MiB that were not given back."""
    expected, failures = use(day, limited(None)), 0
    gc.collect()
    before = mapped_bytes()
    for nth in range(count):
        free_bytes = int((nth + draw.random()) / count * USES[use] * MIB)
        print(use.__name__, free_bytes, file=sys.stderr)
        try:
            assert use(day, limited(free_bytes)) == expected
        except MemoryError as error:
            assert "`ulimit -v`" in str(error), repr(error)  # noqa: PT017 - Success is allowed too.
            failures += 1
        gc.collect()
    assert use(day, limited(USES[use] * MIB)) == expected
    gc.collect()
    return failures, (mapped_bytes() - before) // MIB


def main():
    warnings.simplefilter("ignore")
    resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
    count, seed, *names = sys.argv[1:]
    day, draw = Market.day(), random.Random(seed)
    uses = [use for use in USES if use.__name__ in names]
    print(json.dumps({use.__name__: try_with_limits(use, day, int(count), draw) for use in uses}))


if __name__ == "__main__":
    main()
