"""Dividends and delistings in the Alpaca and Binance APIs, and in REST's bars and reports."""

from decimal import Decimal
from unittest import mock

import pytest

from oms.gateways.api.prices.previous_close import previous_close
from oms.gateways.api.stored import past_days
from oms.messages import admin_commands as ac
from oms.messages.enums import KillScope, Phase
from tests.unit.gateways.dialects.alpaca.alpaca_trader import ACCOUNT_ID, column, values
from tests.unit.gateways.dialects.alpaca.test_alpaca import ask
from tests.unit.gateways.dialects.alpaca.test_alpaca_account import (
    fill,
    profit_of_the_day,
    without_shares,
)
from tests.unit.gateways.dialects.binance.binance_client import (
    call,
    error,
    other_enters,
    user_stream,
)
from tests.unit.gateways.dialects.binance.test_binance import give_key
from tests.unit.gateways.dialects.binance.test_binance_orders import LIMIT, limit
from tests.unit.gateways.dialects.binance.test_binance_user_events import letters
from tests.unit.gateways.served_api import order, play
from tests.unit.gateways.traded_market import with_api_key

BARS = "/stocks/OAK/bars?start=2020-01-01&timeframe={}&adjustment={}"


@pytest.fixture(autouse=True)
def no_wait_for_the_writer(monkeypatch):
    """These tests write the reporting database themselves."""
    monkeypatch.setattr(past_days, "FRESH_WITHIN_S", 0)


async def ask_for_bars(served, adjustment, timeframe="1Min"):
    served.venue.run()
    give_key(served)
    return await ask(served, "GET", BARS.format(timeframe, adjustment))


async def bars(served, adjustment, timeframe="1Min", names="c v vw"):
    answer = await ask_for_bars(served, adjustment, timeframe)
    assert answer.status == 200, answer.body
    return [values(bar, names) for bar in answer.body["bars"]]


def test_bars_are_adjusted_for_dividends_and_splits(tmp_path):
    """The dividends are a fiftieth and a tenth of the close."""

    async def check(served):
        for adjustment, expected in {
            "raw": [(100, 10, 100), (49, 4, 49), (40, 1, 40)],
            "split": [(50, 20, 50), (49, 4, 49), (40, 1, 40)],
            "dividend": [(88.2, 10, 88.2), (44.1, 4, 44.1), (40, 1, 40)],
            "all": [(44.1, 20, 44.1), (44.1, 4, 44.1), (40, 1, 40)],
            "dividend,split": [(44.1, 20, 44.1), (44.1, 4, 44.1), (40, 1, 40)],
        }.items():
            assert await bars(served, adjustment) == expected, adjustment
        assert await bars(served, "all", "12Month", "o h l c v") == [(44.1, 44.1, 40, 40, 25)]

    async def scenario(served):
        market = with_api_key(served)
        await market.use_database(tmp_path)
        market.trade("OAK", "100", 10)
        market.pass_time(120)
        market.pay_dividend("OAK", "2", key=1)
        market.pay_dividend("OAK", "2", key=1)
        market.split("OAK", 2, 1)
        market.trade("OAK", "49", 4)
        market.write_database()
        market.pay_dividend("OAK", "4.9", key=2)
        market.pass_time(120)
        market.trade("OAK", "40", 1)
        await check(served)
        await served.restart()
        assert (await ask_for_bars(served, "all")).status == 412
        market.write_database()
        await check(served)
        await served.restart(is_past_kept=False)
        await ask_for_bars(served, "raw")  # The first request writes events of a login.
        market.write_database()
        await check(served)

    play(scenario)


def test_without_a_database_only_observed_dividends_are_known():
    async def scenario(served):
        market = with_api_key(served)
        market.trade("OAK", "100", 10)
        market.pay_dividend("OAK", "1", key=1)
        assert await bars(served, "dividend") == [(99, 10, 99)]
        await served.log_in()
        route = "/v1/instruments/OAK/"
        (bar,) = (await served.call("GET", f"{route}bars?adjusted=true")).body["bars"]
        assert list(bar.values())[1:] == ["100", "100", "100", "100", "10"]
        statistics = (await served.call("GET", f"{route}statistics")).body
        assert values(statistics, "low_price last_price") == ("100", "99")
        await served.restart()
        served.token = ""
        market.trade("OAK", "99", 1)
        answer = await ask_for_bars(served, "all")
        assert answer.status == 422
        assert "dividends of OAK requires the reporting database" in answer.body["message"]

    play(scenario)


@pytest.mark.parametrize("has_database", [False, True])
def test_a_gateway_that_has_missed_no_dividend_needs_no_database(has_database, tmp_path):
    """The database, if there is one, is behind. Only another instrument has paid earlier."""

    async def scenario(served):
        market = with_api_key(served)
        if has_database:
            await market.use_database(tmp_path)
        for symbol in ("OAK", "ELM"):
            market.trade(symbol, "100", 10)
        market.pay_dividend("ELM", "1", key=1)
        await served.restart()
        assert await bars(served, "all") == [(100, 10, 100)]
        market.pay_dividend("OAK", "2", key=2)
        assert await bars(served, "all") == [(98, 10, 98)]

    play(scenario)


def test_the_previous_close_waits_for_no_database_without_a_missed_dividend(tmp_path, monkeypatch):
    async def scenario(served):
        market = with_api_key(served)
        await market.use_database(tmp_path)
        market.trade("OAK", "100", 10)
        market.new_day()
        await served.restart()
        market.pay_dividend("OAK", "2", key=1)
        served.venue.run()
        monkeypatch.setattr(past_days.PastDays, "catch_up", catch_up := mock.AsyncMock())
        assert await previous_close(market.request.call.venue, "OAK") == 98
        catch_up.assert_not_called()

    play(scenario)


def test_alpaca_follows_an_account_through_a_dividend_and_a_delisting(tmp_path):
    async def scenario(served):
        with_api_key(served)
        bot = await without_shares(served)
        bot.market.administer(ac.SetLimits, ACCOUNT_ID, 1_000, 1 << 40, 1_000, 1_000)
        await fill(bot, "buy", 100, 100)
        await fill(bot, "sell", 30, 100, "ELM")
        bot.market.new_day()
        buy = await bot.enter("buy", 10, 99)
        stop = await bot.enter("sell", 10, 97, type="stop_limit", stop_price=98)
        bot.market.pay_dividend("OAK", "0.485", key=1)
        bot.market.pay_dividend("ELM", "0.485", key=2)
        for _ in range(2):
            assert column(await bot.get("/positions"), "lastday_price") == ["99.515"] * 2
            assert await profit_of_the_day(bot) == 0
            await bot.market.use_database(tmp_path)

        async with bot.events() as events:
            await bot.other_enters("SELL", 4, "98.51")
            bot.market.delist("OAK", "110", key=3)
            bot.market.write_database()
            updates = await events.take(3)
        assert {
            (one["event"], *values(one["order"], "id limit_price stop_price")) for one in updates
        } == {
            ("partial_fill", buy["id"], "98.51", None),
            ("canceled", buy["id"], "98.51", None),
            ("canceled", stop["id"], "96.51", "97.51"),
        }
        give_key(served)
        (asset,) = (await ask(served, "GET", "/assets?status=inactive")).body
        assert values(asset, "symbol tradable shortable") == ("OAK", False, False)

        bot.market.delist("ELM", "0", key=4)
        bot.market.write_database()
        rows = await bot.get("/account/activities", activity_types="DIV,MA", direction="asc")
        names = "activity_type symbol qty per_share_amount net_amount"
        assert [values(row, names) for row in rows] == [
            ("DIV", "OAK", "100", "0.485", "48.5"),
            ("DIV", "ELM", "-30", "0.485", "-14.55"),
            ("MA", "OAK", "-104", "110", "11440"),
            ("MA", "ELM", "30", "0", "0"),
        ]
        assert await bot.get("/positions") == []

        await served.log_in("U2", "P2")
        statement = (await served.call("GET", "/v1/reports/statement?account=A2")).body["rows"]
        assert list(filter(None, column(statement, "per_share"))) == ["0.485", "0.485", "110", "0"]

    play(scenario)


def test_binance_follows_a_partly_filled_order_and_the_balances():
    async def scenario(served):
        market = with_api_key(served)

        async def balances():
            rows = (await call(served, "GET", "account"))["balances"]
            return {row["asset"]: Decimal(row["free"]) + Decimal(row["locked"]) for row in rows}

        async def wait_for_balances(stream, expected):
            seen = {}
            while not expected.items() <= seen.items():
                for row in (await stream.next("outboundAccountPosition"))["B"]:
                    seen[row["a"]] = Decimal(row["f"]) + Decimal(row["l"])

        await limit(served, price=100, newClientOrderId="a")
        await other_enters(served, "SELL", 100, 4)
        before = await balances()
        async with user_stream(served) as orders, user_stream(served) as account:
            market.pay_dividend("OAK", "0.5", key=1)
            await wait_for_balances(account, {"USD": before["USD"] + before["OAK"] / 2})
            market.delist("OAK", "1.5", key=2)
            await wait_for_balances(account, {"USD": before["USD"] + before["OAK"] * 2, "OAK": 0})
            assert letters(await orders.reports(2), "x X c p q z eR") == [
                ("REPLACED", "PARTIALLY_FILLED", "a", "99.5", "10", "4", None),
                ("EXPIRED", "EXPIRED", "a", "99.5", "10", "4", "EXCHANGE_CANCELED"),
            ]
        for is_killed in (0, 1):
            market.administer(ac.SetKill, KillScope.INSTRUMENT, 1, is_killed)
            served.venue.run()
            info = await served.call("GET", "/binance/api/v3/exchangeInfo?symbol=OAK")
            assert column(info.body["symbols"], "status") == ["BREAK"]

    play(scenario)


@pytest.mark.parametrize("is_delisted", [True, False])
def test_a_rejected_order_names_the_delisting_and_keeps_its_codes(is_delisted):
    async def scenario(served):
        market = with_api_key(served)
        market.set_phase("OAK", Phase.CLOSED)
        if is_delisted:
            market.delist("OAK", "55", key=1)
        served.venue.run()
        give_key(served)
        terms = {"side": "buy", "type": "limit", "time_in_force": "day", "limit_price": "99"}
        alpaca = await ask(served, "POST", "/orders", symbol="OAK", qty="1", **terms)
        binance = await error(served, "POST", "order", **LIMIT)
        await served.log_in()
        rest = await served.call("POST", "/v1/orders", order("late"))
        assert (rest.status, rest.body["code"]) == (422, "MARKET_CLOSED")
        assert (alpaca.status, alpaca.body["quorate"]["code"]) == (422, "MARKET_CLOSED")
        assert binance["code"] == -2010
        assert binance["msg"].startswith("Market is closed.")
        for text in (rest.body["detail"], alpaca.body["message"], binance["msg"]):
            assert ("was delisted" in text) == is_delisted, text
        assert ("does not queue" in alpaca.body["message"]) != is_delisted

    play(scenario)
