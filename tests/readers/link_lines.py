"""Linked orders. Each function yields the lines of one step; `KINDS` has their weights.

Most links are valid and close to the market, so that their entries and legs trade. The kinds in
`order_lines.py` replace, reduce and cancel their orders like any others.
"""

from oms.messages.enums import Side
from tests.readers.order_lines import ORDER_TYPES, ROUTES, lifetime
from tests.scenarios import world


def link(dice):
    who, sign, qty = dice.person(), dice.choice((1, 1, -1)), dice.quantity()
    shape = dice.choice(("pair", "breakout", "one leg", "bracket", "bracket", "bracket"))
    legs = [_take_profit(dice, who, -sign, qty), _stop_loss(dice, who, -sign, qty)]
    if shape == "breakout":
        legs[0] = _stop_loss(dice, who, sign, qty)
    elif dice.chance(0.05):  # Two limit legs are invalid.
        legs[1] = _take_profit(dice, who, -sign, qty)
    dice.shuffle(legs)
    has_entry = shape in {"one leg", "bracket"}
    orders = [_entry(dice, who, sign, qty)] * has_entry + legs[: 1 if shape == "one leg" else 2]
    yield from _enter(dice, who, orders, has_entry=has_entry)


def _enter(dice, who, orders, *, has_entry):
    numbers = [dice.next_number() for _ in orders]
    parts = [
        f"{order} {terms} named c{number}" if who == "carol" else f"{order} #{number} {terms}"
        for (order, terms), number in zip(orders, numbers, strict=True)
    ]
    text = " or ".join(parts).replace(" or ", " then ", has_entry)
    options = " ".join(f"{name}=0" for name in ("reduces", "protects") if dice.chance(0.25))
    route = dice.choice(ROUTES) if who == "carol" else ""
    known = len(dice.truth.lives)
    yield " ".join(f"{who} links {text} {options}{route}".split())
    if who == "carol":
        lives = [*dice.truth.lives.values()][known:]
        dice.names |= {life: f"c{number}" for life, number in zip(lives, numbers, strict=False)}


def _order(dice, sign, qty, price):
    return f"{'buy' if sign > 0 else 'sell'} {qty} {dice.symbol} @ {price}"


def _entry(dice, who, sign, qty):
    price, terms = dice.price(sign * dice.randint(-1, 2)), lifetime(dice, who)
    if dice.chance(0.35):  # This includes pegged orders, which are invalid entries.
        price, terms = dice.choices([*ORDER_TYPES], [*ORDER_TYPES.values()])[0](dice, who, sign)
    return _order(dice, sign, qty, price), terms


def _take_profit(dice, who, sign, qty):
    attribute = dice.choice(("",) * 6 + (f"show={dice.instrument.lot_size}", "post=cancel"))
    qty = dice.quantity() if dice.chance(0.1) else qty
    price = dice.price(-sign * dice.randint(2, 5))
    return _order(dice, sign, qty, price), f"{lifetime(dice, who)} {attribute}"


def _stop_loss(dice, who, sign, qty):
    ticks = dice.randint(3, 6)
    limit = dice.choice(("market", dice.price(sign * (ticks + dice.randint(0, 2)))))
    terms = f"{lifetime(dice, who)} stop={dice.price(sign * ticks)}"
    if dice.chance(0.2):
        terms += f" trail={dice.trail(ticks)}"
    return _order(dice, sign, qty, limit), terms


def trade_with_link(dice):
    """Another trader takes all or a part of a linked order that is in the book."""
    resting = [
        view
        for view in dice.truth.live.values()
        if view.link_id and not view.is_dormant and not view.stop_price
    ]
    if resting:
        view = dice.choice(resting)
        dice.instrument = dice.truth.instruments[view.instrument_id]
        who = "alice" if view.account_id == world.account_id("bob") else "bob"
        qty = dice.choice((view.leaves_qty, dice.instrument.lot_size))
        order = _order(dice, -1 if view.side == Side.BUY else 1, qty, dice.money(view.price))
        yield f"{who} {order} #{dice.next_number()} ioc"


def late_release(dice):
    """The market and the limits change before a bracket's legs are released."""
    who, sign, qty = dice.person(), dice.choice((1, -1)), dice.quantity()
    other, view, price = "alice" if who == "bob" else "bob", dice.instrument, dice.price(0)
    legs = [_take_profit(dice, who, -sign, qty), _stop_loss(dice, who, -sign, qty)]
    yield (
        f"admin instrument {dice.symbol} lot={view.lot_size} tick={dice.money(view.tick_size)}"
        f" reference={dice.money(view.reference_price)} collar=300"
    )
    yield f"admin phase {dice.symbol} CLOSING_AUCTION"
    yield from _enter(dice, who, [(_order(dice, sign, qty, price), ""), *legs], has_entry=True)
    yield f"{other} {_order(dice, -sign, qty, price)} #{dice.next_number()}"
    yield f"admin phase {dice.symbol} CLOSED"
    yield f"admin last price {dice.symbol} {dice.price(sign * 60)}"
    if dice.chance(0.4):
        yield f"admin limits {who} short=10000 max_value=1.00"
        dice.soon(f"admin limits {who} short=10000")
    yield f"admin phase {dice.symbol} CONTINUOUS"


def close_only_pair(dice):
    """A close-only position is smaller than a limit leg that another trader takes."""
    who, lot = dice.person(), dice.instrument.lot_size
    other, price = "alice" if who == "bob" else "bob", dice.price(1)
    held = dice.truth.accounts[world.account_id(who)].positions
    qty = sum(one.qty for one in held if one.instrument_id == dice.instrument.instrument_id)
    sale = f"short {(abs(qty) // lot + 2) * lot} {dice.symbol} @"
    legs = [(f"{sale} {price}", ""), (f"{sale} market", f"stop={dice.price(-8)}")]
    yield from _enter(dice, who, legs, has_entry=False)
    yield f"admin restricts {dice.symbol} {who} bits=close_only"
    yield f"{other} {_order(dice, 1, 30 * lot, price)} #{dice.next_number()} ioc"
    dice.soon(f"admin mass cancels account={who} side=short")
    dice.soon(f"admin restricts {dice.symbol} {who} bits=none")


KINDS = {link: 12, trade_with_link: 8, late_release: 2, close_only_pair: 1}
