"""Which node leads: never one with a wrong clock; and a leader that goes hands over first.

Real processes, real clocks but for an offset that the test sets; the evidence is that of
test_crashes.py.
"""

import time
from functools import partial

import msgspec
import pytest

from oms.messages.enums import EventKind
from tests.support.node_rig import TIMEOUT_S, Rig, node_venue, orders
from tests.support.process_logs import logged
from tests.support.troubles import MODULE, clock_file, set_skew

pytestmark = [pytest.mark.integration, pytest.mark.timeout(120)]
SKEW_NS = 200_000_000


@pytest.fixture
def venue(tmp_path):
    """Three formatted nodes whose clocks can be set, not started."""
    with node_venue(tmp_path, node_module=MODULE) as made:
        yield made


def skew(venue, node_id, skew_ns):
    """Set one node's clock wrong, or right again."""
    set_skew(clock_file(venue.folder.node_settings(node_id)), skew_ns)


def ever_led(venue, node_id):
    """Whether a node accepted commands at any time."""
    return any(line["accepting"] for line in logged(venue, node_id, "role"))


def has_caught_up(rig, node_id):
    """Whether a node knows as much of the log as any."""
    return rig.roles[node_id].commit_index == max(s.commit_index for s in rig.roles.values())


def test_a_node_whose_clock_is_ahead_never_leads_while_the_others_live(venue):
    """Not at the start, and not when the leader goes: the third does."""
    wrong = venue.nodes[0].node_id
    skew(venue, wrong, SKEW_NS)
    venue.start(TIMEOUT_S)
    with Rig(venue) as rig:
        for _ in range(3):
            leader = rig.wait_ready()
            assert leader != wrong
            rig.wait(lambda: not rig.roles[wrong].may_lead, "its status says so")
            rig.wait(
                lambda: abs(rig.roles[wrong].clock_skew_ns - SKEW_NS) < SKEW_NS // 2,
                "and by how much, as far as busy processes can measure it",
            )
            venue.kill(leader)
            assert venue.wait_gone(leader, TIMEOUT_S)
            # The frames of the dead one are believed for a while; and the third may lead.
            other = rig.wait_ready()
            assert other not in {wrong, leader}
            venue.start_node(leader)
            rig.wait_ready()
            # While it lacks what the wrong one has, only the wrong one could be elected next.
            rig.wait(partial(has_caught_up, rig, leader), "the one that was killed has caught up")
    assert not ever_led(venue, wrong)


def test_a_leader_whose_clock_goes_wrong_hands_over(venue):
    """And what it stamped before is not hurried: an order lives for the time that it was given."""
    venue.start(TIMEOUT_S)
    with Rig(venue) as rig:
        rig.wait_ready()
        epoch = rig.log_in()
        rig.wait(lambda: all(status.may_lead for status in rig.roles.values()), "clocks are known")
        rig.enter(orders(epoch, 1, 10))
        assert len(rig.seen(EventKind.ORDER_ACCEPTED)) == 10
        leader = rig.wait_ready()
        skew(venue, leader, 100 * SKEW_NS)
        # Good for ten seconds of log time: by the wrong clock they came too late already.
        hurried = [
            msgspec.structs.replace(item, not_after_ns=time.time_ns() + 10_000_000_000)
            for item in orders(epoch, 11, 10)
        ]
        rig.push(leader, *hurried)
        rig.wait(
            lambda: any(s.accepting and s.node_id != leader for s in rig.roles.values()),
            "another leads",
        )
        rig.wait(lambda: not rig.roles[leader].accepting, "the one before does not")
        again = [
            msgspec.structs.replace(item, not_after_ns=time.time_ns() + 20_000_000_000)
            for item in hurried
        ]
        rig.enter(again)
        assert len(rig.seen(EventKind.ORDER_ACCEPTED)) == 20
        assert not rig.seen(EventKind.COMMAND_EXPIRED)
        assert all(event.timestamp_ns < time.time_ns() + SKEW_NS // 2 for event in rig.events)
        [*_, last] = logged(venue, leader, "clock")
        assert last["may_lead"] is False
        skew(venue, leader, 0)
        rig.wait(lambda: rig.roles[leader].may_lead, "it is trusted again")
