"""An amendment uses no stale value, and a request on an outdated order object is not dropped."""

import pytest

from oms.client import OrderRequest, OrderState, Terms
from oms.messages.rule_versions import RULES_UNCHANGED_FIELDS
from tests.support.older_rules import begin_with_rules
from tests.support.ouch_desk import quoted_market, trade
from tests.unit.client.test_amend import view_of

GOOD, OFF_TICK = "9.60", "9.601"


@pytest.fixture(params=["arrived, older rules", "under way"])
def market(request, monkeypatch):
    """The venue's last events have either arrived unread, or are still on their way."""
    if request.param == "under way":
        monkeypatch.setattr("oms.client.blocking.Client._read_arrived", lambda _: None)
    else:
        begin_with_rules(monkeypatch, RULES_UNCHANGED_FIELDS - 1)
    return quoted_market()


def split_in_two(market):
    for words in ("phase AA HALTED", "split AA 2:1", "phase AA CONTINUOUS"):
        market.admin(*words.split())
    market.sleep(0.01)


@pytest.mark.parametrize(
    ("price", "terms", "change", "expected"),
    [
        (None, Terms(stop_price="11"), {"stop_price": "6"}, {"leaves_qty": 200}),
        ("12", Terms(stop_price="11"), {"qty": 150}, {"price": 60_000, "stop_price": 55_000}),
        (None, Terms(trail="1"), {"qty": 150}, {"trail": 5_000, "stop_price": 55_000}),
        ("9", Terms(), {"qty": 300}, {"price": 45_000, "leaves_qty": 300}),
        ("9", Terms(display_qty=10), {"price": "4"}, {"display_qty": 20, "leaves_qty": 200}),
        ("9", Terms(peg="primary", peg_offset="-0.1"), {"qty": 50}, {"peg_offset": -500}),
    ],
)
def test_an_amendment_keeps_what_a_split_has_converted(market, price, terms, change, expected):
    client = market.client("A")
    order = client.enter("AA", "BUY", 100, price, terms=terms)
    order.outcome(1)
    split_in_two(market)
    amended = client.amend(order, **change)
    view = view_of(market, amended)
    assert {name: getattr(view, name) for name in expected} == expected
    assert amended.leaves_qty == change.get("qty", 200)


def test_a_reduced_iceberg_keeps_the_display_quantity_that_a_split_has_converted(market):
    client = market.client("A")
    order = client.enter("AA", "BUY", 100, "9", terms=Terms(display_qty=50))
    order.outcome(1)
    client.cancel(order, 30)
    client.settle(1)
    split_in_two(market)
    assert view_of(market, client.amend(order, qty=400)).display_qty == 100


def test_a_stop_leg_moves_after_the_take_profit_has_reduced_it(market):
    client = market.client("A")
    stop = OrderRequest("AA", "SELL", 100, None, terms=Terms(stop_price="9.00"))
    link = client.link(None, [OrderRequest("AA", "SELL", 100, "10.05"), stop]).outcome(1)
    market.client("C").enter("AA", "BUY", 30, "10.05").wait(1)
    view = view_of(market, client.amend(link.legs[1], stop_price="9.50"))
    assert (view.leaves_qty, view.stop_price) == (70, 95_000)


def test_a_partial_fill_stays_part_of_the_total(market):
    client = market.client("A")
    order = client.enter("AA", "BUY", 100, "10.00")
    order.outcome(1)
    market.client("C").enter("AA", "SELL", 30, "10.00").wait(1)
    amended = client.amend(order, price=GOOD)
    assert view_of(market, amended).leaves_qty == 70
    assert (amended.order_qty, amended.cum_qty) == (100, 30)


def test_a_trailing_stop_limit_order_keeps_both_prices_that_it_has_reached(market):
    client = market.client("A")
    order = client.enter("AA", "SELL", 100, "9.40", terms=Terms(stop_price="9.50", trail="0.50"))
    order.outcome(1)
    trade(market, "10.05")
    view = view_of(market, client.amend(order, qty=50))
    assert (view.stop_price, view.price) == (95_500, 94_000)  # The limit belongs to 9.50.


@pytest.mark.parametrize("waits", [False, True])
@pytest.mark.parametrize("held", [0, 1, 2])
@pytest.mark.parametrize("first", [GOOD, OFF_TICK])
@pytest.mark.parametrize("second", [80, 10**7])
@pytest.mark.parametrize("last", ["cancel", "reduce", "amend"])
def test_a_request_on_any_version_reaches_the_open_order(last, second, first, held, waits):
    client = quoted_market(latency_ms=1).client("A")
    versions = [client.enter("AA", "BUY", 100, "9.50")]
    versions.append(client.amend(versions[0], price=first))
    versions.append(client.amend(versions[0], qty=second))
    if waits:
        client.settle()
    price, qty = 96_000 if first == GOOD else 95_000, 80 if second == 80 else 100
    if last == "amend":
        client.amend(versions[held], is_hidden=True)
    else:
        client.cancel(versions[held], 30 if last == "reduce" else 0)
    client.settle()
    expected = {"cancel": [], "reduce": [(price, 30, False)], "amend": [(price, qty, True)]}
    found = [(one.price, one.leaves_qty, one.terms.is_hidden) for one in client.open_orders()]
    assert found == expected[last]
    account = client.account()
    held = sum(price * qty for price, qty, _ in expected[last])
    assert (account.cash - account.available_cash) * 10_000 == held


@pytest.mark.parametrize(("rejected_count", "qty"), [(3, 50), (4, 100)])
def test_an_amendment_survives_three_pending_rejections_in_a_row(rejected_count, qty):
    client = quoted_market(latency_ms=1).client("A")
    order = client.enter("AA", "BUY", 100, "9.50")
    for _ in range(rejected_count):
        client.amend(order, price=OFF_TICK)
    last = client.amend(order, qty=50)
    client.settle()
    assert [(one.price, one.leaves_qty) for one in client.open_orders()] == [(95_000, qty)]
    assert last.state is (OrderState.LIVE if qty == 50 else OrderState.IGNORED)


def test_the_asyncio_client_follows_amendments_of_a_leg():
    market = quoted_market()

    async def scenario():
        client = await market.async_client("A")
        link = await client.bracket("AA", "BUY", 100, "10.10", stop_loss="9.00").outcome()
        (stop,) = link.legs
        client.amend(stop, stop_price="9.101")
        moved = client.amend(stop, stop_price="9.20")
        await client.settle()
        assert (link.legs, moved.terms.stop_price) == ([moved], 92_000)
        client.cancel(stop)
        await client.settle()
        assert moved.state is OrderState.CANCELED

    market.run_async(scenario())


@pytest.mark.parametrize("waits", [False, True])
@pytest.mark.parametrize("prices", [[GOOD], ["9.601"], [GOOD, "9.601", "9.70"]])
def test_a_cancel_follows_a_replace(waits, prices):
    market = quoted_market()
    client, bids = market.client("A"), market.book("AA").bids
    order = client.enter("AA", "BUY", 100, "9.50")
    for price in prices:
        client.replace(order, 100, price)
    if waits:
        client.settle()
    client.cancel(order)
    client.settle()
    assert (client.open_orders(), market.book("AA").bids) == ([], bids)
