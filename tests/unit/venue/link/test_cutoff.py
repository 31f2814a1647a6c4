"""A gateway is cut off after ten seconds without a leader, and at once by a second history."""

import msgspec
import pytest

from oms.config.timeouts import gateway_lease_ns
from oms.messages.link import ANSWER
from oms.venue.link.announcer import REQUEST_ID
from oms.venue.link.connection_watch import ConnectionWatch
from oms.wire import frames
from tests.support.link_venue import NODES


def run_for(venue, seconds):
    for _ in range(round(seconds * 10)):
        venue.statuses()
        venue.pass_time(0.1)


def publish_status(venue, node_id, **changes):
    status = msgspec.structs.replace(venue.status_of(node_id), **changes)
    frame = frames.pack(frames.FrameKind.STATUS, 0, 0, 0, msgspec.msgpack.encode(status))
    venue.link.events.on_publication(node_id, [b"status|", frame])


def claim_lead(venue, node_id, *, term, ahead=0, pid=1):
    venue.clock.now_ns += 1
    index = venue.log_index + ahead
    role = {"role": "leader", "accepting": True, "leader_id": node_id}
    publish_status(
        venue, node_id, term=term, commit_index=index, applied_index=index, pid=pid, **role
    )


@pytest.mark.parametrize(("timeout_ms", "limit_s"), [(300, 10), (2_000, 10), (6_000, 30)])
@pytest.mark.parametrize(("down", "leader"), [(NODES, "n1"), (["n1"], "n1"), ([], None)])
def test_the_limit_is_ten_seconds_or_the_lease(venue, down, leader, timeout_ms, limit_s):
    venue.link.cutoff.use_lease(gateway_lease_ns(timeout_ms))
    venue.down, venue.leader = set(down), leader
    run_for(venue, limit_s - 0.1)
    assert not venue.link.cutoff.reason
    run_for(venue, 0.1)
    assert venue.link.why_not_ready() == f"this gateway has had no leader for {limit_s} seconds"
    run_for(venue, 1)
    venue.down.clear()
    venue.elect("n2")
    run_for(venue, 0.1)
    assert not venue.link.why_not_ready()
    log = venue.log_text.getvalue()
    assert log.count("gateway_cut_off") == log.count("gateway_serves_again") == 1


def test_elections_do_not_add_up(venue):
    for node_id in NODES:
        venue.leader = None
        run_for(venue, 9)
        venue.elect(node_id)
    assert "gateway_cut_off" not in venue.log_text.getvalue()


def test_a_pause_of_the_gateway_counts_as_one_second(venue):
    venue.clock.now_ns += 60 * 10**9
    venue.link.tick()
    venue.pass_time(8.9)
    assert not venue.link.cutoff.reason
    venue.pass_time(0.1)
    assert venue.link.cutoff.reason


def test_a_leader_that_returns_with_an_empty_disk_is_no_sign_of_life(venue):
    venue.leader, venue.term = None, 0
    run_for(venue, 10)
    assert "no leader for 10 seconds" in venue.link.cutoff.reason


@pytest.mark.parametrize(("response", "lease_ns"), [([False], 0), ([False, 10**11], 10**11)])
def test_the_lease_is_read_from_the_response_to_an_announcement(response, lease_ns):
    watch = ConnectionWatch()
    watch.note_reply([REQUEST_ID, ANSWER, msgspec.msgpack.encode(response)], 0)
    assert watch.lease_ns == lease_ns


@pytest.mark.parametrize(
    ("node_id", "claim"),
    [
        ("n1", {"term": 1, "ahead": 50}),
        ("n2", {"term": 1, "ahead": 50}),
        ("n1", {"term": 2, "ahead": 50}),
        ("n2", {"term": 2, "ahead": 50, "pid": 2}),
        ("n2", {"term": 2, "ahead": -1}),
        ("n3", {"term": 3, "ahead": -1}),
    ],
)
def test_a_second_history_gets_no_command_and_delivers_no_event(venue, node_id, claim):
    client = venue.log_in()
    venue.elect("n2")
    claim_lead(venue, node_id, **claim)
    venue.link.tick()
    assert "another history" in venue.link.why_not_ready()
    venue.enter(client, 1, 1)
    venue.apply([venue.order(client, 1)])
    venue.term = 9
    run_for(venue, 2)
    assert (venue.pushed, client.accepted) == ([], [])
    assert "another history" in venue.link.cutoff.reason


def test_late_statuses_and_an_emptied_follower_are_no_second_history(venue):
    publish_status(venue, "n3", commit_index=999, applied_index=999)
    claim_lead(venue, "n1", term=1)
    claim_lead(venue, "n2", term=2, ahead=5)
    claim_lead(venue, "n1", term=1)
    publish_status(venue, "n3", term=0, leader_id=None, commit_index=0, applied_index=0, pid=2)
    claim_lead(venue, "n3", term=3, ahead=6, pid=2)
    venue.clock.now_ns -= 1_000
    claim_lead(venue, "n3", term=3, ahead=5, pid=2)
    venue.link.tick()
    assert not venue.link.why_not_ready()


@pytest.mark.parametrize(
    ("founders", "is_ready"),
    [((("n2", "0b"), ("n3", "0c")), True), ((), True), ((("n2", "ff"), ("n3", "0c")), False)],
)
def test_founders_reveal_a_history_that_has_overtaken_the_first(venue, founders, is_ready):
    for node_id, term, known in (("n1", 2, (("n1", "0a"), ("n2", "0b"))), ("n2", 9, founders)):
        role = {"role": "leader", "accepting": True, "leader_id": node_id}
        publish_status(venue, node_id, term=term, commit_index=term * 99, founders=known, **role)
    venue.link.tick()
    assert ("another history" not in venue.link.why_not_ready()) == is_ready
