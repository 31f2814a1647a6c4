"""A gateway's time follows the leader's, and goes on while there is no leader."""

import pytest

from oms.bounds import COMMAND_TTL_NS
from oms.venue.link.log_clock import LogClock
from tests.support.link_venue import FakeClock, LinkVenue

S_NS = 1_000_000_000


def test_the_time_goes_on_from_the_arrival_of_the_last_status():
    clock = LogClock()
    clock.hear(1_000 * S_NS, 7, is_leader=True, ahead_ns=0)
    assert clock.now_ns(7 + 3 * S_NS) == 1_003 * S_NS
    clock.hear(1_002 * S_NS, 7 + 3 * S_NS, is_leader=True, ahead_ns=0)
    assert clock.now_ns(7 + 3 * S_NS) == 1_002 * S_NS


def test_a_follower_sets_the_time_only_until_a_leader_is_heard():
    clock = LogClock()
    clock.hear(1_005 * S_NS, 0, is_leader=False, ahead_ns=0)
    assert clock.now_ns(S_NS) == 1_006 * S_NS
    clock.hear(1_001 * S_NS, S_NS, is_leader=True, ahead_ns=0)
    clock.hear(1_007 * S_NS, 2 * S_NS, is_leader=False, ahead_ns=0)
    assert clock.now_ns(2 * S_NS) == 1_002 * S_NS


def test_the_time_is_right_when_it_is_first_read_long_after_the_last_status():
    venue = LinkVenue()
    venue.start()
    venue.clock.now_ns += 8 * S_NS
    assert venue.link.events.log_ns() == venue.clock.wall_ns()


def test_a_leader_is_followed_in_both_directions():
    clock = LogClock()
    clock.hear(9_000 * S_NS, 0, is_leader=True, ahead_ns=0)
    clock.hear(1_000 * S_NS, S_NS, is_leader=True, ahead_ns=500 * S_NS)
    assert (clock.now_ns(2 * S_NS), clock.ahead_ns) == (1_501 * S_NS, 500 * S_NS)


@pytest.mark.parametrize("error_s", [-86_400, 86_400])
def test_a_step_of_the_gateways_own_clock_does_not_move_a_commands_deadline(error_s, monkeypatch):
    true_ns, error_ns = FakeClock.wall_ns, [0]
    monkeypatch.setattr(FakeClock, "wall_ns", lambda clock: true_ns(clock) + error_ns[0])
    venue = LinkVenue()
    venue.start()
    error_ns[0] = error_s * S_NS
    assert venue.link.not_after_ns() == true_ns(venue.clock) + COMMAND_TTL_NS
