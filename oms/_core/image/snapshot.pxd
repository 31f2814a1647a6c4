"""Writes the whole state as a snapshot: versioned and checksummed.

Called by the engine class. Layout: a header, then 64-bit words in the order of the `write_...`
functions; orders are in the order of their books, so that linking them again gives the same queues.
Promises: a restored engine does exactly what the saved one would have done, including which slots
are used next and both digests.
"""

from libc.string cimport memcpy

from oms._core.books.calls cimport Call, call_queue_at
from oms._core.books.order_pool cimport (
    FeeTerms, ORDER_HAS_FEES, ORDER_HAS_PUBLIC_ID, ORDER_HAS_RESERVE, ORDER_HAS_TERMS, ORDER_PEG,
    ORDER_STOP, Order,
    Reserve, free_slots, has_time,
)
from oms._core.books.peg_list cimport Peg
from oms._core.books.timers cimport timer_due
from oms._core.books.triggers cimport Stop
from oms._core.checks.order_walk cimport PARTS, OrderWalk, first_order, next_order
from oms._core.image.absence_image cimport write_absences
from oms._core.image.collateral_image cimport write_sale_prices
from oms._core.image.day_basis_image cimport write_day_basis
from oms._core.image.movements_image cimport write_movements
from oms._core.image.limits_image cimport put_limits
from oms._core.image.officer_image cimport write_officers
from oms._core.image.reference_data_image cimport write_isins, write_tick_tables
from oms._core.image.scales_image cimport write_earlier_scales
from oms._core.image.snapshot_busts cimport write_positions_before
from oms._core.image.snapshot_identities cimport write_identities
from oms._core.image.snapshot_links cimport write_day_limits, write_links
from oms._core.image.snapshot_names cimport pass_last_names, write_names
from oms._core.image.sums_image cimport write_order_sums
from oms._core.image.valuations_image cimport write_valuations
from oms._core.image.writer cimport Writer, put, put_block
from oms._core.layout.types cimport *
from oms._core.state.directory cimport Instrument
from oms._core.state.hash cimport folded, mix_lanes
from oms._core.state.key_table cimport KeptKey, KeyTable, key_at
from oms._core.state.ledger cimport Account, Position
from oms._core.state.limits cimport Recent, recent_at
from oms._core.state.sessions cimport (
    BEGAN_NS, LOGIN_OUT_SEQ, MSG_SEQS, Session, numbers_of, session_oldest, session_outcome,
)
from oms._core.state.state cimport (
    Capacities, Numbers, State, acts_count, grant_of, keyed_count, ring_of,
)
from oms._core.state.state_parts cimport (
    ActOutcome, CancelTask, Currency, FeeSchedule, History, KeyedPosting, MOVING_BYTES, TradeRecord,
)
from oms._core.state.trades cimport first_trade, trade_find

cdef enum:
    # New in 7: client order ids, messages numbered in both directions, long names, credentials.
    # From rule version 9 on, the history, links, daily limits and acts follow at the end.
    SNAPSHOT_VERSION = 7
    SNAPSHOT_VERSION_OLDEST = 6
    SNAPSHOT_HEADER_WORDS = 4  # magic, version, size in words, checksum

cdef extern from *:
    """
    #define QUORATE_SNAPSHOT_MAGIC 0x3150414E53524F51ULL /* "QORSNAP1" */
    """
    const uint64_t SNAPSHOT_MAGIC "QUORATE_SNAPSHOT_MAGIC"

cdef inline uint64_t checksum(const uint64_t* words, uint64_t count) noexcept nogil:
    """Hash a snapshot without its header, but with its version and length."""
    cdef uint64_t lanes[4]
    cdef uint64_t tail[4]
    cdef uint64_t whole = (count - SNAPSHOT_HEADER_WORDS) & ~<uint64_t>3
    cdef uint64_t i
    for i in range(4):
        lanes[i] = count + i + (words[1] << 40)
        tail[i] = 0
    mix_lanes(lanes, &words[SNAPSHOT_HEADER_WORDS], whole * sizeof(uint64_t))
    for i in range(SNAPSHOT_HEADER_WORDS + whole, count):
        tail[i - SNAPSHOT_HEADER_WORDS - whole] = words[i]
    mix_lanes(lanes, tail, sizeof(tail))
    return folded(lanes)


cdef inline void write_snapshot(Writer* writer, const State* state) noexcept nogil:
    """Write a whole snapshot with its header; the caller frees `writer.words`."""
    writer.words = NULL
    writer.count = 0
    writer.capacity = 0
    each(put, writer, SNAPSHOT_MAGIC, SNAPSHOT_VERSION, 0, 0)
    put_block(writer, &state.numbers, sizeof(Numbers))
    if state.numbers.has_genesis:
        put_block(writer, &state.capacities, sizeof(Capacities))
        each(put, writer, state.currencies_max, state.currency_count)
        put_block(writer, &state.currencies[1], state.currency_count * sizeof(Currency))
        write_directory(writer, state)
        write_sessions(writer, state)
        write_positions(writer, state)
        write_orders(writer, state)
        put(writer, state.work.count)
        put_block(writer, state.work.tasks, state.work.count * sizeof(CancelTask))
        put(writer, state.keys_taken)
        put_block(writer, state.keyed, keyed_count(state) * sizeof(KeyedPosting))
        put(writer, state.fee_count)
        put_block(writer, &state.fees[1], state.fee_count * sizeof(FeeSchedule))
        write_trades(writer, state)
        write_calls(writer, state)
        write_pegs(writer, state)
        write_limits(writer, state)
        each(put, writer, state.restating.up_to, state.restating.last_number)
        put_block(writer, &state.moving, MOVING_BYTES)
        write_names(writer, state)
        pass_last_names(<State*>state, writer, NULL)
        write_identities(writer, state)
        if state.numbers.rule_version >= RULES_RESTORE:
            put_block(writer, &state.history, sizeof(History))
        if state.numbers.rule_version >= RULES_LINKS:
            write_links(writer, state)
            write_day_limits(writer, state)
            write_positions_before(writer, state)
        if state.numbers.rule_version >= RULES_ACTS:
            each(put, writer, state.directory_changes, state.acts_taken)
            put_block(writer, state.acts, acts_count(state) * sizeof(ActOutcome))
        if state.numbers.rule_version >= RULES_GUARANTEES:
            write_earlier_scales(writer, state)
            write_officers(writer, state)
            write_day_basis(writer, state)
            put(writer, <uint64_t>state.rules_10_since_ns)
        if state.numbers.rule_version >= RULES_BUST_REPLAY:
            write_movements(writer, state)
        if state.numbers.rule_version >= RULES_ORDER_SUMS:
            write_order_sums(writer, state)
        if state.numbers.rule_version >= RULES_BUSTED_STATUS:
            put(writer, <uint64_t>state.rules_12_since_ns)
        if state.numbers.rule_version >= RULES_LASTING_KEYS:
            write_payment_keys(writer, &state.payment_keys)
        if state.numbers.rule_version >= RULES_GROWTH:
            put(writer, state.next_trades_max)
        if state.numbers.rule_version >= RULES_CARRIED_REPORTS:
            write_absences(writer, state)
        if state.numbers.rule_version >= RULES_SALE_VALUES:
            write_valuations(writer, state)
        if state.numbers.rule_version >= RULES_REQUIRED_FIELDS:
            put(writer, <uint64_t>state.rules_14_since_ns)
        if state.numbers.rule_version >= RULES_ISIN:
            write_isins(writer, state)
        write_sale_prices(writer, state)
    writer.words[2] = writer.count
    writer.words[3] = checksum(writer.words, writer.count)


cdef inline void write_payment_keys(Writer* writer, const KeyTable* table) noexcept nogil:
    cdef uint32_t number
    put(writer, table.count)
    for number in range(table.count):
        put_block(writer, key_at(table, number), sizeof(KeptKey))


cdef inline void write_directory(Writer* writer, const State* state) noexcept nogil:
    """Write instruments, participants, accounts, users and grants."""
    cdef const Instrument* instrument
    cdef uint32_t i, account, currency
    write_tick_tables(writer, state)
    for i in range(1, state.numbers.instrument_count + 1):
        instrument = &state.instruments[i]
        each(
            put, writer, instrument.symbol, instrument.last_price, instrument.reference_price,
            instrument.tick_size, instrument.topic_seq, instrument.lot_size,
            instrument.price_collar, instrument.market_collar, instrument.phase,
            instrument.price_scale | <uint64_t>instrument.new_shares << 32, instrument.currency_id,
            instrument.shares_issued,
            instrument.is_killed | instrument.is_delisted << 1 | instrument.dividend_count << 2,
            instrument.restriction, instrument.tick_table,
            instrument.quantity_scale | <uint64_t>instrument.old_shares << 32,
            instrument.scaled_match_id, state.triggers.watches[i].low,
            state.triggers.watches[i].high, state.triggers.watches[i].base,
        )
    for i in range(1, state.numbers.participant_count + 1):
        put_block(writer, &state.participants[i], sizeof(state.participants[i]))
    for i in range(1, state.numbers.account_count + 1):
        write_account(writer, &state.accounts[i])
        put(writer, state.groups[i])
        for currency in range(2, state.currency_count + 1):
            put(writer, <uint64_t>state.balances[currency][i].cash)
    for i in range(1, state.numbers.user_count + 1):
        put_block(writer, &state.users[i], sizeof(state.users[i]))
        for account in range(state.numbers.account_count + 1):
            if grant_of(state, i, account)[0]:
                put(writer, <uint64_t>account << 32 | grant_of(state, i, account)[0])
        put(writer, 0)  # ends this user's grants, none of which is 0


cdef inline void write_account(Writer* writer, const Account* account) noexcept nogil:
    each(
        put, writer, account.cash, account.hold, account.topic_seq, account.max_order_qty,
        account.max_order_value, account.long_limit, account.short_limit,
        account.participant_id | <uint64_t>account.self_trade << 16
        | <uint64_t>account.is_killed << 24 | <uint64_t>account.firm << 32,
        account.fee_schedule | <uint64_t>account.may_owe << 8,
    )


cdef inline void write_limits(Writer* writer, const State* state) noexcept nogil:
    """Write the defaults, then each account's limits with its recent orders, then the sessions'."""
    cdef const Recent* ring
    cdef uint32_t i, place
    put(writer, <uint64_t>state.accounts[0].max_order_qty)
    put(writer, <uint64_t>state.accounts[0].max_order_value)
    put(writer, <uint64_t>state.accounts[0].long_limit)
    put(writer, <uint64_t>state.accounts[0].short_limit)
    for i in range(state.numbers.account_count + 1):
        put_limits(writer, &state.account_limits[i])
        for place in range(state.account_limits[i].count):
            ring = recent_at(
                &state.account_limits[i], ring_of(state, i), state.capacities.duplicates_max,
                place,
            )
            put_block(writer, ring, sizeof(Recent))
    for i in range(state.numbers.session_count + 1):
        put_limits(writer, &state.session_limits[i])


cdef inline void write_sessions(Writer* writer, const State* state) noexcept nogil:
    cdef const Session* session
    cdef uint64_t seq
    cdef uint32_t i
    for i in range(1, state.numbers.session_count + 1):
        session = &state.sessions[i]
        each(
            put, writer, session.client_seq, session.out_seq, session.conn_epoch,
            numbers_of(session), session.user_id, session.is_logged_in, session.protocol,
            session.default_account_id, session.login_nonce, session.gateway_id, session.options,
            session.is_killed, session.window[MSG_SEQS], session.window[LOGIN_OUT_SEQ],
            session.window[BEGAN_NS],
        )
        for seq in range(session_oldest(session), session.client_seq + 1):
            put(writer, session_outcome(session, seq))


cdef inline void write_positions(Writer* writer, const State* state) noexcept nogil:
    """Write positions in the order in which they were made, which restores their slots."""
    cdef const Position* position
    cdef uint32_t i
    put(writer, state.positions.count)
    for i in range(state.positions.count):
        position = &state.positions.positions[state.positions.made[i]]
        each(
            put, writer, <uint64_t>position.account_id << 32 | position.instrument_id, position.qty,
            position.restriction, position.cost, position.realised,
        )


cdef inline void write_orders(Writer* writer, const State* state) noexcept nogil:
    """Write the free slots, the number of orders, and the orders by the order of order_walk.pxd."""
    cdef OrderWalk walk
    cdef uint32_t slot = state.pool.free_head
    cdef uint32_t i, part
    each(put, writer, state.pool.highest, free_slots(&state.pool))
    while slot:
        put(writer, slot)
        slot = state.pool.orders[slot].next
    put(writer, state.pool.live)
    for part in range(<uint32_t>PARTS):
        for i in range(1, state.numbers.instrument_count + 1):
            slot = first_order(&walk, state, i, part)
            while slot:
                write_order(writer, state, slot)
                slot = next_order(&walk, slot)


cdef inline void write_trades(Writer* writer, const State* state) noexcept nogil:
    """Write the trades that can be busted, each after a word 1; then 0."""
    cdef const TradeRecord* trade
    cdef uint64_t match_id
    each(put, writer, state.trades_max, state.day_match_id)
    for match_id in range(first_trade(state), state.numbers.match_id + 1):
        trade = trade_find(state, match_id)
        if trade != NULL:
            put(writer, 1)
            put_block(writer, trade, sizeof(TradeRecord))
    put(writer, 0)


cdef inline void write_fee_terms(Writer* writer, const FeeTerms* terms) noexcept nogil:
    put(writer, <uint32_t>terms.maker_rate | <uint64_t><uint32_t>terms.taker_rate << 32)
    put(writer, terms.fee_account_id | <uint64_t>terms.carry << 32)
    put(writer, <uint64_t>terms.held)


cdef inline void write_order(Writer* writer, const State* state, uint32_t slot) noexcept nogil:
    """Write an order's record, its slot in place of links, then its data in other arrays."""
    cdef const Order* order = &state.pool.orders[slot]
    cdef Order image
    memcpy(&image, order, sizeof(Order))
    image.next = slot
    image.prev = 0
    image.level = 0
    image.position = 0  # found again by account and instrument
    image.chain = 0
    put_block(writer, &image, sizeof(Order))
    if order.flags & ORDER_STOP:
        put_block(writer, &state.triggers.stops[slot], sizeof(Stop))
    if order.flags & ORDER_PEG:
        write_peg(writer, &state.pegs.pegs[slot])
    if has_time(order.time_in_force):
        put(writer, <uint64_t>timer_due(&state.timers, slot))
    if order.flags & ORDER_HAS_RESERVE:
        put_block(writer, &state.pool.reserves[slot], sizeof(Reserve))
    if order.flags & ORDER_HAS_PUBLIC_ID:
        put(writer, state.pool.public_ids[slot])
    if order.flags & ORDER_HAS_FEES:
        write_fee_terms(writer, &state.pool.fees[slot])
    if order.flags & ORDER_HAS_TERMS:
        put_block(writer, &state.pool.terms[slot], sizeof(OrderTerms))


cdef inline void write_calls(Writer* writer, const State* state) noexcept nogil:
    """Write auction calls with the orders only for them, then the queue of uncrosses."""
    cdef const Call* call
    cdef uint32_t slot, i
    for i in range(1, state.numbers.instrument_count + 1):
        call = &state.calls.calls[i]
        each(
            put, writer,
            state.instruments[i].is_crossable | <uint64_t>call.stage << 8
            | <uint64_t>call.next_phase << 16 | <uint64_t>call.is_extended << 24
            | <uint64_t>call.clamp << 32 | <uint64_t>call.delayed_phase << 40
            | <uint64_t>call.halt_rank << 48,
            timer_due(&state.calls.timers, i), call.price, call.volume, call.said_price,
            call.said_volume, call.said_imbalance,
            <uint64_t>call.dynamic_bps << 32 | call.static_bps, call.pause_ns, call.band_reference,
        )
        if state.numbers.rule_version >= RULES_GUARANTEES:
            each(put, writer, call.first_match_id, call.standing)
        slot = call.first
        while slot:
            put(writer, slot)
            slot = state.calls.links[slot].next
        put(writer, 0)
    put(writer, state.calls.count)
    for i in range(state.calls.count):
        put(writer, call_queue_at(&state.calls, i))


cdef inline void write_peg(Writer* writer, const Peg* peg) noexcept nogil:
    put(writer, <uint64_t>peg.price << 32 | <uint32_t>peg.offset)
    put(writer, <uint64_t>peg.shows << 16 | <uint64_t>peg.self_trade << 8 | peg.ord_type)


cdef inline void write_pegs(Writer* writer, const State* state) noexcept nogil:
    """Write the pegs of each instrument in order, with the progress of their pass; then 0."""
    cdef uint32_t slot, i
    for i in range(1, state.numbers.instrument_count + 1):
        slot = state.pegs.lists[i].first
        if slot == 0:
            continue
        put(writer, i)
        put(writer, <uint64_t>state.pegs.lists[i].ask << 32 | state.pegs.lists[i].bid)
        put(writer, <uint64_t>state.pegs.lists[i].is_due_again << 32 | state.pegs.lists[i].next)
        while slot:
            put(writer, slot)
            slot = state.pegs.pegs[slot].next
        put(writer, 0)
    put(writer, 0)
