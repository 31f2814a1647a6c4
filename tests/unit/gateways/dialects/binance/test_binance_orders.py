"""Binance's single orders: their types, statuses, figures, IDs and changes."""

from decimal import Decimal

import pytest

from oms.gateways.api.schema import contract as c
from oms.gateways.dialects.binance.order_terms import quantity_for
from oms.messages import admin_commands as ac
from tests.support.documented import check
from tests.unit.gateways.dialects.binance.binance_client import (
    call,
    column,
    error,
    other_enters,
    send,
    trade_at,
)
from tests.unit.gateways.dialects.binance.binance_trading_table import FAILED_REPLACE
from tests.unit.gateways.served_api import play
from tests.unit.gateways.test_order_changes import administer, split

LIMIT = {
    "symbol": "OAK",
    "side": "BUY",
    "type": "LIMIT",
    "timeInForce": "GTC",
    "quantity": 10,
    "price": 99,
}
SALE = {"symbol": "OAK", "side": "SELL", "quantity": 1, "newOrderRespType": "RESULT"}
TOO_LARGE = {"quantity": 1_000_001}
MARKET = {"symbol": "OAK", "side": "BUY", "type": "MARKET"}


async def limit(served, **changes):
    return await call(served, "POST", "order", **LIMIT | changes)


async def query(served, entered):
    return await call(served, "GET", "order", symbol="OAK", orderId=entered["orderId"])


async def by_name(served, name):
    return await call(served, "GET", "order", symbol="OAK", origClientOrderId=name)


def test_an_order_that_its_owner_did_not_cancel_has_expired_with_a_reason():
    async def scenario(served):
        for terms, reason in (
            (LIMIT | {"timeInForce": "IOC"}, "UNFILLED_IOC_QUANTITY_EXPIRED"),
            (MARKET | {"quantity": 10}, "INSUFFICIENT_LIQUIDITY"),
            (LIMIT | {"timeInForce": "FOK"}, "UNFILLED_FOK_ORDER_EXPIRED"),
        ):
            await other_enters(served, "SELL", 99, 4)
            entered = await call(served, "POST", "order", **terms)
            assert (entered["status"], entered["expiryReason"]) == ("EXPIRED", reason)
            assert entered["timeInForce"] == terms.get("timeInForce", "GTC")
        resting = await limit(served, price=98)
        administer(served.venue, ac.AdminCancelOrder, resting["orderId"])
        found = await query(served, resting)
        assert (found["status"], found["expiryReason"]) == ("EXPIRED", "EXCHANGE_CANCELED")

    play(scenario)


def test_self_trade_prevention_expires_the_orders_that_its_mode_names():
    async def scenario(served):
        for mode, statuses in (
            ("EXPIRE_BOTH", ["EXPIRED_IN_MATCH", "EXPIRED_IN_MATCH"]),
            ("NONE", ["FILLED", "FILLED"]),
            ("EXPIRE_MAKER", ["EXPIRED_IN_MATCH", "NEW"]),
            ("EXPIRE_TAKER", ["NEW", "EXPIRED_IN_MATCH"]),
        ):
            maker = await limit(served, side="SELL")
            taker = await limit(served, selfTradePreventionMode=mode)
            found = [await query(served, one) for one in (maker, taker)]
            assert column(found, "status") == statuses
            assert taker["selfTradePreventionMode"] == mode
            await send(served, "DELETE", "openOrders", symbol="OAK")
        assert taker["preventedQuantity"] == "10"

    play(scenario)


@pytest.mark.parametrize(
    ("terms", "harmless_price", "trigger_price"),
    [
        ({"type": "STOP_LOSS", "stopPrice": 98}, 102, 98),
        ({"type": "STOP_LOSS_LIMIT", "stopPrice": 98, "price": 96, "timeInForce": "GTC"}, 102, 97),
        ({"type": "TAKE_PROFIT", "stopPrice": 102}, 98, 102),
        (
            {"type": "TAKE_PROFIT_LIMIT", "stopPrice": 102, "price": 104, "timeInForce": "GTC"},
            98,
            103,
        ),
        ({"type": "TAKE_PROFIT", "stopPrice": 98, "side": "BUY"}, 102, 98),
        ({"type": "STOP_LOSS", "trailingDelta": 200}, 103, 100),
        ({"type": "TAKE_PROFIT", "trailingDelta": 200}, 103, 100),
    ],
)
def test_a_triggered_order_keeps_its_terms_and_begins_to_work(terms, harmless_price, trigger_price):
    async def scenario(served):
        await trade_at(served, 100)
        entered = await call(served, "POST", "order", **SALE | terms)
        await trade_at(served, harmless_price)
        waiting = await query(served, entered)
        assert (waiting["isWorking"], waiting["workingTime"]) == (False, -1)
        served.pass_time(1_000_000_000)
        await trade_at(served, trigger_price)
        await served.restart()
        found = await query(served, entered)
        assert found["isWorking"]
        assert found["workingTime"] >= found["time"] + 1_000
        expected = {"price": 0, "stopPrice": 0} | terms
        assert {name: str(found[name]) for name in expected} == {
            name: str(value) for name, value in expected.items()
        }

    play(scenario)


def test_a_split_converts_a_take_profit_order():
    async def scenario(served):
        await trade_at(served, 100)
        terms = {"type": "TAKE_PROFIT_LIMIT", "stopPrice": 102, "price": 104, "timeInForce": "GTC"}
        entered = await call(served, "POST", "order", **SALE | terms)
        split(served.venue, 2, 1)
        found = await query(served, entered)
        assert [found[name] for name in ("origQty", "stopPrice", "price")] == ["2", "51", "52"]
        assert (found["type"], found["isWorking"]) == ("TAKE_PROFIT_LIMIT", False)

    play(scenario)


def test_the_response_type_has_a_default_for_each_order_type():
    async def scenario(served):
        maker = {"symbol": "OAK", "side": "BUY", "type": "LIMIT_MAKER", "quantity": 10, "price": 99}
        for terms, fields in (
            (LIMIT, {"status", "fills"}),
            (LIMIT | {"newOrderRespType": "ACK"}, set()),
            (maker, set()),
            (maker | {"newOrderRespType": "RESULT", "icebergQty": 5}, {"status", "icebergQty"}),
        ):
            entered = await call(served, "POST", "order", **terms)
            assert entered.keys() & {"status", "fills", "icebergQty"} == fields

    play(scenario)


def test_the_filled_value_is_the_exact_sum_of_the_fills():
    async def scenario(served):
        await other_enters(served, "SELL", 100, 1)
        await other_enters(served, "SELL", "100.01", 2)
        entered = await limit(served, quantity=3, price=101)
        assert entered["cummulativeQuoteQty"] == "300.02"
        assert column(entered["fills"], "price") == ["100", "100.01"]
        administer(served.venue, ac.BustTrade, entered["fills"][0]["tradeId"])
        assert (await query(served, entered))["cummulativeQuoteQty"] == "200.02"

    play(scenario)


def test_an_order_for_an_amount_spends_at_most_that_amount_and_remembers_it():
    async def scenario(served):
        empty = await error(served, "POST", "order", **MARKET, quoteOrderQty=5000)
        assert empty["msg"] == "Order book liquidity is less than symbol minimum quantity."
        await other_enters(served, "SELL", 100, 1)
        await other_enters(served, "SELL", 104, 50)
        small = await error(served, "POST", "order", **MARKET, quoteOrderQty=99)
        assert small["msg"] == "Filter failure: LOT_SIZE"
        entered = await call(served, "POST", "order", **MARKET, quoteOrderQty="5000.00")
        assert (entered["cummulativeQuoteQty"], entered["status"]) == ("4988", "FILLED")
        await served.restart()
        assert (await query(served, entered))["origQuoteOrderQty"] == "5000"

    play(scenario)


@pytest.mark.parametrize(
    ("amount", "is_whole_side", "quantity"),
    [
        ("9", True, "0.5"),
        ("10", True, "1"),
        ("49.99", True, "2.5"),
        ("90", True, "5"),
        ("90", False, "3"),
    ],
)
def test_the_quantity_for_an_amount_follows_the_book(amount, is_whole_side, quantity):
    levels = [c.Level("10", "1", 1), c.Level("20", "2", 1)]
    found = quantity_for(Decimal(amount), levels, Decimal("0.5"), is_whole_side=is_whole_side)
    assert found == Decimal(quantity)


def test_a_client_order_id_is_taken_only_while_its_order_is_open():
    async def scenario(served):
        rejected = await error(
            served, "POST", "order", **LIMIT | TOO_LARGE, newClientOrderId="grid"
        )
        assert rejected["code"] == -1013
        unknown = await error(served, "GET", "order", symbol="OAK", origClientOrderId="grid")
        assert unknown["code"] == -2013
        order_ids = []
        for step in ("nothing", "restart", "new day", "nothing"):
            entered = await limit(served, newClientOrderId="grid")
            assert (entered["clientOrderId"], entered["status"]) == ("grid", "NEW")
            order_ids.append(entered["orderId"])
            if step == "restart":
                await served.restart(is_past_kept=False)
            elif step == "new day":
                served.new_day()
            for price in (99, 98):
                terms = LIMIT | {"price": price, "newClientOrderId": "grid"}
                duplicate = await error(served, "POST", "order", **terms)
                assert (duplicate["code"], duplicate["msg"]) == (-2010, "Duplicate order sent.")
            assert (await by_name(served, "grid"))["orderId"] == entered["orderId"]
            await call(served, "DELETE", "order", symbol="OAK", origClientOrderId="grid")
        assert len(set(order_ids)) == 4

    play(scenario)


def test_the_same_request_after_a_fill_enters_a_second_order():
    async def scenario(served):
        await other_enters(served, "SELL", 99, 50)
        orders = [await limit(served, newClientOrderId="grid") for _ in range(3)]
        assert column(orders, "status") == ["FILLED"] * 3
        assert len(set(column(orders, "orderId"))) == 3
        assert (await by_name(served, "grid"))["orderId"] == orders[-1]["orderId"]

    play(scenario)


def test_a_cancel_checks_both_ids_and_its_restrictions_and_has_its_own_id():
    async def scenario(served):
        entered = await limit(served, newClientOrderId="mine")
        target = {"symbol": "OAK", "orderId": entered["orderId"]}
        for method, wrong, code in (
            ("GET", {"origClientOrderId": "other"}, -2039),
            ("DELETE", {"origClientOrderId": "other"}, -2011),
            ("DELETE", {"cancelRestrictions": "ONLY_PARTIALLY_FILLED"}, -2011),
            ("DELETE", {"cancelRestrictions": "ANY"}, -1145),
            ("DELETE", {"newClientOrderId": "a b"}, -1100),
        ):
            assert (await error(served, method, "order", **target | wrong))["code"] == code
        await other_enters(served, "SELL", 99, 1)
        refused = await error(served, "DELETE", "order", **target, cancelRestrictions="ONLY_NEW")
        assert refused["msg"] == "Order was not canceled due to cancel restrictions."
        target |= {"origClientOrderId": "mine", "cancelRestrictions": "ONLY_PARTIALLY_FILLED"}
        canceled = await call(served, "DELETE", "order", **target, newClientOrderId="undo")
        assert (canceled["origClientOrderId"], canceled["clientOrderId"]) == ("mine", "undo")
        assert (await query(served, entered))["clientOrderId"] == "mine"

    play(scenario)


def test_a_cancel_replace_reports_each_half():
    async def scenario(served):
        async def replace(mode, **changes):
            terms = LIMIT | {"cancelReplaceMode": mode, "cancelOrigClientOrderId": "a"} | changes
            answer = await send(served, "POST", "order/cancelReplace", **terms)
            check(answer.body, FAILED_REPLACE)
            data = answer.body["data"]
            return answer.status, answer.body["code"], data["cancelResult"], data["newOrderResult"]

        first = await limit(served, newClientOrderId="a")
        terms = LIMIT | {"cancelReplaceMode": "STOP_ON_FAILURE", "cancelOrderId": first["orderId"]}
        for wrong in ({"price": "98.001"}, {"orderRateLimitExceededMode": "CANCEL_ONLY"}):
            await error(served, "POST", "order/cancelReplace", **terms | wrong)
        terms |= {"price": 98, "newClientOrderId": "a", "cancelNewClientOrderId": "undo"}
        done = await call(served, "POST", "order/cancelReplace", **terms)
        old, new = done["cancelResponse"], done["newOrderResponse"]
        assert (old["status"], old["clientOrderId"]) == ("CANCELED", "undo")
        assert (new["status"], new["clientOrderId"], new["price"]) == ("NEW", "a", "98")
        restricted = await replace("STOP_ON_FAILURE", cancelRestrictions="ONLY_PARTIALLY_FILLED")
        assert restricted == (400, -2022, "FAILURE", "NOT_ATTEMPTED")
        await limit(served, side="SELL", quantity=1, price=110, newClientOrderId="b")
        duplicate = {"newClientOrderId": "b"}
        assert await replace("STOP_ON_FAILURE", **duplicate) == (409, -2021, "SUCCESS", "FAILURE")
        assert await replace("ALLOW_FAILURE", **duplicate) == (400, -2022, "FAILURE", "FAILURE")
        assert column(await call(served, "GET", "openOrders"), "clientOrderId") == ["b"]
        assert await replace("ALLOW_FAILURE") == (409, -2021, "FAILURE", "SUCCESS")

    play(scenario)


def test_an_amended_order_keeps_its_place_in_the_queue():
    async def scenario(served):
        path = "order/amend/keepPriority"
        first, second = await limit(served, newClientOrderId="a"), await limit(served)
        target = {"symbol": "OAK", "orderId": first["orderId"]}
        for quantity, code in ((11, -2038), (10, -2038), (0, -1013), ("0.5", -1013)):
            terms = target | {"newQty": quantity, "newClientOrderId": "no"}
            assert (await error(served, "PUT", path, **terms))["code"] == code
        unknown = await error(served, "GET", "order", symbol="OAK", origClientOrderId="no")
        assert unknown["code"] == -2013
        names = ["a"]
        for quantity, naming in ((9, "a"), (8, None), (7, "b"), (6, "a")):
            terms = {"newQty": quantity} | ({"newClientOrderId": naming} if naming else {})
            amended = (await call(served, "PUT", path, **target | terms))["amendedOrder"]
            assert (amended["origClientOrderId"], amended["qty"]) == (names[-1], str(quantity))
            names.append(amended["clientOrderId"])
            assert names[-1] == naming if naming else names[-1] != "a"
            assert (await by_name(served, names[-1]))["orderId"] == first["orderId"]
        await other_enters(served, "SELL", 99, 6)
        assert [(await query(served, one))["status"] for one in (first, second)] == [
            "FILLED",
            "NEW",
        ]

    play(scenario)
