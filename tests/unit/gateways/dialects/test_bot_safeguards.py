"""Both dialects on a production venue and on a test venue (docs/bots.md, Safeguards).

The results on a test venue are those of the services.
"""

import asyncio
import json
from contextlib import nullcontext
from functools import partial
from types import SimpleNamespace

import msgspec
import pytest
from websockets.exceptions import ConnectionClosed, InvalidStatus

from oms.gateways.api.schema.problems import Refusal
from oms.gateways.dialects.alpaca import fractional_orders
from oms.gateways.dialects.table import DialectRequest
from oms.gateways.http.hooks import NO_HTTP_HOOKS
from oms.messages import admin_commands as ac
from tests.unit.gateways.dialects.alpaca.alpaca_trader import ACCOUNT_ID, AlpacaTrader
from tests.unit.gateways.dialects.alpaca.test_alpaca import ask
from tests.unit.gateways.dialects.alpaca.test_alpaca_account import fill, without_shares
from tests.unit.gateways.dialects.binance.binance_client import (
    call,
    other_enters,
    send,
    user_stream,
)
from tests.unit.gateways.dialects.binance.test_binance_lists import OCO, OLD_OCO, OTO, OTOCO
from tests.unit.gateways.dialects.binance.test_binance_orders import LIMIT, MARKET
from tests.unit.gateways.dialects.binance.test_binance_requests import now_ms
from tests.unit.gateways.dialects.binance.test_binance_stream import connect, until
from tests.unit.gateways.dialects.binance.test_binance_trading_methods import (
    OAK,
    client_of,
    hooks_in,
)
from tests.unit.gateways.served_api import play
from tests.unit.gateways.test_short_collateral import with_10_000
from tests.unit.gateways.traded_market import with_api_key

REPLACE = LIMIT | {"cancelReplaceMode": "ALLOW_FAILURE", "cancelOrderId": 999}


@pytest.fixture(params=[True, False], ids=["production venue", "test venue"])
def is_safe(request):
    return request.param


@pytest.fixture
def hooks(tmp_path, is_safe):
    return NO_HTTP_HOOKS if is_safe else hooks_in(tmp_path)


async def order_count(served):
    return len(await call(served, "GET", "allOrders", **OAK))


def test_the_same_signed_request_enters_its_orders_again(hooks, is_safe):
    async def scenario(served):
        times = 1 if is_safe else 2
        for path, terms, size in (
            ("order", LIMIT, 1),
            ("order", MARKET | {"quantity": 1}, 1),
            ("order/cancelReplace", REPLACE, 1),
            ("order/oco", OLD_OCO, 2),
            ("orderList/oco", OCO, 2),
            ("orderList/oto", OTO, 2),
            ("orderList/otoco", OTOCO, 3),
        ):
            before, timestamp = await order_count(served), now_ms(served)
            for _ in range(2):
                await send(served, "POST", path, **terms, timestamp=timestamp)
            assert await order_count(served) - before == times * size, path
        async with client_of(served) as client:
            request = client.request("order.place", **LIMIT)
            order_ids = {(await client.send(request))["result"]["orderId"] for _ in range(2)}
            assert len(order_ids) == times

    play(scenario, hooks=hooks)


@pytest.mark.parametrize("is_safe", [False])
def test_simultaneous_requests_with_one_id_are_treated_one_after_the_other(hooks):
    async def scenario(served):
        async def statuses(**terms):
            answers = await asyncio.gather(*(send(served, "POST", "order", **terms) for _ in "12"))
            return sorted(one.status for one in answers)

        assert await statuses(**LIMIT, newClientOrderId="open") == [200, 400]
        assert await statuses(**MARKET, quantity=1, newClientOrderId="ended") == [200, 200]
        assert await order_count(served) == 3

    play(scenario, hooks=hooks)


def test_a_user_data_stream_starts_with_the_balances(hooks, is_safe):
    async def scenario(served):
        await other_enters(served, "SELL", 101, 1)
        async with user_stream(served) as stream:
            await call(served, "POST", "order", **LIMIT)
            first = await stream.next("outboundAccountPosition")
            assert ("OAK" in [one["a"] for one in first["B"]]) == is_safe

    play(scenario, hooks=hooks)


def test_alpaca_rejects_a_repeated_client_order_id(hooks, is_safe):
    async def scenario(served):
        bot, status = AlpacaTrader(served), 200 if is_safe else 422
        await bot.other_enters("SELL", 100, 100)
        cash = int((await bot.get("/account"))["cash"])
        bot.market.administer(ac.DepositCash, ACCOUNT_ID, (3_020 - cash) * 10_000)
        order = OAK | {"side": "buy", "type": "market", "time_in_force": "day"}
        legs = {"order_class": "oto", "take_profit": {"limit_price": 110}}
        for name, terms in (
            ("plain", {"qty": 5}),
            ("amount", {"notional": 1_000}),
            ("legs", {"qty": 5, **legs}),
            ("sale", {"qty": 1, "side": "sell", "type": "limit", "limit_price": 120}),
        ):
            first = await bot.call("POST", "/orders", **order | terms, client_order_id=name)
            again = await bot.call("POST", "/orders", status, **order | terms, client_order_id=name)
            if is_safe:
                assert again["id"] == first["id"]
            else:
                assert again["message"].startswith("client_order_id must be unique")
        for expected in (200, status):
            await bot.call(
                "PATCH", f"/orders/{first['id']}", expected, qty=2, client_order_id="new"
            )
        await bot.call("DELETE", "/orders", 207)
        for expected in (200, status):  # The account cannot pay for this order at its collar.
            await bot.call("POST", "/orders", expected, **order, qty=10, client_order_id="all")

    play(scenario, hooks=hooks)


def test_alpaca_rejects_a_possible_wash_trade(hooks, is_safe):
    async def scenario(served):
        bot = AlpacaTrader(served)
        await bot.others_trade_at(100)
        sale = OAK | {"side": "sell", "qty": 1, "time_in_force": "day"}
        for terms, is_rejected in (
            ({"type": "market"}, True),
            ({"type": "stop", "stop_price": 90}, True),
            ({"type": "limit", "limit_price": 98}, True),
            ({"type": "limit", "limit_price": 98.01}, False),
            ({"type": "stop_limit", "stop_price": 97, "limit_price": 97}, True),
            ({"type": "trailing_stop", "trail_price": 20}, False),
            ({"type": "market", "side": "buy"}, False),
        ):
            await bot.enter(limit_price=98)
            status = 403 if is_rejected and not is_safe else 200
            answer = await bot.call("POST", "/orders", status, **sale | terms)
            assert status == 200 or answer["message"].startswith("potential wash trade detected")
            await bot.call("DELETE", "/orders", 207)

    play(scenario, hooks=hooks)


@pytest.mark.parametrize("is_safe", [False])
def test_alpaca_rejects_a_fraction_outside_its_rules(hooks):
    async def scenario(served):
        async def rejection(**terms):
            return (await bot.enter(**{"qty": 0.5} | terms, expect=422))["message"]

        bot = await without_shares(served)
        await bot.others_trade_at(100)
        assert "must be DAY orders" in await rejection(time_in_force="gtc")
        assert "must be simple orders" in await rejection(
            order_class="oto", stop_loss={"stop_price": 90}
        )
        assert "whole number" in await rejection(type="trailing_stop", trail_price=1)
        assert "cannot be sold short" in await rejection(side="sell")
        assert "cannot be sold short" in await rejection(side="sell", qty=None, notional=200)
        assert "2 decimal places" in await rejection(qty=None, notional=200.001)
        assert "at least 1" in await rejection(qty=None, notional=0.99)
        path = f"/orders/{(await bot.enter(qty=None, notional=200.01, limit_price=98))['id']}"
        assert "cannot be replaced" in await bot.error("PATCH", path, limit_price=97)
        path = f"/orders/{(await bot.enter(limit_price=98))['id']}"
        assert "to a fraction" in await bot.error("PATCH", path, qty=0.5)
        await bot.call("PATCH", path, qty=2, time_in_force="gtc")

    play(scenario, hooks=hooks)


def test_alpaca_changes_only_the_prices_of_a_fractional_order():
    def replace(**parameters):
        request = DialectRequest(None, parameters, {}, None, None, has_safeguards=False)
        order = SimpleNamespace(order_qty="1.5", time_in_force="DAY", note=None)
        fractional_orders.check(request, order)

    replace(limit_price="99", qty="1.50", time_in_force="day")
    for change in ({"qty": "2"}, {"qty": "2.5"}, {"time_in_force": "gtc"}):
        with pytest.raises(Refusal, match="a fraction of a share"):
            replace(**change)


def test_alpaca_checks_an_exit_against_the_market_and_the_position(hooks, is_safe):
    async def scenario(served):
        bot, status = await with_10_000(served), 200 if is_safe else 422
        await bot.others_trade_at(100)
        for side, limit, stop, expected in (
            ("buy", 100.5, 100, status),
            ("buy", 100.5, 99.99, 200),
            ("sell", 99.5, 100, status),
            ("sell", 99.5, 100.01, 200),
        ):
            legs = {"order_class": "oto", "stop_loss": {"stop_price": stop}}
            await bot.enter(side, 1, limit, expect=expected, **legs)
            await bot.call("DELETE", "/orders", 207)
        exits = {"take_profit": {"limit_price": 98}, "stop_loss": {"stop_price": 103}}
        await bot.enter("buy", 1, 98, order_class="oco", expect=status, **exits)
        await bot.call("DELETE", "/orders", 207)
        await fill(bot, "sell", 1, 100)
        await bot.enter("buy", 1, 98, order_class="oco", **exits)

    play(scenario, hooks=hooks)


def test_alpaca_has_withdrawn_its_fields_about_day_trading(hooks, is_safe):
    async def scenario(served):
        bot = AlpacaTrader(served)
        fields = await bot.get("/account") | await bot.get("/account/configurations")
        names = "pattern_day_trader daytrade_count daytrading_buying_power dtbp_check pdt_check"
        assert {name in fields for name in names.split()} == {is_safe}

    play(scenario, hooks=hooks)


def test_alpacas_market_data_has_its_empty_results_and_its_forms_of_time(hooks, is_safe):
    async def scenario(served):
        with_api_key(served).trade("OAK", "100", 1)
        for kind, query in (("bars", "timeframe=1Min"), ("trades", "")):
            empty = (await ask(served, "GET", f"/stocks/ELM/{kind}?{query}")).body
            assert empty[kind] == ([] if is_safe else None)
            several = (await ask(served, "GET", f"/stocks/{kind}?symbols=ELM&{query}")).body
            assert several == {kind: {}, "next_page_token": None}
        for path, status in (
            ("ELM/trades/latest", 404),
            ("OAK/bars?timeframe=5Month", 422),
            ("OAK/bars?timeframe=6Month", 200),
            ("OAK/trades?start=2026-01-02T09:30:00", 422),
            ("OAK/trades?end=2036-01-02%2009:30:00Z", 422),
            ("OAK/trades?start=2026-01-02T09:30:00.5-05:00&end=2036-01-02", 200),
        ):
            answer = await ask(served, "GET", f"/stocks/{path}")
            assert answer.status == (200 if is_safe else status), path

    play(scenario, hooks=hooks)


def test_binances_sockets_have_their_own_methods_and_lowercase_symbols(hooks, is_safe):
    async def scenario(served):
        for path, method in (("ws", "time"), ("ws-api/v3", "LIST_SUBSCRIPTIONS")):
            async with connect(served, path) as socket:
                await socket.send(json.dumps({"id": 1, "method": method}))
                assert ("result" in await until(socket, id=1)) == is_safe
        with nullcontext() if is_safe else pytest.raises(InvalidStatus, match="403"):
            await (await connect(served, "ws/OAK@trade")).close()

    play(scenario, hooks=hooks)


@pytest.mark.parametrize("is_safe", [False])
def test_binance_ends_a_market_stream_at_the_sixth_request_in_a_second(hooks):
    async def scenario(served):
        async def request(socket, method="LIST_SUBSCRIPTIONS"):
            await socket.send(json.dumps({"id": 1, "method": method}))
            assert "result" in await until(socket, id=1)

        stop_clocks(served)
        clock = served.server._service.shared.clock
        async with connect(served, "ws") as streams, connect(served, "ws-api/v3") as api:
            for _ in range(2):
                clock.monotonic_ns = partial(int, clock.monotonic_ns() + 1_000_000_000)
                for _ in range(5):
                    await request(streams)
            for _ in range(6):
                await request(api, "ping")
            with pytest.raises(ConnectionClosed, match="1008"):
                await request(streams)

    play(scenario, hooks=hooks)


async def accepted_until_limited(request, most):
    """Return how many requests succeed in a row, and the response that follows them."""
    for count in range(most):
        answer = await request()
        if answer.status != 200:
            return count, answer
    return most, None


def stop_clocks(served):
    """Afterwards, no bucket refills and no minute ends."""
    shared = served.server._service.shared
    now_ns, log_ns = shared.clock.monotonic_ns(), shared.venue.requests.log_ns()
    clock = SimpleNamespace(monotonic_ns=lambda: now_ns, wall_ns=shared.clock.wall_ns)
    msgspec.structs.force_setattr(shared, "clock", clock)
    shared.venue.requests.log_ns = lambda: log_ns


def test_binance_limits_the_request_weight_to_6000_in_a_minute(hooks, is_safe):
    async def scenario(served):
        stop_clocks(served)
        for reset_ns in (1, 2):
            served.venue.reset_ns = reset_ns
            count, answer = await accepted_until_limited(
                lambda: send(served, "GET", "depth", **OAK, limit=5_000), 25
            )
            assert count == (25 if is_safe else 6_000 // 250)
            assert is_safe or (answer.status, answer.body["code"]) == (429, -1003)

    play(scenario, hooks=hooks)


def test_binance_limits_new_orders_to_100_in_ten_seconds(hooks, is_safe):
    async def scenario(served):
        stop_clocks(served)
        order = LIMIT | {"timeInForce": "IOC"}
        assert await call(served, "POST", "order/test", **order) == {}
        count, answer = await accepted_until_limited(
            lambda: send(served, "POST", "order", **order), 101
        )
        assert count == (101 if is_safe else 100)
        if not is_safe:
            assert (answer.status, answer.body["code"]) == (429, -1015)
            assert answer.headers["x-mbx-order-count-10s"] == "100"
            stated = (await send(served, "GET", "exchangeInfo")).body["rateLimits"]
            assert [one["limit"] for one in stated[:2]] == [6_000, 100]

    play(scenario, hooks=hooks)


def test_binance_does_not_count_an_order_that_trades_at_once(hooks, is_safe):
    async def scenario(served):
        await other_enters(served, "SELL", 100, 102)
        stop_clocks(served)
        order = MARKET | {"quantity": 1, "newOrderRespType": "ACK"}
        for nth in range(102):
            answer = await send(served, "POST", "order", **order, newClientOrderId=f"id-{nth}")
            assert answer.status == 200, answer.body
        assert answer.headers["x-mbx-order-count-10s"] == ("102" if is_safe else "1")

    play(scenario, hooks=hooks)


def test_alpaca_limits_the_trading_api_to_200_requests_in_a_minute(hooks, is_safe):
    async def scenario(served):
        stop_clocks(served)
        bot = AlpacaTrader(served)
        await bot.enter(limit_price=98)
        count, answer = await accepted_until_limited(lambda: ask(served, "GET", "/clock"), 200)
        assert count == (200 if is_safe else 199)
        if not is_safe:
            assert (answer.status, answer.headers["x-ratelimit-limit"]) == (429, "200")
            await bot.call("DELETE", "/orders", 429)
        assert (await ask(served, "GET", "/stocks/quotes/latest?symbols=OAK")).status == 200
        served.venue.reset_ns = 1
        await bot.call("DELETE", "/orders", 207)

    play(scenario, hooks=hooks)
