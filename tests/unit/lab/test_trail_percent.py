"""A trailing stop with a percentage, in the Python client, the feed, `why` and `oms admin show`."""

import json

import pytest

from oms.client import OrderRejected, OrderState, Terms
from tests.unit.lab.test_order_changes import drain, make_market, split


def trade_at(market, price):
    for name, side in (("B", "SELL"), ("C", "BUY")):
        market.client(name).enter("AA", side, 1, price).outcome(1)


def test_the_client_enters_and_replaces_a_ratio():
    market = make_market()
    client = market.client("A")
    order = client.enter("AA", "SELL", 10, None, terms=Terms(trail_percent="10"))
    order.outcome(1)
    assert order.terms == Terms(stop_price=90_000, trail_percent="10")
    trade_at(market, "12.00")
    for terms, shown in (
        (order.terms, "stop 10.80 trail 10%"),
        (Terms(trail="1.00"), "stop 11.00 trail 1.00"),
        (Terms(trail_percent="2.5"), "stop 11.70 trail 2.5%"),
        (Terms(), "stop 11.70 trail 2.5%"),
    ):
        order = client.replace(order, 10, None, terms=terms)
        order.outcome(1)
        assert shown in market.admin("show", "orders", "A")
    assert (order.terms.trail, order.terms.trail_percent) == (0, "2.5")
    market.client("C").enter("AA", "BUY", 11, "11.70").outcome(1)
    market.client("B").enter("AA", "SELL", 1, "11.70").outcome(1)
    client.settle()
    assert order.state == OrderState.FILLED


def test_a_ratio_is_never_shown_as_a_price():
    market = make_market()
    client, feed = market.client("A"), market.feed("exec.1|")
    order = client.enter("AA", "SELL", 10, None, terms=Terms(trail_percent="1.5"))
    order.outcome(1)
    split(market, "2:1")
    client.settle()
    assert (order.terms.trail, order.terms.trail_percent) == (0, "1.5")
    assert [(one.trail, one.trail_percent) for one in drain(feed)] == [(0, "1.5")] * 2
    assert "trail 1.5%" in str(market.why(order))
    (listed,) = json.loads(market.admin("show", "orders", "A", "--json"))["orders"]
    assert (listed["trail"], listed["trail_percent"]) == (0, "1.5")


@pytest.mark.parametrize(
    "terms",
    [Terms(trail_percent="100"), Terms(trail_percent=1.5), Terms(trail="1", trail_percent="1")],
)
def test_an_invalid_percentage_is_not_sent(terms):
    with pytest.raises(ValueError, match="trail_percent"):
        make_market().client("A").enter("AA", "SELL", 10, None, terms=terms)


def test_a_large_distance_is_not_a_ratio():
    client = make_market().client("A")
    order = client.enter("AA", "SELL", 10, None, terms=Terms(trail="400001.00"))
    with pytest.raises(OrderRejected, match="BAD_STOP"):
        order.outcome(1)
    assert order.state == OrderState.REJECTED
