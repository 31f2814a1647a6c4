"""Three node processes on loopback: what they promise gateways, readers and operators.

Real processes, real sockets, real log; a rig speaks the gateways' part. What holds when nodes are
killed or frozen is in test_crashes.py.
"""

import json
import os
import socket
import subprocess
import sys
import time
from typing import NamedTuple

import msgspec
import pytest

from oms.admin.requests import NotTheLeader
from oms.bounds import EVENT_BYTES
from oms.messages import link, views
from oms.messages.admin_commands import DepositCash
from oms.messages.commands import Login
from oms.messages.enums import EventKind, Protocol
from oms.messages.event_records import unpack_event
from oms.venue.node import genesis
from oms.venue.node.engine import make_engine
from oms.venue.replication import snapshot_file
from oms.venue.replication.snapshot_file import Snapshot
from oms.wire import frames
from oms.wire.transport import topics
from tests.support.crash_evidence import directory_of
from tests.support.node_parts import ADMIN_SESSION
from tests.support.node_rig import TIMEOUT_S, Rig, engine_kind, node_venue, orders, replay_events
from tests.support.surroundings import has_ipv6

pytestmark = pytest.mark.integration
FAR_NS = 1 << 62
SYMBOL = "FIG"
PRICE = 100_000


class Member(NamedTuple):
    """A session that enters orders through the rig."""

    session_id: int
    account_id: int
    instrument_id: int

    def orders(self, epoch, count):
        """Buys and sells in turn, numbered from 1."""
        own = {"session_id": self.session_id, "account_id": self.account_id, "price": PRICE}
        own["instrument_id"] = self.instrument_id
        return [msgspec.structs.replace(one, **own) for one in orders(epoch, 1, count)]


@pytest.fixture
def member(venue, new_user):
    """A new user's numbers."""
    login = new_user()
    known = directory_of(venue, venue.leader())
    return Member(
        known.credentials(login.user, Protocol.OUCH).session_id,
        known.accounts[login.account.encode()],
        known.instruments[SYMBOL.encode()],
    )


def replays_are_equal(venue):
    """All nodes replay the same records up to where they stood together; returns those."""
    size = venue.wait_equal(TIMEOUT_S)[0].event_seq * EVENT_BYTES
    # What comes later (a lease that ends meanwhile) may be in some of the answers only.
    [first, *others] = [replay_events(venue, node.node_id)[:size] for node in venue.nodes]
    assert len(first) == size
    assert all(other == first for other in others)
    return first


def test_an_order_goes_from_push_to_every_reader(venue, member):
    """Pushed to the leader, published once committed, alike in every replay."""
    market, own = topics.market_data(SYMBOL), topics.executions(member.account_id)
    with Rig(venue, (market, own)) as rig:
        rig.wait_ready()
        rig.wait(lambda: {topic for topic, _ in rig.heartbeats} == {market, own}, "a subscription")
        first = {topic: header.number + 1 for topic, header in rig.heartbeats}
        entered = member.orders(rig.log_in(member.session_id), 1_000)
        rig.enter(entered, per_push=100)
        assert len(rig.seen(EventKind.ORDER_ACCEPTED)) == 1_000
        replayed = replays_are_equal(venue)
        assert b"".join(rig.engine[number] for number in sorted(rig.engine)) in replayed
        [kept, *others] = [
            {topic: replay_topic(venue, node.node_id, topic, first[topic]) for topic in first}
            for node in venue.nodes
        ]
        assert all(other == kept for other in others)
        assert all(kept.values())
        rig.wait(lambda: rig.feed == kept, "the publication of every frame")


def replay_topic(venue, node_id, topic, first):
    """Every frame of a topic that a node has, by number."""
    found: dict[int, bytes] = {}
    while True:
        request = link.ReplayTopic(topic.decode(), first + len(found))
        answer = venue.requests().ask(node_id, request, link.Frames, TIMEOUT_S)
        found |= enumerate(answer.frames, first + len(found))
        if answer.is_end:
            return found


def test_the_administrator_submits_to_the_leader_only(venue):
    leader, ask = venue.leader(), venue.requests().ask
    before = ask(leader, link.GetAccount(1), views.AccountView, TIMEOUT_S).cash
    done = ask(leader, link.Submit(Login(ADMIN_SESSION, 5, 1)), link.Outcome, TIMEOUT_S)
    epoch = unpack_event(done.record).conn_epoch
    deposit = link.Submit(DepositCash(ADMIN_SESSION, epoch, 1, FAR_NS, 1, 70_000))
    for node in venue.nodes:
        if node.node_id != leader:
            with pytest.raises(NotTheLeader) as refused:
                ask(node.node_id, deposit, link.Outcome, TIMEOUT_S)
            assert refused.value.leader_id == leader
    for kind in (EventKind.ADMIN_APPLIED, EventKind.ALREADY_APPLIED):
        assert unpack_event(ask(leader, deposit, link.Outcome, TIMEOUT_S).record).kind == kind
    venue.wait_equal(TIMEOUT_S)
    cash = {
        ask(node.node_id, link.GetAccount(1), views.AccountView, TIMEOUT_S).cash
        for node in venue.nodes
    }
    assert cash == {before + 70_000}


def test_a_push_to_a_follower_is_answered_by_its_status(venue, member):
    """A gateway that missed the change of leader must learn of it without a time-out."""
    with Rig(venue) as rig:
        leader = rig.wait_ready()
        follower = next(node.node_id for node in venue.nodes if node.node_id != leader)
        rig.push(follower, *member.orders(1, 1))
        rig.wait(lambda: rig.roles[follower].leader_id == leader, "the hint")
        venue.wait_equal(TIMEOUT_S)
        assert rig.seen(EventKind.ORDER_ACCEPTED) == []


def test_a_silent_gateway_loses_its_sessions(venue, member):
    """The lease is what cancels for a gateway that died; another keeps its own."""
    with Rig(venue) as rig:
        rig.wait_ready()
        rig.log_in(member.session_id, keeps_lease=False)

        def is_out():
            for node in venue.nodes:
                rig.push(node.node_id, gateway_id=1)  # another gateway lives
            return member.session_id in logged_out()

        def logged_out():
            """The shared venue may also log out the sessions of earlier tests."""
            return [event.session_id for event in rig.seen(EventKind.SESSION_LOGGED_OUT)]

        rig.wait(is_out, "the logout")
        assert logged_out().count(member.session_id) == 1


def test_a_second_process_on_one_data_folder_is_refused(venue):
    """Two writers of one journal would be two histories."""
    assert "holds its lock" in refused_start(venue, "n1")


def refused_start(venue, node_id):
    """Start a node that must refuse; its reason."""
    settings = venue.folder.node_settings(node_id)
    done = subprocess.run(
        [sys.executable, "-m", "oms.venue.node.main", "--settings", str(settings)],
        capture_output=True,
        text=True,
        timeout=TIMEOUT_S,
        check=False,
    )
    assert done.returncode == os.EX_TEMPFAIL, "whoever holds it now may end"
    line = json.loads(done.stderr.splitlines()[-1])
    assert line["event"] == "cannot_start"
    assert len(line["reason"].splitlines()) == 4
    return str(line["reason"])


def test_a_taken_port_stops_the_start_with_four_lines(venue):
    venue.stop(names=["n1"])
    host, _, port = venue.nodes[0].pub.rpartition(":")
    with socket.create_server((host, int(port))):
        assert "cannot listen on" in refused_start(venue, "n1")


def test_a_replica_that_differs_from_the_majority_fences_itself(tmp_path):
    """It neither votes nor leads nor publishes; the other two go on."""
    with node_venue(tmp_path) as venue:
        venue.start(TIMEOUT_S)
        venue.stop()
        forge_state(venue, "n3")
        for node in venue.nodes:
            venue.start_node(node.node_id)
        with Rig(venue) as rig:
            rig.wait(lambda: "n3" in rig.roles and rig.roles["n3"].role == "fenced", "the fence")
            rig.roles.clear()
            rig.wait(lambda: any(status.accepting for status in rig.roles.values()), "a leader")
            assert rig.wait_ready() != "n3"


def forge_state(venue, node_id):
    """Give a stopped node a sound snapshot of another history, as a fault in an engine would."""
    folder = venue.folder.path / node_id / "snapshots"
    honest = snapshot_file.read(snapshot_file.newest_first(folder)[0])
    entries = genesis.load_entries(venue.folder.genesis)
    engine = make_engine(engine_kind())
    for log_index, entry in enumerate(entries, start=honest.log_index - len(entries) + 1):
        forged = bytearray(entry)
        forged[8:16] = time.time_ns().to_bytes(8, "little")
        engine.apply(log_index, bytes(forged))
    assert engine.digest() != honest.digest
    snapshot_file.write(
        folder,
        Snapshot(
            cluster_id=honest.cluster_id,
            log_index=honest.log_index,
            event_seq=engine.event_seq,
            digest=engine.digest(),
            state=engine.snapshot(),
            events_crc=honest.events_crc,
        ),
    )


def test_numbers_of_a_quiet_topic_are_heard_at_once(venue, member):
    """A subscriber that comes late learns what it missed without waiting for the next event."""
    with Rig(venue) as rig:
        rig.wait_ready()
        rig.enter(member.orders(rig.log_in(member.session_id), 10))
    own = topics.executions(member.account_id)
    with Rig(venue, (own,)) as late:
        late.wait(lambda: bool(late.heartbeats), "a heartbeat")
        topic, header = late.heartbeats[0]
        assert (topic, header.kind) == (own, frames.FrameKind.HEARTBEAT)
        assert header.number == 20  # ten acceptances, and both sides of five trades


@pytest.mark.parametrize("host", ["localhost", "[::1]"])
def test_nodes_find_each_other_by_name_and_by_ipv6(tmp_path, host):
    """Raft links and every ZeroMQ socket; the addresses are those of the files."""
    if host == "[::1]" and not has_ipv6():
        pytest.skip("no IPv6 here")
    with node_venue(tmp_path) as venue:
        for path in venue.folder.path.rglob("*.toml"):
            path.write_text(path.read_text().replace("127.0.0.1", host))
        venue.reopen()
        assert {node.raft.rpartition(":")[0] for node in venue.nodes} == {host}
        venue.start(TIMEOUT_S)
        with Rig(venue) as rig:
            rig.wait_ready()
            rig.log_in()
        venue.wait_equal(TIMEOUT_S)
