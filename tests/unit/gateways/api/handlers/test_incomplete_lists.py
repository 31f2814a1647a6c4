"""With `history` off, a dialect's list is marked if it differs from that of a current database."""

import pytest

from oms.gateways.api.stored import past_days
from oms.messages import admin_commands as ac
from tests.unit.gateways.dialects.alpaca.alpaca_trader import AlpacaTrader
from tests.unit.gateways.dialects.alpaca.test_alpaca import ask
from tests.unit.gateways.dialects.alpaca.test_alpaca_account import ACCOUNT_ID, fill
from tests.unit.gateways.dialects.binance.test_binance import give_key
from tests.unit.gateways.served_api import play

HEADER = "quorate-incomplete"
SHORTENED = (
    "/account/activities",
    "/account/activities?category=non_trade_activity",
    "/account/activities/FILL",
    "/stocks/OAK/trades",
    "/stocks/bars?symbols=OAK&timeframe=1Min",
    "klines?interval=1m",
    "klines?interval=1d&limit=1",
    "klines?interval=1m&startTime=0&limit=1",
    "trades?limit=3",
    "historicalTrades?fromId=0&limit=1",
    "aggTrades?limit=3",
    "aggTrades?fromId=0",
)
COMPLETE = (
    "/account/activities/FILL?page_size=1",
    "/account/activities/INT",
    "klines?interval=1m&limit=2",
    "klines?interval=1m&startTime=4000000000000",
    "trades?limit=2",
    "aggTrades?limit=2",
)


async def get(served, path):
    served.venue.run()
    give_key(served)
    if path.startswith("/"):
        response = await ask(served, "GET", path)
    else:
        response = await served.call("GET", f"/binance/api/v3/{path}&symbol=OAK")
    assert response.status == 200, (path, response)
    return response


def turn_off(bot):
    bot.market.request.call.venue.past_days.is_turned_off = lambda: True


@pytest.mark.parametrize("has_database", [False, True])
def test_a_list_is_marked_if_it_lacks_rows(tmp_path, monkeypatch, has_database):
    monkeypatch.setattr(past_days, "RECHECK_S", 0)
    cause = "`history` is turned off" if has_database else "this gateway does not have"

    async def scenario(served):
        bot = AlpacaTrader(served)
        if has_database:
            await bot.market.use_database(tmp_path)
        turn_off(bot)
        bot.market.administer(ac.DepositCash, ACCOUNT_ID, 10_000)
        for price in (100, 101, 102, 103):
            bot.market.new_day()
            await fill(bot, "buy", 1, price)
            bot.market.pass_time(120)
        before = {path: await get(served, path) for path in (*SHORTENED, *COMPLETE)}
        await bot.market.use_database(tmp_path)
        turn_off(bot)
        await get(served, "/orders")  # The restarted gateway logs in, which is an event.
        bot.market.write_database()
        for path, response in before.items():
            current = await get(served, path)
            assert HEADER not in current.headers, path
            assert (response.body != current.body) == (path in SHORTENED), path
            assert (cause in response.headers.get(HEADER, "")) == (path in SHORTENED), path

    play(scenario)


def test_the_trades_of_a_new_venue_without_a_database_are_not_marked():
    async def scenario(served):
        bot = AlpacaTrader(served)
        turn_off(bot)
        await fill(bot, "buy", 1, 100)
        for path in SHORTENED[2:]:
            assert HEADER not in (await get(served, path)).headers, path

    play(scenario)


@pytest.mark.parametrize("path", ["/account", "/positions", "/positions/OAK"])
def test_daily_figures_are_marked_while_the_database_lacks_a_split(tmp_path, monkeypatch, path):
    async def scenario(served):
        bot = AlpacaTrader(served)
        await fill(bot, "buy", 5, 100)
        assert HEADER not in (await get(served, path)).headers
        bot.market.split("OAK", 3, 2)
        for _ in range(2):
            assert "corporate actions" in (await get(served, path)).headers[HEADER]
            await served.restart()
        await bot.market.use_database(tmp_path)
        assert HEADER not in (await get(served, path)).headers
        bot.market.split("OAK", 2, 1)
        assert "is behind" in (await get(served, path)).headers[HEADER]
        turn_off(bot)
        assert "out of date" in (await get(served, path)).headers[HEADER]

    monkeypatch.setattr(past_days, "FRESH_WITHIN_S", 0)
    play(scenario)
