"""Books over thousands of ticks, whose market moves: near prices become far ones, and come back.

The generator's venues are narrow: there everything is near in the engine that trades, and far
prices are left to its debug build (oms/_core/books/levels.pxd).
"""

import random
from typing import Final

import pytest

from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.enums import OUCH_POLICY, OrdType, Phase, Side, TimeInForce
from tests.properties.compare import engine_factory
from tests.properties.comparison import Comparison
from tests.properties.steps import Planned, Step
from tests.scenarios import world
from tests.support.seeds import seed_of_this_run

ADMIN, ALICE, BOB = 1, 2, 3
TICK: Final = 100
ENTRIES: Final = 150
FREE: Final = (0, 0, world.NOT_AFTER_NS)  # numbered when packed
HALF_A_TICK: Final = ac.SetTicks(ADMIN, *FREE, 0, 1, TICK // 2)


class Market:
    """Random orders around a price that wanders, and cancels of some of them."""

    def __init__(self, rng: random.Random) -> None:
        self.middle = 5_000  # ticks
        self.is_call = False
        self.tick = TICK
        self._rng = rng
        self._refs = {ALICE: 0, BOB: 0}

    def wander(self) -> None:
        """Mostly a little, sometimes further than what is near reaches."""
        reach = self._rng.choice((3, 3, 3, 40, 400))
        self.middle = min(max(self.middle + self._rng.randint(-reach, reach), 1_000), 20_000)

    def command(self) -> c.Command:
        """An order that rests near or far, a deep sweep, or a cancel."""
        rng = self._rng
        session = rng.choice((ALICE, BOB))
        self._refs[session] += 1
        ref = self._refs[session]
        if rng.random() < 0.35:
            return c.CancelOrder(session, *FREE, OUCH_POLICY, rng.randint(max(ref - 80, 1), ref), 0)
        side = rng.choice((Side.BUY, Side.SELL))
        away = rng.choice((5, 20, 20, 200, 900))
        distance = rng.randint(-away if self.is_call else 1, away)
        time_in_force, qty = TimeInForce.DAY, rng.choice((1, 1, 2, 5))
        if not self.is_call and rng.random() < 0.03:
            time_in_force, distance, qty = TimeInForce.IOC, -900, rng.randint(1, 200)
        price = (self.middle + (-distance if side == Side.BUY else distance)) * TICK
        price -= rng.choice((0, self.tick % TICK))
        return _order(session, ref, side, qty, price, time_in_force)


def _order(
    session: int, ref: int, side: Side, qty: int, price: int, time_in_force: TimeInForce
) -> c.Command:
    return c.NewOrder(
        session, *FREE, OUCH_POLICY, ref, session - 1, 1, side, OrdType.LIMIT, time_in_force,
        qty, price, b"", b"", ord("Y"), ord("A"), ord("N"), ord("N"),
    )  # fmt: skip


def _opened(comparison: Comparison) -> None:
    setup = world.Setup()
    setup.instruments["AAPL"].reference = "50.00"
    for account in setup.accounts.values():
        account.AAPL, account.cash = 500_000, "1000000000.00"
    for entry in world.opening_entries(setup):
        comparison.apply(Step(0, raw=entry))


@pytest.mark.property
@pytest.mark.parametrize("number", range(6))
def test_what_is_near_moves_with_the_market(number: int) -> None:
    """Event by event as the oracle, in trading and in calls, and on from a snapshot."""
    seed = f"{seed_of_this_run()}.{number}"
    print(f"seed {seed}")
    rng = random.Random(seed)
    market = Market(rng)
    comparison = Comparison(engine_factory(), restore_every=40, state_every=10)
    _opened(comparison)
    for entry in range(ENTRIES):
        commands = [market.command() for _ in range(20)]
        if entry % 50 == 30:
            market.is_call = True
            commands.append(ac.SetPhase(ADMIN, *FREE, 1, Phase.VOLATILITY_AUCTION))
        if entry % 50 == 49:
            market.is_call = False
            commands.append(ac.SetPhase(ADMIN, *FREE, 1, Phase.CONTINUOUS))
        if number == 0 and entry == 120:  # from here on prices lie between those that rest
            market.tick = TICK // 2
            commands.append(HALF_A_TICK)
        market.wander()
        comparison.apply(Step(world.START_NS, tuple(Planned(command) for command in commands)))
    assert comparison.mix["TRADE"] > 50
    assert comparison.mix["AUCTION_TRADE"] == 3
    assert comparison.mix["ORDER_ACCEPTED"] > ENTRIES * 10


@pytest.mark.property
def test_a_price_that_comes_near_keeps_its_queue() -> None:
    """An order at each of many prices; the best go, so that far ones come near, wherever the near
    ones begin now. An order that joins a price then stands behind those that were there.
    """
    comparison = Comparison(engine_factory(), restore_every=0, state_every=1)
    _opened(comparison)
    day, prices = TimeInForce.DAY, [tick * TICK for tick in range(5_000, 4_300, -1)]
    joined = prices[400:]
    steps: list[list[c.Command]] = [
        [_order(ALICE, n, Side.BUY, 1, price, day) for n, price in enumerate(prices, 1)],
        [c.CancelOrder(ALICE, *FREE, OUCH_POLICY, n, 0) for n in range(1, 401)],
        [_order(BOB, n, Side.BUY, 1, price, day) for n, price in enumerate(joined, 1)],
        [_order(ALICE, 701, Side.SELL, 2 * len(joined), TICK, TimeInForce.IOC)],
    ]
    for commands in steps:
        comparison.apply(Step(world.START_NS, tuple(Planned(command) for command in commands)))
    assert comparison.mix["TRADE"] == 2 * len(joined)
