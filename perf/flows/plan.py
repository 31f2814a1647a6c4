"""Generates one session's requests for a flow, independent of the protocol.

The outcome of every request is known in advance, however the sessions interleave. Orders that trade
come in pairs at the middle price, and all others stay away from that price. Each resting order is
canceled, and a tenth of them are replaced first, so the books are empty after a plan.
"""

import random
from collections import Counter
from collections.abc import Mapping, Sequence
from enum import Enum, auto
from typing import Final, NamedTuple

from perf.flows.catalog import TRADING_PERCENT, Kind

MIDDLE_PRICES: Final = {b"ALDER": 25_0000, b"BIRCH": 87_5000, b"CEDAR": 140_2500, b"ELM": 585_0000}
TICK: Final = 100
DEPTH_TICKS: Final = 50
RESTING_MAX: Final = 500
REPLACED_SHARE: Final = 0.1


class Action(Enum):
    """The kinds of requests."""

    NEW = auto()
    REPLACE = auto()
    CANCEL = auto()


class Order(NamedTuple):
    """An order's attributes. Prices are in units of 0.0001, and only a stop has a stop price."""

    kind: Kind
    symbol: bytes
    is_buy: bool
    qty: int
    price: int
    stop_price: int = 0


class Request(NamedTuple):
    """A request. `earlier` is the index of the request that entered or last replaced its order."""

    action: Action
    order: Order
    earlier: int = 0


def plan_requests(percents: Mapping[Kind, int], orders: int, seed: int) -> list[Request]:
    """Return the requests for this many new orders, rounded down to a multiple of 100."""
    draw = random.Random(seed)
    hundred = [kind for kind, percent in percents.items() for _ in range(percent)]
    hundred += [Kind.TRADING] * (TRADING_PERCENT // 2)  # Each stands for a pair of orders.
    kinds = hundred * (orders // 100)
    draw.shuffle(kinds)
    requests: list[Request] = []
    resting: list[int] = []
    for kind in kinds:
        symbol = draw.choice(list(MIDDLE_PRICES))
        order = _draw_order(draw, kind, symbol, is_buy=draw.random() < 0.5)
        requests.append(Request(Action.NEW, order))
        if kind is Kind.TRADING:
            requests.append(Request(Action.NEW, order._replace(is_buy=not order.is_buy)))
        elif kind is not Kind.REJECTED:
            resting.append(len(requests) - 1)
            if draw.random() < REPLACED_SHARE:
                _replace_one(draw, requests, resting)
            if len(resting) > RESTING_MAX:
                earlier = resting.pop(draw.randrange(len(resting)))
                requests.append(Request(Action.CANCEL, requests[earlier].order, earlier))
    return requests + [Request(Action.CANCEL, requests[at].order, at) for at in resting]


def expected_responses(requests: Sequence[Request]) -> Counter[str]:
    """Return the number of responses of each kind, and the executed quantity."""
    expected = Counter[str]()
    for action, order, _ in requests:
        if action is Action.NEW:
            expected["rejected" if order.kind is Kind.REJECTED else "accepted"] += 1
        else:
            expected["replaced" if action is Action.REPLACE else "canceled"] += 1
        if order.kind is Kind.TRADING:
            expected["executed_qty"] += order.qty
    return expected


def _replace_one(draw: random.Random, requests: list[Request], resting: list[int]) -> None:
    place = draw.randrange(len(resting))
    old = requests[resting[place]].order
    new = _draw_order(draw, old.kind, old.symbol, is_buy=old.is_buy)
    requests.append(Request(Action.REPLACE, new, resting[place]))
    resting[place] = len(requests) - 1


def _draw_order(draw: random.Random, kind: Kind, symbol: bytes, *, is_buy: bool) -> Order:
    middle, qty = MIDDLE_PRICES[symbol], draw.randint(2, 20) * 100
    away = draw.randint(1, DEPTH_TICKS) * (TICK if is_buy else -TICK)
    if kind is Kind.TRADING:
        return Order(kind, symbol, is_buy, qty, middle)
    if kind is Kind.STOP:
        return Order(kind, symbol, is_buy, qty, middle + 2 * away, stop_price=middle + away)
    off_tick = TICK // 2 if kind is Kind.REJECTED else 0
    return Order(kind, symbol, is_buy, qty, middle - away + off_tick)
