"""The asyncio client over real sockets: waiting, events, lost connections."""

import asyncio
import socket
import time
from collections.abc import Coroutine

import pytest

from oms.client import orders as o
from oms.client import requesting, unacknowledged
from oms.client.aio import AsyncClient, AsyncOrder
from oms.client.errors import (
    ClientError,
    ConnectionLost,
    EventsOverrun,
    LoginRejected,
    OrderRejected,
    OrderStatusUnknown,
    SessionClosed,
)
from oms.client.orders import OrderState
from tests.support.fake_server import FakeServer
from tests.support.fake_venue import UNLUCKY_QTY


def run(coroutine: Coroutine[None, None, None]) -> None:
    asyncio.run(asyncio.wait_for(coroutine, 10))


async def connect(server: FakeServer) -> AsyncClient:
    return await AsyncClient.connect([server.address], "user", "SECRET", timeout_s=5)


def test_an_order_is_entered_waited_for_replaced_and_canceled() -> None:
    """The same verbs as the blocking client's."""

    async def story() -> None:
        async with await connect(server) as client:
            order = client.enter("ALDER", "BUY", 100, "25.10")
            assert isinstance(await order.outcome(timeout=30), o.Accepted)
            replacement = client.replace(order, 50, "25.20")
            assert isinstance(await replacement.outcome(timeout=30), o.Replaced)
            client.cancel(replacement)
            assert await client.query_account() == 3
            assert replacement.state is OrderState.CANCELED
            with pytest.raises(OrderRejected):
                await client.enter("ALDER", "SELL", UNLUCKY_QTY, None).outcome(timeout=30)

    with FakeServer() as server:
        run(story())


def test_events_come_in_order_and_end_when_the_client_is_closed() -> None:
    """`async for` gets them all, and ends."""

    async def story() -> None:
        client = await connect(server)
        kinds: list[str] = []

        async def listen() -> None:
            kinds.extend([type(event).__name__ async for event in client.events()])

        task = asyncio.create_task(listen())
        order = client.enter("ALDER", "BUY", 100, "25.10")
        await order.outcome(timeout=30)
        client.cancel(order)
        await client.query_account()
        await client.close()
        await task
        assert kinds == ["LoggedIn", "QueryAnswered", "Accepted", "Canceled", "QueryAnswered"]

    with FakeServer() as server:
        run(story())


def test_a_lost_connection_is_resumed_and_waiting_orders_get_their_answer() -> None:
    """A program that waits for an outcome gets it over the next connection."""

    async def story() -> None:
        async with await connect(server) as client:
            server.is_deaf.set()
            order = client.enter("ALDER", "BUY", 100, "25.10")
            with pytest.raises(OrderStatusUnknown):
                await order.outcome(timeout=0.05)
            waiting = asyncio.create_task(order.outcome(timeout=30))
            await asyncio.to_thread(server.drop)
            server.is_deaf.clear()
            assert isinstance(await waiting, o.Accepted)
            assert order.state is OrderState.LIVE

    with FakeServer() as server:
        run(story())


def test_closing_wakes_whoever_waits() -> None:
    """The order's state is unknown then, and a query fails."""

    async def story() -> None:
        client = await connect(server)
        server.is_deaf.set()
        order = client.enter("ALDER", "BUY", 100, "25.10")
        waiting = asyncio.create_task(order.outcome())
        query = asyncio.create_task(client.query_account())
        await asyncio.sleep(0)
        await client.close()
        with pytest.raises(OrderStatusUnknown):
            await waiting
        with pytest.raises(SessionClosed):
            await query

    with FakeServer() as server:
        run(story())


def test_a_fault_of_the_client_is_told_to_whoever_waits(monkeypatch: pytest.MonkeyPatch) -> None:
    """In place of a wait without end."""

    def broken(_: int) -> None:
        raise ZeroDivisionError

    async def story() -> None:
        client = await connect(server)
        monkeypatch.setattr(client.session, "tick", broken)
        with pytest.raises(ClientError, match="ZeroDivisionError"):
            async for _ in client.events():
                pass
        with pytest.raises(ClientError, match="ZeroDivisionError"):
            client.enter("ALDER", "BUY", 100, "25.10")

    with FakeServer() as server:
        run(story())


def test_a_wrong_password_is_refused_at_once() -> None:
    """Trying again would not help."""

    async def story() -> None:
        with pytest.raises(LoginRejected):
            await AsyncClient.connect([server.address], "user", "WRONG", timeout_s=5)

    with FakeServer() as server:
        run(story())


def test_without_reconnect_a_lost_connection_is_the_end() -> None:
    """For the reader of events, too."""

    async def story() -> None:
        client = await AsyncClient.connect(
            [server.address], "user", "SECRET", reconnect=False, timeout_s=5
        )
        await asyncio.to_thread(server.drop)
        with pytest.raises(ConnectionLost):
            async for _ in client.events():
                pass
        with pytest.raises(ConnectionLost):
            client.enter("ALDER", "BUY", 100, "25.10")
        await client.close()

    with FakeServer() as server:
        run(story())


def test_unread_events_are_bounded_and_their_loss_is_seen(monkeypatch: pytest.MonkeyPatch) -> None:
    """Events are dropped with an error, and a program that never reads them has no error."""
    monkeypatch.setattr(requesting, "CLIENT_EVENTS_MAX", 3)

    async def story() -> None:
        async with await connect(server) as client:
            for _ in range(4):
                await client.enter("ALDER", "BUY", 100, "25.10").outcome(timeout=30)
            with pytest.raises(EventsOverrun, match="3 unread events"):
                async for _ in client.events():
                    pass
            events = client.events()
            seen = [await anext(events) for _ in range(3)]
            assert [type(event).__name__ for event in seen] == ["Accepted"] * 3

    with FakeServer() as server:
        run(story())


def test_writing_into_a_lost_connection_is_quiet_and_repeated(
    caplog: pytest.LogCaptureFixture,
) -> None:
    """A burst is written before the event loop notices that the connection is gone."""

    def burst(client: AsyncClient) -> list[AsyncOrder]:
        server.drop()
        orders = []
        for _ in range(20):
            orders.append(client.enter("ALDER", "BUY", 100, "25.10"))
            time.sleep(0.001)  # the kernel, not the loop, is to notice
        return orders

    async def story() -> None:
        async with await connect(server) as client:
            for order in burst(client):
                await order.outcome(timeout=30)

    with FakeServer() as server:
        run(story())
        assert server.venue.entered == list(range(1, 21))
    assert not caplog.records


def test_a_gateway_that_says_nothing_is_left_for_the_next_address() -> None:
    """The kernel still takes connections for a frozen process: only its silence shows it."""

    async def story() -> None:
        addresses = [frozen.getsockname(), server.address]
        client = await AsyncClient.connect(addresses, "user", "SECRET", silent_s=0.2, timeout_s=8)
        async with client:
            order = client.enter("ALDER", "BUY", 100, "25.10")
            assert isinstance(await order.outcome(timeout=30), o.Accepted)

    with FakeServer() as server, socket.create_server(("127.0.0.1", 0)) as frozen:
        run(story())


@pytest.mark.parametrize("is_answered", [True, False])
def test_closing_waits_for_a_burst_of_cancels(monkeypatch, is_answered):
    async def story():
        client = await connect(server)
        orders = [client.enter("ALDER", "BUY", 100, "25.10") for _ in range(1_001)]
        await client.settle()
        if is_answered:
            client.cancel_all()
            await client.close()
            assert {order.state for order in orders} == {OrderState.CANCELED}
            return
        monkeypatch.setattr(unacknowledged, "_CLOSE_WAIT_S", 0)
        server.is_deaf.set()
        client.cancel_all()
        with pytest.raises(ConnectionLost, match="no response to the cancels"):
            await client.close()
        with pytest.raises(SessionClosed):
            client.cancel_all()

    with FakeServer() as server:
        run(story())
