"""Decides the order type of a replacement. oms/reference/checks/replace_type.py has the rule."""

from oms._core.books.order_pool cimport ORDER_MARKET, ORDER_PEG, ORDER_STOP, Order
from oms._core.checks.phases cimport waits_for_call
from oms._core.layout.types cimport *
from oms._core.state.state cimport State


cdef inline uint8_t type_after(
    const State* state, const Order* order, const OrderRecord* record
) noexcept nogil:
    """Return the order's type after a replace, or 0 if the replace states a different type."""
    cdef size_t slot = <size_t>(order - <const Order*>state.pool.orders)
    cdef uint8_t kept = TYPE_LIMIT
    if order.flags & ORDER_STOP:
        kept = state.triggers.stops[slot].ord_type
    elif order.flags & ORDER_PEG:
        if record.policy & POLICY_UNPEGGED and state.numbers.rule_version >= RULES_GUARANTEES:
            return 0
        kept = state.pegs.pegs[slot].ord_type
    if record.ord_type == 0 or state.numbers.rule_version < RULES_LINKS:
        return kept
    if stays_market(state, order, record):
        return TYPE_MARKET
    return kept if same_as(record.ord_type) == same_as(kept) else 0


cdef inline bint stays_market(
    const State* state, const Order* order, const OrderRecord* record
) noexcept nogil:
    return (
        UNLIKELY(record.ord_type == TYPE_MARKET) and order.flags & ORDER_MARKET
        and state.numbers.rule_version >= RULES_LINKS
        and record.time_in_force == order.time_in_force
        and (
            state.instruments[order.instrument_id].is_crossable
            or waits_for_call(state, order.instrument_id, order.time_in_force)
        )
    )


cdef inline uint8_t same_as(uint8_t ord_type) noexcept nogil:
    """Map an order type to the type that shares its code in some protocols, for comparison."""
    if ord_type == TYPE_TRAILING_STOP:
        return TYPE_STOP
    if ord_type == TYPE_TRAILING_STOP_LIMIT:
        return TYPE_STOP_LIMIT
    return TYPE_LIMIT if ord_type == TYPE_MARKET_TO_LIMIT else ord_type
