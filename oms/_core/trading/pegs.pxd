"""Enters and replaces pegs, and moves them when the best prices change.

Called by the order commands, and after each command once stop orders are done. Promises: no peg
moves in the middle of a command; one entry examines at most WORK_STEPS_MAX of them, the rest in the
next entries; after a peg that trades, stop orders are checked before the next peg moves.
"""

from libc.string cimport memset

from oms._core.books.order_book cimport BOOK_ASKS, BOOK_BIDS
from oms._core.books.order_index cimport index_add, index_remove
from oms._core.books.order_pool cimport (
    ORDER_CALLED, ORDER_HAS_FEES, ORDER_HAS_SUMS, ORDER_PEG, Order, has_time, public_id_of,
)
from oms._core.books.peg_list cimport Peg, PegList, Pegs, clear_due, due_words, peg_list_add
from oms._core.books.timers cimport timer_drop
from oms._core.checks.fees cimport hold_fees, settle_terms
from oms._core.checks.hidden cimport first_level, is_hiding
from oms._core.checks.late_checks cimport broken_limit
from oms._core.checks.risk cimport limit_reach
from oms._core.checks.terms cimport Terms
from oms._core.events.order_events cimport Top, order_canceled, order_opened, top_changed, top_of
from oms._core.layout.types cimport *
from oms._core.state.directory cimport FOLLOWED_BY_PEGS, Instrument
from oms._core.state.ledger cimport ledger_hold
from oms._core.state.state cimport State, balance_of
from oms._core.trading.limit_cuts cimport check_again
from oms._core.trading.matcher cimport match_with_care, opposite_of, start_timer
from oms._core.trading.peg_book cimport (
    Followed, followed_prices, is_noted, leave_peg_list, peg_price, peg_stand, peg_suspend,
)
from oms._core.trading.phase_change cimport pause_trading
from oms._core.trading.removal cimport order_freed, reduce_in_place, release_and_unlink


# ---- entering


cdef inline void write_peg_terms(
    const State* state, Peg* peg, const OrderRecord* record
) noexcept nogil:
    """Copy a record's terms to a peg, except its type, which a replace does not change."""
    peg.offset = record.peg_offset
    peg.self_trade = record.self_trade
    peg.shows = not is_hiding(record)


cdef inline uint32_t match_peg(
    State* state, Order* order, const Peg* peg, const OrderRecord* record
) noexcept nogil:
    """Trade an incoming peg with orders that it reaches. Returns its price; 0: suspended."""
    cdef Instrument* instrument = &state.instruments[order.instrument_id]
    cdef Followed followed
    cdef Terms terms
    cdef uint32_t price, qty
    cdef uint8_t broken
    followed_prices(&followed, state, instrument)
    price = peg_price(state, order, peg, &followed)
    if price == 0 or order.leaves == 0:
        return price
    broken = broken_limit(state, order, price, order.leaves)
    if broken:
        qty, order.leaves = order.leaves, 0
        order_canceled(state, order, order.price, qty, 0, CANCELED_SYSTEM, NULL).reject_reason = (
            broken
        )
        return 0
    if first_level(state, order.instrument_id, opposite_of(order.side), price) == 0:
        return price
    terms.worst = price
    if instrument.gate:
        limit_reach(state, order.instrument_id, record, order.side == SIDE_BUY, &terms)
    match_with_care(state, instrument, order, terms.worst, record)
    return price


cdef inline void rest_peg(
    State* state, uint32_t slot, uint32_t price, const OrderRecord* record
) noexcept nogil:
    """Put what is left of an incoming peg, in its slot, at a price, or suspend it (0)."""
    cdef Order* order = &state.pool.orders[slot]
    cdef Instrument* instrument = &state.instruments[order.instrument_id]
    cdef PegList* its = &state.pegs.lists[order.instrument_id]
    cdef Followed followed
    rare()
    ledger_hold(
        &state.positions, balance_of(state, order), &state.positions.positions[order.position],
        &state.pool, order, order.leaves,
    )
    hold_fees(state, order, order.leaves)
    index_add(&state.index, state.pool.orders, slot)
    if has_time(order.time_in_force):
        start_timer(state, slot, record)
    followed_prices(&followed, state, instrument)
    if not is_noted(its, &followed):
        its.is_due_again = 1
    peg_list_add(&state.pegs, order.instrument_id, slot)
    instrument.followers |= FOLLOWED_BY_PEGS
    order.level = 0
    order.next = 0
    order.prev = 0
    state.pegs.pegs[slot].price = 0
    if price:
        peg_stand(state, slot, price, 0)


cdef inline void replace_peg(State* state, uint32_t slot, const OrderRecord* record) noexcept nogil:
    """Replace a peg, after the checks: it enters again, or is only reduced."""
    cdef Order* order = &state.pool.orders[slot]
    cdef Peg* peg = &state.pegs.pegs[slot]
    cdef Instrument* instrument = &state.instruments[order.instrument_id]
    cdef Top before
    cdef uint32_t had_fees, price
    cdef bint is_cut = (
        record.policy & POLICY_KEEPS_PRIORITY_ON_REDUCE
        and record.price == order.price and record.peg_offset == peg.offset
        and is_hiding(record) != peg.shows
        and record.order_qty > order.cum and record.order_qty < order.cum + order.leaves
    )
    rare()
    top_of(&before, state, instrument)
    if is_cut:
        reduce_in_place(state, order, slot, order.cum + order.leaves - record.order_qty)
    else:
        release_and_unlink(state, slot)
        had_fees = order.flags & ORDER_HAS_FEES
        order.flags = order.flags & (ORDER_CALLED | ORDER_HAS_SUMS) | ORDER_PEG
        if state.accounts[order.account_id].fee_schedule:
            settle_terms(state, order, not had_fees)
        state.numbers.order_id += 1
        order.order_id = state.numbers.order_id
        order.price = <uint32_t>record.price
        order.leaves = record.order_qty - order.cum if record.order_qty > order.cum else 0
    index_remove(&state.index, state.pool.orders, slot)
    timer_drop(&state.timers, slot)
    order.user_ref_num = record.user_ref_num
    order.time_in_force = record.time_in_force
    write_peg_terms(state, peg, record)
    order_opened(state, EVENT_ORDER_REPLACED, order, peg.ord_type, record.orig_user_ref_num, record)
    if is_cut:
        index_add(&state.index, state.pool.orders, slot)
        if has_time(order.time_in_force):
            start_timer(state, slot, record)
    else:
        price = match_peg(state, order, peg, record)
        if order.leaves:
            rest_peg(state, slot, price, record)
        else:
            order_freed(state, slot)
    top_changed(state, instrument, order.instrument_id, &before)


# ---- following


cdef inline uint32_t next_peg_list(State* state, Followed* followed) noexcept nogil:
    """The first instrument whose pegs need a pass, and the prices that they follow; 0: none."""
    cdef Pegs* pegs = &state.pegs
    cdef const PegList* its
    cdef uint32_t words = <uint32_t>due_words(pegs.instruments_max)
    cdef uint32_t word = 0
    cdef uint32_t id
    while pegs.due_count:
        while word < words and pegs.due[word] == 0:
            word += 1
        id = word * 64
        while not (pegs.due[word] >> (id & 63)) & 1:
            id += 1
        its = &pegs.lists[id]
        if its.count:
            followed_prices(followed, state, &state.instruments[id])
            if its.next or its.is_due_again or not is_noted(its, followed):
                return id
        clear_due(pegs, id)
    return 0


cdef inline bint are_pegs_due(State* state) noexcept nogil:
    cdef Followed followed
    return next_peg_list(state, &followed) != 0


cdef inline bint follow_prices(State* state) noexcept nogil:
    """Examine one peg, if one needs it and the entry has steps left. Returns whether it did."""
    cdef Followed followed
    cdef uint32_t id = next_peg_list(state, &followed)
    cdef PegList* its = &state.pegs.lists[id]
    cdef const Peg* peg
    cdef uint32_t slot, price
    if id == 0 or state.pegs.steps_left == 0:
        return False
    state.pegs.steps_left -= 1
    if its.next == 0:
        its.next = its.first
        its.is_due_again = 0
    elif not is_noted(its, &followed):
        its.is_due_again = 1
    its.bid = followed.prices[BOOK_BIDS]
    its.ask = followed.prices[BOOK_ASKS]
    slot = its.next
    peg = &state.pegs.pegs[slot]
    its.next = peg.next
    price = peg_price(state, &state.pool.orders[slot], peg, &followed)
    if price != peg.price:
        move_peg(state, slot, price)
    return True


cdef inline void move_peg(State* state, uint32_t slot, uint32_t price) noexcept nogil:
    """Move a peg to another price as if it entered there; 0: suspend it."""
    cdef Order* order = &state.pool.orders[slot]
    cdef Instrument* instrument = &state.instruments[order.instrument_id]
    cdef uint32_t id = order.instrument_id
    cdef bint shows = state.pegs.pegs[slot].shows
    cdef bint is_met = price != 0 and (first_level(state, id, opposite_of(order.side), price) != 0)
    cdef bint is_straight = price != 0 and not is_met  # published as one move, without a suspension
    cdef uint64_t stood_as = 0
    cdef Top before
    top_of(&before, state, instrument)
    if price and check_again(state, slot, price):
        top_changed(state, instrument, id, &before)
        if order.leaves == 0:
            return
        top_of(&before, state, instrument)
    if state.pegs.pegs[slot].price:
        if is_straight:
            stood_as = public_id_of(&state.pool, order)
        peg_suspend(state, slot, not is_straight)
    if is_met:
        trade_peg(state, slot)
    elif price:
        peg_stand(state, slot, price, stood_as)
    if is_met or shows:
        top_changed(state, instrument, id, &before)
    if UNLIKELY(state.stopped_id != 0):
        pause_trading(state)


cdef inline void trade_peg(State* state, uint32_t slot) noexcept nogil:
    """Trade a suspended peg with the orders that it reaches, and put the rest at its new price."""
    cdef Order* order = &state.pool.orders[slot]
    cdef const Peg* peg = &state.pegs.pegs[slot]
    cdef OrderRecord record
    cdef uint32_t price
    rare()
    memset(&record, 0, sizeof(OrderRecord))
    record.price = order.price
    record.self_trade = peg.self_trade
    ledger_hold(
        &state.positions, balance_of(state, order), &state.positions.positions[order.position],
        &state.pool, order, -<int64_t>order.leaves,
    )
    hold_fees(state, order, 0)
    price = match_peg(state, order, peg, &record)
    if order.leaves:
        ledger_hold(
            &state.positions, balance_of(state, order), &state.positions.positions[order.position],
            &state.pool, order, order.leaves,
        )
        hold_fees(state, order, order.leaves)
        peg_stand(state, slot, price, 0)
    else:
        leave_peg_list(state, slot)
        index_remove(&state.index, state.pool.orders, slot)
        order_freed(state, slot)
