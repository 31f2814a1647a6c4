"""The traders' requests. Each function yields the lines of one step; `KINDS` has their weights.

alice trades through the Python client. bob sends numbered orders, as an OUCH gateway does. carol
sends orders with client order IDs, as a FIX gateway does, or through REST or gRPC.
"""

from oms.messages.enums import OrdType, Phase, Side, TimeInForce
from tests.readers.truth import WITHOUT_LIMIT
from tests.scenarios import world

AUCTION_TIMES = {
    Phase.PRE_OPEN: "at_the_open",
    Phase.OPENING_AUCTION: "at_the_open",
    Phase.CLOSING_AUCTION: "at_the_close",
}
ROUTES = ("", "", " by=rest", " by=grpc")


def new_order(dice):
    who = dice.person()
    side = dice.choice(("buy",) * 6 + ("sell",) * 4 + ("short", "short-exempt"))
    kind = dice.choices([*ORDER_TYPES], [*ORDER_TYPES.values()])[0]
    price, terms = kind(dice, who, 1 if side == "buy" else -1)
    if dice.chance(0.2):
        modes = ("newest", "oldest", "decrement") + (() if who == "alice" else ("both",))
        terms += f" self={dice.choice(modes)}"
    yield from enter(dice, who, f"{side} {dice.quantity()} {dice.symbol} @ {price}", terms)


def enter(dice, who, order, terms=""):
    number = dice.next_number()
    if who != "carol":
        yield f"{who} {order} #{number} {terms}".strip()
        return
    known = len(dice.truth.lives)
    yield " ".join(f"carol {order} {terms} named c{number}{dice.choice(ROUTES)}".split())
    if len(dice.truth.lives) > known:
        dice.names[[*dice.truth.lives.values()][known]] = f"c{number}"


def lifetime(dice, who):
    if who == "alice":  # OUCH has only DAY and a number of seconds.
        return dice.choice(("", "", "gtt for=1000", "gtt for=900000"))
    now_ms = (dice.truth.stage.now_ns - world.START_NS) // world.STEP_NS
    soon = dice.choice((10, 900_000))
    return dice.choice(("", "", "gtc", "gtc", f"gtt for={soon}", f"gtd until={now_ms + soon}"))


def _limit(dice, who, sign):
    price, lot = dice.price(sign * dice.randint(-4, 3)), dice.instrument.lot_size
    if dice.instrument.phase in AUCTION_TIMES and dice.chance(0.4):
        return price, AUCTION_TIMES[dice.instrument.phase]
    if dice.chance(0.06):
        return price, _for_an_auction(dice)
    if dice.chance(0.12):
        return price, dice.choice(("ioc", "fok", f"ioc min={lot}"))
    post = "post=cancel" if who == "alice" or dice.chance(0.5) else "post=slide"
    attribute = dice.choice(("",) * 5 + (f"show={lot}", f"show={lot}", "hidden=1", post))
    return (
        price,
        f"{lifetime(dice, who)} {f'min={lot}' if dice.chance(0.03) else attribute}".strip(),
    )


def _market(dice, who, _sign):
    if who == "carol" and dice.chance(0.6):  # OUCH has no market-to-limit order.
        return "best", lifetime(dice, who)
    if dice.chance(0.2):
        return "market", _for_an_auction(dice)
    return "market", AUCTION_TIMES.get(dice.instrument.phase, "ioc")


def _for_an_auction(dice):
    """The order is dormant until its auction begins, which it often does soon."""
    phase = dice.choice([*AUCTION_TIMES])
    if dice.chance(0.6):
        dice.soon(f"admin phase {dice.symbol} {phase.name}")
    return AUCTION_TIMES[phase]


def _stop(dice, who, sign):
    ticks = dice.randint(1, 4)
    limit = dice.choice(("market", dice.price(sign * (ticks + dice.randint(0, 2)))))
    if dice.chance(0.15):
        terms = f"{lifetime(dice, who)} stop={dice.price(-sign * ticks)} trigger=touched"
        return limit, terms.strip()
    terms = f"{lifetime(dice, who)} stop={dice.price(sign * ticks)}"
    if dice.chance(0.35):
        terms += f" trail={dice.trail(ticks)}"
    if dice.chance(0.3):
        terms += " trigger=best"
    return limit, terms.strip()


def _peg(dice, who, sign):
    peg = dice.choice(("primary", "market", "mid"))
    terms = f"{lifetime(dice, who)} peg={peg}"
    if peg != "mid" and dice.chance(0.5):
        terms += f" offset={dice.distance(dice.choice((-2, -1, 1)))}"
    if peg != "primary" or dice.chance(0.4):
        terms += " hidden=1"
    return dice.price(sign * dice.randint(0, 6)), terms.strip()


ORDER_TYPES = {_limit: 12, _market: 2, _stop: 5, _peg: 2}


def gap(dice):
    """One small trade far from the market, which triggers stop orders and reaches bands."""
    price, lot = dice.price(dice.choice((-70, -8, 8, 70))), dice.instrument.lot_size
    for who, side in zip(dice.sample([*world.FIRMS], 2), ("buy", "sell"), strict=True):
        yield from enter(dice, who, f"{side} {lot * dice.choice((1, 60))} {dice.symbol} @ {price}")


def _with_live_order(kind):
    """Give a kind a live order, its owner, and the number or name by which the owner knows it."""

    def choose(dice):
        if not dice.truth.live:
            return
        view = dice.choice([*dice.truth.live.values()])
        dice.instrument = dice.truth.instruments[view.instrument_id]
        yield from kind(dice, view, *_owner_and_target(dice, view))

    return choose


def _owner_and_target(dice, view):
    who = world.PEOPLE[view.account_id]
    if who == "carol":
        return who, dice.names[dice.truth.lives[view.order_id]]
    number = dice.client.number_of(view.order_id) if who == "alice" else view.user_ref_num
    return who, f"#{number}"


def _renaming(dice, view, line, name):
    life = dice.truth.lives[view.order_id]
    before = life.last
    yield line
    if life.last is not before:
        dice.names[life] = name


@_with_live_order
def replace(dice, view, who, target):
    sign, number = 1 if view.side == Side.BUY else -1, dice.next_number()
    total = view.cum_qty + view.leaves_qty
    qty = dice.choice((total, max(total - dice.instrument.lot_size, 1), dice.quantity()))
    price = dice.choice((dice.money(view.price), dice.price(sign * dice.randint(-3, 4))))
    if view.ord_type in WITHOUT_LIMIT and view.stop_price:
        price = "0"
    route = dice.choice(ROUTES) if who == "carol" else ""
    if view.ord_type == OrdType.MARKET and dice.chance(0.7):
        yield from _replace_market_order(dice, view, who, target)
        return
    terms = "" if route else lifetime(dice, who)
    if who == "alice" and dice.chance(0.6):
        terms = "terms=own"
    elif view.stop_price and dice.chance(0.6):
        terms += f" stop={dice.price(sign * dice.randint(1, 4))}"
    elif view.trail:
        terms += f" trail={dice.trail(dice.randint(1, 4))}"
    elif view.ord_type == OrdType.LIMIT and dice.chance(0.2):
        terms += f" show={dice.instrument.lot_size}"
    elif view.is_hidden and not route:
        terms += " hidden=1"
    new = " ".join(f"{qty} @ {price} {terms}".split())
    if who == "carol":
        line = f"carol replace {target} {new} named c{number}{route}"
        yield from _renaming(dice, view, line, f"c{number}")
    else:
        policy = " policy=fix" if who == "bob" and dice.chance(0.3) else ""
        yield f"{who} replace {target} by #{number} {new}{policy}"


def _replace_market_order(dice, view, who, target):
    number = dice.next_number()
    new = f"{dice.quantity()} @ 0 {TimeInForce(view.time_in_force).name.lower()} type=MARKET"
    if who == "carol":
        line = f"carol replace {target} {new} named c{number}{dice.choice(ROUTES)}"
        yield from _renaming(dice, view, line, f"c{number}")
    else:
        yield f"{who} replace {target} by #{number} {new}"


def change_market_order(dice):
    """Enter a market order for an auction, and change its quantity."""
    who, known = dice.person(), set(dice.truth.live)
    order = f"{dice.choice(('buy', 'sell'))} {dice.quantity()} {dice.symbol} @ market"
    yield from enter(dice, who, order, _for_an_auction(dice))
    for view in [one for number, one in dice.truth.live.items() if number not in known]:
        if view.ord_type == OrdType.MARKET:
            yield from _replace_market_order(dice, view, *_owner_and_target(dice, view))


@_with_live_order
def repeat_own_terms(dice, view, who, target):
    number = dice.next_number()
    if who == "carol":
        line = f"carol repeats {target} as c{number}{dice.choice(ROUTES[2:])}"
        yield from _renaming(dice, view, line, f"c{number}")
    elif who == "alice":
        yield f"alice repeats {target} as #{number}"


@_with_live_order
def reduce(dice, view, who, target):
    qty = max(view.cum_qty + view.leaves_qty - dice.choice((1, dice.instrument.lot_size)), 0)
    if who != "carol" and dice.chance(0.2):
        who, target = "carol", _by_numbers(view)
    name = f" named c{dice.next_number()}" if who == "carol" else ""
    side = f" side={Side(view.side).name}" if who == "bob" and not name and qty % 3 else ""
    yield f"{who} reduce {target} to {qty}{name}{side}"


@_with_live_order
def cancel(dice, view, who, target):
    if who == "carol":
        yield f"carol cancel {target} named c{dice.next_number()}{dice.choice(ROUTES)}"
    elif dice.chance(0.5):
        yield f"carol cancel {_by_numbers(view)} named c{dice.next_number()}{dice.choice(ROUTES)}"
    else:
        yield f"{who} cancel {target}"


def _by_numbers(view):
    """Refer to the order of another session."""
    return f"{world.PEOPLE[view.account_id]}:{view.user_ref_num}:{view.order_id}"


@_with_live_order
def cut(dice, view, _who, _target):
    """Only the in-process market writes this command."""
    left = max(view.leaves_qty - dice.instrument.lot_size, 0)
    yield (
        f"raw CutOrder session_id={view.session_id} user_ref_num={view.user_ref_num}"
        f" order_id={view.order_id} left={left} is_expiry={int(not left)}"
    )


def mass_cancel(dice):
    scope = dice.choice(("", f" symbol={dice.symbol}", " side=buy", " side=sell"))
    number = dice.next_number()
    yield dice.choice((f"bob mass cancel #{number}", f"carol mass cancel named c{number}")) + scope


def disable_entry(dice):
    yield f"bob disables entry #{dice.next_number()}"
    yield from new_order(dice)
    yield f"bob enables entry #{dice.next_number()}"


def session_request(dice):
    """Requests that must not change any order."""
    number = dice.next_number()
    yield "bob query"
    yield from dice.sample((
        "bob query seq=1",
        f"bob asks for something else #{number}",
        f"bob cancel #{number}",
        f"bob buy 1 AAPL @ 10.00 #{number} late",
        f"bob buy 1 AAPL @ 10.00 #{number} seq=9999",
        f"carol asks about all named c{number} account=carol",
        "carol says 0",
    ), 2)  # fmt: skip


def reconnect(dice):
    options = dice.choice((0, 1))  # 1 cancels the session's orders when it is logged out.
    yield f"admin sets session bob account=bob options={options}"
    if dice.chance(0.5):
        yield "bob logs out"
    else:
        yield "bob logs in gateway=8"
        yield "gateway 8"
    yield "bob logs in"


KINDS = {
    new_order: 10, gap: 4, replace: 10, repeat_own_terms: 10, reduce: 4, cancel: 3, cut: 1,
    mass_cancel: 1, disable_entry: 0.5, session_request: 3, reconnect: 1, change_market_order: 2,
}  # fmt: skip
