"""Leaders and silence, in virtual time: one that reaches no majority does not lead for long."""

from functools import partial

import pytest

from oms.venue.plane.log_constants import TIMEOUT_MAX_S
from tests.simulation.logs import Logs
from tests.simulation.world import MS, SECOND

TIMEOUT_NS = int(TIMEOUT_MAX_S * SECOND)
FOREVER_NS = 1 << 60


@pytest.fixture
def logs(tmp_path):
    """Three healthy nodes, one of which leads."""
    logs = Logs(1, tmp_path)
    with logs.seams.in_place():
        logs.wake(logs.nodes.values())
        until(logs, lambda: accepting(logs))
        yield logs
    assert not logs.world.faults


def accepting(logs):
    return [name for name, node in logs.nodes.items() if node.log.status().is_accepting]


def until(logs, condition, limit_ns=10 * SECOND):
    """Let time pass; it must come true before so much of it is over."""
    assert logs.world.run(logs.world.now_ns + limit_ns, condition)


def test_finding_13_leader_that_hears_no_majority_steps_down_within_an_election_time_out(logs):
    """Its promises to clients would wait for ever; its reads would be of the past."""
    (old,) = accepting(logs)
    for name in logs.nodes:
        logs.seams.network.cut(name, old)  # and no connection closes
    until(logs, lambda: old not in accepting(logs), TIMEOUT_NS + 50 * MS)
    log = logs.nodes[old].log
    assert log.status().role == "follower"
    assert not log.propose(b"late")


def test_others_have_a_leader_soon_and_the_old_one_follows_when_it_hears_again(logs):
    """A silent leader is replaced after one time-out of the others."""
    (old,) = accepting(logs)
    for name in logs.nodes:
        logs.seams.network.cut(old, name)
    until(logs, lambda: set(accepting(logs)) - {old}, 2 * TIMEOUT_NS)
    (new,) = set(accepting(logs)) - {old}
    logs.seams.network.heal()
    logs.seams.network.reset(logs.nodes[old])
    logs.world.run(logs.world.now_ns + SECOND)
    assert logs.nodes[old].log.status().leader_id == new
    assert accepting(logs) == [new]


def test_handing_over_costs_a_few_milliseconds_not_a_time_out(logs):
    """What a rolling restart costs its clients."""
    (old,) = accepting(logs)
    node = logs.nodes[old]
    assert node.guard(partial(node.log.transfer, None)) == ""
    node.wake()
    until(logs, lambda: accepting(logs), 100 * MS)
    assert accepting(logs) != [old]


def test_node_that_does_not_answer_is_not_handed_over_to(logs):
    """Its connection is open still: waiting for it would stop the venue for nothing."""
    (old,) = accepting(logs)
    silent, other = (name for name in logs.nodes if name != old)
    logs.nodes[silent].pause(10 * SECOND)
    logs.world.run(logs.world.now_ns + 400 * MS)
    node = logs.nodes[old]
    assert node.guard(partial(node.log.transfer, silent)) == f"{silent} does not respond"
    node.log.set_may_lead(False)
    until(logs, lambda: accepting(logs) == [other])
    assert logs.world.leaders[logs.nodes[other].log.status().term] == other


def test_follower_that_does_not_answer_counts_as_one_without_room(logs):
    """Of the two that are left one has no space: without its reserve nothing could be committed."""
    (old,) = accepting(logs)
    silent, full = (name for name in logs.nodes if name != old)
    logs.nodes[silent].pause(FOREVER_NS)
    logs.nodes[full].log.set_storage_ok(False)
    node = logs.nodes[old]
    until(logs, lambda: node.log.status().room == "reserve")
    assert node.guard(partial(node.log.propose, b"cancel"))
    node.wake()
    until(logs, lambda: b"cancel" in logs.agreement.history.values())
