"""Restrictions: which orders may not be entered in an instrument, by all accounts or by one.

Called by the gate, by the search for breaches and where an order enters later than its command.
It changes nothing. An account that a daily limit has tripped is close-only in all instruments.
"""

from oms._core.books.order_book cimport BOOK_ASKS, BOOK_BIDS
from oms._core.books.order_pool cimport Order
from oms._core.layout.types cimport *
from oms._core.state.ledger cimport Position, position_find
from oms._core.state.state cimport State

# The order to be checked.
cdef struct Asked:
    uint32_t account_id
    uint32_t instrument_id
    int64_t added  # by how much it raises the shares open on its side
    uint8_t side
    uint32_t replaced  # The open quantity of the order that it replaces, or 0.


cdef inline bint only_reduces(const Position* position, bint is_buy, int64_t added) noexcept nogil:
    """Whether `added` more on one side can only bring the position nearer to zero."""
    if is_buy:
        return position.qty < 0 and position.open_qty[BOOK_BIDS] + added <= -position.qty
    return position.qty > 0 and position.open_qty[BOOK_ASKS] + added <= position.qty


cdef inline bint keeps_fitting(const Position* position, const Asked* asked) noexcept nogil:
    """Whether it is a replace that raises no quantity, and fits the position by itself."""
    cdef int64_t held = -position.qty if asked.side == SIDE_BUY else position.qty
    return asked.replaced != 0 and asked.added <= 0 < held and asked.replaced + asked.added <= held


cdef inline bint is_side_restricted(uint32_t bits, uint8_t side) noexcept nogil:
    """Whether all orders of this side are restricted, whatever the position is."""
    if side == SIDE_BUY:
        return (bits & RESTRICTION_NO_BUY) != 0
    return bits & RESTRICTION_NO_SELL != 0 or (
        bits & RESTRICTION_NO_SHORT
        and (side == SIDE_SELL_SHORT or side == SIDE_SELL_SHORT_EXEMPT)
    )


cdef inline uint8_t check_restrictions(const State* state, const Asked* asked) noexcept nogil:
    """Why the order may not be entered, or NONE."""
    cdef const Position* position = &state.positions.positions[
        position_find(&state.positions, asked.account_id, asked.instrument_id)
    ]
    cdef uint32_t bits = (state.instruments[asked.instrument_id].restriction | position.restriction)
    if is_side_restricted(bits, asked.side):
        return REJECT_RESTRICTED
    if only_reduces(position, asked.side == SIDE_BUY, asked.added):
        return REJECT_NONE
    if state.numbers.rule_version >= RULES_GUARANTEES and keeps_fitting(position, asked):
        return REJECT_NONE
    if bits & RESTRICTION_CLOSE_ONLY:
        return REJECT_RESTRICTED
    return REJECT_DAY_LIMIT if state.day_usage.limits[asked.account_id].tripped_by else REJECT_NONE


cdef inline uint8_t check_open_order(
    const State* state, const Order* order, int64_t added
) noexcept nogil:
    """Why a restriction cancels an order. From rule version 10 on, close_only.pxd has its part."""
    cdef Asked asked = Asked(order.account_id, order.instrument_id, added, order.side, 0)
    cdef uint32_t bits = state.instruments[order.instrument_id].restriction
    if state.numbers.rule_version < RULES_GUARANTEES:
        return check_restrictions(state, &asked)
    bits |= state.positions.positions[order.position].restriction
    return REJECT_RESTRICTED if is_side_restricted(bits, order.side) else REJECT_NONE
