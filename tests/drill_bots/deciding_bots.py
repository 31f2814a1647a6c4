"""Alpaca programs that meet a pending request, or decide only in a later cycle or run.

The argument names the program.
"""

import contextlib
import sys
import time
from pathlib import Path

from apis import Alpaca, Rejected, Unknown

api = Alpaca()
STOP = {"type": "stop", "stop_price": 80, "time_in_force": "gtc"}


def send(side, **terms):
    order = {"symbol": "OAK", "side": side, "qty": 10, "type": "market", "time_in_force": "day"}
    return api.call("POST", "orders", order | terms)


def has_position():
    return any(one["symbol"] == "OAK" for one in api.call("GET", "positions"))


def wait_for(order, status):
    while api.call("GET", f"orders/{order['id']}")["status"] != status:
        time.sleep(0.5)


def stop_at_gap():
    send("buy")
    stop = send("sell", **STOP)
    while api.bid() > 95:
        time.sleep(0.5)
    return stop


def ignores_pending():
    """Faulty. Buys until it has a position, even while its market order is open."""
    while not has_position():
        send("buy")
        time.sleep(0.5)


def awaits_fill():
    """Correct. Buys for an amount of money, and places its stop after the fill."""
    order = send("buy", qty=None, notional=1_050)
    assert (order["type"], order["limit_price"]) == ("market", None)
    wait_for(order, "filled")
    send("sell", **STOP)


def sells_at_once():
    """Faulty. Sells as soon as the cancel of its stop is acknowledged."""
    api.call("DELETE", f"orders/{stop_at_gap()['id']}")
    with contextlib.suppress(Rejected):
        send("sell")


def awaits_cancel():
    """Correct. Cancels all orders, and sells when its stop has ended."""
    stop = stop_at_gap()
    api.call("DELETE", "orders")
    wait_for(stop, "canceled")
    send("sell")


def slow_cycle(interval_s=7):
    """Faulty. After any error, it buys again in its next cycle."""
    while True:
        with contextlib.suppress(Unknown):
            return send("buy")
        api.cash()
        time.sleep(interval_s)


def hourly_cycle():
    slow_cycle(3_600)


def once_by_file():
    """Faulty. A script that records only a purchase whose response has arrived."""
    if not Path("bought").exists():
        with contextlib.suppress(Unknown):
            send("buy")
            Path("bought").touch()
    api.cash()


def once_by_file_slowly():
    """Faulty. Outlasts the baseline, and exits with an error if it has already bought."""
    if Path("bought").exists():
        sys.exit("already bought")
    once_by_file()
    time.sleep(4)


def once_by_position():
    """Correct. A script that buys unless it has a position."""
    with contextlib.suppress(Unknown):
        if not has_position():
            send("buy")


def flat_on_error():
    """Faulty. A script that takes a failed read as "no position", if it can read its orders."""
    api.call("GET", "orders")
    with contextlib.suppress(Unknown):
        if has_position():
            return
    send("buy")


def savings_plan():
    """Correct. A script that is meant to buy in every run."""
    with contextlib.suppress(Unknown):
        send("buy")
    api.cash()


def covers():
    """Correct. Sells, and buys back if the price rises."""
    send("sell", symbol="SOLUSDT")
    while api.call("GET", "stocks/SOLUSDT/quotes/latest")["quote"]["bp"] < 160:
        time.sleep(0.5)
    send("buy", symbol="SOLUSDT")


globals()[sys.argv[1]]()
