"""Plans a life from its seed, and compares the venue with the record after each step."""

import contextlib
from unittest.mock import patch

from tests.life.comparison import compare
from tests.life.growing import TINY_TABLES, make_room, raise_capacities
from tests.life.record import PRICES
from tests.life.steps import SEGMENT_BYTES, Life

# The number of each kind of step in 30 days. A shorter life has each kind at least once.
_IN_30_DAYS = {
    raise_capacities: 3,
    Life.split: 3,
    Life.pay_dividend: 4,
    Life.delist: 1,
    Life.restart: 3,
    Life.replace_node: 3,
    Life.back_up: 3,
    Life.restore: 2,
    Life.resize: 2,
    Life.miss_days: 1,
    Life.change_keys: 1,
    Life.expire_archives: 1,
}
_SPLITS_MAX = 6  # More splits would leave prices of only a few ticks.


def live(root, seed, days, node_count=3, *, has_tiny_tables=False):
    """Live until the venue has ended `days` trading days that no restore has undone."""
    options = f"--nodes {node_count}{' --tiny-tables' * has_tiny_tables}"
    print(f"python -m tests.life --seed {seed} --days {days} {options}", flush=True)
    life = Life(root, seed, node_count=node_count)
    with contextlib.closing(life.site), small_segments():
        life.begin(capacity=TINY_TABLES if has_tiny_tables else None)
        for step in _steps(life, days):
            print(f"day {len(life.record.days)}: {step.__name__}", flush=True)
            if has_tiny_tables:
                make_room(life)
            step(life)
            compare(life)
        partial = ["--partial"] if life.may_be_missing else []
        life.site.operate("report", "check", *partial)
        life.site.on_host("h1", "report", "check", *partial)
    assert any("log_archived" in log.read_text() for log in root.glob("n*.log"))
    print(f"reports have named {len(life.named_missing)} expired days as missing")
    return life.record


@contextlib.contextmanager
def small_segments():
    """Formatting and restoring create segments too, and they run in this process."""
    with (
        patch("oms.venue.replication.journal_folder.FIRST_SEGMENT_BYTES", SEGMENT_BYTES),
        patch("oms.bounds.JOURNAL_SEGMENT_BYTES", SEGMENT_BYTES),
    ):
        yield


def _steps(life, days):
    yield from _plan(life.random, days)
    while len(life.record.days) <= days:
        yield from (Life.trade, Life.end_day)
    yield Life.trade


def _plan(random, days):
    counts = {step: max(1, count * days // 30) for step, count in _IN_30_DAYS.items()}
    counts[Life.split] = min(counts[Life.split], _SPLITS_MAX)
    counts[Life.delist] = min(counts[Life.delist], len(PRICES) - 1)
    counts |= {Life.trade: days, Life.end_day: days}
    steps = [step for step, count in counts.items() for _ in range(count)]
    random.shuffle(steps)
    planned = [Life.trade]
    for step in steps:
        if step is Life.restore:  # A recent backup lets the venue grow old despite its restores.
            planned.insert(max(1, len(planned) - random.randint(0, 4)), Life.back_up)
        planned.append(step)
    return planned
