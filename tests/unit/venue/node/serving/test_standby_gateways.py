"""Who may have events held back, and when the leader publishes them."""

import pytest

from oms.messages import link
from oms.messages.enums import EventKind
from oms.wire import frames
from oms.wire.transport import topics
from tests.support.node_parts import GATEWAY, NOW_NS, event
from tests.unit.venue.node.serving.test_requests import answer, ask, refusal

HOLD = link.HoldEvents(GATEWAY, link.Interests(session_ids=(0xFFFF_FFFF,)))
SECOND = 1_000_000_000


@pytest.fixture
def holding(leader):
    leader.leases.heard(GATEWAY, 0)
    ask(leader, HOLD)
    assert answer(leader)[0] == link.ANSWER
    return leader


def publish(leader, record):
    """Return the events that the gateway's own topic carries."""
    leader.egress.add(record, NOW_NS)
    leader.egress.flush(NOW_NS)
    own = [frame for topic, frame in leader.pub.take() if topic == topics.held(GATEWAY)]
    return b"".join(frames.unpack(frame)[1] for frame in own)


@pytest.mark.parametrize(
    "kind", ["DIRECTORY_CHANGED", "ADMIN_APPLIED", "DAY_ENDED", "DAY_STARTED", "SEQUENCE_RESET"]
)
def test_a_change_of_the_venue_is_published_with_all_earlier_events(holding, kind):
    held, urgent = event(EventKind.TRADE, 1), event(EventKind[kind], 2)
    assert publish(holding, held) == b""
    assert publish(holding, urgent) == held + urgent


def test_held_events_precede_the_status(holding):
    publish(holding, event(EventKind.TRADE, 1))
    holding.egress.publish_status(holding.status.status())
    published = [topic for topic, _ in holding.pub.take()]
    assert published == [topics.held(GATEWAY), topics.STATUS, topics.SPARSE_STATUS]


def test_a_silent_gateway_is_forgotten(holding):
    for now_ns in (SECOND, 2 * SECOND):
        holding.requests.standby.expire(now_ns)
    assert publish(holding, event(EventKind.DAY_ENDED, 1)) == b""
    ask(holding, HOLD, now_ns=2 * SECOND)
    assert "no heartbeats" in refusal(holding)


@pytest.mark.parametrize("request_", [HOLD, link.ReleaseEvents(GATEWAY)])
def test_only_a_leader_responds_and_only_to_a_gateway(one, request_):
    ask(one, request_, role="feed")
    assert "role feed may not send" in refusal(one)
    ask(one, request_)
    assert answer(one)[0] == link.NOT_LEADER
