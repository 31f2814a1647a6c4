"""Applies one log entry, command by command.

Called only by the engine class. Promises: never fails, whatever the bytes are; an invalid entry has
no effect except in the digest (oms/reference/engine.py, sessions.py).
"""

from oms._core.admin.admin cimport (
    apply_add_instrument, apply_forget_names, apply_genesis, apply_set_capacity,
    apply_set_instrument, apply_set_last_price, apply_set_limits, apply_set_rules,
    apply_set_self_trade,
)
from oms._core.admin.currencies cimport apply_add_currency
from oms._core.admin.history cimport apply_restore
from oms._core.admin.identity cimport (
    apply_add_account, apply_add_participant, apply_add_user, apply_grant, apply_open_session,
    apply_set_credential, apply_set_session, apply_set_user,
)
from oms._core.admin.postings cimport apply_posting
from oms._core.admin.risk_admin cimport apply_set_restriction, apply_set_risk
from oms._core.admin.scale_admin cimport apply_set_scales
from oms._core.admin.split cimport apply_split_shares
from oms._core.admin.tick_admin cimport apply_set_ticks
from oms._core.checks.bands cimport apply_set_bands
from oms._core.checks.fees cimport apply_set_fees
from oms._core.events.copies cimport number_copies
from oms._core.events.order_events cimport command_outcome, number_in_session
from oms._core.image.walk cimport are_counts_right, walk_state
from oms._core.layout.types cimport *
from oms._core.state.hash cimport mix_entry, mix_header
from oms._core.state.sessions cimport Session, session_outcome, session_remember
from oms._core.state.state cimport State, add_event, grant_of, session_of, start_matches
from oms._core.trading.auction cimport calls_start, publish_calls, settle_calls
from oms._core.trading.bust cimport apply_bust_trade
from oms._core.trading.changes cimport apply_cut_order, cancel_order, replace_order
from oms._core.trading.day cimport apply_end_day, apply_start_day, expire_due, sweep_step
from oms._core.trading.day_limits cimport apply_set_day_limits
from oms._core.trading.kill cimport apply_set_kill, change_entry
from oms._core.trading.links cimport settle_links
from oms._core.trading.logins cimport (
    apply_gateway_lost, apply_login, apply_logout, write_session_message,
)
from oms._core.trading.look_ahead cimport (
    is_worth_looking, look_ahead, look_at_first, look_behind_first,
)
from oms._core.trading.mass_cancel cimport apply_admin_mass_cancel, mass_cancel, work_on, work_start
from oms._core.trading.named_links cimport perform_link
from oms._core.trading.named_request cimport name_before
from oms._core.trading.naming cimport perform_named
from oms._core.trading.orders cimport new_order, query_account, refuse_request
from oms._core.trading.phase_change cimport apply_set_phase, end_due_calls, move_step, pause_trading
from oms._core.trading.restate cimport restate_step
from oms._core.trading.stops cimport follow


cdef inline void apply_entry(
    State* state, uint64_t log_index, const uint8_t* data, uint64_t size
) noexcept nogil:
    """Apply an entry: work left over from earlier ones, then its commands."""
    cdef const BatchHeader* header = <const BatchHeader*>data
    cdef const CommandRecord* commands = <const CommandRecord*>&data[BATCH_HEADER_BYTES]
    cdef const OrderRecord* records = <const OrderRecord*>commands
    cdef bint is_far
    cdef uint32_t i
    state.buffer.count = 0
    state.numbers.applied_index = log_index
    if not is_entry(data, size):
        mix_header(state, log_index, state.numbers.last_timestamp, 0)
        return
    is_far = is_worth_looking(state, header.count)
    if is_far:
        look_at_first(state, records, header.count)
    state.numbers.last_timestamp += 1
    if header.timestamp_ns > state.numbers.last_timestamp:
        state.numbers.last_timestamp = header.timestamp_ns
    mix_header(state, log_index, state.numbers.last_timestamp, header.count)
    state.other_commands = 0
    state.first_command = records
    calls_start(state)
    if header.count and UNLIKELY(commands[0].kind == LATER_RESTORE):
        apply_restore(state, <const RestoreRecord*>commands)
    state.moving.steps_left = WORK_STEPS_MAX
    if UNLIKELY(state.moving.command != 0):
        move_step(state)
    if UNLIKELY(state.numbers.sweep_slot != 0):
        sweep_step(state)
    if UNLIKELY(state.restating.up_to != 0):
        restate_step(state)
    if UNLIKELY(state.timers.count != 0):
        expire_due(state)
    if UNLIKELY(state.calls.timers.count != 0):
        end_due_calls(state)
    settle_calls(state)
    work_start(state)
    state.triggers.events_seen = 0
    state.day_usage.events_seen = 0
    state.triggers.steps_left = WORK_STEPS_MAX
    state.pegs.steps_left = WORK_STEPS_MAX
    start_matches(state)
    if UNLIKELY(has_followers(state)):
        follow(state)
    if is_far:
        look_behind_first(state, records, header.count)
    for i in range(header.count):
        if is_far:
            look_ahead(state, records, i, header.count)
        if not apply_command(state, &commands[i]) and UNLIKELY(has_followers(state)):
            follow(state)
        if IS_DEBUG:
            walk_state(state)
    if UNLIKELY(state.calls.touched_count != 0):
        publish_calls(state)
    if UNLIKELY(state.copies.readers != 0):
        number_copies(state)
    mix_entry(state, commands, header.count)
    state.numbers.event_seq += state.buffer.count
    INVARIANT(are_counts_right(state))


cdef inline bint has_followers(const State* state) noexcept nogil:
    """Whether links, stop orders, dormant orders, pegs or daily limits have to be checked."""
    return (
        state.triggers.touched_count | state.triggers.waiting_count | state.pegs.due_count
        | state.links.first_changed | state.day_usage.limited
    ) != 0


cdef inline bint is_entry(const uint8_t* data, uint64_t size) noexcept nogil:
    cdef const BatchHeader* header = <const BatchHeader*>data
    return (
        size >= BATCH_HEADER_BYTES
        and header.marker == BATCH_MARKER
        and header.version == BATCH_VERSION
        and header.timestamp_ns <= TIMESTAMP_MAX
        and size == BATCH_HEADER_BYTES + <uint64_t>header.count * COMMAND_BYTES
    )


cdef inline bint is_admin_kind(const State* state, uint8_t kind) noexcept nogil:
    cdef uint32_t rule_version = state.numbers.rule_version
    return (
        COMMAND_ADD_INSTRUMENT <= kind <= LATER_SET_CAPACITY
        or (LATER_SET_CAPACITY < kind <= LATER_FORGET_NAMES and rule_version >= RULES_FORGET)
        or (kind == LATER_SPLIT_SHARES and rule_version >= RULES_SPLIT)
        or (kind == LATER_SET_DAY_LIMITS and rule_version >= RULES_LINKS)
    )


cdef inline bint apply_command(State* state, const CommandRecord* command) noexcept nogil:
    """Apply a command. Returns True if stop orders and pegs need no check after it.

    Before the genesis is complete no session is logged in, so commands about orders do nothing.
    """
    if UNLIKELY(command.kind < COMMAND_NEW_ORDER or command.kind > COMMAND_ENABLE_ENTRY):
        apply_other(state, command)
        return False
    return apply_order_command(state, <const OrderRecord*>command)


cdef inline void apply_other(State* state, const CommandRecord* command) noexcept nogil:
    """Apply a command that is not a plain one about orders."""
    cdef uint8_t kind = command.kind
    state.other_commands += 1
    if state.numbers.genesis_left or not state.numbers.has_genesis:
        if not state.numbers.has_genesis:
            if kind == COMMAND_GENESIS:
                apply_genesis(state, command)
        elif is_admin_kind(state, kind):
            state.numbers.genesis_left -= 1
            answer_genesis(state, command, apply_admin(state, command, True))
            go_on(state)
    elif is_admin_kind(state, kind):
        apply_admin_command(state, <const OrderRecord*>command)
    elif COMMAND_NAMED_NEW_ORDER <= kind <= COMMAND_NAMED_MASS_CANCEL:
        apply_named(state, <const OrderRecord*>command)
    elif kind == COMMAND_NEW_LINK and state.numbers.rule_version >= RULES_LINKS:
        apply_link(state, <const OrderRecord*>command)
    elif kind == COMMAND_SESSION_MESSAGE:
        apply_session_message(state, <const OrderRecord*>command)
    elif kind == COMMAND_LOGIN:
        apply_login(state, command)
    elif kind == COMMAND_LOGOUT:
        apply_logout(state, command)
        go_on(state)
    elif kind == COMMAND_GATEWAY_LOST:
        apply_gateway_lost(state, command)
        go_on(state)
    elif kind == COMMAND_CUT_ORDER:
        apply_cut_order(state, <const CutRecord*>command)


cdef inline void go_on(State* state) noexcept nogil:
    """Continue queued uncrosses and mass cancels, as far as this entry's steps go."""
    settle_links(state)
    settle_calls(state)
    work_on(state)


cdef inline Session* admit(State* state, const OrderRecord* record) noexcept nogil:
    """Note a command's client_seq and return its session; NULL: it must not be applied."""
    cdef Session* session = session_of(state, record.session_id)
    cdef uint8_t kind
    cdef uint64_t order_id
    if session == NULL or not session.is_logged_in or session.conn_epoch != record.conn_epoch:
        return NULL
    if record.client_seq == session.client_seq + 1 and (
        record.not_after_ns >= state.numbers.last_timestamp
    ):
        session.client_seq = record.client_seq
        return session
    order_id = session.client_seq + 1
    if record.client_seq <= session.client_seq:
        kind = EVENT_ALREADY_APPLIED
        order_id = session_outcome(session, record.client_seq)
    elif record.client_seq > session.client_seq + 1:
        kind = EVENT_GAP
    else:
        kind = EVENT_COMMAND_EXPIRED
    command_outcome(state, kind, record).order_id = order_id
    return NULL


cdef inline bint apply_order_command(State* state, const OrderRecord* record) noexcept nogil:
    cdef Session* session = admit(state, record)
    cdef bint is_plain = False
    if UNLIKELY(session == NULL):
        return True
    if record.kind == COMMAND_NEW_ORDER:
        is_plain = new_order(state, session, record)
    elif record.kind == COMMAND_REPLACE_ORDER:
        is_plain = replace_order(state, session, record)
    elif record.kind == COMMAND_CANCEL_ORDER:
        is_plain = cancel_order(state, session, record)
    elif record.kind == COMMAND_ACCOUNT_QUERY:
        query_account(state, session, record)
    elif record.kind == COMMAND_MASS_CANCEL:
        mass_cancel(state, session, record)
        go_on(state)
    elif record.kind == COMMAND_DISABLE_ENTRY or record.kind == COMMAND_ENABLE_ENTRY:
        change_entry(state, session, record, record.kind == COMMAND_ENABLE_ENTRY)
    else:
        refuse_request(state, session, record)
    if not is_plain and UNLIKELY(state.stopped_id | state.links.first_changed):
        if state.stopped_id:
            pause_trading(state)
        settle_links(state)
    session_remember(session)
    return is_plain


cdef inline void apply_named(State* state, const OrderRecord* record) noexcept nogil:
    """Apply a command after the ORDER_NAME with its client order id; without that it is void."""
    cdef const OrderNameRecord* own = name_before(state, record, 1, NAME_ROLE_OWN)
    cdef Session* session = NULL
    if own != NULL and record.kind != COMMAND_NAMED_MASS_CANCEL - 1:  # no such kind
        session = admit(state, record)
    if session == NULL:
        return
    perform_named(state, session, own, record)
    go_on(state)
    session_remember(session)


cdef inline void apply_link(State* state, const OrderRecord* record) noexcept nogil:
    """Apply a NEW_LINK, whose other orders precede it."""
    cdef Session* session = admit(state, record)
    if session != NULL:
        perform_link(state, session, record)
        go_on(state)
        session_remember(session)


cdef inline void apply_session_message(State* state, const OrderRecord* record) noexcept nogil:
    """Write a gateway's message into its session's stream."""
    cdef Session* session = admit(state, record)
    if session != NULL:
        write_session_message(state, session, <const SessionMessageRecord*>record)
        session_remember(session)


cdef inline void apply_admin_command(State* state, const OrderRecord* record) noexcept nogil:
    """Apply and answer an administrator's command after the genesis."""
    cdef Session* session = admit(state, record)
    cdef const CommandRecord* command = <const CommandRecord*>record
    cdef EventRecord* event
    cdef uint8_t reason = REJECT_NOT_ADMIN
    if session == NULL:
        return
    if grant_of(state, session.user_id, 0)[0] & ENTITLED_ADMIN:
        reason = apply_admin(state, command, False)
    if reason == REJECT_NONE:
        write_directory_changed(state, command)
        event = add_event(state, EVENT_ADMIN_APPLIED)
        event.order_id = concerned(state, command)
    else:
        event = admin_rejected(state, command, reason)
    event.qty = command.kind
    number_in_session(state, event, record.session_id, record)
    go_on(state)
    session_remember(session)


cdef inline EventRecord* admin_rejected(
    State* state, const CommandRecord* command, uint8_t reason
) noexcept nogil:
    """Write ADMIN_REJECTED, with the offset of the wrong field if a value is invalid."""
    cdef EventRecord* event = add_event(state, EVENT_ADMIN_REJECTED)
    event.reason = reason
    if reason == REJECT_BAD_VALUE and state.numbers.rule_version >= RULES_NAME_FIELDS:
        event.ord_type = <uint8_t>(<size_t>state.bad_field - <size_t>command)
    return event


cdef inline void answer_genesis(
    State* state, const CommandRecord* command, uint8_t reason
) noexcept nogil:
    """Write the outcome of a genesis record; a refusal is in no session's stream."""
    cdef EventRecord* event
    if reason == REJECT_NONE:
        write_directory_changed(state, command)
        return
    event = admin_rejected(state, command, reason)
    event.qty = command.kind


cdef inline uint64_t concerned(State* state, const CommandRecord* command) noexcept nogil:
    """The id that an administrator's command concerns, or the trading date."""
    if command.kind == COMMAND_START_DAY or command.kind == COMMAND_END_DAY:
        return state.numbers.trading_date
    if command.kind == COMMAND_BUST_TRADE:
        return (<const BustRecord*>command).match_id
    if command.kind == LATER_FORGET_NAMES:
        return state.numbers.names_forgotten
    return (<const GrantRecord*>command).user_id


cdef inline void write_directory_changed(State* state, const CommandRecord* command) noexcept nogil:
    cdef EventRecord* event
    if (
        command.kind <= COMMAND_GRANT
        or command.kind == COMMAND_SET_LIMITS
        or command.kind == COMMAND_SET_INSTRUMENT
        or command.kind == COMMAND_ADD_CURRENCY
        or command.kind == COMMAND_SET_TICKS
        or command.kind == COMMAND_SET_SCALES
        or COMMAND_SET_RULES <= command.kind <= LATER_SET_SESSION
        or command.kind == LATER_SET_LAST_PRICE
        or command.kind == LATER_SPLIT_SHARES
    ):
        event = add_event(state, EVENT_DIRECTORY_CHANGED)
        event.qty = command.kind
        event.order_id = concerned(state, command)


cdef inline uint8_t apply_admin(
    State* state, const CommandRecord* command, bint is_genesis
) noexcept nogil:
    """Apply an administrator's command. Returns why it is refused, or NONE."""
    cdef uint8_t kind = command.kind
    if kind == COMMAND_ADD_INSTRUMENT:
        return apply_add_instrument(state, <const InstrumentRecord*>command)
    if kind == COMMAND_ADD_PARTICIPANT:
        return apply_add_participant(state, <const ParticipantRecord*>command)
    if kind == COMMAND_ADD_ACCOUNT:
        return apply_add_account(state, <const AccountRecord*>command)
    if kind == COMMAND_ADD_USER:
        return apply_add_user(state, <const UserRecord*>command)
    if kind == COMMAND_OPEN_SESSION:
        return apply_open_session(state, <const SessionRecord*>command)
    if kind == LATER_SET_USER:
        return apply_set_user(state, <const UserRecord*>command)
    if kind == LATER_SET_CREDENTIAL:
        return apply_set_credential(state, <const CredentialRecord*>command)
    if kind == LATER_SET_SESSION:
        return apply_set_session(state, <const SessionRecord*>command)
    if kind == LATER_SET_LAST_PRICE:
        return apply_set_last_price(state, <const LastPriceRecord*>command)
    if kind == LATER_FORGET_NAMES:
        return apply_forget_names(state)
    if kind == LATER_SPLIT_SHARES:
        return apply_split_shares(state, <const SplitRecord*>command)
    if kind == LATER_SET_DAY_LIMITS:
        return apply_set_day_limits(state, <const DayLimitsRecord*>command)
    if kind == LATER_SET_CAPACITY:
        return apply_set_capacity(state, <const CapacityRecord*>command)
    if kind == COMMAND_GRANT:
        return apply_grant(state, <const GrantRecord*>command)
    if kind == COMMAND_DEPOSIT_CASH or kind == COMMAND_DEPOSIT_SHARES or kind == COMMAND_TRANSFER:
        return apply_posting(state, command)
    if kind == COMMAND_ADD_CURRENCY:
        return apply_add_currency(state, command)
    if kind == COMMAND_BUST_TRADE:
        return apply_bust_trade(state, command)
    if kind == COMMAND_SET_FEES:
        return apply_set_fees(state, command)
    if kind == COMMAND_SET_LIMITS:
        return apply_set_limits(state, <const AccountRecord*>command)
    if kind == COMMAND_SET_INSTRUMENT:
        return apply_set_instrument(state, <const InstrumentRecord*>command)
    if kind == COMMAND_SET_PHASE:
        return apply_set_phase(state, <const PhaseRecord*>command)
    if kind == COMMAND_START_DAY:
        return apply_start_day(state, <const DayRecord*>command)
    if kind == COMMAND_SET_KILL:
        return apply_set_kill(state, <const KillRecord*>command)
    if kind == COMMAND_SET_SELF_TRADE:
        return apply_set_self_trade(state, <const SelfTradeRecord*>command)
    if kind == COMMAND_ADMIN_MASS_CANCEL:
        return apply_admin_mass_cancel(state, <const MassCancelRecord*>command, is_genesis)
    if kind == COMMAND_SET_RISK:
        return apply_set_risk(state, command, is_genesis)
    if kind == COMMAND_SET_BANDS:
        return apply_set_bands(state, <const BandsRecord*>command)
    if kind == COMMAND_SET_TICKS:
        return apply_set_ticks(state, <const TicksRecord*>command)
    if kind == COMMAND_SET_RULES:
        return apply_set_rules(state, <const RulesRecord*>command)
    if kind == COMMAND_SET_SCALES:
        return apply_set_scales(state, <const ScalesRecord*>command)
    if kind == COMMAND_SET_RESTRICTION:
        return apply_set_restriction(state, command, is_genesis)
    return apply_end_day(state)
