"""When a paper venue's day changes, and how long its processes wait for that."""

from datetime import datetime

import pytest

from oms.venue.timetable.paper_days import SCHEDULE, DayChange

SECOND_NS = 10**9


def at(text):
    return int(datetime.fromisoformat(text).timestamp()) * SECOND_NS


@pytest.mark.parametrize(
    ("midnight", "before", "after"),
    [
        ("2027-03-14T05:00Z", 20270313, 20270314),  # Daylight saving time starts on this Sunday.
        ("2027-03-15T04:00Z", 20270314, 20270315),
        ("2027-11-07T04:00Z", 20271106, 20271107),  # It ends on this Sunday.
        ("2027-11-08T05:00Z", 20271107, 20271108),
    ],
)
def test_a_day_starts_at_each_midnight_in_new_york(midnight, before, after):
    change, midnight_ns = DayChange(lambda: True), at(midnight)
    assert SCHEDULE.latest(midnight_ns - 1).trading_date == before
    assert SCHEDULE.latest(midnight_ns).trading_date == after
    assert not change.is_pending(midnight_ns - SECOND_NS, before)
    assert change.is_pending(midnight_ns - 1, before)
    assert not change.is_pending(midnight_ns, after)


def test_the_wait_is_limited_and_requires_the_schedule():
    change, woken_ns = DayChange(lambda: True), at("2027-01-05T14:00Z")
    assert change.is_pending(woken_ns, 20270104)
    assert not change.is_pending(woken_ns + 10 * SECOND_NS, 20270104)
    assert change.is_pending(woken_ns + 86_400 * SECOND_NS, 20270104)
    assert not DayChange(lambda: False).is_pending(woken_ns, 20270104)
