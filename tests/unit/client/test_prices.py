"""Prices on their way out: what was typed, or a ValueError; never a market order by accident."""

import random

import pytest

from oms.client.orders import Order
from oms.client.prices import price_units
from oms.client.terms import Terms
from oms.messages.enums import Side
from oms.wire import ouch_messages as m
from tests.support.seeds import seed_of_this_run
from tests.unit.client.session_rig import Rig

MARKERS = (
    "200000", "200000.00", "2e5", "214748.3647", 2_000_000_000, 0x7FFF_FFFF, (1 << 64) - 1,
)  # fmt: skip


@pytest.fixture
def rig() -> Rig:
    """A session that is live, with an order that rests."""
    rig = Rig()
    rig.connect()
    rig.session.enter("ALDER", "BUY", 100, "5.10")
    rig.exchange()
    return rig


@pytest.mark.parametrize("price", MARKERS)
def test_only_none_makes_a_market_order(rig: Rig, price: int | str) -> None:
    """OUCH has three prices that mean "at any price": asking for one by text or number is refused
    here, before a share is sold too cheaply. Nothing is sent, and no number is used up.
    """
    (resting,) = rig.session.open_orders()
    session = rig.session
    session.drafts.scales.strict_prices = False
    for ask in (
        lambda: session.enter("ALDER", "SELL", 10, price),
        lambda: session.replace(resting, 10, price, now_ns=0),
        lambda: session.enter("ALDER", "SELL", 10, None, terms=Terms(stop_price=price)),
        lambda: session.enter("ALDER", "SELL", 10, None, terms=Terms(trail=price)),
        lambda: session.enter("ALDER", "SELL", 10, price, terms=Terms(peg="primary")),
        lambda: session.enter("ALDER", "SELL", 10, 1, terms=Terms(peg="primary", peg_offset=price)),
    ):
        with pytest.raises(ValueError, match=r"market order.*below 200,000\.0000"):
            ask()
    assert session.take(0) == b""
    market = session.enter("ALDER", "SELL", 10, None)
    assert (market.urn, market.price) == (resting.urn + 1, m.PRICE_MARKET)


def test_every_other_price_goes_out_as_it_was_typed() -> None:
    """To the last one below the bound."""
    seed = int(seed_of_this_run())
    draw = random.Random(seed)
    for units in (1, 1_999_999_999, *(draw.randrange(1, 2_000_000_000) for _ in range(500))):
        text = f"{units // 10_000}.{units % 10_000:04}"
        assert price_units(text) == units, f"seed {seed}: {text}"


def test_a_scale_moves_the_bound() -> None:
    """Where quantities have two decimals, prices have two left."""
    assert price_units("650000.00", 2) == 65_000_000
    with pytest.raises(ValueError, match=r"below 20,000,000\.00"):
        price_units("20000000.00", 2)


def test_a_float_is_what_was_typed_or_refused() -> None:
    """25.1 is no binary fraction, and nobody means the one beside it."""
    assert price_units(25.1) == 251_000  # type: ignore[arg-type]
    with pytest.raises(ValueError, match=r"not a multiple of 0\.0001"):
        price_units(0.1 + 0.2)  # type: ignore[arg-type]


def test_a_market_order_says_so() -> None:
    """Not the number that stands for it."""
    order = Order(3)
    order.symbol, order.side, order.order_qty, order.price = "ALDER", Side.BUY, 10, m.PRICE_MARKET
    assert repr(order) == "Order(urn=3, BUY 10 ALDER @ market, PENDING, cum=0, leaves=0)"
