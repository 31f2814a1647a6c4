"""Releases dormant orders, which have waited outside the book, when their time has come.

These are the legs of linked orders whose entry order has ended, and the orders for an auction.
stops.pxd and the uncross count each release as a step of their work.
oms/reference/trading/release.py has the rule.
"""

from oms._core.books.dormant cimport Dormant, dormant_remove, due_in, released_remove
from oms._core.books.link_table cimport Link, change_of, leg_slots, link_of
from oms._core.books.order_pool cimport (
    ORDER_COLD, ORDER_DORMANT, ORDER_HAS_TERMS, ORDER_MARKET, ORDER_STOP, Order,
)
from oms._core.books.triggers cimport Stop, market_moved, park, queue_add, trailing_add
from oms._core.checks.hidden cimport first_level, is_hiding
from oms._core.checks.phases cimport stray_order
from oms._core.checks.refusals cimport market_at
from oms._core.checks.stop_terms cimport follows_trigger, is_reached, start_of, trailed
from oms._core.checks.terms cimport Terms
from oms._core.checks.trailing cimport restarted
from oms._core.events.order_events cimport Top, order_restated, top_changed, top_of
from oms._core.layout.types cimport *
from oms._core.state.directory cimport Instrument, price_key
from oms._core.state.state cimport State
from oms._core.trading.late_entry cimport (
    cancel_if_stopped, cancel_taken, enter_late, protect_sale, take_for_entry,
)
from oms._core.trading.mass_cancel cimport take_away
from oms._core.trading.matcher cimport opposite_of, rest_in_call, rest_order
from oms._core.trading.placing cimport slide
from oms._core.trading.removal cimport join_watch


cdef inline bint take_as_accepted(State* state, uint32_t slot, OrderRecord* record) noexcept nogil:
    """Take a dormant order off its list to enter the book, and return False if it is canceled.

    `record` receives the order's entry price and the attributes with which it was accepted.
    """
    cdef const OrderTerms* terms = &state.pool.terms[slot]
    if not take_for_entry(state, slot, record) or cancel_if_stopped(state, slot):
        return False
    state.pool.orders[slot].price = <uint32_t>record.price
    if state.pool.orders[slot].flags & ORDER_HAS_TERMS:
        record.display_qty = terms.display_qty
        record.self_trade = terms.self_trade
        record.post_only = terms.post_only
        record.display = HIDES if terms.hides else 0
    return True


# ---- legs of linked orders


cdef inline void release_legs(State* state, uint32_t instrument_id) noexcept nogil:
    """Activate the legs of the linked orders whose entry order ended first, stop legs first."""
    cdef Dormant* dormant = &state.dormant[instrument_id]
    cdef Link* link = &state.links.links[dormant.first_released]
    cdef uint32_t slots[LINK_ORDERS_MAX]
    cdef uint32_t limit_leg = 0
    cdef uint32_t i
    released_remove(dormant, &state.links, link)
    change_of(&state.links, link)
    for i in range(leg_slots(&state.links, &state.pool, link, slots)):
        if state.pool.orders[slots[i]].flags & ORDER_STOP:
            release_stop(state, slots[i])
        else:
            limit_leg = slots[i]
    if limit_leg:
        release_limit(state, limit_leg)


cdef inline void release_stop(State* state, uint32_t slot) noexcept nogil:
    cdef Order* leg = &state.pool.orders[slot]
    cdef Stop* stop = &state.triggers.stops[slot]
    cdef uint32_t id = leg.instrument_id
    cdef const Instrument* instrument = &state.instruments[id]
    cdef bint is_buy = leg.side == SIDE_BUY
    cdef int64_t start = start_of(state, instrument, id, is_buy, stop.trigger)
    cdef uint32_t entry_price = link_of(&state.links, &state.pool, leg).entry_price
    dormant_remove(&state.dormant[id], state.pool.orders, state.triggers.stops, slot)
    leg.flags &= ~<uint32_t>ORDER_DORMANT
    if stop.trail and entry_price:
        stop.price = restarted(state, slot, entry_price)
    if stop.trail and start:
        stop.price = trailed(state, instrument, is_buy, stop.price, <uint32_t>start, stop.trail)
    order_restated(state, slot, 0, 0, RESTATED_RELEASED)
    join_watch(state, id)
    market_moved(&state.triggers, id)
    if is_reached(state, instrument, id, is_buy, stop.trigger, stop.price):
        queue_add(&state.triggers, state.pool.orders, slot)
        if follows_trigger(state, leg, stop):
            protect_sale(
                state, slot, <uint32_t>market_at(state, instrument, id, False, stop.trigger)
            )
    elif stop.trail:
        trailing_add(&state.triggers, state.pool.orders, slot)
    else:
        park(&state.triggers, state.pool.orders, slot, price_key(instrument, stop.price))


cdef inline void release_limit(State* state, uint32_t slot) noexcept nogil:
    cdef Order* leg = &state.pool.orders[slot]
    cdef uint32_t best
    cdef OrderRecord record
    cdef Terms terms
    if not take_as_accepted(state, slot, &record):
        return
    best = first_level(state, leg.instrument_id, opposite_of(leg.side), leg.price)
    if best and record.post_only and not (
        record.post_only == POST_ONLY_SLIDE
        and slide(state, &state.instruments[leg.instrument_id], leg, best, &terms)
    ):
        cancel_taken(state, slot, CANCELED_POST_ONLY)
        return
    leg.flags &= ORDER_COLD
    # The released leg gets a new public order ID, because market data shows it as a new order.
    state.numbers.order_id += 1
    order_restated(
        state, slot, min(record.display_qty, leg.leaves) if record.display_qty else leg.leaves,
        state.numbers.order_id, RESTATED_RELEASED,
    )
    enter_late(state, slot, &record, True, False)


# ---- orders for an auction


cdef inline void prepare_call(State* state, uint32_t instrument_id) noexcept nogil:
    """Cancel one order that is for another auction, or else release one for the present auction."""
    cdef uint32_t stray = stray_order(state, instrument_id)
    if stray:
        take_away(state, stray, CANCELED_CROSS, 0)
    else:
        release_for_call(state, instrument_id)


cdef inline void release_for_call(State* state, uint32_t instrument_id) noexcept nogil:
    """Put the oldest order that waits for the present auction into the book."""
    cdef Instrument* instrument = &state.instruments[instrument_id]
    cdef uint32_t slot = due_in(&state.dormant[instrument_id], instrument.phase)
    cdef Order* order = &state.pool.orders[slot]
    cdef bint is_market = order.flags & ORDER_MARKET
    cdef OrderRecord record
    cdef Terms terms
    cdef Top before
    rare()
    top_of(&before, state, instrument)
    if not take_as_accepted(state, slot, &record):
        return
    order.flags &= ORDER_COLD
    state.numbers.order_id += 1
    order_restated(
        state, slot, 0, 0 if is_hiding(&record) else state.numbers.order_id, RESTATED_RELEASED
    )
    terms.rests_at = order.price
    terms.price_key = price_key(instrument, order.price)
    if is_market:
        rest_in_call(state, instrument, slot, &terms, &record)
    else:
        rest_order(state, instrument, slot, terms.price_key, &record)
    top_changed(state, instrument, instrument_id, &before)
