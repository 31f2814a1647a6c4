"""The operator's commands. Each function yields the lines of one step; `KINDS` has the weights."""

from oms.messages.enums import EventKind
from tests.readers import order_lines
from tests.scenarios import world


def auction(dice):
    phase = dice.choice(("PRE_OPEN", "OPENING_AUCTION", "CLOSING_AUCTION", "OPENING_AUCTION for=6"))
    yield f"admin phase {dice.symbol} {phase}"


def halt(dice):
    yield f"admin phase {dice.symbol} {dice.choice(('HALTED', 'CANCEL_ONLY', 'CLOSED'))}"
    dice.soon(f"admin phase {dice.symbol} CONTINUOUS")


def bands(dice):
    widths = dice.choice(("static=300", "dynamic=30", "static=500 dynamic=50"))
    yield f"admin bands {dice.symbol} {widths} for={dice.choice((0, 5))}"


def bust(dice):
    trades = [one.match_id for one in dice.truth.events if one.kind == EventKind.ORDER_EXECUTED]
    if trades:
        yield f"admin busts {dice.choice((trades[-1], dice.choice(trades)))}"


def split(dice):
    ratios = ("2:1", "3:1", "3:2", "7:5") if dice.market > 50_000 else ()
    ratios += ("1:2", "1:3", "2:3") if dice.market < 200_000 else ()
    yield f"admin phase {dice.symbol} HALTED"
    yield f"admin splits {dice.symbol} {dice.choice(ratios)}"
    yield f"admin phase {dice.symbol} {dice.choice(('CONTINUOUS', 'OPENING_AUCTION'))}"


def dividend(dice):
    """The amount can be below a cent, or finer than a price. Some commands are repeated."""
    amount = dice.choice(("0.004", "0.01", "0.05", "0.123456", "0.25", "0.485"))
    if dice.chance(0.2):  # A dividend can leave no price for this order.
        order, stop = f"sell {dice.quantity()} {dice.symbol} @ market", 3 * dice.tick_at(1)
        yield from order_lines.enter(dice, dice.person(), order, f"stop={dice.money(stop)}")
    yield f"admin phase {dice.symbol} {dice.choice(('HALTED', 'HALTED', 'CLOSED'))}"
    line = f"admin pays {dice.symbol} {amount} key={dice.next_number()}"
    yield from [line] * dice.choice((1, 1, 2))
    yield f"admin phase {dice.symbol} {dice.choice(('CONTINUOUS', 'OPENING_AUCTION'))}"


def dividend_in_an_auction(dice):
    """The halted book can be crossed, and have orders that wait for the auction."""
    yield f"admin phase {dice.symbol} OPENING_AUCTION"
    for side, ticks, time in (("buy", 2, "at_the_open"), ("buy", 1, ""), ("sell", -1, "")):
        order = f"{side} {dice.quantity()} {dice.symbol} @ {dice.price(ticks)}"
        yield from order_lines.enter(dice, dice.person(), order, time)
    yield from dividend(dice)


def delisting(dice):
    """The instrument is listed again, and gets new holders, so that the sequence can go on."""
    symbol, price = dice.symbol, dice.choice(("0", "9.999999", "12.50"))
    yield f"admin phase {symbol} {dice.choice(('HALTED', 'CLOSED'))}"
    yield f"admin delists {symbol} {price} key={dice.next_number()}"
    yield from order_lines.new_order(dice)
    if dice.chance(0.4):
        yield from new_day(dice)
    yield f"admin relists {symbol}"
    for who in world.FIRMS:
        yield f"admin deposit {who} {symbol} 10000"
    yield f"admin phase {symbol} CONTINUOUS"


def new_day(dice):
    date = dice.truth.stage.directory.trading_date
    yield "admin ends day"
    if dice.chance(0.2):
        yield f"admin splits {dice.symbol} {dice.choice(('2:1', '1:2'))}"
    elif dice.chance(0.3):
        yield f"admin pays {dice.symbol} 0.25 key={dice.next_number()}"
    yield f"admin starts day {date + 1}"
    dice.soon("admin phase all CONTINUOUS")


def ticks_and_lots(dice):
    view = dice.instrument
    if dice.chance(0.3):
        yield f"admin ticks 1 for {dice.symbol}"
        return
    tick = dice.money(dice.choice((view.tick_size, 100, 500)))
    collar = dice.choice(("", " collar=1000", " market_collar=20"))
    yield (
        f"admin instrument {dice.symbol} lot={dice.choice((1, 10, 100))} tick={tick}"
        f" reference={dice.money(view.reference_price)}{collar}"
    )


def scales(dice):
    digits = 1 - dice.instrument.quantity_scale
    yield f"admin phase {dice.symbol} HALTED"
    yield f"admin mass cancels symbol={dice.symbol}"
    yield f"admin scales {dice.symbol} price={4 - digits} quantity={digits}"
    yield f"admin phase {dice.symbol} CONTINUOUS"


def last_price(dice):
    yield f"admin last price {dice.symbol} {dice.price(dice.randint(-6, 6))}"


def fees(dice):
    yield f"admin fees {dice.choice((0, 1, 1))} for {dice.person()}"


def posting(dice):
    one, other = dice.sample(("alice", "bob", "carol"), 2)
    what = dice.choice(("cash 100.00", f"{dice.symbol} {dice.quantity()}"))
    yield dice.choice((f"admin deposit {one} {what}", f"admin transfer {one} {other} {what}"))


def kill_switch(dice):
    who = dice.person()
    scope = dice.choice(("venue", f"account {who}", f"session {who}", f"instrument {dice.symbol}"))
    yield f"admin kills {scope}"
    dice.soon(f"admin revives {scope}")


def restriction(dice):
    target = f"{dice.symbol} {dice.person()}"
    bits = dice.choice(("no_buy", "no_sell", "no_short", "close_only"))
    yield f"admin restricts {target} bits={bits} cancel={dice.choice((0, 1))}"
    dice.soon(f"admin restricts {target} bits=none")


def limits(dice):
    who = dice.person()
    yield f"admin risk {who} max_qty={dice.quantity()} cancel=1"
    dice.soon(f"admin limits {who} short=10000")


def day_limits(dice):
    """A limit that a few fills reach. The trip is cleared after a few steps."""
    who = dice.person()
    limit = dice.choice(("fills=1", "fills=2", "value=50.00", "loss=0.01"))
    yield f"admin day limits {who} {limit}"
    yield from order_lines.gap(dice)
    yield from order_lines.enter(dice, who, f"buy {dice.quantity()} {dice.symbol} @ market", "ioc")
    dice.soon(f"admin day limits {who} default=loss,value,fills")
    dice.soon(f"admin revives account {who}")


def trip_with_stop(dice):
    """A trip reduces a stop order that is larger than the position which it covers."""
    who, lot = dice.person(), dice.instrument.lot_size
    other = "alice" if who == "bob" else "bob"
    held = dice.truth.accounts[world.account_id(who)].positions
    qty = sum(one.qty for one in held if one.instrument_id == dice.instrument.instrument_id)
    side, ticks = ("short", -8) if qty > 0 else ("buy", 8)
    yield from order_lines.enter(
        dice, who, f"{side} {abs(qty) + 5 * lot} {dice.symbol} @ market",
        f"stop={dice.price(ticks)}",
    )  # fmt: skip
    yield f"admin day limits {who} fills=1"
    for name, side in ((other, "buy"), (who, "short")):
        yield from order_lines.enter(dice, name, f"{side} {lot} {dice.symbol} @ {dice.price(0)}")
    dice.soon(f"admin day limits {who} default=loss,value,fills")
    dice.soon(f"admin revives account {who}")


def self_trade(dice):
    yield f"admin self-trade {dice.person()} self={dice.choice(('newest', 'oldest', 'decrement'))}"


def mass_cancel(dice):
    yield f"admin mass cancels account={dice.person()}"


def reference_data(dice):
    """Commands that must not change any order."""
    yield from dice.sample((
        "admin adds currency 2 EUR rate=1.10",
        "admin has bob use the names of 0",
        "admin gives bob credential 1 PASSWORD salt=pepper verifier=hash",
        "admin makes room for 2048 ids",
        "admin forgets names",
    ), 2)  # fmt: skip


def wait(dice):
    yield f"tick {dice.choice((10, 1000))}"


KINDS = {
    auction: 3, halt: 1, bands: 1, bust: 5, split: 4, new_day: 2, ticks_and_lots: 2, scales: 0.3,
    last_price: 2, fees: 2, posting: 2, kill_switch: 0.5, restriction: 0.5, limits: 0.5,
    trip_with_stop: 2, day_limits: 1.5, self_trade: 1, mass_cancel: 0.5, reference_data: 2, wait: 1,
    dividend: 4, dividend_in_an_auction: 0.7, delisting: 0.5,
}  # fmt: skip
