"""A gateway, or a relay before it, that sends no debug packet to mark where the past ends.

The client finds out by itself which answer to an Account Query is its own.
"""

import asyncio
import random

import pytest

from oms.client.aio import AsyncClient
from oms.client.blocking import Client
from oms.client.orders import Order, OrderState
from oms.wire import ouch_messages as m
from oms.wire import soupbin
from tests.support import fake_server
from tests.support.fake_server import FakeServer
from tests.support.fake_venue import FakeDoor, FakeVenue
from tests.support.seeds import seed_of_this_run
from tests.unit.client.session_rig import Rig


class QuietDoor(FakeDoor):
    """Drops its debug packets."""

    def _login(self, request: soupbin.LoginRequest) -> None:
        super()._login(request)
        self._out = [packet for packet in self._out if packet[2] != soupbin.DEBUG]


class QuietRig(Rig):
    """With such a door."""

    make_door = QuietDoor


def busy_venue() -> FakeVenue:
    """Others have used the login today, and asked for their numbers."""
    venue = FakeVenue()
    venue.write(m.SystemEvent(1, ord("S")))
    venue.process(m.AccountQueryRequest())
    for urn in range(1, 6):
        venue.process(m.EnterOrder(urn, m.SIDE_BUY, 100, b"ALDER", 251_000))
        venue.process(m.AccountQueryRequest())
    venue.process(m.EnterOrder(6, m.SIDE_BUY, 100, b"ALDER", 251_000))
    return venue


def test_an_older_answer_is_not_taken_for_the_own_one() -> None:
    """Its number is used: the order would be passed over in silence."""
    rig = QuietRig(busy_venue())
    rig.connect()
    assert len(rig.session.open_orders()) == 6
    order = rig.enter()
    rig.exchange()
    assert (order.urn, order.state) == (7, OrderState.LIVE)
    rig.lose()
    rig.venue.process(m.AccountQueryRequest())
    rig.venue.process(m.EnterOrder(8, m.SIDE_BUY, 100, b"ALDER", 251_000))
    rig.connect()
    order = rig.enter()
    rig.exchange()
    assert (order.urn, order.state) == (9, OrderState.LIVE)


def test_who_wants_nothing_of_the_past_logs_in_once() -> None:
    """The answer to that login has the number where the past ends."""
    rig = QuietRig(busy_venue(), from_seq=0)
    rig.new_connection()
    assert rig.kinds() == ["LoggedIn", "QueryAnswered"]
    assert rig.enter().urn == 7


def test_connections_lost_anywhere_lose_and_double_nothing() -> None:
    """As with a gateway that marks where the past ends."""
    seed = int(seed_of_this_run())
    draw = random.Random(seed)
    rig = QuietRig(busy_venue())
    rig.connect()
    orders: list[Order] = []
    for _ in range(200):
        orders.append(rig.enter())
        if draw.random() < 0.3:
            rig.session.query()
        if draw.random() < 0.5:
            out = rig.session.take(0)
            rig.door.receive(out[: draw.randint(0, len(out))])
            rig.lose()
            rig.connect()
        else:
            rig.exchange()
    rig.lose()
    rig.connect()
    assert [order.state for order in orders] == [OrderState.LIVE] * 200, f"seed {seed}"
    assert rig.venue.entered == list(range(1, 207)), f"seed {seed}"


@pytest.fixture
def server(monkeypatch: pytest.MonkeyPatch) -> FakeServer:
    """A busy venue behind such doors."""
    monkeypatch.setattr(fake_server, "FakeDoor", QuietDoor)
    server = FakeServer()
    server.venue = busy_venue()
    return server


def test_both_clients_find_out(server: FakeServer) -> None:
    """Over real sockets."""

    async def story() -> None:
        async with await AsyncClient.connect([server.address], "user", "SECRET") as client:
            order = client.enter("ALDER", "BUY", 100, "25.10")
            await order.outcome(timeout=30)
            assert order.urn == 8

    with server:
        with Client.connect([server.address], "user", "SECRET", timeout_s=5) as client:
            order = client.enter("ALDER", "BUY", 100, "25.10")
            order.outcome(timeout=30)
            assert order.urn == 7
        asyncio.run(asyncio.wait_for(story(), 10))
