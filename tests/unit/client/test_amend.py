"""An amendment changes only what it names, and a rejected move leaves a stop order in place."""

from decimal import Decimal

import pytest
from msgspec.structs import replace

from oms.client import OrderRejected, OrderState, Terms
from oms.messages.enums import Protocol
from oms.messages.reasons import RejectReason
from tests.support.ouch_desk import quoted_market, trade

WEEK_S = 604_800
ORDERS = {
    "post-only": ("9.50", "DAY", Terms(is_post_only=True, self_trade="oldest")),
    "hidden": ("9.50", "DAY", Terms(is_hidden=True)),
    "iceberg": ("9.50", "DAY", Terms(display_qty=10, lives_s=WEEK_S)),
    "midpoint": ("9.50", "DAY", Terms(peg="midpoint")),
    "shown peg": ("10.00", "DAY", Terms(peg="primary", peg_offset="-0.01", is_peg_shown=True)),
    "stop": (None, "DAY", Terms(stop_price=Decimal("10.50"), is_stop_on_best=True)),
    "stop-limit": ("10.60", "DAY", Terms(stop_price="10.50")),
    "if-touched": (None, "DAY", Terms(stop_price="9.50", is_if_touched=True)),
    "trailing": (None, "DAY", Terms(trail_percent="5")),
    "trailing limit": ("10.60", "DAY", Terms(stop_price="10.50", trail="0.50")),
    "close": (None, "AT_THE_CLOSE", Terms()),
}


def view_of(market, order):
    """The engine's order, without the IDs that a replace changes."""
    order.outcome(1)
    session_id = market._venue.directory.credentials("A", Protocol.OUCH).session_id
    views = market._venue.engine.session_orders(session_id)
    (view,) = (one for one in views if one.order_id == order.order_id)
    return replace(view, order_id=0, user_ref_num=0, public_id=0)


def restarted(market, client):
    client.settle()
    client.close()
    client = market.client("A", strict_prices=True)
    return client, client.open_orders()[-1]


def next_day(market):
    for words in ("day end", "day start", "phase AA CONTINUOUS"):
        market.admin(*words.split())


@pytest.mark.parametrize("restarts", [False, True])
@pytest.mark.parametrize("kind", ORDERS)
def test_everything_else_stays(kind, restarts):
    market, (price, tif, terms) = quoted_market(), ORDERS[kind]
    client = market.client("A", strict_prices=True)
    order = client.enter("AA", "BUY", 100, price, tif=tif, firm="D", cl_ord_id="mine", terms=terms)
    before, terms = view_of(market, order), order.terms
    order = client.amend(order, qty=90)
    if restarts:
        client, order = restarted(market, client)
    order = client.amend(order, qty=80)
    after = view_of(market, order)
    assert after == replace(before, leaves_qty=80, expires_ns=after.expires_ns)
    assert replace(order.terms, lives_s=terms.lives_s) == terms
    assert order.cl_ord_id == "mine"


def test_a_repriced_post_only_order_takes_no_liquidity():
    client = quoted_market().client("A")
    order = client.enter("AA", "BUY", 100, "9.50", terms=Terms(is_post_only=True))
    order = client.amend(order, price="10.10")
    assert (order.wait(1), order.cum_qty) == (OrderState.CANCELED, 0)


def test_a_trailing_stop_keeps_the_price_that_it_has_reached():
    market = quoted_market()
    client = market.client("A")
    order = client.enter("AA", "SELL", 100, None, terms=Terms(trail="0.50"))
    trade(market, "10.05")
    assert view_of(market, client.amend(order, qty=50)).stop_price == 95_500


@pytest.mark.parametrize("restarts", [False, True])
def test_a_stop_loss_keeps_its_link_and_expiry_over_days_and_a_split(restarts):
    market = quoted_market()
    client = market.client("A")
    (stop,) = client.bracket("AA", "BUY", 100, "10.10", stop_loss="9.00", legs_live_s=WEEK_S).legs
    before = view_of(market, stop)
    market.admin("phase", "AA", "HALTED")
    market.admin("split", "AA", "2:1")
    client.sleep(30.3)
    next_day(market)
    if restarts:
        client, stop = restarted(market, client)
    for cents in range(10):
        client.sleep(1.7)
        stop = client.amend(stop, stop_price=f"4.6{cents}")
    after = view_of(market, stop)
    assert (after.stop_price, after.leaves_qty, after.link_id) == (46_900, 200, before.link_id)
    assert 0 <= after.expires_ns - before.expires_ns < (1 + restarts) * 10**9


@pytest.mark.parametrize("restarts", [False, True])
@pytest.mark.parametrize("limit", [None, "9.00"])
@pytest.mark.parametrize("reason", [RejectReason.HALTED, RejectReason.STOP_REACHED])
def test_a_rejected_move_leaves_the_stop(reason, limit, restarts):
    market = quoted_market()
    client = market.client("A")
    stop = client.enter("AA", "SELL", 100, limit, terms=Terms(stop_price="9.50"))
    before, terms = view_of(market, stop), Terms(stop_price="10.00")
    if restarts:
        client, stop = restarted(market, client)
    if reason is RejectReason.HALTED:
        market.admin("phase", "AA", "HALTED")
    moves = [client.replace(stop, 100, price, terms=terms) for price in (limit, stop.price)]
    for move in (*moves, client.amend(stop, stop_price="10.00")):
        with pytest.raises(OrderRejected) as rejection:
            move.outcome(1)
        assert rejection.value.exact_reason is reason
    assert view_of(market, stop) == before


def test_a_rejected_change_leaves_a_limit_order():
    client = quoted_market().client("A")
    order = client.enter("AA", "BUY", 100, "9.50")
    for change in client.amend(order, price="9.505"), client.replace(order, 100, "9.505"):
        assert change.wait(1) is OrderState.IGNORED
        assert change.exact_reason is RejectReason.PRICE_OFF_TICK
    assert client.open_orders() == [order]


KEPT = [
    Terms(is_hidden=True),
    Terms(is_post_only=True),
    Terms(display_qty=10),
    Terms(self_trade="O"),
    Terms(lives_s=WEEK_S),
    Terms(is_hidden=True, is_post_only=True, lives_s=WEEK_S),
]


@pytest.mark.parametrize("client_is", ["same", "restarted", "of the next day"])
@pytest.mark.parametrize("terms", KEPT, ids=repr)
def test_a_replace_keeps_all_that_it_does_not_name(terms, client_is):
    market = quoted_market()
    client = market.client("A")
    order = client.enter("AA", "BUY", 100, "9.50", terms=terms, cl_ord_id="mine")
    before = view_of(market, order)
    if client_is == "of the next day" and terms.lives_s:
        next_day(market)
    if client_is != "same":
        client, order = restarted(market, client)
    client.sleep(7)
    replacement = client.replace(order, 80, "9.60")
    after = view_of(market, replacement)
    assert (after.price, after.leaves_qty) == (96_000, 80)
    for name in ("is_hidden", "display_qty", "time_in_force", "expires_ns"):
        assert getattr(after, name) == getattr(before, name), name
    assert replacement.cl_ord_id == order.cl_ord_id
    assert replacement.terms.self_trade == terms.self_trade
    market.client("B").enter("AA", "SELL", 80, "9.95").outcome(1)
    crossing = client.replace(replacement, 80, "9.95")
    crossing.wait(1)
    assert crossing.cum_qty == (0 if terms.is_post_only else 80)


@pytest.mark.parametrize("terms", KEPT, ids=repr)
def test_the_terms_of_a_replace_drop_nothing_by_omission(terms):
    client = quoted_market().client("A")
    order = client.enter("AA", "BUY", 100, "9.50", terms=terms).outcome(1).order
    with pytest.raises(ValueError, match="the terms lack") as error:
        client.replace(order, 100, "9.60", terms=Terms())
    client.replace(order, 100, "9.60", terms=order.terms).outcome(1)
    advice = str(error.value).partition("remove it, call ")[2]
    removed = eval(advice, {"amend": client.amend, "order": order}).outcome(1).order
    name = advice.partition(", ")[2].partition("=")[0]
    assert getattr(order.terms, name)
    assert not getattr(removed.terms, name)


def test_the_terms_of_a_replace_show_or_hide_a_peg_only_by_name():
    client = quoted_market().client("A")
    order = client.enter("AA", "BUY", 100, "9.50", terms=Terms(peg="primary"))
    shown = client.replace(order, 100, "9.60", terms=Terms(is_peg_shown=True)).outcome(1).order
    assert (shown.terms.is_peg_shown, shown.terms.is_hidden) == (True, False)
    with pytest.raises(ValueError, match="the terms lack the is_peg_shown"):
        client.replace(shown, 100, "9.70", terms=Terms(lives_s=60))
    hidden = client.replace(shown, 100, "9.70", terms=Terms(is_hidden=True)).outcome(1).order
    assert (hidden.terms.is_peg_shown, hidden.terms.is_hidden) == (False, True)


@pytest.mark.parametrize("change", ["replace", "amend"])
@pytest.mark.parametrize("fault", ["lost", "cut"])
def test_a_change_whose_response_is_lost_has_its_own_outcome(change, fault):
    market = quoted_market()
    client = market.client("A")
    order = client.enter("AA", "BUY", 100, "9.50").outcome(1).order
    market.provoke("A", fault)
    rejected = getattr(client, change)(order, qty=100, price="9.505")
    with pytest.raises(OrderRejected, match="PRICE_OFF_TICK"):
        rejected.outcome(60)
    assert client.open_orders() == [order]


def test_a_rejection_without_an_ouch_code_names_its_own_cause():
    market = quoted_market()
    client = market.client("A")
    order = client.enter("AA", "BUY", 100, "9.50").outcome(1).order
    market.counterparty.order(order.order_id).reject_replace()
    with pytest.raises(OrderRejected, match="unchanged: ORDER_NOT_CANCELABLE"):
        client.replace(order, 100, "9.60").outcome(1)


def test_it_does_not_guess():
    market = quoted_market(latency_ms=1)
    client = market.client("A")
    client.enter("AA", "BUY", 100, "9.50", terms=Terms(lives_s=WEEK_S)).outcome(1)
    next_day(market)
    client, order = restarted(market, client)
    order = client.amend(order, price="9.60")
    client.cancel(order, 50)
    with pytest.raises(ValueError, match="is pending"):
        client.amend(order, price="9.70")
    for changes in ({}, {"side": "SELL"}, {"stop_price": 0}, {"stop_price": "0"}):
        with pytest.raises(ValueError, match=r"amend|above 0"):
            client.amend(order, **changes)


@pytest.mark.parametrize("waits", [False, True])
@pytest.mark.parametrize("price", ["9.60", "9.601"])
def test_a_cancel_ends_the_order_whether_or_not_its_amendment_was_accepted(price, waits):
    client = quoted_market().client("A")
    order = client.amend(client.enter("AA", "BUY", 100, "9.50"), price=price)
    if waits:
        client.settle()
    client.cancel(order)
    client.settle()
    assert client.open_orders() == []


def test_an_order_can_be_amended_through_its_rejected_amendment():
    market = quoted_market()
    client = market.client("A")
    order = client.amend(client.enter("AA", "BUY", 100, "9.50"), price="9.601")
    client.settle()
    view = view_of(market, client.amend(order, qty=50))
    assert (view.leaves_qty, view.price) == (50, 95_000)


@pytest.mark.parametrize("change", [{"price": "10.70"}, {"stop_price": "10.40"}])
def test_a_trailing_stop_limit_order_moves_only_with_both_prices(change):
    market, (price, _, terms) = quoted_market(), ORDERS["trailing limit"]
    client = market.client("A")
    order = client.enter("AA", "BUY", 100, price, terms=terms)
    with pytest.raises(ValueError, match="name both price and stop_price"):
        client.amend(order, **change)
    view = view_of(market, client.amend(order, price="10.70", stop_price="10.40"))
    assert (view.price, view.stop_price) == (107_000, 104_000)
