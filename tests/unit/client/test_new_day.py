"""The trading day changes under a client that stays: it goes on, and nothing is made up."""

import asyncio
from collections.abc import Callable

import pytest

from oms.client import orders as o
from oms.client.aio import AsyncClient
from oms.client.blocking import Client
from oms.client.errors import LoginRejected, OrderRejected, OrderStatusUnknown, SessionClosed
from oms.client.orders import OrderState
from oms.client.session import SessionState
from oms.client.terms import Terms
from oms.wire import ouch_messages as m
from oms.wire import soupbin
from tests.support import fake_venue
from tests.support.fake_server import FakeServer
from tests.unit.client.session_rig import Rig

TOMORROW = b"20261123"
Change = Callable[[], None]


@pytest.fixture
def rig() -> Rig:
    """A session that is live."""
    rig = Rig()
    rig.venue.write(m.SystemEvent(1, ord("S")))
    rig.connect()
    rig.events.clear()
    return rig


@pytest.fixture
def tomorrow(monkeypatch: pytest.MonkeyPatch) -> Change:
    """Call it when the day changes: the venue's session has another name from then on."""
    return lambda: monkeypatch.setattr(fake_venue, "SESSION", TOMORROW)


def test_the_session_goes_on_into_the_new_day(rig: Rig, tomorrow: Change) -> None:
    """With a blank session and message 1; events say so, and orders are entered as ever."""
    yesterday = rig.enter()
    rig.exchange()
    rig.session.cancel(yesterday)
    rig.exchange()
    rig.begin_day()
    assert rig.session.state is SessionState.DOWN
    tomorrow()
    rig.events.clear()
    rig.connect()
    assert (rig.door.logins[-1].session, rig.door.logins[-1].sequence) == (b"", 1)
    assert rig.kinds() == ["DayBegan", "SystemEvent", "LoggedIn", "QueryAnswered"]
    assert rig.events[0] == o.DayBegan(seq=0, timestamp_ns=0, session="20261123")
    assert rig.events[1].seq == 1
    today = rig.enter()
    rig.exchange()
    assert today.state is OrderState.LIVE
    rig.lose()
    rig.connect()
    assert rig.door.logins[-1].session == TOMORROW


def test_what_the_old_day_did_not_take_is_certainly_no_order(rig: Rig, tomorrow: Change) -> None:
    """The old day's last word was read, so its silence is an answer. It is not entered again."""
    order = rig.enter()
    rig.session.take(0)
    rig.begin_day()
    tomorrow()
    assert order.state is OrderState.PENDING, "it may still have slipped into the new day"
    rig.connect()
    assert rig.venue.entered == []
    with pytest.raises(OrderRejected, match="day ended before the venue accepted the order"):
        order.result()


def test_an_order_that_slipped_into_the_new_day_is_found_there(rig: Rig, tomorrow: Change) -> None:
    """Under way at midnight, it is the new day's order."""
    order = rig.enter()
    packet = rig.session.take(0)
    rig.begin_day()
    tomorrow()
    fake_venue.FakeDoor(rig.venue).receive(packet)
    rig.connect()
    assert (order.state, rig.venue.entered) == (OrderState.LIVE, [order.urn])


def test_who_was_away_at_the_days_end_is_told_that_the_rest_is_unknown(
    rig: Rig, tomorrow: Change
) -> None:
    """Executed or expired: the client cannot read the old stream any more, and does not guess."""
    live, kept = rig.enter(), rig.session.enter(
        "ALDER", "BUY", 5, "25.10", terms=Terms(lives_s=80_000)
    )  # fmt: skip
    rig.exchange()
    waiting = rig.enter()
    heir = rig.session.replace(live, 50, "25.20", now_ns=0)
    rig.session.cancel(kept)
    rig.session.take(0)
    rig.begin_day(tells_end=False)
    tomorrow()
    rig.session.connected(0)
    rig.exchange()
    assert rig.session.state is SessionState.DOWN, "the old session's login is refused"
    rig.connect()
    for order in (live, waiting, heir):
        assert order.state is OrderState.UNKNOWN
    for order in (waiting, heir):
        with pytest.raises(OrderStatusUnknown, match="day ended while the client was disconnected"):
            order.result()
    unresolved = [event.order for event in rig.events if isinstance(event, o.Unresolved)]
    assert sorted(order.urn for order in unresolved) == [live.urn, kept.urn, waiting.urn, heir.urn]
    assert kept.state is OrderState.UNKNOWN, "this gateway lists no open orders"
    assert rig.session.open_orders() == []
    assert m.CancelRequest(kept.urn) in rig.door.received, "and its cancel is still wanted"


def test_orders_of_the_gap_between_two_days_are_the_new_days(rig: Rig, tomorrow: Change) -> None:
    """A program that trades on through midnight needs no code for it."""
    rig.enter()
    rig.exchange()
    rig.begin_day()
    order = rig.enter()
    tomorrow()
    rig.connect()
    assert order.state is OrderState.LIVE
    assert rig.venue.entered[-1] == order.urn


def test_a_number_that_comes_again_is_another_order(rig: Rig, tomorrow: Change) -> None:
    """An order that outlives its day keeps its number; today another client uses that, too."""
    kept = rig.session.enter("ALDER", "BUY", 5, "25.10", terms=Terms(lives_s=80_000))
    rig.exchange()
    rig.begin_day()
    tomorrow()
    for _ in range(9):  # order ids go on
        next(rig.venue._order_ids)
    rig.venue.process(m.EnterOrder(kept.urn, m.SIDE_SELL, 7, b"CEDAR", 5))
    rig.connect()
    assert (kept.symbol, kept.order_qty) == ("ALDER", 5)
    assert [order.symbol for order in rig.session.open_orders()] == ["CEDAR"]


def test_a_process_of_the_new_day_can_cancel_an_older_order(rig: Rig) -> None:
    """It knows only the order's number, so after a reduction it does not know what is left."""
    rig.venue.process(m.EnterOrder(7, m.SIDE_SELL, 100, b"CEDAR", 251_000))
    rig.venue.process(m.EnterOrder(8, m.SIDE_SELL, 100, b"CEDAR", 251_000))
    del rig.venue.stream[1:]
    rig.venue.write(m.Restated(1, 7, ord("R"), b""))
    rig.venue.write(m.Restated(1, 8, ord("R"), b""))
    today = Rig(rig.venue)
    today.connect()
    reduced, canceled = today.session.open_orders()
    today.session.cancel(reduced, 60)
    today.session.cancel(canceled)
    today.exchange()
    assert (reduced.state, canceled.state) == (OrderState.LIVE, OrderState.CANCELED)
    assert today.session.cancel_all() == [reduced]
    today.exchange()
    assert reduced.state is OrderState.CANCELED
    assert today.session.open_orders() == []


def test_an_order_without_a_number_is_told_but_not_kept(rig: Rig) -> None:
    """It is of an earlier day, and its number was given to another one: it cannot be canceled."""
    rig.venue.write(m.Executed(1, 0, 40, 251_000, ord("A"), 9))
    rig.venue.write(m.Canceled(1, 0, 60, ord("T")))
    rig.exchange()
    executed, canceled = rig.events
    assert isinstance(executed, o.Executed)
    assert isinstance(canceled, o.Canceled)
    assert (executed.order.urn, executed.last_qty, canceled.qty) == (0, 40, 60)
    assert rig.session.open_orders() == []


def test_a_venue_that_lacks_messages_is_not_taken_for_a_new_day(rig: Rig) -> None:
    """The venue refuses the login in the same way; the name of the session shows which it is."""
    rig.enter()
    rig.exchange()
    rig.lose()
    rig.venue.stream.clear()
    rig.session.connected(0)
    rig.exchange()
    rig.lose()
    rig.session.connected(0)
    with pytest.raises(LoginRejected, match="session not available"):
        rig.exchange()


def roll(server: FakeServer, tomorrow: Change) -> None:
    """The venue's day changes while clients are connected."""
    with server.lock:
        server.venue.write(m.SystemEvent(1, ord("E")))
        server.venue.last_urn = 0
        server.venue.open.clear()
        for door in server._doors.values():
            door._out.append(door.pull() + soupbin.END_OF_SESSION_PACKET)
            door._next = 0
        server.venue.stream.clear()
        server.venue.write(m.SystemEvent(2, ord("S")))
        tomorrow()


def test_the_blocking_client_trades_on(tomorrow: Change) -> None:
    """From the user's side: nothing to do."""
    with (
        FakeServer() as server,
        Client.connect([server.address], "user", "SECRET", timeout_s=5) as client,
    ):
        client.enter("ALDER", "BUY", 100, "25.10").outcome(timeout=30)
        roll(server, tomorrow)
        kinds: list[str] = []
        while "DayBegan" not in kinds or kinds[-1] != "QueryAnswered":
            kinds.append(type(client.poll(timeout=5)).__name__)
        assert kinds[3:] == [
            "SystemEvent", "Disconnected", "DayBegan", "SystemEvent", "LoggedIn", "QueryAnswered",
        ]  # fmt: skip
        client.enter("ALDER", "BUY", 100, "25.10").outcome(timeout=30)


def test_the_asyncio_client_trades_on(tomorrow: Change) -> None:
    """The same."""

    async def story() -> None:
        async with await AsyncClient.connect([server.address], "user", "SECRET") as client:
            await client.enter("ALDER", "BUY", 100, "25.10").outcome(timeout=30)
            await asyncio.to_thread(roll, server, tomorrow)
            async for event in client.events():
                if isinstance(event, o.DayBegan):
                    break
            await client.enter("ALDER", "BUY", 100, "25.10").outcome(timeout=30)

    with FakeServer() as server:
        asyncio.run(asyncio.wait_for(story(), 10))


def test_without_reconnect_the_days_end_is_the_end(tomorrow: Change) -> None:
    """With `reconnect=False` the client stays logged out, and the error has the reason."""
    with (
        FakeServer() as server,
        Client.connect(
            [server.address], "user", "SECRET", timeout_s=5, reconnect=False
        ) as client,
    ):  # fmt: skip
        roll(server, tomorrow)
        assert list(client.events(timeout=5))[-1].code == "E"  # type: ignore[union-attr]
        with pytest.raises(SessionClosed, match="the trading day has ended; connect again"):
            client.enter("ALDER", "BUY", 100, "25.10")
