"""The day's change and profit survive a bust and a restart, and are null rather than estimated."""

import asyncio
from decimal import Decimal

import pytest

from oms.datadir.paper_mark import PaperMark
from oms.gateways.api.following import account_history
from oms.gateways.api.orders import order_states
from oms.gateways.api.prices.previous_close import previous_closes
from oms.gateways.api.stored import past_days
from oms.messages import admin_commands as ac
from oms.messages.enums import Phase
from tests.unit.gateways.dialects.alpaca.alpaca_trader import ACCOUNT_ID, column, values
from tests.unit.gateways.dialects.alpaca.test_alpaca_account import (
    OAK,
    charge_10_basis_points,
    fill,
    profit_of_the_day,
    without_shares,
)
from tests.unit.gateways.served_api import play


@pytest.fixture(autouse=True)
def no_wait_for_the_writer(monkeypatch):
    """These tests write the reporting database themselves."""
    monkeypatch.setattr(past_days, "FRESH_WITHIN_S", 0)


async def get(served, path, status=200):
    served.venue.run()
    await served.log_in("U2", "P2")
    response = await served.call("GET", path)
    served.token = ""
    assert response.status == status, response
    return response.body


async def change(served):
    (row,) = (await get(served, "/v1/price-changes?symbols=OAK"))["changes"]
    return values(row, "previous_close change change_percent")


async def profit(served):
    """Return the profit, and the values of its curve."""
    (row,) = (await get(served, "/v1/accounts/A2/profit?curve=true"))["currencies"]
    return row["profit"], column(row["curve"], "profit")


async def with_10_shares_from_yesterday(served):
    bot = await without_shares(served)
    await fill(bot, "buy", 10, 100)
    bot.market.new_day()
    return bot


def test_a_bust_and_a_restart_leave_the_figures_true():
    async def scenario(served):
        bot = await with_10_shares_from_yesterday(served)
        charge_10_basis_points(bot)
        await bot.others_trade_at(98)
        bot.market.pass_time(60)
        await fill(bot, "buy", 10, 97)
        assert await change(served) == ("100", "-3", "-3")
        assert await profit(served) == ("-30.97", ["0", "-20", "-30.97"])
        assert await profit_of_the_day(bot) == Decimal("-30.97")
        bot.market.bust(bot.market.last_match_id())
        await bot.others_trade_at(99)
        # The restarted gateway reuses the link's directory, which only such a command renews.
        bot.market.set_phase("OAK", Phase.HALTED)
        bot.market.administer(ac.SetLastPrice, OAK, 990_000)
        for _ in range(2):
            assert await change(served) == ("100", "-1", "-1")
            assert await profit(served) == ("-10", ["0", "-20", "-10"])
            await served.restart()
        await get(served, "/v1/price-changes?symbols=OAK,NONE", 404)

    play(scenario)


@pytest.mark.parametrize("lacks", ["split", "dividend", "trade"])
def test_a_figure_is_null_until_the_reporting_database_explains_it(tmp_path, lacks):
    async def scenario(served):
        bot = await with_10_shares_from_yesterday(served)
        if lacks == "split":
            bot.market.split("OAK", 2, 1)
        elif lacks == "dividend":
            bot.market.pay_dividend("OAK", "2", key=1)
        await served.restart(is_past_kept=lacks != "trade")
        await bot.other_enters("BUY", 1, 40)
        assert await change(served) == (None, None, None)
        assert await profit(served) == (None, [])
        await bot.market.use_database(tmp_path)
        close = {"split": "50", "dividend": "98", "trade": "100"}[lacks]
        assert await change(served) == (close, "0", "0")
        assert await profit(served) == ("0", ["0", "0"])

    play(scenario)


def test_the_curve_follows_actions_between_the_fills(tmp_path):
    async def scenario(served):
        bot = await with_10_shares_from_yesterday(served)
        market = bot.market
        await market.use_database(tmp_path)
        await fill(bot, "buy", 10, 102)
        market.split("OAK", 2, 1)
        market.pass_time(60)
        await fill(bot, "sell", 10, 52)
        market.pay_dividend("OAK", "2", key=1)
        market.pass_time(60)
        await bot.others_trade_at(49)
        market.pass_time(60)
        market.delist("OAK", "40", key=2)
        market.pass_time(60)
        market.write_database()
        assert await profit(served) == ("-240", ["0", "20", "60", "30", "-240", "-240"])

    play(scenario)


def test_the_curve_starts_later_if_the_gateway_has_dropped_fills(monkeypatch):
    monkeypatch.setattr(order_states, "FILLS_MAX", 2)

    async def scenario(served):
        bot = await with_10_shares_from_yesterday(served)
        for price in (101, 102, 103):
            await fill(bot, "buy", 10, price)
            bot.market.pass_time(60)
        assert await profit(served) == ("60", ["30", "60", "60"])

    play(scenario)


@pytest.mark.parametrize("has_old_database", [False, True])
def test_the_profit_is_null_if_the_fills_before_a_dividend_are_gone(
    monkeypatch, tmp_path, has_old_database
):
    monkeypatch.setattr(account_history, "_RECENT_FILLS_MAX", 1)

    async def scenario(served):
        bot = await with_10_shares_from_yesterday(served)
        if has_old_database:
            await bot.market.use_database(tmp_path)
        await fill(bot, "buy", 10, 100)
        bot.market.pay_dividend("OAK", "2", key=1)
        await fill(bot, "buy", 10, 98)
        assert await profit(served) == (None, [])

    play(scenario)


def test_a_paper_venue_has_the_close_of_alpacas_api():
    async def scenario(served):
        bot = await without_shares(served)
        bot.market.request.call.venue.paper = PaperMark(bot.market.now_ns, ["OAK"], ACCOUNT_ID)
        await fill(bot, "buy", 10, 100)
        close, *_ = await change(served)
        assert close == (await bot.get("/positions/OAK"))["lastday_price"] != "100"

    play(scenario)


def test_a_price_that_an_operator_has_set_is_the_next_days_close(tmp_path):
    async def scenario(served):
        bot = await without_shares(served)
        market = bot.market
        await fill(bot, "buy", 10, 100)
        market.pass_time(1)
        market.administer(ac.SetLastPrice, OAK, 800_000)
        market.pass_time(1)
        market.new_day()
        await bot.others_trade_at(79)
        market.administer(ac.SetLastPrice, OAK, 810_000)  # Today's price is not a close.
        assert await change(served) == (None, None, None)
        await market.use_database(tmp_path)
        for _ in range(2):
            assert await change(served) == ("80", "1", "1.25")
            assert (await profit(served))[0] == "10"
            assert await profit_of_the_day(bot) == 10
            await served.restart()
        market.pass_time(1)
        await bot.others_trade_at(82)
        market.new_day()
        assert await change(served) == ("82", "0", "0")

    play(scenario)


def test_the_close_of_a_paper_venue_ignores_todays_trades_and_those_before_a_reset():
    async def scenario(served):
        bot = await without_shares(served)
        market = bot.market
        market.request.call.venue.paper = PaperMark(market.now_ns, ["OAK"], ACCOUNT_ID)
        for close, price in (("100", 104), ("104", 105)):  # The simulated past ends at 100.
            market.pass_time(86_400)
            market.new_day()
            assert (await change(served))[0] == close
            await bot.others_trade_at(price)
            assert (await change(served))[0] == close
        market.pass_time(5)
        served.venue.reset_ns = market.now_ns
        market.pass_time(5)
        await bot.others_trade_at(101)
        assert await change(served) == ("100", "1", "1")

    play(scenario)


def test_many_closes_leave_the_gateway_time_for_other_work():
    async def scenario(served):
        bot = await with_10_shares_from_yesterday(served)
        venue = bot.market.request.call.venue
        await change(served)
        task = asyncio.ensure_future(
            previous_closes(venue, [venue.instrument("OAK")] * 2_000, is_exact=True)
        )
        await asyncio.sleep(0)
        assert not task.done()
        assert await task == [100] * 2_000

    play(scenario)
