"""Decides which orders may only reduce a position. oms/reference/checks/close_only.py has the rule.

While no daily limit is tripped, no kill switch is on and nothing is restricted, the flag
`close_only.is_possible` is clear and orders skip these checks. Like the `gate` of an account, the
flag may be set unnecessarily, and it is recomputed on the next day.
"""

from oms._core.books.link_table cimport is_leg
from oms._core.books.order_pool cimport (
    ORDER_HAS_TERMS, ORDER_MUST_CLOSE, ORDER_PEG, ORDER_STOP, Order, slot_of_any,
)
from oms._core.checks.stop_terms cimport is_stop
from oms._core.layout.types cimport *
from oms._core.state.close_only_state cimport Offered
from oms._core.state.ledger cimport Position
from oms._core.state.state cimport State


cdef inline void expect_close_only(State* state) noexcept nogil:
    """Enable the close-only checks, after a tripped daily limit, a restriction or a kill switch."""
    state.close_only.is_possible = state.numbers.rule_version >= RULES_GUARANTEES
    state.close_only.events_seen = state.buffer.count


cdef inline void review_close_only(State* state) noexcept nogil:
    """Recompute `close_only.is_possible` from the GATE_RESTRICTED bits and the kill switches."""
    cdef bint has_kill = False
    cdef uint32_t gates = 0
    cdef uint32_t i
    for i in range(1, state.numbers.account_count + 1):
        gates |= state.accounts[i].gate
        has_kill |= state.accounts[i].is_killed != 0
    for i in range(1, state.numbers.session_count + 1):
        has_kill |= state.sessions[i].is_killed != 0
    for i in range(1, state.numbers.instrument_count + 1):
        gates |= state.instruments[i].gate
    state.close_only.is_possible = 0
    if gates & GATE_RESTRICTED or has_kill:
        expect_close_only(state)


cdef inline uint8_t close_only_cause(const State* state, uint32_t position_slot) noexcept nogil:
    """Return why a position is close-only (reject reason CLOSE_ONLY or DAY_LIMIT), or NONE."""
    cdef const Position* position = &state.positions.positions[position_slot]
    if LIKELY(not state.close_only.is_possible):
        return REJECT_NONE
    if (
        state.instruments[position.instrument_id].restriction | position.restriction
    ) & RESTRICTION_CLOSE_ONLY:
        return REJECT_CLOSE_ONLY
    if state.day_usage.limits[position.account_id].tripped_by:
        return REJECT_DAY_LIMIT
    return REJECT_NONE


cdef inline void mark_if_close_only(const State* state, Order* order) noexcept nogil:
    if UNLIKELY(close_only_cause(state, order.position) != 0):
        order.flags |= ORDER_MUST_CLOSE


cdef inline int64_t closable_by(const State* state, const Order* order) noexcept nogil:
    """Return how much the orders on this order's side can trade before they open a position."""
    cdef int64_t held = state.positions.positions[order.position].qty
    return max(-held if order.side == SIDE_BUY else held, 0)


cdef inline int64_t accepted_stop(const State* state, const Order* order) noexcept nogil:
    """Return the stop price stored in an order's attributes, or 0 if it has none.

    For a trailing stop, this price is updated only when the order is triggered and enters.
    """
    if not order.flags & ORDER_HAS_TERMS:
        return 0
    return state.pool.terms[slot_of_any(&state.pool, order)].stop_price


cdef inline bint is_protective(const State* state, const Order* order) noexcept nogil:
    """Return whether the order is a leg of linked orders or a stop order.

    Before rule version 10, a stop order no longer counts once it has been triggered.
    """
    cdef size_t slot = slot_of_any(&state.pool, order)
    return (
        is_leg(&state.links, &state.pool, order)
        or (order.flags & ORDER_STOP and is_stop(state.triggers.stops[slot].ord_type))
        or (state.numbers.rule_version >= RULES_GUARANTEES and accepted_stop(state, order) != 0)
    )


cdef inline bint is_killed_stop(const State* state, const Order* resting) noexcept nogil:
    """Whether this is a triggered stop order under its account's or session's kill switch."""
    if state.numbers.rule_version < RULES_LESS_RISK or accepted_stop(state, resting) == 0:
        return False
    return (
        state.sessions[resting.session_id].is_killed != 0
        or state.accounts[resting.account_id].is_killed != 0
    )


cdef inline bint is_bound(const State* state, const Order* resting) noexcept nogil:
    """Return whether a resting order may only trade as much as closes its position.

    A close-only restriction exempts the plain orders that were accepted before it. A tripped daily
    limit exempts no order.
    """
    if close_only_cause(state, resting.position) == 0:
        return state.close_only.is_possible != 0 and is_killed_stop(state, resting)
    return (
        state.day_usage.limits[resting.account_id].tripped_by != 0
        or resting.flags & (ORDER_MUST_CLOSE | ORDER_PEG) != 0 or is_protective(state, resting)
    )


cdef inline bint has_excess(const State* state, uint32_t position_slot, bint is_buy) noexcept nogil:
    """Return whether a close-only position's open orders on one side exceed what would close it."""
    cdef const Position* position = &state.positions.positions[position_slot]
    return close_only_cause(state, position_slot) != 0 and (
        position.open_qty[not is_buy] > max(-position.qty if is_buy else position.qty, 0)
    )


cdef inline uint64_t tradable_of(State* state, const Order* resting, uint32_t qty) noexcept nogil:
    """Return how much `qty` of a resting order adds to the quantity that is certain to trade.

    The caller is scanning one side of the book. Within one scan, an account's close-only orders
    count only up to the quantity that closes its position.
    """
    cdef Offered* offered = &state.close_only.offered[resting.account_id]
    cdef int64_t closable, before
    if state.close_only.is_possible == 0:
        return qty
    if offered.search != state.close_only.search:
        offered[0] = Offered(state.close_only.search, 0, 0)
    closable = closable_by(state, resting)
    before = max(min(offered.qty, closable), offered.unbound)
    offered.qty += qty
    if not is_bound(state, resting):
        offered.unbound += qty
    return <uint64_t>(max(min(offered.qty, closable), offered.unbound) - before)
