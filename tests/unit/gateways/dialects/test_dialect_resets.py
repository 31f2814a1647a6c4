"""After a reset of a test venue, the dialects show nothing of the previous test."""

import pytest

from oms.datadir import reset_mark
from oms.messages import admin_commands as ac
from tests.unit.gateways.dialects.alpaca.alpaca_trader import AlpacaTrader, column
from tests.unit.gateways.dialects.alpaca.test_alpaca_account import OAK, fill, profit_of_the_day
from tests.unit.gateways.dialects.binance import binance_client as binance
from tests.unit.gateways.dialects.binance.test_binance_lists import OCO
from tests.unit.gateways.dialects.binance.test_binance_orders import LIMIT
from tests.unit.gateways.served_api import play

ON_BOTH_DAYS = pytest.mark.parametrize("is_new_day", [False, True], ids=["same day", "new day"])


def reset(market, *, is_new_day):
    """Send those commands of a reset that concern orders and prices, and record its time."""
    if is_new_day:
        market.new_day()
    market.administer(ac.AdminMassCancel)
    market.administer(ac.SetLastPrice, OAK, 0)
    market.administer(ac.ForgetNames)
    market.venue.reset_ns = market.now_ns
    market.pass_time(0.01)


@ON_BOTH_DAYS
def test_binance_does_not_know_the_earlier_orders_and_fills(is_new_day):
    async def scenario(served):
        async def buy():
            await binance.other_enters(served, "SELL", 99, 10)
            return await binance.call(served, "POST", "order", **LIMIT, newClientOrderId="entry")

        async def order_ids(path):
            return column(await binance.call(served, "GET", path, symbol="OAK"), "orderId")

        market = AlpacaTrader(served).market
        old, old_list = await buy(), await binance.call(served, "POST", "orderList/oco", **OCO)
        reset(market, is_new_day=is_new_day)
        for path, query in (
            ("order", {"symbol": "OAK", "origClientOrderId": "entry"}),
            ("order", {"symbol": "OAK", "orderId": old["orderId"]}),
            ("orderList", {"orderListId": old_list["orderListId"]}),
            ("orderList", {"origClientOrderId": old_list["listClientOrderId"]}),
        ):
            assert (await binance.error(served, "GET", path, **query))["code"] == -2013
        new = await buy()
        for _ in range(2):
            query = {"symbol": "OAK", "origClientOrderId": "entry"}
            found = await binance.call(served, "GET", "order", **query)
            assert found["orderId"] == new["orderId"] != old["orderId"]
            assert await order_ids("allOrders") == await order_ids("myTrades") == [new["orderId"]]
            assert await binance.call(served, "GET", "allOrderList") == []
            await served.restart()

    play(scenario)


@ON_BOTH_DAYS
def test_alpaca_starts_without_orders_activities_and_profit(is_new_day):
    async def scenario(served):
        bot = AlpacaTrader(served)
        await bot.others_trade_at(97)
        bot.market.new_day()
        await bot.other_enters("SELL", 10, 98)
        old = await bot.enter(limit_price=99, client_order_id="entry")
        assert await profit_of_the_day(bot) == 1_000_000
        reset(bot.market, is_new_day=is_new_day)
        await bot.error("GET", f"/orders/{old['id']}", 404)
        await bot.error("GET", "/orders:by_client_order_id", 404, client_order_id="entry")
        assert await bot.get("/orders", status="all") == await bot.get("/account/activities") == []
        assert await profit_of_the_day(bot) == 0
        assert (await bot.get("/positions/OAK"))["lastday_price"] == "100"

        resting = await bot.enter(limit_price=99, client_order_id="entry")
        assert (resting["status"], resting["id"] == old["id"]) == ("new", False)
        filled = await fill(bot, "buy", 10, 101)
        await bot.others_trade_at(100)
        for _ in range(2):
            orders = await bot.get("/orders", status="all")
            assert column(orders, "id") == [filled["id"], resting["id"]]
            assert column(await bot.get("/account/activities"), "order_id") == [filled["id"]]
            assert await profit_of_the_day(bot) == -10
            async with bot.events(since="2001-01-01") as stream:
                assert (await stream.take(1))[0]["order"]["id"] == resting["id"]
            await served.restart()

    play(scenario)


def test_the_mark_keeps_the_time_of_the_last_complete_reset(tmp_path):
    assert reset_mark.completed_ns(tmp_path) == 0
    (tmp_path / "resets.txt").write_text("2026-01-01T00:00:00Z\n")  # An older release wrote this.
    assert reset_mark.completed_ns(tmp_path) == 0
    for log_ns in range(10**18, 10**18 + 5):
        reset_mark.advance(tmp_path, log_ns)
        before = reset_mark.current(tmp_path)
        reset_mark.advance(tmp_path, 0)
        assert reset_mark.completed_ns(tmp_path) == log_ns
        assert reset_mark.current(tmp_path) > before


@ON_BOTH_DAYS
def test_all_binance_tickers_keep_the_last_trade(is_new_day):
    async def scenario(served):
        market = AlpacaTrader(served).market
        market.trade("OAK", "101", 3)
        reset(market, is_new_day=is_new_day)
        for path, name in (("ticker/price", "price"), ("ticker/24hr", "lastPrice")):
            response = await served.call("GET", f"/binance/api/v3/{path}?symbol=OAK")
            assert response.body[name] == "101.00000000"

    play(scenario)
