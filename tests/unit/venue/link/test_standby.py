"""A gateway on standby gets every event, gets its clients' events at once, and wakes up current.

The leader's side is the product's own, and only the network is simulated.
"""

from random import Random
from types import SimpleNamespace

import msgspec
import pytest

from oms.bounds import EVENT_BYTES, HELD_BYTES_MAX
from oms.messages import link
from oms.messages.commands import Login
from oms.venue.link import standby
from oms.venue.link.pace import TICK_NS
from oms.venue.node.clocks.clock import Clock
from oms.venue.node.clocks.venue_clock import VenueClock
from oms.venue.node.egress import Egress
from oms.venue.node.serving.standby_gateways import StandbyGateways
from oms.venue.plane.node import FeedBase
from oms.wire.transport import topics
from tests.support.link_venue import NODES, LinkVenue, Recorder
from tests.support.node_parts import FakeSocket, order, silent_log
from tests.support.seeds import seed_of_this_run

TRADER, CLIENT = 2, 3  # The sessions at another gateway and at this one.
encode = msgspec.msgpack.encode


class BusyVenue(LinkVenue):
    """Another gateway's trader enters orders for account 1 and instrument 1."""

    def __init__(self, interests=link.Interests):
        super().__init__()
        self.nodes, self.unsubscribed = list(NODES), set()
        self.frames, self.unread = [], []
        self.is_slow = self.is_lease_silent = self.is_refusing = False
        self.orders = 0
        self.new_process()
        self.start()
        self.first_byte = len(self.events)
        self.link.read_events(self.frames.append, interests)
        self.apply([Login(TRADER, 7, 99)])

    def new_process(self):
        self.pub = FakeSocket()
        self.egress = Egress(self.pub, FeedBase())
        self.egress.is_leading = True
        leases = SimpleNamespace(is_silent=lambda *_: self.is_lease_silent)
        self.holds = StandbyGateways(self.egress, leases, VenueClock(Clock(), None, silent_log()))

    def unsubscribe(self, node_id):
        self.unsubscribed.add(node_id)

    def subscribe(self, node_id):
        self.unsubscribed.remove(node_id)

    def _answer(self, node_id, request):
        if not isinstance(request, link.HoldEvents | link.ReleaseEvents):
            return super()._answer(node_id, request)
        if node_id != self.leader or self.is_refusing:
            return [link.REFUSAL, encode(link.Refusal("not now"))]
        if isinstance(request, link.ReleaseEvents):
            self.holds.release(request.gateway_id, self.clock.monotonic_ns())
        elif not self.holds.hold(request, self.clock.monotonic_ns()):
            return [link.REFUSAL, encode(link.Refusal("no heartbeats"))]
        self.transmit()
        return [link.ANSWER, encode(link.LastEvent(self.engine.event_seq))]

    def publish(self, _first_seq, data):
        self.egress.add(data, 0)
        self.egress.publish_events(0)
        self.transmit()

    def transmit(self):
        sent = self.pub.take()
        if self.leader not in self.down:
            self.unread += [(self.leader, message) for message in sent]
        while self.unread and not self.is_slow:
            node_id, message = self.unread.pop(0)
            if message[0] != topics.ENGINE or node_id not in self.unsubscribed:
                self.link.events.on_publication(node_id, message)

    def statuses(self):
        self.holds.expire(self.clock.monotonic_ns())
        for held in self.egress.held.values():
            self.egress.publish_held(held, 0)
        self.transmit()
        for node_id in self.nodes:
            if node_id not in self.down | self.lagging:
                self.status(node_id)
        self.run()

    def trade(self, count=1):
        for _ in range(count):
            self.orders += 1
            terms = {"session_id": TRADER, "not_after_ns": 1 << 62}
            assert self.apply([msgspec.structs.replace(order(self.orders), **terms)])

    def wait(self, ticks, orders=0):
        for _ in range(ticks):
            self.trade(orders)
            self.clock.now_ns += TICK_NS
            self.statuses()
            self.link.tick()
            self.run()

    def stand_by(self):
        self.wait(45, orders=1)
        assert self.link.standby.is_active
        self.trade()
        assert not self.is_current

    def fail_over(self, successor):
        self.down.add(self.leader)
        self.leader, self.term = successor, self.term + 1
        self.new_process()

    @property
    def is_current(self):
        return b"".join(self.frames) == self.events[self.first_byte :]

    def request(self):
        """Return a list, which gets True when a request is served with all earlier events."""
        served, wanted = [], len(self.events) - self.first_byte

        def serve():
            served.append(sum(map(len, self.frames)) >= wanted)

        if self.link.standby.wake():
            serve()
        else:
            self.link.standby.when_current(serve)
        self.run()
        return served


@pytest.fixture(autouse=True)
def few_events_are_busy(monkeypatch):
    monkeypatch.setattr(standby, "BUSY_EVENTS", 15)


@pytest.fixture
def busy():
    made = BusyVenue()
    made.stand_by()
    return made


def test_events_arrive_in_few_frames_of_limited_size(busy):
    before = len(busy.frames)
    busy.wait(2, orders=400)
    assert busy.is_current
    assert len(busy.frames) - before < 20
    assert max(map(len, busy.frames)) < HELD_BYTES_MAX + 8 * EVENT_BYTES
    assert "events_missing" not in busy.log_text.getvalue()


def test_a_follower_that_is_ahead_causes_no_replay(busy):
    busy.status("n2")
    for _ in range(3):
        busy.link.tick()
    assert not [one for _, one in busy.requests if isinstance(one, link.ReplayEvents)]


@pytest.mark.parametrize("reason", ["quiet", "used", "unknown interests", "refused"])
def test_a_gateway_stays_live(reason):
    venue = BusyVenue(None if reason == "unknown interests" else link.Interests)
    venue.is_refusing = reason == "refused"
    for _ in range(8):
        venue.wait(10, orders=0 if reason == "quiet" else 1)
        venue.trade()
        assert venue.is_current
        if reason == "used":
            assert venue.request() == [True]


@pytest.mark.parametrize("field", ["account_ids", "instrument_ids"])
@pytest.mark.parametrize("number", [1, 2])
def test_only_events_that_a_client_follows_arrive_at_once(field, number):
    venue = BusyVenue(lambda: link.Interests(**{field: (number,)}))
    venue.wait(45, orders=1)
    venue.trade()
    assert venue.link.standby.is_active
    assert venue.is_current == (number == 1)


def test_an_idle_session_gets_its_response_at_once(busy):
    client = Recorder()
    busy.link.login(CLIENT, client)
    busy.step()
    busy.stand_by()
    command = msgspec.structs.replace(order(1), session_id=CLIENT, not_after_ns=1 << 62)
    busy.link.submit(client.window, [command])
    busy.step()
    assert client.events[-1][1].user_ref_num == command.user_ref_num
    assert busy.link.standby.is_active


def test_a_trading_session_keeps_the_gateway_on_standby(busy):
    client = busy.log_in(CLIENT)
    busy.stand_by()
    for number in range(1, 301):  # The session sends 100 orders a second.
        busy.link.submit(client.window, [own_order(busy, client, number)])
        busy.step()
        assert client.accepted[-1] == number
        busy.wait(number % 5 == 0, orders=1)
        busy.trade()
        assert not busy.is_current


@pytest.mark.parametrize("fate", ["lost", "committed", "published late"])
def test_commands_in_flight_on_standby_survive_a_failover(busy, fate):
    """The old leader has held other events too, so the successor's events begin after a gap."""
    client = busy.log_in(CLIENT)
    busy.stand_by()
    busy.link.submit(client.window, [own_order(busy, client, number) for number in range(1, 31)])
    busy.step()
    busy.wait(1)
    busy.trade()
    busy.link.submit(client.window, [own_order(busy, client, number) for number in range(31, 61)])
    busy.is_slow = True
    if fate != "lost":
        busy.step(lost=fate == "committed")
    busy.run()
    late, busy.unread, busy.is_slow = busy.unread, [], False
    busy.pushed.clear()
    assert (len(client.accepted), busy.link.standby.is_active) == (30, True)
    busy.fail_over("n2")
    busy.statuses()
    busy.step()
    busy.unread += late
    busy.transmit()
    assert client.accepted == list(range(1, 61))
    assert len(busy.engine.session_orders(CLIENT)) == 60
    assert not client.window.in_flight
    assert busy.is_current
    busy.stand_by()


def own_order(venue, client, number):
    return msgspec.structs.replace(venue.order(client, number), account_id=2)


def test_a_new_day_arrives_at_once(busy):
    today = busy.link.events.trading_date
    busy.new_day()
    assert busy.link.events.trading_date == today + 1


def test_a_request_waits_for_events_that_the_response_has_overtaken(busy):
    busy.is_slow = True
    served = busy.request()
    assert served == []
    busy.is_slow = False
    busy.transmit()
    assert served == [True]


def test_events_arrive_while_the_new_subscription_is_on_its_way(busy):
    assert busy.request() == [True]
    busy.unsubscribed.add("n1")
    busy.trade()
    assert busy.is_current


@pytest.mark.parametrize("successor", ["n3", "n4"], ids=["failover", "replaced node"])
def test_a_request_gets_the_events_that_a_dead_leader_held(busy, successor):
    busy.lagging.add("n2")  # This follower is cut off, and must not be believed.
    if successor not in busy.nodes:
        busy.nodes.append(successor)
        busy.link.events.asker.node_ids = busy.nodes
    busy.fail_over(successor)
    served = busy.request()
    assert served == []
    busy.statuses()
    assert served == [True]
    busy.stand_by()
    assert busy.unsubscribed == {successor}
    assert busy.request() == [True]


def test_a_gateway_that_is_cut_off_from_the_leader_reads_from_a_follower(busy):
    busy.down.add("n1")
    served = busy.request()
    busy.wait(41)
    assert served == [True]


@pytest.mark.parametrize("fault", ["silent leader", "lost heartbeats"])
def test_a_hold_that_fails_ends_without_a_request(busy, fault):
    if fault == "silent leader":
        busy.down.add("n1")
    else:
        busy.is_lease_silent = True
    busy.wait(8, orders=1)
    busy.wait(3)
    assert busy.is_current
    assert not busy.unsubscribed


def test_random_requests_and_faults_never_serve_stale_state():
    seed = seed_of_this_run()
    print(f"seed {seed}")
    draw, venue, requests = Random(seed), BusyVenue(), []
    for _ in range(30):
        venue.wait(draw.randrange(15, 50), orders=1)
        venue.down.clear()
        venue.trade(draw.randrange(3))
        venue.is_slow = draw.random() < 0.3
        if draw.random() < 0.3:
            venue.fail_over(draw.choice([one for one in NODES if one != venue.leader]))
        requests.append(venue.request())
        venue.is_slow = False
    venue.wait(3)
    assert requests == [[True]] * 30
    assert venue.is_current
