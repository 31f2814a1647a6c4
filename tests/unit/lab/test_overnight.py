"""What a program meets around the open: its first order, brackets and market orders."""

import pytest

from oms.client import OrderRejected, OrderState, Terms
from oms.lab import Market


def next_day(market, phase):
    market.admin("day", "end")
    market.admin("day", "start")
    market.admin("phase", "ALDER", phase)


def test_the_first_order_of_an_idle_client_is_entered_once():
    market = Market()
    me = market.client("GUEST")
    old = me.enter("ALDER", "BUY", 10, "100.00").outcome(timeout=5).order
    next_day(market, "CONTINUOUS")
    new = me.enter("ALDER", "BUY", 20, "100.00")
    me.settle()
    assert (old.state, new.state) == (OrderState.CANCELED, OrderState.LIVE)
    assert market.account("GST").hold == 20 * 1_000_000


@pytest.mark.parametrize("entry", [{"tif": "AT_THE_OPEN"}, {"terms": Terms(lives_s=999_999)}])
def test_the_legs_must_live_as_long_as_an_overnight_entry(entry):
    market = Market()
    me = market.client("GUEST")
    link = me.bracket("ALDER", "BUY", 10, "107.00", stop_loss="105", **entry)
    link.outcome(timeout=5)
    next_day(market, "PRE_OPEN")
    me.settle()
    assert [order.state for order in link.orders] == [OrderState.LIVE] * 2


@pytest.mark.parametrize(("bid", "name"), [(10, "the auction price"), (0, "best remaining ask")])
def test_why_names_the_collar_that_kept_a_market_order_out(bid, name):
    market = Market()
    me, other = market.client("GUEST"), market.client("MAKE1")
    order = me.enter("ALDER", "BUY", 100, None, tif="AT_THE_OPEN").outcome(timeout=5).order
    next_day(market, "OPENING_AUCTION")
    other.enter("ALDER", "SELL", 500, "115.00")
    if bid:
        other.enter("ALDER", "BUY", bid, "115.00")
    other.settle()
    market.admin("phase", "ALDER", "CONTINUOUS")
    text = f"{name} of 115.00 was outside the collar or price band, which limited this market order"
    assert f"{text} to 113.45" in str(market.why(order))


def test_the_client_names_what_has_canceled_a_linked_order():
    market = Market()
    me, other = market.client("GUEST"), market.client("MAKE1")
    with pytest.raises(OrderRejected, match=r"limit price 104\.00, stop price 105\.00"):
        me.bracket("ALDER", "BUY", 10, "107", take_profit="104", stop_loss="105").outcome(timeout=5)
    links = [
        me.bracket("ALDER", "BUY", 10, "107", take_profit=price, stop_loss="105").outcome(timeout=5)
        for price in ("108", "110", "111")
    ]
    me.cancel(links[2].entry)
    trades = ("SELL", 20, "107"), ("BUY", 10, "108"), ("BUY", 50, "105"), ("SELL", 1, "105")
    for side, qty, price in trades:
        me.settle()
        other.enter("ALDER", side, qty, price).outcome(timeout=5)
    me.settle()
    assert [links[0].legs[1].why, links[1].legs[0].why, links[2].legs[0].why] == [
        "the order with urn 5, a leg of its link, was filled",
        "the order with urn 9, a leg of its link, was triggered",
        "the order with urn 10, the entry of its link, was canceled",
    ]
