"""Binance's order lists: entry, statuses, IDs, cancels and stream events."""

import pytest

from oms.gateways.api.schema.problems import Refusal
from oms.gateways.dialects.binance import names as binance_names
from oms.messages import admin_commands as ac
from oms.messages.enums import DayLimit, Phase
from tests.unit.gateways.dialects.binance.binance_client import (
    call,
    column,
    error,
    other_enters,
    trade_at,
    user_stream,
)
from tests.unit.gateways.dialects.binance.test_binance import ask, give_key
from tests.unit.gateways.served_api import play
from tests.unit.gateways.test_order_changes import OAK, administer

OCO = {
    "symbol": "OAK", "side": "SELL", "quantity": "10", "aboveType": "LIMIT_MAKER",
    "abovePrice": "104", "belowType": "STOP_LOSS", "belowStopPrice": "96",
}  # fmt: skip
WORKING = {
    "symbol": "OAK", "workingType": "LIMIT", "workingSide": "BUY", "workingPrice": "99",
    "workingQuantity": "10", "workingTimeInForce": "GTC", "pendingSide": "SELL",
    "pendingQuantity": "10",
}  # fmt: skip
OTO = WORKING | {"pendingType": "LIMIT", "pendingPrice": "104", "pendingTimeInForce": "GTC"}
OTOCO = WORKING | {
    "pendingAboveType": "LIMIT_MAKER", "pendingAbovePrice": "104",
    "pendingBelowType": "STOP_LOSS_LIMIT", "pendingBelowStopPrice": "96",
    "pendingBelowPrice": "95", "pendingBelowTimeInForce": "GTC",
}  # fmt: skip
OLD_OCO = {"symbol": "OAK", "side": "SELL", "quantity": "10", "price": "104", "stopPrice": "96"}
REQUESTS = {
    "orderList/oco": OCO, "orderList/oto": OTO, "orderList/otoco": OTOCO, "order/oco": OLD_OCO,
}  # fmt: skip


async def refusal(served, method, path, **said):
    body = await error(served, method, path, **said)
    return body["code"], body["quorate"]["detail"]


async def enter(served, path, **changes):
    return await call(served, "POST", path, **REQUESTS[path] | changes)


async def statuses(served):
    return [one["status"] for one in await call(served, "GET", "allOrders", symbol="OAK")]


async def locked_shares(served):
    balances = (await call(served, "GET", "account"))["balances"]
    return next(one["locked"] for one in balances if one["asset"] == "OAK")


@pytest.mark.parametrize("path", ["orderList/oco", "order/oco"])
def test_the_first_fill_of_the_limit_order_expires_the_stop_order(path):
    async def scenario(served):
        entered = await enter(served, path)
        list_id, reports = entered["orderListId"], entered["orderReports"]
        assert (entered["contingencyType"], entered["listOrderStatus"]) == ("OCO", "EXECUTING")
        assert column(reports, "type") == ["STOP_LOSS", "LIMIT_MAKER"]
        assert column(reports, "orderListId") == [list_id] * 2
        assert reports[0]["workingTime"] == -1
        assert await locked_shares(served) == "10"
        await other_enters(served, "BUY", 104, 3)
        assert await statuses(served) == ["EXPIRED", "PARTIALLY_FILLED"]
        assert column(await call(served, "GET", "myTrades", symbol="OAK"), "orderListId") == [
            list_id
        ]
        assert column(await call(served, "GET", "openOrderList"), "orderListId") == [list_id]
        await call(served, "DELETE", "orderList", symbol="OAK", orderListId=list_id)
        assert await statuses(served) == ["EXPIRED", "CANCELED"]
        assert await call(served, "GET", "openOrderList") == []

    play(scenario)


def test_a_triggered_stop_order_expires_the_limit_order_and_keeps_its_type():
    async def scenario(served):
        entered = await enter(served, "order/oco", stopLimitPrice="95", stopLimitTimeInForce="GTC")
        await other_enters(served, "BUY", 96, 11)
        await call(served, "POST", "order", symbol="OAK", side="SELL", type="MARKET", quantity=1)
        stop, limit, _ = await call(served, "GET", "allOrders", symbol="OAK")
        assert (stop["type"], stop["status"]) == ("STOP_LOSS_LIMIT", "FILLED")
        assert (limit["status"], limit["expiryReason"]) == ("EXPIRED", "OCO_TRIGGER")
        found = await call(served, "GET", "orderList", orderListId=entered["orderListId"])
        assert (found["listStatusType"], found["listOrderStatus"]) == ("ALL_DONE", "ALL_DONE")

    play(scenario)


def test_a_pair_that_buys_has_its_stop_order_above():
    async def scenario(served):
        entered = await call(
            served, "POST", "orderList/oco", symbol="OAK", side="BUY", quantity="10",
            aboveType="STOP_LOSS", aboveStopPrice="104", belowType="LIMIT_MAKER", belowPrice="96",
            belowIcebergQty="2",
        )  # fmt: skip
        stop, limit = entered["orderReports"]
        assert (stop["stopPrice"], limit["price"], limit["icebergQty"]) == ("104", "96", "2")

    play(scenario)


@pytest.mark.parametrize("path", ["orderList/oto", "orderList/otoco"])
def test_pending_orders_start_when_the_working_order_is_completely_filled(path):
    async def scenario(served):
        entered = await enter(served, path)
        count = len(entered["orders"]) - 1
        assert entered["contingencyType"] == "OTO"
        assert column(entered["orderReports"], "status") == ["NEW"] + ["PENDING_NEW"] * count
        await other_enters(served, "SELL", 99, 4)
        assert await statuses(served) == ["PARTIALLY_FILLED"] + ["PENDING_NEW"] * count
        assert len(await call(served, "GET", "openOrders")) == 1 + count
        assert await locked_shares(served) == "4"
        await other_enters(served, "SELL", 99, 6)
        assert await statuses(served) == ["FILLED"] + ["NEW"] * count

    play(scenario)


def test_a_working_order_that_ends_partly_filled_expires_the_pending_orders():
    async def scenario(served):
        await other_enters(served, "SELL", 99, 4)
        entered = await enter(
            served, "orderList/otoco", workingTimeInForce="IOC", newOrderRespType="FULL"
        )
        assert column(entered["orderReports"], "status") == ["EXPIRED"] * 3
        assert column(entered["orderReports"][1:], "expiryReason") == ["OTO_PHASE_ONE_EXPIRED"] * 2
        assert column(entered["orderReports"][0]["fills"], "qty") == ["4"]
        assert entered["listOrderStatus"] == "ALL_DONE"

    play(scenario)


@pytest.mark.parametrize("way", ["orderList", "openOrders", 0, 1, 2])
def test_every_way_to_cancel_ends_the_whole_list(way):
    async def scenario(served):
        entered = await enter(served, "orderList/otoco", listClientOrderId="mine")
        if way == "orderList":
            said = await call(served, "DELETE", way, symbol="OAK", listClientOrderId="mine")
        elif way == "openOrders":
            (said,) = await call(served, "DELETE", way, symbol="OAK")
        else:
            order_id = entered["orders"][way]["orderId"]
            said = await call(served, "DELETE", "order", symbol="OAK", orderId=order_id)
            assert (said["orderId"], said["status"]) == (order_id, "CANCELED")
        assert (said["listClientOrderId"], said["listOrderStatus"]) == ("mine", "ALL_DONE")
        assert column(said["orderReports"], "status") == await statuses(served) == ["CANCELED"] * 3
        again = {"symbol": "OAK", "orderListId": entered["orderListId"]}
        assert (await refusal(served, "DELETE", "orderList", **again))[0] == -2011

    play(scenario)


@pytest.mark.parametrize(
    "names",
    [
        {"listClientOrderId": "list"},
        {"listClientOrderId": "list", "aboveClientOrderId": "up"},
        {"listClientOrderId": "list", "belowClientOrderId": "down"},
        {
            "listClientOrderId": "L" * 36,
            "aboveClientOrderId": "A" * 36,
            "belowClientOrderId": "B" * 36,
        },
    ],
)
def test_the_ids_of_a_list_survive_a_restart_and_a_new_day_and_are_taken_while_it_is_open(names):
    async def scenario(served):
        entered = await enter(served, "orderList/oco", **names)
        below, above = column(entered["orders"], "clientOrderId")
        assert entered["listClientOrderId"] == names["listClientOrderId"]
        assert (below, above) == (
            names.get("belowClientOrderId", below),
            names.get("aboveClientOrderId", above),
        )
        await served.restart()
        for is_next_day in (False, True):
            if is_next_day:
                served.new_day()
            assert (await refusal(served, "POST", "orderList/oco", **OCO | names))[0] == -2010
            name = names["listClientOrderId"]
            found = await call(served, "GET", "orderList", origClientOrderId=name)
            assert found["orders"] == entered["orders"]
            for one in entered["orders"]:
                name = one["clientOrderId"]
                found = await call(served, "GET", "order", symbol="OAK", origClientOrderId=name)
                assert (found["orderId"], found["clientOrderId"]) == (one["orderId"], name)
        others = names | {"aboveClientOrderId": "x", "belowClientOrderId": "y"}
        assert (await refusal(served, "POST", "orderList/oco", **OCO | others))[0] == -2010
        assert await statuses(served) == ["NEW", "NEW"]

    play(scenario)


def test_the_ids_of_a_list_fit_up_to_the_room_that_its_orders_have():
    own = ["A" * 36, "B" * 36]
    assert [len(one) for one in binance_names.stored_names("L" * 44, own)] == [64, 64]
    with pytest.raises(Refusal, match="listClientOrderId is too long"):
        binance_names.stored_names("L" * 45, own)


def test_lists_are_queried_by_id_and_in_pages():
    async def scenario(served):
        ids = [(await enter(served, path))["orderListId"] for path in REQUESTS]
        await call(served, "DELETE", "orderList", symbol="OAK", orderListId=ids[0])
        assert column(await call(served, "GET", "openOrderList"), "orderListId") == ids[1:]
        for query, expected in (
            ({}, ids),
            ({"limit": 1}, ids[-1:]),
            ({"fromId": ids[1], "limit": 2}, ids[1:3]),
            ({"endTime": 1}, []),
        ):
            rows = await call(served, "GET", "allOrderList", **query)
            assert column(rows, "orderListId") == expected
        for method, path, query, code in (
            ("GET", "allOrderList", {"fromId": 1, "endTime": 1}, -1128),
            ("GET", "orderList", {}, -1102),
            ("GET", "orderList", {"orderListId": 999}, -2013),
            ("GET", "orderList", {"origClientOrderId": "nothing"}, -2013),
            ("GET", "orderList", {"orderListId": ids[1], "origClientOrderId": "another"}, -2013),
            ("DELETE", "orderList", {"symbol": "ELM", "orderListId": ids[1]}, -2011),
            ("DELETE", "orderList", {"symbol": "OAK", "orderListId": 999}, -2011),
        ):
            assert (await refusal(served, method, path, **query))[0] == code

    play(scenario)


def test_the_response_type_selects_the_fields_of_the_reports():
    async def scenario(served):
        for form, expected in (
            ("ACK", set()),
            ("RESULT", {"status"}),
            ("FULL", {"status", "fills"}),
        ):
            report, _ = (await enter(served, "order/oco", newOrderRespType=form))["orderReports"]
            assert {"status", "fills"} & report.keys() == expected

    play(scenario)


def test_an_invalid_list_is_rejected_as_a_whole_with_the_parameter_or_the_order():
    async def scenario(served):
        oco, oto, otoco, old = REQUESTS
        for path, wrong, code, text in (
            (oco, {"aboveType": "LIMIT"}, -1100, "aboveType must be one of LIMIT_MAKER"),
            (oco, {"side": "BUY"}, -1100, "aboveType must be one of STOP_LOSS"),
            (oco, {"belowType": "STOP_LOSS_LIMIT"}, -1102, "belowTimeInForce is required"),
            (oco, {"belowPrice": "95"}, -1106, "belowPrice is not allowed"),
            (oco, {"aboveStopPrice": "95"}, -1106, "aboveStopPrice is not allowed"),
            (oco, {"abovePrice": "1e3"}, -1100, "abovePrice must be a decimal"),
            (oco, {"abovePrice": "104.001"}, -1013, "abovePrice"),
            (oco, {"abovePrice": "95"}, -2010, "the above order: the limit leg's price must be"),
            (oco, {"belowTrailingDelta": "50"}, -1104, "belowTrailingDelta cannot be combined"),
            (oco, {"aboveStrategyId": "1"}, -1104, "aboveStrategyId is not supported"),
            (oco, {"selfTradePreventionMode": "TRANSFER"}, -1013, "selfTradePreventionMode must"),
            (oco, {"listClientOrderId": "a b"}, -1100, "listClientOrderId must be"),
            (oco, {"aboveClientOrderId": "a~list~b"}, -1100, "aboveClientOrderId must be"),
            (oco, {"newOrderRespType": "ALL"}, -1100, "newOrderRespType must be"),
            (oto, {"pendingType": "MARKET"}, -1100, "pendingType must be one of"),
            (oto, {"workingType": "STOP_LOSS"}, -1100, "workingType must be one of"),
            (oto, {"pendingTimeInForce": "IOC"}, -1104, "pendingTimeInForce must be GTC"),
            (oto, {"pendingSide": "SHORT"}, -1100, "pendingSide must be one of"),
            (otoco, {"pendingBelowPrice": "97"}, -2010, "the pendingBelow order: "),
            (otoco, {"workingQuantity": "9000000"}, -1013, "the working order: "),
            (old, {"stopLimitPrice": "95"}, -1102, "stopLimitTimeInForce is required"),
            (old, {"trailingDelta": "50"}, -1104, "trailingDelta is not supported"),
        ):
            found = await refusal(served, "POST", path, **REQUESTS[path] | wrong)
            assert (found[0], found[1][: len(text)]) == (code, text), found
        assert await statuses(served) == []

    play(scenario)


def test_a_list_whose_maker_order_would_trade_leaves_nothing_open():
    async def scenario(served):
        await other_enters(served, "BUY", 104, 3)
        give_key(served)
        said = await ask(served, "POST", "/api/v3/orderList/oco", **OCO)
        assert said.body["quorate"]["code"] == "WOULD_TRADE"
        assert await call(served, "GET", "openOrders") == []

    play(scenario)


def test_the_ids_of_a_list_are_free_when_it_has_ended():
    async def scenario(served):
        for names in (
            {"listClientOrderId": "one"},
            {"listClientOrderId": "two", "aboveClientOrderId": "up", "belowClientOrderId": "down"},
        ):
            name, list_ids = names["listClientOrderId"], set()
            for _ in range(3):
                entered = await enter(served, "orderList/oco", **names)
                assert (entered["listClientOrderId"], entered["listOrderStatus"]) == (
                    name,
                    "EXECUTING",
                )
                assert not any("~" in one for one in column(entered["orders"], "clientOrderId"))
                list_ids.add(entered["orderListId"])
                await call(served, "DELETE", "orderList", symbol="OAK", listClientOrderId=name)
            assert len(list_ids) == 3

    play(scenario)


def test_a_pair_can_have_a_take_profit_and_a_trailing_stop():
    async def scenario(served):
        await trade_at(served, 100)
        terms = {"symbol": "OAK", "side": "SELL", "quantity": 1, "aboveType": "TAKE_PROFIT"}
        terms |= {"aboveStopPrice": 104, "belowType": "STOP_LOSS", "belowTrailingDelta": 300}
        await call(served, "POST", "orderList/oco", **terms, selfTradePreventionMode="EXPIRE_BOTH")
        await other_enters(served, "BUY", 103, 1)
        await trade_at(served, 104)
        stop, profit = await call(served, "GET", "allOrders", symbol="OAK")
        assert (stop["status"], stop["trailingDelta"]) == ("EXPIRED", 300)
        assert (profit["status"], profit["type"]) == ("FILLED", "TAKE_PROFIT")
        assert column([stop, profit], "selfTradePreventionMode") == ["EXPIRE_BOTH"] * 2

    play(scenario)


def test_every_order_of_a_canceled_list_has_the_id_of_the_cancel():
    async def scenario(served):
        async with user_stream(served) as stream:
            entered = await enter(served, "orderList/oco")
            target = {"symbol": "OAK", "orderId": entered["orders"][0]["orderId"]}
            amended = await error(served, "PUT", "order/amend/keepPriority", **target, newQty=1)
            assert amended["code"] == -1104
            target = {"symbol": "OAK", "orderListId": entered["orderListId"]}
            ended = await call(served, "DELETE", "orderList", **target, newClientOrderId="undo")
            reports = (await stream.reports(4))[2:]
        assert (
            column(reports, "c") == column(ended["orderReports"], "clientOrderId") == ["undo"] * 2
        )
        assert set(column(reports, "C")) == set(column(entered["orders"], "clientOrderId"))

    play(scenario)


def test_a_split_converts_a_list():
    async def scenario(served):
        await enter(served, "orderList/otoco")
        administer(served.venue, ac.SetPhase, OAK, Phase.HALTED)
        administer(served.venue, ac.SplitShares, OAK, 2, 1)
        served.venue.run()
        rows = await call(served, "GET", "openOrders")
        assert [(one["status"], one["origQty"], one["price"]) for one in rows] == [
            ("NEW", "20", "49.5"),
            ("PENDING_NEW", "20", "47.5"),
            ("PENDING_NEW", "20", "52"),
        ]

    play(scenario)


def test_an_account_that_has_reached_a_daily_limit_can_only_sell():
    async def scenario(served):
        administer(served.venue, ac.SetDayLimits, 2, DayLimit.FILLS, 0, 0, 0, 1)
        await other_enters(served, "SELL", 99, 10)
        await enter(served, "orderList/otoco")
        assert await statuses(served) == ["FILLED", "NEW", "NEW"]
        code, detail = await refusal(served, "POST", "orderList/oto", **OTO)
        assert code == -2010
        assert detail.startswith("the working order: the account has reached its daily limit")

    play(scenario)


def test_the_stream_reports_the_start_and_the_end_of_a_list_once():
    async def scenario(served):
        async with user_stream(served) as stream:
            names = {"listClientOrderId": "mine", "workingClientOrderId": "in"}
            names |= {"pendingAboveClientOrderId": "up", "pendingBelowClientOrderId": "down"}
            list_id = (await enter(served, "orderList/otoco", **names))["orderListId"]
            await other_enters(served, "SELL", 99, 10)
            await other_enters(served, "BUY", 104, 10)
            events = []
            while not events or events[-1].get("l") != "ALL_DONE":
                events.append(await stream.next("executionReport", "listStatus"))
        first, *reports, last = events
        assert set(column(events, "g")) == {list_id}
        assert [(one["e"], one["C"], one["c"], one["L"]) for one in (first, last)] == [
            ("listStatus", "mine", "OTO", "EXECUTING"),
            ("listStatus", "mine", "OTO", "ALL_DONE"),
        ]
        assert column(first["O"], "c") == ["in", "down", "up"]
        assert [(one["c"], one["x"], one["X"]) for one in reports] == [
            ("in", "NEW", "NEW"),
            ("down", "NEW", "PENDING_NEW"),
            ("up", "NEW", "PENDING_NEW"),
            ("in", "TRADE", "FILLED"),
            ("down", "NEW", "NEW"),
            ("up", "NEW", "NEW"),
            ("up", "TRADE", "FILLED"),
            ("down", "EXPIRED", "EXPIRED"),
        ]

    play(scenario)


def test_without_a_database_a_list_with_an_old_working_order_keeps_its_type():
    async def scenario(served):
        await enter(served, "orderList/otoco")
        await other_enters(served, "SELL", 99, 10)
        for _ in range(4):
            served.new_day()
            assert column(await call(served, "GET", "openOrderList"), "contingencyType") == ["OTO"]

    play(scenario)
