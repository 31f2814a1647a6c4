"""Dividends and delistings meet orders that have had to wait for a later entry, and merged levels.

Random sequences have too few orders for these cases. Each test runs on both engines.
"""

import pytest

from oms.bounds import MATCHES_MAX, WORK_STEPS_MAX
from oms.messages import admin_commands as ac
from oms.messages.enums import EventKind, OrdType, Phase, Side, TimeInForce
from oms.messages.reasons import CancelReason, RejectReason
from tests.properties.signing_venue import SigningVenue, assert_same_state
from tests.properties.test_bounds import ALICE, MODULES
from tests.properties.test_mass_cancel_bounds import BOB
from tests.properties.test_match_bounds import CAROL, COUNT, HIGH, DeepVenue

pytestmark = pytest.mark.property

AMOUNT, FALL = 250_000, 2_500
WAITING = 3


class SmallVenue(SigningVenue):
    order = DeepVenue.order


def halt(venue):
    return ac.SetPhase(*venue.sign(), 1, Phase.HALTED)


def resume(venue):
    return venue.do(ac.SetPhase(*venue.sign(), 1, Phase.CONTINUOUS))


def act(venue, command):
    """Apply the command, check the engine's structures, and continue from a snapshot."""
    events = venue.do(command(*venue.sign(), 1, AMOUNT, 1))
    if hasattr(venue.engine, "verify"):
        venue.engine.verify()
    venue.engine.restore(venue.engine.snapshot())
    assert venue.engine.totals().is_balanced
    return events


def fills(events, session_id):
    executed = [event for event in events if event.kind == EventKind.ORDER_EXECUTED]
    return [event for event in executed if event.session_id == session_id]


def with_triggered_stops(module):
    """A trade at 9.90 triggers more stops than one entry lets in, and the halt comes first."""
    count = WORK_STEPS_MAX + WAITING
    venue = SmallVenue(module, orders_max=count + 10)
    terms = {"ord_type": OrdType.STOP_LIMIT, "stop_price": 99_000}
    for size in (WORK_STEPS_MAX, WAITING):
        venue.do(*(venue.order(ALICE, Side.SELL, 1, 98_000, **terms) for _ in range(size)))
    venue.do(venue.order(CAROL, Side.BUY, 2 * count, 99_000))
    venue.do(venue.order(BOB, Side.SELL, 1, 99_000), halt(venue))
    assert len(venue.engine.session_orders(ALICE)) == WAITING
    return venue


def with_sliced_order(module):
    venue = DeepVenue(module)
    venue.do(venue.order(ALICE, Side.BUY, COUNT, HIGH), halt(venue))
    assert [order.leaves_qty for order in venue.engine.session_orders(ALICE)] == [300]
    return venue


def test_triggered_stops_still_sell_after_a_dividend():
    venues = [with_triggered_stops(module) for module in MODULES]
    for venue in venues:
        act(venue, ac.PayDividend)
        sold = fills(resume(venue) + venue.do(), ALICE)
        assert [fill.price for fill in sold] == [99_000 - FALL] * WAITING
    assert_same_state(*venues)


def test_the_remainder_of_a_sliced_order_is_lowered():
    venues = [with_sliced_order(module) for module in MODULES]
    for venue in venues:
        act(venue, ac.PayDividend)
        assert fills(resume(venue) + venue.do(), ALICE) == []
        (order,) = venue.engine.session_orders(ALICE)
        assert (order.price, order.leaves_qty) == (HIGH - FALL, COUNT - MATCHES_MAX)
    assert_same_state(*venues)


@pytest.mark.parametrize("make", [with_triggered_stops, with_sliced_order])
def test_a_delisting_cancels_the_orders_that_wait_for_their_turn(make):
    venues = [make(module) for module in MODULES]
    for venue in venues:
        count = venue.engine.open_orders
        events = act(venue, ac.Delist)
        reasons = [event.reason for event in events if event.kind == EventKind.ORDER_CANCELED]
        assert reasons == [CancelReason.DELISTED] * count
        assert (venue.engine.open_orders, venue.engine.is_work_pending) == (0, False)
    assert_same_state(*venues)


@pytest.mark.parametrize("command", [ac.PayDividend, ac.Delist])
def test_one_order_too_many_is_rejected(command):
    venue = DeepVenue(MODULES[-1])
    venue.do(venue.order(ALICE, Side.BUY, COUNT - MATCHES_MAX - 1, HIGH), halt(venue))
    assert act(venue, command)[-1].reason == RejectReason.CAPACITY
    resume(venue)
    venue.do(venue.order(ALICE, Side.BUY, 1, HIGH), halt(venue))
    assert act(venue, command)[-1].kind == EventKind.ADMIN_APPLIED


@pytest.mark.parametrize("module", MODULES)
def test_merged_levels_keep_the_priority_of_their_orders(module):
    """The tick below 9.00 merges 9.01 and 9.02. As in a split, hidden orders go last, by ID."""
    venue = SmallVenue(module)
    rows = (ac.TickRow(0, 500), ac.TickRow(90_000, 100))
    venue.do(ac.SetTicks(*venue.sign(), 1, name=b"T", rows=rows), ac.SetTicks(*venue.sign(), 1, 1))
    bids = [(90_100, "N"), (90_100, "Y"), (90_200, "N"), (90_200, "Y"), (90_200, "Y")]
    for price, display in bids:
        venue.do(venue.order(ALICE, Side.BUY, 1, price, display=display))
    venue.do(halt(venue))
    act(venue, ac.PayDividend)
    resume(venue)
    events = venue.do(venue.order(CAROL, Side.SELL, 5, 87_500, tif=TimeInForce.IOC))
    assert [fill.user_ref_num for fill in fills(events, ALICE)] == [4, 5, 2, 1, 3]
