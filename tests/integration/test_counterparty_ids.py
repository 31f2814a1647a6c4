"""The counterparty finds and shows an order by the ID that a Binance or Alpaca client sent."""

import contextlib

import pytest

from tests.support.fault_clients import Alpaca, Binance, Person

pytestmark = pytest.mark.integration


@pytest.fixture
def binance(venue, new_user):
    with contextlib.closing(Binance(Person(venue, new_user()))) as client:
        yield client


def test_an_id_that_is_used_again_finds_the_new_order(binance, venue_counterparty):
    for _ in range(3):
        assert binance.enter(newClientOrderId="bid") == "ok"
        order = venue_counterparty.order("bid")
        state = order.state()
        assert (state.order_id, state.client_order_id) == (int(binance.order), "bid")
        order.reject_cancel()
        assert binance.cancel().startswith("rejected")
        assert binance.cancel() == "ok"
        assert venue_counterparty.order("bid").state().order_id == state.order_id


def test_an_id_that_an_amendment_has_freed_finds_the_new_order(binance, venue_counterparty):
    assert binance.enter(newClientOrderId="old") == "ok"
    change = {"orderId": binance.order, "newQty": 5, "newClientOrderId": "new"}
    assert binance._ask_signed("PUT", "order/amend/keepPriority", **change)[0] == 200
    assert venue_counterparty.order("old").state().qty == 5
    assert binance.enter(newClientOrderId="old") == "ok"
    assert [venue_counterparty.order(name).state().qty for name in ("old", "new")] == [10, 5]


def test_an_order_of_a_list_is_found_by_both_forms_of_its_id(binance, venue_counterparty):
    status, _ = binance._ask_signed(
        "POST", "orderList/oto", workingType="LIMIT", workingSide="BUY", workingPrice=90,
        workingQuantity=10, workingTimeInForce="GTC", pendingType="LIMIT", pendingSide="SELL",
        pendingPrice=110, pendingQuantity=10, pendingTimeInForce="GTC",
        listClientOrderId="pair", workingClientOrderId="in", pendingClientOrderId="out",
    )  # fmt: skip
    assert status == 200
    for name in ("out", "out~list~pair"):
        state = venue_counterparty.order(name).state()
        assert (state.client_order_id, state.side) == ("out", "SELL")


def test_a_market_order_that_was_entered_again_is_found(venue, new_user, venue_counterparty):
    with contextlib.closing(Alpaca(Person(venue, new_user()))) as client:
        qty = int(float(client.ask("GET", "/alpaca/v2/account")[1]["cash"]) / 108)
        venue_counterparty.offer("ALDER", [(1, "108.00")])
        status, body = client.ask(
            "POST", "/alpaca/v2/orders", symbol="ALDER", side="buy", type="market",
            time_in_force="day", qty=str(qty), client_order_id="all",
        )  # fmt: skip
        assert status == 200, body
        for name in ("all", "all~m"):
            state = venue_counterparty.order(name).state()
            assert (state.client_order_id, state.qty, state.filled_qty) == ("all", qty, 1)
