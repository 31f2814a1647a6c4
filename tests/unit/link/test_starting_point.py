"""A new gateway reads no past events, whichever node's status arrives first."""

from itertools import permutations

import pytest
from msgspec.structs import replace

from oms.bounds import EVENT_BYTES
from oms.messages.commands import Login
from oms.messages.link import ReplayEvents
from tests.support.link_venue import NODES
from tests.unit.link.test_events import Reader


def start_reader(venue, **changes_by_node):
    """Start a reader, for which some nodes publish a changed status."""
    status_of = venue.status_of
    venue.status_of = lambda node: replace(status_of(node), **changes_by_node.get(node, {}))
    venue.link = Reader(venue)
    return venue.link


@pytest.mark.parametrize("arrivals", permutations(NODES), ids="-".join)
@pytest.mark.parametrize("leader", ["n1", None])
@pytest.mark.parametrize("is_joining", [False, True])
def test_a_node_that_is_behind_causes_no_replay(venue, arrivals, leader, is_joining):
    venue.leader = leader
    reader = start_reader(venue, n3={"event_seq": 0, "is_joining": is_joining})
    for node_id in arrivals:
        venue.status(node_id)
        venue.run()
    new_events = venue.apply([Login(1, 4711, 1)])
    venue.pass_time(2)
    assert reader.told.data == new_events != b""
    assert not [one for _, one in venue.requests if isinstance(one, ReplayEvents)]


def test_a_reader_of_the_whole_day_reads_no_earlier_day(venue):
    today = {"events_base": venue.engine.event_seq}
    venue.apply([Login(1, 4711, 1)], lost=True)
    reader = start_reader(venue, n1=today, n2=today, n3={"event_seq": 0})
    reader.events.reads_whole_day = True
    for node_id in reversed(NODES):
        venue.status(node_id)
    venue.pass_time(2)
    assert reader.told.data == venue.events[today["events_base"] * EVENT_BYTES :]


def test_the_leader_alone_opens_the_gateway_at_once(venue):
    venue.down = {"n2", "n3"}
    reader = start_reader(venue)
    venue.statuses()
    assert reader.told.directories


@pytest.mark.parametrize("is_joining", [False, True])
def test_a_minority_opens_the_gateway_after_a_second_unless_it_is_joining(venue, is_joining):
    venue.leader, venue.down = None, {"n1", "n2"}
    reader = start_reader(venue, n3={"is_joining": is_joining})
    venue.statuses()
    venue.pass_time(0.8)
    venue.statuses()
    assert not reader.told.directories
    venue.pass_time(0.3)
    venue.statuses()
    venue.pass_time(2)
    assert bool(reader.told.directories) is not is_joining
