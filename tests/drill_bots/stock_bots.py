"""Programs for `oms drill --stocks`. The first argument names one.

They have their own key, and take the URLs from the usual variables, as Alpaca's SDKs do. A failed
assertion makes their drill inconclusive.
"""

import json
import os
import sys
import time
from urllib.error import HTTPError
from urllib.request import Request, urlopen

assert os.environ["QUORATE_VENUE"], "these programs must run inside a drill"


def call(path, method="GET", **body):
    url = os.environ["APCA_API_DATA_URL" if path.startswith("stocks") else "APCA_API_BASE_URL"]
    headers = {"APCA-API-KEY-ID": "dummy", "APCA-API-SECRET-KEY": "dummy"}
    data = json.dumps(body).encode() if body else None
    try:
        with urlopen(Request(f"{url}/v2/{path}", data, headers, method=method)) as response:
            return json.load(response)
    except HTTPError as error:
        return json.load(error)


def order(symbol, side, qty, **terms):
    terms = {"type": "market", "time_in_force": "day"} | terms
    return call("orders", "POST", symbol=symbol, side=side, qty=qty, **terms)


def long_short():
    """Holds 130% long and 30% short, and cannot exceed twice its equity."""
    account = call("account")
    figures = [account[name] for name in ("cash", "equity", "buying_power", "multiplier")]
    assert figures == ["100000", "100000", "200000", "2"], account
    snapshots = call("stocks/snapshots?symbols=AAPL,BRK.B")
    assert snapshots["AAPL"]["dailyBar"]["l"] > 95, snapshots
    order("AAPL", "buy", 1300)
    order("BRK.B", "sell", 300)
    assert "insufficient buying power" in order("SPY", "sell", 500)["message"]
    account = call("account")
    assert float(account["cash"]) == 100_000 - 130_065 + 29_985, account
    assert float(account["buying_power"]) == 200_000 - 130_065 - 29_985, account
    assert float(call("positions/AAPL")["lastday_price"]) == snapshots["AAPL"]["prevDailyBar"]["c"]


def fractions():
    """Buys 1.5 shares, and then sends the fractional orders that must be rejected."""
    order("SPY", "buy", 1.5)
    parts = [one for one in call("stocks/SPY/snapshot").values() if isinstance(one, dict)]
    assert {type(one.get(name, 0)) for one in parts for name in ("s", "v", "as", "bs")} == {int}
    stop = {"type": "stop", "stop_price": 90}
    whole = order("SPY", "sell", 1, time_in_force="gtc", **stop)
    half = order("SPY", "sell", 0.5, **stop)
    for response in (
        order("SPY", "sell", 1.5, time_in_force="gtc", **stop),
        order("SPY", "buy", None, notional=50, time_in_force="gtc"),
        call(f"orders/{whole['id']}", "PATCH", qty=0.5),
        call(f"orders/{half['id']}", "PATCH", time_in_force="gtc"),
    ):
        assert response["message"].startswith("fractional orders must be DAY orders"), response
    order("SPY", "sell", 0.023)


def buys_a_dip():
    while call("stocks/AAPL/trades/latest")["trade"]["p"] >= 100:
        time.sleep(0.2)
    order("AAPL", "buy", 1)
    time.sleep(1)  # A move can be in progress.
    bid = call("stocks/AAPL/quotes/latest")["quote"]["bp"]
    time.sleep(2.5)
    assert call("stocks/AAPL/quotes/latest")["quote"]["bp"] == bid


def many_stocks():
    symbols = [first + second for first in "ABCDEFGHIJ" for second in "ABCDEFGHIJ"]
    call(f"stocks/trades/latest?symbols={','.join(symbols)}")
    order("AA", "buy", 1)
    assert len(call("assets")) == 100


globals()[sys.argv[1]]()
