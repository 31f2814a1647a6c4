"""A price is sent in the unit that the program means, or is not sent at all."""

import copy
import json
import re
from decimal import Decimal
from pathlib import Path

import numpy as np
import pytest

from oms.client import OrderRejected, OrderRequest, PriceUnits, Terms, price_units
from oms.lab import Market
from oms.wire.open_orders import packet
from tests.support.ouch_desk import CONFIG, RawClient, quoted_market, trade

BUY, SELL = ("AA", "BUY", 100), ("AA", "SELL", 100)
WAYS = {
    "enter": lambda client, _, price: client.enter(*BUY, price),
    "replace": lambda client, bid, price: client.replace(bid, 100, price),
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
        f"instrument scales AA {scale}",
        "phase AA CONTINUOUS",
    ):
        market.admin(*words.split())


@pytest.mark.parametrize("way", WAYS)
def test_every_price_argument_is_checked(way):
    client = fractional_market(reference_price="12.00").client("A")
    bid = client.enter(*BUY, price_units("12.05", 2))
    for price in ("12.05", 12.05, Decimal("12.05")):
        with pytest.raises(ValueError, match=r'pass price_units\("12.05", 2\)'):
            WAYS[way](client, bid, price)
    with pytest.raises(ValueError, match="count price units"):
        WAYS[way](client, bid, bid.price * 1.5)
    assert client.query_account() == bid.urn + 1
    WAYS[way](client, bid, bid.price.decimal)
    assert client.open_orders() != [bid]


def test_a_low_bid_and_a_small_trail_are_not_multiplied():
    client = fractional_market(reference_price="12.00").client("A")
    with pytest.raises(ValueError, match=r"would be sent as 100\.00"):
        client.enter(*BUY, "1.00")
    with pytest.raises(ValueError, match=r"would be sent as 5\.00"):
        client.enter(*SELL, None, terms=Terms(trail="0.05"))
    stop = client.enter(*SELL, None, terms=Terms(stop_price="0.11", trail="0.01"))
    client.amend(stop, qty=50).outcome(1)


def test_the_last_price_counts_without_a_reference_price():
    market = fractional_market()
    with market.client("A") as client, pytest.raises(ValueError, match="quantity scale"):
        client.enter(*BUY, "0.12")
    trade(market, PriceUnits(1_200))
    client = market.client("A")
    assert client.enter(*BUY, "0.12").price == 1_200
    market.client("B").enter(*SELL, PriceUnits(5_000))
    client.enter(*BUY, PriceUnits(5_000)).wait(1)
    assert client.enter(*BUY, "0.50").price == 5_000


@pytest.mark.parametrize("idle_s", [0, 60])
def test_a_change_of_scale_reaches_a_client_that_has_not_read_its_events(idle_s):
    market = quoted_market()
    client = market.client("A")
    client.enter(*BUY, "10.10")  # This fill has the former unit.
    market.sleep(idle_s)
    set_scale(market, 2)
    with pytest.raises(ValueError, match="quantity scale of 2"):
        client.enter(*BUY, "10.00")
    market.sleep(idle_s)
    set_scale(market, 0)
    assert client.enter(*BUY, "10.00").outcome(1).price == 100_000


def test_the_asyncio_client_receives_the_scales():
    market = fractional_market(reference_price="12.00")

    async def main():
        async with await market.async_client("A") as client:
            client.enter(*BUY, "12.05")

    with pytest.raises(ValueError, match="quantity scale of 2"):
        market.run_async(main())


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
        "round(bid * 1.002)",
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


def advised(message, value=None):
    """Evaluate the first argument that a message recommends."""
    return eval(re.search(r"pass (.+?) for ", str(message))[1], globals(), {"value": value})


@pytest.mark.parametrize("scale", range(5))
def test_the_advice_of_the_errors_and_the_manual_sends_the_intended_price(scale):
    market = fractional_market(
        reference_price="100", quantity_scale=scale, lot_size="1", tick_size="1"
    )
    client, one = market.client("A", strict_prices=True), 10 ** (4 - scale)
    order = client.enter(*BUY, PriceUnits(100 * one))
    wrong = [101, order.price * 1.01]
    if scale:
        wrong += ["101", "101.0001", order.price * 1.01 / one]
    for value in wrong:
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


def test_the_advice_for_every_argument_uses_the_scale():
    client = fractional_market(reference_price="12.00").client("A", strict_prices=True)
    bid = client.enter(*BUY, price_units("12.05", 2))
    for way in WAYS.values():
        for price in 12, bid.price / 100:
            with pytest.raises(ValueError, match=r"price_units\(.*, 2\) for (that price|12\.05)"):
                way(client, bid, price)
    for call in (
        lambda: client.enter("AA", "BUY", 1.25, bid.price),
        lambda: client.enter(*BUY, bid.price, terms=Terms(display_qty=1.25)),
        lambda: client.bracket("AA", "BUY", 1.25, None, stop_loss=bid.price),
        lambda: client.amend(bid, qty=1.25),
        lambda: client.cancel(bid, 1.25),
    ):
        with pytest.raises(ValueError, match=r"quantity scale of 2.*pass 125 for 1\.25"):
            call()


def test_the_warning_for_an_integer_uses_the_scale(monkeypatch, caplog):
    monkeypatch.setattr("oms.client.prices._has_warned", [])
    assert fractional_market().client("A").enter(*BUY, 12).price == 12
    assert "means 0.12." in caplog.text
    assert 'otherwise pass price_units("12", 2)' in caplog.text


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


def test_the_error_says_when_no_market_price_is_known():
    with pytest.raises(ValueError, match="received no market price"):
        fractional_market().client("A").enter(*BUY, "0.12")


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
    client.enter(*BUY, price_units("9.55", 2))
    assert "BUY 100 AA @ 9.50" in repr(order)
