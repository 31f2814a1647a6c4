"""Trades an incoming order with plain ones: the fast path of nearly every match.

Called by the matcher. An order is plain while it has no flag: it shows all of itself and pays no
fees. Values that are the same for all fills are computed once for the incoming order, and an
event's words are written in pairs where both are known. Promises: the same events and the same
money as `match_once`, which handles all other orders.
"""

from oms._core.books.levels cimport Level, level_drop
from oms._core.books.order_book cimport side_of
from oms._core.books.order_index cimport index_home, index_remove_from
from oms._core.books.order_pool cimport Order, OrderWords, counted_price
from oms._core.events.order_events cimport both
from oms._core.layout.event_buffer cimport buffer_take_three
from oms._core.layout.types cimport *
from oms._core.state.directory cimport Instrument
from oms._core.state.ledger cimport (
    Account, Position, hold_collateral, ledger_fill, ledger_pay, position_move,
)
from oms._core.state.sessions cimport Session
from oms._core.state.state cimport State, may_match
from oms._core.trading.bust cimport note_trade
from oms._core.trading.cost_replay cimport note_position
from oms._core.trading.removal cimport give_slot

# The incoming order of a run of fills, and the words that all its events share.
cdef struct Taker:
    Session* session
    Account* account
    Account* balance
    Position* position
    bint is_buy
    uint64_t executed  # in its ORDER_EXECUTED the words KIND,
    pair of_order  # TIMESTAMP and OWNER,
    pair of_command  # CLIENT_SEQ and NAMES
    uint64_t order_id
    uint64_t traded  # in a TRADE the words KIND,
    pair of_instrument  # TIMESTAMP and OWNER


cdef inline void taker_start(
    State* state, Instrument* instrument, Taker* taker, const Order* order,
    const OrderRecord* record,
) noexcept nogil:
    """Collect what the incoming order's matches have in common."""
    cdef uint64_t timestamp = <uint64_t>state.numbers.last_timestamp
    taker.session = &state.sessions[order.session_id]
    taker.account = &state.accounts[order.account_id]
    taker.balance = &instrument.balances[order.account_id]
    taker.position = &state.positions.positions[order.position]
    taker.is_buy = order.side == SIDE_BUY
    taker.executed = both(
        EVENT_ORDER_EXECUTED | <uint32_t>order.side << 8 | <uint32_t>LIQUIDITY_REMOVED << 16,
        order.session_id,
    )
    taker.of_order = paired(timestamp, both(order.account_id, order.instrument_id))
    taker.of_command = paired(record.client_seq, both(record.conn_epoch, order.user_ref_num))
    taker.order_id = order.order_id
    taker.traded = EVENT_TRADE | <uint64_t>order.side << 8
    taker.of_instrument = paired(timestamp, both(0, order.instrument_id))


cdef inline void fill_level(
    State* state, Instrument* instrument, Taker* taker, Order* incoming, uint32_t level_slot
) noexcept nogil:
    """Trade with the plain orders at the head of a level, until one is not plain or the entry has
    no matches left. The caller has checked that it has one.
    """
    cdef Order* orders = state.pool.orders
    cdef Level* level = &state.levels.levels[level_slot]
    cdef int64_t price = level.price
    cdef uint32_t slot = level.head
    cdef uint32_t left = incoming.leaves
    cdef Order* resting
    cdef uint32_t* home
    cdef uint32_t behind, leaves, qty
    cdef Session* session
    cdef Account* account
    while left and slot and orders[slot].flags == 0 and may_match(state):
        resting = &orders[slot]
        behind = resting.next
        prefetch(&orders[behind])
        home = index_home(&state.index, orders, slot)
        prefetch(home)
        qty = min(resting.leaves, left)
        leaves = resting.leaves - qty
        left -= qty
        session = &state.sessions[resting.session_id]
        account = &state.accounts[resting.account_id]
        fill(
            state, instrument, taker, session, account, <const OrderWords*>resting, incoming, price,
            qty, leaves, left,
        )
        if leaves:
            resting.leaves = leaves
            resting.cum += qty
            break
        index_remove_from(&state.index, orders, slot, home)
        give_slot(state, session, account, slot)
        slot = behind
    qty = incoming.leaves - left
    incoming.leaves = left
    incoming.cum += qty
    ledger_pay(taker.balance, taker.is_buy, price * qty)
    instrument.last_price = price
    level.qty -= qty
    level.head = slot
    orders[slot].prev = 0
    if slot == 0:
        level_drop(&state.levels, &instrument.book.ladders[side_of(incoming.side) ^ 1], level_slot)


cdef inline void fill(
    State* state, Instrument* instrument, Taker* taker, Session* session, Account* account,
    const OrderWords* resting, const Order* incoming, int64_t price, uint32_t qty, uint32_t leaves,
    uint32_t left,
) noexcept nogil:
    """Write the three events of a match, and book both sides except for the taker's cash. `leaves`
    and `left`: what is left of the resting and of the incoming order.
    """
    cdef uint64_t* given = <uint64_t*>buffer_take_three(&state.buffer)  # the resting order's event,
    cdef uint64_t* taken = &given[WORD_COUNT]  # the incoming one's,
    cdef uint64_t* trade = &given[2 * WORD_COUNT]  # the public's
    cdef uint64_t event_seq = state.numbers.event_seq + state.buffer.count
    cdef uint64_t match_id = state.numbers.match_id + 1
    cdef uint32_t side = <uint32_t>(resting.terms >> 32) & 0xFF
    cdef uint64_t out_seq = session.out_seq + 1
    cdef uint64_t topic_seq = account.topic_seq + 1
    cdef Position* position
    state.numbers.match_id = match_id
    session.out_seq = out_seq
    account.topic_seq = topic_seq
    given[WORD_KIND] = both(
        EVENT_ORDER_EXECUTED | side << 8 | <uint32_t>LIQUIDITY_ADDED << 16,
        <uint32_t>resting.names & 0xFFFF,
    )
    given[WORD_EVENT_SEQ] = event_seq - 2
    given[WORD_OUT_SEQ] = out_seq
    given[WORD_TOPIC_SEQ] = topic_seq
    given[WORD_TIMESTAMP] = <uint64_t>state.numbers.last_timestamp
    given[WORD_OWNER] = resting.owner
    given[WORD_CLIENT_SEQ] = 0
    given[WORD_NAMES] = resting.names >> 32 << 32
    given[WORD_ORDER_ID] = resting.order_id
    write_match(given, price, both(qty, leaves), match_id)
    out_seq = taker.session.out_seq + 1
    topic_seq = taker.account.topic_seq + 1
    taker.session.out_seq = out_seq
    taker.account.topic_seq = topic_seq
    taken[WORD_KIND] = taker.executed
    taken[WORD_EVENT_SEQ] = event_seq - 1
    taken[WORD_OUT_SEQ] = out_seq
    taken[WORD_TOPIC_SEQ] = topic_seq
    put_pair(&taken[WORD_TIMESTAMP], taker.of_order)
    put_pair(&taken[WORD_CLIENT_SEQ], taker.of_command)
    taken[WORD_ORDER_ID] = taker.order_id
    write_match(taken, price, both(qty, left), match_id)
    topic_seq = instrument.topic_seq + 1
    instrument.topic_seq = topic_seq
    trade[WORD_KIND] = taker.traded
    trade[WORD_EVENT_SEQ] = event_seq
    trade[WORD_OUT_SEQ] = 0
    trade[WORD_TOPIC_SEQ] = topic_seq
    put_pair(&trade[WORD_TIMESTAMP], taker.of_instrument)
    put_pair(&trade[WORD_CLIENT_SEQ], paired(0, 0))
    trade[WORD_ORDER_ID] = 0
    write_match(trade, price, qty, match_id)
    if UNLIKELY(state.trades_max != 0):
        note_fill(state, instrument, <const Order*>resting, incoming, price, qty)
    position = &state.positions.positions[<uint32_t>resting.terms]
    ledger_fill(
        &instrument.balances[<uint32_t>resting.owner], position, <uint8_t>side, price, qty,
        counted_price(&state.pool, <const Order*>resting),
    )
    if UNLIKELY(position.has_collateral):  # The taker has none (`is_plain` in matcher.pxd).
        hold_collateral(&state.positions, position, <const Order*>resting, -<int64_t>qty)
    position_move(taker.position, qty if taker.is_buy else -<int64_t>qty, price)


cdef inline void note_fill(
    State* state, Instrument* instrument, const Order* resting, const Order* incoming,
    int64_t price, uint32_t qty,
) noexcept nogil:
    """Record a trade that can be busted, before either of its sides is booked."""
    cdef const Position* position = &state.positions.positions[resting.position]
    cdef bint is_buy = resting.side == SIDE_BUY
    cdef Position booked
    note_trade(state, instrument, resting, incoming, price, qty)
    note_position(state, state.numbers.match_id, position, is_buy)
    if incoming.position == resting.position:  # The resting side is booked first.
        booked = position[0]
        position_move(&booked, qty if is_buy else -<int64_t>qty, price)
        position = &booked
    else:
        position = &state.positions.positions[incoming.position]
    note_position(state, state.numbers.match_id, position, not is_buy)


cdef inline void write_match(
    uint64_t* words, int64_t price, uint64_t quantities, uint64_t match_id
) noexcept nogil:
    """Write the words from the price on, which all three events have in common."""
    words[WORD_PRICE] = <uint64_t>price
    put_pair(&words[WORD_QTY], paired(quantities, 0))
    put_pair(&words[WORD_MATCH_ID], paired(match_id, 0))
    put_pair(&words[WORD_PUBLIC_ID], paired(0, 0))
