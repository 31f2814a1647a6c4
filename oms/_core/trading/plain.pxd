"""The fast path for plain limit orders. All others take the full path.

Called first by the order commands. An order takes the fast path if no special rule holds at its
venue, session, account or instrument (gate.pxd), it is a limit order for the day or until canceled
without further terms, and it rests without trading; a cancel takes it if it cancels the whole of
such an order. Promises: does the same as the full path, or nothing and returns False. Only the full
path refuses.

Both paths call `check_terms`, `check_order_limits` and `check_funds`. The debug build also runs all
checks of the full path on each order that this path accepts, and aborts if one of them fails.
"""

from oms._core.books.ladder cimport Ladder
from oms._core.books.levels cimport level_at
from oms._core.books.order_book cimport book_unlink, reach_to, side_of, tradable_level
from oms._core.books.order_index cimport index_make_room, index_take_out
from oms._core.books.order_pool cimport Order, counted_price
from oms._core.checks.order_value cimport check_order_limits, resting_price, valuation_of
from oms._core.checks.risk cimport check_funds, check_new, check_terms, more_terms
from oms._core.checks.risk_replace cimport check_replace
from oms._core.checks.terms cimport Terms
from oms._core.events.order_events cimport book_top
from oms._core.events.order_words cimport accept_words, cancel_words, replace_words
from oms._core.layout.types cimport *
from oms._core.state.directory cimport Instrument
from oms._core.state.ledger cimport Account, Position, ledger_change, position_find
from oms._core.state.sessions cimport Session
from oms._core.state.state cimport State, grant_of, has_account, has_instrument
from oms._core.trading.placing cimport take_slot
from oms._core.trading.removal cimport give_slot
from oms._core.trading.unchanged cimport unchanged_fields


cdef extern from "plain_path.h" nogil:
    void require_accepted "quorate_require_accepted"(uint8_t reason) noexcept


cdef inline uint64_t special_terms(const OrderRecord* record) noexcept nogil:
    """Return 0 if a new order or replace is displayed and has no further terms."""
    return more_terms(record) | record.refuse_reason | (record.display == HIDES)


cdef inline bint is_plain_entry(const OrderRecord* record) noexcept nogil:
    """Whether a new order is a limit order, BUY or SELL, DAY or GTC, and has no further terms."""
    # These are bytes 1 to 3. The side and the time in force may be 1 above their first values.
    cdef uint32_t first = SIDE_BUY << 8 | TYPE_LIMIT << 16 | TIF_DAY << 24
    cdef uint32_t above = <uint32_t>(<const uint64_t*>record)[0] - first
    return (special_terms(record) | (above & <uint32_t>0xFEFFFE00)) == 0


cdef inline bint is_plain_change(const OrderRecord* record) noexcept nogil:
    """Whether a replace is complete, DAY or GTC, gives up priority, and names at most LIMIT."""
    cdef uint64_t other_types = <uint64_t>(0xFF ^ TYPE_LIMIT) << 16  # `ord_type` is byte 2.
    cdef uint64_t policies = <uint64_t>(POLICY_KEEPS_PRIORITY_ON_REDUCE | unchanged_fields()) << 32
    cdef uint64_t other_times = <uint64_t>0xFE << 24  # `time_in_force` is byte 3.
    cdef uint64_t word = (<const uint64_t*>record)[0] - (TIF_DAY << 24)
    return (
        special_terms(record) | record.account_id
        | (word & (other_types | other_times | policies))
    ) == 0


cdef inline bint is_way_free(
    const State* state, const Session* session, const Account* account,
    const Instrument* instrument, uint32_t account_id,
) noexcept nogil:
    """Whether no special rule holds for the order, and nothing follows its instrument."""
    return (
        state.gate | session.gate
        | (<const uint16_t*>&account.gate)[0]  # gate and fee_schedule
        | (<const uint32_t*>&instrument.gate)[0]  # gate, is_crossable, followers, is_held
        | (
            (grant_of(state, session.user_id, account_id)[0] ^ ENTITLED_ENTER)
            & (ENTITLED_ENTER | GRANT_DISABLED)
        )
    ) == 0


cdef inline bint enter_plainly(
    State* state, Session* session, const OrderRecord* record
) noexcept nogil:
    """Enter a new order that rests."""
    cdef Account* account = &state.accounts[record.account_id]
    cdef Account* balance
    cdef Instrument* instrument = &state.instruments[record.instrument_id]
    cdef uint32_t book_side = side_of(record.side)
    cdef Terms terms, general_terms
    cdef uint32_t position, slot, level_slot, valuation
    cdef int64_t valued
    terms.may_be_odd = False
    if not (
        is_plain_entry(record)
        and has_account(state, record.account_id)
        and has_instrument(state, record.instrument_id)
        and is_way_free(state, session, account, instrument, record.account_id)
        and check_terms(
            state, account, instrument, record.side == SIDE_BUY, False, record.price,
            record.order_qty, &terms,
        ) == REJECT_NONE
        and tradable_level(
            &instrument.book, book_side ^ 1, reach_to(book_side ^ 1, record.price)
        ) == 0
    ):
        return False
    valued = resting_price(instrument, record.side, record.price)
    if UNLIKELY(check_order_limits(
        state, account, instrument, record, record.side, TYPE_LIMIT, valued
    ) != REJECT_NONE):
        return False
    position = position_find(&state.positions, record.account_id, record.instrument_id)
    balance = &instrument.balances[record.account_id]
    if UNLIKELY(position == 0 or state.pool.live >= state.pool.orders_max) or check_funds(
        account, instrument, balance, &state.positions.positions[position], record.side,
        record.order_qty, record.price, 0, 0,
    ) != REJECT_NONE:
        return False
    if IS_DEBUG:
        require_accepted(check_new(state, session, record, &general_terms))
    valuation = valuation_of(state, valued, record.price)
    ledger_change(
        balance, &state.positions.positions[position], record.side,
        max(record.price, <int64_t>valuation) * record.order_qty, record.order_qty,
    )
    level_slot = level_at(
        &state.levels, &instrument.book.ladders[book_side], book_side, terms.price_key,
        <uint32_t>record.price,
    )
    index_make_room(&state.index, state.pool.orders)
    slot = take_slot(state, session, account)
    state.pool.valuations[slot] = valuation
    accept_words(state, session, account, slot, level_slot, position, record)
    if instrument.book.ladders[book_side].best == level_slot:
        book_top(state, instrument, record.instrument_id)
    return True


cdef inline bint replace_plainly(
    State* state, Session* session, uint32_t* link, const OrderRecord* record
) noexcept nogil:
    """Replace an order by one that rests, too; `link` leads to it."""
    cdef uint32_t slot = link[0]
    cdef Order* order = &state.pool.orders[slot]
    cdef Account* account = &state.accounts[order.account_id]
    cdef Account* balance
    cdef Position* position = &state.positions.positions[order.position]
    cdef Instrument* instrument = &state.instruments[order.instrument_id]
    cdef const Ladder* ladder = &instrument.book.ladders[side_of(order.side)]
    cdef int64_t qty = <int64_t>record.order_qty - order.cum
    cdef int64_t before, after, valued
    cdef bint is_moved, was_best
    cdef uint32_t book_side = side_of(order.side)
    cdef uint32_t level_slot
    cdef Terms terms, general_terms
    terms.may_be_odd = False
    if not (
        is_plain_change(record) and is_order_plain(state, order) and qty > 0
        and is_way_free(state, session, account, instrument, order.account_id)
        and check_terms(
            state, account, instrument, order.side == SIDE_BUY, False, record.price,
            record.order_qty, &terms,
        ) == REJECT_NONE
        and tradable_level(
            &instrument.book, side_of(order.side) ^ 1,
            reach_to(side_of(order.side) ^ 1, record.price),
        ) == 0
    ):
        return False
    valued = resting_price(instrument, order.side, record.price)
    if UNLIKELY(check_order_limits(
        state, account, instrument, record, order.side, TYPE_LIMIT, valued
    ) != REJECT_NONE):
        return False
    balance = &instrument.balances[order.account_id]
    before = counted_price(&state.pool, order) * order.leaves
    if check_funds(
        account, instrument, balance, position, order.side, qty, record.price, order.leaves, before
    ) != REJECT_NONE:
        return False
    if IS_DEBUG:
        require_accepted(check_replace(state, session, order, record, &general_terms))
    is_moved = (order.price != record.price) | (order.leaves != qty)
    was_best = ladder.best == order.level
    session.last_user_ref_num = record.user_ref_num
    if (order.price != record.price) | (qty >= order.leaves):  # A reduction keeps its valuation.
        state.pool.valuations[slot] = valuation_of(state, valued, record.price)
    after = max(record.price, <int64_t>state.pool.valuations[slot]) * qty
    ledger_change(balance, position, order.side, after - before, qty - order.leaves)
    book_unlink(&state.levels, &instrument.book, state.pool.orders, slot)
    link[0] = order.chain  # it is added to the index again with its new number
    level_slot = level_at(
        &state.levels, &instrument.book.ladders[book_side], book_side, terms.price_key,
        <uint32_t>record.price,
    )
    replace_words(state, session, account, slot, level_slot, <uint32_t>qty, record)
    if is_moved & (was_best | (ladder.best == level_slot)):
        book_top(state, instrument, order.instrument_id)
    return True


cdef inline bint is_order_plain(const State* state, const Order* order) noexcept nogil:
    """Whether a live order has no flags and no time of its own, and no mass cancel is under way."""
    return (order.flags | (order.time_in_force > TIF_FOK) | state.work.count) == 0


cdef inline bint cancel_plainly(
    State* state, Session* session, uint32_t* link, const OrderRecord* record
) noexcept nogil:
    """Cancel a whole resting order; `link` leads to it."""
    cdef uint32_t slot = link[0]
    cdef Order* order = &state.pool.orders[slot]
    cdef Account* account = &state.accounts[order.account_id]
    cdef Instrument* instrument = &state.instruments[order.instrument_id]
    cdef int64_t cut = order.leaves
    cdef bint was_best
    if (
        (order.user_ref_num == 0)  # there is none, or it has none any more
        | (record.order_qty > order.cum) | (not is_order_plain(state, order))
        | instrument.is_crossable | instrument.followers | record.refuse_reason | record.side
        | ((session.gate | account.gate) & GATE_RATE)
    ) != 0:
        return False
    was_best = instrument.book.ladders[side_of(order.side)].best == order.level
    ledger_change(
        &instrument.balances[order.account_id], &state.positions.positions[order.position],
        order.side, -(counted_price(&state.pool, order) * cut), -cut,
    )
    book_unlink(&state.levels, &instrument.book, state.pool.orders, slot)
    index_take_out(&state.index, state.pool.orders, link)
    cancel_words(state, session, account, slot, record)
    give_slot(state, session, account, slot)
    if was_best:
        book_top(state, instrument, order.instrument_id)
    return True
