"""The list of open orders is applied at its place in the stream, whenever it arrives."""

import pytest

from oms.client.orders import Order, OrderState
from oms.client.session import Session, SessionState
from oms.messages.enums import OrdType, Side, TimeInForce
from oms.messages.views import OrderView
from oms.wire import open_orders, ouch, soupbin
from oms.wire import ouch_messages as m
from oms.wire.errors import ProtocolError

PRICE = 100_000
BEGIN = open_orders.packet(open_orders.BEGIN)


def sequenced(*messages):
    return [soupbin.sequenced(ouch.encode(one)) for one in messages]


def logged_in():
    session = Session("U", "P", make_order=Order)
    session.connected(0)
    start = sequenced(m.SystemEvent(1, ord("S")))
    session.receive(soupbin.login_accepted(b"20260106", 1) + soupbin.live_from(2) + start[0], 0)
    assert open_orders.REQUEST in session.take(0)
    return session


def fill(match_id):
    return m.Executed(2, 5, 10, PRICE, ord("A"), match_id)


@pytest.mark.parametrize("place", range(5))
@pytest.mark.parametrize("fills_before", range(4))
def test_every_fill_counts_once(place, fills_before):
    """An order for 100 had 20 filled yesterday, and receives three fills during the login."""
    stream = sequenced(fill(1), m.AccountQueryResponse(2, 6), fill(2), fill(3))
    filled, as_of = 20 + 10 * fills_before, (1, 2, 4, 5)[fills_before]
    view = OrderView(
        7, 2, 5, 1, 1, Side.SELL, OrdType.LIMIT, TimeInForce.GTT, PRICE, 100 - filled, filled
    )
    listed = open_orders.write_rows([view], {1: b"OAK     "}, {}, now_ns=0)
    listed += open_orders.write_end(as_of)
    session = logged_in()
    for packet in (BEGIN, *stream[:place], listed, *stream[place:]):
        session.receive(packet, 0)
        if session.state is SessionState.LIVE:
            assert [one.symbol for one in session.open_orders()] == ["OAK"]
    (order,) = session.open_orders()
    assert session.state is SessionState.LIVE
    assert (order.state, order.order_id, order.side) == (OrderState.LIVE, 7, Side.SELL)
    assert (order.order_qty, order.cum_qty, order.leaves_qty) == (100, 50, 50)
    assert order.avg_price == PRICE


def test_messages_that_wait_for_the_list_are_requested_again_after_a_disconnect():
    session = logged_in()
    assert session.receive(BEGIN + sequenced(fill(1))[0], 0) == []
    session.disconnected("lost")
    assert session.connection.next_seq == 2


@pytest.mark.parametrize("answer", [b"", BEGIN + open_orders.write_end(0)])
def test_the_login_succeeds_with_a_gateway_or_node_that_has_no_list(answer):
    session = logged_in()
    session.receive(answer + sequenced(m.AccountQueryResponse(2, 6))[0], 0)
    assert session.state is SessionState.LIVE


@pytest.mark.parametrize("frame", [b"+order 1 2", b"+order 1 2 zz", b"+orders as of x"])
def test_a_malformed_list_is_a_protocol_error(frame):
    with pytest.raises(ProtocolError, match="list of open orders"):
        logged_in().receive(BEGIN + open_orders.packet(frame), 0)
