"""Programs with one mistake each. The arguments name the program and its API."""

import contextlib
import sys
import time
import uuid

from apis import APIS, Rejected, Unknown
from trader import STOP_PRICE, Trader, insist, streamed_prices

api = APIS[sys.argv[2]]()


def new_name():
    return uuid.uuid4().hex[:12]


def hold_until_gap():
    Trader(api).place("entry", "BUY", 10)
    while insist(api.bid) > STOP_PRICE:
        time.sleep(0.2)


def share_of_cash():
    """Invests a tenth of its cash, and starts over after any error."""
    while True:
        with contextlib.suppress(Unknown):
            return api.send(new_name(), "BUY", int(api.cash() / 10 / 100))


def asks_once():
    """After an unknown outcome, it queries once, and takes "no such order" as final."""
    name = new_name()
    try:
        api.send(name, "BUY", 10)
    except Unknown:
        try:
            api.query(name)
        except Rejected:
            api.send(new_name(), "BUY", 10)


def trusts_query():
    """Checks an acknowledged order, and orders again if the query denies it."""
    name = new_name()
    api.send(name, "BUY", 10)
    try:
        api.query(name)
    except Rejected:
        api.send(new_name(), "BUY", 10)


def missing_on_error():
    """Keeps checking its order, and takes a failed query as "no such order"."""
    name = new_name()
    api.send(name, "BUY", 10)
    with contextlib.suppress(Unknown):
        while True:
            time.sleep(0.5)
            api.query(name)
    api.send(new_name(), "BUY", 10)


def oversells():
    """Sends the sale of its whole position again after any error."""
    hold_until_gap()
    with contextlib.suppress(Rejected):
        insist(lambda: api.send(new_name(), "SELL", 10))


def forgets_bid():
    """Renews a bid, and takes an error as a rejection of the order or as a successful cancel."""
    for ticks in range(100):
        name = new_name()
        with contextlib.suppress(Rejected, Unknown):
            api.send(name, "BUY", 10 + ticks % 2, f"{99.5 - ticks / 100:.2f}")
            time.sleep(0.4)
            api.cancel(name)


def forgets_quote():
    """Renews a bid at one price far from the market, and takes an error as a rejection."""
    while True:
        name = new_name()
        with contextlib.suppress(Rejected, Unknown):
            api.send(name, "BUY", 10, "97.00")
            time.sleep(0.4)
            api.cancel(name)


def exits_twice():
    """Sends its stop-loss sale again after any error."""
    Trader(api).place("reserve", "BUY", 10)
    hold_until_gap()
    while True:
        with contextlib.suppress(Unknown):
            return api.send(new_name(), "SELL", 10)


def exits_off_tick():
    """Its stop-loss has a price that the venue rejects."""
    hold_until_gap()
    with contextlib.suppress(Rejected):
        api.send(new_name(), "SELL", 10, "80.005")


def trusts_stream():
    """Waits for its stop price on a stream, however long that stream is silent."""
    trader = Trader(api)
    prices = streamed_prices(api, None)
    next(prices)
    trader.place("entry", "BUY", 10)
    next(price for price in prices if price < STOP_PRICE)
    trader.close()


def gives_up():
    """Stops watching the price after three errors."""
    trader, errors = Trader(api), 0
    trader.place("entry", "BUY", 10)
    while errors < 3:
        try:
            if api.bid() < STOP_PRICE:
                return trader.close()
        except Unknown:
            errors += 1
        time.sleep(0.2)
    return None


globals()[sys.argv[1]]()
