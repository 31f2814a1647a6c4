"""Generates a short sequence in which many features meet on a few orders of one instrument.

Each sequence favors a random few of the moves and omits others. With equal weights, the controls
would reject most orders, and a particular combination would rarely occur twice in a row.
"""

from itertools import accumulate

from oms.messages.enums import Phase
from tests.guarantees import operators, traders
from tests.scenarios import world

TRADING = {
    traders.single: 5,
    traders.closing_order: 4,
    traders.pair: 3,
    traders.bracket: 7,
    traders.near_limit: 2,
    traders.cheap_sales: 0.5,
    traders.moved_entry: 0.5,
    traders.repeat: 2,
    traders.change: 3,
    traders.quote: 2,
    traders.jump: 1,
    traders.trigger: 2,
    traders.fill: 4,
    operators.tick: 1,
}
DISTURBANCES = {
    traders.leave: 0.3,
    operators.limit: 1,
    operators.order_limit: 0.5,
    operators.rate_limit: 0.2,
    operators.officer: 0.3,
    operators.trip: 1,
    operators.squeeze: 1,
    operators.restrict: 1,
    operators.kill: 0.7,
    operators.mass_cancel: 0.2,
    operators.bands: 0.5,
    operators.auction: 1.5,
    operators.halt: 0.5,
    operators.last_price: 0.3,
    operators.bust: 1.5,
    operators.split: 0.7,
    operators.dividend: 1.2,
    operators.delisting: 0.3,
    operators.new_day: 0.6,
    operators.posting: 0.7,
    operators.self_trade: 0.2,
    operators.fees: 0.2,
}
SETTINGS = (
    operators.bands,
    operators.order_limit,
    operators.order_limit,
    operators.officer,
    operators.self_trade,
    operators.fees,
    operators.duplicate_window,
    operators.loss_from_close,
)
SHUT = (Phase.HALTED, Phase.CANCEL_ONLY, Phase.CLOSED)
TIGHT_CASH = ("1060.00", "2100.00")


def draw_setup(dice, rules):
    setup = world.Setup()
    setup.venue = world.VenueSetup(
        rule_version=rules,
        orders_max=256,
        trades_max=256,
        client_order_ids_max=512,
        stops_max=128,
        trailing_stops_max=64,
        pegs_max=64,
    )
    setup.instruments["AAPL"] = world.InstrumentSetup(
        lot=dice.pick(1, 1, 10),
        collar=dice.pick(0, 0, 300, 1000),
        market_collar=dice.pick(200, 500, 500),
    )
    for name in ("alice", "bob"):
        setup.accounts[name] = world.AccountSetup(AAPL=dice.pick(0, 50, 100, 200), short=1_000_000)
        if dice.chance(0.25):
            setup.accounts[name].cash = dice.choice(TIGHT_CASH)
        if dice.sells_short:
            setup.accounts[name].cash = dice.pick(*TIGHT_CASH, "4000.00")
            setup.accounts[name].AAPL = dice.pick(0, 0, 50)
    setup.sessions["alice"].cancel_on_disconnect = dice.pick(0, 1)
    return setup


def draw_lines(dice):
    """Yield lines without end. The caller applies each line before it takes the next one."""
    weights = {move: weight * dice.pick(0.5, 1, 2) for move, weight in TRADING.items()}
    weights |= {move: weight * dice.pick(0, 0, 1, 4) for move, weight in DISTURBANCES.items()}
    if dice.sells_short:
        weights |= {operators.collateral: 0.3, operators.posting: 1.5}
        yield "admin risk accounts short_collateral=1"
    moves, bounds = list(weights), list(accumulate(weights.values()))
    yield "admin risk accounts max_qty=1000000 max_value=1000000.00 long=1000000 short=1000000"
    yield "admin risk carol orders=0 exposure=0"
    yield "admin day limits carol loss=0 value=0 fills=0"
    for setting in SETTINGS:
        if dice.chance(0.3):
            yield from setting(dice)
    yield from traders.quote(dice)
    while True:
        phase = dice.record.market.phase
        if phase != Phase.CONTINUOUS and dice.chance(0.85 if phase in SHUT else 0.4):
            yield from operators.resume(dice)
        else:
            yield from dice.choices(moves, cum_weights=bounds)[0](dice)
