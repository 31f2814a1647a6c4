"""Waiting for an order's end, for everybody else's doings, and after a long silence."""

import asyncio
import resource
import subprocess
import sys

import pytest

from oms.client import connection
from oms.client.aio import AsyncClient
from oms.client.blocking import Client
from oms.client.errors import SessionClosed
from oms.client.orders import OrderState
from tests.support import fake_venue
from tests.support.fake_server import FakeServer
from tests.support.fake_venue import UNLUCKY_QTY

DESCRIPTORS = 1_100  # more than select(2) can watch


def connect(server: FakeServer) -> Client:
    return Client.connect([server.address], "user", "SECRET", timeout_s=5)


def test_wait_returns_how_the_order_ended() -> None:
    """Whatever the end is; an order that rests is no error."""
    with FakeServer() as server, connect(server) as client:
        order = client.enter("ALDER", "BUY", 100, "25.10")
        order.outcome(timeout=30)
        assert order.wait(timeout=0.1) is OrderState.LIVE
        with server.lock:
            server.venue.fill(order.urn, 60)
            server.venue.fill(order.urn, 40)
        assert order.wait(timeout=30) is OrderState.FILLED
        refused = client.enter("ALDER", "BUY", UNLUCKY_QTY, "25.10")
        assert refused.wait(timeout=30) is OrderState.REJECTED
        assert client.enter("ALDER", "BUY", 100, None).wait(timeout=30) is OrderState.CANCELED
        replaced = client.enter("ALDER", "BUY", 100, "25.10")
        client.replace(replaced, 50, "25.20")
        assert replaced.wait(timeout=30) is OrderState.REPLACED
        client.close()
        late = replaced.replaced_by
        assert late is not None
        assert late.state is OrderState.LIVE


def test_wait_is_the_same_with_asyncio() -> None:
    """Also for an order that is filled long after its answer, and for a closed client's."""

    async def story() -> None:
        async with await AsyncClient.connect([server.address], "user", "SECRET") as client:
            order = client.enter("ALDER", "BUY", 100, "25.10")
            await order.outcome(timeout=30)
            assert await order.wait(timeout=0.1) is OrderState.LIVE
            waiting = asyncio.create_task(order.wait())
            with server.lock:
                server.venue.fill(order.urn, 60)
            assert await order.wait(timeout=0.1) is OrderState.LIVE
            with server.lock:
                server.venue.fill(order.urn, 40)
            assert await waiting is OrderState.FILLED
            replaced = client.enter("ALDER", "BUY", 100, "25.10")
            client.replace(replaced, 50, "25.20")
            assert await replaced.wait(timeout=30) is OrderState.REPLACED
            server.is_deaf.set()
            lost = asyncio.create_task(client.enter("ALDER", "BUY", 100, "25.10").wait())
            await asyncio.sleep(0)
        assert await lost is OrderState.UNKNOWN

    with FakeServer() as server:
        asyncio.run(asyncio.wait_for(story(), 10))


def test_a_new_process_cancels_what_an_earlier_one_left() -> None:
    """After `settle` the orders are canceled."""
    with FakeServer() as server:
        with connect(server) as client:
            for qty in (100, 50):
                client.enter("ALDER", "BUY", qty, "25.10")
            client.settle()
        with connect(server) as client:
            assert [order.order_qty for order in client.open_orders()] == [100, 50]
            left = client.cancel_all()
            client.settle()
            assert [order.state for order in left] == [OrderState.CANCELED] * 2
            assert client.open_orders() == []


def test_a_new_asyncio_process_does_so_too() -> None:
    """The same verbs."""

    async def story() -> None:
        for expected in (0, 2):
            async with await AsyncClient.connect([server.address], "user", "SECRET") as client:
                assert len(client.open_orders()) == expected
                assert len(client.cancel_all()) == expected
                await client.settle()
                assert client.open_orders() == []
                for _ in range(2):
                    client.enter("ALDER", "BUY", 100, "25.10")
                await client.settle()

    with FakeServer() as server:
        asyncio.run(asyncio.wait_for(story(), 10))


def test_after_a_long_silence_the_first_order_is_todays(monkeypatch: pytest.MonkeyPatch) -> None:
    """A notebook that stood open over night: the venue has logged it out, and a new day begun.

    Written into the old connection, the order would belong to the day that is over.
    """
    with FakeServer() as server, connect(server) as client:
        server.drop()
        with server.lock:
            server.venue.stream.clear()
            monkeypatch.setattr(fake_venue, "SESSION", b"20261123")
        monkeypatch.setattr(connection, "SERVER_SILENT_NS", 0)
        order = client.enter("ALDER", "BUY", 100, "25.10")
        monkeypatch.undo()
        monkeypatch.setattr(fake_venue, "SESSION", b"20261123")
        order.outcome(timeout=30)
        assert server.venue.entered == [order.urn]


def test_a_closed_client_does_not_wait_for_an_answer() -> None:
    """None will come."""
    with FakeServer() as server, connect(server) as client:
        client.close()
        with pytest.raises(SessionClosed, match="the client was closed; connect again"):
            client.settle()


MANY_FILES = f"""
import os, resource, sys
from oms.client import Client
hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
resource.setrlimit(resource.RLIMIT_NOFILE, ({2 * DESCRIPTORS}, hard))
held = [os.open(os.devnull, os.O_RDONLY) for _ in range({DESCRIPTORS})]
with Client.connect([("127.0.0.1", int(sys.argv[1]))], "user", "SECRET", timeout_s=5) as client:
    print(client.enter("ALDER", "BUY", 100, "25.10").outcome(timeout=30).order.state.name)
"""


def test_a_process_with_many_files_has_a_client_too() -> None:
    """Its connection's descriptor is above 1,023."""
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    if hard != resource.RLIM_INFINITY and hard < 2 * DESCRIPTORS:
        pytest.skip(f"a process may open {hard} files only")
    with FakeServer() as server:
        run = subprocess.run(
            [sys.executable, "-c", MANY_FILES, str(server.address[1])],
            capture_output=True, text=True, timeout=30, check=False,
        )  # fmt: skip
    assert run.stdout == "LIVE\n", run.stderr
