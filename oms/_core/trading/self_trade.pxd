"""Prevents trades between orders of one owner.

Called by the matcher when an incoming order has a mode, and to check for fill or kill and minimum
quantities how much can trade. Promises: with a mode set no owner ever trades with itself; the
resting order's event comes before the incoming one's.
"""

from oms._core.books.level_walk cimport LevelWalk, level_next, level_start
from oms._core.books.levels cimport Level
from oms._core.books.order_book cimport book_has, is_worse, side_of
from oms._core.books.order_pool cimport ORDER_HIDDEN, ORDER_NAMED, Order
from oms._core.checks.close_only cimport tradable_of
from oms._core.checks.hidden cimport better_level
from oms._core.events.order_events cimport order_canceled
from oms._core.events.order_sums cimport begin_sums
from oms._core.layout.types cimport *
from oms._core.state.directory cimport Instrument
from oms._core.state.state cimport State
from oms._core.trading.removal cimport reduce_in_place, remove_order
from oms._core.trading.reserve cimport shown_of


cdef inline uint32_t self_trade_mode(
    const State* state, const Order* order, const OrderRecord* record
) noexcept nogil:
    """The mode of an incoming order, or else its account's; 0: it may trade with its owner."""
    return record.self_trade or state.accounts[order.account_id].self_trade


cdef inline bint is_same_owner(
    const State* state, const Order* one, const Order* other
) noexcept nogil:
    """Whether both orders are of one account, or of two in one group."""
    cdef uint32_t group = state.groups[one.account_id]
    return one.account_id == other.account_id or (
        group != 0 and group == state.groups[other.account_id]
    )


cdef inline bint can_trade(
    State* state, Instrument* instrument, const Order* incoming, int64_t worst, uint32_t mode,
    uint64_t needed,
) noexcept nogil:
    """Whether at least `needed` would trade at once, after self-trade prevention."""
    cdef uint32_t book_side = side_of(incoming.side) ^ 1
    cdef LevelWalk shown_walk, hidden_walk
    cdef const Level* level
    cdef uint64_t found = 0
    cdef uint64_t reserve
    cdef uint32_t shown, hidden, best, slot
    rare()
    if (mode | state.pool.reserved | instrument.hidden_orders | state.close_only.is_possible) == 0:
        return book_has(&state.levels, &instrument.book, book_side, worst, needed)
    state.close_only.search += 1
    level_start(&shown_walk, &state.levels, &instrument.book.ladders[book_side])
    level_start(
        &hidden_walk, &state.levels,
        &state.hidden_books[incoming.instrument_id].ladders[book_side],
    )
    shown = level_next(&shown_walk)
    hidden = level_next(&hidden_walk)
    while shown or hidden:
        best = better_level(state, book_side, shown, hidden)
        level = &state.levels.levels[best]
        if is_worse(book_side, level.price, worst):
            return False
        if best == shown:
            shown = level_next(&shown_walk)
        else:
            hidden = level_next(&hidden_walk)
        slot = level.head
        reserve = 0
        while slot:
            if mode == 0 or not is_same_owner(state, &state.pool.orders[slot], incoming):
                found += tradable_of(state, &state.pool.orders[slot], shown_of(state, slot))
                reserve += state.pool.orders[slot].leaves - shown_of(state, slot)
                if found >= needed:
                    return True
            elif mode != SELF_TRADE_CANCEL_OLDEST:
                return False
            slot = state.pool.orders[slot].next
        # Reserves trade at the end of the level, after every order of the same owner.
        if reserve and state.close_only.is_possible:
            reserve = tradable_reserves(state, level, incoming, mode)
        found += reserve
        if found >= needed:
            return True
    return False


cdef inline uint64_t tradable_reserves(
    State* state, const Level* level, const Order* incoming, uint32_t mode
) noexcept nogil:
    """What the reserves of a level add, if close-only positions limit them."""
    cdef uint32_t slot = level.head
    cdef uint64_t found = 0
    cdef const Order* resting
    while slot:
        resting = &state.pool.orders[slot]
        if mode == 0 or not is_same_owner(state, resting, incoming):
            found += tradable_of(state, resting, resting.leaves - shown_of(state, slot))
        slot = resting.next
    return found


cdef inline void write_prevented(
    State* state, const Order* order, uint32_t qty, int64_t order_price, int64_t price,
    uint32_t both, uint8_t liquidity, uint32_t mode, const OrderRecord* record,
) noexcept nogil:
    """Write the cancel of `qty` of one of the two orders; `record`: NULL for the resting one."""
    cdef PreventedRecord* event = <PreventedRecord*>order_canceled(
        state, order, order_price, qty, order.leaves, CANCELED_SELF_TRADE, record
    )
    event.price = price
    event.qty = both
    event.liquidity = liquidity
    event.mode = <uint8_t>mode


cdef inline uint32_t counted(const Order* order, uint32_t qty, uint32_t mode) noexcept nogil:
    """The canceled quantity that counts as executed: when decremented, but for named orders."""
    return qty if mode == SELF_TRADE_DECREMENT and not order.flags & ORDER_NAMED else 0


cdef inline void prevent_self_trade(
    State* state, Order* incoming, uint32_t slot, uint32_t mode, const OrderRecord* record
) noexcept nogil:
    """Cancel or reduce the incoming order, the resting one, or both, depending on the mode."""
    cdef Order* resting = &state.pool.orders[slot]
    cdef bint is_decrement = mode == SELF_TRADE_DECREMENT
    cdef uint32_t both = resting.leaves if resting.leaves < incoming.leaves else incoming.leaves
    cdef uint32_t from_resting = both if is_decrement else resting.leaves
    cdef uint32_t from_incoming = both if is_decrement else incoming.leaves
    cdef int64_t price = state.levels.levels[resting.level].price
    if is_decrement:
        begin_sums(state, resting)
        begin_sums(state, incoming)
    if mode != SELF_TRADE_CANCEL_NEWEST:
        resting.cum += counted(resting, from_resting, mode)
        if from_resting == resting.leaves:
            remove_order(state, slot)
        else:
            reduce_in_place(state, resting, slot, from_resting)
        write_prevented(
            state, resting, from_resting, resting.price, price, both,
            LIQUIDITY_HIDDEN if resting.flags & ORDER_HIDDEN else LIQUIDITY_ADDED, mode, NULL,
        )
    if mode != SELF_TRADE_CANCEL_OLDEST:
        incoming.cum += counted(incoming, from_incoming, mode)
        incoming.leaves -= from_incoming
        write_prevented(
            state, incoming, from_incoming, record.price, price, both, LIQUIDITY_REMOVED, mode,
            record,
        )
