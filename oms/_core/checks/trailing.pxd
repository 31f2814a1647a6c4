"""Trailing stops: moves their stop prices with the market, and collects those that are reached.

Called where stop orders are elected. Promises: a stop price moves only in its order's favor; a
check of an instrument costs a step for each of its trailing stops, TRAILING_STOPS_MAX at most, and
nothing in a series of trades that move or reach none of them, except for its first trade
(oms/reference/checks/stop_terms.py).
"""

from oms._core.books.link_table cimport given_stop_of
from oms._core.books.order_pool cimport Order
from oms._core.books.triggers cimport Stop, Trailing, Watch, collect, forget_quiet_range
from oms._core.checks.stop_terms cimport distance_at, distant, ratio_of, trailed
from oms._core.checks.ticks cimport price_ceil, price_down, price_floor, price_up
from oms._core.layout.types cimport *
from oms._core.state.directory cimport Instrument, reference_of
from oms._core.state.state cimport State

ctypedef uint64_t (*FollowWay)(
    State*, uint32_t, uint32_t, uint32_t, uint32_t, uint32_t, uint64_t
) noexcept nogil


cdef inline uint32_t base_of(const State* state, uint32_t instrument_id) noexcept nogil:
    """The last price before, from which the order of election is measured."""
    cdef const Watch* watch = &state.triggers.watches[instrument_id]
    if watch.high:
        return watch.base
    return <uint32_t>reference_of(&state.instruments[instrument_id])


cdef inline uint32_t moved_along(
    const State* state, const Instrument* instrument, const Order* order, const Stop* stop
) noexcept nogil:
    """The limit of a trailing stop that enters: it has moved as far as the stop price."""
    cdef int64_t price = <int64_t>order.price + stop.price - stop.first
    cdef int64_t valid = (
        price_floor(state, instrument, price) if order.side == SIDE_BUY
        else price_ceil(state, instrument, price)
    )
    return <uint32_t>(valid if 0 < valid <= PRICE_MAX else price)


cdef inline uint32_t restarted(
    const State* state, uint32_t slot, int64_t entry_price
) noexcept nogil:
    """The stop price of a trailing leg whose entry has traded at that price."""
    cdef const Order* leg = &state.pool.orders[slot]
    cdef const Instrument* instrument = &state.instruments[leg.instrument_id]
    cdef bint is_buy = leg.side == SIDE_BUY
    cdef int64_t distance = distance_at(state.triggers.stops[slot].trail, entry_price)
    cdef int64_t by_trail = distant(state, instrument, is_buy, entry_price, distance)
    cdef int64_t price = given_stop_of(&state.links, slot)[0]
    if entry_price and (price == 0 or (by_trail < price if is_buy else by_trail > price)):
        price = by_trail
    price = max(price, price_ceil(state, instrument, 1))
    return <uint32_t>min(price, price_floor(state, instrument, PRICE_MAX))


cdef inline uint64_t collect_trailing(
    State* state, uint32_t instrument_id, uint64_t at
) noexcept nogil:
    """Move trailing stops and collect those reached. Returns `at` plus their number."""
    cdef const Watch* watch = &state.triggers.watches[instrument_id]
    cdef const Instrument* instrument = &state.instruments[instrument_id]
    cdef uint32_t last = <uint32_t>instrument.last_price
    cdef uint32_t best, is_sell
    rare()
    for is_sell in range(2):
        if watch.high:
            at = follow_list(state, instrument_id, is_sell, watch.low, watch.high, last, at)
        best = state.levels.levels[instrument.book.ladders[is_sell ^ 1].best].price
        if best:
            at = follow_list(state, instrument_id, 2 + is_sell, best, best, best, at)
    return at


cdef inline uint64_t follow_list(
    State* state, uint32_t instrument_id, uint32_t which, uint32_t low, uint32_t high,
    uint32_t last, uint64_t at,
) noexcept nogil:
    """Compare one list with trade prices from `low` to `high`, of which `last` was the last."""
    cdef const Trailing* trailing = &state.triggers.watches[instrument_id].trailing[which]
    if trailing.count == 0 or (trailing.quiet_low <= low and high <= trailing.quiet_high):
        return at
    # Inlined into a rare path, the loop would be compiled for size instead of speed.
    return (<FollowWay>apart(<void*>follow_each))(state, instrument_id, which, low, high, last, at)


cdef inline uint64_t follow_each(
    State* state, uint32_t instrument_id, uint32_t which, uint32_t low, uint32_t high,
    uint32_t last, uint64_t at,
) noexcept nogil:
    """The constant side gives purchases and sales a loop each."""
    if which & 1:
        return follow_side(state, instrument_id, which, False, low, high, last, at)
    return follow_side(state, instrument_id, which, True, low, high, last, at)


cdef inline uint64_t follow_side(
    State* state, uint32_t instrument_id, uint32_t which, bint is_buy, uint32_t low, uint32_t high,
    uint32_t last, uint64_t at,
) noexcept nogil:
    """Move each stop of a list, and collect those that are reached.

    The quiet range costs more than the move, and a trend would leave it with the next trade. It is
    therefore computed only after a comparison that has changed nothing.
    """
    cdef Watch* watch = &state.triggers.watches[instrument_id]
    cdef Trailing* trailing = &watch.trailing[which]
    cdef const Instrument* instrument = &state.instruments[instrument_id]
    cdef Stop* stops = state.triggers.stops
    cdef uint32_t* slots = trailing.slots
    cdef uint32_t count = trailing.count
    cdef uint32_t kept = 0
    cdef uint32_t changed_bits = 0
    cdef uint32_t slot, before, after, i
    cdef bint is_reached
    for i in range(count):
        slot = slots[i]
        before = stops[slot].price
        if is_buy:
            after = trailed(state, instrument, True, before, low, stops[slot].trail)
            is_reached = high >= before or last >= after
        else:
            after = trailed(state, instrument, False, before, high, stops[slot].trail)
            is_reached = low <= before or last <= after
        stops[slot].price = after
        changed_bits |= before ^ after
        if is_reached:
            rare()
            collect(&state.triggers, state.pool.orders, slot, base_of(state, instrument_id), at)
            at += 1
        else:
            slots[kept] = slot
            kept += 1
    watch.trailing_count -= count - kept
    trailing.count = kept
    if changed_bits or kept < count:
        forget_quiet_range(trailing)
    else:
        find_quiet_range(state, instrument, trailing, is_buy)
    return at


cdef inline void find_quiet_range(
    const State* state, const Instrument* instrument, Trailing* trailing, bint is_buy
) noexcept nogil:
    cdef uint32_t i
    trailing.quiet_low = 0
    trailing.quiet_high = 2 * <uint32_t>PRICE_MAX
    for i in range(trailing.count):
        narrow_quiet_range(
            state, instrument, trailing, is_buy, &state.triggers.stops[trailing.slots[i]]
        )


cdef inline void narrow_quiet_range(
    const State* state, const Instrument* instrument, Trailing* trailing, bint is_buy,
    const Stop* stop,
) noexcept nogil:
    """Reduce the quiet range to the prices that neither move nor reach this stop."""
    cdef uint32_t low, high
    if is_buy:
        low = lowest_quiet(state, instrument, stop)
        high = stop.price - 1
    else:
        low = stop.price + 1
        high = highest_quiet(state, instrument, stop)
    trailing.quiet_low = low if low > trailing.quiet_low else trailing.quiet_low
    trailing.quiet_high = high if high < trailing.quiet_high else trailing.quiet_high


cdef inline uint32_t lowest_quiet(
    const State* state, const Instrument* instrument, const Stop* stop
) noexcept nogil:
    """The lowest market price that is known not to move the stop price of a purchase.

    A ratio rarely gives a valid price, so its bound is measured from the next valid stop price.
    Otherwise the best price seen would itself be outside the quiet range.
    """
    cdef int64_t ratio = ratio_of(stop.trail)
    cdef int64_t next_stop
    if ratio == 0:
        return stop.price - stop.trail if stop.price > stop.trail else 0
    next_stop = price_down(state, instrument, stop.price)
    return <uint32_t>(next_stop * TRAIL_RATIO_ONE // (TRAIL_RATIO_ONE + ratio) + 1)


cdef inline uint32_t highest_quiet(
    const State* state, const Instrument* instrument, const Stop* stop
) noexcept nogil:
    """The highest market price that is known not to move the stop price of a sale."""
    cdef int64_t ratio = ratio_of(stop.trail)
    cdef int64_t next_stop, highest
    if ratio == 0:
        return stop.price + stop.trail
    next_stop = price_up(state, instrument, stop.price)
    highest = (next_stop * TRAIL_RATIO_ONE - 1) // (TRAIL_RATIO_ONE - ratio)
    return <uint32_t>min(highest, 2 * <int64_t>PRICE_MAX)
