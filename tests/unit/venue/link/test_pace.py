"""A relaxed gateway is woken less often, and detects no failure later than an alert one.

Time is virtual. The nodes publish through the product's own `Egress`. The reference is the same
link with a tick every 50 ms and every status.
"""

import msgspec
import pytest

from oms.messages import link
from oms.messages.views import BookView
from oms.venue.link import standby
from oms.venue.link.pace import TICK_NS
from oms.venue.node.egress import Egress
from oms.venue.plane.node import FeedBase
from oms.wire.transport import topics
from tests.support.link_venue import NODES, LinkVenue
from tests.support.node_parts import FakeSocket, order
from tests.unit.venue.link.test_standby import TRADER, BusyVenue

MS = 1_000_000
STATUS_AT_MS = {"n1": 0, "n2": 33, "n3": 66}  # The moment within each period of 100 ms.
MOMENTS_MS = (1, 34, 67, 99)  # A failure directly after a status is found last.


class TimedVenue(BusyVenue):
    """Runs the nodes' statuses and the gateway's timer, a millisecond at a time."""

    def __init__(self, *, is_reference=False, tick_at_ms=0, interests=None):
        super().__init__(interests)
        self.is_reference = is_reference
        self.sparse_ids, self.cut_off = set(), set()
        self.publishers = {node_id: Egress(FakeSocket(), FeedBase()) for node_id in NODES}
        self.received = dict.fromkeys(NODES, 0)
        self.ticks = 0
        self.schedule(tick_at_ms * MS)
        if not is_reference:
            self.link.pace.schedule = self.schedule
        self.run_for(1_600)

    def schedule(self, wait_ns):
        self.tick_ns = self.clock.now_ns + wait_ns

    def receive_statuses(self, node_id, *, is_sparse):
        assert (node_id in self.sparse_ids) != is_sparse, "ZeroMQ counts subscriptions"
        self.sparse_ids ^= {node_id}

    def publish_status(self, node_id):
        if node_id == self.leader:
            for held in self.egress.held.values():
                self.egress.publish_held(held, 0)
            self.transmit()
        egress = self.publishers[node_id]
        egress.publish_status(self.status_of(node_id))
        for topic, frame in egress._publisher.socket.take():
            absent = self.sparse_ids if topic == topics.STATUS else set()
            if node_id not in absent | self.down | self.cut_off:
                self.received[node_id] += 1
                self.link.events.on_publication(node_id, [topic, frame])

    def run_for(self, duration_ms, until=lambda: False, orders_every_ms=0):
        """Return the milliseconds that have passed."""
        self.turn()
        for passed_ms in range(duration_ms):
            if until():
                return passed_ms
            self.clock.now_ns += MS
            now_ms = self.clock.now_ns // MS
            if orders_every_ms and now_ms % orders_every_ms == 0:
                self.trade()
            for node_id, at_ms in STATUS_AT_MS.items():
                if now_ms % 100 == at_ms:
                    self.publish_status(node_id)
            self.turn()
        return duration_ms

    def turn(self):
        now_ns = self.clock.now_ns
        if now_ns >= self.tick_ns:
            self.ticks += 1
            self.link.tick()
            self.schedule(TICK_NS if self.is_reference else self.link.pace.tick(now_ns))
        self.run()

    def relax(self, moment_ms):
        self.run_for(1_500 + (moment_ms - self.clock.now_ns // MS) % 100)
        assert self.link.pace.is_relaxed != self.is_reference

    def lose_an_event(self):
        self.orders += 1
        terms = {"session_id": TRADER, "not_after_ns": 1 << 62}
        assert self.apply([msgspec.structs.replace(order(self.orders), **terms)], lost=True)


def lost_tail(venue, moment_ms):
    venue.relax(moment_ms)
    venue.trade()
    venue.lose_an_event()
    return venue.run_for(2_000, lambda: venue.is_current)


def unreachable_leader(venue, moment_ms):
    venue.relax(moment_ms)
    venue.trade()
    venue.cut_off = {"n1"}
    venue.lose_an_event()
    elapsed_ms = venue.run_for(2_000, lambda: venue.is_current)
    venue.cut_off = set()
    return elapsed_ms


def lost_command(venue, moment_ms):
    client = venue.log_in(TRADER + 1)
    venue.relax(moment_ms)
    venue.enter(client, 1, 1)
    venue.run()
    venue.pushed.clear()
    elapsed_ms = venue.run_for(2_000, lambda: venue.pushed)
    venue.step()
    return elapsed_ms


def full_leader(venue, moment_ms):
    client = venue.log_in(TRADER + 1)
    venue.relax(moment_ms)
    venue.is_full = True
    venue.enter(client, 1, 1)
    venue.run_for(1)
    venue.is_full = False
    elapsed_ms = venue.run_for(2_000, lambda: venue.pushed)
    venue.step()
    return elapsed_ms


def rejected_request(venue, moment_ms):
    venue.relax(moment_ms)
    responses, venue.refusing = [], set(NODES)
    venue.link.read_state(
        link.GetBook(1, 1), BookView, lambda *found: not responses.append(found), 0
    )
    venue.run()
    venue.refusing = set()
    return venue.run_for(2_000, lambda: responses)


def wrong_password(venue, moment_ms):
    """A wrong password is rejected when the gateway has all events up to a later time."""
    venue.relax(moment_ms)
    since_ns = venue.clock.now_ns
    return venue.run_for(2_000, lambda: venue.link.events.known_ns >= since_ns)


def silent_leader_on_standby(venue, moment_ms):
    venue.link.read_events(venue.frames.append, link.Interests)
    venue.run_for(4_000, lambda: venue.link.standby.is_active, orders_every_ms=100)
    venue.relax(moment_ms)
    assert venue.link.standby.is_active
    venue.down = {"n1"}
    elapsed_ms = venue.run_for(2_000, lambda: not venue.link.standby.is_active)
    venue.down = set()
    venue.run_for(2_100)
    return elapsed_ms


def worst_ms(failure, **options):
    venue = TimedVenue(**options)
    return max(failure(venue, moment_ms) for moment_ms in MOMENTS_MS)


@pytest.mark.parametrize(
    "failure",
    [
        lost_tail,
        unreachable_leader,
        lost_command,
        full_leader,
        rejected_request,
        wrong_password,
        silent_leader_on_standby,
    ],
)
def test_a_failure_is_detected_no_later(failure, monkeypatch):
    monkeypatch.setattr(standby, "BUSY_EVENTS", 5)
    reference_ms = max(
        worst_ms(failure, is_reference=True, tick_at_ms=tick_at_ms)
        for tick_at_ms in (1, 16, 32, 49)
    )
    assert worst_ms(failure) <= reference_ms < 1_000


@pytest.mark.parametrize("silent_ms", [0, 300])
def test_a_new_leader_is_known_with_its_first_status(silent_ms):
    """The old leader hands over, or is silent for an election timeout."""
    venue = TimedVenue()
    venue.relax(70)
    if silent_ms:
        venue.down.add("n1")
        venue.run_for(silent_ms)
    venue.leader, venue.term = "n2", 2
    venue.publish_status("n2")
    assert venue.link.events.leader.leader_id == "n2"
    venue.relax(0)
    assert venue.sparse_ids == {"n1", "n3"} - venue.down


def test_a_lost_status_of_a_new_leader_is_repeated_in_the_next_period():
    venue = TimedVenue()
    venue.leader, venue.term, venue.cut_off = "n2", 2, {"n2"}
    venue.publish_status("n2")
    venue.cut_off = set()
    venue.publish_status("n2")
    assert venue.link.events.leader.leader_id == "n2"


def test_a_relaxed_gateway_is_woken_less_often_and_keeps_its_lease():
    venue = TimedVenue()
    venue.run_for(400, orders_every_ms=100)
    venue.received, venue.ticks, venue.frames_pushed = dict.fromkeys(NODES, 0), 0, 0
    venue.requests.clear()
    venue.run_for(1_000, orders_every_ms=100)
    assert (venue.received["n2"], venue.received["n3"], venue.ticks) == (2, 2, 10)
    assert venue.frames_pushed == 5
    assert not venue.requests


def test_an_idle_gateway_ticks_less_often_and_never_seems_silent():
    """The leader takes a gateway for silent after 600 ms without a push."""
    venue = TimedVenue()
    venue.ticks = venue.frames_pushed = 0
    venue.run_for(2_000)
    assert (venue.ticks, venue.frames_pushed) == (5, 5)


@pytest.mark.parametrize(("orders_every_ms", "within_ms"), [(100, 700), (0, 1_000)])
def test_a_gateway_subscribes_to_every_status_of_a_silent_node(orders_every_ms, within_ms):
    venue = TimedVenue()
    venue.down.add("n3")
    venue.run_for(within_ms, orders_every_ms=orders_every_ms)
    assert venue.sparse_ids == {"n2"}


def test_a_node_publishes_every_status():
    venue, pub = LinkVenue(), FakeSocket()
    egress = Egress(pub, FeedBase())
    for _ in range(20):
        egress.publish_status(venue.status_of("n2"))
    assert [topic for topic, _ in pub.take()].count(topics.STATUS) == 20
