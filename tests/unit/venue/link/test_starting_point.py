"""A new gateway reads no past events, and no gateway waits forever for deleted ones."""

import json
from itertools import permutations

import pytest
from msgspec.structs import replace

from oms.bounds import EVENT_BYTES
from oms.messages.commands import Login
from oms.messages.link import ReplayEvents
from oms.venue.link.events import EventsDeletedError
from tests.support.link_venue import NODES
from tests.unit.venue.link.test_events import Reader


def start_reader(venue, **changes_by_node):
    """Start a reader, for which some nodes publish a changed status."""
    status_of = venue.status_of
    venue.status_of = lambda node: replace(status_of(node), **changes_by_node.get(node, {}))
    venue.requests.clear()  # The fixture has already started a gateway of its own.
    venue.link = Reader(venue)
    return venue.link


@pytest.mark.parametrize("arrivals", list(permutations(NODES)), ids="-".join)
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


def test_the_leader_alone_opens_the_gateway_after_a_short_wait_for_a_follower(venue):
    venue.down = {"n2", "n3"}
    reader = start_reader(venue)
    venue.statuses()
    assert not venue.requests
    venue.pass_time(0.2)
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
    assert not venue.requests
    venue.pass_time(0.3)
    venue.statuses()
    venue.pass_time(2)
    assert bool(reader.told.directories) is not is_joining


def warnings_of(reader):
    lines = map(json.loads, reader.log_text.getvalue().splitlines())
    return [line["reason"] for line in lines if line["event"] == "no_voting_node"]


def test_a_gateway_without_a_voting_node_logs_the_reason_once_a_minute(venue):
    venue.leader, venue.down = None, {"n1"}
    joining = {"is_joining": True}
    reader = start_reader(venue, n2=joining, n3=joining | {"needs_admission": True})
    reason = (
        "the gateway does not open until it reaches a voting node: n1 has sent no status;"
        " n2 is joining; n3 has a new disk and is not admitted yet"
    )
    for seconds, count in ((2, 0), (2, 1), (55, 1), (10, 2)):
        venue.statuses()
        venue.pass_time(seconds)
        assert warnings_of(reader) == [reason] * count
    venue.leader, venue.down = "n1", set()
    venue.statuses()
    venue.pass_time(70)
    assert reader.told.directories
    assert len(warnings_of(reader)) == 2


def test_a_gateway_that_reaches_no_node_logs_that(venue):
    venue.down = set(NODES)
    reader = start_reader(venue)
    venue.pass_time(4)
    (reason,) = warnings_of(reader)
    assert reason.count("has sent no status") == len(NODES)


def test_followers_that_name_a_leader_are_not_enough(venue):
    reader = start_reader(venue, n2={"event_seq": 1}, n3={"event_seq": 2})
    for node_id in reversed(NODES):
        venue.status(node_id)
    venue.pass_time(2)
    assert reader.told.directories
    assert reader.told.data == b""


def miss_events(venue, *, is_past_day):
    """Return a reader, and the events that it has missed."""
    changes = {}
    reader = start_reader(venue, n1=changes)
    venue.start()
    missed = venue.apply([Login(1, 4711, 1)], lost=True)
    changes["events_base"] = venue.engine.event_seq if is_past_day else 0
    return reader, missed


@pytest.mark.parametrize("down", [set(), {"n3"}])
def test_a_gateway_gives_up_if_no_node_has_the_day_that_it_missed(venue, down):
    reader, _ = miss_events(venue, is_past_day=True)
    venue.refusing, venue.down = set(NODES), down
    venue.statuses()
    venue.pass_time(3)
    with pytest.raises(EventsDeletedError, match=f"needs event {reader.events.event_seq + 1},"):
        venue.pass_time(120)


@pytest.mark.parametrize(
    ("is_past_day", "leader", "down"),
    [(False, "n1", set()), (True, None, set()), (True, "n1", {"n1"})],
    ids=["today", "no-leader", "silent-leader"],
)
def test_a_gateway_keeps_waiting_for_events_that_may_still_exist(venue, is_past_day, leader, down):
    reader, missed = miss_events(venue, is_past_day=is_past_day)
    venue.refusing, venue.leader = set(NODES), leader
    venue.statuses()
    venue.down = down
    venue.pass_time(240)
    venue.refusing, venue.down, venue.leader = {"n1", "n2"}, set(), "n1"
    venue.statuses()
    venue.pass_time(2)
    assert reader.told.data == missed
