"""Administration of firms, accounts, users, sessions and grants.

Called by the dispatcher, like the rest of the administration (admin.pxd). Promises: ids are dense;
a refused command changes nothing.
"""

from libc.string cimport memcpy, memset

from oms._core.admin.admin cimport bad_limit, is_within, next_id, set_limits
from oms._core.admin.risk_admin cimport open_limits
from oms._core.checks.gate cimport session_gate
from oms._core.layout.types cimport *
from oms._core.state.delivery cimport Absence, LastReports, earlier_positions
from oms._core.state.directory cimport Participant, User, is_blank
from oms._core.state.hash cimport Hash, hash_end, hash_start_at, take
from oms._core.state.identities cimport (
    CREDENTIALS, Credential, LongName, SessionTerms, credential_at,
)
from oms._core.state.names cimport Names, is_taken, name_give_back, name_take
from oms._core.state.sessions cimport Session, WINDOW_WORDS
from oms._core.state.state cimport State, bad, grant_of, has_account, is_no_name, session_of


# ---- long names


cdef inline void key_of_name(uint64_t* key, const LongName* name, uint64_t among) noexcept nogil:
    """Hash a long name to 128 bits; `among` separates names of different protocols."""
    cdef Hash hash_
    cdef uint32_t half, i
    for half in range(2):
        hash_start_at(&hash_, 4 * half + 1)
        for i in range(4):
            take(&hash_, name.words[i])
        take(&hash_, among)
        key[half] = hash_end(&hash_)


cdef inline bint is_long_name_taken(
    const Names* names, const LongName* name, uint64_t among
) noexcept nogil:
    """Whether a long name is in use; a blank one never is."""
    cdef uint64_t key[2]
    key_of_name(key, name, among)
    return not is_blank(name.words, 4) and is_taken(names, key[0], key[1])


cdef inline void take_long_name(
    Names* names, uint32_t id, const LongName* name, uint64_t among
) noexcept nogil:
    """Register a long name for `id`, unless it is blank."""
    cdef uint64_t key[2]
    key_of_name(key, name, among)
    if not is_blank(name.words, 4):
        name_take(names, id, key[0], key[1])


# ---- firms, accounts, users, sessions


cdef inline uint8_t apply_add_participant(
    State* state, const ParticipantRecord* record
) noexcept nogil:
    cdef Participant* participant
    cdef uint8_t reason = next_id(
        record.participant_id, state.numbers.participant_count,
        state.capacities.participants_max,
    )
    if reason:
        return reason
    state.numbers.participant_count += 1
    participant = &state.participants[record.participant_id]
    participant.name[0] = record.name[0]
    participant.name[1] = record.name[1]
    return REJECT_NONE


cdef inline uint8_t apply_add_account(State* state, const AccountRecord* record) noexcept nogil:
    cdef uint64_t firm = record.firm
    cdef const LongName* name = <const LongName*>record.name
    cdef uint8_t reason = next_id(
        record.account_id, state.numbers.account_count, state.capacities.accounts_max
    )
    if reason:
        return reason
    if not is_within(record.participant_id, state.numbers.participant_count):
        return REJECT_UNKNOWN_ID
    state.bad_field = bad_limit(record)
    if state.bad_field != NULL:
        return REJECT_BAD_VALUE
    if is_no_name(state, &firm, 1) or is_taken(&state.firms, firm, 0):
        return bad(state, &record.firm)
    if not is_blank(name.words, 4) and (
        is_no_name(state, name.words, 4)
        or is_long_name_taken(&state.identities.of_accounts, name, 0)
    ):
        return bad(state, &record.name)
    state.numbers.account_count += 1
    state.accounts[record.account_id].participant_id = <uint16_t>record.participant_id
    state.accounts[record.account_id].firm = record.firm
    name_take(&state.firms, record.account_id, firm, 0)
    take_long_name(&state.identities.of_accounts, record.account_id, name, 0)
    state.identities.account_names[record.account_id] = name[0]
    set_limits(&state.accounts[record.account_id], record)
    open_limits(state, RISK_SCOPE_ACCOUNT, record.account_id)
    return REJECT_NONE


cdef inline uint8_t apply_add_user(State* state, const UserRecord* record) noexcept nogil:
    cdef User* user
    cdef uint32_t i
    cdef uint8_t reason = next_id(
        record.user_id, state.numbers.user_count, state.capacities.users_max
    )
    if reason:
        return reason
    if not is_within(record.participant_id, state.numbers.participant_count):
        return REJECT_UNKNOWN_ID
    if record.names_of > state.numbers.user_count:
        return REJECT_UNKNOWN_ID
    if is_blank(record.name, 2) or is_taken(&state.user_names, record.name[0], record.name[1]):
        return bad(state, &record.name)
    state.numbers.user_count += 1
    user = &state.users[record.user_id]
    user.participant_id = <uint16_t>record.participant_id
    user.names_of = <uint16_t>record.names_of
    credential_at(&state.identities, record.user_id, 0).kind = CREDENTIAL_OUCH_PASSWORD
    name_take(&state.user_names, record.user_id, record.name[0], record.name[1])
    for i in range(2):
        user.name[i] = record.name[i]
        user.salt[i] = record.salt[i]
    for i in range(4):
        user.key_hash[i] = record.key_hash[i]
    return REJECT_NONE


cdef inline uint8_t apply_set_user(State* state, const UserRecord* record) noexcept nogil:
    """Set whose client order ids a user shares."""
    if (
        not is_within(record.user_id, state.numbers.user_count)
        or record.names_of > state.numbers.user_count
    ):
        return REJECT_UNKNOWN_ID
    state.users[record.user_id].names_of = <uint16_t>record.names_of
    return REJECT_NONE


cdef inline uint8_t apply_set_user_status(
    State* state, const UserStatusRecord* record
) noexcept nogil:
    """Disable or enable a user. The kill switches of the user's sessions do not change."""
    cdef User* user
    cdef uint32_t i
    if not is_within(record.user_id, state.numbers.user_count):
        return REJECT_UNKNOWN_ID
    if record.is_disabled > 1:
        return bad(state, &record.is_disabled)
    user = &state.users[record.user_id]
    if record.is_disabled and not user.is_disabled:
        user.login_epoch += 1
    user.is_disabled = record.is_disabled
    for i in range(1, state.numbers.session_count + 1):
        if state.sessions[i].user_id == record.user_id:
            state.sessions[i].gate = session_gate(state, i)
    return REJECT_NONE


cdef inline bint is_credential(const State* state, uint64_t kind) noexcept nogil:
    """Whether the rule version has this kind of credential."""
    return kind <= CREDENTIAL_FEED_KEY or (
        kind == CREDENTIAL_API_KEY and state.numbers.rule_version >= RULES_KNOW_API_KEYS
    ) or (kind == CREDENTIAL_BACKUP_KEY and state.numbers.rule_version >= RULES_BACKUP_KEYS)


cdef inline uint8_t apply_set_credential(
    State* state, const CredentialRecord* record
) noexcept nogil:
    """Replace or remove the credential in that place."""
    cdef Credential sent
    if not is_within(record.user_id, state.numbers.user_count):
        return REJECT_UNKNOWN_ID
    if record.place >= CREDENTIALS:
        return bad(state, &record.place)
    if not is_credential(state, record.credential_kind):
        return bad(state, &record.credential_kind)
    memset(&sent, 0, sizeof(Credential))
    if record.credential_kind:
        memcpy(sent.salt, record.salt, sizeof(sent.salt))
        memcpy(sent.verifier, record.verifier, sizeof(sent.verifier))
    if record.place == 0:
        memcpy(state.users[record.user_id].salt, sent.salt, sizeof(sent.salt))
        memcpy(state.users[record.user_id].key_hash, sent.verifier, sizeof(sent.verifier))
        memset(&sent, 0, sizeof(Credential))
    sent.kind = record.credential_kind
    credential_at(&state.identities, record.user_id, record.place)[0] = sent
    return REJECT_NONE


cdef inline uint8_t check_session(
    State* state, const SessionRecord* record, uint8_t protocol
) noexcept nogil:
    """Why an unnamed session cannot have these settings, or NONE."""
    if record.default_account_id and not has_account(state, record.default_account_id):
        return REJECT_UNKNOWN_ID
    if protocol < PROTOCOL_OUCH or protocol > PROTOCOL_ADMIN:
        return bad(state, &record.protocol)
    if record.options > OPTION_ALL:
        return bad(state, &record.options)
    if is_long_name_taken(&state.identities.of_sessions, <const LongName*>record.name, protocol):
        return REJECT_DUPLICATE_ID
    return REJECT_NONE


cdef inline void settle_session(State* state, const SessionRecord* record) noexcept nogil:
    cdef Session* session = &state.sessions[record.opened_session_id]
    cdef SessionTerms* terms = &state.identities.sessions[record.opened_session_id]
    state.copies.readers += (record.options & OPTION_READS_COPIES != 0) - (
        session.options & OPTION_READS_COPIES != 0
    )
    if state.copies.readers == 0:
        state.copies.keeps_sums = False
        state.copies.sums.count = 0
    session.options = record.options
    session.default_account_id = record.default_account_id
    terms.version = record.version
    terms.time_digits = record.time_digits
    terms.settings = record.settings
    terms.name = (<const LongName*>record.name)[0]
    name_session(state, record.opened_session_id)


cdef inline void name_session(State* state, uint32_t session_id) noexcept nogil:
    """Register a session's name, which is unique in its protocol."""
    take_long_name(
        &state.identities.of_sessions, session_id, &state.identities.sessions[session_id].name,
        state.sessions[session_id].protocol,
    )


cdef inline uint8_t apply_open_session(State* state, const SessionRecord* record) noexcept nogil:
    cdef Session* session
    cdef uint8_t reason = next_id(
        record.opened_session_id, state.numbers.session_count, state.capacities.sessions_max
    )
    if reason:
        return reason
    if not is_within(record.user_id, state.numbers.user_count):
        return REJECT_UNKNOWN_ID
    reason = check_session(state, record, record.protocol)
    if reason:
        return reason
    state.numbers.session_count += 1
    session = &state.sessions[record.opened_session_id]
    session.user_id = <uint16_t>record.user_id
    session.protocol = record.protocol
    session.window = &state.windows[<size_t>record.opened_session_id * WINDOW_WORDS]
    settle_session(state, record)
    open_limits(state, RISK_SCOPE_SESSION, record.opened_session_id)
    return REJECT_NONE


cdef inline uint8_t apply_set_session(State* state, const SessionRecord* record) noexcept nogil:
    """Replace a session's settings, except user and protocol, also while it is logged in."""
    cdef Session* session = session_of(state, record.opened_session_id)
    cdef uint8_t reason
    if session == NULL:
        return REJECT_UNKNOWN_ID
    name_give_back(&state.identities.of_sessions, record.opened_session_id)
    reason = check_session(state, record, session.protocol)
    if reason:
        name_session(state, record.opened_session_id)
    else:
        settle_session(state, record)
        if (
            record.settings & SETTING_FORGET_REPORTS
            and state.numbers.rule_version >= RULES_FIX_DAYS
        ):
            forget_reports(state, record.opened_session_id)
    return reason


cdef inline void forget_reports(State* state, uint32_t session_id) noexcept nogil:
    cdef Absence* absence = &state.identities.absences[session_id]
    cdef uint64_t end = earlier_positions(&absence.delivery) + state.sessions[session_id].out_seq
    state.identities.sessions[session_id].settings -= SETTING_FORGET_REPORTS
    absence.delivery.confirmed = end
    absence.delivery.sent = end
    absence.delivery.gap_after = 0
    absence.delivery.gap_last = 0
    absence.delivery.is_incomplete = 0
    absence.reports = LastReports(before_quiet=0, quiet_end=end, before_today=0, expired=0)


cdef inline uint8_t apply_grant(State* state, const GrantRecord* record) noexcept nogil:
    cdef uint8_t* grant
    cdef uint8_t keeps
    if not is_within(record.user_id, state.numbers.user_count):
        return REJECT_UNKNOWN_ID
    if record.account_id and not has_account(state, record.account_id):
        return REJECT_UNKNOWN_ID
    if record.entitlements > ENTITLED_ALL or (
        record.entitlements & ENTITLED_RISK
        and (record.account_id or state.numbers.rule_version < RULES_ACTS)
    ):
        return bad(state, &record.entitlements)
    grant = grant_of(state, record.user_id, record.account_id)
    keeps = grant[0] & GRANT_DISABLED if record.entitlements else 0
    grant[0] = <uint8_t>record.entitlements | keeps
    return REJECT_NONE
