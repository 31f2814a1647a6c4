"""The Python clients in a real venue whose day changes, and two clients on one login."""

import asyncio

import pytest

from oms.client import orders as o
from oms.client.aio import AsyncClient
from oms.client.blocking import Client
from oms.client.errors import LoginShared, OrderRejected
from oms.client.orders import OrderState
from oms.client.prices import PriceUnits, price_units
from oms.client.reject_codes import RejectCode
from oms.client.terms import Terms
from tests.support.days import roll

pytestmark = [pytest.mark.integration, pytest.mark.timeout(120)]

SYMBOL = "ELM"
HOURS = 80_000  # seconds that outlive the day


@pytest.fixture
def price(config):
    """The instrument's reference price."""
    return next(one.reference_price for one in config.instruments if one.symbol == SYMBOL)


def password(config, user):
    return next(one.password for one in config.users if one.name == user)


def test_connected_clients_trade_on_the_next_day(venue, config, price):
    """Without a line of code: the day's orders are over, the one that outlives it is still theirs,
    and new ones are accepted, not passed over.
    """

    async def story():
        addresses = venue.gateway_addresses
        async with await AsyncClient.connect(addresses, "TAKE1", password(config, "TAKE1")) as two:
            with Client.connect(addresses, "MAKE1", password(config, "MAKE1")) as one:
                today = one.enter(SYMBOL, "SELL", 10, price)
                kept = one.enter(SYMBOL, "SELL", 20, price, terms=Terms(lives_s=HOURS))
                one.settle()
                gone = two.enter(SYMBOL, "BUY", 5, "10.00")
                await gone.outcome(timeout=60)
                date = await asyncio.to_thread(roll, venue)
                began = o.DayBegan(seq=0, timestamp_ns=0, session=date)
                while (event := one.poll(20)) != began:
                    assert event is not None, "the new day was not told"
                assert (today.state, today.why) == (OrderState.CANCELED, "the trading day ended")
                assert await gone.wait(timeout=60) is OrderState.CANCELED
                assert one.open_orders() == [kept]
                hit = two.enter(SYMBOL, "BUY", 15, price)
                assert await hit.wait(timeout=60) is OrderState.FILLED
                one.settle()
                assert (kept.cum_qty, kept.leaves_qty) == (15, 5)
                more = one.enter(SYMBOL, "SELL", 30, price)
                more.outcome(timeout=60)
                one.cancel_all()
                one.settle()
                assert (kept.state, more.state) == (OrderState.CANCELED, OrderState.CANCELED)

    asyncio.run(asyncio.wait_for(story(), 60))


def test_a_process_of_the_next_day_is_not_passed_over(venue, config, price):
    """An order of the day before may hold its number: the venue is asked for the next one."""
    addresses, secret = venue.gateway_addresses, password(config, "MAKE2")
    with Client.connect(addresses, "MAKE2", secret) as client:
        client.enter(SYMBOL, "SELL", 1, price)
        client.enter(SYMBOL, "SELL", 20, price, terms=Terms(lives_s=HOURS))
        client.settle()
    roll(venue)
    with Client.connect(addresses, "MAKE2", secret) as client:
        for qty in (1, 2, 3):
            client.enter(SYMBOL, "SELL", qty, price).outcome(timeout=60)
        left = client.cancel_all()
        client.settle()
        assert len(left) >= 3
        assert client.open_orders() == []


def test_a_client_of_the_next_day_finds_an_overnight_stop_order(venue, config, price):
    addresses, secret = venue.gateway_addresses, password(config, "MAKE2")
    terms = Terms(stop_price=PriceUnits(price_units(price) - 10_000), lives_s=HOURS)
    with Client.connect(addresses, "MAKE2", secret) as client:
        entered = client.enter(SYMBOL, "SELL", 20, None, terms=terms)
        entered.outcome(timeout=60)
    roll(venue)
    with Client.connect(addresses, "MAKE2", secret) as client:
        (found,) = client.open_orders()
        assert (found.order_id, found.symbol, found.leaves_qty) == (entered.order_id, SYMBOL, 20)
        assert (found.state, found.terms.stop_price) == (OrderState.LIVE, terms.stop_price)
        assert 0 < found.terms.lives_s <= HOURS
        replaced = client.replace(found, 30, None, terms=found.terms).outcome(timeout=60)
        kept = replaced.order.terms
        assert kept == Terms(stop_price=terms.stop_price, lives_s=kept.lives_s)
        assert found.terms.lives_s - 60 <= kept.lives_s <= found.terms.lives_s  # The expiry stays.
        assert [one.leaves_qty for one in client.cancel_all()] == [30]
        client.settle()
        assert client.open_orders() == []


def test_the_older_of_two_clients_gives_way(venue, config, price):
    """And neither takes the other's order for its own."""
    addresses, secret = venue.gateway_addresses, password(config, "MAKE3")
    with (
        Client.connect(addresses, "MAKE3", secret) as one,
        Client.connect(addresses, "MAKE3", secret) as two,
    ):
        mine = one.enter("ALDER", "BUY", 1, "90.00")
        his = two.enter(SYMBOL, "SELL", 7, price)
        his.outcome(timeout=60)
        with pytest.raises(OrderRejected, match="another client of the same user"):
            mine.outcome(timeout=60)
        assert (mine.symbol, his.symbol) == ("ALDER", SYMBOL)
        with pytest.raises(LoginShared, match="MAKE3"):
            poll_for_ever(one, two)
        survivor = one if one.session.state.name != "CLOSED" else two
        survivor.cancel_all()
        survivor.settle()


def poll_for_ever(*clients):
    """Each reads as soon as it can."""
    while True:
        for client in clients:
            client.poll(0.01)


def test_a_refusal_for_the_collar_says_where_to_look(venue, config):
    """The place it names has the price that the order was measured against."""
    with Client.connect(venue.gateway_addresses, "MAKE4", password(config, "MAKE4")) as client:
        order = client.enter(SYMBOL, "SELL", 1, "0.01")
        with pytest.raises(OrderRejected, match="`oms admin show directory`") as refusal:
            order.outcome(timeout=60)
    assert refusal.value.reason == RejectCode.PRICE_COLLAR
