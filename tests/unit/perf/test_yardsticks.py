"""The yardsticks by which the benchmarks judge their figures."""

import pytest

from perf import yardsticks
from perf.bench_steady import is_steady

SECOND = 10**9


@pytest.mark.parametrize(("multiple", "slowness"), [(0.5, 1.0), (1.0, 1.0), (2.5, 2.5)])
def test_only_a_slower_host_changes_a_target(monkeypatch, multiple, slowness):
    monkeypatch.setattr(yardsticks, "_time_job_ms", lambda: multiple * yardsticks.REFERENCE_JOB_MS)
    assert yardsticks.HostSpeed().slowness == slowness


def test_the_reads_visit_every_cache_line_before_they_repeat_one():
    table, place, lines = yardsticks._random_cycle(64 * 500), 0, []
    for _ in range(500):
        place = table[place]
        lines.append(place * table.itemsize // 64)
    assert sorted(lines) == list(range(500))
    assert lines != sorted(lines)


@pytest.mark.parametrize(
    ("elections", "changes_s", "expected"),
    [
        (0, [], True),
        (1, [10, 11, 14], True),
        (1, [9], False),
        (2, [11, 15], False),
        (0, [60], False),
        (1, [], False),
    ],
)
def test_only_a_stall_at_that_time_excuses_a_change_of_role(elections, changes_s, expected):
    stall = range(10 * SECOND, 11 * SECOND)
    assert is_steady(elections, [one * SECOND for one in changes_s], [stall]) == expected
