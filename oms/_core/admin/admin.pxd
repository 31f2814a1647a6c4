"""Administrative commands for the venue's rules, instruments and accounts' limits.

Called by the dispatcher, in genesis mode and for admitted commands. Each `apply_...` checks ids
first, then references, then values; it returns a RejectReason and has no effect unless it is NONE.
Promises: only the files of this folder write the directory.
"""

from oms._core.admin.capacities cimport are_capacities_good
from oms._core.admin.link_basis cimport derive_link_bases
from oms._core.admin.payment_keys cimport begin_lasting_keys
from oms._core.admin.scale_admin cimport are_scales_good
from oms._core.admin.tick_admin cimport has_orders, settle_grid
from oms._core.books.triggers cimport set_waiting
from oms._core.checks.close_only cimport review_close_only
from oms._core.checks.gate cimport instrument_gate, venue_gate
from oms._core.checks.officer_limits cimport adopt_officer_limits, forget_officer
from oms._core.checks.phases cimport collects, halt_rank, is_phase, stray_order
from oms._core.layout.types cimport *
from oms._core.state.directory cimport Instrument
from oms._core.state.key_table cimport key_table_clear
from oms._core.state.ledger cimport Account, positions_begin
from oms._core.state.names cimport is_taken, name_take
from oms._core.state.order_names cimport ABOVE_DATES, names_count_anew
from oms._core.state.state cimport (
    Capacities, State, bad, has_account, has_currency, has_instrument, is_no_name, state_open,
    trades_open,
)
from oms._core.trading.day_limits cimport clear_day_usage
from oms._core.trading.last_price cimport correct_last_price
from oms._core.trading.logins cimport (
    begin_fix_days, begin_marks, begin_stated_resets, restart_fix_numbers,
)
from oms._core.trading.phase_change cimport publish_phase
from oms._core.trading.movement_notes cimport note_price
from oms._core.trading.revaluation cimport value_open_sales


cdef inline bint is_within(uint32_t value, uint32_t bound) noexcept nogil:
    return value != 0 and value <= bound


cdef inline void fill_capacities(Capacities* capacities, uint32_t rule_version) noexcept nogil:
    """Set the defaults for capacities that GENESIS, or a snapshot of version 6, leaves at 0."""
    if capacities.duplicates_max == 0:
        capacities.duplicates_max = DUPLICATES_MAX
    if capacities.stops_max == 0:
        capacities.stops_max = STOPS_MAX
    if capacities.trailing_stops_max == 0:
        capacities.trailing_stops_max = TRAILING_STOPS_MAX
    if capacities.pegs_max == 0:
        capacities.pegs_max = PEGS_MAX
    if capacities.shown_pegs_max == 0:
        capacities.shown_pegs_max = SHOWN_PEGS_MAX
    if capacities.client_order_ids_max == 0:
        capacities.client_order_ids_max = CLIENT_ORDER_IDS_MAX
    if rule_version < RULES_LASTING_KEYS:
        capacities.payment_keys_max = 0
    elif capacities.payment_keys_max == 0:
        capacities.payment_keys_max = PAYMENT_KEYS_MAX


cdef inline bint has_rules(uint32_t rule_version) noexcept nogil:
    return RULES_OLDEST <= rule_version <= RULES_KNOWN


cdef inline void begin_rules(State* state, uint32_t rule_version) noexcept nogil:
    """Gateways need the start of a version, to word a resent FIX message as they first did."""
    state.numbers.rule_version = rule_version
    if rule_version >= RULES_RESTORE and state.history.rules_9_since_ns == 0:
        state.history.rules_9_since_ns = state.numbers.last_timestamp
    if rule_version >= RULES_GUARANTEES and state.rules_10_since_ns == 0:
        state.rules_10_since_ns = state.numbers.last_timestamp
    if rule_version >= RULES_BUSTED_STATUS and state.rules_12_since_ns == 0:
        state.rules_12_since_ns = state.numbers.last_timestamp
    if rule_version >= RULES_REQUIRED_FIELDS and state.rules_14_since_ns == 0:
        state.rules_14_since_ns = state.numbers.last_timestamp


cdef inline void apply_genesis(State* state, const CommandRecord* command) noexcept nogil:
    """Take the memory and expect the given number of unsigned records; no effect if a capacity is
    invalid. For a rule version that this engine does not have only that number is kept, for the
    caller of `apply`.
    """
    cdef const GenesisRecord* record = <const GenesisRecord*>command
    cdef Capacities capacities
    if not has_rules(record.rule_version):
        state.numbers.rule_version = record.rule_version
        return
    capacities.orders_max = record.orders_max
    capacities.instruments_max = record.instruments_max
    capacities.participants_max = record.participants_max
    capacities.accounts_max = record.accounts_max
    capacities.users_max = record.users_max
    capacities.sessions_max = record.sessions_max
    capacities.positions_max = record.positions_max
    capacities.duplicates_max = record.duplicates_max
    capacities.stops_max = record.stops_max
    capacities.trailing_stops_max = record.trailing_stops_max
    capacities.pegs_max = record.pegs_max
    capacities.shown_pegs_max = record.shown_pegs_max
    capacities.client_order_ids_max = record.client_order_ids_max
    capacities.payment_keys_max = record.payment_keys_max
    fill_capacities(&capacities, record.rule_version)
    if not are_capacities_good(&capacities, record.rule_version):
        return
    if record.trades_max > TRADES_MAX or record.currencies_max > CURRENCIES_MAX:
        return
    state_open(state, &capacities)
    trades_open(state, record.trades_max)
    state.currencies_max = record.currencies_max if record.currencies_max else CURRENCIES_MAX
    state.numbers.has_genesis = 1
    state.numbers.cluster_id = record.cluster_id
    begin_rules(state, record.rule_version)
    state.numbers.genesis_left = record.records_following
    state.gate = venue_gate(state)


cdef inline uint8_t apply_set_rules(State* state, const RulesRecord* record) noexcept nogil:
    """Switch to the next rule version."""
    cdef uint32_t i
    if record.rule_version != state.numbers.rule_version + 1 or not has_rules(record.rule_version):
        return bad(state, &record.rule_version)
    if record.rule_version == RULES_GUARANTEES:
        derive_link_bases(state)
        adopt_officer_limits(state)
    if record.rule_version == RULES_BUST_REPLAY:
        state.movements.recorded_from = state.numbers.match_id
    if record.rule_version == RULES_LASTING_KEYS:
        begin_lasting_keys(state)
    begin_rules(state, record.rule_version)
    if record.rule_version == RULES_CARRIED_REPORTS:
        begin_marks(state)
    if record.rule_version == RULES_FIX_DAYS:
        begin_fix_days(state)
    if record.rule_version == RULES_STATED_RESETS:
        begin_stated_resets(state)
    if record.rule_version == RULES_SALE_VALUES:
        value_open_sales(state)
    review_close_only(state)
    for i in range(1, state.numbers.instrument_count + 1):
        if stray_order(state, i):
            set_waiting(&state.triggers, i)
        if record.rule_version == RULES_LASTING_HALTS:
            publish_phase(state, i, state.instruments[i].phase)
    return REJECT_NONE


cdef inline uint8_t apply_set_last_price(
    State* state, const LastPriceRecord* record
) noexcept nogil:
    cdef bint may_have_orders = state.numbers.rule_version >= RULES_PRICE_DESPITE_ORDERS
    if not has_instrument(state, record.instrument_id):
        return REJECT_UNKNOWN_ID
    if state.instruments[record.instrument_id].is_delisted:
        return REJECT_DELISTED
    if (
        record.last_price < 0 or record.last_price > PRICE_MAX
        or state.calls.calls[record.instrument_id].stage
        or (has_orders(state, record.instrument_id) and not may_have_orders)
    ):
        return bad(state, &record.last_price)
    if may_have_orders:
        correct_last_price(state, record.instrument_id, <uint32_t>record.last_price, False)
    state.instruments[record.instrument_id].last_price = record.last_price
    state.calls.calls[record.instrument_id].band_reference = 0
    note_price(state, record.instrument_id, record.last_price)
    return REJECT_NONE


cdef inline uint8_t apply_forget_names(State* state, const ForgetRecord* record) noexcept nogil:
    """Expire all client order ids; earlier trades can no longer be busted."""
    state.numbers.names_forgotten += 1
    state.numbers.name_date = ABOVE_DATES + state.numbers.names_forgotten
    names_count_anew(&state.order_names, state.numbers.name_date)
    state.day_match_id = state.numbers.match_id
    state.movements.count = 0
    clear_day_usage(state)
    if record.forgets_keys and state.numbers.rule_version >= RULES_REPEATED_KEYS:
        key_table_clear(&state.payment_keys)
    if record.restarts_numbers and state.numbers.rule_version >= RULES_TEST_CONTROLS:
        restart_fix_numbers(state)
    return REJECT_NONE


cdef inline uint8_t next_id(uint32_t id, uint32_t count, uint32_t maximum) noexcept nogil:
    """Why `id` cannot be added, or NONE: it has to be the next free one."""
    if id != 0 and id <= count:
        return REJECT_DUPLICATE_ID
    if id == 0:
        return REJECT_UNKNOWN_ID
    if id > maximum:
        return REJECT_CAPACITY
    return REJECT_NONE if id == count + 1 else REJECT_UNKNOWN_ID


cdef inline uint32_t collar_of(uint32_t bps, uint32_t ticks) noexcept nogil:
    return COLLAR_IN_TICKS | ticks if ticks else bps


cdef inline const void* bad_term(const InstrumentRecord* record) noexcept nogil:
    """The first invalid value of those that ADD_INSTRUMENT and SET_INSTRUMENT have in common; NULL:
    none. A collar is in basis points or in ticks, not in both.
    """
    if record.lot_size < 1:
        return &record.lot_size
    if record.tick_size < 1 or record.tick_size > PRICE_MAX:
        return &record.tick_size
    if record.reference_price < 0 or record.reference_price > PRICE_MAX:
        return &record.reference_price
    if record.price_collar_bps > BPS or (record.price_collar_bps and record.price_collar_ticks):
        return &record.price_collar_bps
    if record.price_collar_ticks > COLLAR_TICKS_MAX:
        return &record.price_collar_ticks
    if record.market_collar_bps > BPS or (
        (record.market_collar_bps != 0) == (record.market_collar_ticks != 0)
    ):
        return &record.market_collar_bps
    return &record.market_collar_ticks if record.market_collar_ticks > COLLAR_TICKS_MAX else NULL


cdef inline void set_terms(State* state, const InstrumentRecord* record) noexcept nogil:
    cdef Instrument* instrument = &state.instruments[record.instrument_id]
    instrument.lot_size = record.lot_size
    instrument.tick_size = record.tick_size
    instrument.reference_price = record.reference_price
    instrument.price_collar = collar_of(record.price_collar_bps, record.price_collar_ticks)
    instrument.market_collar = collar_of(record.market_collar_bps, record.market_collar_ticks)
    settle_grid(state, record.instrument_id)


cdef inline uint8_t apply_add_instrument(
    State* state, const InstrumentRecord* record
) noexcept nogil:
    cdef Instrument* instrument
    cdef uint32_t currency_id = record.currency_id if record.currency_id else 1
    cdef uint8_t reason = next_id(
        record.instrument_id, state.numbers.instrument_count, state.capacities.instruments_max
    )
    if reason:
        return reason
    if not has_currency(state, currency_id):
        return REJECT_UNKNOWN_ID
    state.bad_field = bad_term(record)
    if state.bad_field != NULL:
        return REJECT_BAD_VALUE
    if not is_phase(record.phase):
        return bad(state, &record.phase)
    if not are_scales_good(record.price_scale, record.quantity_scale):
        return bad(state, &record.quantity_scale)
    if is_no_name(state, &record.symbol, 1) or is_taken(&state.symbols, record.symbol, 0):
        return bad(state, &record.symbol)
    instrument = &state.instruments[record.instrument_id]
    state.numbers.instrument_count += 1
    instrument.currency_id = <uint8_t>currency_id
    instrument.balances = state.balances[currency_id]
    set_terms(state, record)
    instrument.phase = record.phase
    state.calls.calls[record.instrument_id].halt_rank = halt_rank(
        state, record.phase, HALT_RANK_NAMED
    )
    instrument.is_crossable = collects(record.phase)
    instrument.gate = instrument_gate(instrument)
    instrument.price_scale = record.price_scale
    instrument.quantity_scale = record.quantity_scale
    instrument.symbol = record.symbol
    name_take(&state.symbols, record.instrument_id, record.symbol, 0)
    positions_begin(&state.positions, record.instrument_id)
    return REJECT_NONE


cdef inline uint8_t apply_set_instrument(
    State* state, const InstrumentRecord* record
) noexcept nogil:
    cdef Instrument* instrument
    if not has_instrument(state, record.instrument_id):
        return REJECT_UNKNOWN_ID
    instrument = &state.instruments[record.instrument_id]
    state.bad_field = bad_term(record)
    if state.bad_field != NULL:
        return REJECT_BAD_VALUE
    if record.currency_id and record.currency_id != instrument.currency_id:
        return bad(state, &record.currency_id)
    if record.tick_size != instrument.tick_size and has_orders(state, record.instrument_id):
        return bad(state, &record.tick_size)
    if record.reference_price != instrument.reference_price:
        state.calls.calls[record.instrument_id].band_reference = 0
    set_terms(state, record)
    return REJECT_NONE


cdef inline const void* bad_limit(const AccountRecord* record) noexcept nogil:
    """The first limit below 0; NULL: none."""
    if record.max_order_qty < 0:
        return &record.max_order_qty
    if record.max_order_value < 0:
        return &record.max_order_value
    if record.long_limit < 0:
        return &record.long_limit
    return &record.short_limit if record.short_limit < 0 else NULL


cdef inline void set_limits(Account* account, const AccountRecord* record) noexcept nogil:
    account.max_order_qty = record.max_order_qty
    account.max_order_value = record.max_order_value
    account.long_limit = record.long_limit
    account.short_limit = record.short_limit


cdef inline uint8_t apply_set_limits(State* state, const AccountRecord* record) noexcept nogil:
    if not has_account(state, record.account_id):
        return REJECT_UNKNOWN_ID
    state.bad_field = bad_limit(record)
    if state.bad_field != NULL:
        return REJECT_BAD_VALUE
    set_limits(&state.accounts[record.account_id], record)
    state.account_limits[record.account_id].own |= LIMITS_OF_SET_LIMITS
    forget_officer(state, record.account_id, LIMITS_OF_SET_LIMITS)
    return REJECT_NONE


cdef inline uint8_t apply_set_self_trade(
    State* state, const SelfTradeRecord* record
) noexcept nogil:
    if not has_account(state, record.account_id):
        return REJECT_UNKNOWN_ID
    if record.mode > SELF_TRADE_DECREMENT:
        return bad(state, &record.mode)
    state.groups[record.account_id] = record.group
    state.accounts[record.account_id].self_trade = record.mode
    return REJECT_NONE
