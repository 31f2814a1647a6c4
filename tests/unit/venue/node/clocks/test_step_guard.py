"""Which steps of a host's clock a node adopts. All times are offsets, so 0 is the true time."""

from random import Random

import pytest

from oms.bounds import CLOCK_STEP_LIMIT_S
from oms.check.chaos.other_faults import AHEAD_MAX_MS
from oms.venue.node.clocks.step_guard import StepGuard
from tests.support.seeds import seed_of_this_run

LIMIT = 60
DAY = 86_400


def stepped(*offsets, limit=LIMIT):
    guard = StepGuard(0, limit)
    for offset in offsets:
        guard.observe_host(offset)
    return guard


@pytest.mark.parametrize(
    ("offsets", "refused"),
    [
        ([LIMIT], 0),
        ([LIMIT + 1], LIMIT + 1),
        ([DAY, 0], 0),
        ([DAY, 2 * DAY], 2 * DAY),
        ([DAY, 30], 0),
        ([-DAY], 0),
        ([-DAY, 0], 0),  # The correction of a clock that was set back is no new time.
        ([-DAY, DAY], 2 * DAY),
    ],
)
def test_only_a_large_forward_step_is_refused(offsets, refused):
    assert stepped(*offsets).refused_ns == refused


def test_without_a_limit_every_step_is_adopted():
    assert stepped(DAY, limit=None).refused_ns == 0


def test_an_accepted_step_is_the_base_for_the_next():
    guard = stepped(DAY)
    guard.accept()
    guard.observe_host(DAY)
    assert guard.refused_ns == 0
    guard.observe_host(2 * DAY)
    assert guard.refused_ns == DAY


def test_a_node_that_starts_takes_the_time_of_the_running_venue():
    guard = StepGuard(DAY, LIMIT)
    for late_by in (5, 0, 2):
        guard.observe_venue(-late_by)
    assert guard.refused_ns == DAY


def test_a_late_status_does_not_set_a_running_node_back():
    guard = stepped()
    guard.observe_venue(0)
    guard.observe_venue(-DAY)
    assert guard.refused_ns == 0


def test_a_node_that_missed_the_acceptance_follows_the_others():
    guard = stepped(DAY)
    guard.observe_venue(0)
    guard.observe_venue(DAY - 1)
    assert guard.refused_ns == 0


def test_a_clock_that_was_behind_from_the_start_can_be_corrected():
    guard = StepGuard(-DAY, LIMIT)
    guard.observe_venue(0)
    guard.observe_host(0)
    assert guard.refused_ns == 0


def test_a_log_that_is_ahead_advances_at_nine_tenths_until_the_clock_has_caught_up():
    guard, stamp = stepped(), 1_000
    for now in range(0, 12_000, 100):
        guard.observe_log(stamp - now, 100 if now else 0)
        assert guard.log_ahead_ns == max(0, 1_000 - now // 10)
        stamp = now + 99 + guard.log_ahead_ns  # The period's last entry.


def test_no_sequence_of_large_errors_moves_the_node_ahead_of_the_true_time():
    seed = seed_of_this_run()
    print(f"QUORATE_SEED={seed}")
    draw = Random(seed)
    for _ in range(500):
        guard, host = stepped(), 0
        for _ in range(12):
            if draw.random() < 0.3:
                guard.observe_venue(-draw.choice((0, 1, DAY)) if guard.has_venue_time else 0)
            else:
                host = draw.choice((0, -5, -DAY, 2 * LIMIT, DAY))
                guard.observe_host(host)
            assert host - guard.refused_ns <= 0
            assert host > 0 or guard.refused_ns == 0


def test_a_node_adopts_the_largest_forward_step_of_the_chaos_test():
    """That test expects another leader, but a node that refuses the step may continue to lead."""
    guard = StepGuard(0, CLOCK_STEP_LIMIT_S * 1_000_000_000)
    guard.observe_peer(-300_000_000)  # The peer's status is late.
    guard.observe_host(AHEAD_MAX_MS * 1_000_000)
    assert guard.refused_ns == 0
