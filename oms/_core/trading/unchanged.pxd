"""Completes a replace with the order's present values of the fields that it leaves unchanged.

Called by `changes.pxd` before a replace is checked, so the completed replace obeys the same rules
as any other. It writes only to the caller's copy of the record.
"""

from oms._core.books.order_pool cimport ORDER_HAS_TERMS, ORDER_MARKET, ORDER_PEG, ORDER_STOP, Order
from oms._core.books.timers cimport timer_due
from oms._core.books.triggers cimport Stop
from oms._core.checks.hidden cimport hides
from oms._core.checks.trailing cimport moved_along
from oms._core.layout.types cimport *
from oms._core.state.state cimport State
from oms._core.trading.reserve cimport peak_of


cdef inline uint16_t unchanged_fields() noexcept nogil:
    """Return the mask of the POLICY_SAME_* bits, with which a replace leaves fields unchanged."""
    return (
        POLICY_SAME_QUANTITY | POLICY_SAME_PRICE | POLICY_SAME_LIFETIME | POLICY_SAME_DISPLAY
        | POLICY_SAME_POST_ONLY | POLICY_SAME_SELF_TRADE | POLICY_SAME_PEAK_AND_OFFSET
    )


cdef inline void complete_replace(
    const State* state, uint32_t slot, OrderRecord* record
) noexcept nogil:
    cdef const Order* order = &state.pool.orders[slot]
    rare()
    if record.policy & POLICY_SAME_QUANTITY:
        record.order_qty = order.cum + order.leaves
    if record.policy & POLICY_SAME_LIFETIME:
        record.time_in_force = order.time_in_force
        record.expire_ns = timer_due(&state.timers, slot)
        if order.time_in_force == TIF_GTT:
            record.expire_ns -= state.numbers.last_timestamp
    complete_prices(state, slot, record)
    complete_attributes(state, slot, record)


cdef inline void complete_prices(
    const State* state, uint32_t slot, OrderRecord* record
) noexcept nogil:
    """Fill in the prices that a replace leaves unchanged, from the order's present prices.

    The limit of a trailing stop-limit order has moved by the same amount as its stop price. If the
    replace specifies only one of these two prices, the other one keeps its present value.
    """
    cdef const Order* order = &state.pool.orders[slot]
    cdef const Stop* stop = &state.triggers.stops[slot]
    cdef bint is_trailing = (
        (order.flags & ORDER_STOP) != 0 and stop.ord_type == TYPE_TRAILING_STOP_LIMIT
    )
    if not record.policy & POLICY_SAME_PRICE:
        if is_trailing and record.stop_price == 0:
            record.stop_price = stop.price
    elif not is_trailing or record.stop_price == 0:
        record.price = order.price
        if order.flags & ORDER_MARKET and record.ord_type == 0:
            record.ord_type = TYPE_MARKET
    elif <int64_t>order.price + stop.price > stop.first:
        record.price = moved_along(state, &state.instruments[order.instrument_id], order, stop)
    else:
        record.price = 0


cdef inline void complete_attributes(
    const State* state, uint32_t slot, OrderRecord* record
) noexcept nogil:
    cdef const Order* order = &state.pool.orders[slot]
    cdef const OrderTerms* terms = &state.pool.terms[slot]
    cdef bint has_terms = (order.flags & ORDER_HAS_TERMS) != 0
    cdef bint is_hidden = terms.hides if has_terms else hides(state, slot)
    cdef uint32_t lot_size = state.instruments[order.instrument_id].lot_size
    if record.policy & POLICY_SAME_DISPLAY:
        record.display = c"Y"
        if is_hidden:
            record.display = HIDES
    if record.policy & POLICY_SAME_POST_ONLY:
        record.post_only = terms.post_only if has_terms else 0
    if record.policy & POLICY_SAME_SELF_TRADE:
        record.self_trade = terms.self_trade if has_terms else 0
    if record.policy & POLICY_SAME_PEAK_AND_OFFSET:
        record.peg_offset = state.pegs.pegs[slot].offset if order.flags & ORDER_PEG else 0
        record.display_qty = terms.display_qty if has_terms else peak_of(state, slot)
        # The old display quantity exceeds the new order quantity, so all of the order is displayed.
        if record.display_qty > record.order_qty:
            record.display_qty = 0 if record.order_qty % lot_size else record.order_qty


cdef inline bint is_limit_unclear(
    const State* state, uint32_t slot, const OrderRecord* record
) noexcept nogil:
    """Whether a completed replace of a stop order has a new limit without a certain stop price.

    The limit could be measured from the accepted stop price or from the one that has trailed.
    """
    cdef const Stop* stop = &state.triggers.stops[slot]
    return (
        stop.ord_type == TYPE_TRAILING_STOP_LIMIT and stop.price != stop.first
        and record.price != state.pool.orders[slot].price
        and record.stop_price == 0 and record.refuse_reason == 0
        and state.numbers.rule_version >= RULES_TRAILED_LIMITS
    )
