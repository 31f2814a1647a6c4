"""Finds live orders that would be refused if they were entered now, so that they can be canceled.

Called by mass cancels. Promises: changes nothing; uses the state at the moment when an order is
examined, so that each canceled order makes room for the others.
"""

from oms._core.books.link_table cimport is_leg
from oms._core.books.order_book cimport side_of
from oms._core.books.order_pool cimport ORDER_DORMANT, ORDER_MUST_CLOSE, Order, counted_price
from oms._core.checks.close_only cimport closable_by, close_only_cause, is_protective
from oms._core.checks.less_risk cimport is_canceled_last
from oms._core.checks.limit_checks cimport exposure_of, is_position_beyond, is_short
from oms._core.checks.restriction cimport check_open_order
from oms._core.layout.types cimport *
from oms._core.state.directory cimport Instrument, is_above
from oms._core.state.ledger cimport Account
from oms._core.state.sessions cimport Session
from oms._core.state.state cimport State
from oms._core.state.state_parts cimport CancelTask

cdef enum:
    BREACH_OF_RESTRICTION = 1
    BREACH_OF_LIMIT = 2
    BREACH_OF_TRIP = 3
    BREACH_OF_LIMIT_AGAIN = 4  # The second pass also takes the orders that protect a position.


cdef inline bint is_breach_meant(
    const State* state, const CancelTask* task, const Order* order
) noexcept nogil:
    """Whether the order has the breach for which the task cancels; True if it is for none."""
    if task.breach == 0:
        return True
    if task.breach == BREACH_OF_LIMIT:
        return is_beyond(state, order) and not is_canceled_last(state, order)
    if task.breach == BREACH_OF_LIMIT_AGAIN:
        return is_beyond(state, order)
    return is_restricted(state, order) or (
        close_only_cause(state, order.position) != 0 and is_surplus(state, order)
    )


cdef inline bint is_restricted(const State* state, const Order* order) noexcept nogil:
    return check_open_order(state, order, 0) != REJECT_NONE  # The position counts it already.


cdef inline bint is_beyond(const State* state, const Order* order) noexcept nogil:
    """Whether this live order breaches a limit of its account or session."""
    cdef const Account* account = &state.accounts[order.account_id]
    cdef const Instrument* instrument = &state.instruments[order.instrument_id]
    cdef const Session* session = &state.sessions[order.session_id]
    cdef const Limits* own = &state.account_limits[order.account_id]
    cdef const Limits* its = &state.session_limits[order.session_id]
    return (
        is_above(instrument, order.leaves, account.max_order_qty)
        or counted_price(&state.pool, order) * order.leaves > account.max_order_value
        or is_position_beyond(
            account, instrument, &state.positions.positions[order.position],
            order.side == SIDE_BUY, 0,
        )
        or (own.max_open_orders and account.live_orders > own.max_open_orders)
        or (its.max_open_orders and session.live_orders > its.max_open_orders)
        or (own.max_exposure and exposure_of(state, order.account_id, 1, 0) > own.max_exposure)
        or (own.short_sale == SHORT_SALE_FORBIDDEN and is_short(order.side))
    )


cdef inline bint is_against_trip(const State* state, const Order* order) noexcept nogil:
    """Whether the venue's own search for close-only positions cancels or reduces the order."""
    return (
        state.day_usage.limits[order.account_id].tripped_by != 0
        or (order.flags & ORDER_MUST_CLOSE != 0 and close_only_cause(state, order.position) != 0)
    ) and is_surplus(state, order)


cdef inline bint is_surplus(const State* state, const Order* order) noexcept nogil:
    """Whether a close-only position has no room for all of the order.

    A stop order or a leg only has to fit by itself. A dormant leg follows its entry, and is checked
    again when it is released.
    """
    cdef int64_t on_offer = state.positions.positions[order.position].open_qty[side_of(order.side)]
    if is_leg(&state.links, &state.pool, order) and order.flags & ORDER_DORMANT:
        return False
    if is_protective(state, order):
        return order.leaves > closable_by(state, order)
    return max(on_offer, <int64_t>order.leaves) > closable_by(state, order)


cdef inline uint32_t kept_of_surplus(const State* state, const Order* order) noexcept nogil:
    """What stays of a surplus order. A stop order or a leg keeps covering the position."""
    return <uint32_t>closable_by(state, order) if is_protective(state, order) else 0
