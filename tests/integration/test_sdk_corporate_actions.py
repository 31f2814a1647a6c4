"""The newest alpaca-py reads corporate actions, and holds a long-short portfolio through them."""

import asyncio
import subprocess

import pytest

from tests.integration.test_sdks import python_with
from tests.unit.gateways.dialects.alpaca.test_alpaca_account import fill, without_shares
from tests.unit.gateways.dialects.binance.test_binance import KEY_ID, USER_ID, give_key
from tests.unit.gateways.served_api import play, secret_of
from tests.unit.gateways.test_short_collateral import with_10_000

pytestmark = [pytest.mark.integration, pytest.mark.slow, pytest.mark.timeout(900)]

# The SDK's trading client has the model of an activity, but no method that lists activities.
PROGRAM = """
import sys
from datetime import datetime
from alpaca.data import Adjustment, StockBarsRequest, StockHistoricalDataClient, TimeFrame
from alpaca.trading import NonTradeActivity, TradingClient

url, *key = sys.argv[1:]
trading = TradingClient(*key, url_override=url)
for row in trading.get("/account/activities", {"activity_types": "DIV,MA", "direction": "asc"}):
    one = NonTradeActivity(**row)
    print(one.activity_type.value, one.symbol, one.qty, one.per_share_amount, one.net_amount)
asset = trading.get_asset("OAK")
print(asset.status.value, asset.tradable)
data = StockHistoricalDataClient(*key, url_override=url)
for adjustment in (Adjustment.RAW, Adjustment.SPLIT, Adjustment.DIVIDEND, Adjustment.ALL):
    (bar,) = data.get_stock_bars(StockBarsRequest(
        symbol_or_symbols="OAK", timeframe=TimeFrame.Day, start=datetime(2020, 1, 1),
        adjustment=adjustment))["OAK"]
    print(adjustment.value, bar.close, bar.volume)
"""

# This program keeps its own record of cash, shares and proceeds, and compares it after each step.
LONG_SHORT = """
import sys
from decimal import Decimal
from alpaca.common.exceptions import APIError
from alpaca.trading import MarketOrderRequest, TradingClient

url, *key = sys.argv[1:]
client = TradingClient(*key, url_override=url)
cash, shares, proceeds = Decimal(10_000), {"OAK": 0, "ELM": 0}, 0

def book(order):
    global cash, proceeds
    qty = Decimal(order.filled_qty) * (1 if order.side == "buy" else -1)
    value, held = qty * Decimal(order.filled_avg_price), shares[order.symbol]
    if order.symbol == "OAK":
        proceeds = proceeds - value if qty < 0 else proceeds * (held + qty) / held
    cash -= value
    shares[order.symbol] += qty

def trade(side, qty, symbol):
    request = MarketOrderRequest(symbol=symbol, side=side, qty=qty, time_in_force="day")
    book(client.submit_order(request))

def compare():
    account = client.get_account()
    assert Decimal(account.cash) == cash, account
    assert Decimal(account.buying_power) == max(cash - 2 * proceeds, 0), account
    held = {one.symbol: Decimal(one.qty) for one in client.get_all_positions()}
    assert held == {symbol: qty for symbol, qty in shares.items() if qty}, held
    print(int(cash - 2 * proceeds), flush=True)
    input()

trade("sell", 30, "OAK")
trade("buy", 70, "ELM")
try:
    trade("sell", 1, "OAK")
    sys.exit("a short sale without buying power was accepted")
except APIError as error:
    assert "insufficient buying power" in error.message, error
compare()
shares["OAK"] *= 2
compare()
cash += shares["OAK"] * 2 + shares["ELM"] * 1
compare()
trade("buy", 20, "OAK")
compare()
for closed in client.close_all_positions(cancel_orders=True):
    book(closed.body)
assert not any(shares.values())
compare()
"""


@pytest.fixture(scope="module")
def python(tmp_path_factory):
    return python_with("alpaca-py", tmp_path_factory.mktemp("sdk"))


def test_alpaca_py_holds_a_long_short_portfolio_through_a_split_and_dividends(python):
    async def scenario(served):
        bot = await with_10_000(served)
        await bot.other_enters("BUY", 30, 100)
        await bot.other_enters("SELL", 70, 100, "ELM")
        give_key(served)
        url = f"http://127.0.0.1:{served.server.port}/alpaca"
        command = [python, "-c", LONG_SHORT, url, KEY_ID, secret_of(USER_ID, KEY_ID)]
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
        program = await asyncio.create_subprocess_exec(*command, **pipes)

        async def next_buying_power():
            served.venue.run()
            give_key(served)
            program.stdin.write(b"\n")
            return int(await program.stdout.readline())

        try:
            assert int(await program.stdout.readline()) == 0
            bot.market.split("OAK", 2, 1)
            assert await next_buying_power() == 0
            bot.market.pay_dividend("OAK", "2", key=1)
            bot.market.pay_dividend("ELM", "1", key=2)
            assert await next_buying_power() == -50
            await bot.other_enters("SELL", 60, 48)
            await bot.other_enters("BUY", 70, 99, "ELM")
            assert await next_buying_power() == 990
            assert await next_buying_power() == 10_000
        finally:
            await program.communicate(b"\n")
        assert program.returncode == 0

    play(scenario)


def test_alpaca_py_reads_the_activities_and_the_adjusted_bars(python, tmp_path):
    async def scenario(served):
        bot = await without_shares(served)
        await fill(bot, "buy", 100, 100)
        bot.market.pay_dividend("OAK", "0.485", key=1)
        bot.market.split("OAK", 2, 1)
        bot.market.delist("OAK", "55", key=2)
        await bot.market.use_database(tmp_path)
        served.venue.run()
        give_key(served)
        url = f"http://127.0.0.1:{served.server.port}/alpaca"
        command = [python, "-c", PROGRAM, url, KEY_ID, secret_of(USER_ID, KEY_ID)]
        printed = await asyncio.to_thread(subprocess.check_output, command, text=True)
        assert printed.splitlines() == [
            "DIV OAK 100.0 0.485 48.5",
            "MA OAK -200.0 55.0 11000.0",
            "inactive False",
            "raw 100.0 100.0",
            "split 50.0 200.0",
            "dividend 99.515 100.0",
            "all 49.7575 200.0",
        ]

    play(scenario)
