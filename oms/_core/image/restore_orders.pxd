"""Restores live orders from a snapshot into books, index, timers and the lists of stop orders and
pegs.

Called by the restore. Promises: an impossible order makes the snapshot unsound, and is added to no
structure.
"""

from libc.string cimport memcpy

from oms._core.admin.admin cimport is_within
from oms._core.books.dormant cimport dormant_add
from oms._core.books.order_book cimport book_link
from oms._core.books.order_index cimport index_add, index_find
from oms._core.books.order_pool cimport (
    ORDER_COLD, ORDER_DORMANT, ORDER_FLAGS, ORDER_HAS_FEES, ORDER_HAS_PUBLIC_ID, ORDER_HAS_RESERVE,
    ORDER_HAS_TERMS, ORDER_HIDDEN, ORDER_MARKET, ORDER_ON_AUCTION, ORDER_PEG, ORDER_SHOWN_PEG,
    ORDER_STOP, Order, Reserve, has_time, is_lasting,
)
from oms._core.books.peg_list cimport Peg, PegList, peg_list_add, set_due
from oms._core.books.timers cimport timer_add
from oms._core.books.triggers cimport Stop, park, queue_add, set_waiting, trailing_add
from oms._core.checks.hidden cimport hidden_link
from oms._core.checks.stop_terms cimport is_peg, is_stop, is_trailing, ratio_of
from oms._core.image.reader cimport Reader, expect, get, get_block, get_up_to
from oms._core.image.restore_money cimport read_fee_terms
from oms._core.image.restore_room cimport reserved_slot
from oms._core.layout.types cimport *
from oms._core.state.directory cimport FOLLOWED_BY_PEGS, FOLLOWED_BY_STOPS, Instrument, price_key
from oms._core.state.ledger cimport ledger_hold, position_find
from oms._core.state.state cimport State, balance_of
from oms._core.trading.peg_book cimport peg_link

cdef inline void read_orders(State* state, Reader* reader) noexcept nogil:
    cdef uint32_t highest = reserved_slot(state, reader, get(reader))
    cdef uint32_t free_count = <uint32_t>get_up_to(reader, highest)
    cdef uint8_t* is_seen = <uint8_t*>take_scratch(<size_t>highest + 1, 1)
    cdef uint32_t before = 0
    cdef uint32_t slot, live, _i
    state.pool.highest = highest
    for _i in range(free_count):
        slot = <uint32_t>get_up_to(reader, highest)
        expect(reader, slot != 0 and not is_seen[slot])
        if not reader.is_sound:
            break
        is_seen[slot] = 1
        state.pool.orders[before].next = slot  # slot 0 is scratch
        if before == 0:
            state.pool.free_head = slot
        before = slot
    live = <uint32_t>get_up_to(reader, highest - free_count)
    expect(reader, state.numbers.sweep_slot <= highest + 1)
    if reader.is_sound:
        for _i in range(live):
            read_order(state, reader, is_seen)
            if not reader.is_sound:
                break
    release_scratch(is_seen)


cdef inline void read_order(State* state, Reader* reader, uint8_t* is_seen) noexcept nogil:
    """Read one order and append it to its level: orders are stored in the order of their queues."""
    cdef Order image
    cdef Order* order
    cdef int64_t due_ns
    cdef uint32_t slot, key
    image.next = 0
    get_block(reader, &image, sizeof(Order))
    if not reader.is_sound:
        return
    slot = image.next
    expect(reader, is_within(slot, state.pool.highest) and is_order_good(state, &image))
    if reader.is_sound:
        image.position = position_find(&state.positions, image.account_id, image.instrument_id)
    if not reader.is_sound or is_seen[slot] or image.position == 0:
        reader.is_sound = False
        return
    is_seen[slot] = 1
    order = &state.pool.orders[slot]
    memcpy(order, &image, sizeof(Order))
    key = price_key(&state.instruments[order.instrument_id], order.price)
    if order.flags & ORDER_STOP:
        read_stop(state, reader, slot)
        if not reader.is_sound:
            return
    elif order.flags & ORDER_DORMANT:
        expect(reader, not order.flags & (ORDER_PEG | ORDER_HIDDEN | ORDER_HAS_RESERVE))
        if not reader.is_sound:
            return
        add_dormant(state, slot)
    elif order.flags & ORDER_PEG:
        read_peg(state, reader, slot)
        if not reader.is_sound:
            return
    elif order.flags & ORDER_HIDDEN:
        hidden_link(state, slot, key)
    else:
        book_link(
            &state.levels, &state.instruments[order.instrument_id].book, state.pool.orders, slot,
            key,
        )
    ledger_hold(
        &state.positions, balance_of(state, order), &state.positions.positions[order.position],
        &state.pool, order, order.leaves,
    )
    index_add(&state.index, state.pool.orders, slot)
    if has_time(order.time_in_force):
        due_ns = <int64_t>get_up_to(reader, <uint64_t>TIMESTAMP_MAX)
        timer_add(&state.timers, slot, order.order_id, due_ns)
    if order.flags & ORDER_HAS_RESERVE:
        get_block(reader, &state.pool.reserves[slot], sizeof(Reserve))
        expect(reader, is_within(state.pool.reserves[slot].qty, order.leaves - 1))
        expect(
            reader,
            order.leaves - state.pool.reserves[slot].qty <= state.pool.reserves[slot].peak,
        )
        if not reader.is_sound:
            state.pool.reserves[slot].qty = 0
        state.levels.levels[order.level].qty -= state.pool.reserves[slot].qty
        state.levels.reserves[order.level] += state.pool.reserves[slot].qty
        state.pool.reserved += 1
    if order.flags & ORDER_HAS_PUBLIC_ID:
        state.pool.public_ids[slot] = get_up_to(reader, state.numbers.order_id)
    if order.flags & ORDER_HAS_FEES:
        read_fee_terms(state, reader, order, slot)
    if order.flags & ORDER_HAS_TERMS:
        get_block(reader, &state.pool.terms[slot], sizeof(OrderTerms))
    state.sessions[order.session_id].live_orders += 1
    state.accounts[order.account_id].live_orders += 1
    state.pool.live += 1


cdef inline void add_dormant(State* state, uint32_t slot) noexcept nogil:
    cdef uint32_t instrument_id = state.pool.orders[slot].instrument_id
    dormant_add(&state.dormant[instrument_id], state.pool.orders, state.triggers.stops, slot)
    set_waiting(&state.triggers, instrument_id)


cdef inline void read_stop(State* state, Reader* reader, uint32_t slot) noexcept nogil:
    """Read the terms of a stop order and put it into its level, list or queue."""
    cdef const Order* order = &state.pool.orders[slot]
    cdef Instrument* instrument = &state.instruments[order.instrument_id]
    cdef Stop* stop = &state.triggers.stops[slot]
    get_block(reader, stop, sizeof(Stop))
    expect(reader, order.flags & ~<uint32_t>(ORDER_COLD | ORDER_DORMANT) == ORDER_STOP)
    expect(reader, not (order.flags & ORDER_DORMANT and stop.is_elected))
    expect(reader, is_within(stop.price, PRICE_MAX))
    expect(reader, stop.trigger <= (TRIGGER_BEST_PRICE if stop.trail else TRIGGER_IF_TOUCHED))
    expect(
        reader,
        is_stop(stop.ord_type) and is_lasting(order.time_in_force)
        or stop.is_elected and (stop.ord_type == TYPE_LIMIT or stop.ord_type == TYPE_MARKET),
    )
    expect(reader, stop.self_trade <= SELF_TRADE_DECREMENT)
    expect(reader, stop.is_elected <= 1 and is_trailing(stop.ord_type) == (stop.trail != 0))
    expect(reader, is_trailing(stop.ord_type) == (stop.first != 0))
    expect(reader, stop.trail <= PRICE_MAX or ratio_of(stop.trail) != 0)
    expect(reader, stop.first <= PRICE_MAX)
    if not reader.is_sound:
        return
    if order.flags & ORDER_DORMANT:
        add_dormant(state, slot)
        return
    if stop.is_elected:
        queue_add(&state.triggers, state.pool.orders, slot)
        set_waiting(&state.triggers, order.instrument_id)
    elif stop.trail:
        trailing_add(&state.triggers, state.pool.orders, slot)
    else:
        park(&state.triggers, state.pool.orders, slot, price_key(instrument, stop.price))
    state.triggers.watches[order.instrument_id].count += 1
    instrument.followers |= FOLLOWED_BY_STOPS


cdef inline bint is_price_good(const Order* order) noexcept nogil:
    """Whether an order's price is possible. A market order in a call has price 0 if no valid price
    is within its collar, or the next valid one above, which may exceed the maximum.
    """
    if order.flags & ORDER_MARKET:
        return order.price <= 2 * <uint32_t>PRICE_MAX
    return is_within(order.price, PRICE_MAX)


cdef inline bint is_order_good(State* state, const Order* order) noexcept nogil:
    return (
        is_within(order.session_id, state.numbers.session_count)
        and order.flags & ~<uint32_t>ORDER_FLAGS == 0
        and not (
            order.flags & ORDER_HIDDEN
            and order.flags & (ORDER_HAS_RESERVE | ORDER_HAS_PUBLIC_ID)
        )
        and is_within(order.account_id, state.numbers.account_count)
        and is_within(order.instrument_id, state.numbers.instrument_count)
        and is_within(order.leaves, ORDER_QTY_MAX)
        and order.cum <= ORDER_QTY_MAX - order.leaves
        and is_price_good(order)
        and order.time_in_force >= TIF_DAY and order.time_in_force <= TIF_AT_THE_CLOSE
        and (is_lasting(order.time_in_force) or order.flags & ORDER_STOP)
        and (order.time_in_force >= TIF_AT_THE_OPEN)
        == ((order.flags & ORDER_ON_AUCTION) != 0)
        and (
            order.side == SIDE_BUY or order.side == SIDE_SELL
            or order.side == SIDE_SELL_SHORT or order.side == SIDE_SELL_SHORT_EXEMPT
        )
        and (
            order.user_ref_num == 0 and state.numbers.rule_version >= RULES_NUMBER_BY_DAY
            or index_find(
                &state.index, state.pool.orders, order.session_id, order.user_ref_num
            )[0] == 0
        )
    )

cdef inline void read_peg(State* state, Reader* reader, uint32_t slot) noexcept nogil:
    """Read the peg's own fields and put it at its price."""
    cdef Order* order = &state.pool.orders[slot]
    cdef Peg* peg = &state.pegs.pegs[slot]
    cdef uint64_t word = get(reader)
    cdef uint32_t price = <uint32_t>(word >> 32)
    cdef uint32_t stands = order.flags & (ORDER_HIDDEN | ORDER_SHOWN_PEG)
    cdef uint64_t kind = get_up_to(reader, 0x1FFFF)
    order.next = 0
    peg.offset = <int32_t><uint32_t>word
    peg.ord_type = <uint8_t>kind
    peg.self_trade = <uint8_t>(kind >> 8)
    peg.shows = <uint8_t>(kind >> 16)
    expect(reader, is_peg(peg.ord_type) and peg.self_trade <= SELF_TRADE_DECREMENT)
    expect(reader, price <= PRICE_MAX)
    if price:
        expect(reader, stands == <uint32_t>(ORDER_SHOWN_PEG if peg.shows else ORDER_HIDDEN))
    else:
        expect(reader, stands == 0)
    expect(reader, order.flags & ~<uint32_t>ORDER_COLD == stands | <uint32_t>ORDER_PEG)
    expect(reader, peg.shows or not order.flags & ORDER_HAS_PUBLIC_ID)
    if reader.is_sound and price:
        peg_link(state, slot, price)


cdef inline void read_pegs(State* state, Reader* reader) noexcept nogil:
    """Read the lists of pegs, with the progress of their passes."""
    cdef PegList* its
    cdef uint64_t order_id
    cdef uint32_t id = <uint32_t>get_up_to(reader, state.numbers.instrument_count)
    cdef uint32_t next_slot, slot
    cdef uint64_t word
    while id:
        its = &state.pegs.lists[id]
        expect(reader, its.count == 0)
        word = get(reader)
        its.bid = <uint32_t>word
        its.ask = <uint32_t>(word >> 32)
        expect(reader, its.bid <= PRICE_MAX and its.ask <= PRICE_MAX)
        word = get_up_to(reader, 0x1FFFFFFFF)
        its.is_due_again = <uint32_t>(word >> 32)
        next_slot = <uint32_t>word
        slot = <uint32_t>get_up_to(reader, state.pool.highest)
        expect(reader, slot != 0)
        order_id = 0
        while slot and reader.is_sound:
            expect(reader, state.pool.orders[slot].order_id > order_id)
            expect(reader, state.pool.orders[slot].instrument_id == id)
            expect(reader, (state.pool.orders[slot].flags & ORDER_PEG) != 0)
            order_id = state.pool.orders[slot].order_id
            peg_list_add(&state.pegs, id, slot)
            if slot == next_slot:
                its.next = slot
            slot = <uint32_t>get_up_to(reader, state.pool.highest)
        expect(reader, its.next == next_slot)
        if not reader.is_sound:
            return
        state.instruments[id].followers |= FOLLOWED_BY_PEGS
        set_due(&state.pegs, id)
        id = <uint32_t>get_up_to(reader, state.numbers.instrument_count)
