"""Fills in candles, compared with a naive model of the rules of Lumibot's backtests.

In those rules, an order that the open has passed fills at the open, and any other order fills at
its own price if the candle reaches that. The venue's fills differ in two ways:

* A stop order trades with the quotes after the trade that triggers it. It therefore slips by a tick
  at the open, and by up to one stride of the path within a candle.
* The legs of a bracket can fill in the candle of their entry, in the order of the candle's prices.
  Lumibot first considers them in the next candle. The model follows the venue in this respect.
"""

from decimal import Decimal
from itertools import pairwise

import pytest

from oms.client import Terms
from tests.support.path_candles import new_market, random_candles
from tests.support.seeds import seed_of_this_run

CENT = 100


def first_fill(prices, level, *, is_below):
    """Return the number of the first price that reaches a level, and the price of the fill."""
    for number, price in enumerate(prices):
        if price <= level if is_below else price >= level:
            return number, level if number else price
    return None


def modeled_fills(candle, closing):
    """Return the fill price of each order of `enter_orders`, or None."""
    opening, high, low, last = candle
    prices = [opening, *((low, high) if last >= opening else (high, low)), last]
    lower, upper, stop_loss, take_profit = levels(closing)
    below = first_fill(prices, lower, is_below=True)
    above = first_fill(prices, upper, is_below=False)
    loss = profit = None
    if below:
        rest = [below[1], *prices[below[0] :]]
        loss = first_fill(rest, stop_loss, is_below=True)
        profit = first_fill(rest, take_profit, is_below=False)
        if loss and profit:
            loss, profit = (loss, None) if loss < profit else (None, profit)
    fills = {
        "limit": {"bid": below, "offer": above},
        "stop": {"sell stop": below, "buy stop": above},
        "bracket": {"entry": below, "take-profit": profit, "stop-loss": loss},
    }
    return {kind: {name: one and one[1] for name, one in of.items()} for kind, of in fills.items()}


def levels(closing):
    return [closing * permille // 1_000 for permille in (990, 1_010, 980, 1_000)]


def enter_orders(client, kind, closing):
    lower, upper, stop_loss, take_profit = (Decimal(cents) / 100 for cents in levels(closing))
    if kind == "bracket":
        legs = {"take_profit": take_profit, "stop_loss": stop_loss, "legs_live_s": 60}
        return client.bracket("OAK", "BUY", 100, lower, **legs).orders
    if kind == "limit":
        return [client.enter("OAK", "BUY", 100, lower), client.enter("OAK", "SELL", 100, upper)]
    return [
        client.enter("OAK", side, 100, None, terms=Terms(stop_price=price))
        for side, price in (("SELL", lower), ("BUY", upper))
    ]


def compare(candles, kind):
    """Yield each order's name, candle, modeled price and real price. It lives for one candle."""
    market = new_market(market_collar_bps=2_000)
    client = market.client()
    market.paths.start("OAK", f"to {candles[0][0] / 100} in 1s").wait()
    file = "".join(
        f"{1_704_067_200 + 60 * number},{','.join(str(cents / 100) for cents in candle)}\n"
        for number, candle in enumerate(candles)
    )
    market.sleep(1.5 - market._venue.now_ns % 10**9 / 10**9)
    market.paths.start("OAK", "candles f every 1s", files={"f": file})
    for before, candle in pairwise([None, *candles]):
        orders = enter_orders(client, kind, before[-1]) if before else []
        market.sleep(1.9 - market._venue.now_ns % 10**9 / 10**9)  # The candle has closed by then.
        client.cancel_all()
        client.settle()
        if before:
            modeled = modeled_fills(candle, before[-1])[kind]
            for (name, price), order in zip(modeled.items(), orders, strict=True):
                yield name, candle, price, order.avg_price / CENT if order.cum_qty else None


@pytest.mark.parametrize("kind", ["limit", "stop", "bracket"])
def test_fills_equal_those_of_the_model(kind):
    candles, _ = random_candles(seed_of_this_run(), 20)
    results = list(compare(candles, kind))
    assert any(real for *_, real in results)
    for name, (opening, high, low, _), modeled, real in results:
        assert (real is None) == (modeled is None)
        if real is not None:
            assert low <= real <= max(high, low + 1)
            slippage = real - modeled if name == "buy stop" else modeled - real
            most = 0 if "stop" not in name else high // 100 + 1
            assert 0 <= slippage <= most, (name, opening)
