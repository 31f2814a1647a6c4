"""Restores the state from a snapshot; every number is checked before it is used as an index.

Called by the engine class. Promises: reads only within the given bytes; returns False for anything
that `snapshot.pxd` would not have written, and then the caller drops the half-built state.
"""

from libc.string cimport memset

from oms._core.admin.admin cimport fill_capacities, has_rules, is_within
from oms._core.admin.capacities cimport are_capacities_good
from oms._core.admin.tick_admin cimport settle_grid
from oms._core.checks.breach cimport BREACH_OF_LIMIT, BREACH_OF_LIMIT_AGAIN, BREACH_OF_TRIP
from oms._core.checks.close_only cimport review_close_only
from oms._core.checks.gate cimport set_gates
from oms._core.image.absence_image cimport read_absences
from oms._core.image.collateral_image cimport derive_collateral, read_sale_prices
from oms._core.image.day_basis_image cimport read_day_basis
from oms._core.image.movements_image cimport read_movements
from oms._core.image.officer_image cimport read_officers
from oms._core.image.reader cimport Reader, expect, get, get_block, get_money, get_up_to
from oms._core.image.reference_data_image cimport read_isins, read_tick_tables
from oms._core.image.restore_calls cimport read_calls, read_moving
from oms._core.image.restore_money cimport (
    read_currencies, read_fees, read_keyed, read_limits, read_trades,
)
from oms._core.image.restore_orders cimport read_orders, read_pegs
from oms._core.image.snapshot cimport (
    SNAPSHOT_HEADER_WORDS, SNAPSHOT_MAGIC, SNAPSHOT_VERSION, SNAPSHOT_VERSION_OLDEST, checksum,
)
from oms._core.image.snapshot_busts cimport read_positions_before
from oms._core.image.snapshot_identities cimport begin_identities, read_identities
from oms._core.image.snapshot_links cimport read_day_limits, read_links
from oms._core.image.snapshot_names cimport pass_last_names, read_names
from oms._core.image.sums_image cimport read_order_sums
from oms._core.image.valuations_image cimport read_valuations
from oms._core.image.walk cimport broken_promise
from oms._core.image.scales_image cimport read_earlier_scales
from oms._core.layout.types cimport *
from oms._core.state.directory cimport Instrument
from oms._core.state.key_table cimport KeptKey, KeyTable, key_add, key_find, owner_of_key
from oms._core.state.ledger cimport Account, position_find, position_make
from oms._core.state.names cimport name_take
from oms._core.state.order_names cimport ABOVE_DATES
from oms._core.state.sessions cimport (
    BEGAN_NS, LOGIN_OUT_SEQ, MSG_SEQS, OLDER, Session, WINDOW_WORDS, session_oldest,
)
from oms._core.state.state cimport (
    Capacities, Numbers, State, acts_count, grant_of, positions_with_restrictions, state_open,
)
from oms._core.state.state_parts cimport ActOutcome, CancelTask, TASKS_MAX, TASK_BYTES_BEFORE_7
from oms._core.trading.mass_cancel cimport is_scope
from oms._core.trading.restate cimport restart_restating

cdef enum:
    CAPACITIES_BYTES_BEFORE_7 = 48  # up to shown_pegs_max


cdef inline bint is_version_read(uint64_t version) noexcept nogil:
    return SNAPSHOT_VERSION_OLDEST <= version <= SNAPSHOT_VERSION


cdef inline uint64_t version_of(const uint64_t* words, uint64_t size) noexcept nogil:
    """The version of a snapshot; 0: the bytes are none."""
    if size < SNAPSHOT_HEADER_WORDS * sizeof(uint64_t) or words[0] != SNAPSHOT_MAGIC:
        return 0
    return words[1]


cdef inline bint is_snapshot(const uint64_t* words, uint64_t size) noexcept nogil:
    """Whether the bytes are a whole snapshot that can be read, by version and checksum."""
    cdef uint64_t count = size // sizeof(uint64_t)
    return (
        size % sizeof(uint64_t) == 0
        and size >= SNAPSHOT_HEADER_WORDS * sizeof(uint64_t) + sizeof(Numbers)
        and is_version_read(version_of(words, size))
        and words[2] == count
        and words[3] == checksum(words, count)
    )


cdef inline bint read_snapshot(
    State* state, const uint64_t* words, uint64_t size, const Capacities* raised
) noexcept nogil:
    """Build a cleared state from a snapshot; False: invalid, the caller closes `state`.

    `raised` replaces the snapshot's capacities, unless it is NULL.
    """
    cdef Reader reader
    cdef Capacities capacities
    if not is_snapshot(words, size):
        return False
    reader.words = words
    reader.at = SNAPSHOT_HEADER_WORDS
    reader.count = size // sizeof(uint64_t)
    reader.version = words[1]
    reader.is_sound = True
    get_block(&reader, &state.numbers, sizeof(Numbers))
    if not state.numbers.has_genesis:
        return reader.is_sound and reader.at == reader.count
    memset(&capacities, 0, sizeof(Capacities))
    get_block(
        &reader, &capacities,
        sizeof(Capacities) if reader.version >= 7 else CAPACITIES_BYTES_BEFORE_7,
    )
    if raised != NULL:
        capacities = raised[0]
    fill_capacities(&capacities, state.numbers.rule_version)
    if not (reader.is_sound and are_capacities_good(&capacities, state.numbers.rule_version)):
        return False
    if not are_numbers_good(&state.numbers, &capacities):
        return False
    state_open(state, &capacities)
    read_currencies(state, &reader)
    if not reader.is_sound:
        return False
    read_instruments(state, &reader)
    read_parties(state, &reader)
    if reader.is_sound:
        read_sessions(state, &reader)
    if reader.is_sound:
        read_positions(state, &reader)
    if reader.is_sound:
        read_orders(state, &reader)
    if reader.is_sound:
        read_tasks(state, &reader)
    if reader.is_sound:
        read_keyed(state, &reader)
        read_fees(state, &reader)
        read_trades(state, &reader)
    if reader.is_sound:
        read_calls(state, &reader)
    if reader.is_sound:
        read_pegs(state, &reader)
    if reader.is_sound:
        read_limits(state, &reader)
    if reader.is_sound:
        derive_collateral(state)
        state.restating.up_to = get_up_to(&reader, state.numbers.order_id)
        state.restating.last_number = get_up_to(&reader, state.numbers.order_id)
        restart_restating(state)
        read_moving(state, &reader)
    if reader.version < 7:
        begin_identities(state)
    elif reader.is_sound:
        read_names(state, &reader)
        pass_last_names(state, NULL, &reader)
        read_identities(state, &reader)
    if reader.is_sound and state.numbers.rule_version >= RULES_RESTORE:
        read_history(state, &reader)
    if reader.is_sound and state.numbers.rule_version >= RULES_LINKS:
        read_links(state, &reader)
        read_day_limits(state, &reader)
        read_positions_before(state, &reader)
    if reader.is_sound and state.numbers.rule_version >= RULES_ACTS:
        read_acts(state, &reader)
    if reader.is_sound and state.numbers.rule_version >= RULES_GUARANTEES:
        read_earlier_scales(state, &reader)
        read_officers(state, &reader)
        read_day_basis(state, &reader)
        state.rules_10_since_ns = <int64_t>get_up_to(&reader, state.numbers.last_timestamp)
    if reader.is_sound and state.numbers.rule_version >= RULES_BUST_REPLAY:
        read_movements(state, &reader)
    if reader.is_sound and state.numbers.rule_version >= RULES_ORDER_SUMS:
        read_order_sums(state, &reader)
    if reader.is_sound and state.numbers.rule_version >= RULES_BUSTED_STATUS:
        state.rules_12_since_ns = <int64_t>get_up_to(&reader, state.numbers.last_timestamp)
    if reader.is_sound and state.numbers.rule_version >= RULES_LASTING_KEYS:
        read_payment_keys(state, &reader)
    if reader.is_sound and state.numbers.rule_version >= RULES_GROWTH:
        state.next_trades_max = <uint32_t>get_up_to(&reader, TRADES_MAX)
        expect(&reader, state.next_trades_max == 0 or state.next_trades_max > state.trades_max)
    if reader.is_sound and state.numbers.rule_version >= RULES_CARRIED_REPORTS:
        read_absences(state, &reader)
    if reader.is_sound and state.numbers.rule_version >= RULES_SALE_VALUES:
        read_valuations(state, &reader)
    if reader.is_sound and state.numbers.rule_version >= RULES_REQUIRED_FIELDS:
        state.rules_14_since_ns = <int64_t>get_up_to(&reader, state.numbers.last_timestamp)
    if reader.is_sound and state.numbers.rule_version >= RULES_ISIN:
        read_isins(state, &reader)
    if reader.is_sound:
        read_sale_prices(state, &reader)
    if not reader.is_sound or reader.at != reader.count:
        return False
    set_gates(state)
    review_close_only(state)
    return broken_promise(state) == 0


cdef inline void read_payment_keys(State* state, Reader* reader) noexcept nogil:
    """Read the keys, which are distinct and in the order of their times."""
    cdef KeyTable* table = &state.payment_keys
    cdef uint32_t count = <uint32_t>get_up_to(reader, table.capacity)
    cdef int64_t earlier_ns = 0
    cdef KeptKey kept
    cdef uint32_t _i
    expect(reader, state.keys_taken == 0)
    for _i in range(count):
        memset(&kept, 0, sizeof(KeptKey))
        get_block(reader, &kept, sizeof(KeptKey))
        expect(reader, kept.posting.key != 0 and kept.posting.currency_id <= state.currency_count)
        expect(reader, earlier_ns <= kept.time_ns <= state.numbers.last_timestamp)
        expect(reader, key_find(table, kept.posting.key, owner_of_key(&kept.posting)) == NULL)
        if not reader.is_sound:
            return
        key_add(table, &kept.posting, kept.time_ns)
        earlier_ns = kept.time_ns


cdef inline void read_history(State* state, Reader* reader) noexcept nogil:
    state.history.rules_9_since_ns = <int64_t>get_up_to(
        reader, <uint64_t>state.numbers.last_timestamp
    )
    state.history.number = get_up_to(reader, HISTORY_MAX)
    state.history.restored_ns = <int64_t>get_up_to(reader, <uint64_t>state.numbers.last_timestamp)
    state.history.first_restored_ns = <int64_t>get_up_to(
        reader, <uint64_t>state.history.restored_ns
    )
    if state.history.number < HISTORY_MIN:
        expect(reader, state.history.number == 0 and state.history.restored_ns == 0)


cdef inline void read_acts(State* state, Reader* reader) noexcept nogil:
    cdef const ActOutcome* act
    cdef uint32_t i
    state.directory_changes = get_up_to(reader, state.numbers.event_seq)
    state.acts_taken = get_up_to(reader, state.numbers.event_seq)
    get_block(reader, state.acts, acts_count(state) * sizeof(ActOutcome))
    for i in range(acts_count(state)):
        act = &state.acts[i]
        expect(reader, act.key != 0 and is_within(act.user_id, state.numbers.user_count))
        expect(reader, act.applied <= ACT_COMMANDS_MAX and act.reason <= 0xFF)


cdef inline bint are_numbers_good(
    const Numbers* numbers, const Capacities* capacities
) noexcept nogil:
    return (
        numbers.has_genesis == 1 and has_rules(numbers.rule_version)
        and (numbers.name_date == 0 or numbers.name_date == ABOVE_DATES + numbers.names_forgotten)
        and numbers.is_day_open <= 1 and numbers.is_killed <= 1
        and numbers.instrument_count <= capacities.instruments_max
        and numbers.participant_count <= capacities.participants_max
        and numbers.account_count <= capacities.accounts_max
        and numbers.user_count <= capacities.users_max
        and numbers.session_count <= capacities.sessions_max
    )


cdef inline uint32_t get_collar(Reader* reader) noexcept nogil:
    """A collar in basis points or ticks."""
    cdef uint32_t collar = <uint32_t>get_up_to(reader, COLLAR_IN_TICKS + COLLAR_TICKS_MAX)
    expect(reader, collar <= BPS or collar > COLLAR_IN_TICKS)
    return collar


cdef inline uint8_t get_scale(Reader* reader, uint32_t* shares) noexcept nogil:
    """A scale; the upper half of the word is one number of the splits' ratio."""
    cdef uint64_t word = get_up_to(reader, (<uint64_t>ALL_SPLITS_MAX + 1 << 32) - 1)
    expect(reader, <uint32_t>word <= MONEY_SCALE)
    shares[0] = <uint32_t>(word >> 32)
    return <uint8_t>word


cdef inline void read_status(
    const State* state, Reader* reader, Instrument* instrument
) noexcept nogil:
    """Read whether an instrument is stopped by a kill switch, and whether it is delisted.

    The bits above those two count its dividends.
    """
    cdef bint has_actions = state.numbers.rule_version >= RULES_CORPORATE_ACTIONS
    cdef uint64_t word = get_up_to(reader, 0xFFFF << 2 | 3 if has_actions else 1)
    instrument.is_killed = word & 1
    instrument.is_delisted = word >> 1 & 1
    instrument.dividend_count = <uint16_t>(word >> 2)
    expect(reader, instrument.phase == PHASE_CLOSED or not instrument.is_delisted)


cdef inline void read_instruments(State* state, Reader* reader) noexcept nogil:
    cdef Instrument* instrument
    cdef uint64_t tick
    cdef uint32_t i
    read_tick_tables(state, reader)
    for i in range(1, state.numbers.instrument_count + 1):
        instrument = &state.instruments[i]
        instrument.symbol = get(reader)
        name_take(&state.symbols, i, instrument.symbol, 0)
        instrument.last_price = <int64_t>get_up_to(reader, 2 * <uint64_t>PRICE_MAX)
        instrument.reference_price = <int64_t>get_up_to(reader, PRICE_MAX)
        tick = get_up_to(reader, PRICE_MAX)
        expect(reader, tick >= 1)
        instrument.tick_size = <int64_t>tick if tick else 1
        instrument.topic_seq = get(reader)
        instrument.lot_size = <uint32_t>get_up_to(reader, 0xFFFFFFFF)
        expect(reader, instrument.lot_size >= 1)
        instrument.price_collar = get_collar(reader)
        instrument.market_collar = get_collar(reader)
        instrument.phase = <uint8_t>get_up_to(reader, PHASE_CLOSED)
        expect(reader, instrument.phase >= PHASE_PRE_OPEN)
        instrument.price_scale = get_scale(reader, &instrument.new_shares)
        instrument.currency_id = <uint8_t>get_up_to(reader, state.currency_count)
        expect(reader, instrument.currency_id != 0)
        instrument.balances = state.balances[instrument.currency_id]
        instrument.shares_issued = <int64_t>get(reader)
        read_status(state, reader, instrument)
        instrument.restriction = <uint8_t>get_up_to(reader, RESTRICTION_ALL)
        instrument.tick_table = <uint8_t>get_up_to(reader, state.tick_table_count)
        instrument.quantity_scale = get_scale(reader, &instrument.old_shares)
        instrument.is_split = instrument.new_shares != 0
        expect(reader, instrument.is_split == (instrument.old_shares != 0))
        instrument.scaled_match_id = get_up_to(reader, state.numbers.match_id)
        settle_grid(state, i)
        state.triggers.watches[i].seen = <uint32_t>instrument.last_price
        state.triggers.watches[i].low = <uint32_t>get_up_to(reader, PRICE_MAX)
        state.triggers.watches[i].high = <uint32_t>get_up_to(reader, PRICE_MAX)
        state.triggers.watches[i].base = <uint32_t>get_up_to(reader, PRICE_MAX)


cdef inline void read_parties(State* state, Reader* reader) noexcept nogil:
    """Read participants, accounts, users and grants."""
    cdef uint64_t grant
    cdef uint32_t currency, i
    for i in range(1, state.numbers.participant_count + 1):
        get_block(reader, &state.participants[i], sizeof(state.participants[i]))
    for i in range(1, state.numbers.account_count + 1):
        read_account(reader, &state.accounts[i])
        name_take(&state.firms, i, state.accounts[i].firm, 0)
        state.groups[i] = <uint32_t>get_up_to(reader, 0xFFFFFFFF)
        for currency in range(2, state.currency_count + 1):
            state.balances[currency][i].cash = <int64_t>get(reader)
    for i in range(1, state.numbers.user_count + 1):
        get_block(reader, &state.users[i], sizeof(state.users[i]))
        name_take(&state.user_names, i, state.users[i].name[0], state.users[i].name[1])
        grant = get(reader)
        while grant:
            expect(reader, grant >> 32 <= state.numbers.account_count)
            expect(reader, is_within(<uint32_t>grant & ~GRANT_DISABLED, ENTITLED_ALL))
            if not reader.is_sound:
                return
            grant_of(state, i, <uint32_t>(grant >> 32))[0] = <uint8_t>grant
            grant = get(reader)


cdef inline void read_account(Reader* reader, Account* account) noexcept nogil:
    cdef uint64_t word
    account.cash = <int64_t>get(reader)
    get(reader)  # the hold is computed from the orders
    account.topic_seq = get(reader)
    account.max_order_qty = <int64_t>get(reader)
    account.max_order_value = <int64_t>get(reader)
    account.long_limit = <int64_t>get(reader)
    account.short_limit = <int64_t>get(reader)
    word = get(reader)
    account.participant_id = <uint16_t>word
    account.self_trade = <uint8_t>(word >> 16)
    account.is_killed = <uint8_t>(word >> 24)
    account.firm = <uint32_t>(word >> 32)
    expect(reader, account.self_trade <= SELF_TRADE_DECREMENT and account.is_killed <= 1)
    word = get_up_to(reader, 0x1FF)
    account.fee_schedule = <uint8_t>word
    account.may_owe = <uint8_t>(word >> 8)


cdef inline void read_sessions(State* state, Reader* reader) noexcept nogil:
    cdef Session* session
    cdef uint64_t seq, numbers
    cdef uint32_t i
    for i in range(1, state.numbers.session_count + 1):
        session = &state.sessions[i]
        session.window = &state.windows[<size_t>i * WINDOW_WORDS]
        session.client_seq = get_up_to(reader, <uint64_t>1 << 62)
        session.out_seq = get(reader)
        session.conn_epoch = <uint32_t>get_up_to(reader, 0xFFFFFFFF)
        numbers = get(reader)
        session.last_user_ref_num = <uint32_t>numbers
        session.window[OLDER] = numbers >> 32
        expect(
            reader,
            numbers >> 32 == 0 or state.numbers.rule_version >= RULES_NUMBER_BY_DAY
            and numbers >> 32 > session.last_user_ref_num,
        )
        session.user_id = <uint16_t>get_up_to(reader, state.numbers.user_count)
        expect(reader, session.user_id >= 1)
        session.is_logged_in = <uint8_t>get_up_to(reader, 1)
        session.protocol = <uint8_t>get_up_to(reader, PROTOCOL_ADMIN)
        expect(reader, session.protocol >= PROTOCOL_OUCH)
        session.default_account_id = <uint32_t>get_up_to(reader, state.numbers.account_count)
        session.login_nonce = get(reader)
        session.gateway_id = get(reader)
        session.options = <uint8_t>get_up_to(reader, OPTION_ALL)
        session.is_killed = <uint8_t>get_up_to(reader, 1)
        state.copies.readers += session.options & OPTION_READS_COPIES != 0
        if reader.version >= 7:
            session.window[MSG_SEQS] = get(reader)
            session.window[LOGIN_OUT_SEQ] = get(reader)
            session.window[BEGAN_NS] = get(reader)
        for seq in range(session_oldest(session), session.client_seq + 1):
            session.window[seq & (OUTCOME_WINDOW - 1)] = get(reader)


cdef inline void read_positions(State* state, Reader* reader) noexcept nogil:
    cdef uint64_t key
    cdef uint32_t count = <uint32_t>get_up_to(reader, positions_with_restrictions(state))
    cdef uint32_t account_id, instrument_id, slot, _i
    for _i in range(count):
        key = get(reader)
        account_id = <uint32_t>(key >> 32)
        instrument_id = <uint32_t>key
        expect(reader, is_within(account_id, state.numbers.account_count))
        expect(reader, is_within(instrument_id, state.numbers.instrument_count))
        if not reader.is_sound or position_find(&state.positions, account_id, instrument_id):
            reader.is_sound = False
            return
        slot = position_make(&state.positions, account_id, instrument_id)
        state.positions.positions[slot].qty = <int64_t>get(reader)
        state.positions.positions[slot].restriction = <uint8_t>get_up_to(reader, RESTRICTION_ALL)
        if state.positions.positions[slot].restriction:
            state.accounts[account_id].restrictions += 1
        state.positions.positions[slot].cost = get_money(reader)
        state.positions.positions[slot].realised = get_money(reader)


cdef inline void read_tasks(State* state, Reader* reader) noexcept nogil:
    """Read unfinished mass cancels and lists; disconnects and trips have at most two each."""
    cdef const CancelTask* task
    cdef uint32_t byte
    cdef uint32_t disconnects = 0
    cdef uint32_t trips = 0
    cdef uint32_t lists = 0  # The lists with places of their own, which other tasks overtake.
    cdef bint is_trip
    cdef uint32_t i
    state.work.count = <uint32_t>get_up_to(reader, TASKS_MAX)
    for i in range(state.work.count):
        get_block(
            reader, &state.work.tasks[i],
            sizeof(CancelTask) if reader.version >= 7 else TASK_BYTES_BEFORE_7,
        )
    if not reader.is_sound:
        state.work.count = 0
        return
    for i in range(state.work.count):
        task = &state.work.tasks[i]
        expect(reader, task.next_slot != 0 and task.next_slot <= task.last_slot)
        expect(reader, task.last_slot <= state.pool.highest and is_scope(task.side))
        expect(reader, task.is_admin <= 1 and task.is_disconnect <= 1)
        is_trip = task.is_disconnect and task.breach == BREACH_OF_TRIP
        if task.breach != BREACH_OF_LIMIT_AGAIN or not task.is_admin:
            expect(reader, is_trip or task.breach <= BREACH_OF_LIMIT * task.is_admin)
        expect(reader, task.is_question <= 1)
        expect(reader, not task.is_question or task.asked_by <= state.numbers.session_count)
        expect(reader, not task.is_question or task.of_account_id <= state.numbers.account_count)
        expect(reader, i == lists or not task.is_disconnect or task.next_slot == 1)
        for byte in range(sizeof(task.reserved)):
            expect(reader, task.reserved[byte] == 0)
        lists += task.is_question != 0 and state.numbers.rule_version >= RULES_CANCELS_FIRST
        trips += is_trip
        disconnects += task.is_disconnect != 0 and not is_trip
    expect(reader, disconnects <= 2 and trips <= 2 and lists <= LISTS_MAX)
    expect(reader, state.work.count - disconnects - trips - lists <= MASS_CANCELS_MAX)
