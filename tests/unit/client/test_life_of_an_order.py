"""What is left to read of an order and its events once everything is over."""

import pytest

from oms.client import orders as o
from oms.client.errors import OrderRejected
from oms.client.orders import OrderState
from oms.client.reject_codes import RejectCode, reject_text
from oms.messages.reasons import OUCH_REJECT_CODE
from oms.wire import ouch_messages as m
from tests.support.fake_venue import UNLUCKY_QTY
from tests.unit.client.session_rig import Rig


@pytest.fixture
def rig() -> Rig:
    """A session that is live."""
    rig = Rig()
    rig.connect()
    rig.events.clear()
    return rig


def test_an_order_keeps_the_quantity_that_was_asked_for(rig: Rig) -> None:
    """Whatever becomes of it; only its owner's reduction asks for less."""
    order = rig.enter()
    rig.exchange()
    rig.venue.fill(order.urn, 40)
    rig.session.cancel(order, 90)
    rig.exchange()
    assert (order.order_qty, order.cum_qty, order.leaves_qty) == (90, 40, 50)
    rig.session.cancel(order)
    rig.exchange()
    assert (order.order_qty, order.cum_qty, order.leaves_qty) == (90, 40, 0)
    assert repr(order) == (
        "Order(urn=1, BUY 90 ALDER @ 25.10, CANCELED, cum=40, leaves=0: requested by the user)"
    )


def test_the_average_price_is_that_of_all_executions(rig: Rig) -> None:
    """Also of those before a replace, as the quantity is."""
    order = rig.enter()
    rig.exchange()
    assert order.avg_price == 0
    rig.venue.fill(order.urn, 10, 250_000)
    rig.venue.fill(order.urn, 30, 251_000)
    rig.exchange()
    assert order.avg_price == 250_750
    replacement = rig.session.replace(order, 100, "25.20", now_ns=0)
    rig.exchange()
    rig.venue.fill(replacement.urn, 40, 252_000)
    rig.exchange()
    assert (replacement.cum_qty, replacement.avg_price) == (80, 251_375)


@pytest.mark.parametrize("tif", ["IOC", "FOK"])
def test_an_order_that_found_nobody_says_so(rig: Rig, tif: str) -> None:
    """It was accepted first: the reason stands with the order and its last event."""
    order = rig.enter(tif=tif)
    rig.exchange()
    assert (order.state, order.order_qty, order.cum_qty) == (OrderState.CANCELED, 100, 0)
    assert order.why == "the order could not be filled immediately"
    assert order.why in repr(order)


def test_events_do_not_change_afterwards(rig: Rig) -> None:
    """A list of them is a history, also when it is printed at the end."""
    order = rig.enter()
    rig.exchange()
    rig.venue.fill(order.urn, 40)
    rig.exchange()
    kept = [repr(event) for event in rig.events]
    rig.session.cancel(order)
    rig.exchange()
    assert [repr(event) for event in rig.events[:2]] == kept
    stood = [
        (event.state, event.order_qty, event.cum_qty, event.leaves_qty, event.price)
        for event in rig.events
        if isinstance(event, o.EventOfOrder)
    ]
    assert stood == [
        (OrderState.LIVE, 100, 0, 100, 251_000),
        (OrderState.LIVE, 100, 40, 60, 251_000),
        (OrderState.CANCELED, 100, 40, 0, 251_000),
    ]
    assert isinstance(rig.events[0], o.Accepted)
    assert rig.events[0].order is order, "the order itself goes on changing"


def test_a_refusal_is_compared_by_name(rig: Rig) -> None:
    """Programs that compare with OUCH's number go on."""
    order = rig.enter(UNLUCKY_QTY)
    rig.exchange()
    with pytest.raises(OrderRejected) as caught:
        order.result()
    assert caught.value.reason == RejectCode.BAD_QUANTITY
    assert caught.value.reason == 0x13
    assert caught.value.reason != RejectCode.BAD_PRICE
    assert "BAD_QUANTITY" in order.why


def test_the_names_are_the_venues_own() -> None:
    """A reason that the venue gets has to be added here as well."""
    theirs = {reason.name: code for reason, code in OUCH_REJECT_CODE.items()}
    assert {name: int(code) for name, code in RejectCode.__members__.items()} == theirs


def test_a_refusal_says_where_to_find_what_the_order_broke() -> None:
    """OUCH has a code for it and no more."""
    for code in (RejectCode.PRICE_COLLAR, RejectCode.BAD_PRICE, RejectCode.UNKNOWN_INSTRUMENT):
        assert "`oms admin show directory`" in reject_text(code)
    assert "AT_THE_OPEN" in reject_text(RejectCode.BAD_ORDER_TYPE)
    for code in (RejectCode.POSITION_LIMIT, RejectCode.INSUFFICIENT_CASH):
        assert "`oms admin show account`" in reject_text(code)


def test_every_reason_to_cancel_has_words() -> None:
    """And one that is newer than the client is shown as it came."""
    for reason in o.CancelReason:
        assert o.cancel_text(reason) != f"reason {chr(reason)}"
    assert o.cancel_text(ord("?")) == "reason ?"


def test_self_trade_prevention_takes_nothing_from_what_was_asked_for(rig: Rig) -> None:
    """The venue took it away, not the owner."""
    order = rig.enter()
    rig.exchange()
    rig.venue.write(m.AiqCanceled(9, order.urn, 30, ord("Q"), 30, 251_000, ord("A"), ord("D")))
    rig.exchange()
    assert (order.order_qty, order.leaves_qty, order.state) == (100, 70, OrderState.LIVE)
