"""Decides which administrative commands a user's role allows in an ACT.

This file changes no state. oms/reference/admin/roles.py has the rule.
"""

from oms._core.layout.types cimport *
from oms._core.state.day_usage cimport DAY_LIMITS
from oms._core.state.identities cimport CREDENTIALS, credential_at
from oms._core.state.ledger cimport Account, position_find
from oms._core.state.officer_values cimport loosens
from oms._core.state.sessions cimport Session
from oms._core.state.state cimport State, grant_of, has_account, has_instrument, session_of
from oms._core.trading.mass_cancel cimport order_known_as


cdef inline uint8_t check_role(
    State* state, uint32_t user_id, const CommandRecord* command
) noexcept nogil:
    """Return why the user's role does not allow this administrative command, or NONE."""
    cdef uint8_t role = grant_of(state, user_id, 0)[0]
    cdef uint32_t account_id = 0
    if state.users[user_id].is_disabled:
        return REJECT_NOT_ADMIN
    if sets_own_password(state, user_id, command):
        return REJECT_NONE
    if role & ENTITLED_ADMIN:
        return REJECT_NOT_ADMIN if is_reserved(state, user_id, command) else REJECT_NONE
    if role & ENTITLED_RISK:
        account_id = account_concerned(state, command)
    if not has_account(state, account_id) or (
        state.accounts[account_id].participant_id != state.users[user_id].participant_id
    ):
        return REJECT_NOT_ADMIN
    return REJECT_NONE if tightens(state, account_id, command) else REJECT_NOT_TIGHTER


cdef inline bint sets_own_password(
    const State* state, uint32_t user_id, const CommandRecord* command
) noexcept nogil:
    """Whether the command sets or removes a password of this user, and replaces no key."""
    cdef const CredentialRecord* record = <const CredentialRecord*>command
    return (
        command.kind == LATER_SET_CREDENTIAL and state.numbers.rule_version >= RULES_GUARANTEES
        and record.user_id == user_id and record.place < CREDENTIALS
        and record.credential_kind <= CREDENTIAL_PASSWORD
        and credential_at(&state.identities, user_id, record.place).kind <= CREDENTIAL_PASSWORD
    )


cdef inline bint is_reserved(
    State* state, uint32_t user_id, const CommandRecord* command
) noexcept nogil:
    """Return whether the command is reserved for the venue's owner, even against administrators."""
    cdef const CredentialRecord* credential = <const CredentialRecord*>command
    cdef const SessionRecord* record = <const SessionRecord*>command
    cdef const Session* session
    if command.kind == COMMAND_GRANT:
        return (<const GrantRecord*>command).account_id == 0
    if command.kind == LATER_SET_USER:
        return is_other_role_holder(state, user_id, (<const UserRecord*>command).user_id)
    if command.kind == LATER_SET_USER_STATUS:
        return is_role_holder(state, (<const UserStatusRecord*>command).user_id)
    if command.kind == LATER_SET_CREDENTIAL:
        return credential.credential_kind == CREDENTIAL_BACKUP_KEY or is_other_role_holder(
            state, user_id, credential.user_id
        )
    if command.kind == COMMAND_OPEN_SESSION:
        return record.options & OPTION_ASKS_FOR_OTHERS != 0 or is_other_role_holder(
            state, user_id, record.user_id
        )
    if command.kind == LATER_SET_SESSION:
        session = session_of(state, record.opened_session_id)
        return session != NULL and (
            (record.options | session.options) & OPTION_ASKS_FOR_OTHERS != 0
            or is_other_role_holder(state, user_id, session.user_id)
        )
    return command.kind in (COMMAND_SET_RULES, LATER_SET_CAPACITY, LATER_RELIST)


cdef inline bint is_other_role_holder(
    const State* state, uint32_t user_id, uint32_t changed
) noexcept nogil:
    return changed != user_id and is_role_holder(state, changed)


cdef inline bint is_role_holder(const State* state, uint32_t user_id) noexcept nogil:
    return user_id <= state.numbers.user_count and grant_of(state, user_id, 0)[0] != 0


cdef inline uint32_t account_concerned(
    const State* state, const CommandRecord* command
) noexcept nogil:
    """The one account whose risk controls or orders a command changes, or 0."""
    cdef const KillRecord* kill = <const KillRecord*>command
    cdef const RiskRecord* risk = <const RiskRecord*>command
    cdef uint32_t slot
    if command.kind == COMMAND_SET_LIMITS:
        return (<const AccountRecord*>command).account_id
    if command.kind == COMMAND_SET_RESTRICTION:
        return (<const RestrictionRecord*>command).account_id
    if command.kind == COMMAND_SET_SELF_TRADE:
        return (<const SelfTradeRecord*>command).account_id
    if command.kind == LATER_SET_DAY_LIMITS:
        return (<const DayLimitsRecord*>command).account_id
    if command.kind == COMMAND_ADMIN_MASS_CANCEL:
        return (<const MassCancelRecord*>command).of_account_id
    if command.kind == COMMAND_SET_KILL and kill.scope == KILL_ACCOUNT:
        return kill.scope_id
    if command.kind == COMMAND_SET_RISK and risk.scope == RISK_SCOPE_ACCOUNT:
        return risk.scope_id
    if command.kind == LATER_ADMIN_CANCEL_ORDER:
        slot = order_known_as(state, (<const CancelOneRecord*>command).order_id)
        return state.pool.orders[slot].account_id if slot else 0
    return 0


cdef inline bint tightens(
    const State* state, uint32_t account_id, const CommandRecord* command
) noexcept nogil:
    """Return whether the command loosens none of the account's risk controls."""
    cdef const Account* account = &state.accounts[account_id]
    cdef const SelfTradeRecord* self_trade = <const SelfTradeRecord*>command
    if command.kind == COMMAND_SET_KILL:
        return (<const KillRecord*>command).is_killed != 0
    if command.kind == COMMAND_SET_RESTRICTION:
        return tightens_restriction(state, <const RestrictionRecord*>command)
    if command.kind == COMMAND_SET_SELF_TRADE:
        return self_trade.group == state.groups[account_id] and (
            account.self_trade == 0 or account.self_trade == self_trade.mode
        )
    if command.kind == COMMAND_SET_LIMITS:
        return tightens_basics(
            account, &(<const AccountRecord*>command).max_order_qty, LIMITS_OF_SET_LIMITS
        )
    if command.kind == COMMAND_SET_RISK:
        return tightens_risk(state, <const RiskRecord*>command)
    if command.kind == LATER_SET_DAY_LIMITS:
        return tightens_day_limits(state, <const DayLimitsRecord*>command)
    return True


cdef inline bint tightens_restriction(
    const State* state, const RestrictionRecord* record
) noexcept nogil:
    cdef uint32_t slot = 0
    if has_instrument(state, record.instrument_id):
        slot = position_find(&state.positions, record.account_id, record.instrument_id)
    return state.positions.positions[slot].restriction & ~record.restriction == 0


cdef inline bint tightens_basics(
    const Account* account, const int64_t* values, uint32_t fields
) noexcept nogil:
    """Return whether none of the four size limits that `fields` selects would be raised.

    The four limits of SET_LIMITS are adjacent in an account and in the records, so both are read as
    arrays.
    """
    cdef const int64_t* present = &account.max_order_qty
    cdef uint32_t i
    for i in range(4):
        if fields >> i & 1 and values[i] > present[i]:
            return False
    return True


cdef inline bint tightens_risk(const State* state, const RiskRecord* risk) noexcept nogil:
    cdef const Limits* limits = &state.account_limits[risk.scope_id]
    cdef Limits said
    cdef int64_t values[LIMIT_VALUES]
    cdef int64_t present[LIMIT_VALUES]
    cdef uint64_t looser = 0
    cdef uint32_t place
    limits_from_record(&said, risk)
    values_from_limits(values, &said)
    values_from_limits(present, limits)
    for place in range(<uint32_t>LIMIT_VALUES):
        if loosens(place, values[place], present[place]):
            looser |= bit_of_value(place)
    looser &= ~<uint64_t>(RISK_DUPLICATES | RISK_ORDER_RATE)
    # The duplicate window and the order rate must become strictly tighter, because in rule version
    # 9 setting them clears their usage.
    if limits.duplicate_window_ns and risk.duplicate_window_ns <= limits.duplicate_window_ns:
        looser |= RISK_DUPLICATES
    if limits.order_rate and not lowers_rate(risk, limits):
        looser |= RISK_ORDER_RATE
    return risk.defaults == 0 and risk.fields & looser == 0 and tightens_basics(
        &state.accounts[risk.scope_id], &risk.max_order_qty, risk.fields
    )


cdef inline bint lowers_rate(const RiskRecord* risk, const Limits* limits) noexcept nogil:
    cdef int64_t for_orders = <int64_t>risk.order_rate - risk.cancel_reserve
    return (
        0 < risk.order_rate <= limits.order_rate and risk.rate_window_ns >= limits.rate_window_ns
        and for_orders <= limits.order_rate - limits.cancel_reserve
        and (
            risk.order_rate != limits.order_rate or risk.cancel_reserve != limits.cancel_reserve
            or risk.rate_window_ns != limits.rate_window_ns
        )
    )


cdef inline bint tightens_day_limits(
    const State* state, const DayLimitsRecord* record
) noexcept nogil:
    cdef const int64_t* values = &record.max_day_loss
    cdef uint32_t i
    if state.numbers.rule_version >= RULES_GUARANTEES and (
        record.fields & DAY_SETTING_LOSS_FROM_CLOSE
    ):
        # A risk officer must not switch `day_loss_from_close`, because either setting can be the
        # looser one.
        return False
    for i in range(<uint32_t>DAY_LIMITS):
        if record.fields >> i & 1 and loosens(
            AT_MAX_DAY_LOSS + i, values[i], state.day_usage.limits[record.account_id].most[i]
        ):
            return False
    return record.defaults == 0
