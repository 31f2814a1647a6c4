"""What people hand to a client: numbers of pandas and numpy, words in any case, addresses as they
are printed. It is taken as it was meant, or the refusal names it and what would do.
"""

import asyncio
from decimal import Decimal

import numpy as np
import pytest

from oms import client
from oms.client.addresses import read_addresses
from oms.client.aio import AsyncClient
from oms.client.blocking import Client
from oms.client.errors import ConnectionLost, OrderRejected
from oms.client.orders import Order
from oms.client.prices import PriceUnits
from oms.client.terms import Terms
from oms.wire import ouch
from oms.wire import ouch_messages as m
from oms.wire.appendage import Tag, parse_appendage
from tests.support.fake_server import FakeServer
from tests.unit.client.session_rig import Rig

PACKET_HEADER = 3


@pytest.fixture
def rig() -> Rig:
    """A session that is live."""
    rig = Rig()
    rig.connect()
    return rig


def sent(rig: Rig) -> m.EnterOrder:
    """The one order that was written."""
    message = ouch.decode_inbound(rig.session.take(0), PACKET_HEADER)
    assert isinstance(message, m.EnterOrder)
    return message


@pytest.mark.parametrize(
    ("price", "units"),
    [
        (PriceUnits(np.int64(900_000)), 900_000),
        (np.float64(90.5), 905_000),
        (Decimal("90.5"), 905_000),
        (" 90.50 ", 905_000),
    ],
)
def test_a_price_is_taken_in_any_type_that_states_its_unit(rig, price, units):
    rig.session.enter("ALDER", "BUY", 10, price)
    assert sent(rig).price == units


@pytest.mark.parametrize("qty", [10, "10", 10.0, np.int64(10), np.float64(10), Decimal(10)])
def test_a_whole_quantity_is_taken_in_any_type(rig, qty):
    """pandas makes a column of floats as soon as one row has a gap."""
    order = rig.session.enter("ALDER", "BUY", qty, "90.00")
    assert sent(rig).qty == 10
    assert type(order.order_qty) is type(order.leaves_qty) is int
    rig.exchange()
    rig.session.replace(order, qty, "90.00", now_ns=0)
    rig.session.cancel(order, qty)


@pytest.mark.parametrize("qty", [1.5, -5, "-5", float("nan"), float("inf"), 1 << 32, None])
def test_another_quantity_is_refused_in_words(rig, qty):
    """For a new order, a replace and a cancel alike; nothing is sent."""
    resting = rig.enter()
    rig.exchange()
    for ask in (
        lambda: rig.session.enter("ALDER", "BUY", qty, "90.00"),
        lambda: rig.session.replace(resting, qty, "90.00", now_ns=0),
        lambda: rig.session.cancel(resting, qty),
    ):
        with pytest.raises(ValueError, match=r"qty must be (an integer from )?0 to"):
            ask()
    assert rig.session.take(0) == b""
    assert rig.session.open_orders() == [resting]


@pytest.mark.parametrize(
    ("asked", "words"),
    [
        ({"price": "-1"}, "'-1' is not a valid price"),
        ({"price": "1e30"}, "is not a valid price"),
        ({"price": "270,00"}, "'270,00' is not a decimal number"),
        ({"symbol": "AVERYLONGNAME"}, "symbol must be at most 8 .*'AVERYLONGNAME'"),
        ({"symbol": "É"}, "symbol must be at most 8 ASCII characters, not 'É'"),
        ({"firm": "NORTH"}, "firm must be at most 4 .*'NORTH'"),
        ({"cl_ord_id": "a-name-too-long"}, "cl_ord_id must be at most 14"),
        ({"tif": "GTC"}, r"tif must be one of DAY, IOC.*not 'GTC'.*lives_s"),
        ({"terms": Terms(lives_s=1.5)}, "lives_s must be .*not 1.5"),
        ({"terms": Terms(min_qty=-1)}, "min_qty must be .*not -1"),
        ({"terms": Terms(display_qty="many")}, "display_qty: 'many' is not a decimal number"),
        ({"terms": Terms(stop_price="-1")}, "'-1' is not a valid price"),
        ({"terms": Terms(peg="mid")}, "one of primary.*not 'mid'"),
        ({"terms": Terms(self_trade="both")}, "one of newest.*not 'both'.*account's setting"),
    ],
)
def test_what_does_not_fit_is_named(rig, asked, words):
    """Python's own messages about bytes and layouts would not help the person at the keyboard."""
    order = {"symbol": "ALDER", "side": "BUY", "qty": 10, "price": "90.00", **asked}
    with pytest.raises(ValueError, match=words):
        rig.session.enter(**order)
    assert rig.session.take(0) == b""
    assert rig.session.open_orders() == []


def test_words_are_taken_in_any_case(rig):
    """As sides are; `self_trade` has the words of the configuration, or OUCH's letters."""
    rig.session.enter("ALDER", "buy", 10, "90.00", tif="ioc")
    assert sent(rig).time_in_force == m.TIF_IOC
    rig.session.enter("ALDER", "buy", 10, "90.00", terms=Terms(peg="Primary", self_trade="oldest"))
    said = dict(parse_appendage(sent(rig).appendage))
    assert (said[Tag.PRICE_TYPE], said[Tag.AIQ_STRATEGY]) == (ord("R"), ord("O"))


@pytest.mark.parametrize("price", ["90.00", None])
@pytest.mark.parametrize(
    ("tif", "cross"), [("AT_THE_OPEN", m.CROSS_OPENING), ("AT_THE_CLOSE", m.CROSS_CLOSING)]
)
def test_an_order_may_be_for_a_call_alone(rig, tif, cross, price):
    """At the market, too: it is no IOC there, which no call takes."""
    order = rig.session.enter("ALDER", "BUY", 10, price, tif=tif)
    message = sent(rig)
    assert (message.cross_type, message.time_in_force) == (cross, m.TIF_DAY)
    assert order.time_in_force == tif


def test_a_replace_of_what_is_done_says_why_it_is_none(rig):
    """Nothing is sent, and the refusal has words."""
    order = rig.enter()
    rig.exchange()
    rig.session.cancel(order)
    rig.exchange()
    replacement = rig.session.replace(order, 5, "90.00", now_ns=0)
    with pytest.raises(OrderRejected, match="the original order is CANCELED"):
        replacement.result()
    assert (replacement.leaves_qty, rig.session.take(0)) == (0, b"")


def test_an_order_shows_what_it_asks_for():
    """Without its stop price a stop order looks like one at its collar; a refused order of an
    earlier process has neither side nor symbol.
    """
    order = Order(3)
    assert repr(order) == "Order(urn=3, entered by an earlier client, PENDING, cum=0, leaves=0)"
    order.symbol, order.order_qty, order.price = "ALDER", 10, 2_470_000
    order.terms = Terms(stop_price="260.00")
    assert "BUY 10 ALDER @ 247.00, stop_price=260.00, PENDING" in repr(order)


@pytest.mark.parametrize(
    "one",
    [
        "127.0.0.1:9001", ("127.0.0.1", 9001), ["127.0.0.1", 9001], ("127.0.0.1", "9001"),
        ["127.0.0.1:9001"], [("127.0.0.1", 9001)], (("127.0.0.1", 9001),), [["127.0.0.1", "9001"]],
    ],
)  # fmt: skip
def test_an_address_is_taken_as_it_is_printed(one):
    """One or a list; `oms status` prints HOST:PORT."""
    assert read_addresses(one) == [("127.0.0.1", 9001)]


def test_several_addresses_stay_several():
    """A pair of strings is two addresses, not a host and a port."""
    assert read_addresses(("a:1", "[::1]:2")) == [("a", 1), ("::1", 2)]
    assert read_addresses([("a", 1), "b:2"]) == [("a", 1), ("b", 2)]


@pytest.mark.parametrize("none", [[], "127.0.0.1", "9001", [None], ["http://127.0.0.1"], [("a",)]])
def test_no_address_is_refused_in_words(none):
    """Before anything is dialed."""
    with pytest.raises(ValueError, match=r'gateway address.* "127\.0\.0\.1:9001"'):
        Client.connect(none, "user", "SECRET")


@pytest.mark.parametrize("connect", [Client.connect, AsyncClient.connect])
def test_a_login_that_ouch_cannot_have_is_refused_at_once(connect):
    """The venue may know it: names and passwords of other protocols are longer."""

    async def story(user, password):
        await connect("127.0.0.1:1", user, password)

    for user, password, words in (
        ("STUDENT1", "SECRET", "the user name 'STUDENT1' is not valid for OUCH"),
        ("ZOË", "SECRET", "at most 6 ASCII characters"),
        ("ANNA", "not-to-be-seen", "^the password is not valid for OUCH.*at most 10"),
    ):
        with pytest.raises(ValueError, match=words):
            asyncio.run(story(user, password))


def test_a_login_that_never_came_says_why():
    """The port of another gateway, or of nothing: the error has the reason of the last attempt."""
    with FakeServer() as server:
        host, port = server.address
    with pytest.raises(
        ConnectionLost, match=rf"{host}:{port} within 0.1 s: cannot connect to .*oms status"
    ):
        Client.connect(f"{host}:{port}", "user", "SECRET", timeout_s=0.1)


def test_every_name_of_the_package_is_there_and_can_be_completed():
    """They are looked up when asked for, which `dir` does not see by itself."""
    for name in client.__all__:
        assert getattr(client, name).__name__ == name
    assert set(client.__all__) <= set(dir(client))
