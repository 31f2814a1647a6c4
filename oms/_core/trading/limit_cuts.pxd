"""Reduces or cancels an open order that a risk limit does not allow to trade in full.

The callers must publish the new best prices, and update any orders that are linked to it.
"""

from oms._core.books.link_table cimport count_as_reduction, is_leg
from oms._core.books.order_pool cimport Order
from oms._core.checks.close_only cimport closable_by, close_only_cause, is_bound
from oms._core.checks.late_checks cimport Allowance, allowance_of
from oms._core.events.order_events cimport order_canceled
from oms._core.layout.types cimport *
from oms._core.state.state cimport State
from oms._core.trading.removal cimport reduce_in_place, remove_order


cdef inline void cut_for_limit(
    State* state, uint32_t slot, uint32_t kept, uint8_t reason
) noexcept nogil:
    """Reduce an open order to `kept` shares because of a risk limit, and write the cancel event.

    `kept` may be 0, which cancels the order. `reason` is the reject reason that the event reports.
    """
    cdef Order* order = &state.pool.orders[slot]
    cdef uint32_t cut = order.leaves - kept
    cdef EventRecord* event
    rare()
    if kept:
        reduce_in_place(state, order, slot, cut)
    else:
        remove_order(state, slot)
    event = order_canceled(state, order, order.price, cut, kept, CANCELED_SYSTEM, NULL)
    event.reject_reason = reason


cdef inline bint cut_to_position(State* state, uint32_t slot) noexcept nogil:
    """Reduce a close-only order that is about to trade to the quantity that closes its position.

    Returns whether the order was reduced or canceled.
    """
    cdef const Order* order = &state.pool.orders[slot]
    cdef uint8_t cause
    if not is_bound(state, order) or order.leaves <= closable_by(state, order):
        return False
    cause = close_only_cause(state, order.position)
    if cause == REJECT_NONE:
        cause = REJECT_ENTRY_OFF
    cut_for_limit(state, slot, <uint32_t>closable_by(state, order), cause)
    return True


cdef inline bint check_again(State* state, uint32_t slot, uint32_t price) noexcept nogil:
    """Reduce a waiting order to the quantity that the risk limits let enter the book at `price`.

    Returns whether the order was reduced or canceled.
    """
    cdef const Order* order = &state.pool.orders[slot]
    cdef Allowance allowed
    if state.numbers.rule_version < RULES_GUARANTEES:
        return False
    allowed = allowance_of(state, slot, price)
    if allowed.qty == order.leaves:
        return False
    cut_for_limit(state, slot, allowed.qty, allowed.reason)
    if is_leg(&state.links, &state.pool, order) and (
        allowed.reason != close_only_cause(state, order.position)
    ):
        # A leg that a limit has removed counts as reduced and not as canceled, so that the other
        # leg continues to protect the position.
        count_as_reduction(&state.links, &state.pool, order)
    return True
