"""Sets restrictions and limits.

Called by the dispatcher. Each `apply_...` checks ids first, then values; it returns a RejectReason
and has no effect unless it is NONE. Promises: live orders are canceled only where the command asks
for it, and then in bounded steps.
"""

from oms._core.checks.breach cimport BREACH_OF_LIMIT, BREACH_OF_RESTRICTION
from oms._core.checks.close_only cimport expect_close_only
from oms._core.checks.collateral cimport follow_collateral_setting
from oms._core.checks.gate cimport account_gate, instrument_gate, session_gate
from oms._core.checks.officer_limits cimport default_for, defaults_for, forget_officer
from oms._core.layout.types cimport *
from oms._core.state.directory cimport Instrument
from oms._core.state.ledger cimport Account, Position, position_find, position_make
from oms._core.state.limits cimport convert_used_rate
from oms._core.state.state cimport (
    State, bad, has_account, has_instrument, positions_with_restrictions, session_of,
)
from oms._core.state.state_parts cimport CancelTask
from oms._core.trading.day_limits cimport follow_day_defaults, known_day_fields
from oms._core.trading.mass_cancel cimport add_admin_task, is_work_full


cdef inline CancelTask* cancel_breaches(
    State* state, const CommandRecord* command, uint8_t breach, bint is_genesis
) noexcept nogil:
    """Queue the cancel of orders in breach. The caller has checked for room, and sets whose."""
    cdef CancelTask* task = add_admin_task(state, command, is_genesis)
    task.breach = breach
    return task


cdef inline uint8_t restrict_account(State* state, const RestrictionRecord* record) noexcept nogil:
    """Restrict an account in one instrument; makes the position that stores it."""
    cdef Account* account = &state.accounts[record.account_id]
    cdef uint32_t slot = position_find(&state.positions, record.account_id, record.instrument_id)
    cdef Position* position
    if slot == 0:
        if state.positions.count >= positions_with_restrictions(state):
            return REJECT_CAPACITY
        slot = position_make(&state.positions, record.account_id, record.instrument_id)
    position = &state.positions.positions[slot]
    account.restrictions += (record.restriction != 0) - (position.restriction != 0)
    position.restriction = record.restriction
    account.gate = account_gate(state, record.account_id)
    return REJECT_NONE


cdef inline uint8_t apply_set_restriction(
    State* state, const CommandRecord* command, bint is_genesis
) noexcept nogil:
    cdef const RestrictionRecord* record = <const RestrictionRecord*>command
    cdef Instrument* instrument
    cdef CancelTask* task
    cdef uint8_t reason
    if not has_instrument(state, record.instrument_id):
        return REJECT_UNKNOWN_ID
    if record.account_id and not has_account(state, record.account_id):
        return REJECT_UNKNOWN_ID
    if record.restriction > RESTRICTION_ALL:
        return bad(state, &record.restriction)
    if record.options > LIMIT_OPTION_ALL:
        return bad(state, &record.options)
    if record.options and is_work_full(state):
        return REJECT_CAPACITY
    if record.account_id:
        reason = restrict_account(state, record)
        if reason:
            return reason
    else:
        instrument = &state.instruments[record.instrument_id]
        instrument.restriction = record.restriction
        instrument.gate = instrument_gate(instrument)
    if record.restriction & RESTRICTION_CLOSE_ONLY:
        expect_close_only(state)
    if record.options:
        task = cancel_breaches(state, command, BREACH_OF_RESTRICTION, is_genesis)
        task.of_account_id = record.account_id
        task.of_instrument_id = record.instrument_id
    return REJECT_NONE


cdef inline uint32_t wrong_of_rate(
    uint32_t order_rate, uint32_t cancel_reserve, int64_t window_ns
) noexcept nogil:
    """Which of the three values is invalid, counted from 1; 0: none. All 0 is no rate."""
    cdef uint32_t has_rate = order_rate != 0
    if order_rate > ORDER_RATE_MAX:
        return 1
    if cancel_reserve >= order_rate + (1 - has_rate):
        return 2
    return 3 if window_ns < has_rate or window_ns > LIMIT_WINDOW_MAX_NS * has_rate else 0


cdef inline const void* bad_risk(const State* state, const RiskRecord* record) noexcept nogil:
    """The first invalid value; NULL: none."""
    cdef uint32_t allowed = LIMITS_OF_SESSIONS
    cdef uint32_t wrong = wrong_of_rate(
        record.order_rate, record.cancel_reserve, record.rate_window_ns
    )
    if record.scope == RISK_SCOPE_ACCOUNT:
        allowed = known_limits(state.numbers.rule_version)
    if record.fields & ~allowed:
        return &record.fields
    if record.defaults & (~allowed | record.fields) or (record.defaults and not record.scope_id):
        return &record.defaults
    if record.options > LIMIT_OPTION_ALL:
        return &record.options
    if record.max_order_qty < 0:
        return &record.max_order_qty
    if record.max_order_value < 0:
        return &record.max_order_value
    if record.long_limit < 0:
        return &record.long_limit
    if record.short_limit < 0:
        return &record.short_limit
    if wrong == 1:
        return &record.order_rate
    if wrong:
        return &record.cancel_reserve if wrong == 2 else <const void*>&record.rate_window_ns
    if value_out_of_range(record) != NULL:
        return value_out_of_range(record)
    return &record.short_collateral if is_collateral_bad(state, record) else NULL


cdef inline bint is_collateral_bad(const State* state, const RiskRecord* record) noexcept nogil:
    """Whether the command changes the setting of an account that has open orders."""
    cdef const Limits* tables = state.account_limits
    cdef uint8_t value = record.short_collateral
    cdef uint32_t i = record.scope_id
    if record.defaults & RISK_SHORT_COLLATERAL:
        value = tables[0].short_collateral
    elif not record.fields & RISK_SHORT_COLLATERAL:
        return False
    if i:
        return tables[i].short_collateral != value and state.accounts[i].live_orders != 0
    for i in range(1, state.numbers.account_count + 1):
        if state.accounts[i].live_orders and not tables[i].own & RISK_SHORT_COLLATERAL and (
            tables[i].short_collateral
            != default_for(&state.officers[i], AT_SHORT_COLLATERAL, value)
        ):
            return True
    return False


cdef inline void set_fields(
    const State* state, Limits* target, uint32_t fields, const Limits* source
) noexcept nogil:
    """Copy the limits in `fields`. Before rule version 10, this clears their usage."""
    cdef bint keeps_usage = state.numbers.rule_version >= RULES_GUARANTEES
    if fields & RISK_ORDER_RATE:
        if keeps_usage and target.order_rate and source.order_rate:
            convert_used_rate(target, source, state.numbers.last_timestamp)
        else:
            target.used_ns = 0
            target.used_orders = 0
            target.used_cancels = 0
    if fields & RISK_DUPLICATES and not (keeps_usage and source.duplicate_window_ns):
        target.first = 0
        target.count = 0
    copy_limits(target, fields, source)


cdef inline void set_account_fields(
    Account* target, uint32_t fields, const Account* source
) noexcept nogil:
    """Copy the limits of SET_LIMITS that are in `fields`."""
    if fields & RISK_MAX_ORDER_QTY:
        target.max_order_qty = source.max_order_qty
    if fields & RISK_MAX_ORDER_VALUE:
        target.max_order_value = source.max_order_value
    if fields & RISK_LONG_LIMIT:
        target.long_limit = source.long_limit
    if fields & RISK_SHORT_LIMIT:
        target.short_limit = source.short_limit


cdef inline void follow_default(
    State* state, uint8_t scope, uint32_t id, uint32_t fields
) noexcept nogil:
    """Copy these limits from the defaults."""
    cdef Limits defaults
    cdef Account sizes
    if scope == RISK_SCOPE_SESSION:
        set_fields(state, &state.session_limits[id], fields, &state.session_limits[0])
        state.sessions[id].gate = session_gate(state, id)
    else:
        defaults_for(state, id, &defaults, &sizes)
        set_fields(state, &state.account_limits[id], fields, &defaults)
        set_account_fields(&state.accounts[id], fields, &sizes)
        follow_collateral_setting(state, id)
        state.accounts[id].gate = account_gate(state, id)


cdef inline void set_risk(State* state, const RiskRecord* record) noexcept nogil:
    """Apply a valid SET_RISK, also to all that follow a changed default."""
    cdef bint is_session = record.scope == RISK_SCOPE_SESSION
    cdef Limits* tables = state.session_limits if is_session else state.account_limits
    cdef uint32_t count = state.numbers.session_count
    cdef Limits said
    cdef Account basics
    cdef uint32_t i
    limits_from_record(&said, record)
    basics.max_order_qty = record.max_order_qty
    basics.max_order_value = record.max_order_value
    basics.long_limit = record.long_limit
    basics.short_limit = record.short_limit
    set_fields(state, &tables[record.scope_id], record.fields, &said)
    if not is_session:
        count = state.numbers.account_count
        set_account_fields(&state.accounts[record.scope_id], record.fields, &basics)
        forget_officer(state, record.scope_id, record.fields | record.defaults)
    if record.scope_id:
        i = record.scope_id
        tables[i].own = (tables[i].own | record.fields) & ~record.defaults
        follow_default(state, record.scope, i, record.defaults)
        return
    for i in range(1, count + 1):
        follow_default(state, record.scope, i, record.fields & ~<uint32_t>tables[i].own)


cdef inline uint8_t apply_set_risk(
    State* state, const CommandRecord* command, bint is_genesis
) noexcept nogil:
    cdef const RiskRecord* record = <const RiskRecord*>command
    cdef CancelTask* task
    if record.scope != RISK_SCOPE_ACCOUNT and record.scope != RISK_SCOPE_SESSION:
        return bad(state, &record.scope)
    if record.scope_id and (
        (record.scope == RISK_SCOPE_ACCOUNT and not has_account(state, record.scope_id))
        or (record.scope == RISK_SCOPE_SESSION and session_of(state, record.scope_id) == NULL)
    ):
        return REJECT_UNKNOWN_ID
    state.bad_field = bad_risk(state, record)
    if state.bad_field != NULL:
        return REJECT_BAD_VALUE
    if record.options and is_work_full(state):
        return REJECT_CAPACITY
    set_risk(state, record)
    if record.options:
        task = cancel_breaches(state, command, BREACH_OF_LIMIT, is_genesis)
        if record.scope == RISK_SCOPE_ACCOUNT:
            task.of_account_id = record.scope_id
        else:
            task.of_session_id = record.scope_id
    return REJECT_NONE


cdef inline void open_limits(State* state, uint8_t scope, uint32_t id) noexcept nogil:
    """Set the defaults for a new session or account, except limits given with the account."""
    cdef uint32_t fields = LIMITS_OF_SESSIONS
    if scope == RISK_SCOPE_ACCOUNT:
        state.account_limits[id].own = LIMITS_OF_SET_LIMITS
        fields = LIMITS_OF_ACCOUNTS & ~LIMITS_OF_SET_LIMITS
        follow_day_defaults(state, id, known_day_fields(state))
    follow_default(state, scope, id, fields)
