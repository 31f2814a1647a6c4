"""Random candle files for the tests of price paths, and the candles that trades make."""

import random
from itertools import groupby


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
