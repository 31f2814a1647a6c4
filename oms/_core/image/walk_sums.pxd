"""Adds up live orders and checks their timers.

Called by the walk for each order. Promises: changes nothing but the sums.
"""

from oms._core.books.order_book cimport BOOK_ASKS, BOOK_BIDS
from oms._core.books.order_pool cimport (
    FeeTerms, ORDER_HAS_FEES, ORDER_LINKED, Order, counted_price, fees_of, has_time,
)
from oms._core.books.timers cimport Timer, is_earlier
from oms._core.checks.fees cimport fee_at_most
from oms._core.layout.types cimport *
from oms._core.state.ledger cimport Position
from oms._core.state.state cimport State

# Sums over all live orders, per account, session and position.
cdef struct Sums:
    int64_t* holds  # by balance: see place_of
    wide* exposures  # likewise
    uint32_t* live_of_accounts
    uint32_t* live_orders
    Position* positions
    uint64_t orders
    uint64_t levels
    uint64_t timers
    uint64_t reserved
    uint64_t for_call  # orders with such a flag
    uint64_t listed  # orders in the lists of calls
    uint64_t pegs
    uint64_t linked


cdef inline size_t place_of(
    const State* state, uint32_t currency_id, uint32_t account_id
) noexcept nogil:
    """The index of an account's sums in a currency."""
    return <size_t>(currency_id - 1) * (<size_t>state.numbers.account_count + 1) + account_id


cdef inline void add_to_sums(const State* state, Sums* sums, const Order* order) noexcept nogil:
    cdef size_t place = place_of(
        state, state.instruments[order.instrument_id].currency_id, order.account_id
    )
    sums.linked += order.flags & ORDER_LINKED != 0
    sums.live_orders[order.session_id] += 1
    sums.live_of_accounts[order.account_id] += 1
    sums.exposures[place] += counted_price(&state.pool, order) * order.leaves
    if order.side == SIDE_BUY:
        sums.holds[place] += <int64_t>order.price * order.leaves
        if order.flags & ORDER_HAS_FEES:
            sums.holds[place] += fees_held(state, order)
        sums.positions[order.position].open_qty[BOOK_BIDS] += order.leaves
    else:
        sums.positions[order.position].open_qty[BOOK_ASKS] += order.leaves
        if order.side != SIDE_SELL:
            sums.positions[order.position].short_qty += order.leaves


cdef inline int64_t fees_held(const State* state, const Order* order) noexcept nogil:
    """The hold that a resting buy's fees need, computed anew."""
    cdef const FeeTerms* terms = fees_of(&state.pool, order)
    return fee_at_most(
        terms.maker_rate, terms.taker_rate, <int64_t>order.price * order.leaves, terms.carry
    )


cdef inline bint broken_timer(const State* state, const Order* order, uint32_t slot) noexcept nogil:
    """Whether a timer is missing, superfluous, or earlier than its parent in the heap."""
    cdef uint32_t place = state.timers.places[slot]
    cdef const Timer* timer = &state.timers.timers[place]
    if place == 0 or not has_time(order.time_in_force):
        return place != 0 or has_time(order.time_in_force)
    return (
        place > state.timers.count or timer.slot != slot or timer.order_id != order.order_id
        or (place > 1 and is_earlier(timer, &state.timers.timers[place >> 1]))
    )
