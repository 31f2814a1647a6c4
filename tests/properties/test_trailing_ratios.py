"""Stop prices with a ratio follow a random walk exactly as the formula in docs/rules says.

Prices are small and ticks change, so that the bounds of the quiet range are often met exactly.
The seed of a run is printed; `QUORATE_SEED` repeats it.
"""

import importlib
import itertools
import math
from fractions import Fraction
from random import Random

import pytest

from oms.messages.enums import OrdType
from tests.properties.test_bounds import ALICE, MODULES
from tests.scenarios.play import Player
from tests.support.seeds import seed_of_this_run

TRADES = 1_000
WAITING = 4  # More orders would leave hardly any quiet range.
PERCENTS = ("0.0001", "1", "2.5", "3.3333", "5", "10", "20")
TICKS = (1, 1, 2, 5)


def stop_price(side, percent, price, tick):
    """A sale is rounded down to a tick, and a purchase up."""
    ratio = Fraction(percent) / 100
    if side == "sell":
        return math.floor(price * (1 - ratio) / tick) * tick
    return math.ceil(price * (1 + ratio) / tick) * tick


def trade(number, price):
    return [f"{who} 1 AAPL @ {price / 10_000:.4f} #{number}" for who in ("bob sell", "carol buy")]


@pytest.mark.property
@pytest.mark.parametrize("module", MODULES)
def test_stop_prices_follow_the_formula(module):
    seed = seed_of_this_run()
    print(f"seed {seed}")
    rng, numbers = Random(seed), itertools.count(1)
    player = Player(importlib.import_module(module).Engine())
    price, tick, moves, waiting = 500, 1, 0, {}
    player.play("\n".join(["admin ticks 0 for AAPL tick=0.0001", *trade(next(numbers), price)]))
    for _ in range(TRADES):
        lines = []
        while len(waiting) < WAITING:
            number, side, percent = next(numbers), rng.choice(("buy", "sell")), rng.choice(PERCENTS)
            lines.append(f"alice {side} 1 AAPL @ market #{number} trail={percent}%")
            waiting[number] = side, percent, stop_price(side, percent, price, tick)
        if rng.random() < 0.1:
            tick = rng.choice(TICKS)
            lines.append(f"admin ticks 0 for AAPL tick={tick / 10_000:.4f}")
        price = max(round(price / tick) + rng.randint(-3, 3), 200 // tick) * tick
        lines += trade(next(numbers), price)
        for number, (side, percent, before) in list(waiting.items()):
            nearer = max if side == "sell" else min
            stop = nearer(before, stop_price(side, percent, price, tick))
            waiting[number], moves = (side, percent, stop), moves + (stop != before)
            if nearer(price, stop) == stop:  # The order is triggered, and rests in the book.
                lines.append(f"alice cancel #{number}")
                del waiting[number]
        player.play("\n".join(lines))
        found = {one.user_ref_num: one.stop_price for one in player.engine.session_orders(ALICE)}
        assert found == {number: stop for number, (_, _, stop) in waiting.items()}, lines
    assert moves > TRADES // 20


@pytest.mark.property
@pytest.mark.parametrize("side", ["buy", "sell"])
@pytest.mark.parametrize("trail", ["0.0010", "10%"])
def test_any_trade_after_quiet_ones_moves_or_triggers_as_the_formula_says(side, trail):
    """Trades that change nothing make the engine skip later ones within the quiet range."""
    nearer, sign = (max, -1) if side == "sell" else (min, 1)

    def stop_at(price):
        return stop_price(side, "10", price, 1) if trail == "10%" else price + sign * 10

    for price in range(88, 113):
        player = Player(importlib.import_module("oms._core.engine").Engine())
        lines = ["admin ticks 0 for AAPL tick=0.0001", *trade(1, 100)]
        lines.append(f"alice {side} 1 AAPL @ market #1 trail={trail}")
        player.play("\n".join([*lines, *trade(2, 100), *trade(3, 100), *trade(4, price)]))
        [order] = player.engine.session_orders(ALICE)
        stop = nearer(stop_at(100), stop_at(price))
        if nearer(price, stop) == stop:
            assert order.ord_type == OrdType.LIMIT, price
        else:
            assert (order.ord_type, order.stop_price) == (OrdType.TRAILING_STOP, stop), price
