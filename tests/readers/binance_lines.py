"""Requests that have the form which Binance's API requires: lists, trailing stops and changes.

Each function yields the lines of one step. `choose` is the generator's random source for bots.
"""

from oms.messages.enums import OrdType
from tests.scenarios import world


def trailing_stop(dice, choose):
    order = _order(dice, choose.choice((1, -1)), _quantity(dice, choose), "market")
    name = f"c{dice.next_number()}"
    yield from _naming(dice, f"carol {order} gtc trail={_ratio(choose)} named {name}", [name])


def order_list(dice, choose):
    """An OCO, OTO or OTOCO list. The stop order comes first, as it does in the venue's link."""
    sign, qty = choose.choice((1, 1, -1)), _quantity(dice, choose)
    ticks, profit = choose.randint(3, 6), dice.price(sign * choose.randint(2, 5))
    stop, market = f"stop={dice.price(-sign * ticks)}", _order(dice, -sign, qty, "market")
    stop_loss = choose.choice((
        f"{market} gtc {stop}",
        f"{market} gtc trail={_ratio(choose)}",
        f"{_order(dice, -sign, qty, dice.price(-sign * (ticks + 1)))} gtc {stop}",
    ))  # fmt: skip
    take_profit = choose.choice((
        f"{_order(dice, -sign, qty, profit)} gtc post=cancel",
        f"{market} gtc stop={profit} trigger=touched",
    ))  # fmt: skip
    entry = f"{_order(dice, sign, qty, dice.price(sign * choose.randint(-1, 2)))} gtc"
    orders = choose.choice((
        [stop_loss, take_profit],
        [entry, choose.choice((stop_loss, take_profit))],
        [entry, stop_loss, take_profit],
    ))  # fmt: skip
    names = [f"c{dice.next_number()}" for _ in orders]
    text = " or ".join(f"{order} named {name}" for order, name in zip(orders, names, strict=True))
    text = text.replace(" or ", " then ", orders[0] == entry)
    yield from _naming(dice, f"carol links {text}", names)


def change(dice, choose):
    """Reduce one of carol's limit orders, or cancel it and enter another one."""
    lives = dice.truth.lives
    views = [
        view
        for view in dice.truth.live.values()
        if view.account_id == world.account_id("carol") and view.ord_type == OrdType.LIMIT
    ]
    if not views:
        return
    view = choose.choice(views)
    dice.instrument = dice.truth.instruments[view.instrument_id]
    life, name = lives[view.order_id], f"c{dice.next_number()}"
    reduced = max(view.cum_qty + view.leaves_qty - dice.instrument.lot_size, 1)
    terms = choose.choice((
        f"{reduced} @ 0",
        f"{_quantity(dice, choose)} @ {dice.price(choose.randint(-4, 4))}",
    ))  # fmt: skip
    before = life.last
    yield from _naming(dice, f"carol replace {dice.names[life]} {terms} named {name}", [name])
    if life.last is not before:
        dice.names[life] = name


def _naming(dice, line, names):
    """Send a line, and record the client order IDs of the orders that it has entered."""
    known = len(dice.truth.lives)
    yield f"{line} by=binance"
    dice.names |= dict(zip([*dice.truth.lives.values()][known:], names, strict=False))


def _order(dice, sign, qty, price):
    return f"{'buy' if sign > 0 else 'sell'} {qty} {dice.symbol} @ {price}"


def _quantity(dice, choose):
    return dice.instrument.lot_size * choose.choice((2, 3, 10))


def _ratio(choose):
    return f"0.{choose.randint(1, 9):02}%"


KINDS = (trailing_stop, order_list, order_list, change, change)
