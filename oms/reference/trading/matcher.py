"""Enters, trades, rests and removes orders.

Called by the engine after a command was admitted. Promises: price-time priority; the events of one
command come in the order of the rules.

The steps of a new order: its number is used, also if it is refused. Checks. Then, before the
acceptance, market to limit takes the best opposite price as its limit, and post-only slides. After
it, fill or kill and a minimum count what would trade at once; then the order trades, best price
first, and at one price first with displayed orders and their reserves, then with hidden ones. What
is left rests or is canceled. BOOK_TOP follows if the best price or its quantity has changed since
before the command.
"""

from oms.bounds import PRICE_MAX
from oms.messages.enums import EventFlag, EventKind, Liquidity, OrdType, PostOnly, Side, TimeInForce
from oms.messages.reasons import CancelReason, RejectReason, RestatedReason  # fmt: skip
from oms.reference.checks import (
    bands,
    close_only,
    duplicates,
    fees,
    late_checks,
    numbering,
    peg_terms,
    phases,
    risk,
    stop_terms,
    ticks,
)
from oms.reference.client_order_ids import NO_NAME, NewName
from oms.reference.events.order_events import Events
from oms.reference.money import Position
from oms.reference.order import STOP_TYPES, Order, liquidity_of
from oms.reference.records import OrderRecord
from oms.reference.state import ledger
from oms.reference.state.state import Session, Venue
from oms.reference.trading import bust, links, peg_book, phase_change, self_trade, sliced_orders
from oms.reference.trading.removal import cancel_rest, cut_to_position, remove


def new_order(
    venue: Venue, events: Events, session: Session, record: OrderRecord, *, name: NewName = NO_NAME
) -> int:
    """Apply NEW_ORDER; `name`: its client order id. Returns why it is refused, or NONE."""
    if record.user_ref_num <= session.last_user_ref_num:
        events.answer(EventKind.COMMAND_IGNORED, session)
        return RejectReason.NONE
    numbering.use(venue, session, record.user_ref_num)
    refusal = risk.check_new(venue, session, record, [record])
    if refusal:
        reason, figures = refusal.by_rules_of(venue, record)
        events.order_rejected(record, reason, figures=figures)
        return reason
    if venue.has_rules_10:
        duplicates.remember(venue, [record])
    order = draft_of(venue, record)
    order.valuation = risk.as_asked(venue, record).valuation(venue)
    order.order_id = venue.numbers.take_order_id()
    terms = None
    if order.ord_type in STOP_TYPES:
        terms = stop_terms.terms_of(
            venue, venue.instruments[order.instrument_id - 1], record, ord_type=order.ord_type,
            side=order.side, original=None,
        )  # fmt: skip
    accept(venue, events, order, record, name, terms)
    return RejectReason.NONE


def draft_of(venue: Venue, record: OrderRecord) -> Order:
    """The order that a checked record makes, still without an order_id."""
    order = Order(
        order_id=0,
        session_id=record.session_id,
        user_ref_num=record.user_ref_num,
        account_id=record.account_id,
        instrument_id=record.instrument_id,
        side=record.side,
        time_in_force=record.time_in_force,
        price=record.price,
        leaves=record.order_qty,
        cum=0,
        capacity=record.capacity,
        cross_type=record.cross_type,
        firm=record.firm,
        expires_ns=risk.expires_ns(record, venue.numbers.last_timestamp),
        ord_type=record.ord_type,
        trigger=record.trigger,
    )
    fees.settle_terms(venue, order)
    return order


def accept(
    venue: Venue, events: Events, order: Order, record: OrderRecord, name: NewName,
    terms: stop_terms.StopTerms | None,
) -> None:  # fmt: skip
    """Accept a new order that has passed every check. `terms` are those of a stop order."""
    before = events.top(order.instrument_id)
    place = order.account_id, order.instrument_id
    if place not in venue.positions:
        venue.positions[place] = Position()
    if name.slot:
        venue.client_order_ids.take(order, name)
    if terms is not None:
        park(venue, events, order, terms, record, EventKind.ORDER_ACCEPTED)
        return
    instrument = venue.instruments[order.instrument_id - 1]
    order.is_dormant |= phases.waits_for_call(instrument, order.time_in_force)
    worst = risk.worst_price(
        instrument, side=order.side, ord_type=order.ord_type, price=order.price
    )
    go_in = enter_peg if order.is_peg() else enter
    go_in(venue, events, order, worst, record, EventKind.ORDER_ACCEPTED)
    events.book_top_if_changed(order.instrument_id, before)


def enter_elected(
    venue: Venue, events: Events, order: Order, record: OrderRecord, *, was_here: bool
) -> None:
    """Trade an elected stop order up to its price, and let the rest stay in the book.

    `was_here`: it is no stop order but has waited for its next slice.
    """
    before = events.top(order.instrument_id)
    worst = bands.reach(venue, order, order.price)
    _match(venue, events, order, worst, self_trade.mode_of(venue, order, record), record)
    if order.leaves and order.ord_type != OrdType.LIMIT and not was_here and venue.has_rules_9:
        order.ord_type = OrdType.LIMIT
        events.restated(order, RestatedReason.PROTECTED)
    is_passed = sliced_orders.needs_another_slice(venue, order, worst)
    if was_here and order.leaves and not is_passed and _may_rest(order):
        sliced_orders.show_anew(venue, events, order, order.leaves)
    _settle_rest(venue, events, order, worst, order.price, record)
    events.book_top_if_changed(order.instrument_id, before)


def refused_request(venue: Venue, events: Events, session: Session, record: OrderRecord) -> None:
    if record.user_ref_num <= session.last_user_ref_num:
        events.answer(EventKind.COMMAND_IGNORED, session)
        return
    numbering.use(venue, session, record.user_ref_num)
    events.order_rejected(record, record.refuse_reason)


def take_away(
    venue: Venue, events: Events, order: Order, reason: CancelReason, flags: EventFlag,
    reject_reason: int = 0,
) -> None:  # fmt: skip
    """Cancel a live order without a request of its owner, with all events."""
    before = events.top(order.instrument_id)
    remove(venue, order)
    qty, order.leaves = order.leaves, 0
    events.canceled(order, qty, reason, None, flags=flags, reject_reason=reject_reason)
    venue.free_slot(order)
    events.book_top_if_changed(order.instrument_id, before)
    links.settle(venue, events)


def park(
    venue: Venue, events: Events, order: Order, terms: stop_terms.StopTerms, record: OrderRecord,
    kind: EventKind,
) -> None:  # fmt: skip
    """Let an accepted stop order wait."""
    order.price = terms.worst
    order.stop_price, order.trail, order.first_stop = terms.stop_price, terms.trail, terms.first
    order.self_trade = record.self_trade
    events.opened(kind, order, stop_terms.with_terms_of(record, order), is_live=True)
    ledger.hold_order(venue, order)
    venue.rest(order)


def enter(
    venue: Venue, events: Events, order: Order, worst: int, record: OrderRecord, kind: EventKind
) -> None:
    """Accept an order that has passed every check; then it trades, rests or is canceled."""
    if order.is_dormant or venue.instruments[order.instrument_id - 1].is_crossable:
        _collect(venue, events, order, worst, record, kind)
        return
    limit = worst
    if not record.post_only:
        worst = bands.reach(venue, order, worst)
    resting = venue.book(order.instrument_id).first_opposite(order.side, worst)
    if order.ord_type == OrdType.MARKET_TO_LIMIT and resting is not None:
        order.price = worst = limit = _as_limit(venue, order, resting.stands_at())
    needed = min(record.min_qty, order.leaves)
    if order.time_in_force == TimeInForce.FOK:
        needed = order.leaves
    if resting is not None and order.leaves and record.post_only:
        _stay_behind(venue, events, order, resting, record, kind)
        return
    events.opened(kind, order, record, is_live=order.leaves > 0)
    if order.ord_type == OrdType.MARKET_TO_LIMIT:
        if resting is None:
            _rest_or_cancel(venue, events, order, limit, record)
            return
        order.ord_type = OrdType.LIMIT
    mode = self_trade.mode_of(venue, order, record)
    lapses = resting is None and _may_rest(order)  # a minimum without counterparties
    if needed and not lapses and not self_trade.can_trade(venue, order, worst, mode, needed):
        cancel_rest(events, order, CancelReason.IOC_REMAINDER, record)
        venue.free_slot(order)
        return
    if resting is not None:
        _match(venue, events, order, worst, mode, record)
    _settle_rest(venue, events, order, worst, limit, record)


def enter_peg(
    venue: Venue, events: Events, order: Order, _cap: int, record: OrderRecord, kind: EventKind
) -> None:
    """Accept a peg that has passed every check, and put it at its price, if it has one now."""
    instrument = venue.instruments[order.instrument_id - 1]
    order.is_hidden = risk.is_hiding(record)
    order.peg_offset = record.peg_offset
    order.self_trade = record.self_trade
    events.opened(kind, order, record, is_live=order.leaves > 0)
    match_peg(venue, events, order, record)
    if order.leaves == 0:
        venue.free_slot(order)
        return
    ledger.hold_order(venue, order)
    pegs = venue.pegs_of(order.instrument_id)
    pegs.is_due_again |= pegs.noted != peg_terms.best_prices(venue, instrument)
    venue.rest(order)
    if order.pegged_price:
        peg_book.publish_place(venue, events, order)
    pause_if_stopped(venue, events, order)


def match_peg(venue: Venue, events: Events, order: Order, record: OrderRecord) -> None:
    """Compute the price of a peg, and trade with opposite orders that it reaches."""
    price = peg_terms.price_of(venue, order)
    broken = (
        price and venue.has_rules_10 and late_checks.broken_limit(venue, order, price, order.leaves)
    )
    if broken:
        qty, order.leaves = order.leaves, 0
        events.canceled(order, qty, CancelReason.SYSTEM, None, reject_reason=broken)
    elif price:
        worst = bands.reach(venue, order, price)
        _match(venue, events, order, worst, self_trade.mode_of(venue, order, record), record)
    order.pegged_price = price if order.leaves else 0


def pause_if_stopped(venue: Venue, events: Events, order: Order) -> None:
    """Pause trading if a peg could still trade: then the band has stopped it."""
    if not order.leaves or not order.pegged_price:
        return
    if venue.book(order.instrument_id).first_opposite(order.side, order.pegged_price) is not None:
        phase_change.pause(venue, events, venue.instruments[order.instrument_id - 1])


def _collect(
    venue: Venue, events: Events, order: Order, worst: int, record: OrderRecord, kind: EventKind
) -> None:
    """Let an order rest without trading, as in a call, or wait as a dormant order."""
    events.opened(kind, order, record, is_live=order.leaves > 0)
    order.price = worst  # a market order's collar price
    if not order.leaves:
        venue.free_slot(order)
    elif order.is_dormant:
        ledger.hold_order(venue, order)
        venue.rest(order)
    else:
        put_to_rest(venue, order, record)


def _as_limit(venue: Venue, order: Order, price: int) -> int:
    """The best price as a limit; if it is between two ticks, the tick that reaches it."""
    instrument = venue.instruments[order.instrument_id - 1]
    if ticks.is_on_tick(instrument, price):
        return price
    rounded = ticks.price_ceil if order.side == Side.BUY else ticks.price_floor
    return rounded(instrument, price)


def _stay_behind(
    venue: Venue, events: Events, order: Order, best: Order, record: OrderRecord, kind: EventKind
) -> None:
    """Let a post-only order that would trade rest at the next price, or cancel it."""
    instrument = venue.instruments[order.instrument_id - 1]
    next_price = ticks.price_down if order.side == Side.BUY else ticks.price_up
    price = next_price(instrument, best.stands_at())
    slides = record.post_only == PostOnly.SLIDE and 0 < price <= PRICE_MAX
    order.price = price if slides else order.price
    events.opened(kind, order, record, is_live=True)
    if slides:
        _rest_or_cancel(venue, events, order, price, record)
    else:
        cancel_rest(events, order, CancelReason.POST_ONLY, record)
        venue.free_slot(order)


def _match(
    venue: Venue, events: Events, incoming: Order, worst: int, mode: int, record: OrderRecord
) -> None:
    """Trade with the best opposite orders, oldest first, up to the worst price."""
    book = venue.book(incoming.instrument_id)
    instrument = venue.instruments[incoming.instrument_id - 1]
    while incoming.leaves and sliced_orders.may_match(venue, incoming, record):
        resting = book.first_opposite(incoming.side, worst)
        if resting is None:
            return
        venue.numbers.matches_left -= 1
        if cut_to_position(venue, events, resting):
            continue
        if mode and self_trade.is_same_owner(venue, resting, incoming):
            self_trade.prevent(venue, events, resting, incoming, mode, record)
            continue
        price, qty = resting.stands_at(), min(resting.shown(), incoming.leaves)
        match_id = venue.numbers.take_match_id()
        ledger.release(venue, resting, qty)
        positions = []
        for order in (resting, incoming):
            positions.append(ledger.settle(venue, order, price=price, qty=qty))
            order.trade(qty=qty, price=price, match_id=match_id)
        venue.stops_of(instrument.instrument_id).note_print(price, instrument.reference())
        maker_fee = fees.charge(venue, resting, is_maker=True, amount=price * qty)
        ledger.hold_fees(venue, resting, resting.leaves)
        taker_fee = fees.charge(venue, incoming, is_maker=False, amount=price * qty)
        sides = [(resting, maker_fee, positions[0]), (incoming, taker_fee, positions[1])]
        bust.note(venue, match_id, price=price, qty=qty, sides=sides)
        instrument.last_price = price
        events.executed(
            resting, qty=qty, price=price, match_id=match_id, liquidity=liquidity_of(resting),
            record=None, fee=maker_fee,
        )  # fmt: skip
        events.executed(
            incoming, qty=qty, price=price, match_id=match_id, liquidity=Liquidity.REMOVED,
            record=record, fee=taker_fee,
        )  # fmt: skip
        events.trade(incoming, qty=qty, price=price, match_id=match_id, is_hidden=resting.is_hidden)
        refresh(venue, events, resting)


def refresh(venue: Venue, events: Events, order: Order) -> None:
    """After a trade: remove a filled order, or show an iceberg's next part, last in its level."""
    if order.leaves == 0:
        venue.unlink(order)
        venue.free_slot(order)
    elif order.shown() == 0:
        order.take_from_reserve(min(order.peak, order.reserve))
        venue.book(order.instrument_id).move_to_the_back(order)
        order.public_id = venue.numbers.take_order_id()
        events.restated(order, RestatedReason.DISPLAY)


def _settle_rest(
    venue: Venue, events: Events, order: Order, worst: int, limit: int, record: OrderRecord
) -> None:
    """Let what is left after matching up to `worst` wait for a slice, rest or be canceled."""
    if sliced_orders.needs_another_slice(venue, order, worst):
        sliced_orders.wait_for_slice(venue, events, order, limit, record)
    else:
        _rest_or_cancel(venue, events, order, limit, record)


def _rest_or_cancel(
    venue: Venue, events: Events, order: Order, limit: int, record: OrderRecord
) -> None:
    """Let what is left after matching rest, or cancel it.

    If it could still trade, the band has stopped it: trading pauses.
    """
    book = venue.book(order.instrument_id)
    is_stopped = order.leaves > 0 and book.first_opposite(order.side, limit) is not None
    if order.leaves and _may_rest(order):
        put_to_rest(venue, order, record)
    else:
        if order.leaves:
            reason = CancelReason.IOC_REMAINDER
            if order.ord_type != OrdType.LIMIT and book.opposite(order.side):
                reason = CancelReason.COLLAR
            cancel_rest(events, order, CancelReason.HALTED if is_stopped else reason, record)
        venue.free_slot(order)
    if is_stopped:
        phase_change.pause(venue, events, venue.instruments[order.instrument_id - 1])


def put_to_rest(venue: Venue, order: Order, record: OrderRecord) -> None:
    ledger.hold_order(venue, order)
    order.must_close |= bool(close_only.cause_for(venue, order))
    order.hide(record.display_qty)
    order.is_hidden = risk.is_hiding(record)
    venue.rest(order)


def _may_rest(order: Order) -> bool:
    return order.ord_type == OrdType.LIMIT and order.time_in_force in risk.LASTING
