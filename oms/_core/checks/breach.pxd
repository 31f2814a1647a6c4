"""Finds live orders that would be refused if they were entered now, so that they can be canceled.

Called by mass cancels. Promises: changes nothing; uses the state at the moment when an order is
examined, so that each canceled order makes room for the others.
"""

from oms._core.books.link_table cimport is_leg
from oms._core.books.order_book cimport side_of
from oms._core.books.order_pool cimport ORDER_DORMANT, ORDER_STOP, Order
from oms._core.checks.limit_checks cimport exposure_of, is_position_beyond, is_short
from oms._core.checks.restriction cimport Asked, check_restrictions
from oms._core.checks.stop_terms cimport is_stop
from oms._core.layout.types cimport *
from oms._core.state.directory cimport Instrument, is_above
from oms._core.state.ledger cimport Account, Position
from oms._core.state.limits cimport Limits
from oms._core.state.sessions cimport Session
from oms._core.state.state cimport State
from oms._core.state.state_parts cimport CancelTask

cdef enum:
    BREACH_OF_RESTRICTION = 1
    BREACH_OF_LIMIT = 2
    BREACH_OF_TRIP = 3


cdef inline bint is_breach_meant(
    const State* state, const CancelTask* task, const Order* order
) noexcept nogil:
    """Whether the order has the breach for which the task cancels; True if it is for none."""
    cdef Asked asked
    if task.breach == 0:
        return True
    if task.breach == BREACH_OF_LIMIT:
        return is_beyond(state, order)
    asked.account_id = order.account_id
    asked.instrument_id = order.instrument_id
    asked.added = 0  # the position counts it already
    asked.side = order.side
    return check_restrictions(state, &asked) != REJECT_NONE


cdef inline bint is_beyond(const State* state, const Order* order) noexcept nogil:
    """Whether this live order breaches a limit of its account or session."""
    cdef const Account* account = &state.accounts[order.account_id]
    cdef const Instrument* instrument = &state.instruments[order.instrument_id]
    cdef const Session* session = &state.sessions[order.session_id]
    cdef const Limits* own = &state.account_limits[order.account_id]
    cdef const Limits* its = &state.session_limits[order.session_id]
    return (
        is_above(instrument, order.leaves, account.max_order_qty)
        or <int64_t>order.price * order.leaves > account.max_order_value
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
    """Whether a trip cancels or reduces the order. Stop orders and legs that fit the position stay.

    A dormant leg follows its entry, and is checked again when it is released.
    """
    cdef int64_t on_offer = state.positions.positions[order.position].open_qty[side_of(order.side)]
    if not state.day_usage.limits[order.account_id].tripped_by:
        return False
    if is_leg(&state.links, &state.pool, order) and order.flags & ORDER_DORMANT:
        return False
    if is_protective(state, order):
        return order.leaves > closable_by(state, order)
    return max(on_offer, <int64_t>order.leaves) > closable_by(state, order)


cdef inline uint32_t kept_by_trip(const State* state, const Order* order) noexcept nogil:
    """What stays of an order against a trip. A stop order or a leg keeps covering the position."""
    return <uint32_t>max(closable_by(state, order), 0) if is_protective(state, order) else 0


cdef inline bint is_protective(const State* state, const Order* order) noexcept nogil:
    cdef size_t slot = <size_t>(order - <const Order*>state.pool.orders)
    return is_leg(&state.links, &state.pool, order) or (
        order.flags & ORDER_STOP and is_stop(state.triggers.stops[slot].ord_type)
    )


cdef inline int64_t closable_by(const State* state, const Order* order) noexcept nogil:
    """The position that orders on this side close. It is negative if they enlarge it."""
    cdef int64_t held = state.positions.positions[order.position].qty
    return -held if order.side == SIDE_BUY else held
