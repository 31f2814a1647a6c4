"""A replace has the effect that it asks for, or fails without harming the original order."""

import pytest

from oms.client import Canceled, OrderRejected, OrderState, Terms, price_units
from oms.lab import Market
from tests.support.older_rules import begin_with_rules

LIVE = OrderState.LIVE
STOP = Terms(stop_price="110.00")


@pytest.fixture
def market():
    return Market()


@pytest.fixture
def me(market):
    return market.client("GUEST")


def entered(client, price, **options):
    return client.enter("ALDER", "BUY", 100, price, **options).outcome(timeout=5).order


def restarted(market, client):
    client.close()
    client = market.client("GUEST", from_seq=1)
    return client, *client.open_orders()


@pytest.mark.parametrize(
    ("price", "terms", "new_price", "new_terms", "text"),
    [
        (None, STOP, "111.00", STOP, "is a stop market order"),
        (None, STOP, "111.00", Terms(), "is a stop market order"),
        (None, Terms(trail="1.00"), "111.00", Terms(trail="1.00"), "is a stop market order"),
        ("111.00", STOP, None, STOP, "is a stop-limit order"),
        ("100.00", Terms(), "100.00", Terms(peg="primary"), "does not have peg='primary'"),
        (
            "100.00",
            Terms(peg="market"),
            "100.00",
            Terms(peg="primary"),
            "does not have peg='primary'",
        ),
    ],
)
def test_another_type_raises_before_sending(me, price, terms, new_price, new_terms, text):
    order = entered(me, price, terms=terms)
    with pytest.raises(ValueError, match=text):
        me.replace(order, 50, new_price, terms=new_terms)
    me.settle()
    assert (order.state, order.leaves_qty) == (LIVE, 100)


def test_a_stop_market_order_can_be_replaced_without_terms_or_with_its_own_price(me):
    order = me.replace(entered(me, None, terms=STOP), 50, None).outcome(timeout=5).order
    order = me.replace(order, 40, order.price, terms=order.terms).outcome(timeout=5).order
    assert (order.leaves_qty, order.terms.stop_price) == (40, price_units("110.00"))
    with pytest.raises(ValueError, match="is a stop market order"):
        me.replace(order, 40, "111.00")


@pytest.mark.parametrize(("price", "wrong", "right"), [(None, "111", None), ("111", None, "112")])
def test_the_venue_checks_the_type_of_a_replayed_stop_order(market, me, price, wrong, right):
    entered(me, price, terms=STOP)
    me, order = restarted(market, me)
    with pytest.raises(OrderRejected, match="is unchanged: TYPE_CHANGED"):
        me.replace(order, 50, wrong, terms=order.terms).outcome(timeout=5)
    assert me.replace(order, 50, right, terms=order.terms).outcome(timeout=5).leaves_qty == 50


@pytest.mark.parametrize("tif", ["AT_THE_OPEN", "AT_THE_CLOSE"])
def test_a_market_order_for_an_auction_changes_its_quantity(market, me, tif):
    me.replace(entered(me, None, tif=tif), 50, None).outcome(timeout=5)
    me, order = restarted(market, me)
    assert (order.leaves_qty, order.price, order.time_in_force) == (50, price_units(None), tif)
    assert market.why(order).order == "BUY 50 ALDER at market"
    limited = me.replace(order, 50, "100.00").outcome(timeout=5).order
    with pytest.raises(ValueError, match="needs a limit price"):
        me.replace(limited, 50, None)


def test_older_rules_name_the_version_that_a_market_order_needs(monkeypatch):
    begin_with_rules(monkeypatch, 8)
    market = Market()
    market.admin("phase", "ALDER", "CLOSING_AUCTION")
    me = market.client("GUEST")
    with pytest.raises(OrderRejected, match="requires rule version 9"):
        me.replace(entered(me, None, tif="AT_THE_CLOSE"), 50, None).outcome(timeout=5)


def test_a_trip_reduces_a_stop_order_whose_size_the_client_does_not_know(market, me, monkeypatch):
    other = market.client("MAKE1")
    market.admin("limits", "GST", "--short-limit", "100")
    me.enter("ALDER", "SELL_SHORT", 100, None, terms=Terms(stop_price="100")).outcome(timeout=5)
    me.close()
    # A relay that drops Debug packets can leave the client without a list of the open orders.
    monkeypatch.setattr("oms.client.session.Session._apply_listing", lambda *_: None)
    me = market.client("GUEST", from_seq=0)
    market.admin("set-risk", "--account", "GST", "--max-day-fills", "1")
    other.enter("ALDER", "BUY", 1_000, "108.00").outcome(timeout=5)
    me.enter("ALDER", "SELL", 970, "108.00").outcome(timeout=5)  # 30 shares remain.
    me.settle()
    (reduced,) = (event for event in me.events(timeout=0) if isinstance(event, Canceled))
    assert (reduced.qty, reduced.state) == (70, LIVE)
