"""A Binance market order can spend the whole balance, whatever the market collar is."""

import asyncio
from decimal import Decimal

import pytest

from oms.gateways.api.schema import contract as c
from oms.gateways.dialects.binance.market_buys import payable_quantity
from oms.messages import admin_commands as ac
from tests.unit.gateways.dialects.binance.binance_client import (
    call,
    column,
    error,
    other_enters,
    user_stream,
)
from tests.unit.gateways.dialects.binance.test_binance_orders import MARKET, query
from tests.unit.gateways.dialects.binance.test_binance_requests import INSUFFICIENT, now_ms
from tests.unit.gateways.served_api import play
from tests.unit.gateways.test_order_changes import OAK, administer

ACCOUNT_ID = 2


async def prepare(served, price_collar_bps=8_000, offered=5_000):
    """The account has 100,000 in cash and pays a fee of 0.1%. The market collar is 20%."""
    balances = (await call(served, "GET", "account"))["balances"]
    cash = next(int(one["free"]) for one in balances if one["asset"] == "USD")
    administer(served.venue, ac.DepositCash, ACCOUNT_ID, (100_000 - cash) * 10_000)
    administer(served.venue, ac.SetInstrument, OAK, 1, 100, 1_000_000, price_collar_bps, 2_000)
    administer(served.venue, ac.SetFees, 1, 0, 10_000, 10_000, 1)
    administer(served.venue, ac.SetFees, 1, ACCOUNT_ID)
    await other_enters(served, "SELL", 100, offered)


@pytest.mark.parametrize(
    ("size", "filled", "price_collar_bps"),
    [
        ({"quoteOrderQty": 85_000}, "850", 8_000),
        ({"quoteOrderQty": 85_000}, "850", 500),
        ({"quoteOrderQty": 99_000}, "990", 8_000),
        ({"quoteOrderQty": 100_000}, "999", 8_000),  # The rest pays the fee.
        ({"quantity": 999}, "999", 8_000),
    ],
)
def test_an_order_for_most_of_the_cash_is_filled_as_a_market_order(size, filled, price_collar_bps):
    async def scenario(served):
        await prepare(served, price_collar_bps)
        async with user_stream(served) as stream:
            terms = MARKET | size | {"timestamp": now_ms(served)}
            entered = await call(served, "POST", "order", **terms)
            events = await stream.reports(2)
        assert [(one["x"], one["o"], one["p"]) for one in events] == [
            ("NEW", "MARKET", "0"),
            ("TRADE", "MARKET", "0"),
        ]
        repeated = await call(served, "POST", "order", **terms)
        assert repeated["orderId"] == entered["orderId"]
        for order in (entered, await query(served, entered)):
            assert (order["status"], order["executedQty"]) == ("FILLED", filled)
            assert (order["type"], order["price"], order["timeInForce"]) == ("MARKET", "0", "GTC")
            assert order["origQuoteOrderQty"] == str(size.get("quoteOrderQty", 0))

    play(scenario)


def test_simultaneous_orders_can_share_the_cash():
    async def scenario(served):
        await prepare(served)
        orders = await asyncio.gather(
            *(
                call(served, "POST", "order", **MARKET | {"quantity": qty})
                for qty in (332, 333, 334)
            )
        )
        assert column(orders, "executedQty") == ["332", "333", "334"]

    play(scenario)


def test_the_remainder_of_such_an_order_expires():
    async def scenario(served):
        await prepare(served, offered=500)
        entered = await call(served, "POST", "order", **MARKET | {"quantity": 900})
        assert (entered["status"], entered["executedQty"]) == ("EXPIRED", "500")

    play(scenario)


def test_an_order_for_more_than_the_cash_is_rejected():
    async def scenario(served):
        await prepare(served)
        for size in ({"quoteOrderQty": 100_001}, {"quantity": 1_000}):
            assert (await error(served, "POST", "order", **MARKET | size))["msg"] == INSUFFICIENT

    play(scenario)


def test_the_new_order_of_a_cancel_replace_can_spend_what_the_old_one_had_reserved():
    async def scenario(served):
        await prepare(served)
        bid = MARKET | {"type": "LIMIT_MAKER", "quantity": 900, "price": 99}
        old = {"cancelOrderId": (await call(served, "POST", "order", **bid))["orderId"]}
        terms = MARKET | old | {"quantity": 990, "cancelReplaceMode": "STOP_ON_FAILURE"}
        await call(served, "POST", "order/cancelReplace", **terms)
        orders = await call(served, "GET", "allOrders", symbol="OAK")
        assert column(orders, "status") == ["CANCELED", "FILLED"]

    play(scenario)


def test_the_payable_quantity_equals_that_of_a_naive_model():
    prices = [10, 10, 10, 11, 11, 15, 15, 15, 15]  # Each share that is offered has one entry.
    asks = [c.Level(str(one), str(prices.count(one)), 1) for one in sorted(set(prices))]
    for budget in range(150):
        payable = [count for count, price in enumerate(prices, 1) if count * price <= budget]
        assert payable_quantity(Decimal(budget), asks, Decimal(1)) == max(payable, default=0)
