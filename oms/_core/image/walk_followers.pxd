"""Checks the orders that follow the market: stop orders, trailing stops, pegs.

Called by the walk over the books, instrument by instrument. Promises: changes only the sums;
returns 0, or the number of the first broken promise.
"""

from oms._core.books.order_index cimport is_indexed
from oms._core.books.order_pool cimport (
    ORDER_COLD, ORDER_HAS_PUBLIC_ID, ORDER_HIDDEN, ORDER_LINKED, ORDER_PEG, ORDER_SHOWN_PEG,
    ORDER_STOP, Order, has_time,
)
from oms._core.books.peg_list cimport Peg, PegList
from oms._core.books.stop_walk cimport (
    LADDERS_OF_STOPS, StopWalk, THE_QUEUE, first_waiting, next_in_place,
)
from oms._core.books.triggers cimport Stop, Trailing, Watch, trailing_of
from oms._core.checks.stop_terms cimport is_stop
from oms._core.checks.trailing cimport narrow_quiet_range
from oms._core.image.walk_sums cimport Sums, add_to_sums, broken_timer
from oms._core.layout.types cimport *
from oms._core.state.directory cimport FOLLOWED_BY_PEGS, FOLLOWED_BY_STOPS, Instrument
from oms._core.state.state cimport State
from oms._core.trading.peg_book cimport Followed, followed_prices, is_noted, is_trading, peg_price


cdef inline int broken_watch(State* state, Sums* sums, uint32_t instrument_id) noexcept nogil:
    """Check that stop orders are at their stop prices or in the queue."""
    cdef const Watch* watch = &state.triggers.watches[instrument_id]
    cdef const Instrument* instrument = &state.instruments[instrument_id]
    cdef const Order* order
    cdef const Stop* stop
    cdef StopWalk walk
    cdef uint32_t count = 0
    cdef uint32_t trailing = 0
    cdef uint32_t slot = first_waiting(&walk, &state.triggers, instrument_id)
    while slot:
        order = &state.pool.orders[slot]
        stop = &state.triggers.stops[slot]
        count += 1
        if (
            count > watch.count or order.leaves == 0
            or order.flags & ~<uint32_t>ORDER_COLD != ORDER_STOP
            or order.instrument_id != instrument_id
            or ((order.cum != 0 or order.flags & ORDER_HAS_PUBLIC_ID) and is_stop(stop.ord_type))
        ):
            return 60
        if stop.is_elected != (walk.ladder == THE_QUEUE) or (
            not stop.is_elected and not is_stop(stop.ord_type)
        ):
            return 61
        if not stop.is_elected and (
            stop.trigger != (walk.ladder % LADDERS_OF_STOPS) >> 1
            or (order.side == SIDE_BUY) != (walk.ladder & 1 == 0)
            or (stop.trail != 0) != (walk.ladder >= LADDERS_OF_STOPS)
            or (broken_trailing(state, slot) if stop.trail else not is_parked(state, slot))
        ):
            return 66
        trailing += stop.trail != 0 and not stop.is_elected
        if not is_indexed(&state.index, state.pool.orders, slot):
            return 62
        if broken_timer(state, order, slot):
            return 63
        sums.orders += 1
        sums.timers += has_time(order.time_in_force)
        add_to_sums(state, sums, order)
        slot = next_in_place(&walk, state.pool.orders, slot)
    if count != watch.count or trailing != watch.trailing_count:
        return 64
    return 0 if (instrument.followers & FOLLOWED_BY_STOPS != 0) == (count != 0) else 65


cdef inline bint is_parked(const State* state, uint32_t slot) noexcept nogil:
    """Whether a stop order is in the level of its stop price."""
    cdef uint32_t level = state.pool.orders[slot].level
    return state.triggers.levels.levels[level].price == state.triggers.stops[slot].price


cdef inline bint broken_trailing(const State* state, uint32_t slot) noexcept nogil:
    """Whether a trailing stop is not in its place, or within the list's quiet range."""
    cdef const Order* order = &state.pool.orders[slot]
    cdef const Stop* stop = &state.triggers.stops[slot]
    cdef const Trailing* trailing = trailing_of(&state.triggers, state.pool.orders, slot)
    cdef Trailing its
    cdef uint32_t at = 0
    while at < trailing.count and trailing.slots[at] != slot:
        at += 1
    if at == trailing.count or (
        at and state.pool.orders[trailing.slots[at - 1]].order_id >= order.order_id
        and not order.flags & ORDER_LINKED  # A leg joins the list when it is released.
    ):
        return True
    if trailing.quiet_low > trailing.quiet_high:
        return False
    its.quiet_low = 0
    its.quiet_high = 2 * <uint32_t>PRICE_MAX
    narrow_quiet_range(
        state, &state.instruments[order.instrument_id], &its, order.side == SIDE_BUY, stop
    )
    return its.quiet_low > trailing.quiet_low or its.quiet_high < trailing.quiet_high


cdef inline int broken_pegs(State* state, Sums* sums, uint32_t instrument_id) noexcept nogil:
    """Check that pegs are listed in order of entry, and after a pass are at their right price."""
    cdef const PegList* its = &state.pegs.lists[instrument_id]
    cdef const Instrument* instrument = &state.instruments[instrument_id]
    cdef Followed followed
    cdef bint is_settled
    cdef const Order* order
    cdef const Peg* peg
    cdef uint64_t order_id = 0
    cdef uint32_t before = 0
    cdef uint32_t count = 0
    cdef uint32_t shown = 0
    cdef uint32_t slot = its.first
    followed_prices(&followed, state, instrument)
    is_settled = not its.next and not its.is_due_again and is_noted(its, &followed)
    while slot:
        order = &state.pool.orders[slot]
        peg = &state.pegs.pegs[slot]
        count += 1
        if (
            count > its.count or order.leaves == 0 or order.instrument_id != instrument_id
            or order.flags & ~<uint32_t>(ORDER_COLD | ORDER_HIDDEN | ORDER_SHOWN_PEG) != ORDER_PEG
            or order.order_id <= order_id or peg.prev != before
        ):
            return 66
        if order.flags & (ORDER_HIDDEN | ORDER_SHOWN_PEG) != (
            0 if peg.price == 0 else ORDER_SHOWN_PEG if peg.shows else ORDER_HIDDEN
        ):
            return 67
        shown += peg.shows
        if peg.price and not is_trading(state, instrument):
            return 68
        if is_settled and peg.price != peg_price(state, order, peg, &followed):
            return 69
        if peg.price == 0 and broken_suspended(state, sums, slot):
            return 70
        order_id = order.order_id
        before = slot
        slot = peg.next
    sums.pegs += count
    if count != its.count or shown != its.shown or before != its.last:
        return 71
    return 0 if (instrument.followers & FOLLOWED_BY_PEGS != 0) == (count != 0) else 72


cdef inline bint broken_suspended(State* state, Sums* sums, uint32_t slot) noexcept nogil:
    """Whether a suspended peg is missing in the index or the timers. Adds it to the sums."""
    cdef const Order* order = &state.pool.orders[slot]
    sums.orders += 1
    sums.timers += has_time(order.time_in_force)
    add_to_sums(state, sums, order)
    return (
        order.next != 0 or broken_timer(state, order, slot)
        or not is_indexed(&state.index, state.pool.orders, slot)
    )


cdef inline uint32_t stands_at(
    const State* state, const Order* order, uint32_t slot
) noexcept nogil:
    """The price of the level in which an order belongs."""
    return state.pegs.pegs[slot].price if order.flags & ORDER_PEG else order.price
