"""Two clients on one login: neither hears of the other's order, and one of them gives way."""

import asyncio
import socket

import pytest

from oms.client import orders as o
from oms.client.aio import AsyncClient
from oms.client.blocking import Client
from oms.client.errors import ClientError, LoginShared, OrderRejected
from oms.client.orders import Order, OrderState
from oms.client.retrying import SOON_NS, Retrying
from oms.client.terms import Terms
from oms.wire import ouch_messages as m
from tests.support.fake_server import FakeServer
from tests.support.fake_venue import UNLUCKY_QTY, FakeVenue
from tests.unit.client.session_rig import Rig


class OneSessionServer(FakeServer):
    """As the venue: a second login takes the session over, and the old connection is closed."""

    def _serve(self, connection: socket.socket) -> None:
        super()._serve(connection)
        door = self._doors.get(connection)
        if door is None or not door.logins or getattr(door, "has_taken", False):
            return
        door.has_taken = True  # type: ignore[attr-defined]
        for other, its_door in list(self._doors.items()):
            if other is not connection and its_door.logins:
                self._close(other)


@pytest.fixture
def rig() -> Rig:
    """A session that is live."""
    rig = Rig()
    rig.connect()
    rig.events.clear()
    return rig


OTHERS = {
    "another symbol": m.EnterOrder(1, m.SIDE_BUY, 100, b"CEDAR", 251_000),
    "another side": m.EnterOrder(1, m.SIDE_SELL, 100, b"ALDER", 251_000),
    "another quantity": m.EnterOrder(1, m.SIDE_BUY, 70, b"ALDER", 251_000),
    "another price": m.EnterOrder(1, m.SIDE_BUY, 100, b"ALDER", 251_100),
    "no limit": m.EnterOrder(1, m.SIDE_BUY, 100, b"ALDER", m.PRICE_MARKET),
    "another time": m.EnterOrder(1, m.SIDE_BUY, 100, b"ALDER", 251_000, time_in_force=m.TIF_IOC),
    "another id": m.EnterOrder(1, m.SIDE_BUY, 100, b"ALDER", 251_000, cl_ord_id=b"other"),
    "another account": m.EnterOrder(
        1, m.SIDE_BUY, 100, b"ALDER", 251_000, appendage=b"\x05\x02R01 "
    ),
    "refused": m.EnterOrder(1, m.SIDE_BUY, UNLUCKY_QTY, b"ALDER", 251_000, cl_ord_id=b"other"),
}


@pytest.mark.parametrize("other", OTHERS.values(), ids=OTHERS)
def test_an_acceptance_of_something_else_is_not_adopted(rig: Rig, other: m.EnterOrder) -> None:
    """The venue takes the first order with a number and passes over the second in silence."""
    mine = rig.enter()
    rig.session.take(0)
    rig.lose()
    rig.venue.process(other)
    rig.connect()
    assert (mine.state, mine.symbol, mine.order_qty) == (OrderState.IGNORED, "ALDER", 100)
    with pytest.raises(OrderRejected, match="has already used this order's UserRefNum"):
        mine.result()
    found = [event.order for event in rig.events if isinstance(event, o.Accepted | o.Rejected)]
    assert [order is mine for order in found] == [False]
    assert rig.enter().urn == 2


def test_a_replacement_is_not_taken_for_another_clients_order(rig: Rig) -> None:
    """Nor for a replacement of something else."""
    first, second = rig.enter(), rig.enter()
    rig.exchange()
    wanted = rig.session.replace(first, 50, "25.20", now_ns=0)
    rig.session.take(0)
    rig.lose()
    rig.venue.process(m.ReplaceRequest(second.urn, 3, 50, 252_000))
    rig.connect()
    assert (wanted.state, first.state) == (OrderState.IGNORED, OrderState.LIVE)
    assert second.state is OrderState.REPLACED


SENT = {
    "limit": {"price": "25.10"},
    "market": {"price": None},
    "fill or kill": {"price": "25.10", "tif": "FOK"},
    "account and id": {"price": "25.10", "firm": "R1", "cl_ord_id": "mine "},
    "good till time": {"price": "25.10", "terms": Terms(lives_s=9)},
    "iceberg": {"price": "25.10", "terms": Terms(display_qty=10, is_post_only=True)},
    "stop": {"price": None, "terms": Terms(stop_price="26.00")},
    "peg": {"price": "25.10", "terms": Terms(peg="midpoint")},
}


@pytest.mark.parametrize("sent", SENT.values(), ids=SENT)
def test_what_was_sent_is_known_again(rig: Rig, sent: dict[str, object]) -> None:
    """Also after a lost connection: the client must not take its own order for another's."""
    order = rig.session.enter("ALDER", "SELL", 100, **sent)  # type: ignore[arg-type]
    rig.door.receive(rig.session.take(0))
    rig.lose()
    rig.connect()
    assert isinstance(order.result(), o.Accepted)


def poll_for_ever(*clients: Client) -> None:
    """Each reads as soon as it can."""
    while True:
        for client in clients:
            client.poll(0.01)


def test_one_of_two_clients_gives_way() -> None:
    """It raises `LoginShared`, and the other one trades on."""
    with (
        OneSessionServer() as server,
        Client.connect([server.address], "user", "SECRET", timeout_s=5) as one,
        Client.connect([server.address], "user", "SECRET", timeout_s=5) as two,
    ):
        with pytest.raises(LoginShared, match="another client is logged in as user"):
            poll_for_ever(one, two)
        with pytest.raises(LoginShared):
            one.enter("ALDER", "BUY", 100, "25.10")
        assert isinstance(two.enter("ALDER", "BUY", 100, "25.10").outcome(timeout=30), o.Accepted)


def test_one_of_two_asyncio_clients_gives_way() -> None:
    """As with blocking clients; a task that waits for events gets the error."""

    async def fate(client: AsyncClient) -> str:
        try:
            async for _ in client.events():
                pass
        except ClientError as error:
            return type(error).__name__
        return ""

    async def story() -> None:
        clients = [
            await AsyncClient.connect([server.address], "user", "SECRET", timeout_s=5)
            for _ in range(2)
        ]
        fates = [asyncio.create_task(fate(client)) for client in clients]
        done, waiting = await asyncio.wait(fates, return_when=asyncio.FIRST_COMPLETED)
        assert [task.result() for task in done] == ["LoginShared"]
        assert len(waiting) == 1
        survivor = clients[fates.index(waiting.pop())]
        await survivor.enter("ALDER", "BUY", 100, "25.10").outcome(timeout=30)
        for client in clients:
            await client.close()

    with OneSessionServer() as server:
        asyncio.run(asyncio.wait_for(story(), 20))


def test_a_script_that_used_the_login_meanwhile_does_no_harm(rig: Rig) -> None:
    """It came and went. Only a client that soon loses its connection again gives way."""
    rig.lose()
    rig.venue.process(m.AccountQueryRequest())
    rig.connect()
    assert rig.session.queries.is_taken_over
    rig.lose()
    rig.connect()
    assert not rig.session.queries.is_taken_over


def test_only_who_is_thrown_out_again_and_again_gives_way() -> None:
    """One visitor now and then, and connections lost for other reasons, are no cause."""
    for lives_ns, gives_way in (
        ((9, 9), False),
        ((9, 9, 9), True),
        ((9, SOON_NS, 9), False),
        ((9, SOON_NS, 9, 9), True),
    ):
        retrying = Retrying(1)
        retrying.went_live(1, is_taken_over=False)
        for live_ns in lives_ns:
            assert not retrying.is_thrown_out
            retrying.lost(1 + live_ns)
            retrying.went_live(1, is_taken_over=True)
        assert retrying.is_thrown_out is gives_way, lives_ns


def test_own_questions_of_a_lost_connection_are_nobody_elses(rig: Rig) -> None:
    """Their answers stand in the past, too."""
    for _ in range(3):
        rig.session.query()
        rig.door.receive(rig.session.take(0))
        rig.lose()
        rig.connect()
        assert not rig.session.queries.is_taken_over
    assert isinstance(rig.enter(), Order)


def test_a_replacement_of_an_order_of_an_earlier_day_is_known_again(rig: Rig) -> None:
    """The new day's stream has only the number of such an order, not its symbol and side."""
    rig.venue.process(m.EnterOrder(7, m.SIDE_SELL, 100, b"CEDAR", 251_000))
    rig.venue.stream.pop()
    rig.venue.write(m.Restated(1, 7, ord("R"), b""))
    rig.exchange()
    (found,) = rig.session.open_orders()
    assert found.symbol == ""
    rig.lose()
    rig.connect()
    heir = rig.session.replace(found, 50, "25.20", now_ns=0)
    rig.exchange()
    assert (heir.state, heir.symbol, heir.side.name) == (OrderState.LIVE, "CEDAR", "SELL")


def test_a_replacement_is_known_again_where_executions_were_not_read() -> None:
    """A client that reads from the middle of the day knows less of an order than the venue."""
    venue = FakeVenue()
    venue.process(m.EnterOrder(1, m.SIDE_BUY, 100, b"ALDER", 251_000))
    venue.fill(1, 30)
    venue.process(m.ReplaceRequest(1, 2, 100, 252_000))
    rig = Rig(venue, from_seq=3)
    rig.connect()
    found = rig.session.open_orders()[-1]
    heir = rig.session.replace(found, 90, "25.30", now_ns=0)
    rig.exchange()
    assert (heir.state, heir.leaves_qty) == (OrderState.LIVE, 60)
