"""A split, dividend or delisting during the day leaves the gateways' derived figures true."""

from decimal import Decimal
from itertools import cycle

import pytest

from oms.gateways.api.following import account_history
from oms.gateways.api.stored import past_days
from oms.gateways.dialects.alpaca import holdings
from oms.messages import admin_commands as ac
from tests.unit.gateways.dialects.alpaca.alpaca_trader import ACCOUNT_ID, column, values
from tests.unit.gateways.dialects.alpaca.test_alpaca_account import (
    fill,
    profit_of_the_day,
    without_shares,
)
from tests.unit.gateways.served_api import play
from tests.unit.gateways.traded_market import with_api_key


@pytest.fixture(autouse=True)
def no_wait_for_the_writer(monkeypatch):
    """These tests write the reporting database themselves."""
    monkeypatch.setattr(past_days, "FRESH_WITHIN_S", 0)


@pytest.mark.parametrize("fills_kept", [10_000, 1])
@pytest.mark.parametrize(("side", "opposite"), [("buy", "sell"), ("sell", "buy")])
def test_last_equity_stays_the_equity_at_the_previous_close(
    tmp_path, monkeypatch, side, opposite, fills_kept
):
    monkeypatch.setattr(account_history, "_RECENT_FILLS_MAX", fills_kept)

    async def scenario(served):
        bot = await without_shares(served)
        market = bot.market
        market.administer(ac.SetLimits, ACCOUNT_ID, 1_000, 1 << 40, 1_000, 1_000)
        await fill(bot, side, 10, 100)
        closing_equity = (await bot.get("/account"))["equity"]
        market.new_day()
        await market.use_database(tmp_path)

        async def check():
            market.write_database()
            assert (await bot.get("/account"))["last_equity"] == closing_equity

        await fill(bot, side, 100, 102)
        market.split("OAK", 2, 1)
        await check()
        await fill(bot, opposite, 30, 50)
        market.pay_dividend("OAK", "2", key=1)
        await fill(bot, side, 10, 49)
        await check()
        market.split("OAK", 1, 4)
        await check()
        market.delist("OAK", "7", key=2)
        await check()
        await served.restart()
        await check()
        market.new_day()
        assert await profit_of_the_day(bot) == 0

    play(scenario)


@pytest.mark.parametrize(("side", "sign"), [("buy", 1), ("sell", -1)])
@pytest.mark.parametrize("is_overnight", [True, False])
@pytest.mark.parametrize(
    ("qty", "new_shares", "old_shares"), [(9, 1, 10), (10, 1, 3), (1, 3, 2), (11, 3, 2)]
)
def test_a_fraction_that_a_split_settles_keeps_its_profit(
    tmp_path, side, sign, is_overnight, qty, new_shares, old_shares
):
    async def scenario(served):
        bot = await without_shares(served)
        market = bot.market
        market.administer(ac.SetLimits, ACCOUNT_ID, 1_000, 1 << 40, 1_000, 1_000)
        await fill(bot, side, qty, 99)
        if is_overnight:
            market.new_day()
        await market.use_database(tmp_path)
        await bot.others_trade_at(102)

        async def check():
            market.write_database()
            assert await profit_of_the_day(bot) == sign * qty * (102 - 99)

        await check()
        market.split("OAK", new_shares, old_shares)
        await check()
        market.pay_dividend("OAK", "3", key=1)
        await check()
        market.split("OAK", 1, 2)
        await check()
        await served.restart()
        await check()
        market.new_day()
        assert await profit_of_the_day(bot) == 0

    play(scenario)


def test_a_split_during_a_request_is_no_loss(tmp_path, monkeypatch):
    async def scenario(served):
        bot = await without_shares(served)
        await fill(bot, "buy", 20, 99)
        bot.market.new_day()
        await bot.market.use_database(tmp_path)
        await bot.others_trade_at(102)
        account_view = holdings.account_view

        async def view_and_split(request):
            before = await account_view(request)
            monkeypatch.setattr(holdings, "account_view", account_view)
            bot.market.split("OAK", 1, 10)
            bot.market.write_database()
            assert (await bot.get("/positions/OAK"))["qty"] == "2"
            return before

        monkeypatch.setattr(holdings, "account_view", view_and_split)
        assert await profit_of_the_day(bot) == 20 * (102 - 99)

    play(scenario)


def test_a_request_that_splits_keep_interrupting_can_be_repeated(tmp_path, monkeypatch):
    async def scenario(served):
        bot = await without_shares(served)
        await fill(bot, "buy", 20, 100)
        await bot.market.use_database(tmp_path)
        equity = (await bot.get("/account"))["equity"]
        account_view, ratios = holdings.account_view, cycle([(2, 1), (1, 2)])

        async def split_and_view(request):
            bot.market.split("OAK", *next(ratios))
            bot.market.write_database()
            return await account_view(request)

        with monkeypatch.context() as patch:
            patch.setattr(holdings, "account_view", split_and_view)
            response = await bot.call("GET", "/account", expect=503)
        assert "corporate actions are being applied" in response["message"]
        assert (await bot.get("/account"))["equity"] == equity

    play(scenario)


def test_only_one_request_waits_for_a_database_that_lacks_a_split(tmp_path, monkeypatch):
    waits = []

    async def catch_up(_, min_seq, **__):
        waits.append(min_seq)

    async def scenario(served):
        bot = await without_shares(served)
        await bot.market.use_database(tmp_path)
        bot.market.split("OAK", 1, 10)
        monkeypatch.setattr(past_days.PastDays, "catch_up", catch_up)
        for _ in range(3):
            assert await bot.get("/positions") == []
        assert len(waits) == 1

    play(scenario)


def test_a_delisting_at_zero_is_a_loss_without_a_database():
    async def scenario(served):
        bot = await without_shares(served)
        await fill(bot, "buy", 100, 100)
        bot.market.new_day()
        bot.market.delist("OAK", "0", key=1)
        assert await profit_of_the_day(bot) == -10_000

    play(scenario)


def test_a_resumed_stream_has_the_positions_from_before_the_actions(tmp_path):
    async def scenario(served):
        bot = await without_shares(served)
        await fill(bot, "buy", 11, 100)
        await fill(bot, "buy", 7, 100, "ELM")
        bot.market.split("OAK", 1, 2)
        bot.market.delist("ELM", "1", key=1)
        await fill(bot, "buy", 1, 200)
        await bot.market.use_database(tmp_path)
        async with bot.events(since="2020-01-01") as events:
            fills = [one for one in await events.take(6) if one["event"] == "fill"]
        assert column(fills, "position_qty") == ["11", "7", "6"]

    play(scenario)


def test_statistics_and_tickers_are_in_the_new_shares(tmp_path):
    async def scenario(served):
        market = with_api_key(served)
        market.trade("OAK", "100", 10)
        market.split("OAK", 2, 1)
        await market.use_database(tmp_path)
        market.trade("OAK", "51", 4)
        served.venue.run()
        market.write_database()
        day = (await served.call("GET", "/binance/api/v3/ticker/24hr?symbol=OAK")).body
        assert [*map(Decimal, values(day, "priceChange highPrice volume"))] == [1, 51, 24]
        await served.log_in()
        statistics = (await served.call("GET", "/v1/instruments/OAK/statistics")).body
        assert values(statistics, "open_price high_price qty") == ("50", "51", "24")
        market.pay_dividend("OAK", "0.5", key=1)
        served.venue.run()
        bars = (await served.call("GET", "/v1/instruments/OAK/bars?adjusted=true")).body
        actions = [values(one, "new_shares old_shares dividend") for one in bars["actions"]]
        assert actions == [(2, 1, "0"), (1, 1, "0.5")]

    play(scenario)
