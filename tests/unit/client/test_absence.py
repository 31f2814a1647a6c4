"""A Python client that was away for one or more nights agrees with the venue, or says UNKNOWN."""

from collections.abc import Iterator
from contextlib import contextmanager

import pytest

from oms.client import Executed, LoggedIn, OrderState, Terms, Unresolved
from oms.lab import Market
from oms.lab.wire import Wire
from oms.wire import ouch, soupbin
from oms.wire import ouch_messages as m

MONTH_S = 30 * 86_400
LASTING = Terms(lives_s=MONTH_S)
FIRST_DAY = b"20260105"


class Desk:
    """A market with the client AWAY, whose orders OTHER fills."""

    def __init__(self, *, cancel_on_disconnect: bool = False) -> None:
        self.market = Market()
        self.admin = admin = self.market.administrator
        admin.add_instrument("NEW", reference_price="100", price_collar_bps=0, phase="CONTINUOUS")
        funds = {"cash": "9000000", "shares": {"NEW": 90_000}}
        admin.add_trader("AWAY", **funds, cancel_on_disconnect=cancel_on_disconnect)
        admin.add_trader("OTHER", account="OTHR", **funds)
        self.client = self.market.client("AWAY")
        self._day = 5

    def bid(self, price: str, terms: Terms = LASTING):
        return self.client.enter("NEW", "BUY", 100, price, terms=terms).outcome().order

    def sell(self, qty: int) -> None:
        with self.market.client("OTHER") as other:
            assert other.enter("NEW", "SELL", qty, "1.00").wait(1) is OrderState.FILLED

    def disconnect(self) -> None:
        self.client._line.cut()

    @contextmanager
    def night(self, days: int = 1) -> Iterator[None]:
        self.admin.end_day()
        yield
        self._day += days
        self.admin.start_day(date=f"2026-01-{self._day:02}")
        self.admin.set_phase("all", "CONTINUOUS")

    def next_day(self, days: int = 1) -> None:
        with self.night(days):
            pass

    def come_back(self) -> list:
        self.client.settle()
        return list(self.client.events(timeout=0))

    def read(self, session: bytes, sequence: int, then: bytes = b"") -> list[bytes]:
        """The frames that a raw login receives, without Debug packets."""
        wire = self.market.connect(("", 0), has_others=False)
        request = soupbin.LoginRequest(b"AWAY", b"", session, sequence)
        wire.send(soupbin.login_request(request) + then)
        wire.wait(0.1, wants_room=False)
        frames = soupbin.FrameSplitter().feed(wire.receive())
        wire.close()
        return [frame for frame in frames if frame[0] != soupbin.DEBUG]


def has_gap(events: list) -> bool:
    return [one for one in events if isinstance(one, LoggedIn)][-1].has_gap


@pytest.mark.parametrize("days", [1, 3])
def test_the_rest_of_the_previous_day_is_read(days: int) -> None:
    desk = Desk()
    filled, split, expired = desk.bid("99"), desk.bid("90"), desk.bid("80", Terms())
    desk.disconnect()
    desk.sell(100)
    with desk.night(days):
        desk.admin.split("NEW", "2:1")
    desk.sell(150)
    events = desk.come_back()
    assert [one.last_qty for one in events if isinstance(one, Executed)] == [100, 150]
    assert (filled.state, expired.state) == (OrderState.FILLED, OrderState.CANCELED)
    assert (desk.client.open_orders(), split.leaves_qty, split.price) == ([split], 50, 450_000)
    assert not has_gap(events)


@pytest.mark.parametrize("cause", ["two nights", "a skipped day", "no node has the day"])
def test_after_a_gap_each_order_is_current_or_unknown(cause: str, monkeypatch) -> None:
    desk = Desk()
    filled, split = desk.bid("99"), desk.bid("90")
    stop = desk.client.enter("NEW", "SELL", 10, None, terms=Terms(stop_price="60", lives_s=MONTH_S))
    stop.outcome()
    if cause != "a skipped day":  # Otherwise, End of Session waits in the client's socket.
        desk.disconnect()
    if cause == "no node has the day":
        monkeypatch.setattr(
            "oms.venue.node.events.event_index.EventIndex.previous_session", lambda *_: None
        )
    else:
        desk.next_day()
    desk.sell(100)
    with desk.night():
        desk.admin.split("NEW", "2:1")
    desk.sell(150)
    events = desk.come_back()
    assert has_gap(events)
    assert [one.order for one in events if isinstance(one, Unresolved)] == [filled]
    assert filled.state is OrderState.UNKNOWN
    assert desk.client.open_orders() == [split, stop]
    assert (split.order_qty, split.cum_qty, split.leaves_qty, split.price) == (
        200,
        150,
        50,
        450_000,
    )
    assert (stop.leaves_qty, stop.terms.stop_price) == (20, 300_000)
    desk.client.cancel_all()
    desk.come_back()
    assert desk.client.open_orders() == list(desk.admin.orders("AWAY").orders) == []


@pytest.mark.parametrize(("nights", "state"), [(1, OrderState.LIVE), (2, OrderState.UNKNOWN)])
def test_an_order_whose_acceptance_was_lost_is_not_entered_again(nights, state) -> None:
    desk = Desk()
    wire: Wire = desk.client._line
    order = desk.client.enter("NEW", "BUY", 100, "90", terms=LASTING)
    wire.wait(1, wants_room=False)
    desk.disconnect()
    for _ in range(nights):
        desk.next_day()
    desk.come_back()
    assert order.state is state
    (at_venue,) = desk.admin.orders("AWAY").orders
    assert [one.order_id for one in desk.client.open_orders()] == [int(at_venue.order_id)]


@pytest.mark.parametrize("filled", [40, 100])
def test_a_fill_of_such_an_order_does_not_make_the_client_send_it_again(filled: int) -> None:
    desk = Desk()
    desk.client.enter("NEW", "BUY", 100, "99", terms=Terms(lives_s=MONTH_S, is_hidden=True))
    desk.client._line.wait(1, wants_room=False)
    desk.disconnect()
    desk.next_day()
    desk.next_day()
    desk.sell(filled)
    desk.come_back()
    expected = [60] if filled == 40 else []
    assert [int(one.leaves_qty) for one in desk.admin.orders("AWAY").orders] == expected
    assert [one.leaves_qty for one in desk.client.open_orders()] == expected


def test_a_login_by_name_repeats_the_stream_exactly_and_enters_nothing() -> None:
    desk = Desk()
    for _ in range(700):
        desk.client.enter("NEW", "BUY", 1, "90")
    desk.come_back()
    desk.client.close()
    with desk.night():
        _, *stream = desk.read(FIRST_DAY, 1)
    assert len(stream) > 1_400
    order = soupbin.unsequenced(ouch.encode(m.EnterOrder(9_000, ord("B"), 1, b"NEW", 900_000)))
    following = len(stream) + 1
    for asked, first in (1, 1), (9, 9), (following, following), (0, following):
        accepted = soupbin.login_accepted(FIRST_DAY, first)[2:]
        assert desk.read(FIRST_DAY, asked, order) == [accepted, *stream[first - 1 :], b"Z"]
    assert not desk.admin.orders("AWAY").orders
    assert desk.read(FIRST_DAY, following + 1) == desk.read(b"20260104", 1) == [b"JS"]
    desk.next_day()
    assert desk.read(FIRST_DAY, 1) == [b"JS"]


def test_reading_the_previous_day_leaves_the_current_login_alone() -> None:
    desk = Desk(cancel_on_disconnect=True)
    desk.next_day()
    desk.come_back()
    order = desk.bid("90")
    assert desk.read(FIRST_DAY, 1)[-1] == b"Z"
    desk.client.sleep(20)
    assert not any(isinstance(one, LoggedIn) for one in desk.come_back())
    assert order.state is OrderState.LIVE


@pytest.mark.parametrize(("away_s", "state"), [(14, OrderState.LIVE), (16, OrderState.CANCELED)])
def test_the_daily_logout_cancels_only_after_the_heartbeat_timeout(away_s, state) -> None:
    desk = Desk(cancel_on_disconnect=True)
    order = desk.bid("90")
    desk.next_day()
    assert desk.read(FIRST_DAY, 1)[-1] == b"Z"
    assert desk.read(b"", 999) == [b"JS"]
    desk.market._venue.wait(away_s * 1_000_000_000)
    desk.come_back()
    desk.client.sleep(20)
    assert order.state is state
