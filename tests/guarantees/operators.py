"""Random commands of the administrator and of a risk officer, as lines of a scenario.

Each public function yields the lines of one move. The values are close to what the traders use, so
that the limits are reached.
"""

from oms.messages.enums import Phase
from oms.messages.rule_versions import RULES_CORPORATE_ACTIONS
from tests.guarantees import traders
from tests.guarantees.dice import MAKER, NAMES, decimal

AUCTIONS = (
    "PRE_OPEN",
    "OPENING_AUCTION",
    "CLOSING_AUCTION",
    "CLOSING_AUCTION",
    "VOLATILITY_AUCTION",
)
LIMITS = {  # The values of each limit ascend.
    ("risk", "max_value"): ("310.00", "500.00", "520.00", "1000.00", "1060.00"),
    ("risk", "exposure"): ("1050.00", "1600.00", "2100.00", "3100.00", "5000.00"),
    ("risk", "max_qty"): (30, 50, 100, 150),
    ("risk", "long"): (100, 150, 200, 400),
    ("risk", "short"): (0, 50, 100, 200),
    ("risk", "orders"): (3, 5, 8, 12),
    ("day limits", "loss"): ("1.00", "10.00", "50.00"),
    ("day limits", "value"): ("400.00", "1500.00", "4000.00"),
    ("day limits", "fills"): (1, 2, 4, 8),
}


def limit(dice):
    command, name = key = dice.choice(list(LIMITS))
    value = dice.choice(LIMITS[key])
    cancel = "cancel=1" if command == "risk" and dice.chance(0.3) else ""
    yield dice.pick(
        f"admin {command} {dice.name()} {name}={value} {cancel}",
        f"admin {command} {dice.name()} {name}={value} {cancel}",
        f"admin {command} accounts {name}={value} {cancel}",
        f"admin {command} {dice.name()} default={name}",
        f"officer {command} alice {name}={value}",
    )


def rate_limit(dice):
    yield f"admin risk {dice.name()} rate={dice.pick(2, 4)}/{dice.pick(0, 1)}/1000000000"


def order_limit(dice):
    name = dice.pick("max_value", "max_value", "exposure", "exposure", "long", "short")
    yield f"admin risk alice {name}={dice.choice(LIMITS['risk', name])}"


def officer(dice):
    """The officer and the default set the same limit, in any order of tightness."""
    command, name = key = dice.choice(list(LIMITS))
    *lower, highest = LIMITS[key]
    yield f"admin {command} accounts {name}={highest}"
    if dice.chance(0.7):
        yield f"admin {command} alice default={name}"
    yield f"officer {command} alice {name}={dice.choice(lower)}"
    for _ in range(dice.pick(1, 2)):
        yield f"admin {command} accounts {name}={dice.choice(LIMITS[key])}"


def trip(dice):
    account_id = dice.trader()
    name = NAMES[account_id]
    if dice.record.accounts[account_id].is_tripped:
        yield from dice.pick(traders.closing_order, bust, traders.trigger, traders.fill)(dice)
        return
    yield f"admin day limits {name} fills=1"
    side = "buy" if dice.record.accounts[account_id].position >= 0 else "short"
    yield f"{name} {side} {dice.pick(10, 50)} AAPL @ market #{dice.number()}"


def squeeze(dice):
    """Several orders protect a position, which then becomes close-only and shrinks."""
    for _ in range(dice.pick(0, 2, 3)):
        yield from dice.pick(traders.pair, traders.pair, traders.closing_order)(dice)
    yield from dice.pick(trip, trip, restrict)(dice)
    yield from traders.closing_order(dice)
    yield from dice.pick(bust, bust, posting, traders.fill)(dice)
    for _ in range(2):
        yield from dice.pick(traders.trigger, traders.fill)(dice)


def restrict(dice):
    bits = dice.pick(*["close_only"] * 4, "no_buy", "no_sell", "no_short", "no_short,close_only")
    whom = dice.name() if dice.chance(0.85) else ""
    yield f"admin restricts AAPL {whom} bits={bits} cancel={dice.pick(0, 0, 1)}"
    if not whom or dice.chance(0.4):
        yield from _meanwhile(dice)
        yield f"admin restricts AAPL {whom} bits=none"


def kill(dice):
    name = dice.name()
    scope = dice.pick(
        f"account {name}", f"account {name}", f"session {name}", "instrument AAPL", "venue", ""
    )
    yield f"admin kills {scope}" if scope else f"{name} disables entry #{dice.number()}"
    yield from _meanwhile(dice)
    yield f"admin revives {scope}" if scope else f"{name} enables entry #{dice.number()}"


def mass_cancel(dice):
    yield f"admin mass cancels account={dice.name()} {dice.pick('', 'side=buy', 'side=sell')}"


def bands(dice):
    static, dynamic = dice.pick(
        (0, 200), (0, 200), (0, 100), (500, 0), (300, 200), (900, 400), (0, 0)
    )
    yield f"admin bands AAPL static={static} dynamic={dynamic} for={dice.pick(0, 1, 2, 4)}"


def auction(dice):
    """An auction, which a halt or another auction may interrupt."""
    phase = dice.choice(AUCTIONS)
    duration = 0 if phase == "PRE_OPEN" else dice.pick(0, 0, 4)
    yield f"admin phase AAPL {phase} for={duration}"
    for _ in range(dice.pick(1, 2, 3)):
        yield from dice.pick(traders.auction_order, traders.fill, _meanwhile)(dice)
    if dice.chance(0.4):
        yield f"admin phase AAPL {dice.pick('HALTED', 'HALTED', 'CANCEL_ONLY')}"
    if dice.chance(0.4):
        yield f"admin phase AAPL {dice.pick(phase, 'CLOSED', *AUCTIONS)}"
    if dice.chance(0.1):
        scope = dice.pick("instrument AAPL", "venue")
        yield f"admin kills {scope}"
        yield f"admin phase AAPL {dice.pick('CONTINUOUS', 'CLOSED')}"
        yield f"admin revives {scope}"


def halt(dice):
    yield f"admin phase AAPL {dice.pick('HALTED', 'HALTED', 'CANCEL_ONLY', 'CLOSED')}"
    yield from dice.pick(traders.change, bust, last_price, tick)(dice)


def resume(dice):
    if dice.record.market.phase == Phase.VOLATILITY_AUCTION and dice.chance(0.25):
        yield "admin bands AAPL dynamic=2000 for=2"
    yield "admin phase AAPL CONTINUOUS"


def last_price(dice):
    yield f"admin last price AAPL {decimal(dice.price(dice.pick(-10, -3, 3, 10)))}"


def bust(dice):
    matches = [
        match for (match, _), order in dice.record.fills.items() if order.account_id != MAKER
    ]
    if matches:
        yield f"admin busts {dice.choice(matches[-4:])}"


def split(dice):
    is_cheap = dice.record.market.split_ratio > 1
    ratios = ("1:2", "2:3", "1:3") if is_cheap else ("2:1", "3:2", "2:3")
    yield "admin phase AAPL HALTED"
    yield f"admin splits AAPL {dice.choice(ratios)}"


def dividend(dice):
    if dice.record.rule_version < RULES_CORPORATE_ACTIONS:
        return
    ends_day = dice.chance(0.15)
    yield from _stop_trading(dice)
    if ends_day:
        yield "admin ends day"
    if dice.chance(0.1) and (stop := dice.order(lambda order: order.is_waiting)):
        yield f"admin last price AAPL {decimal(stop.stop_price + dice.record.market.tick)}"
        yield from _pay(dice, "pays", dice.pick(9_900, 9_999))  # It can just reach the stop.
    last = dice.record.market.last
    for _ in range(dice.pick(1, 1, 1, 2)):
        usual, largest = dice.randint(10_000, 10_000 + last * 5), last * 100 - 1
        amounts = (usual, usual, usual // 10_000 * 10_000, dice.pick(1, 5_001, 9_999, 10_000))
        extremes = (0, largest, largest + 1, dice.randint(last * 85, largest))
        yield from _pay(dice, "pays", dice.choice(extremes if dice.chance(0.2) else amounts))
    if dice.record.market.last < last // 2:  # The other moves need a price of many ticks.
        yield f"admin last price AAPL {decimal(last)}"
    if ends_day:
        yield from new_day(dice)


def delisting(dice):
    """The instrument is delisted, everyone tries to use it, and it is listed again."""
    if dice.record.rule_version < RULES_CORPORATE_ACTIONS:
        return
    yield from _stop_trading(dice)
    yield from _pay(dice, "delists", dice.pick(0, dice.randint(1, 20_000_000)))
    for _ in range(dice.pick(1, 2, 3)):
        yield from dice.pick(resume, _open_all, new_day, split, posting, bust, _pay_again)(dice)
        yield from traders.single(dice)
    yield "admin relists AAPL"
    yield "admin deposit carol AAPL 10000"


def _stop_trading(dice):
    """Often after an auction, whose price may have reached a stop, or in the middle of one."""
    if dice.chance(0.5):
        yield f"admin phase AAPL {dice.choice(AUCTIONS)}"
        yield from dice.pick(traders.trigger, traders.trigger, traders.auction_order)(dice)
    if dice.chance(0.15):
        yield from new_day(dice)
    if dice.chance(0.95):
        yield f"admin phase AAPL {dice.pick('HALTED', 'CANCEL_ONLY', 'CLOSED', 'CLOSED')}"


def _pay(dice, verb, amount):
    key = dice.pick(0, *dice.record.keys) if dice.chance(0.1) else dice.number()
    line = f"admin {verb} AAPL {amount / 10**6:.6f} key={key}"
    yield line
    if dice.chance(0.2):
        yield dice.pick("tick", "admin phase AAPL CONTINUOUS", "admin forgets names and keys")
        yield line
    if dice.chance(0.15):
        yield from bust(dice)


def _pay_again(dice):
    yield from _pay(dice, dice.pick("pays", "delists"), 250_000)


def _open_all(_dice):
    yield "admin phase all CONTINUOUS"


def new_day(dice):
    dice.date += 1
    yield "admin ends day"
    yield "tick"
    yield f"admin starts day {dice.date}"


def posting(dice):
    yield dice.pick(
        f"admin deposit {dice.name()} AAPL {dice.pick(-50, -10, 15, 100)}",
        f"admin transfer {dice.pick('alice bob', 'bob alice')} AAPL {dice.qty()}",
        f"admin deposit {dice.name()} cash {dice.pick('-500.00', '-100.00', '500.00')}",
    )


def collateral(dice):
    yield dice.pick(
        f"admin risk {dice.pick('alice', 'bob', 'accounts')} short_collateral={dice.pick(0, 1, 1)}",
        f"admin risk {dice.name()} default=short_collateral",
        f"officer risk alice short_collateral={dice.pick(0, 1)}",
    )


def self_trade(dice):
    mode, group = dice.choice(traders.SELF_TRADE_MODES), dice.pick(0, 1)
    for name in ("alice", "bob"):
        yield f"admin self-trade {name} self={mode} group={group}"


def fees(dice):
    yield f"admin fees 1 to=carol maker={dice.pick(-2000, 10000)} taker={dice.pick(3000, 100000)}"
    yield f"admin fees 1 for {dice.name()}"


def loss_from_close(dice):
    if dice.record.rule_version >= RULES_CORPORATE_ACTIONS:
        yield f"admin day limits alice from_close=1 loss={dice.pick('10.00', '5000.00')}"


def duplicate_window(dice):
    yield f"admin risk alice duplicates={dice.pick(2, 10, 1000)}"


def tick(_dice):
    yield "tick"


def _meanwhile(dice):
    yield from dice.pick(traders.trigger, traders.fill, traders.bracket, traders.change)(dice)
