"""Random requests of the traders and the market maker, as lines of a scenario.

Each public function yields the lines of one move. A line is applied before the next one is drawn.
"""

from dataclasses import dataclass, replace

from oms.messages.enums import UNCHANGED_FIELDS, OrdType, TimeInForce, Trigger
from oms.messages.rule_versions import RULES_UNCHANGED_FIELDS
from tests.guarantees.checker.orders import TRAILING
from tests.guarantees.dice import NAMES, decimal
from tests.scenarios import world

SELF_TRADE_MODES = ("newest", "oldest", "both", "decrement")
AUCTION_TIMES = ("at_the_open", "at_the_close")
UNCHANGED = [bit.name.removeprefix("SAME_").lower() for bit in UNCHANGED_FIELDS]
TRAILS = ("0.05", "0.10", "0.30", "1%", "2.5%")


@dataclass
class Draft:
    side: str
    qty: int
    price: int | str = "market"
    time: str = "day"
    terms: str = ""
    stop_price: int = 0


def single(dice):
    account_id, sign = dice.trader(), dice.pick(1, -1)
    make = dice.pick(_limit, _limit, _immediate, _stop, _peg, _for_auction)
    yield _request(dice, account_id, [make(dice, _draft(dice, account_id, sign), sign)])


def near_limit(dice):
    """An order whose value at its own price is just within the account's maximum."""
    account_id, sign = dice.trader(), dice.pick(1, -1, -1)
    make = dice.pick(_limit, _immediate, _immediate, _stop, _peg, _for_auction)
    draft = make(dice, _draft(dice, account_id, sign), sign)
    market, most = dice.record.market, dice.record.accounts[account_id].limits["max_order_value"]
    price = draft.price if isinstance(draft.price, int) else market.market_collar(sign)
    if most < 300 * price:
        draft.qty = most // price // market.lot * market.lot
        yield _request(dice, account_id, [draft])


def cheap_sales(dice):
    """A program repeats a sale far below the market, which mostly waits for an auction."""
    account_id, price = dice.trader(), dice.price(dice.pick(-2, -9, -90))
    time = dice.pick("day", *AUCTION_TIMES)
    limit = f"admin risk {NAMES[account_id]} {dice.pick('exposure=2100.00', 'max_value=1050.00')}"
    if dice.chance(0.3):
        yield limit
    for _ in range(3):
        yield _request(dice, account_id, [Draft("short", dice.qty(), price, time)])
    if dice.chance(0.2):
        yield f"{limit} cancel=1"


def auction_order(dice):
    account_id, sign = dice.trader(), dice.pick(1, -1)
    yield _request(dice, account_id, [_for_auction(dice, _draft(dice, account_id, sign), sign)])


def closing_order(dice):
    """An order that a close-only account may send. It is often a stop-loss."""
    account_id = dice.trader()
    draft, sign = _closing(dice, account_id)
    make = dice.pick(_stop, _stop, _stop, _stop, _limit, _immediate, _peg, _for_auction)
    yield _request(dice, account_id, [make(dice, draft, sign)])


def pair(dice):
    account_id = dice.trader()
    draft, sign = _closing(dice, account_id)
    legs = _legs(dice, draft, sign, 0)
    if dice.chance(0.1):
        legs[0] = dice.pick(_stop, _limit_leg)(dice, _draft(dice, account_id, -sign), -sign)
    yield _request(dice, account_id, legs, " or ", _link_options(dice))


def bracket(dice):
    account_id, sign = dice.trader(), dice.pick(1, 1, -1)
    make = dice.pick(_limit, _limit, _limit, _immediate, _immediate, _stop, _for_auction)
    entry = make(dice, _draft(dice, account_id, sign), sign)
    center = entry.stop_price or (entry.price if isinstance(entry.price, int) else 0)
    sign = sign if dice.chance(0.15) else -sign
    side = "buy" if sign > 0 else dice.pick("sell", "short")
    legs = _legs(dice, Draft(side, entry.qty), sign, dice.pick(center, center, 0))
    drafts = [entry, *legs[: dice.pick(1, 2, 2)]]
    yield _request(dice, account_id, drafts, " then ", _link_options(dice))


def moved_entry(dice):
    """The price jumps away from a link's entry, and the owner moves the entry after it."""
    entry = dice.order(lambda order: order.link and order.is_ordinary and not order.name)
    if entry is None:
        return
    yield from jump(dice, dice.price(entry.sign * dice.pick(5, 15)))
    request = f"replace #{entry.number} by #{dice.number()} {entry.filled + entry.leaves}"
    yield f"{NAMES[entry.account_id]} {request} @ {decimal(dice.price(0))}"
    yield _maker(dice, -entry.sign, 200, dice.price(0))


def repeat(dice):
    """The last request again, either unchanged or with one difference."""
    if dice.last_request is None:
        return
    account_id, drafts, joint, options = dice.last_request
    drafts, place = list(drafts), dice.randrange(len(drafts))
    is_for_auction = drafts[place].time in AUCTION_TIMES
    difference = dice.pick(
        {},
        {"qty": dice.qty()},
        {"time": dice.choice(AUCTION_TIMES) if is_for_auction else _lasting(dice)},
        {"terms": f"{drafts[place].terms} self={dice.choice(SELF_TRADE_MODES)}"},
    )
    drafts[place] = replace(drafts[place], **difference)
    if joint and dice.chance(0.2):
        options = _link_options(dice)
    yield _request(dice, account_id, drafts, joint, options)


def change(dice, order=None):
    """Cancel, reduce or replace an order, often to a total that its fills have reached."""
    order = order or dice.order()
    if order is None:
        return
    total = order.filled + order.leaves
    qty = dice.pick(
        total, order.filled or total, order.filled or 10, max(total - 10, 10), dice.qty()
    )
    target = order.name.decode() or f"#{order.number}"
    request = dice.pick("cancel", "reduce", "reduce", "replace", "replace", "replace")
    line = f"{NAMES[order.account_id]} {request} {target}"
    if request == "reduce":
        line += f" to {qty}"
    elif request == "replace":
        line += "" if order.name else f" by #{dice.number()}"
        line += f" {qty} @ {_new_terms(dice, order)}"
        if dice.record.rule_version >= RULES_UNCHANGED_FIELDS and dice.chance(0.4):
            line += " same=" + ",".join(dice.sample(UNCHANGED, dice.pick(1, 3, 6, 7)))
    yield f"{line} named n{dice.number()} policy=fix any=1" if order.name else line


def leave(dice):
    name = dice.name()
    if dice.chance(0.5):
        yield f"{name} mass cancel #{dice.number()} {dice.pick('', 'side=buy', 'side=sell')}"
    else:
        yield f"{name} logs out"
        yield f"{name} logs in"


def quote(dice):
    shift, spread = dice.pick(0, 0, 0, -3, 3), dice.pick(0.1, 0.5, 1, 4)
    for sign in (1, -1):
        price = dice.price(shift - sign * spread)
        yield _maker(dice, sign, dice.qty() * 2, price, dice.pick("", "", "gtc", "hidden=1"))


def jump(dice, price=0):
    """The maker moves the last price, if necessary by trading with herself."""
    price = price or dice.price(dice.pick(1, -1) * dice.pick(0.5, 1, 2, 4, 8, 15))
    sign = 1 if price > dice.record.market.last else -1
    yield f"carol mass cancel #{dice.number()}"
    yield _maker(dice, -sign, dice.pick(10, 50, 400), price)
    if dice.chance(0.3):
        yield _maker(dice, -sign, 200, dice.price(sign * dice.pick(1, 3, 6), price))
    yield _maker(dice, sign, dice.pick(10, 10, 200), price)


def trigger(dice):
    if order := dice.order(lambda order: order.is_waiting):
        direction = -order.sign if order.trigger == Trigger.IF_TOUCHED else order.sign
        yield from jump(dice, dice.price(direction * dice.pick(0, 0, 1, 7), order.stop_price))


def fill(dice):
    """The maker trades with a resting order, whose owner may then change it."""
    order = dice.order(lambda order: not (order.is_waiting or order.is_dormant))
    if order is None:
        return
    if dice.chance(0.5):
        yield f"carol mass cancel #{dice.number()}"
    qty = dice.pick(10, 20, order.leaves or 10, 200)
    yield _maker(dice, -order.sign, qty, dice.price(0, order.price))
    if order.leaves and order.filled and dice.chance(0.6):
        yield from change(dice, order)


def _maker(dice, sign, qty, price, terms=""):
    side = "buy" if sign > 0 else "sell"
    return f"carol {side} {qty} AAPL @ {decimal(price)} #{dice.number()} {terms}"


def _request(dice, account_id, drafts, joint="", options=""):
    dice.last_request = (account_id, drafts, joint, options)
    is_named = dice.chance(0.3)
    texts = []
    for draft in drafts:
        price = decimal(draft.price) if isinstance(draft.price, int) else draft.price
        number = dice.number()
        label = f"{draft.time} named n{number}" if is_named else f"#{number} {draft.time}"
        stop = f"stop={decimal(draft.stop_price)}" if draft.stop_price else ""
        texts.append(f"{draft.side} {draft.qty} AAPL @ {price} {label} {stop} {draft.terms}")
    verb = "links" if joint else ""
    return f"{NAMES[account_id]} {verb} {texts[0]}{joint}{' or '.join(texts[1:])} {options}"


def _draft(dice, account_id, sign, qty=0):
    qty = qty or dice.qty()
    offered = sum(order.leaves for order in dice.record.orders_of(account_id) if order.sign < 0)
    has_shares = dice.record.accounts[account_id].position - offered >= qty
    draft = Draft("buy" if sign > 0 else "sell" if has_shares else "short", qty)
    if dice.chance(0.1):
        draft.terms = f"self={dice.choice(SELF_TRADE_MODES)}"
    return draft


def _closing(dice, account_id):
    position = dice.record.accounts[account_id].position
    sign = -1 if position > 0 else 1
    qty = min(abs(position), dice.pick(300, dice.qty()))
    return _draft(dice, account_id, sign, qty), sign


def _link_options(dice):
    return dice.pick("", "", "", "", "reduces=0", "protects=0", "reduces=0 protects=0")


def _legs(dice, draft, sign, center):
    legs = []
    for make in (dice.pick(_limit_leg, _limit_leg, _limit_leg, _stop), _stop):
        qty = dice.qty() if dice.chance(0.3) else draft.qty
        legs.append(make(dice, replace(draft, qty=qty), sign, center))
    dice.shuffle(legs)
    return legs


def _lasting(dice):
    now_ms = (dice.record.now_ns - world.START_NS) // world.STEP_NS
    timed = dice.pick("gtt for=6", "gtt for=40", f"gtd until={now_ms + 20}")
    return dice.pick("day", "gtc", "gtc", timed)


def _limit(dice, draft, sign):
    draft.price = dice.price(sign * dice.pick(-10, -3, -1, -0.5, 0, 0, 0.5, 1, 3, 25))
    draft.time = _lasting(dice)
    posting = dice.pick(" post=cancel", " post=slide")
    draft.terms += dice.pick("", "", " show=10", " hidden=1")
    draft.terms += dice.pick("", "", "", posting, " min=10")
    return draft


def _limit_leg(dice, draft, sign, center=0):
    draft.price = dice.price(sign * dice.pick(-5, -2, -1, -1, -0.3, 0.3, 2), center)
    draft.time = _lasting(dice)
    draft.terms += dice.pick("", "", "", "", " show=10", " post=cancel", " post=slide")
    return draft


def _immediate(dice, draft, sign):
    draft.price = dice.pick("market", "best", dice.price(sign * 4), dice.price(sign * 0.5))
    draft.time = dice.pick("day", "ioc", "fok")
    draft.terms += dice.pick("", "", "", " min=10", " hidden=1")
    return draft


def _for_auction(dice, draft, sign):
    draft.time = dice.choice(AUCTION_TIMES)
    if dice.chance(0.6):
        draft.price = dice.price(sign * dice.pick(-1, 1, 3))
        draft.terms += dice.pick("", " show=10", " hidden=1")
    return draft


def _peg(dice, draft, sign):
    draft.price = dice.price(sign * dice.pick(0, 2, 3, 10))
    draft.time = _lasting(dice)
    draft.terms += f" peg={dice.pick('primary', 'market', 'mid')}"
    draft.terms += dice.pick("", " hidden=1") + dice.pick("", "", " offset=0.02", " offset=-0.02")
    return draft


def _stop(dice, draft, sign, center=0):
    kind = dice.pick("", "", "", " trigger=best", " trigger=touched")
    is_touched = "touched" in kind
    draft.stop_price = dice.price((-sign if is_touched else sign) * dice.pick(0.5, 1, 2, 5), center)
    draft.time = _lasting(dice)
    draft.terms += kind
    if dice.chance(0.4):
        draft.price = dice.price(sign * dice.pick(0, 1, 2.5), draft.stop_price)
    if not is_touched and dice.chance(0.35):
        draft.terms += f" trail={dice.choice(TRAILS)}"
        if draft.price == "market" and dice.chance(0.7):
            draft.stop_price = 0
    return draft


def _new_terms(dice, order):
    is_kept = not order.expires_ns and dice.chance(0.85)
    time = TimeInForce(order.time_in_force).name.lower() if is_kept else _lasting(dice)
    if dice.chance(0.05):
        time = dice.pick("ioc", "fok", *AUCTION_TIMES)
    price = dice.pick(dice.price(0, order.price), dice.price(dice.pick(-8, -2, -1, 0, 1, 2, 8)))
    if not order.is_stop or order.is_triggered:
        keeps_market = order.ord_type == OrdType.MARKET and dice.chance(0.6)
        terms = dice.pick("", "", "", "", "", "", "show=10", "hidden=1", "post=slide")
        return f"0 {time}" if keeps_market else f"{decimal(price)} {time} {terms}"
    terms, limit = "", dice.price(0, order.price)
    if dice.chance(0.6):
        stop_price = dice.price(dice.pick(-3, -1, 1, 3), order.stop_price)
        terms, limit = f"stop={decimal(stop_price)}", dice.price(order.sign, stop_price)
    if order.ord_type in TRAILING and dice.chance(0.5):
        terms += f" trail={dice.choice(TRAILS)}"
    has_limit = order.ord_type in (OrdType.STOP_LIMIT, OrdType.TRAILING_STOP_LIMIT)
    return f"{decimal(limit) if has_limit else 0} {time} {terms}"
