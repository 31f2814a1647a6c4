"""An idle node receives few of a peer's statuses, but every one that could differ from the last."""

import msgspec
import pytest

from oms.venue.node.clocks.clock_watch import ClockWatch
from oms.venue.node.egress import Egress
from oms.venue.node.peer import Peer
from oms.venue.node.peer_pace import PeerPace
from oms.venue.plane.node import FeedBase
from oms.wire.transport import topics
from tests.support.link_venue import LinkVenue
from tests.support.node_parts import FakeSocket

PERIOD_NS = 100_000_000


class Pair:
    """Two followers with the same state, of which one receives the other's statuses."""

    def __init__(self):
        self.status = msgspec.structs.replace(LinkVenue().status_of("n2"), leader_id="n1")
        self.own_offset_ns = self.peer_offset_ns = self.now_ns = 0
        self.is_peer_down = False
        self.own, self.theirs, self.peer = PeerPace(), PeerPace(), Peer("n2", None)
        self.socket = FakeSocket()
        self.egress = Egress(self.socket, FeedBase())

    def received(self, periods):
        return sum(self.period() for _ in range(periods))

    def period(self):
        self.now_ns += PERIOD_NS
        self.theirs.observe(self.status, self.peer_offset_ns, self.now_ns)
        self.egress.publish_status(self.status, is_idle=self.theirs.is_idle(self.now_ns))
        published = {topic for topic, _ in self.socket.take()}
        if self.is_peer_down:
            published.clear()
        if topics.SPARSE_STATUS in published:
            self.peer.sparse_heard_ns = self.now_ns
        is_received = (topics.SPARSE_STATUS if self.peer.is_sparse else topics.STATUS) in published
        self.own.observe(self.status, self.own_offset_ns, self.now_ns)
        self.peer.is_sparse = self.own.is_sparse_enough(self.peer, self.now_ns)
        return is_received

    def change(self, **fields):
        self.status = msgspec.structs.replace(self.status, **fields)


def idle_pair(more_periods=0):
    pair = Pair()
    pair.received(20 + more_periods)
    assert pair.received(10) == 2
    return pair


@pytest.mark.parametrize("more_periods", range(5))
def test_every_status_after_an_entry_is_received_for_a_second(more_periods):
    pair = idle_pair(more_periods)
    pair.change(applied_index=pair.status.applied_index + 1)
    assert pair.received(10) == 10


@pytest.mark.parametrize("more_periods", range(5))
def test_a_step_of_the_peers_clock_is_received_in_the_next_statuses(more_periods):
    pair = idle_pair(more_periods)
    pair.peer_offset_ns = 10**9
    assert pair.received(5) == 5


def test_a_node_whose_clock_steps_receives_every_later_status():
    pair = idle_pair()
    pair.own_offset_ns = 10**9
    pair.period()
    assert pair.received(9) == 9


@pytest.mark.parametrize(
    "trouble", [{"leader_id": None}, {"may_lead": False}, {"is_joining": True}]
)
def test_a_node_in_trouble_is_never_idle(trouble):
    pair = idle_pair()
    pair.change(**trouble)
    assert pair.received(40) == 40


@pytest.mark.parametrize("periods_down", range(10, 15))
def test_the_first_status_of_a_peer_that_returns_is_received(periods_down):
    pair = idle_pair()
    pair.is_peer_down = True
    pair.received(periods_down)
    pair.is_peer_down = False
    assert pair.period()


def periods_until_distrust(pair, *, receives_all=False):
    """Both peers' clocks are set back by two seconds, which leaves this node's clock alone."""
    watch = ClockWatch(3)
    for period in range(-120, 120):
        pair.peer_offset_ns = -2 * 10**9 if period >= 0 else 0
        if pair.period() or receives_all:
            for peer in ("n1", "n2"):
                now_ns = pair.now_ns
                watch.heard(
                    peer, now_ns + pair.peer_offset_ns, now_ns, sent_ns=now_ns, echo_ns=now_ns
                )
                if watch.is_falling_behind(peer):
                    pair.own.wake(pair.now_ns)
        watch.look(pair.now_ns, pair.now_ns)
        if period >= 0 and not watch.may_stamp:
            return period
    pytest.fail("the step was not detected")


@pytest.mark.parametrize("more_periods", range(5))
def test_peers_whose_clocks_are_set_back_are_noticed_as_soon_as_with_every_status(more_periods):
    with_every_status = periods_until_distrust(Pair(), receives_all=True)
    assert periods_until_distrust(idle_pair(more_periods)) == with_every_status
