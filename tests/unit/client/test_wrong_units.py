"""A price is sent in the unit that the program means, or is not sent at all."""

import copy
import json
import re
from decimal import Decimal
from pathlib import Path

import numpy as np
import pytest

from oms.admin import InvalidField
from oms.client import (
    Executed,
    OrderRejected,
    OrderRequest,
    PriceUnits,
    QuantityUnits,
    Terms,
    feed_prices,
    price_units,
)
from oms.errors import InvalidArgument
from oms.lab import Market
from oms.wire.open_orders import packet
from tests.support.ouch_desk import CONFIG, RawClient, quoted_market

LOT = QuantityUnits(100)
BUY, SELL = ("AA", "BUY", LOT), ("AA", "SELL", LOT)
WAYS = {
    "enter": lambda client, _, price: client.enter(*BUY, price),
    "replace": lambda client, bid, price: client.replace(bid, LOT, price),
    "amend": lambda client, bid, price: client.amend(bid, price=price),
    "amend stop": lambda client, bid, price: client.amend(bid, stop_price=price),
    "stop": lambda client, _, price: client.enter(*SELL, None, terms=Terms(stop_price=price)),
    "trail": lambda client, _, price: client.enter(*SELL, None, terms=Terms(trail=price)),
    "offset": lambda client, bid, price: client.enter(
        *BUY, bid.price, terms=Terms(peg="primary", peg_offset=price)
    ),
    "take_profit": lambda client, _, price: client.bracket(*BUY, None, take_profit=price),
    "stop_loss": lambda client, _, price: client.bracket(*BUY, None, stop_loss=price),
    "stop_limit": lambda client, bid, price: client.bracket(
        *BUY, None, stop_loss=bid.price, stop_limit=price
    ),
    "link": lambda client, _, price: client.link(
        OrderRequest(*BUY, None), [OrderRequest(*SELL, price)]
    ),
}


def fractional_market(**settings):
    instrument = {"symbol": "AA", "quantity_scale": 2, "lot_size": "0.01", **settings}
    return Market(CONFIG | {"instruments": [instrument]})


def set_scale(market, scale):
    for words in (
        "phase AA HALTED",
        "cancel --symbol AA",
        f"instrument scales AA {scale} --loosen-limits",
        "phase AA CONTINUOUS",
    ):
        market.admin(*words.split())


@pytest.mark.parametrize("way", WAYS)
def test_every_price_argument_has_one_meaning(way):
    client = fractional_market(reference_price="12.00").client("A")
    bid = client.enter(*BUY, "12.05")
    for price, text in (
        (12, r'pass "12" for a price of 12, or PriceUnits\(12\) for 0.12'),
        (price_units("12.05"), 'would be sent as 1205, .*pass "12.05"'),
        (bid.price + price_units("0.01"), "converted with other decimals"),
        (bid.price * 1.5, "count price units"),
        ("0.1205", "one share or of the smallest|not a multiple of 0.01"),
    ):
        with pytest.raises(ValueError, match=text):
            WAYS[way](client, bid, price)
    assert client.query_account() == bid.urn + 1
    returned = bid.price, bid.price.text, bid.price.decimal, bid.price_decimal
    for price in ("12.05", 12.05, Decimal("12.05"), price_units("12.05", 2), *returned):
        sent = WAYS[way](client, bid, price)
        last = getattr(sent, "orders", [sent])[-1]
        prices = last.price, last.terms.stop_price, last.terms.trail, last.terms.peg_offset
        assert prices.count(1_205) == 1 + (way in ("amend stop", "offset", "stop_limit"))


def test_a_price_near_the_market_in_the_other_unit_is_not_guessed():
    client = fractional_market(reference_price="12.00").client("A")
    for price in ("0.12", 0.12, "1.00"):
        with pytest.raises(ValueError, match="one share or of the smallest quantity") as error:
            client.enter(*BUY, price)
        assert client.enter(*BUY, advised(error.value)).price == round(float(price) * 100)
    assert client.enter(*BUY, "2.00").price == 200
    assert client.enter(*SELL, None, terms=Terms(trail="0.05")).terms.trail == 5


def test_the_last_price_counts_without_a_reference_price():
    market = fractional_market()
    market.client("B").enter(*SELL, "12.00")
    market.client("C").enter(*BUY, "12.00").wait(1)
    with pytest.raises(ValueError, match="one share or of the smallest quantity"):
        market.client("A").enter(*BUY, "0.12")


QUANTITY_WAYS = {
    "enter": lambda client, _, qty: client.enter("AA", "BUY", qty, "12.00").order_qty,
    "replace": lambda client, bid, qty: client.replace(bid, qty, "12.00").order_qty,
    "amend": lambda client, bid, qty: client.amend(bid, qty=qty).order_qty,
    "cancel": lambda client, bid, qty: client.cancel(bid, qty) or client.settle() or bid.order_qty,
    "display": lambda client, bid, qty: client.amend(bid, display_qty=qty).terms.display_qty,
    "min_qty": lambda client, _, qty: (
        client.enter("AA", "BUY", "9", "12.00", tif="IOC", terms=Terms(min_qty=qty)).terms.min_qty
    ),
    "bracket": lambda client, _, qty: (
        client.bracket("AA", "BUY", qty, "12.00", stop_loss="11.00").legs[0].order_qty
    ),
}


@pytest.mark.parametrize("way", QUANTITY_WAYS.values(), ids=QUANTITY_WAYS)
def test_every_fractional_quantity_has_one_meaning(way):
    client = fractional_market(reference_price="12.00").client("A")
    bid = client.enter("AA", "BUY", "500", "12.00")
    for qty in (2, 2.0, Decimal(2), np.int64(2)):
        with pytest.raises(ValueError, match=r'"2" for 2 shares, or QuantityUnits\(2\) for 0.02'):
            way(client, bid, qty)
    with pytest.raises(ValueError, match=r'as a string, such as "1\.25"'):
        way(client, bid, 1.25)
    assert client.query_account() == bid.urn + 1
    assert [way(client, bid, qty) for qty in ("2", "1.25", QuantityUnits(7))] == [200, 125, 7]


def test_the_returned_numbers_of_a_fractional_instrument_can_be_sent_back():
    market = fractional_market(reference_price="12.00")
    client = market.client("A")
    market.client("B").enter("AA", "SELL", "1.25", "12.00").outcome(1)
    before = client.account().positions.get("AA", 0)
    order = client.enter("AA", "BUY", "2.5", "12.00")
    (fill,) = (one for one in client.events(0.1) if isinstance(one, Executed))
    bought = client.account().positions["AA"] - before
    for qty in (order.cum_qty, fill.leaves_qty, 0 + fill.last_qty, bought, order.order_qty // 2):
        assert client.enter("AA", "BUY", qty, "11.00").order_qty == 125
    for price in (fill.last_price, fill.last_price_decimal, order.avg_price_decimal):
        assert client.enter(*BUY, price).price == 1_200
    with pytest.raises(ValueError, match="may count shares"):
        client.enter("AA", "BUY", 200 - order.cum_qty, "11.00")


def test_a_number_that_was_computed_in_units_is_not_read_as_shares_or_currency():
    market = fractional_market(reference_price="12.00")
    client, admin, other = market.client("A"), market.administrator, market.counterparty
    order = client.enter("AA", "BUY", "10", "12.00")
    qty, price = order.order_qty, order.price_decimal
    for wrong in (qty / 2, qty * Decimal("0.5"), 0.3333 * qty, str(qty), f"{qty}"):
        with pytest.raises(ValueError, match="may count shares"):
            client.enter("AA", "BUY", wrong, "12.00")
        with pytest.raises(InvalidArgument, match="may count shares"):
            other.bid("AA", [(wrong, "11.00")])
        with pytest.raises(InvalidField, match=r"may count shares|must be exact"):
            admin.deposit_shares("A", "AA", wrong)
    for wrong in (order.price * Decimal(10), price * 10):
        with pytest.raises(InvalidField, match="not an amount of the currency"):
            admin.deposit("A", wrong)
    with pytest.raises(ValueError, match="count price units"):
        client.enter(*SELL, str(order.price))
    with pytest.raises(InvalidArgument, match="unknown unit"):
        other.bid("AA", [("1", price - Decimal("0.05"))])
    assert client.enter(*SELL, None, terms=Terms(trail=price * Decimal("0.2"))).terms.trail == 240


def test_the_administrator_and_the_counterparty_read_numbers_as_the_client_does():
    market = fractional_market(reference_price="12.00")
    admin, other = market.administrator, market.counterparty
    for call in (
        lambda: admin.set_last_price("AA", 12),
        lambda: admin.deposit("A", 1_000),
        lambda: admin.deposit("A", admin.account("A").cash),
        lambda: admin.deposit_shares("A", "AA", 5),
        lambda: admin.transfer("A", "B", 5, symbol="AA"),
        lambda: admin.add_trader("NEW", shares={"AA": 5}),
        lambda: admin.add_instrument("BB", reference_price=12),
        lambda: admin.set_limits("A", max_order_qty=100),
        lambda: admin.set_limits("A", max_order_qty="100"),
    ):
        with pytest.raises(InvalidField, match=r"may count .*; pass .*, or "):
            call()
    for level in (("1", 13), (1, "13")):
        with pytest.raises(InvalidArgument, match="may count"):
            other.offer("AA", [level])
    (instrument,) = admin.directory().instruments
    with pytest.raises(InvalidArgument, match="counts units"):
        market.admin("instrument", "price", "AA", instrument.reference_price)
    admin.set_last_price("AA", instrument.reference_price + instrument.tick_size)
    (offer,) = other.offer("AA", [(LOT, admin.directory().instruments[0].last_price)])
    assert (offer.state().qty, offer.state().price) == (1, Decimal("12.01"))
    admin.set_limits("A", max_order_qty=QuantityUnits(10_000))
    client = market.client("A")
    client.enter("AA", "SELL", "100", admin.book("AA").asks[0].price).outcome(1)
    assert client.enter(*SELL, admin.orders("A").orders[0].price).price == 1_201
    with pytest.raises(OrderRejected):
        client.enter("AA", "SELL", "100.01", "12.01").outcome(1)


def test_a_price_of_the_administrator_or_a_book_is_that_of_one_share_in_every_form():
    market = fractional_market(reference_price="12.00")
    admin = market.administrator
    market.client("A").enter(*BUY, "12.00").outcome(1)
    for price in (
        admin.directory().instruments[0].reference_price,
        admin.book("AA").bids[0].price,
        admin.orders("A").orders[0].price,
        market.book("AA").bids[0].price,
    ):
        assert price.text == "12.00"
        for form in (price, price.text, price.decimal):
            admin.set_last_price("AA", form)
            assert admin.directory().instruments[0].last_price == 1_200


@pytest.mark.parametrize("idle_s", [0, 60])
def test_a_change_of_scale_reaches_a_client_that_has_not_read_its_events(idle_s):
    market = quoted_market()
    client = market.client("A")
    client.enter(*BUY, "10.10")  # This fill has the former unit.
    market.sleep(idle_s)
    set_scale(market, 2)
    with pytest.raises(ValueError, match="may count shares"):
        client.enter("AA", "BUY", 100, "10.00")
    assert client.enter(*BUY, "10.00").price == 1_000
    market.sleep(idle_s)
    set_scale(market, 0)
    assert client.enter(*BUY, "10.00").outcome(1).price == 100_000


def test_the_asyncio_client_receives_the_scales():
    market = fractional_market(reference_price="12.00")

    async def main():
        async with await market.async_client("A") as client:
            return client.enter(*BUY, "12.05").price

    assert market.run_async(main()) == 1_205


def test_only_a_connection_that_asks_receives_the_scales():
    market = quoted_market()
    raw = RawClient(market)
    raw.write(packet(b"+enable extensions"))
    set_scale(market, 2)
    raw.write(packet(b"+anything"))
    assert not any(b"scale" in frame for frame in raw.frames)
    raw.write(packet(b"+enable scales"))
    assert raw.frames[-2:] == [b"+scale 2 1000 AA", b"+end of scales"]


def evaluate(expression, kind=PriceUnits):
    return eval(expression, globals(), {"bid": kind(100_000), "ask": kind(100_200)})


@pytest.mark.parametrize(
    "expression",
    [
        "bid * 1.01",
        "(bid + ask) / 2",
        "bid * Decimal('1.01')",
        "round(bid * 1.01, 2)",
        "bid + 0.01",
        "bid + (ask - bid) / 2",
        "bid * 0.5 + ask * 0.5",
        "bid * 0.01",
        "bid * 1.01 // 100 * 100",
        "(bid / Decimal(3)).quantize(Decimal(1))",
        "copy.deepcopy(bid * 1.01)",
    ],
)
def test_a_result_that_counts_units_has_its_value_but_is_no_price(expression):
    result, plain = evaluate(expression), evaluate(expression, int)
    assert (result, repr(result), hash(result)) == (plain, repr(plain), hash(plain))
    with pytest.raises(ValueError, match="count price units"):
        price_units(result)


@pytest.mark.parametrize(
    "expression",
    [
        "ask / 10_000",
        "round(ask * 0.0001, 2)",
        "ask * Decimal('0.0001')",
        "(ask + ask) / 2 / 10_000",
        "ask / 100 / 100",
        "(bid // 100 + 2) / 100",
        "bid // 10_000 + 0.02",
        "PriceUnits(round(bid * 1.002))",
        "round(10 * (ask / bid), 2)",
        "round(bid * 1.002 / 1e4, 2)",
        "10 + (ask - bid - 180) * 0.001",
        "(ask + ask) // 2",
    ],
)
def test_a_converted_result_is_a_price(expression):
    assert price_units(evaluate(expression)) == 100_200


def test_other_uses_of_a_price_are_unchanged():
    price = PriceUnits(1_205)
    assert price_units(price / 100, 2) == price
    assert type(price * 3) is int
    assert list(price / 2 * np.array([2, 4])) == list(price * np.array([1, 2])) == [1_205, 2_410]
    assert json.dumps(price / 2) == "602.5"
    assert copy.deepcopy(price // 100) == 12
    assert price / Decimal("1e-999") == Decimal("1205e999")


def test_an_unmarked_number_of_units_is_recognized_by_its_size():
    client = quoted_market().client("A")
    bid = client.enter(*BUY, "10.00")
    with pytest.raises(ValueError, match="count price units"):
        client.amend(bid, price=1.01 * bid.price)
    bought = client.enter(*BUY, None)
    bought.wait(1)
    with pytest.raises(ValueError, match="count price units"):
        client.enter(*SELL, bought.avg_price)


@pytest.mark.parametrize(
    "source", ["order", "earlier order", "one-sided book", "market data", "feed", "cheap fill"]
)
def test_a_multiple_of_any_returned_price_is_recognized(source, monkeypatch):
    monkeypatch.setattr(feed_prices, "_READERS", {})
    market = Market(CONFIG)
    feed, books = market.feed("md.AA|"), market.market_data("AA")
    client = market.client("A")
    if source == "cheap fill":
        market.client("B").enter(*SELL, "0.03")
        client.enter(*BUY, "0.03").wait(1)
        price = PriceUnits(300)
    else:
        order = (client if "order" in source else market.client("B")).enter(*BUY, "10.00")
        order.outcome(1)
        price = order.price
    if source == "earlier order":
        client.close()
        client = market.client("A")
    elif source == "market data":
        while books.next(0.1):
            price = books["AA"].best[0]
    elif source == "feed":
        price = feed.next(1).bid_price
    if source != "one-sided book":  # A client of a real venue has no book.
        client.session.drafts.scales.best_prices = lambda _: [0, 0]
    for computed in (1.01 * price, Decimal("1.01") * price, price * 101 / 100):
        with pytest.raises(ValueError, match="count price units"):
            client.enter(*BUY, computed)
    assert client.enter(*BUY, price / 10_000).price == price


def advised(message, value=None):
    """Evaluate the first argument that a message recommends."""
    return eval(re.search(r"pass (.+?) for ", str(message))[1], globals(), {"value": value})


@pytest.mark.parametrize("scale", range(5))
def test_the_advice_of_the_errors_and_the_manual_sends_the_intended_price(scale):
    market = fractional_market(
        reference_price="100", quantity_scale=scale, lot_size="1", tick_size="1"
    )
    client, one = market.client("A"), 10 ** (4 - scale)
    order = client.enter(*BUY, PriceUnits(100 * one))
    for value in [101] + [order.price * 1.01] * (scale < 4):
        with pytest.raises(ValueError, match="pass") as error:
            client.enter(*BUY, value)
        assert client.enter(*BUY, advised(error.value, value)).price == 101 * one
    page = (Path(__file__).parents[3] / "docs/client.md").read_text()
    paragraph = page.split("Compute new prices in units")[1]
    setup, cent, percent = re.findall("`(.+?)`", paragraph)[:3]
    names = {"client": client, "order": order}
    names["decimals"] = eval(setup.removeprefix("decimals = "), globals(), names)
    for expression in cent.replace("0.01", "1"), percent:
        assert client.enter(*BUY, eval(expression, globals(), names)).price == 101 * one


def test_the_midpoint_of_a_book_in_the_lab_is_not_sent_as_a_decimal_price():
    market = quoted_market()
    client, book = market.client("A"), market.book("AA")
    in_units = (book.bids[0].price + book.asks[0].price) / 2
    midpoint = (int(book.bids[0].price) + int(book.asks[0].price)) / 2  # It is a plain float.
    for price in (in_units, midpoint):
        with pytest.raises(ValueError, match=r"PriceUnits\(round\(value\)\) for 10.0000"):
            client.enter(*BUY, price)
        assert client.enter(*BUY, price / 10_000).price == 100_000
    assert client.enter(*SELL, 600.0).price == 6_000_000
    with pytest.raises(OrderRejected, match="UNKNOWN_INSTRUMENT"):
        client.enter("OTHER", "BUY", 1, midpoint).outcome(1)


def test_cancel_all_leaves_no_order_under_a_rate_limit():
    market = quoted_market()
    client = market.client("A")
    for _ in range(40):
        client.enter("AA", "BUY", 1, "9.00")
    client.settle()
    market.admin("set-risk", "--user", "A", "--order-rate", "10")
    assert len(client.cancel_all()) == 40
    client.settle()
    assert client.open_orders() == []


def test_a_price_with_other_decimals_does_not_change_a_known_scale():
    client = quoted_market().client("A")
    client.quantity_scales.clear()  # A gateway does not send the scale 0.
    order = client.enter(*BUY, "9.50")
    with pytest.raises(ValueError, match=r"would be sent as 0\.0955"):
        client.enter(*BUY, price_units("9.55", 2))
    assert "BUY 100 AA @ 9.50" in repr(order)
