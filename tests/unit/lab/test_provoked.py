"""Faults on demand in a market: the same names as a venue's, in the market's own time."""

import pytest

from oms.client.errors import OrderRejected, OrderStatusUnknown
from oms.client.reject_codes import RejectCode
from oms.config import SettingsError
from oms.lab import Market


def enter(client):
    return client.enter("ALDER", "BUY", 10, "90.00")


@pytest.mark.parametrize(
    ("fault", "ms"), [("late", 800), ("stall", 800), ("lost", 0), ("half", 0), ("cut", 0)]
)
def test_the_order_is_there_once_whatever_became_of_its_answer(fault, ms):
    market = Market(latency_ms=1)
    client, other = market.client("GUEST"), market.client("MAKE1")
    client.settle()
    began = market.monotonic()
    market.provoke("guest", fault, ms=ms)
    order = enter(client)
    if ms:
        with pytest.raises(OrderStatusUnknown):
            order.outcome(timeout=0.1)
    enter(other).outcome(timeout=0.1)
    order.outcome(timeout=20)
    assert market.monotonic() - began >= ms / 1_000
    assert [level.qty for level in market.book("ALDER").bids] == [20]


def test_a_refusal_is_chosen():
    market = Market()
    client = market.client("GUEST")
    assert market.provoke("GUEST", "refuse", reason="HALTED").endswith(
        "rejected with reason HALTED"
    )
    with pytest.raises(OrderRejected) as refusal:
        enter(client).outcome(timeout=1)
    assert refusal.value.reason == RejectCode.HALTED
    enter(client).outcome(timeout=1)


def test_what_ouch_does_not_have_is_refused():
    with pytest.raises(SettingsError, match="gap is available only for FIX"):
        Market().provoke("GUEST", "gap")


def test_a_market_that_goes_on_elsewhere_has_no_faults_of_the_first():
    market = Market()
    market.provoke("GUEST", "refuse", reason="HALTED")
    enter(market.fork().client("GUEST")).outcome(timeout=1)


def test_two_faults_of_one_kind_both_happen():
    market = Market()
    client = market.client("GUEST")
    for reason in ("HALTED", "RATE_LIMIT"):
        market.provoke("GUEST", "refuse", reason=reason)
    assert len(market.waiting_faults()) == 2
    for order, code in [(enter(client), RejectCode.HALTED), (enter(client), RejectCode.RATE_LIMIT)]:
        with pytest.raises(OrderRejected) as refusal:
            order.outcome(timeout=1)
        assert refusal.value.reason == code
    assert market.waiting_faults() == []


def test_an_order_stays_open_when_its_cancel_and_its_replace_are_refused():
    market = Market()
    client = market.client("GUEST")
    order = enter(client)
    order.outcome(timeout=1)
    for request in ("cancel", "replace"):
        market.provoke("GUEST", "refuse", reason="HALTED", of=request)
    with pytest.raises(OrderRejected):
        client.replace(order, 20, "89.00").outcome(timeout=1)
    client.cancel(order)
    client.settle()
    assert "CancelRejected" in [type(event).__name__ for event in client.events(timeout=0)]
    assert client.open_orders() == [order]
    assert [level.qty for level in market.book("ALDER").bids] == [10]
    client.cancel(order)
    order.wait(timeout=1)
    assert not market.book("ALDER").bids
