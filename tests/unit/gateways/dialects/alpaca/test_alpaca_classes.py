"""Alpaca's order classes, its replace request, and its orders for the open and the close."""

import asyncio
import json

import pytest

from oms.gateways.api.schema.text import write_time
from oms.messages import admin_commands as ac
from oms.messages.enums import DayLimit, Phase
from tests.unit.gateways.dialects.alpaca.alpaca_trader import AlpacaTrader
from tests.unit.gateways.dialects.alpaca.test_alpaca import ask
from tests.unit.gateways.dialects.alpaca.test_alpaca_stream import KEY, connect
from tests.unit.gateways.dialects.binance.test_binance import give_key
from tests.unit.gateways.dialects.binance.test_binance_lists import call as call_binance
from tests.unit.gateways.dialects.binance.test_binance_lists import column, other_enters
from tests.unit.gateways.served_api import RATES, play
from tests.unit.gateways.test_order_changes import OAK, administer

SIMPLE = {
    "symbol": "OAK", "side": "buy", "qty": 10, "type": "limit", "limit_price": 99,
    "time_in_force": "gtc",
}  # fmt: skip
LEGS = {"take_profit": {"limit_price": 104.0}, "stop_loss": {"stop_price": 0.1 + 95.9}}
BRACKET = SIMPLE | LEGS | {"order_class": "bracket"}
OCO = BRACKET | {"order_class": "oco", "side": "sell", "limit_price": None}
OTO = BRACKET | {"order_class": "oto", "take_profit": None}


async def call(served, method, path, **said):
    served.venue.run()
    give_key(served)  # A change of the directory drops the key.
    answer = await ask(served, method, path, **said)
    assert answer.status in {200, 204, 207}, answer
    return answer.body


async def refusal(served, method, path, **said):
    give_key(served)
    answer = await ask(served, method, path, **said)
    return answer.status, answer.body["message"]


async def enter(served, request, **changes):
    return await call(served, "POST", "/orders", **request | changes)


async def family(served, parent, name="status"):
    """One field of the parent and of each leg, as it is now."""
    now = await call(served, "GET", f"/orders/{parent['id']}?nested=True")
    return column([now, *now["legs"]], name)


def test_a_bracket_holds_its_legs_and_a_fill_of_one_reduces_the_other():
    async def scenario(served):
        parent = await enter(served, BRACKET)
        assert [(one["type"], one["side"], one["status"]) for one in parent["legs"]] == [
            ("limit", "sell", "held"),
            ("stop", "sell", "held"),
        ]
        assert await family(served, parent, "order_class") == ["bracket"] * 3
        assert await family(served, parent, "stop_price") == [None, None, "96"]
        await other_enters(served, "SELL", 99, 4)
        assert await family(served, parent) == ["partially_filled", "held", "held"]
        await other_enters(served, "SELL", 99, 6)
        assert await family(served, parent) == ["filled", "new", "held"]
        await other_enters(served, "BUY", 104, 3)
        assert await family(served, parent, "qty") == ["10", "10", "7"]
        await other_enters(served, "BUY", 96, 8)
        await enter(served, SIMPLE, side="sell", qty=1, limit_price=96)
        assert await family(served, parent) == ["filled", "canceled", "filled"]
        assert await family(served, parent, "filled_qty") == ["10", "3", "7"]
        assert await family(served, parent, "type") == ["limit", "limit", "stop"]

    play(scenario)


def test_the_take_profit_order_is_the_parent_of_an_oco_order():
    async def scenario(served):
        stop_loss = {"stop_price": "96", "limit_price": "95"}
        parent = await enter(served, OCO, stop_loss=stop_loss, client_order_id="mine")
        assert (parent["client_order_id"], parent["order_class"]) == ("mine", "oco")
        assert await family(served, parent, "type") == ["limit", "stop_limit"]
        assert await family(served, parent, "limit_price") == ["104", "95"]
        assert await family(served, parent) == ["new", "held"]
        await call(served, "DELETE", f"/orders/{parent['legs'][0]['id']}")
        assert await family(served, parent) == ["canceled", "canceled"]

    play(scenario)


def test_the_leg_of_an_oto_order_with_a_market_entry_starts_at_once():
    async def scenario(served):
        await other_enters(served, "SELL", 99, 10)
        parent = await enter(served, OTO, type="market", limit_price=None)
        assert await family(served, parent) == ["filled", "new"]
        assert await family(served, parent, "order_class") == ["oto", "oto"]
        assert parent["legs"][0]["time_in_force"] == "gtc"

    play(scenario)


def test_canceling_a_partly_filled_entry_cancels_the_legs():
    async def scenario(served):
        parent = await enter(served, BRACKET)
        await other_enters(served, "SELL", 99, 4)
        await call(served, "DELETE", f"/orders/{parent['id']}")
        assert await family(served, parent) == ["canceled"] * 3

    play(scenario)


def test_nested_lists_hide_no_open_leg():
    async def scenario(served):
        parent = await enter(served, BRACKET, client_order_id="mine")
        flat = await call(served, "GET", "/orders?direction=asc")
        assert flat == [parent | {"legs": None}, *parent["legs"]]
        assert await call(served, "GET", "/orders?nested=true&limit=1") == [parent]
        assert await call(served, "GET", f"/orders/{parent['id']}?nested=false") == flat[0]
        assert (
            await call(served, "GET", "/orders:by_client_order_id?client_order_id=mine") == parent
        )
        await other_enters(served, "SELL", 99, 10)
        rows = await call(served, "GET", "/orders?nested=true&direction=asc")
        assert column(rows, "id") == column(parent["legs"], "id")
        (row,) = await call(served, "GET", "/orders?nested=true&status=all")
        assert column(row["legs"], "status") == ["new", "held"]
        assert (await refusal(served, "GET", "/orders?nested=yes"))[0] == 422

    play(scenario)


def test_a_stop_leg_is_moved_and_stays_in_its_bracket():
    async def scenario(served):
        parent = await enter(served, BRACKET)
        path = f"/orders/{parent['legs'][1]['id']}"
        first = await call(served, "PATCH", path, stop_price=97)
        assert (first["status"], first["replaces"]) == ("held", parent["legs"][1]["id"])
        path = f"/orders/{first['id']}"
        await other_enters(served, "SELL", 99, 10)
        moved = await call(served, "PATCH", path, stop_price=98.0, client_order_id="moved")
        assert (moved["replaces"], moved["client_order_id"]) == (first["id"], "moved")
        assert (await family(served, parent, "id"))[2] == moved["id"]
        path = f"/orders/{moved['id']}"
        for wrong, text in (
            ({"qty": 11}, "the open quantity of a linked order cannot be increased"),
            ({"stop_price": "x"}, "stop_price must be a decimal"),
            ({"limit_price": 95}, "limit_price cannot be changed for a stop order"),
            ({"trail": 1}, "trail cannot be changed for a stop order"),
            ({"side": "buy"}, "side is not supported"),
            ({}, "qty or another parameter to change is required"),
        ):
            status, message = await refusal(served, "PATCH", path, **wrong)
            assert (status, message[: len(text)]) == (422, text)
        assert await family(served, parent, "stop_price") == [None, None, "98"]
        await other_enters(served, "BUY", 104, 10)
        assert await family(served, parent) == ["filled", "filled", "canceled"]
        assert (await refusal(served, "PATCH", path, stop_price=97))[0] == 422

    play(scenario)


def test_a_simple_order_is_replaced_and_a_replace_counts_as_an_order():
    async def scenario(served):
        trailing = {"type": "trailing_stop", "side": "sell", "limit_price": None, "trail_price": 2}
        await other_enters(served, "SELL", 99, 1)
        path = f"/orders/{(await enter(served, SIMPLE))['id']}"
        one = await call(served, "PATCH", path, qty=20, limit_price=98, time_in_force="day")
        assert (one["qty"], one["limit_price"], one["time_in_force"]) == ("20", "98", "day")
        path = f"/orders/{(await enter(served, SIMPLE | trailing))['id']}"
        assert (await call(served, "PATCH", path, trail=3))["trail_price"] == "3"

    play(scenario, rates=RATES | {"reads": 1})


@pytest.mark.parametrize("request_", [BRACKET, OCO, OTO], ids=lambda one: one["order_class"])
def test_a_repeat_after_a_restart_or_on_a_new_day_enters_nothing(request_):
    async def scenario(served):
        parent = await enter(served, request_, client_order_id="mine")
        await served.restart()
        assert await enter(served, request_, client_order_id="mine") == parent
        served.new_day()
        assert (await enter(served, request_, client_order_id="mine"))["id"] == parent["id"]
        assert len(await call(served, "GET", "/orders?status=all")) == 1 + len(parent["legs"])

    play(scenario)


def test_the_repeat_of_a_sale_that_has_closed_the_position_returns_that_sale():
    async def scenario(served):
        administer(served.venue, ac.DepositShares, 2, OAK, -999_990)
        await other_enters(served, "BUY", 99, 10)
        sale = await enter(served, SIMPLE, side="sell", client_order_id="mine")
        assert sale["status"] == "filled"
        assert await enter(served, SIMPLE, side="sell", client_order_id="mine") == sale
        other = SIMPLE | {"side": "sell", "client_order_id": "mine", "qty": 9}
        assert (await refusal(served, "POST", "/orders", **other))[0] == 422

    play(scenario)


def test_a_bust_of_the_entrys_fill_reduces_the_legs():
    async def scenario(served):
        parent = await enter(served, BRACKET)
        for qty in (4, 6):
            await other_enters(served, "SELL", 99, qty)
        administer(served.venue, ac.BustTrade, 1)
        served.venue.run()
        assert (await family(served, parent, "qty"))[1:] == ["6", "6"]

    play(scenario)


def test_an_invalid_order_class_is_rejected_as_a_whole_with_the_parameter_or_the_leg():
    async def scenario(served):
        for request, text in (
            (SIMPLE | LEGS, "take_profit requires the order_class"),
            (BRACKET | {"order_class": "mleg"}, "order_class must be one of"),
            (BRACKET | {"stop_loss": None}, "stop_loss is required"),
            (BRACKET | {"order_class": "oto"}, "order_class oto requires either"),
            (BRACKET | {"time_in_force": "ioc"}, "time_in_force must be day or gtc"),
            (BRACKET | {"extended_hours": True}, "extended_hours must be false"),
            (BRACKET | {"type": "trailing_stop"}, "type must be market or"),
            (BRACKET | {"qty": None, "notional": 500}, "notional is not allowed"),
            (BRACKET | {"qty": None}, "qty is required"),
            (BRACKET | {"limit_price": "x"}, "limit_price must be a decimal"),
            (BRACKET | {"stop_loss": 96}, "stop_loss must be an object"),
            (BRACKET | {"stop_loss": {}}, "stop_loss.stop_price is required"),
            (BRACKET | {"stop_loss": {"stop_price": "x"}}, "stop_loss.stop_price must be a"),
            (BRACKET | {"stop_loss": {"stop_price": 96.001}}, "stop_loss: the stop price is not"),
            (BRACKET | {"stop_loss": {"stop_price": 96, "trail": 1}}, "stop_loss.trail is not"),
            (BRACKET | {"stop_loss": {"stop_price": 100}}, "stop_loss: "),
            (BRACKET | {"take_profit": {"limit_price": 95}}, "stop_loss: the limit leg's price"),
            (OCO | {"type": "market"}, "type must be limit"),
            (OCO | {"limit_price": 103}, "limit_price must be omitted"),
            (OCO | {"stop_price": 96}, "stop_price is not allowed"),
        ):
            status, message = await refusal(served, "POST", "/orders", **request)
            assert (status, message[: len(text)]) == (422, text), message
        assert await call(served, "GET", "/orders?status=all") == []

    play(scenario)


def test_a_bracket_can_begin_with_a_short_sale():
    async def scenario(served):
        administer(served.venue, ac.DepositShares, 2, OAK, -1_000_000)
        administer(served.venue, ac.SetLimits, 2, 1_000, 10**12, 1_000, 1_000)
        legs = {"take_profit": {"limit_price": 96}, "stop_loss": {"stop_price": 104}}
        parent = await enter(served, BRACKET | legs, side="sell")
        assert await family(served, parent, "side") == ["sell", "buy", "buy"]
        await other_enters(served, "BUY", 99, 10)
        await other_enters(served, "SELL", 96, 10)
        assert await family(served, parent) == ["filled", "filled", "canceled"]
        assert (await refusal(served, "GET", "/positions/OAK"))[0] == 404

    play(scenario)


def test_an_account_that_has_reached_a_daily_limit_cannot_buy():
    async def scenario(served):
        administer(served.venue, ac.SetDayLimits, 2, DayLimit.FILLS, 0, 0, 0, 1)
        await other_enters(served, "SELL", 99, 10)
        parent = await enter(served, BRACKET)
        status, message = await refusal(served, "POST", "/orders", **SIMPLE)
        assert (status, "daily limit" in message) == (422, True)
        assert await family(served, parent) == ["filled", "new", "held"]

    play(scenario)


def test_an_if_touched_order_is_not_shown_as_a_stop():
    async def scenario(served):
        await call_binance(
            served,
            "POST",
            "order",
            symbol="OAK",
            side="BUY",
            type="TAKE_PROFIT",
            quantity="1",
            stopPrice="95",
        )
        (shown,) = (await ask(served, "GET", "/orders")).body
        assert (shown["type"], shown["stop_price"]) == ("market", "95")

    play(scenario)


async def listen(served, stream):
    give_key(served)
    for request in ({"action": "auth"} | KEY, {"action": "listen"}):
        await stream.send(json.dumps(request))
        await stream.recv()


async def received(stream, count):
    return [json.loads(await asyncio.wait_for(stream.recv(), 30))["data"] for _ in range(count)]


async def updates(stream, count):
    rows = await received(stream, count)
    return [(one["order"]["type"], one["event"], one["order"]["status"]) for one in rows]


@pytest.mark.parametrize(
    ("time_in_force", "phase"), [("cls", Phase.CLOSING_AUCTION), ("opg", Phase.OPENING_AUCTION)]
)
def test_an_order_for_an_auction_is_accepted_during_continuous_trading(time_in_force, phase):
    async def scenario(served):
        async with connect(served, "stream") as stream:
            await listen(served, stream)
            await other_enters(served, "SELL", 99, 10)
            one = await enter(served, SIMPLE, time_in_force=time_in_force)
            assert (one["status"], one["time_in_force"]) == ("accepted", time_in_force)
            administer(served.venue, ac.SetPhase, OAK, phase)
            after = Phase.CLOSED if phase == Phase.CLOSING_AUCTION else Phase.CONTINUOUS
            assert await updates(stream, 2) == [
                ("limit", "accepted", "accepted"),
                ("limit", "new", "new"),
            ]
            administer(served.venue, ac.SetPhase, OAK, after)
            assert await updates(stream, 1) == [("limit", "fill", "filled")]

    play(scenario)


def test_the_stream_reports_a_reduced_leg_neither_as_replaced_nor_as_canceled():
    async def scenario(served):
        async with connect(served, "stream") as stream:
            await listen(served, stream)
            await enter(served, BRACKET)
            await other_enters(served, "SELL", 99, 10)
            await other_enters(served, "BUY", 104, 3)
            await other_enters(served, "BUY", 104, 7)
            assert await updates(stream, 8) == [
                ("limit", "new", "new"),
                ("limit", "held", "held"),
                ("stop", "held", "held"),
                ("limit", "fill", "filled"),
                ("limit", "new", "new"),
                ("limit", "partial_fill", "partially_filled"),
                ("limit", "fill", "filled"),
                ("stop", "canceled", "canceled"),
            ]

    play(scenario)


def test_the_quantity_of_a_market_order_for_the_close_can_be_changed():
    async def scenario(served):
        made = await enter(served, SIMPLE, type="market", limit_price=None, time_in_force="cls")
        changed = await call(served, "PATCH", f"/orders/{made['id']}", qty="5")
        assert (changed["type"], changed["qty"], changed["limit_price"]) == ("market", "5", None)

    play(scenario)


@pytest.mark.parametrize(("direction", "bound"), [("desc", "until"), ("asc", "after")])
def test_the_pages_of_a_nested_list_have_each_order_once(direction, bound):
    async def scenario(served):
        filled = await enter(served, BRACKET)
        await other_enters(served, "SELL", 99, 10)
        await call(served, "PATCH", f"/orders/{filled['legs'][1]['id']}", stop_price=95)
        replaced = await enter(served, BRACKET)
        latest = await call(served, "PATCH", f"/orders/{replaced['id']}", limit_price=98)
        path = f"/orders?nested=true&status=all&direction={direction}"
        rows, query = await call(served, "GET", path), ""
        assert set(column(rows, "id")) == {filled["id"], replaced["id"], latest["id"]}
        for row in rows:
            assert await call(served, "GET", f"{path}&limit=1{query}") == [row]
            query = f"&{bound}={row['submitted_at']}"
        assert await call(served, "GET", path + query) == []

    play(scenario)


@pytest.mark.parametrize(
    "request_",
    [SIMPLE, SIMPLE | {"qty": None, "notional": 990}, BRACKET],
    ids=["qty", "notional", "legs"],
)
def test_a_repeat_after_a_replace_returns_the_replaced_order(request_):
    async def scenario(served):
        first = await enter(served, request_, client_order_id="mine")
        second = await call(served, "PATCH", f"/orders/{first['id']}", limit_price=98)
        again = await enter(served, request_, client_order_id="mine")
        assert (again["status"], again["replaced_by"]) == ("replaced", second["id"])
        assert again == await call(served, "GET", f"/orders/{first['id']}")

    play(scenario)


@pytest.mark.parametrize(("request_", "side", "price"), [(BRACKET, "SELL", 99), (OCO, "BUY", 104)])
def test_expired_orders_of_a_group_stay_expired_after_a_bust(request_, side, price):
    async def scenario(served):
        market = AlpacaTrader(served).market
        parent = await enter(served, request_, time_in_force="day")
        await other_enters(served, side, price, 6)
        market.administer(ac.EndDay)
        served.venue.apply([])  # The orders expire in the next entry.
        assert set(await family(served, parent)) == {"expired"}
        market.pass_time(1)
        market.bust(market.last_match_id())
        assert set(await family(served, parent, "filled_qty")) == {"0"}
        assert set(await family(served, parent)) == {"expired"}

    play(scenario)


def test_busts_change_neither_the_status_nor_the_time_of_an_expiry(tmp_path):
    async def scenario(served):
        market = AlpacaTrader(served).market
        parent = await enter(served, OCO, time_in_force="day")
        match_ids = []
        for qty in (7, 1, 1):
            await other_enters(served, "BUY", 104, qty)
            match_ids.append(market.last_match_id())
        market.administer(ac.EndDay)
        served.venue.apply([])  # The orders expire in the next entry.
        expiry_times = await family(served, parent, "updated_at")

        async def check(filled_qty):
            assert await family(served, parent, "filled_qty") == [filled_qty, "0"]
            assert await family(served, parent) == ["expired", "expired"]
            assert await family(served, parent, "expired_at") == expiry_times
            assert await family(served, parent, "updated_at") > expiry_times

        for filled_qty in ("8", "7"):
            market.pass_time(1)
            market.bust(match_ids.pop())
            await check(filled_qty)
        await market.use_database(tmp_path)
        await check("7")
        for _ in range(3):
            market.new_day()
        market.write_database()
        await served.restart(is_past_kept=False)
        await check("7")

    play(scenario)


@pytest.mark.parametrize("is_filled", [False, True], ids=["open entry", "filled entry"])
def test_all_open_orders_of_a_day_bracket_expire(is_filled):
    async def scenario(served):
        bot = AlpacaTrader(served)
        parent = await enter(served, BRACKET, time_in_force="day")
        if is_filled:
            await other_enters(served, "SELL", 99, 10)
        expected = ["filled" if is_filled else "expired", "expired", "expired"]
        bot.market.pass_time(1)
        since = write_time(bot.market.now_ns)
        served.new_day()
        async with bot.events(since=since) as stream:
            events = await stream.take(expected.count("expired"))
        assert set(column(events, "event")) == {"expired"}
        assert await family(served, parent) == expected
        assert await family(served, parent, "canceled_at") == [None] * 3

    play(scenario)


def test_without_a_database_the_legs_of_an_old_entry_keep_their_class():
    async def scenario(served):
        await enter(served, BRACKET)
        await other_enters(served, "SELL", 99, 10)
        for _ in range(4):
            served.new_day()
            legs = await call(served, "GET", "/orders")
            shown = {(one["type"], one["order_class"], one["status"]) for one in legs}
            assert shown == {("limit", "bracket", "new"), ("stop", "bracket", "held")}

    play(scenario)


@pytest.mark.parametrize(
    ("terms", "first", "second"),
    [
        ({"type": "stop", "stop_price": 90}, {}, {"stop_price": 46, "time_in_force": "day"}),
        (
            {"type": "stop_limit", "stop_price": 90, "limit_price": 89},
            {"stop_price": 91},
            {"qty": 7, "limit_price": 43},
        ),
        ({"type": "trailing_stop", "trail_percent": 2.5}, {}, {"trail": 4}),
        ({"type": "trailing_stop", "trail_price": 3}, {}, {"trail": 4}),
    ],
)
def test_a_new_gateway_shows_a_replaced_order_that_had_waited_for_days(
    tmp_path, terms, first, second
):
    async def scenario(served):
        bot = AlpacaTrader(served)
        await bot.others_trade_at(100)
        old = await enter(served, SIMPLE | {"side": "sell", "limit_price": None} | terms)
        if first:
            bot.market.pass_time(1)
            old = await call(served, "PATCH", f"/orders/{old['id']}", **first)
        bot.market.split("OAK", 2, 1)
        for _ in range(3):
            bot.market.new_day()
        path = f"/orders/{old['id']}"
        await call(served, "PATCH", path, **second)
        replaced = await call(served, "GET", path)
        assert (replaced["status"], replaced["qty"]) == ("replaced", "20")
        await bot.market.use_database(tmp_path)
        assert await call(served, "GET", path) == replaced

    play(scenario)


def test_a_database_that_lacks_a_replace_gives_no_order_older_terms(tmp_path, monkeypatch):
    async def notice(served):
        listed = await ask(served, "GET", "/orders?status=all")
        return listed.headers.get("quorate-incomplete", "")

    async def scenario(served):
        bot = AlpacaTrader(served)
        first = await bot.enter("sell", 10, type="stop", stop_price=90, time_in_force="gtc")
        await bot.market.use_database(tmp_path)
        second = await call(served, "PATCH", f"/orders/{first['id']}", qty=5)
        for _ in range(3):
            bot.market.new_day()
        path = f"/orders/{second['id']}"
        await call(served, "PATCH", path, qty=3)
        await served.restart()
        by_name = f"/orders:by_client_order_id?client_order_id={second['client_order_id']}"
        for one in (path, by_name):
            assert (await refusal(served, "GET", one))[0] == 412
        assert "replaced orders" in await notice(served)
        bot.market.write_database()
        assert "replaced orders" not in await notice(served)
        assert (await call(served, "GET", path))["qty"] == "5"

    monkeypatch.setattr("oms.gateways.api.stored.past_days.FRESH_WITHIN_S", 0)
    play(scenario)
