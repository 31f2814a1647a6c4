"""Uncrosses auction calls: collected orders trade with each other at one price.

Called by the phases, and by the engine at the start of each entry, after each command that queues
such work, and at the end of each entry. Promises: at most WORK_STEPS_MAX steps in one entry, the
rest in the next ones; until an instrument is done it stays in its phase.

An uncross: the first order of the best bid and the first of the best ask trade at the price, a step
each, as long as both reach it. If prices still overlap, because orders were canceled meanwhile, it
starts again with another price. Then the orders that were only for this call are canceled, the
oldest first, and the instrument changes to its next phase.

If the price was kept within the band, overlapping orders stay for a further volatility auction.
Before rule version 10 they are canceled. Moving their limits to the edge of the band instead would
leave a stop-loss behind when the band moves on.
"""

from oms.messages.enums import EventFlag, EventKind, Liquidity, Phase, Side
from oms.messages.reasons import CancelReason
from oms.reference.budget import Budget
from oms.reference.checks import bands, fees, phases
from oms.reference.events.order_events import Events
from oms.reference.instrument import Instrument
from oms.reference.order import Order
from oms.reference.state import ledger
from oms.reference.state.state import Venue
from oms.reference.trading import (
    bust,
    links,
    matcher,
    phase_change,
    release,
    removal,
    revaluation,
    self_trade,
)
from oms.reference.trading.call_price import CallPrice, find
from oms.reference.trading.phase_change import Stage

_LIQUIDITY = {
    Phase.PRE_OPEN: Liquidity.OPENING,
    Phase.OPENING_AUCTION: Liquidity.OPENING,
    Phase.CLOSING_AUCTION: Liquidity.CLOSING,
}


def run(venue: Venue, events: Events, budget: Budget) -> None:
    """Uncross the queued instruments as far as this entry's steps go."""
    while venue.uncrossing and budget.fills:
        instrument = venue.instruments[venue.uncrossing[0] - 1]
        call = instrument.call
        if call.stage == Stage.QUEUED and phase_change.is_held(venue, instrument):
            budget.fills -= 1
            _abandon(venue, events, instrument)
            continue
        if call.stage == Stage.QUEUED and phases.is_call_unprepared(venue, instrument):
            budget.fills -= 1
            release.prepare_call(venue, events, instrument)
            links.settle(venue, events)
            continue
        if call.stage == Stage.QUEUED:
            budget.fills -= 1
            if revaluation.cancel_undervalued_sale(venue, events, instrument):
                budget.fills = 0  # An entry walks this book only once.
                return
            book = venue.book(instrument.instrument_id)
            call.price = find(book, instrument, venue.numbers.rule_version).price
            call.clamp = bands.clamp(venue, instrument, call.price)
            if call.clamp and phase_change.may_delay(venue, instrument):
                phase_change.delay(venue, events, instrument)
                continue
            if call.clamp:
                limits = bands.band(instrument)
                call.price = limits.high if call.clamp == bands.Clamp.HIGH else limits.low
            call.stage = Stage.TRADING
        if call.stage == Stage.TRADING:
            _trade(venue, events, instrument, budget)
            links.settle(venue, events)
        if call.stage == Stage.CUTTING:
            _cut(venue, events, instrument, budget)
        if call.stage == Stage.CLEARING:
            _clear(venue, events, instrument, budget)


def _abandon(venue: Venue, events: Events, instrument: Instrument) -> None:
    """End an uncross that was still queued when a kill switch was turned on."""
    call = instrument.call
    phase = Phase.CLOSED if call.next_phase == Phase.CLOSED else Phase.HALTED
    venue.uncrossing.pop(0)
    call.stage = call.next_phase = 0
    phase_change.change(venue, events, instrument, phase)


def _trade(venue: Venue, events: Events, instrument: Instrument, budget: Budget) -> None:
    """Trade best price first, oldest first, all of it at one price."""
    book, call = venue.book(instrument.instrument_id), instrument.call
    while call.price:
        buy, sell = book.first(Side.BUY), book.first(Side.SELL)
        if buy is None or sell is None or not sell.price <= call.price <= buy.price:
            break
        if budget.fills == 0:
            return
        budget.fills -= 1
        if not any(removal.cut_to_position(venue, events, order) for order in (buy, sell)):
            _fill(venue, events, instrument, buy, sell)
    if call.volume:
        call.band_reference = call.price
        events.auction(
            EventKind.AUCTION_TRADE, instrument, price=call.price, volume=call.volume,
            match_id=venue.numbers.take_match_id(),
        )  # fmt: skip
    call.price = call.volume = 0
    # Orders canceled meanwhile can leave others overlapping: then the uncross starts again.
    call.stage = Stage.QUEUED if phase_change.is_crossed(book) else Stage.CLEARING
    if call.clamp:
        call.stage = Stage.CUTTING


def _cut(venue: Venue, events: Events, instrument: Instrument, budget: Budget) -> None:
    """Before rule version 10, cancel the orders that would still trade outside the band."""
    book, call = venue.book(instrument.instrument_id), instrument.call
    pressing = Side.BUY if call.clamp == bands.Clamp.HIGH else Side.SELL
    while phase_change.is_crossed(book) and not venue.has_rules_10:
        if budget.fills == 0:
            return
        budget.fills -= 1
        order = book.first(pressing)
        assert order is not None, "a crossed book has both sides"
        matcher.take_away(venue, events, order, CancelReason.HALTED, EventFlag(0))
    call.clamp = 0
    call.stage = Stage.CLEARING


def _fill(venue: Venue, events: Events, instrument: Instrument, buy: Order, sell: Order) -> None:
    """Trade two resting orders with each other; the buy's event comes first."""
    call = instrument.call
    qty, match_id = min(buy.shown(), sell.shown()), venue.numbers.take_match_id()
    is_own = self_trade.is_same_owner(venue, buy, sell)
    stops = venue.stops_of(instrument.instrument_id)
    stops.note_print(call.price, instrument.reference())
    if venue.has_rules_10 and not call.volume:
        call.first_match_id, call.standing = match_id, 0
    call.standing += call.first_match_id != 0
    call.volume += qty
    sides: list[bust.Booked] = []
    for order in (buy, sell):
        ledger.release(venue, order, qty)
        position = ledger.settle(venue, order, price=call.price, qty=qty)
        order.trade(qty=qty, price=call.price, match_id=match_id)
        fee = fees.charge(venue, order, is_maker=False, amount=call.price * qty)
        ledger.hold_fees(venue, order, order.leaves)
        sides.append((order, fee, position))
        events.executed(
            order, qty=qty, price=call.price, match_id=match_id, record=None, fee=fee,
            liquidity=_LIQUIDITY.get(Phase(instrument.phase), Liquidity.HALT),
            flags=EventFlag.SELF_TRADED if is_own else 0,
        )  # fmt: skip
    bust.note(venue, match_id, price=call.price, qty=qty, sides=sides)
    instrument.last_price = call.price
    for order in (buy, sell):
        matcher.refresh(venue, events, order)


def _clear(venue: Venue, events: Events, instrument: Instrument, budget: Budget) -> None:
    """Cancel orders that were only for this call, oldest first; then change the phase."""
    book, call = venue.book(instrument.instrument_id), instrument.call
    left = [order for order in book.orders() if order.is_for_call()]
    for order in sorted(left, key=lambda order: order.released_as or order.order_id):
        if budget.fills == 0:
            return
        budget.fills -= 1
        matcher.take_away(venue, events, order, CancelReason.CROSS, EventFlag(0))
    venue.uncrossing.pop(0)
    call.stage = 0
    if call.next_phase == Phase.CONTINUOUS and phase_change.is_crossed(book):
        phase_change.prolong(venue, events, instrument)
    else:
        phase_change.change(venue, events, instrument, call.next_phase)
    call.next_phase = 0


def publish(venue: Venue, events: Events) -> None:
    """Write AUCTION_STATE for each book whose result has changed in this entry."""
    for instrument_id in sorted(events.touched):
        instrument = venue.instruments[instrument_id - 1]
        call = instrument.call
        if phases.published(venue, instrument) not in phases.CALLS or call.stage:
            continue
        now = find(venue.book(instrument_id), instrument, venue.numbers.rule_version)
        if now == CallPrice(call.said_price, call.said_volume, call.said_imbalance):
            continue
        call.said_price, call.said_volume, call.said_imbalance = now
        events.auction(
            EventKind.AUCTION_STATE, instrument, price=now.price, volume=now.volume,
            imbalance=now.imbalance,
        )  # fmt: skip
