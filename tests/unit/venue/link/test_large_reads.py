"""Large reads avoid the leader and are never stale, for an administrator and for a gateway.

The nodes are a model with one event for each log entry. A response contains its log index.
"""

import asyncio
from types import SimpleNamespace

import msgspec
import pytest

from oms.admin.requests import NoAnswer, NotTheLeader, RequestRefused
from oms.admin.session import AdminSession
from oms.gateways.api.nodes.questions import Questions
from oms.messages import link
from oms.messages.event_records import EVENT, unpack_event, unpack_events
from oms.venue.link.asker import ATTEMPT_NS, Asker
from oms.venue.link.commands import VenueLink
from oms.venue.link.followers import Followers
from oms.venue.link.freshness import Freshness
from oms.venue.link.leader_view import LeaderView
from tests.support.link_venue import NODES

PAGE_EVENTS = 30
TROUBLES = ["frozen", "stuck", "isolated", "fenced", "joining", "rejecting"]
CASES = [
    ([], "n1"),
    (["well", "well"], "n2"),
    *(([trouble, "well"], "n3") for trouble in TROUBLES),
    *(([trouble] * count, "n1") for trouble in TROUBLES for count in (2, 4)),
]


class Nodes:
    """The leader is n1. A follower is behind until a request makes it wait."""

    def __init__(self, followers):
        self.states = {f"n{n}": state for n, state in enumerate(["leader", *followers], 1)}
        self.node_ids = list(self.states)
        self.applied = dict.fromkeys(self.states, 95)
        self.served = []
        self.timeouts = 0

    def status(self, node_id):
        state, index = self.states[node_id], self.applied[node_id]
        return link.Status(
            node_id=node_id,
            role=state if state in {"leader", "fenced"} else "follower",
            term=1,
            leader_id=None if state == "isolated" else "n1",
            accepting=state == "leader",
            commit_index=index,
            applied_index=index,
            event_seq=index,
            digest="",
            timestamp_ns=0,
            trading_date=1,
            durability="disk",
            journal_bytes=0,
            pid=1,
            cluster_id=1,
            is_joining=state == "joining",
        )

    def ask(self, node_id, request, *_):
        state, min_index = self.states[node_id], getattr(request, "min_index", 0)
        if state == "frozen" or (state == "stuck" and min_index > self.applied[node_id]):
            self.timeouts += 1
            raise NoAnswer
        if isinstance(request, link.GetStatus):
            return self.status(node_id)
        if state == "rejecting":
            raise RequestRefused
        if getattr(request, "linearizable", False):
            if state != "leader":
                raise NotTheLeader(node_id, "n1")
            self.applied[node_id] += 1
        index = self.applied[node_id] = max(self.applied[node_id], min_index)
        if isinstance(request, link.ReplayTopic):
            seqs = range(request.from_topic_seq, index + 1)
            empty = unpack_event(bytes(EVENT.size))
            page = [EVENT.pack(*empty._replace(topic_seq=seq)) for seq in seqs[:PAGE_EVENTS]]
            self.served += [node_id] * len(page)
            return link.Records(b"".join(page), index, index, len(seqs) <= PAGE_EVENTS, day_seq=1)
        if isinstance(request, link.GetOpenOrders):
            self.served.append(node_id)
        return link.Orders(index, [], event_seq=index)


class Gateway:
    """It has every node's status at event 95, and the leader's events up to 100."""

    def __init__(self, nodes):
        self.nodes, self.view, self.sent, self.now_ns = nodes, LeaderView(), [], 0
        self.followers = Followers(self.view)
        self.receive_statuses(nodes.node_ids)
        nodes.applied["n1"] = self.view.event_seqs["n1"] = 100
        self.asker = Asker(self, nodes.node_ids, lambda: "n1", self.view.event_seqs, self.followers)
        self.events = SimpleNamespace(
            events_base=0,
            asker=self.asker,
            freshness=Freshness(),
            has_been_current=lambda: True,
            has_directory_at=lambda _event_seq: True,
        )
        self._clock = SimpleNamespace(monotonic_ns=lambda: self.now_ns)
        self.questions = Questions(self, SimpleNamespace(event_seq=100, day_seq=1, know_day=int))

    def receive_statuses(self, node_ids):
        for status in map(self.nodes.status, node_ids):
            self.view.observe(status)
            self.followers.observe(status)

    def ask(self, *frames):
        self.sent.append(frames)
        return True

    def read(self, *arguments):
        VenueLink.read(self, *arguments)
        self._run()

    def read_state(self, *arguments, min_seq):
        VenueLink.read_state(self, *arguments, min_seq)
        self._run()

    def _run(self):
        for _ in range(4):  # A client's request ends after this number of attempts.
            while self.sent:
                self._respond(*self.sent.pop())
            self.now_ns += ATTEMPT_NS
            self.asker.tick(self.now_ns)
        assert not self.asker.is_waiting

    def _respond(self, node_id, request_id, body):
        try:
            found = self.nodes.ask(node_id, msgspec.msgpack.decode(body, type=link.Request))
        except NoAnswer:
            return
        except RequestRefused:
            reply = [link.REFUSAL, b""]
        else:
            reply = [link.ANSWER, msgspec.msgpack.encode(found)]
        self.asker.answered([request_id, *reply], self.now_ns)


@pytest.mark.parametrize("linearizable", [False, True])
@pytest.mark.parametrize(("followers", "server"), CASES)
def test_an_administrator_reads_the_state_of_the_leader(followers, server, linearizable):
    nodes = Nodes(followers)
    session = AdminSession(nodes, monotonic_ns=lambda: 0)
    for index in (100, 200):
        nodes.applied["n1"] = index
        found = session.read(link.GetOpenOrders(1, linearizable=linearizable), link.Orders)
        assert found.applied_index >= index + linearizable
    assert nodes.served == [server] * 2
    assert nodes.timeouts == followers.count("frozen") + followers.count("stuck")


def test_an_administrator_replays_events_from_a_follower_if_the_leader_rejects(monkeypatch):
    nodes = Nodes(["rejecting", "well"])
    ask = nodes.ask

    def ask_damaged_leader(node_id, request, *_):
        if not isinstance(request, link.ReplayEvents):
            return ask(node_id, request)
        if node_id != "n3":
            raise RequestRefused
        return link.Records(b"intact", 95, 95, is_end=True)

    monkeypatch.setattr(nodes, "ask", ask_damaged_leader)
    session = AdminSession(nodes, monotonic_ns=lambda: 0)
    assert session.read(link.ReplayEvents(1), link.Records).data == b"intact"


@pytest.mark.parametrize(("followers", "server"), CASES)
def test_a_gateway_reads_a_state_with_all_its_events(followers, server):
    nodes = Nodes(followers)
    gateway = Gateway(nodes)
    for _ in range(3):
        found, event_seq = asyncio.run(gateway.questions.open_orders(1))
        assert found.applied_index == event_seq == 100
    assert nodes.served == [server] * 3
    assert nodes.timeouts == followers.count("frozen") + followers.count("stuck")


@pytest.mark.parametrize(("followers", "server"), CASES)
def test_the_leader_replays_only_the_events_that_a_follower_lacks(followers, server):
    nodes = Nodes(followers)
    gateway, seqs, is_end = Gateway(nodes), [], False
    while not is_end:
        page = asyncio.run(gateway.questions.past("md.ALDER|", len(seqs) + 1))
        seqs += [event.topic_seq for event in unpack_events(page.data)]
        is_end = page.is_end
    assert seqs == list(range(1, 101))
    assert nodes.served == ["n2" if "stuck" in followers else server] * 95 + ["n1"] * 5


def test_a_follower_in_the_previous_day_replays_nothing():
    gateway = Gateway(Nodes(["well", "well"]))
    gateway.events.events_base = 95
    asyncio.run(gateway.questions.past("md.ALDER|", 1))
    assert set(gateway.nodes.served) == {"n1"}


def test_a_gateway_skips_silent_and_lagging_followers_until_they_recover():
    nodes = Nodes(["frozen", "stuck"])
    nodes.applied["n2"] = 100
    gateway = Gateway(nodes)
    for _ in range(10):
        gateway.receive_statuses(["n1", "n3"])
    asyncio.run(gateway.questions.open_orders(1))
    nodes.states["n2"] = "well"
    gateway.receive_statuses(["n2"])
    asyncio.run(gateway.questions.open_orders(1))
    assert (nodes.served, nodes.timeouts) == (["n1", "n2"], 0)


def test_a_new_gateway_reads_the_directory_from_a_follower(venue):
    assert venue.leader == NODES[0], "the leader's status arrives first"
    asked = [node_id for node_id, one in venue.requests if isinstance(one, link.GetDirectory)]
    assert asked == ["n2"]
