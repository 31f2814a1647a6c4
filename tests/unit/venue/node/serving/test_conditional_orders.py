"""The leader appends a `SubmitOrder` only if it meets the book that its sender has read."""

import msgspec
import pytest

from oms.messages import link
from oms.messages.enums import EventKind
from oms.venue.node.serving import conditional_orders
from tests.support.node_parts import NOW_NS, login, order
from tests.unit.venue.node.serving.test_requests import answer, ask, outcome, refusal


@pytest.fixture
def seen(leader):
    """The last event that the sender has read."""
    leader.apply(login())
    return leader.event_log.event_seq


def elsewhere(client_seq):
    return msgspec.structs.replace(order(client_seq), instrument_id=2)


def test_events_of_other_instruments_do_not_matter(leader, seen):
    leader.apply(elsewhere(1))
    ask(leader, link.SubmitOrder(order(2), seen), role="admin")
    leader.run()
    assert outcome(leader).kind == EventKind.ORDER_ACCEPTED


def test_an_event_of_the_instrument_refuses_the_order(leader, seen):
    leader.apply(order(1))
    ask(leader, link.SubmitOrder(order(2), seen), role="admin")
    assert (refusal(leader), leader.sequencer.queued) == (link.BOOK_CHANGED, 0)


def test_the_number_of_events_to_check_is_bounded(leader, seen, monkeypatch):
    count = len(leader.apply(elsewhere(1)))
    for event_seq, most in ((seen, count - 1), (seen + count + 1, count)):
        monkeypatch.setattr(conditional_orders, "RECORDS_MAX", most)
        ask(leader, link.SubmitOrder(order(2), event_seq), role="admin")
        assert refusal(leader) == link.BOOK_CHANGED
    ask(leader, link.SubmitOrder(order(2), seen), role="admin")
    assert leader.sequencer.queued == 1


def test_a_command_that_is_waiting_or_in_flight_refuses_the_order(leader, seen):
    leader.sequencer.offer([order(1)])
    ask(leader, link.SubmitOrder(order(2), seen), role="admin")
    assert refusal(leader) == link.LEADER_BUSY
    assert leader.sequencer.run(leader.log, NOW_NS + 1_000_000) == 1
    ask(leader, link.SubmitOrder(order(2), seen), role="admin")
    assert refusal(leader) == link.LEADER_BUSY
    leader.log.tick()
    assert leader.sequencer.is_idle


@pytest.mark.parametrize("role", ["gateway", "feed"])
def test_only_an_administrator_may_send_it(leader, seen, role):
    ask(leader, link.SubmitOrder(order(1), seen), role=role)
    assert "may not submit" in refusal(leader)


def test_a_production_venue_refuses_it(leader, seen):
    leader.requests._is_test_venue = False
    ask(leader, link.SubmitOrder(order(1), seen), role="admin")
    assert (refusal(leader), leader.sequencer.queued) == (link.NO_TEST_VENUE, 0)


def test_a_follower_names_the_leader(one):
    ask(one, link.SubmitOrder(order(1), 0), role="admin")
    assert answer(one)[0] == link.NOT_LEADER
