"""Binance's private endpoints against their documentation: parameters, errors, paging and fees."""

from types import SimpleNamespace
from unittest.mock import Mock

from oms.gateways.api.schema import contract as c
from oms.gateways.dialects.binance.account import balances
from oms.gateways.dialects.binance.dialect import BINANCE
from oms.messages import admin_commands as ac
from oms.messages.enums import Phase
from tests.support.documented import check_parameters
from tests.unit.gateways.dialects.binance.binance_client import (
    call,
    column,
    error,
    other_enters,
    send,
    trade_at,
)
from tests.unit.gateways.dialects.binance.binance_trading_table import ENDPOINTS
from tests.unit.gateways.dialects.binance.test_binance_lists import OCO
from tests.unit.gateways.dialects.binance.test_binance_orders import LIMIT, MARKET, SALE, limit
from tests.unit.gateways.served_api import play
from tests.unit.gateways.test_order_changes import OAK, administer

STOP = SALE | {"type": "STOP_LOSS", "stopPrice": 98}
STOP_LIMIT = STOP | {"type": "STOP_LOSS_LIMIT", "price": 97, "timeInForce": "GTC"}
TRAILING = SALE | {"type": "STOP_LOSS", "quantity": 40, "trailingDelta": 475}
INSUFFICIENT = "Account has insufficient balance for requested action."


def now_ms(served):
    return served.server._service.venue.requests.log_ns() // 1_000_000


def test_the_table_has_every_endpoint_and_parameter():
    check_parameters(BINANCE.private, ENDPOINTS)


def test_a_parameter_that_is_not_honored_is_rejected_by_name():
    async def scenario(served):
        for name, endpoint in ENDPOINTS.items():
            required = dict.fromkeys(BINANCE.private[name].needs.split(), "OAK")
            for parameter in endpoint.rejected.split():
                body = await error(served, *name.split(), **required, **{parameter: 1})
                assert body["code"] == -1104
                assert body["msg"].startswith(f"{parameter} is not supported")

    play(scenario)


def test_a_test_order_and_a_cancel_replace_fail_the_same_filters_as_an_order():
    async def scenario(served):
        administer(served.venue, ac.SetInstrument, OAK, 1, 100, 1_000_000, 1_000, 1_000)
        administer(served.venue, ac.SetLimits, 2, 50, 40_000_000, 1 << 40, 0)
        await trade_at(served, 105)
        old = await limit(served, price=90)
        replace = {"cancelOrderId": old["orderId"], "cancelReplaceMode": "STOP_ON_FAILURE"}
        for terms, name, within in (
            (LIMIT | {"quantity": 51, "price": 50}, "LOT_SIZE", {"quantity": 50}),
            (MARKET | {"quantity": 51}, "LOT_SIZE", {"quantity": 1}),
            (LIMIT | {"price": "100.001"}, "PRICE_FILTER", {"price": 100}),
            (LIMIT | {"price": "115.51"}, "PERCENT_PRICE", {"price": "115.5"}),
            (LIMIT | {"side": "SELL", "price": "94.49"}, "PERCENT_PRICE", {"price": "94.5"}),
            (STOP_LIMIT | {"price": "88.19"}, "PERCENT_PRICE", {"price": "88.2"}),
            (STOP_LIMIT | {"stopPrice": "98.05", "price": 88}, "PERCENT_PRICE", {"price": "88.25"}),
            (LIMIT | {"quantity": 40, "price": "100.01"}, "NOTIONAL", {"price": 100}),
            (MARKET | {"quantity": 35}, "NOTIONAL", {"quantity": 34}),
            (MARKET | {"side": "SELL", "quantity": 39}, "NOTIONAL", {"quantity": 38}),
            (STOP | {"quantity": 50, "stopPrice": "80.01"}, "NOTIONAL", {"stopPrice": "80.00"}),
            (TRAILING, "NOTIONAL", {"trailingDelta": 476}),
            (TRAILING | {"side": "BUY", "quantity": 34}, "NOTIONAL", {"quantity": 33}),
            (STOP | {"stopPrice": "96.005"}, "PRICE_FILTER", {"stopPrice": 96}),
            (STOP | {"stopPrice": "0"}, "PRICE_FILTER", {"stopPrice": 96}),
            (STOP_LIMIT | {"stopPrice": "98.005"}, "PRICE_FILTER", {"stopPrice": 98}),
            (STOP | {"quantity": "0"}, "LOT_SIZE", {"quantity": 1}),
            (LIMIT | {"price": "0"}, "PRICE_FILTER", {"price": 1}),
            (LIMIT | {"side": "SELL", "price": 300_000}, "PRICE_FILTER", {"price": 110}),
            (LIMIT | {"icebergQty": 11}, "IcebergQty exceeds QTY.", {"icebergQty": 10}),
            (LIMIT | {"icebergQty": 1, "timeInForce": "IOC"}, "icebergQty", {"timeInForce": "GTC"}),
            (STOP_LIMIT | {"price": 99}, "wrong side", {"price": 98}),
        ):
            rejected = await error(served, "POST", "order", **terms)
            assert name in rejected["msg"]
            assert await error(served, "POST", "order/test", **terms) == rejected
            assert (
                await error(served, "POST", "order/cancelReplace", **terms, **replace) == rejected
            )
            assert await call(served, "POST", "order/test", **terms | within) == {}
        assert column(await call(served, "GET", "openOrders"), "orderId") == [old["orderId"]]

    play(scenario)


def test_a_request_for_a_listen_key_names_the_alternative():
    async def scenario(served):
        for method in ("POST", "PUT", "DELETE"):
            answer = await served.call(method, "/binance/api/v3/userDataStream")
            assert (answer.status, answer.body["code"]) == (400, -1104)
            assert "use userDataStream.subscribe.signature" in answer.body["msg"]

    play(scenario)


def test_an_invalid_order_gets_the_error_of_its_cause():
    async def scenario(served):
        await trade_at(served, 100)
        await other_enters(served, "SELL", 101, 1)
        await limit(served, side="SELL", quantity=900_000, price=110)
        for terms, code, text in (
            (LIMIT | {"side": "SELL", "quantity": 200_000, "price": 101}, -2010, INSUFFICIENT),
            (STOP | {"stopPrice": "98.001"}, -1013, "Filter failure: PRICE_FILTER"),
            (STOP | {"stopPrice": 101}, -2010, "Order would trigger immediately."),
            (STOP | {"type": "TAKE_PROFIT"}, -2010, "Order would trigger immediately."),
            (STOP_LIMIT | {"price": 99}, -2010, "the limit price is on the wrong side"),
            (STOP_LIMIT | {"timeInForce": "IOC"}, -1104, "timeInForce must be GTC"),
            (STOP_LIMIT | {"icebergQty": 1}, -1104, "icebergQty is not supported"),
            (STOP_LIMIT | {"trailingDelta": 9}, -1104, "trailingDelta is not supported"),
            (STOP | {"trailingDelta": 9}, -1104, "trailingDelta cannot be combined"),
            (SALE | {"type": "STOP_LOSS", "trailingDelta": 0}, -1013, "Filter failure: TRAILING"),
            (SALE | {"type": "STOP_LOSS"}, -1102, "Mandatory parameter 'stopPrice'"),
            (SALE | {"type": "LIMIT_MAKER", "side": "BUY", "price": 101}, -2010, "Order would imm"),
            (MARKET, -1102, "Mandatory parameter 'quantity'"),
            (MARKET | {"quantity": 1, "timeInForce": "GTC"}, -1106, "Parameter 'timeInForce' sent"),
            (MARKET | {"quantity": 1, "quoteOrderQty": 500}, -1106, "Parameter 'quoteOrderQty'"),
            (MARKET | {"quoteOrderQty": "500.000000001"}, -1111, "Parameter 'quoteOrderQty' has"),
            (LIMIT | {"stopPrice": 98}, -1106, "Parameter 'stopPrice' sent when not required."),
            (LIMIT | {"side": "LONG"}, -1117, "Invalid side."),
            (LIMIT | {"type": "PEG"}, -1116, "Invalid orderType."),
            (LIMIT | {"timeInForce": "DAY"}, -1115, "Invalid timeInForce."),
            (LIMIT | {"newClientOrderId": "x" * 37}, -1100, "newClientOrderId must be 1 to 36"),
            (LIMIT | {"newOrderRespType": "ALL"}, -1100, "newOrderRespType must be one of"),
            (LIMIT | {"selfTradePreventionMode": "DECREMENT"}, -1013, "This symbol does not allow"),
        ):
            body = await error(served, "POST", "order", **terms)
            assert (body["code"], body["msg"][: len(text)]) == (code, text), body
        assert len(await call(served, "GET", "allOrders", symbol="OAK")) == 1
        administer(served.venue, ac.SetPhase, OAK, Phase.PRE_OPEN)
        closed = await error(served, "POST", "order", **MARKET, quantity=1)
        assert closed["msg"] == "Market is closed."

    play(scenario)


def test_the_time_of_a_request_is_judged_in_milliseconds_or_microseconds():
    async def scenario(served):
        for age_ms, unit, window, code in (
            (0, 1_000, 60_000, None),
            (20_000, 1, "59999.999", None),
            (20_000, 1_000, "5000.0", -1021),
            (-60_000, 1, 5_000, -1021),
            (0, 1, "60000.001", -1131),
            (0, 1, "5000.0001", -1100),
        ):
            timestamp = (now_ms(served) - age_ms) * unit
            answer = await send(served, "GET", "account", timestamp=timestamp, recvWindow=window)
            assert answer.body.get("code") == code, answer
        headers = {"x-mbx-time-unit": "MICROSECOND"}
        assert (await served.call("GET", "/binance/api/v3/time", None, headers)).body[
            "code"
        ] == -1104

    play(scenario)


def test_orders_and_trades_are_paged_by_id_and_by_time():
    async def scenario(served):
        await other_enters(served, "SELL", 99, 30)
        orders = []
        for _ in range(3):
            served.pass_time(1_000_000_000)
            orders.append(await limit(served))
        order_ids, times = column(orders, "orderId"), column(orders, "transactTime")
        trade_ids = [one["fills"][0]["tradeId"] for one in orders]
        for path, first, ids in (
            ("allOrders", "orderId", order_ids),
            ("myTrades", "fromId", trade_ids),
        ):
            for page, expected in (
                ({"limit": 1}, order_ids[2:]),
                ({first: 0, "limit": 1}, order_ids[:1]),
                ({first: ids[1]}, order_ids[1:]),
                ({"startTime": times[1] * 1_000, "limit": 1}, order_ids[1:2]),
                ({"endTime": times[1], "limit": 1}, order_ids[1:2]),
                ({"startTime": times[0], "endTime": times[1]}, order_ids[:2]),
            ):
                rows = await call(served, "GET", path, symbol="OAK", **page)
                assert column(rows, "orderId") == expected
            too_long = await error(served, "GET", path, symbol="OAK", startTime=0, endTime=times[0])
            assert too_long["code"] == -1127
        (trade,) = await call(served, "GET", "myTrades", symbol="OAK", orderId=order_ids[1])
        assert trade["id"] == trade_ids[1]
        mixed = await error(served, "GET", "myTrades", symbol="OAK", fromId=1, startTime=1)
        assert mixed["code"] == -1128

    play(scenario)


def test_a_period_selects_orders_and_lists_by_their_last_update():
    async def scenario(served):
        async def found(path, key, **page):
            return column(await call(served, "GET", path, **page), key)

        order_id = (await limit(served))["orderId"]
        entered = await call(served, "POST", "orderList/oco", **OCO)
        list_id, leg_ids = entered["orderListId"], sorted(column(entered["orders"], "orderId"))
        served.pass_time(1_000_000_000)
        between_ms = now_ms(served)
        served.pass_time(1_000_000_000)
        await call(served, "DELETE", "orderList", symbol="OAK", orderListId=list_id)
        served.pass_time(1_000_000_000)
        await call(served, "DELETE", "order", symbol="OAK", orderId=order_id)
        for page, expected in (
            ({"startTime": between_ms}, [*leg_ids, order_id]),
            ({"startTime": between_ms, "limit": 2}, leg_ids),
            ({"startTime": between_ms, "orderId": 10**12}, [*leg_ids, order_id]),
            ({"endTime": now_ms(served) + 1, "orderId": 1, "limit": 1}, [order_id]),
            ({"endTime": between_ms}, []),
            ({}, [order_id, *leg_ids]),
        ):
            assert await found("allOrders", "orderId", symbol="OAK", **page) == expected
        assert await found("allOrderList", "orderListId", startTime=between_ms) == [list_id]
        assert await found("allOrderList", "orderListId", endTime=between_ms) == []

    play(scenario)


def test_every_endpoint_for_commissions_has_the_rates_that_a_fill_pays():
    async def scenario(served):
        administer(served.venue, ac.SetFees, 1, 0, 5_000, 10_000, 1)
        administer(served.venue, ac.SetFees, 1, 2)
        rates = {"maker": "0.0005", "taker": "0.001"}
        account = await call(served, "GET", "account")
        assert (account["makerCommission"], account["takerCommission"]) == (5, 10)
        commission = await call(served, "GET", "account/commission", symbol="OAK")
        assert commission["standardCommission"] == account["commissionRates"]
        assert rates.items() <= account["commissionRates"].items()
        assert await call(served, "POST", "order/test", **LIMIT) == {}
        tested = await call(served, "POST", "order/test", **LIMIT, computeCommissionRates="true")
        assert tested["standardCommissionForOrder"] == rates
        path = "/sapi/v1/asset/tradeFee"
        assert column(await call(served, "GET", path), "symbol") == ["OAK", "ELM"]
        assert column(await call(served, "GET", path, symbol="ELM"), "takerCommission") == ["0.001"]
        await other_enters(served, "SELL", 99, 10)
        assert column((await limit(served))["fills"], "commission") == ["0.99"]
        administer(served.venue, ac.SetFees, 1, 0, 5_000, 20_000, 1)
        served.pass_time(2_000_000_000)
        assert (await call(served, "GET", "account"))["takerCommission"] == 20

    play(scenario)


def test_cash_is_listed_once_and_an_asset_that_was_never_held_is_zero():
    pair = SimpleNamespace(currency_id=1)
    names = Mock(symbols={"ETHUSDT": pair, "OAK": pair}, currencies={1: "USD"})
    account = SimpleNamespace(balances=[c.Balance("USD", "100", "30", "0", "70")], positions=[])
    assert balances(names, account) == {"USDT": (70, 30), "ETH": (0, 0), "OAK": (0, 0)}


def test_zero_balances_are_omitted_on_request():
    async def scenario(served):
        rows = (await call(served, "GET", "account"))["balances"]
        held = int(next(one["free"] for one in rows if one["asset"] == "OAK"))
        administer(served.venue, ac.Transfer, 2, 1, OAK, held)
        for omits, assets in (("false", {"USD", "OAK", "ELM"}), ("true", {"USD", "ELM"})):
            account = await call(served, "GET", "account", omitZeroBalances=omits)
            assert set(column(account["balances"], "asset")) == assets

    play(scenario)
