"""The two strategies that bench_lab.py measures, and that a test compares with the client's.

`maker` and `imbalance` run unchanged in plain Python and with `numba.njit`. Both look every 100 ms.
"""

from math import ceil, floor

from oms.lab import Strategy

STEP_MS = 100
SIZE = 100
POSITION_MAX = 1_000
LEVELS = 5


def maker(s: Strategy, half: float = 8.0, skew: float = 0.01) -> None:
    """Quote both sides around the midpoint, and lean against the position."""
    buying = selling = 0
    while s.step(ms=STEP_MS):
        bid, ask, position = s.bid, s.ask, s.position
        if not bid or not ask:
            continue
        center = (bid + ask) / 2 - skew * position
        low, high = min(floor(center - half), bid), max(ceil(center + half), ask)
        buying = s.keep(buying, "BUY", low, SIZE if position + SIZE <= POSITION_MAX else 0)
        selling = s.keep(selling, "SELL", high, SIZE if SIZE - position <= POSITION_MAX else 0)


def imbalance(s: Strategy, edge: float = 0.6) -> None:
    """Take the best price when the first five levels are one-sided."""
    order = 0
    while s.step(ms=STEP_MS):
        if not s.bid or not s.ask or s.left(order):
            continue
        depth = s.depth(LEVELS)
        buying = selling = 0
        for level in range(LEVELS):
            buying += depth[1, level]
            selling += depth[3, level]
        lean = (buying - selling) / (buying + selling)
        if lean > edge and s.position < SIZE:
            order = s.buy(s.ask, SIZE, "IOC")
        elif lean < -edge and s.position > -SIZE:
            order = s.sell(s.bid, SIZE, "IOC")


def imbalance_with_lists(s: Strategy, edge: float = 0.6) -> None:
    """`imbalance` as it is best written in plain Python. numba cannot compile `tolist`."""
    order = 0
    while s.step(ms=STEP_MS):
        if not s.bid or not s.ask or s.left(order):
            continue
        _, bid_sizes, _, ask_sizes = s.depth(LEVELS).tolist()
        buying, selling = sum(bid_sizes), sum(ask_sizes)
        lean = (buying - selling) / (buying + selling)
        if lean > edge and s.position < SIZE:
            order = s.buy(s.ask, SIZE, "IOC")
        elif lean < -edge and s.position > -SIZE:
            order = s.sell(s.bid, SIZE, "IOC")
