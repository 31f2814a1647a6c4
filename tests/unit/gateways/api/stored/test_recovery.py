"""A gateway shows after a restart what it showed before, also while its database is behind."""

from unittest.mock import AsyncMock

import pytest

from oms.gateways.api.orders import missed_entry
from oms.gateways.api.stored import past_days, recovery
from oms.messages import admin_commands as ac
from oms.messages.enums import Phase, Side
from tests.unit.gateways.api.stored.test_account_facts import day_trades
from tests.unit.gateways.dialects.alpaca.alpaca_trader import ACCOUNT_ID
from tests.unit.gateways.dialects.alpaca.test_alpaca_account import OAK, fill, without_shares
from tests.unit.gateways.served_api import order, play
from tests.unit.gateways.traded_market import TradedMarket


@pytest.fixture(autouse=True)
def no_wait_for_the_writer(monkeypatch):
    """These tests write the reporting database themselves."""
    monkeypatch.setattr(past_days, "FRESH_WITHIN_S", 0)
    monkeypatch.setattr(recovery, "RETRY_S", 0)


def set_decimals(market, digits):
    market.set_phase("OAK", Phase.HALTED)
    market.administer(ac.SetScales, OAK, 4 - digits, digits)
    market.set_phase("OAK", Phase.CONTINUOUS)


async def get(served, path):
    await served.log_in()
    response = await served.call("GET", f"/v1/{path}")
    assert response.status == 200, response
    return response.body


async def amounts(served):
    """The quantity and the price of the only trade, from each query that shows it."""
    (entered,) = (await get(served, "orders?account=A1"))["orders"]
    (execution,) = (await get(served, "executions?account=A1"))["executions"]
    (trade,) = (await get(served, "instruments/OAK/trades"))["trades"]
    (bar,) = (await get(served, "instruments/OAK/bars"))["bars"]
    return {
        (entered["cum_qty"], entered["price"]),
        (execution["last_qty"], execution["last_price"]),
        (trade["qty"], trade["price"]),
        (bar["qty"], bar["close"]),
    }


@pytest.mark.parametrize("has_database", [True, False])
def test_a_trade_keeps_its_amounts_although_the_database_lacks_the_new_scales(
    tmp_path, has_database
):
    async def scenario(served):
        market = TradedMarket(served)
        market.trade("OAK", "99.99", 3)
        if has_database:
            await market.use_database(tmp_path)
        set_decimals(market, 2)
        assert await amounts(served) == {("3", "99.99")}
        await served.restart()
        assert await amounts(served) == {("3", "99.99")}

    play(scenario)


@pytest.mark.parametrize("has_writer", [True, False])
def test_only_the_first_query_waits_for_the_database_and_no_order_does(tmp_path, has_writer):
    async def scenario(served):
        market, waits = TradedMarket(served), []
        await market.use_database(tmp_path)
        database = market.request.call.venue.past_days
        database._seq_reached = AsyncMock(side_effect=lambda *_: waits.append(True))
        database.lacks_writer = lambda: not has_writer
        database.start_writer = lambda: waits.append("an ordinary query has started the writer")
        await served.log_in()
        entered = (await served.call("POST", "/v1/orders", order("a"))).body
        assert (await served.call("DELETE", f"/v1/orders/{entered['order_id']}")).status == 200
        await get(served, "cluster")
        assert waits == []
        for _ in range(2):
            await get(served, "orders?account=A1")
            assert waits == [True] * has_writer

    play(scenario)


@pytest.mark.parametrize("fill_count", [2, 3])
def test_an_old_order_is_complete_although_the_database_lacks_its_last_fills(
    tmp_path, monkeypatch, fill_count
):
    async def scenario(served):
        market = TradedMarket(served)
        await served.log_in()
        entry = order("a", price="99", order_qty="10", time_in_force="GTC")
        path = f"orders/{(await served.call('POST', '/v1/orders', entry)).body['order_id']}"
        for _ in range(3):
            market.new_day()
        served.venue.forget_past()
        await market.use_database(tmp_path)
        await get(served, path)
        for _ in range(fill_count):
            market.enter("OAK", (Side.SELL, 1, "99"))
        before = await get(served, path)
        assert before["cum_qty"] == str(fill_count)
        await served.restart()
        if fill_count > missed_entry.EVENTS_MAX:
            assert (await get(served, path))["cum_qty"] == str(fill_count)
            market.write_database()
        assert await get(served, path) == before

    monkeypatch.setattr(missed_entry, "EVENTS_MAX", 2)
    play(scenario)


@pytest.mark.parametrize("is_queried_in_between", [False, True])
def test_a_day_trade_still_counts_after_a_deposit_of_shares(tmp_path, is_queried_in_between):
    async def scenario(served):
        bot = await without_shares(served)
        await bot.market.use_database(tmp_path)
        bot.market.administer(ac.SetLimits, ACCOUNT_ID, 1_000, 1 << 40, 1_000, 1_000)
        assert await day_trades(bot) == 0
        await fill(bot, "sell", 10, 100)  # After the deposit, this would not be a short sale.
        await fill(bot, "buy", 10, 100)
        if is_queried_in_between:
            assert await day_trades(bot) == 1
        bot.market.administer(ac.DepositShares, ACCOUNT_ID, OAK, 50)
        bot.market.write_database()
        assert await day_trades(bot) == 1
        await served.restart()
        assert await day_trades(bot) == 1

    play(scenario)


async def old_order(served, market, tmp_path):
    """Enter an order, and let its acceptance become older than the nodes' events."""
    await served.log_in()
    entry = order("old", price="99", order_qty="10", time_in_force="GTC")
    entered = (await served.call("POST", "/v1/orders", entry)).body
    market.enter("OAK", (Side.SELL, 3, "99"))
    for _ in range(3):
        market.new_day()
    served.venue.forget_past()
    await market.use_database(tmp_path)
    await served.log_in()
    return entered


def test_the_events_of_an_old_order_are_not_those_of_another_order(tmp_path):
    async def scenario(served):
        market = TradedMarket(served)
        entered = await old_order(served, market, tmp_path)
        await served.call("POST", "/v1/orders", order("new", price="98"))
        market.enter("OAK", (Side.SELL, 1, "99"))
        response = await served.call("GET", f"/v1/orders/{entered['order_id']}/events")
        assert response.body.get("code") == "NOT_OFFERED", response.body

    play(scenario)


def test_a_bot_can_cancel_an_old_order_that_it_cannot_list_yet(tmp_path):
    async def scenario(served):
        bot = await without_shares(served)
        await bot.market.use_database(tmp_path)
        entered = await bot.enter(limit_price=99, time_in_force="gtc")
        for _ in range(3):
            bot.market.new_day()
        await served.restart(is_past_kept=False)
        for path in ("/orders", f"/orders/{entered['id']}"):
            assert "reporting database" in await bot.error("GET", path, 503)
        await served.log_in("U2", "P2")
        assert (await served.call("GET", "/v1/orders?account=A2")).status == 503
        bracket = await bot.enter(
            limit_price=98, order_class="oto", take_profit={"limit_price": 105}
        )
        assert (await bot.get(f"/orders/{bracket['id']}", nested="true"))["legs"]
        await bot.call("DELETE", f"/orders/{entered['id']}", 204)
        bot.market.write_database()
        assert (await bot.get(f"/orders/{entered['id']}"))["created_at"] == entered["created_at"]

    play(scenario)


@pytest.mark.parametrize("change", ["deposit", "bust", "deposit and restart"])
def test_a_resumed_stream_has_the_position_of_its_time(tmp_path, change):
    async def positions(bot, *, is_known=True):
        async with bot.events(since="2020-01-01") as events:
            taken = await events.take(4, is_checked=is_known)
        return [one["position_qty"] for one in taken if one["event"] == "fill"]

    async def scenario(served):
        bot = await without_shares(served)
        await bot.market.use_database(tmp_path)
        await fill(bot, "buy", 11, 100)
        await fill(bot, "buy", 7, 100)
        assert await positions(bot) == ["11", "18"]
        if change == "bust":
            bot.market.administer(ac.BustTrade, bot.market.last_match_id())
        else:
            bot.market.administer(ac.DepositShares, ACCOUNT_ID, OAK, 50)
        if "restart" in change:
            await served.restart()
        assert await positions(bot, is_known=False) == [None, None]
        bot.market.write_database()
        assert await positions(bot) == ["11", "18"]

    play(scenario)
