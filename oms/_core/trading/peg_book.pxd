"""Computes the prices of pegs and moves pegs between levels, hidden or displayed.

Called by whatever makes a peg enter, move or leave. The order's own price is its limit, from which
holds are computed; it trades at its level's price. Promises: a peg has the flag ORDER_HIDDEN or
ORDER_SHOWN_PEG exactly while it is in such a level; outside continuous trading all are suspended;
every price of a displayed one is published.
"""

from oms._core.books.ladder cimport Ladder
from oms._core.books.level_walk cimport LevelWalk, level_next, level_start
from oms._core.books.order_book cimport BOOK_ASKS, BOOK_BIDS, book_link, book_unlink, side_of
from oms._core.books.order_pool cimport ORDER_HIDDEN, ORDER_PEG, ORDER_SHOWN_PEG, Order
from oms._core.books.peg_list cimport Peg, PegList, forget_prices, peg_list_remove
from oms._core.checks.hidden cimport book_of, hidden_left, hidden_link
from oms._core.checks.phases cimport is_masked
from oms._core.checks.ticks cimport price_ceil, price_down, price_floor, price_up
from oms._core.events.order_events cimport order_restated
from oms._core.layout.types cimport *
from oms._core.state.directory cimport FOLLOWED_BY_PEGS, Instrument, price_key
from oms._core.state.state cimport State


# The best prices that pegs follow: those of displayed orders that are no pegs.
cdef struct Followed:
    uint32_t prices[2]  # by side; 0: there is none


cdef inline bint is_trading(const State* state, const Instrument* instrument) noexcept nogil:
    return instrument.phase == PHASE_CONTINUOUS and state.numbers.is_day_open


cdef inline void followed_prices(
    Followed* followed, const State* state, const Instrument* instrument
) noexcept nogil:
    """Find the prices that pegs follow now; 0 outside continuous trading."""
    followed.prices[BOOK_BIDS] = 0
    followed.prices[BOOK_ASKS] = 0
    if is_trading(state, instrument) and not is_masked(state, instrument):
        followed.prices[BOOK_BIDS] = followed_price(state, instrument, BOOK_BIDS)
        followed.prices[BOOK_ASKS] = followed_price(state, instrument, BOOK_ASKS)


cdef inline uint32_t followed_price(
    const State* state, const Instrument* instrument, uint32_t book_side
) noexcept nogil:
    """The best price of a displayed order that is no peg, or pegs would follow each other."""
    cdef uint32_t best = instrument.book.ladders[book_side].best
    if UNLIKELY(state.pool.orders[state.levels.levels[best].head].flags & ORDER_PEG):
        return price_behind_pegs(state, &instrument.book.ladders[book_side])
    return state.levels.levels[best].price


cdef inline uint32_t price_behind_pegs(const State* state, const Ladder* ladder) noexcept nogil:
    """Search past displayed pegs, SHOWN_PEGS_MAX at most, for the first order that is none."""
    cdef LevelWalk walk
    cdef uint32_t level, slot
    rare()
    level_start(&walk, &state.levels, ladder)
    level = level_next(&walk)
    while level:
        slot = state.levels.levels[level].head
        while slot:
            if not state.pool.orders[slot].flags & ORDER_PEG:
                return state.levels.levels[level].price
            slot = state.pool.orders[slot].next
        level = level_next(&walk)
    return 0


cdef inline bint is_noted(const PegList* its, const Followed* followed) noexcept nogil:
    """Whether the instrument's pegs have followed these prices already."""
    return its.bid == followed.prices[BOOK_BIDS] and its.ask == followed.prices[BOOK_ASKS]


cdef inline uint32_t peg_price(
    const State* state, const Order* order, const Peg* peg, const Followed* followed
) noexcept nogil:
    """The price that a peg should have now; 0: suspended."""
    cdef const Instrument* instrument = &state.instruments[order.instrument_id]
    cdef uint32_t book_side = side_of(order.side)
    cdef int64_t own = followed.prices[book_side]
    cdef int64_t opposite = followed.prices[book_side ^ 1]
    cdef bint is_middle = (  # its price may be between ticks
        peg.ord_type == TYPE_PEG_MIDPOINT and peg.offset == 0 and not peg.shows
    )
    cdef int64_t twice = own + opposite
    cdef int64_t price = 0
    if peg.ord_type == TYPE_PEG_PRIMARY:
        twice = 2 * own
    elif peg.ord_type == TYPE_PEG_MARKET:
        twice = 2 * opposite
    if (own == 0 and peg.ord_type != TYPE_PEG_MARKET) or (
        opposite == 0 and peg.ord_type != TYPE_PEG_PRIMARY
    ):
        return 0
    if order.side == SIDE_BUY:
        twice += 2 * <int64_t>peg.offset
        if twice > 0:
            price = twice // 2 if is_middle else price_floor(state, instrument, twice // 2)
        price = min(price, <int64_t>order.price)
        if opposite and not is_middle:
            price = min(price, price_down(state, instrument, opposite))
        return <uint32_t>price
    twice -= 2 * <int64_t>peg.offset
    if twice > 0:
        twice = (twice + 1) // 2
        price = twice if is_middle else price_ceil(state, instrument, twice)
    price = max(price, <int64_t>order.price)
    if opposite and not is_middle:
        price = max(price, price_up(state, instrument, opposite))
    return <uint32_t>price if price <= PRICE_MAX else 0


cdef inline void peg_link(State* state, uint32_t slot, uint32_t price) noexcept nogil:
    """Append a suspended peg to the level of a price."""
    cdef Order* order = &state.pool.orders[slot]
    cdef Instrument* instrument = &state.instruments[order.instrument_id]
    cdef uint32_t cap = order.price
    rare()
    order.price = price  # the level is found by it
    if state.pegs.pegs[slot].shows:
        order.flags |= ORDER_SHOWN_PEG
        book_link(
            &state.levels, &instrument.book, state.pool.orders, slot, price_key(instrument, price)
        )
    else:
        hidden_link(state, slot, price_key(instrument, price))
    order.price = cap
    state.pegs.pegs[slot].price = price


cdef inline void peg_unlink(State* state, uint32_t slot) noexcept nogil:
    """Remove a peg from its level; it keeps its flags for its last event."""
    cdef Order* order = &state.pool.orders[slot]
    book_unlink(&state.levels, book_of(state, order), state.pool.orders, slot)
    if order.flags & ORDER_HIDDEN:
        hidden_left(state, order)


cdef inline void publish_place(
    State* state, uint32_t slot, uint32_t price, uint64_t stood_as
) noexcept nogil:
    """Write ORDER_RESTATED for a displayed peg: its new price and public number, or that it is
    suspended (0).

    `stood_as`: its public number at the price that it has just left; 0: it was suspended.
    """
    cdef uint64_t number = state.pool.public_ids[slot]
    cdef EventRecord* event
    if price:
        state.numbers.order_id += 1
        number = state.numbers.order_id
    event = order_restated(
        state, slot, state.pool.orders[slot].leaves if price else 0, number, RESTATED_PRICE
    )
    event.price = price
    event.cl_ord_id[0] = stood_as


cdef inline void peg_stand(
    State* state, uint32_t slot, uint32_t price, uint64_t stood_as
) noexcept nogil:
    """Put a suspended peg at a price; `stood_as`: as in `publish_place`."""
    peg_link(state, slot, price)
    if state.pegs.pegs[slot].shows:
        publish_place(state, slot, price, stood_as)


cdef inline void peg_suspend(State* state, uint32_t slot, bint is_said) noexcept nogil:
    """Remove a peg from its level; `is_said`: publish it if it was displayed."""
    cdef Order* order = &state.pool.orders[slot]
    if is_said and order.flags & ORDER_SHOWN_PEG:
        publish_place(state, slot, 0, 0)
    peg_unlink(state, slot)
    order.flags &= ~<uint32_t>(ORDER_HIDDEN | ORDER_SHOWN_PEG)
    order.level = 0
    order.next = 0
    order.prev = 0
    state.pegs.pegs[slot].price = 0


cdef inline void suspend_pegs(State* state, uint32_t instrument_id) noexcept nogil:
    """Suspend all pegs of an instrument, when continuous trading ends."""
    cdef PegList* its = &state.pegs.lists[instrument_id]
    cdef uint32_t slot = its.first
    rare()
    while slot:
        if state.pegs.pegs[slot].price:
            peg_suspend(state, slot, True)
        slot = state.pegs.pegs[slot].next
    forget_prices(its)


cdef inline void leave_peg_list(State* state, uint32_t slot) noexcept nogil:
    """Remove a peg that is in no level from its instrument's list."""
    cdef uint32_t id = state.pool.orders[slot].instrument_id
    rare()
    peg_list_remove(&state.pegs, id, slot)
    if state.pegs.lists[id].count == 0:
        state.instruments[id].followers &= ~FOLLOWED_BY_PEGS


cdef inline void leave_pegs(State* state, uint32_t slot) noexcept nogil:
    """Remove a peg from its level, if it has one, and from its instrument's list."""
    rare()
    if state.pegs.pegs[slot].price:
        peg_unlink(state, slot)
    leave_peg_list(state, slot)
