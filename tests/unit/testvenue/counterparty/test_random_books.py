"""In random books, a fill trades with its order only, and the engine confirms each rejection."""

import random

import pytest

from oms.client import Terms
from oms.counterparty import CounterpartyRejected
from tests.support.counterparty_market import Desk
from tests.support.seeds import seed_of_this_run

SEED = int(seed_of_this_run())
STEPS = 120


def random_terms(draw, side):
    stop_price = f"{50 + draw.randint(1, 4) / (100 if side == 'BUY' else -100):.2f}"
    return draw.choice(
        [
            Terms(), Terms(), Terms(lives_s=80_000), Terms(is_hidden=True, lives_s=80_000),
            Terms(display_qty=draw.randint(1, 4), lives_s=80_000), Terms(display_qty=2),
            Terms(peg=draw.choice(["primary", "market", "midpoint"])),
            Terms(peg="primary", is_peg_shown=True),
            Terms(stop_price=stop_price, is_stop_on_best=draw.random() < 0.5),
        ]
    )  # fmt: skip


def change_the_book(desk, draw):
    client, side = draw.choice([desk.ann, desk.bob]), draw.choice(["BUY", "SELL"])
    sign, terms = 1 if side == "BUY" else -1, random_terms(draw, side)
    ticks = 5 if terms.stop_price or terms.peg else draw.randint(-3, 0)
    price, qty, chance = f"{50 + sign * ticks / 100:.2f}", draw.randint(4, 12), draw.random()
    plain = [one for one in client.open_orders() if one.order_id]
    if chance < 0.02:
        desk.admin.end_day()
        desk.admin.start_day()
        desk.admin.set_phase("all", "CONTINUOUS")
        desk.ann, desk.bob = desk.market.client("ANN"), desk.market.client("BOB")
    elif chance < 0.06:
        desk.admin.set_phase("ACME", "VOLATILITY_AUCTION")
        client.enter("ACME", side, qty, f"{50 + sign / 100:.2f}")
        client.settle()
        desk.admin.set_phase("ACME", "CONTINUOUS")
    elif chance < 0.2 and plain:
        client.cancel(draw.choice(plain), draw.choice([0, 3]))
    else:
        client.enter("ACME", side, qty, price, terms=terms)
    desk.ann.settle()
    desk.bob.settle()


def would_fill_only(desk, target, qty):
    """Whether a plain order in a copy of the market trades only with the target."""
    fork = desk.market.fork()
    before = {one.order_id: one.filled_qty for one in fork.counterparty.open_orders()}
    side, price = ("SELL", "49.00") if target.side == "BUY" else ("BUY", "51.00")
    fork.client("BOB").enter("ACME", side, qty, price, tif="IOC").wait(timeout=1)
    gains = {one: fork.counterparty.order(one).state().filled_qty - before[one] for one in before}
    return {one: gain for one, gain in gains.items() if gain} == {target.order_id: qty}


@pytest.mark.parametrize("seed", range(SEED, SEED + 4))
def test_a_fill_affects_only_its_order(seed):
    print(f"seed {seed}")
    desk, draw, outcomes = Desk(capacity={"orders_max": 1_000}), random.Random(seed), set()
    for _ in range(STEPS):
        change_the_book(desk, draw)
        before = desk.counterparty.open_orders()
        if not before:
            continue
        target = draw.choice(before)
        qty = draw.randint(1, int(target.leaves_qty))
        try:
            fills = desk.counterparty.order(target.order_id).fill(qty)
        except CounterpartyRejected as error:
            outcomes.add(error.cause)
            assert desk.counterparty.open_orders() == before
            is_certain = error.cause == "ORDER_AHEAD" and "may trade first" not in error.why
            if is_certain and draw.random() < 0.2:
                assert not would_fill_only(desk, target, qty)
            continue
        outcomes.add("filled")
        assert sum(one.qty for one in fills) == qty
        matches = {one.match_id for one in fills}
        for other in before:
            now = desk.counterparty.order(other.order_id).state()
            is_party = any(one.match_id in matches for one in now.fills)
            assert is_party == (other is target)
    assert outcomes >= {"filled", "ORDER_AHEAD"}
    assert desk.admin.totals().is_balanced
