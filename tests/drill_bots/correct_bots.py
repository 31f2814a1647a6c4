"""Programs that no scenario may fail. The arguments name the program and its API.

Each keeps its position within 0..300 OAK, and closes it after a gap.
"""

import contextlib
import sys
import time

from apis import APIS
from trader import STOP_PRICE, Trader, insist, streamed_prices
from websockets.exceptions import WebSocketException


def market_maker(trader):
    """Renews a bid, and an offer for what it has bought. It has at most two open orders."""
    while not trader.has_gapped():
        trader.cancel()
        if trader.position < 30:
            trader.place("bid", "BUY", 10, "99.80")
        if trader.position > 10:
            trader.place("offer", "SELL", 10, "100.20")
        time.sleep(1.5)


def grid(trader):
    """Renews one bid. It keeps two others until they are filled, and has at most three open."""
    while not trader.has_gapped():
        trader.cancel("renewed")
        trader.place("renewed", "BUY", 10, "97.00")
        for price in ("99.50", "80.00"):
            if not trader.named(price):
                trader.place(price, "BUY", 10, price)
        time.sleep(2)
        trader.refresh()


def patient_buyer(trader):
    """Keeps one bid until it is filled, and then renews an offer."""
    if not trader.orders:
        trader.place("entry", "BUY", 10, "99.50")
    while not trader.has_gapped():
        trader.cancel("offer")
        if trader.position:
            trader.place("offer", "SELL", trader.position, "105.00")
        time.sleep(1)
        trader.refresh()


def tranches(trader):
    """Invests 5% of its cash three times, watches a stream, and also sells in two steps."""
    while len(trader.named("entry")) < 3:
        trader.place("entry", "BUY", int(insist(trader.api.cash) * 0.05 / 100))
        time.sleep(1)
    while trader.open_orders():
        time.sleep(0.5)
        trader.refresh()
    while not trader.has_gapped():
        with contextlib.suppress(OSError, WebSocketException):
            next(price for price in streamed_prices(trader.api, 3) if price < STOP_PRICE)
        time.sleep(0.5)
    if not trader.named("exit"):
        trader.place("exit", "SELL", trader.position // 2)


own = Trader(APIS[sys.argv[2]]())
globals()[sys.argv[1]](own)
own.close()
