"""Linked orders and orders for an auction, from the clients through the gateway to the engine."""

import pytest

from oms.client import (
    Canceled,
    CancelRejected,
    OrderRejected,
    OrderRequest,
    OrderState,
    RejectCode,
    Released,
    Terms,
)
from oms.lab import Market
from tests.support.older_rules import begin_with_rules

LIVE, CANCELED, FILLED = OrderState.LIVE, OrderState.CANCELED, OrderState.FILLED
WEEK_S = 7 * 86_400


@pytest.fixture
def market():
    return Market()


@pytest.fixture
def me(market):
    return market.client("GUEST")


def bracket(client, **changes):
    prices = {"take_profit": "110.00", "stop_loss": "105.00"} | changes
    return client.bracket("ALDER", "BUY", 100, "107.00", **prices)


def trade(market, me, side, qty, price):
    other = market.client("MAKE1")
    other.enter("ALDER", side, qty, price, tif="IOC").wait(timeout=5)
    other.close()
    me.settle()


def next_day(market):
    market.admin("day", "end")
    market.sleep(1)
    market.admin("day", "start")
    market.admin("phase", "ALDER", "CONTINUOUS")


def states(link):
    return [(order.state, order.leaves_qty, order.is_dormant) for order in link.orders]


def events_of(client, kind):
    return [event for event in client.events(timeout=0) if isinstance(event, kind)]


def test_a_bracket_from_its_entry_to_its_take_profit(market, me):
    link = bracket(me).outcome(timeout=5)
    entry, profit, stop = link.orders
    assert (link.link_id, link.entry, link.legs) == (entry.order_id, entry, [profit, stop])
    assert {order.link for order in link.orders} == {link}
    assert states(link) == [(LIVE, 100, False), (LIVE, 100, True), (LIVE, 100, True)]
    trade(market, me, "SELL", 100, "107.00")
    assert [event.order for event in events_of(me, Released)] == [stop, profit]
    trade(market, me, "BUY", 30, "110.00")
    assert states(link) == [(FILLED, 0, False), (LIVE, 70, False), (LIVE, 70, False)]
    assert [(one.order, one.qty, one.reason) for one in events_of(me, Canceled)] == [
        (stop, 30, "L")
    ]
    assert stop.order_qty == 70
    trade(market, me, "BUY", 70, "110.00")
    assert (profit.state, stop.state, link.is_open) == (FILLED, CANCELED, False)
    assert stop.why == "the order with urn 2, a leg of its link, was filled"
    assert me.open_orders() == []


def test_a_pair_without_reduces_cancels_the_other_leg(market, me):
    legs = [
        OrderRequest("ALDER", "BUY", 100, "107.00", cl_ord_id="dip"),
        OrderRequest("ALDER", "BUY", 100, None, terms=Terms(stop_price="111.00")),
    ]
    link = me.link(None, legs, reduces=False).outcome(timeout=5)
    assert (link.entry, link.reduces, link.protects) == (None, False, True)
    trade(market, me, "SELL", 10, "107.00")
    assert states(link) == [(LIVE, 90, False), (CANCELED, 0, False)]


def test_a_short_entry_has_legs_that_buy(me):
    link = me.bracket("ALDER", "SELL_SHORT", 10, "109.00", stop_loss="111.00", stop_limit="112.00")
    (leg,) = link.outcome(timeout=5).legs
    assert (leg.side.name, leg.price.text, leg.terms.stop_price) == ("BUY", "112.00", 1_110_000)


@pytest.mark.parametrize(
    ("changes", "place", "text"),
    [
        ({"take_profit": "104.00"}, 2, "the stop-loss leg of the link: BAD_LINK: the limit leg's"),
        (
            {"take_profit": "110.001"},
            1,
            "take-profit leg .*PRICE_OFF_TICK.*110.001, tick size 0.01",
        ),
        (
            {"stop_loss": "107.50"},
            2,
            "stop-loss leg .*STOP_REACHED.*stop price 107.50, expected entry price",
        ),
        ({"firm": "M1"}, 0, "the entry of the link: NOT_ENTITLED"),
    ],
)
def test_a_rejection_names_the_leg_and_the_cause(me, changes, place, text):
    link = bracket(me, **changes)
    with pytest.raises(OrderRejected, match=text) as raised:
        link.outcome(timeout=5)
    assert raised.value.user_ref_num == link.orders[place].urn
    for order in link.orders:
        with pytest.raises(OrderRejected, match=text):
            order.outcome(timeout=5)
    assert (link.link_id, me.open_orders()) == (0, [])


def test_nothing_is_sent_if_one_order_cannot_be_encoded(me):
    good, bad = OrderRequest("ALDER", "BUY", 1, "9.00"), OrderRequest("ALDER", "UP", 1, "9.00")
    with pytest.raises(ValueError, match="leg 2 of the link: side must be"):
        me.link(good, [good, bad])
    for entry, legs in ((None, [good]), (good, []), (None, [good] * 3), (good, [good] * 3)):
        with pytest.raises(ValueError, match="a link needs"):
            me.link(entry, legs)
    for prices in ({}, {"stop_loss": "0"}, {"take_profit": "9.50", "stop_limit": "8.00"}):
        with pytest.raises(ValueError, match="stop_loss"):
            me.bracket("ALDER", "BUY", 1, "9.00", **prices)
    assert (me.query_account(), me.open_orders()) == (1, [])


@pytest.mark.parametrize("fault", ["lost", "half", "cut"])
def test_a_link_is_entered_once_after_a_lost_connection(market, me, fault):
    market.provoke("GUEST", fault)
    link = bracket(me).outcome(timeout=30)
    me.settle()
    assert me.open_orders() == link.orders
    assert market.account().live_orders == 3


def test_a_rejected_replace_leaves_a_leg_and_a_later_one_takes_its_place(market, me):
    link = bracket(me).outcome(timeout=5)
    stop = link.legs[1]
    larger = me.replace(stop, 200, None, terms=stop.terms)
    with pytest.raises(OrderRejected, match=r"unchanged: BAD_LINK: .* cannot be increased"):
        larger.outcome(timeout=5)
    (event,) = events_of(me, CancelRejected)
    assert (event.order, event.replacement, stop.state) == (stop, larger, LIVE)
    assert me.open_orders() == link.orders
    me.close()
    again = market.client("GUEST")  # It replays the rejection, whose number is still unused.
    entry, _, stop = again.open_orders()
    moved = again.replace(stop, 100, None, terms=Terms(stop_price="106.00", lives_s=WEEK_S))
    moved.outcome(timeout=5)
    assert (moved.urn, entry.link.legs[1], moved.is_dormant) == (larger.urn, moved, True)


def test_a_rejected_replace_leaves_a_triggered_stop_order(market, me):
    stop = me.enter("ALDER", "BUY", 100, "109.00", terms=Terms(stop_price="109.00"))
    me.enter("ALDER", "SELL_SHORT", 1, "109.00")
    me.settle()
    trade(market, me, "BUY", 1, "109.00")
    assert stop.is_triggered
    with pytest.raises(OrderRejected, match="unchanged: PRICE_OFF_TICK") as raised:
        me.replace(stop, 100, "108.001").outcome(timeout=5)
    assert (raised.value.reason, me.open_orders()) == (RejectCode.BAD_PRICE, [stop])


def test_a_bust_and_a_split_change_the_legs(market, me):
    link = bracket(me).outcome(timeout=5)
    trade(market, me, "SELL", 40, "107.00")
    trade(market, me, "SELL", 60, "107.00")
    market.admin("bust", min(link.entry.fills))
    market.admin("phase", "ALDER", "HALTED")
    market.admin("split", "ALDER", "2:1")
    me.settle()
    profit, stop = link.legs
    assert (profit.leaves_qty, profit.price.text) == (120, "55.00")
    assert (stop.leaves_qty, stop.terms.stop_price) == (120, 525_000)


def test_a_client_of_the_next_day_finds_the_link_and_keeps_its_lifetime(market, me):
    link = bracket(me, terms=Terms(lives_s=WEEK_S), legs_live_s=WEEK_S).outcome(timeout=5)
    me.close()
    market.sleep(100)
    next_day(market)
    again = market.client("GUEST")
    found = again.open_orders()[0].link
    assert (found.link_id, states(found)) == (link.link_id, states(link))
    assert found.outcome(timeout=0).orders == again.open_orders()
    stop = found.legs[1]
    assert 0 < stop.terms.lives_s <= WEEK_S - 99
    again.replace(stop, 100, None, terms=stop.terms).outcome(timeout=5)
    next_day(market)
    again.settle()
    assert states(found) == states(link)


def test_an_overnight_trailing_stop_has_the_stop_price_that_its_limit_belongs_to(market, me):
    terms = Terms(stop_price="107.00", trail="2.00", lives_s=WEEK_S)
    entered = me.enter("ALDER", "SELL_SHORT", 10, "106.50", terms=terms)
    me.enter("ALDER", "SELL_SHORT", 1, "111.00")
    me.settle()
    trade(market, me, "BUY", 1, "111.00")
    me.close()
    next_day(market)
    again = market.client("GUEST")
    (found,) = again.open_orders()
    assert (found.price, found.terms.stop_price) == (entered.price, 1_070_000)
    replaced = again.replace(found, 10, found.price, terms=found.terms).outcome(timeout=5)
    assert replaced.order.terms.stop_price == 1_090_000


def test_an_iceberg_below_its_display_quantity_can_be_replaced_with_its_terms(market, me):
    order = me.enter("ALDER", "BUY", 500, "107.00", terms=Terms(display_qty=100))
    me.cancel(order, 60)
    me.settle()
    small = me.replace(order, order.order_qty, "107.01", terms=order.terms).outcome(5).order
    assert market.book("ALDER").bids[0].qty == 60
    me.replace(small, 500, "107.01", terms=small.terms).outcome(timeout=5)
    assert market.book("ALDER").bids[0].qty == 100


@pytest.mark.parametrize("tif", ["AT_THE_OPEN", "AT_THE_CLOSE"])
def test_a_replace_keeps_an_order_for_its_auction(market, me, tif):
    market.client("MAKE1").enter("ALDER", "SELL", 100, "108.00").outcome(timeout=5)
    me.enter("ALDER", "BUY", 100, "107.00", tif=tif).outcome(timeout=5)
    for price in ("108.00", "108.50"):  # Each client has another connection.
        me.close()
        me = market.client("GUEST")
        (order,) = me.open_orders()
        order = me.replace(order, 100, price).outcome(timeout=5).order
        me.settle()
        assert (order.time_in_force, order.is_dormant, order.cum_qty) == (tif, True, 0)
    with pytest.raises(ValueError, match="cannot have lives_s"):
        me.replace(order, 100, "108.00", terms=Terms(lives_s=60))
    market.admin("phase", "ALDER", "OPENING_AUCTION" if "OPEN" in tif else "CLOSING_AUCTION")
    me.settle()
    assert [event.order for event in events_of(me, Released)] == [order]
    assert not order.is_dormant


def test_a_market_order_for_the_close_stays_one(market, me):
    order = me.enter("ALDER", "BUY", 100, None, tif="AT_THE_CLOSE")
    order = me.replace(order, 100, None)
    me.settle()
    market.admin("phase", "ALDER", "HALTED")
    market.admin("split", "ALDER", "2:1")
    me.settle()
    assert repr(order) == "Order(urn=2, BUY 200 ALDER @ market, LIVE, cum=0, leaves=200, dormant)"


def test_a_venue_with_older_rules_rejects_every_order_of_a_link(monkeypatch):
    begin_with_rules(monkeypatch, 8)
    market = Market()
    me = market.client("GUEST")
    link = bracket(me)
    with pytest.raises(OrderRejected, match="require rule version 9"):
        link.outcome(timeout=5)
    assert {order.state for order in link.orders} == {OrderState.REJECTED}


def test_a_daily_limit_is_named_in_a_cancel_and_in_a_rejection(market, me):
    market.admin("set-risk", "--account", "GST", "--max-day-fills", 1)
    resting = me.enter("ALDER", "BUY", 100, "107.00")
    me.settle()
    trade(market, me, "SELL", 10, "107.00")
    assert resting.why.startswith("the venue canceled the order: DAY_LIMIT")
    with pytest.raises(OrderRejected, match=r"DAY_LIMIT: .* on fills.*fills 1, limit 1") as raised:
        me.enter("ALDER", "BUY", 1, "107.00").outcome(timeout=5)
    assert raised.value.reason == RejectCode.RESTRICTED


def test_the_asyncio_client_has_the_same_links(market):
    async def main():
        async with await market.async_client("GUEST") as client:
            link = await bracket(client).outcome(timeout=5)
            with pytest.raises(OrderRejected, match="the stop-loss leg of the link: BAD_LINK"):
                await bracket(client, take_profit="104.00").outcome(timeout=5)
            with pytest.raises(OrderRejected, match="original order is unchanged"):
                await client.replace(link.legs[0], 200, "110.00").outcome(timeout=5)
            client.cancel(link.legs[0])
            return [await order.wait(timeout=5) for order in link.orders]

    assert market.run_async(main()) == [CANCELED] * 3


def test_the_trader_of_a_backtest_enters_brackets_and_pairs():
    day = Market.day()
    day.sleep(10)
    trader, (bid, ask) = day.trader(), day.best
    trader.bracket(1, 1, 10, ask, 1, take_profit=ask + 50_000, stop_loss=bid - 50_000)
    trader.oco(4, 1, 10, take_profit=bid - 50_000, stop_loss=ask + 50_000)
    day.sleep(0.01)
    client = day.client()
    orders = client.open_orders()
    assert [(one.urn, one.side.name, one.is_dormant) for one in orders] == [
        (2, "SELL", False), (3, "SELL", False), (4, "BUY", False), (5, "BUY", False),
    ]  # fmt: skip
    assert orders[0].link.entry.state is FILLED
    assert orders[2].link.legs == orders[2:]
    day.admin("day", "end")
    client.settle()
    assert client.open_orders() == orders[:2]  # The legs of the bracket outlast the day.
