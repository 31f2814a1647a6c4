"""What the Python client, the feed and `oms why` show when the venue changes or refuses something.

The lab connects the real client to the real OUCH gateway and engine.
"""

import pytest

from oms.client import (
    Canceled,
    CancelRejected,
    Elected,
    OrderRejected,
    OrderState,
    RejectCode,
    Restated,
    Terms,
    TradeBust,
)
from oms.lab import Market


def make_market(lot_size=1):
    return Market({
        "participants": ["P"],
        "instruments": [{"symbol": "AA", "reference_price": "10.00", "lot_size": lot_size}],
        "accounts": [
            {"firm": name, "participant": "P", "cash": "1000000", "all_shares": 1_000}
            for name in "ABC"
        ],
        "users": [
            {"name": name, "participant": "P", "password": "S", "accounts": [name]}
            for name in "ABC"
        ],
    })  # fmt: skip


def split(market, ratio):
    market.admin("phase", "AA", "HALTED")
    market.admin("split", "AA", ratio)
    market.admin("phase", "AA", "CONTINUOUS")


def trade(market, price):
    """Users B and C trade one share."""
    for user, side in (("B", "BUY"), ("C", "SELL")):
        with market.client(user) as client:
            client.enter("AA", side, 1, price).outcome(1)


def events_of(client, kind):
    client.settle()
    return [event for event in client.events(timeout=0) if isinstance(event, kind)]


def drain(feed):
    return list(iter(lambda: feed.next(0.1), None))


@pytest.mark.parametrize(
    ("price", "before", "after"),
    [
        (None, Terms(stop_price="9.50"), Terms(stop_price=285_000)),
        (
            "9.00",
            Terms(stop_price="9.50", trail="0.50", is_stop_on_best=True),
            Terms(stop_price=285_000, trail=15_000, is_stop_on_best=True),
        ),
        ("11.00", Terms(display_qty=30), Terms(display_qty=10)),
        (
            "9.00",
            Terms(peg="primary", peg_offset="-0.10"),
            Terms(peg="primary", peg_offset=-3_000, is_hidden=True),
        ),
    ],
)
def test_a_split_converts_the_terms_so_that_a_replace_can_repeat_them(price, before, after):
    market = make_market()
    client, feed = market.client("A"), market.feed("exec.1|")
    order = client.enter("AA", "SELL", 90, price, terms=before)
    order.outcome(1)
    split(market, "1:3")
    client.settle()
    assert (order.leaves_qty, order.terms) == (30, after)
    copy = drain(feed)[-1]
    assert (copy.restated_reason, copy.stop_price) == ("SPLIT", after.stop_price)
    assert (copy.display_qty, copy.peg_offset) == (after.display_qty, after.peg_offset)
    replacement = client.replace(order, 20, price and order.price, terms=order.terms)
    replacement.outcome(1)
    assert (replacement.leaves_qty, replacement.terms) == (20, after)


@pytest.mark.parametrize(
    ("side", "before", "after"),
    [
        ("BUY", Terms(display_qty=30), Terms(display_qty=30)),
        ("BUY", Terms(peg="primary"), Terms(peg="primary", is_hidden=True)),
        ("SELL", Terms(stop_price="9.50"), Terms(stop_price=90_100)),
    ],
)
def test_a_dividend_lowers_the_prices_that_an_amendment_keeps(side, before, after):
    market = make_market()
    client, feed = market.client("A"), market.feed("exec.1|")
    order = client.enter("AA", side, 90, "9.40", terms=before)
    order.outcome(1)
    market.admin("phase", "AA", "HALTED")
    market.admin("dividend", "AA", "0.485", "--key", "1")
    market.admin("phase", "AA", "CONTINUOUS")
    assert [event.reason for event in events_of(client, Restated)] == ["DIVIDEND"]
    assert (order.leaves_qty, order.price, order.terms) == (90, 89_100, after)
    copy = drain(feed)[-1]
    assert (copy.restated_reason, copy.price) == ("DIVIDEND", 89_100)
    assert copy.stop_price == after.stop_price
    amended = client.amend(order, qty=80)
    amended.outcome(1)
    assert (amended.leaves_qty, amended.price, amended.terms) == (80, 89_100, after)


def test_a_dividend_and_a_delisting_are_named_as_the_causes_of_cancels():
    market = make_market()
    client = market.client("A")
    cheap = client.enter("AA", "SELL", 10, None, terms=Terms(stop_price="0.40"))
    other = client.enter("AA", "BUY", 10, "9.90")
    other.outcome(1)
    market.admin("phase", "AA", "HALTED")
    market.admin("dividend", "AA", "0.485", "--key", "1")
    market.admin("delist", "AA", "--price", "12", "--key", "2")
    assert [event.reason for event in events_of(client, Canceled)] == ["S", "S"]
    assert cheap.why.startswith("a dividend would have lowered")
    assert other.why == "the instrument was delisted"


def test_an_invalid_replace_is_rejected_with_its_cause_and_the_next_one_applies():
    client = make_market().client("A")
    order = client.enter("AA", "BUY", 10, "9.90")
    invalid, late = client.replace(order, 10, "9.905"), client.replace(order, 10, "9.80")
    with pytest.raises(OrderRejected, match="the original order is unchanged: PRICE_OFF_TICK"):
        invalid.outcome(1)
    assert (invalid.state, invalid.reject_reason) == (OrderState.IGNORED, RejectCode.BAD_PRICE)
    late.outcome(1)
    assert (client.open_orders(), late.price.text) == ([late], "9.80")


def test_a_split_is_named_as_the_cause_of_a_cancel():
    market = make_market()
    client = market.client("A")
    order = client.enter("AA", "BUY", 90, "9.90")
    order.outcome(1)
    market.client("B").enter("AA", "SELL", 30, "9.90").wait(1)
    split(market, "3:1")
    assert order.wait(1) is OrderState.CANCELED
    assert "stock split" in order.why
    assert "stock split" in market.why(order).became


def test_why_counts_in_new_shares_after_a_split():
    market = make_market()
    order = market.client("A").enter("AA", "BUY", 90, "9.90")
    order.outcome(1)
    split(market, "3:1")
    market.client("B").enter("AA", "SELL", 100, "3.30").wait(1)
    why = market.why(order)
    assert why.order == "BUY 270 AA at 3.30"
    assert why.became.startswith("100 filled, still open")
    assert "filled 100 at 3.30, 170 open" in str(why)


def test_the_rest_of_a_triggered_stop_order_is_a_limit_order():
    market = make_market()
    client, feed = market.client("A"), market.feed("exec.1|")
    stop = client.enter("AA", "SELL", 100, None, terms=Terms(stop_price="9.50"))
    stop.outcome(1)
    trade(market, "9.20")
    events = events_of(client, Elected | Restated)
    assert [type(event) for event in events] == [Elected, Restated]
    (level,) = market.book("AA").asks
    assert (stop.state, stop.price, stop.leaves_qty) == (OrderState.LIVE, level.price, level.qty)
    assert events[0].price == level.price  # Older clients take the price from this message.
    copy = drain(feed)[-1]
    assert (copy.restated_reason, copy.ord_type, copy.price) == ("PROTECTED", "LIMIT", level.price)
    assert "100 stay open as a limit order" in str(market.why(stop))
    replacement = client.replace(stop, 80, "9.30", terms=stop.terms)
    replacement.outcome(1)
    assert [(one.price, one.qty) for one in market.book("AA").asks] == [(93_000, 80)]
    client.cancel(replacement)
    assert replacement.wait(1) is OrderState.CANCELED


def test_a_reduction_off_the_lot_is_rejected_at_once():
    client = make_market(lot_size=100).client("A")
    order = client.enter("AA", "SELL", 300, "10.00")
    order.outcome(1)
    client.cancel(order, 37)
    rejected = next(one for one in client.events(timeout=1) if isinstance(one, CancelRejected))
    assert (rejected.reason, order.leaves_qty) == (RejectCode.BAD_QUANTITY, 300)
    assert len(client.session.unacknowledged) == 0


def test_a_bust_of_the_latest_trade_restores_the_last_price():
    market = make_market()
    feed = market.feed("md.AA|")
    for price in ("10.00", "10.20", "10.10", "10.00"):
        trade(market, price)
    for match_id in (2, 4):
        market.admin("bust", match_id)
    busts = [one for one in drain(feed) if isinstance(one, TradeBust)]
    assert [(one.is_last_price_restored, one.last_price) for one in busts] == [
        (False, 0), (True, 101_000),
    ]  # fmt: skip
    data = market.market_data("AA")
    data.next(1)
    assert data["AA"].prices[0] == 101_000


def test_a_limit_that_moves_or_cancels_a_released_order_is_reported():
    market = Market()
    admin, me = market.administrator, market.client("GUEST")
    admin.set_instrument("ALDER", price_collar_bps=1000)
    admin.set_risk(account="GST", max_order_value="5000")
    small, large = (me.enter("ALDER", "SELL", qty, "108.00", tif="AT_THE_CLOSE") for qty in (1, 40))
    me.settle()
    market.admin("instrument", "price", "ALDER", 200)
    admin.set_phase("ALDER", "CLOSING_AUCTION")
    me.settle()
    assert (small.is_open, small.price) == (True, 1_800_000)
    assert "its limit has moved to 180.00" in str(market.why(small))
    assert large.why.startswith("the venue canceled the order: VALUE_ABOVE_MAX")
    assert "canceled by the venue (VALUE_ABOVE_MAX)" in str(market.why(large))


def test_unkill_says_that_it_clears_a_trip():
    market = Market()
    me = market.client("GUEST")
    market.administrator.set_risk(account="GST", max_day_fills=1)
    for side in ("BUY", "SELL"):
        me.enter("ALDER", side, 1, "108.00")
    me.settle()
    assert "trip" in market.administrator.unkill("account", "GST").notes[0]
    assert not market.administrator.unkill("account", "GST").notes
