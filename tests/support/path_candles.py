"""A market and random candles for the tests of price paths, and the candles that trades make."""

import random
from itertools import groupby

from oms.lab import Market


def new_market(*, latency_ms=0, more=None, **instrument):
    """Return a market whose last price in OAK is exactly 100.00."""
    oak = {"symbol": "OAK", "reference_price": "100", "price_collar_bps": 2_000} | instrument
    account = {"firm": "GST", "participant": "P", "cash": "100000000", "all_shares": 1_000_000}
    config = {
        "participants": ["P"],
        "instruments": [oak],
        "accounts": [account],
        "users": [{"name": "GUEST", "participant": "P", "password": "X", "accounts": ["GST"]}],
    }
    market = Market(config | (more or {}), robots=40, latency_ms=latency_ms)
    market.paths.start("OAK", "gap to 100").wait()
    market.administrator.set_last_price("OAK", "100")
    return market


def random_candles(seed, count, *, first_cents=10_000):
    """Return candles in cents, and a file of them as Binance publishes it, with hourly times."""
    print(f"candles of seed {seed}")
    draw, candles, closing = random.Random(seed), [], first_cents
    for _ in range(count):
        opening = closing + draw.choice([0, 0, 1, -150, 150])
        closing = opening + draw.choice([0, draw.randint(-200, 200)])
        high = max(opening, closing) + draw.choice([0, 1, 120])
        low = min(opening, closing) - draw.choice([0, 1, 120])
        candles.append((opening, high, low, closing))
    rows = [
        f"{1_735_689_600_000_000 + hour * 3_600_000_000},"
        + ",".join(f"{cents / 100:.8f}" for cents in candle)
        + ",1.5,0,0,0,0,0,0"
        for hour, candle in enumerate(candles)
    ]
    return candles, "\n".join(rows)


def candles_of(trades, period_ns):
    """Return the open, high, low and close of each period. A trade is a time and a price."""
    periods = groupby(trades, key=lambda trade: trade[0] // period_ns)
    prices = ([price for _, price in period] for _, period in periods)
    return [(one[0], max(one), min(one), one[-1]) for one in prices]
