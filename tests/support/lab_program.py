"""A random program of several clients, for a market in memory and for a venue of real processes.

Called by the tests that compare the two. It waits for each turn's end, or a real venue's order of
things would be chance. Answers come as text without their times: there is nothing else in which
the two may differ.
"""

import random
from collections.abc import Callable

from oms.client.blocking import BlockingOrder, Client
from oms.client.errors import ClientError
from oms.client.prices import PriceUnits, price_units
from oms.client.terms import Terms
from oms.config import VenueConfig

TIMES_IN_FORCE = ("DAY", "DAY", "DAY", "IOC", "FOK")
USERS = ("GUEST", "MAKE1", "TAKE1")
WAIT_S = 60.0


def play(connect: Callable[[str], Client], config: VenueConfig, seed: int, turns: int) -> list[str]:
    """Every client's events and orders, line by line."""
    draw = random.Random(seed)
    clients = [connect(user) for user in USERS]
    mine: dict[Client, list[BlockingOrder]] = {client: [] for client in clients}
    said: list[str] = []
    for _ in range(turns):
        client = draw.choice(clients)
        try:
            _act(draw, client, mine[client], config)
        except (ClientError, ValueError) as error:  # A replace may drop an attribute.
            said.append(f"{type(error).__name__}: {error}")
        client.settle(WAIT_S)
    for client in clients:
        client.settle(WAIT_S)
        said += [told(event) for event in client.events(timeout=0)]
        said += [f"{order}: {order.why}" for order in mine[client]]
        client.close()
    return said


def _act(
    draw: random.Random, client: Client, orders: list[BlockingOrder], config: VenueConfig
) -> None:
    """One request, which may well be refused."""
    standing = [order for order in orders if order.is_open]
    roll = draw.random()
    if standing and roll < 0.15:
        client.cancel(draw.choice(standing), draw.choice((0, 0, 5)))
        return
    replaced = draw.choice(standing) if standing and roll < 0.35 else None
    instruments = {one.symbol: one for one in config.instruments[:2]}
    symbol = replaced.symbol if replaced else draw.choice(sorted(instruments))
    instrument = instruments.get(symbol, config.instruments[0])
    near = price_units(instrument.reference_price) + 100 * draw.randint(-6, 6)
    price = draw.choice((near, near, near, near, near, near, None, near + 1, PriceUnits(10 * near)))
    qty = draw.choice((1, 10, 10, 50, 50, 200, 0, 2_000_000))
    terms = _terms(draw, near)
    if replaced:
        orders.append(client.replace(replaced, qty, price or near, terms=terms))
        return
    symbol = symbol if draw.random() < 0.98 else "NOSUCH"
    side = draw.choice(("BUY", "SELL", "SELL_SHORT"))
    tif = draw.choice(TIMES_IN_FORCE)
    orders.append(client.enter(symbol, side, qty, price, tif=tif, terms=terms))


def _terms(draw: random.Random, near: int) -> Terms:
    """Mostly none."""
    return draw.choice(
        (
            *[Terms()] * 8,
            Terms(is_post_only=True),
            Terms(display_qty=5),
            Terms(min_qty=5),
            Terms(is_hidden=True),
            Terms(stop_price=near),
            Terms(trail="0.05"),
            Terms(peg="primary"),
            Terms(peg="midpoint"),
            Terms(self_trade="newest"),
            Terms(self_trade="decrement"),
        )
    )


def told(event: object) -> str:
    """Every field but the time."""
    names = getattr(event, "__struct_fields__", None) or getattr(event, "__slots__", ())
    fields = (f"{name}={getattr(event, name)!r}" for name in names if name != "timestamp_ns")
    return f"{type(event).__name__}({', '.join(fields)})"
