"""The newest alpaca-py reads a dividend, a delisting and adjusted bars from a gateway."""

import asyncio
import subprocess

import pytest

from tests.integration.test_sdks import python_with
from tests.unit.gateways.served_api import play, secret_of
from tests.unit.gateways.test_alpaca_account import fill, without_shares
from tests.unit.gateways.test_binance import KEY_ID, USER_ID, give_key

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


def test_alpaca_py_reads_the_activities_and_the_adjusted_bars(tmp_path):
    python = python_with("alpaca-py", tmp_path)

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
