"""Converts a waiting stop order for a split, so that it keeps its meaning.

split.pxd calls this file from rule version 9 on, while the market still has its old prices. It
changes no state. oms/reference/admin/split_stops.py has the rule.
"""

from oms._core.admin.split_ratio cimport Split, is_in_range, shares_in, valid_in
from oms._core.books.link_table cimport Link, entry_slot, is_leg, link_of
from oms._core.books.order_pool cimport FeeTerms, ORDER_HAS_FEES, ORDER_STOP, Order
from oms._core.books.triggers cimport Stop, waits_for_rise
from oms._core.checks.fees cimport fee_at_most
from oms._core.checks.link_holds cimport Claim, cash_for, largest_buy, leg_claims, needs_of
from oms._core.checks.refusals cimport market_at
from oms._core.checks.stop_terms cimport is_stop
from oms._core.checks.ticks cimport price_ceil, price_floor
from oms._core.checks.trailing cimport moved_along
from oms._core.layout.types cimport *
from oms._core.state.directory cimport Instrument
from oms._core.state.state cimport State

# A stop order's prices after a stock split. They may be outside the valid range.
cdef struct StopPrices:
    int64_t stop
    int64_t limit  # The limit price, or the protection price of an order without a limit.


cdef inline StopPrices stop_prices_in(
    const State* state, const Split* its, uint32_t slot
) noexcept nogil:
    """The prices that a stop order has after the split."""
    cdef const Instrument* instrument = its.instrument
    cdef const Order* order = &state.pool.orders[slot]
    cdef const Stop* stop = &state.triggers.stops[slot]
    cdef bint is_buy = order.side == SIDE_BUY
    cdef bint is_rise = waits_for_rise(is_buy, stop.trigger)
    cdef int64_t limit = moved_along(state, instrument, order, stop) if stop.trail else order.price
    cdef int64_t market = state.levels.levels[instrument.book.ladders[is_buy].best].price
    cdef int64_t rounded = valid_in(state, its, stop.price, not is_rise)
    cdef StopPrices prices
    prices.stop = rounded
    limit = valid_in(state, its, limit, is_buy)
    if stop.trigger != TRIGGER_BEST_PRICE:
        market = market_at(state, instrument, its.instrument_id, is_buy, stop.trigger)
    if market == 0 or stop.is_elected:
        pass
    elif market >= stop.price if is_rise else market <= stop.price:
        if state.numbers.rule_version >= RULES_GUARANTEES:
            prices.stop = valid_in(state, its, stop.price, is_rise)
    elif valid_in(state, its, market, not is_rise) == rounded:
        if is_rise:
            prices.stop = price_ceil(state, instrument, rounded + 1)
        else:
            prices.stop = price_floor(state, instrument, rounded - 1)
        if is_buy:
            limit = price_floor(state, instrument, limit + prices.stop - rounded)
        else:
            limit = price_ceil(state, instrument, limit + prices.stop - rounded)
    prices.limit = limit
    if stop.trigger != TRIGGER_IF_TOUCHED:
        prices.limit = max(limit, prices.stop) if is_buy else min(limit, prices.stop)
    return prices


cdef inline uint32_t leaves_after(
    const State* state, const Split* its, uint32_t slot
) noexcept nogil:
    """Return an order's open quantity after a stock split.

    For a leg that waits for its entry order, the shares which that order has yet to trade are
    rounded separately from the rest.
    """
    cdef uint32_t leaves = state.pool.orders[slot].leaves
    cdef uint32_t entry = entry_of(state, slot)
    cdef uint32_t to_come = min(state.pool.orders[entry].leaves, leaves) if entry else 0
    return shares_in(its, to_come) + rounded_for(state, its, slot, leaves - to_come)


cdef inline uint32_t rounded_for(
    const State* state, const Split* its, uint32_t slot, uint32_t qty
) noexcept nogil:
    """Convert a quantity to whole lots, or to the whole shares that it protects if more."""
    cdef int64_t protected_qty = min(<int64_t>qty, protectable(state, slot))
    protected_qty = min(protected_qty * its.new_shares // its.old_shares, <int64_t>ORDER_QTY_MAX)
    return max(shares_in(its, qty), <uint32_t>protected_qty)


cdef inline int64_t protectable(const State* state, uint32_t slot) noexcept nogil:
    """Return the position that a stop order, or a leg without an entry order, would reduce."""
    cdef const Order* order = &state.pool.orders[slot]
    cdef bint is_protective = is_leg(&state.links, &state.pool, order) or (
        order.flags & ORDER_STOP != 0 and is_stop(state.triggers.stops[slot].ord_type)
    )
    cdef int64_t held
    if not is_protective or entry_of(state, slot) or state.numbers.rule_version < RULES_SPLIT_COVER:
        return 0
    held = state.positions.positions[order.position].qty
    return max(-held if order.side == SIDE_BUY else held, 0)


cdef inline uint32_t entry_of(const State* state, uint32_t slot) noexcept nogil:
    """Return the slot of the entry order for which a leg waits, or 0."""
    cdef const Order* order = &state.pool.orders[slot]
    if not is_leg(&state.links, &state.pool, order):
        return 0
    return entry_slot(&state.links, &state.pool, link_of(&state.links, &state.pool, order))


cdef inline int64_t added_for_link(
    const State* state, const Split* its, uint32_t slot, int64_t limit
) noexcept nogil:
    cdef const Link* link = link_of(&state.links, &state.pool, &state.pool.orders[slot])
    cdef Claim claims[LINK_ORDERS_MAX]
    cdef uint32_t count = leg_claims(state, link, claims)
    cdef int64_t value = limit * rounded_for(state, its, slot, <uint32_t>largest_buy(claims, count))
    return max(cash_for(claims, count, value) - needs_of(state, link).cash, 0)


cdef inline int64_t added_hold(
    const State* state, const Split* its, uint32_t slot, int64_t limit
) noexcept nogil:
    """Return how much more cash a buy order must hold after a split at the valid price `limit`."""
    cdef const Order* order = &state.pool.orders[slot]
    cdef const FeeTerms* fees = &state.pool.fees[slot]
    cdef int64_t value = limit * rounded_for(state, its, slot, order.leaves)
    cdef int64_t added = value - <int64_t>order.price * order.leaves
    if order.side != SIDE_BUY:
        return 0
    if is_leg(&state.links, &state.pool, order):
        return added_for_link(state, its, slot, limit)
    if order.flags & ORDER_HAS_FEES:
        added += fee_at_most(fees.maker_rate, fees.taker_rate, value, fees.carry) - fees.held
    return max(added, 0)


cdef inline void make_affordable(
    const State* state, const Split* its, uint32_t slot, StopPrices* prices, int64_t free_cash
) noexcept nogil:
    """Lower the prices if a protective order lacks the cash for their limit."""
    if not (is_in_range(prices.stop) and is_in_range(prices.limit) and protectable(state, slot)):
        return
    if added_hold(state, its, slot, prices.limit) <= max(free_cash, 0):
        return
    prices.limit = min(prices.limit, valid_in(state, its, state.pool.orders[slot].price, True))
    if state.triggers.stops[slot].trigger != TRIGGER_IF_TOUCHED:
        prices.stop = min(prices.stop, prices.limit)
