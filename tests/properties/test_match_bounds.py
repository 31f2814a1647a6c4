"""An order that trades with more others than one entry may match."""

import functools
from random import Random
from typing import Final

import pytest

from oms.bounds import MATCHES_MAX
from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.enums import (
    OUCH_POLICY,
    EventKind,
    KillScope,
    OrdType,
    Phase,
    Policy,
    SelfTrade,
    Side,
    TimeInForce,
)
from oms.messages.event_records import Event
from oms.messages.reasons import CancelReason
from tests.properties.signing_venue import SigningVenue, assert_same_state
from tests.properties.test_bounds import ALICE, MODULES, Venue
from tests.properties.test_mass_cancel_bounds import BOB, _order

CAROL: Final = 4
COUNT: Final = MATCHES_MAX + 300  # offers of one share, from 10.00 on
PRICE: Final = 100_000
HIGH: Final = 101_000  # above all offers
RESTATED: Final = EventKind.ORDER_RESTATED
CANCELED: Final = EventKind.ORDER_CANCELED
SEEDS = range(6)


class DeepVenue(SigningVenue):
    """More offers than one entry may match; a command's number names the order, too."""

    def __init__(self, module: str) -> None:
        super().__init__(module, orders_max=COUNT + 100)
        self.seq[BOB] = COUNT
        self.index, self.now_ns, snapshot = _filled(module)
        self.engine.restore(snapshot)

    def order(
        self, session_id: int, side: int, qty: int, price: int, ord_type: int = OrdType.LIMIT,
        tif: int = TimeInForce.GTC, display: str = "Y", **more: int,
    ) -> c.NewOrder:  # fmt: skip
        """An order of AAPL."""
        sign = self.sign(session_id)
        return c.NewOrder(
            *sign, OUCH_POLICY, sign[2], session_id - 1, 1, side, ord_type, tif, qty, price, b"",
            b"", ord(display), ord("A"), ord("N"), ord("N"), **more,
        )  # fmt: skip

    def cancel(self, session_id: int, ref: int, qty: int = 0) -> c.CancelOrder:
        """What is left of one, or down to a quantity."""
        return c.CancelOrder(*self.sign(session_id), OUCH_POLICY, ref, qty)

    def replace(self, session_id: int, ref: int, qty: int, price: int) -> c.ReplaceOrder:
        """Of one that may be on its way."""
        sign = self.sign(session_id)
        return c.ReplaceOrder(
            *sign, Policy.KEEPS_PRIORITY_ON_REDUCE, ref, sign[2], TimeInForce.GTC, qty, price, b"",
            ord("Y"), ord("N"),
        )  # fmt: skip


@functools.cache
def _filled(module: str) -> tuple[int, int, bytes]:
    """Bob's offers. Shape: entries so far, the time of the last one, the engine's state."""
    venue = Venue(module, orders_max=COUNT + 100)
    for first in range(1, COUNT + 1, 1000):
        refs = range(first, min(first + 1000, COUNT + 1))
        venue.apply([_order(BOB, ref, Side.SELL, PRICE + 100 * (ref % 9)) for ref in refs])
    return venue.index, venue.now_ns, venue.engine.snapshot()


def _trades(events: list[Event]) -> int:
    return sum(event.kind == EventKind.TRADE for event in events)


def _kinds(events: list[Event], session_id: int) -> list[int]:
    """The kinds of a session's events, without executions."""
    return [
        event.kind
        for event in events
        if event.session_id == session_id and event.kind != EventKind.ORDER_EXECUTED
    ]


@pytest.mark.property
@pytest.mark.parametrize("module", MODULES)
def test_an_order_for_very_many_makes_way(module: str) -> None:
    """It goes on by itself, takes what it can reach, and rests with what is left."""
    venue = DeepVenue(module)
    events = venue.do(venue.order(ALICE, Side.BUY, COUNT + 5, HIGH))
    is_pending = [venue.engine.is_work_pending]
    assert _trades(events) == MATCHES_MAX
    assert (events[-1].kind, venue.engine.open_orders) == (EventKind.BOOK_TOP, 301)
    shown = [(e.qty, e.leaves_qty) for e in (events[-2], *venue.do()) if e.kind == RESTATED]
    assert shown == [(0, 305), (5, 5)]
    assert [*is_pending, venue.engine.is_work_pending] == [True, False]
    [left] = venue.engine.session_orders(ALICE)
    assert (left.leaves_qty, left.cum_qty, left.price, left.stop_price) == (5, COUNT, HIGH, 0)


@pytest.mark.property
@pytest.mark.parametrize("module", MODULES)
def test_others_are_not_kept_waiting(module: str) -> None:
    """Orders that rest do so at once, others trade behind the first in the next entry."""
    venue = DeepVenue(module)
    events = venue.do(
        venue.order(ALICE, Side.BUY, COUNT, HIGH),
        venue.order(CAROL, Side.BUY, 2, 99_000),
        venue.order(CAROL, Side.BUY, 2, HIGH),
        venue.replace(ALICE, 1, 9, HIGH),  # it is not there to be changed, but may be canceled
        venue.cancel(ALICE, 1, COUNT - 10),
    )
    kinds = EventKind
    assert _kinds(events, CAROL) == [kinds.ORDER_ACCEPTED, kinds.ORDER_ACCEPTED, RESTATED]
    assert _kinds(events, ALICE) == [
        kinds.ORDER_ACCEPTED, RESTATED, kinds.CANCEL_REJECTED, CANCELED,
    ]  # fmt: skip
    done = [e.session_id for e in venue.do() if e.kind == kinds.ORDER_EXECUTED]
    assert done == [BOB, ALICE] * 290 + [BOB, CAROL] * 2


@pytest.mark.property
@pytest.mark.parametrize("module", MODULES)
@pytest.mark.parametrize(
    ("ord_type", "tif", "reason"),
    [
        (OrdType.LIMIT, TimeInForce.IOC, CancelReason.IOC_REMAINDER),
        (OrdType.MARKET, TimeInForce.DAY, CancelReason.IOC_REMAINDER),
    ],
)
def test_what_may_not_rest_goes_at_the_end(
    module: str, ord_type: int, tif: int, reason: CancelReason
) -> None:
    """Nothing of it is ever in the book."""
    venue = DeepVenue(module)
    events = venue.do(venue.order(ALICE, Side.BUY, COUNT + 5, HIGH, ord_type, tif))
    assert _kinds(events, ALICE) == [EventKind.ORDER_ACCEPTED, RESTATED]
    events = venue.do()
    [gone] = [event for event in events if event.kind == CANCELED]
    assert (gone.qty, gone.reason) == (5, reason)
    assert venue.engine.open_orders == 0


@pytest.mark.property
@pytest.mark.parametrize("module", MODULES)
def test_what_may_not_rest_does_not_outlive_the_day(module: str) -> None:
    """It waits for an entry with matches left, and there is none in a closed market."""
    venue = DeepVenue(module)
    order = venue.order(ALICE, Side.BUY, COUNT + 5, HIGH, tif=TimeInForce.IOC)
    events = venue.do(order, ac.EndDay(*venue.sign()))
    while venue.engine.is_work_pending:
        events += venue.do()
    [gone] = [event for event in events if event.kind == CANCELED]
    assert (gone.qty, gone.reason) == (305, CancelReason.CLOSED)


@pytest.mark.property
@pytest.mark.parametrize("module", MODULES)
def test_own_orders_that_go_are_work_too(module: str) -> None:
    """An order that cancels its owner's whole book, and trades nothing, takes bounded steps too."""
    venue = DeepVenue(module)
    order = venue.order(BOB, Side.BUY, COUNT, HIGH, self_trade=SelfTrade.CANCEL_OLDEST)
    gone = [_kinds(venue.do(*commands), BOB).count(CANCELED) for commands in ((order,), ())]
    assert gone == [MATCHES_MAX, 300]


@pytest.mark.property
@pytest.mark.parametrize("module", MODULES)
def test_all_or_nothing_makes_way_for_nobody(module: str) -> None:
    """What fill or kill promises could not be kept in two parts."""
    venue = DeepVenue(module)
    order = venue.order(ALICE, Side.BUY, COUNT, HIGH, tif=TimeInForce.FOK)
    assert _trades(venue.do(order)) == COUNT


def _command(rng: Random, venue: DeepVenue) -> c.Command:
    """Something that concerns orders on their way, or comes between."""
    roll = rng.random()
    who = rng.choice((ALICE, ALICE, CAROL, BOB))
    ref = rng.randint(max(1, venue.seq[who] - 4), venue.seq[who] + 1)
    price = rng.choice((HIGH, HIGH, PRICE, PRICE + 100, 99_000))
    if roll < 0.45:
        ord_type = rng.choice((OrdType.LIMIT, OrdType.LIMIT, OrdType.MARKET, OrdType.STOP))
        tif = rng.choice((TimeInForce.DAY, TimeInForce.GTC, TimeInForce.IOC, TimeInForce.GTD))
        more = {"expire_ns": venue.now_ns + rng.randint(1, 4)} if tif == TimeInForce.GTD else {}
        if ord_type == OrdType.STOP:
            more |= {"stop_price": PRICE + 200}
        elif rng.random() < 0.2:
            more |= rng.choice(({"min_qty": 3}, {"display_qty": 500}, {"self_trade": 2}))
        qty = rng.choice((1, 5, 400, COUNT - 2_000, COUNT))
        side = Side.SELL if rng.random() < 0.1 else Side.BUY
        display = rng.choice("YYYYN")
        return venue.order(who, side, qty, price, ord_type, tif, display, **more)
    if roll < 0.6:
        return venue.cancel(who, ref, rng.choice((0, 0, 300)))
    if roll < 0.75:
        return venue.replace(who, ref, rng.choice((1, 300, COUNT)), price)
    if roll < 0.85:
        phase = rng.choice((Phase.CONTINUOUS, Phase.CONTINUOUS, Phase.HALTED, Phase.PRE_OPEN))
        return ac.SetPhase(*venue.sign(), 1, phase)
    if roll < 0.87:
        return ac.SetBands(*venue.sign(), 1, 0, rng.choice((0, 150, 250)), 3)
    if roll < 0.9:
        return ac.SetKill(*venue.sign(), KillScope.ACCOUNT, ALICE - 1, rng.randint(0, 1))
    if roll < 0.95:
        mode = rng.choice((0, SelfTrade.CANCEL_OLDEST, SelfTrade.DECREMENT))
        return ac.SetSelfTrade(*venue.sign(), BOB - 1, mode, 0)
    return ac.EndDay(*venue.sign())


@pytest.mark.property
@pytest.mark.parametrize("seed", SEEDS)
def test_engines_agree_while_orders_make_way(seed: int) -> None:
    """Through both, event by event, the core restored from a snapshot between any two entries."""
    rng = Random(seed)
    oracle, core = (DeepVenue(module) for module in MODULES)
    first: list[c.Command] = [oracle.order(ALICE, Side.BUY, COUNT - 50, HIGH)]
    core.seq = oracle.seq  # the oracle's numbers are both's
    for number in range(12):
        commands = first if number == 0 else []
        commands += [_command(rng, oracle) for _ in range(rng.choice((0, 0, 1, 2, 3)))]
        assert oracle.do(*commands) == core.do(*commands)
        core.engine.restore(core.engine.snapshot())
        assert_same_state(oracle, core, step=seed)
    assert oracle.engine.session_orders(ALICE) == core.engine.session_orders(ALICE)
