"""The blocking client over real sockets: waiting, time-outs, lost connections."""

import socket

import pytest

from oms.client import orders as o
from oms.client.blocking import Client
from oms.client.errors import (
    ConnectionLost,
    LoginRejected,
    OrderRejected,
    OrderStatusUnknown,
    SessionClosed,
)
from oms.client.orders import OrderState
from tests.support.fake_server import FakeServer
from tests.support.fake_venue import UNLUCKY_QTY


def connect(server: FakeServer, **rest: bool) -> Client:
    return Client.connect([server.address], "user", "SECRET", timeout_s=5, **rest)


def test_an_order_is_entered_waited_for_replaced_and_canceled() -> None:
    """The tutorial's first page."""
    with FakeServer() as server, connect(server) as client:
        order = client.enter("ALDER", "BUY", 100, "25.10", firm="R01")
        assert isinstance(order.outcome(timeout=30), o.Accepted)
        replacement = client.replace(order, 50, "25.20")
        assert isinstance(replacement.outcome(timeout=30), o.Replaced)
        client.cancel(replacement)
        assert client.query_account() == 3
        assert replacement.state is OrderState.CANCELED


def test_a_refusal_is_raised_where_the_outcome_is_asked_for() -> None:
    """`enter` never waits, so it cannot know."""
    with FakeServer() as server, connect(server) as client, pytest.raises(OrderRejected):
        client.enter("ALDER", "BUY", UNLUCKY_QTY, "25.10").outcome(timeout=30)


def test_no_answer_in_time_is_unknown_and_may_be_asked_again() -> None:
    """A time-out is never reported as a failure."""
    with FakeServer() as server, connect(server) as client:
        server.is_deaf.set()
        order = client.enter("ALDER", "BUY", 100, "25.10")
        with pytest.raises(OrderStatusUnknown):
            order.outcome(timeout=0.05)
        assert order.state is OrderState.PENDING
        server.is_deaf.clear()
        server.drop()
        assert isinstance(order.outcome(timeout=30), o.Accepted)


def test_a_lost_connection_is_resumed_without_the_user() -> None:
    """Events go on at the next number, and the lost request is written again."""
    with FakeServer() as server, connect(server) as client:
        first = client.enter("ALDER", "BUY", 100, "25.10")
        first.outcome(timeout=30)
        server.is_deaf.set()
        second = client.enter("ALDER", "BUY", 100, "25.10")
        server.drop()
        server.is_deaf.clear()
        with server.lock:
            server.venue.fill(first.urn, 100)
        assert isinstance(second.outcome(timeout=30), o.Accepted)
        assert first.state is OrderState.FILLED
        kinds = [type(event).__name__ for event in client.events(timeout=0)]
        assert kinds[2:6] == ["Accepted", "Disconnected", "Executed", "LoggedIn"]


def test_without_reconnect_a_lost_connection_is_the_end() -> None:
    """With `reconnect=False` an order without an answer stays unknown, and new ones are refused."""
    with FakeServer() as server, connect(server, reconnect=False) as client:
        server.is_deaf.set()
        order = client.enter("ALDER", "BUY", 100, "25.10")
        server.drop()
        with pytest.raises((ConnectionLost, OrderStatusUnknown)):
            order.outcome(timeout=30)
        assert order.state is OrderState.UNKNOWN
        with pytest.raises(ConnectionLost):
            client.enter("ALDER", "BUY", 100, "25.10")


def test_the_next_address_is_tried_when_one_does_not_answer() -> None:
    """Any gateway serves any session."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        dead: tuple[str, int] = listener.getsockname()
    with (
        FakeServer() as server,
        Client.connect([dead, server.address], "user", "SECRET", timeout_s=5) as client,
    ):
        assert client.is_live


def test_nobody_there_is_an_error_that_names_the_addresses() -> None:
    """Not an endless wait."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        dead: tuple[str, int] = listener.getsockname()
    with pytest.raises(ConnectionLost, match=str(dead[1])):
        Client.connect([dead], "user", "SECRET", timeout_s=0.2)


def test_a_wrong_password_is_refused_at_once() -> None:
    """Trying again would not help."""
    with FakeServer() as server, pytest.raises(LoginRejected):
        Client.connect([server.address], "user", "WRONG", timeout_s=5)


def test_a_closed_client_takes_no_orders() -> None:
    """Nor does it lose them silently."""
    with FakeServer() as server:
        client = connect(server)
        client.close()
        with pytest.raises(SessionClosed):
            client.enter("ALDER", "BUY", 100, "25.10")
        assert client.poll(timeout=0) is not None  # what happened before can still be read


def test_a_gateway_that_says_nothing_is_left_for_the_next_address() -> None:
    """The kernel still takes connections for a frozen process: only its silence shows it."""
    with FakeServer() as server, socket.create_server(("127.0.0.1", 0)) as frozen:
        addresses = [frozen.getsockname(), server.address]
        with Client.connect(addresses, "user", "SECRET", silent_s=0.2, timeout_s=8) as client:
            order = client.enter("ALDER", "BUY", 100, "25.10")
            assert isinstance(order.outcome(timeout=30), o.Accepted)


def test_closing_waits_for_a_burst_of_cancels():
    with FakeServer() as server, connect(server) as client:
        orders = [client.enter("ALDER", "BUY", 100, "25.10") for _ in range(1_001)]
        client.settle()
        client.cancel_all()
    assert {order.state for order in orders} == {OrderState.CANCELED}
