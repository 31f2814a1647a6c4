"""Decides an ACT: administrative commands that a gateway sends for a user.

The dispatcher calls `perform_act` for an admitted ACT. oms/reference/acts.py has the rule.
"""

from libc.string cimport memset

from oms._core.admin.commands cimport answer_admin, apply_admin, is_admin_kind
from oms._core.admin.payment_keys cimport (
    add_paying_act, are_keys_lasting, find_paying_act, is_key_recent, key_of_payment, keyed_find,
    lacks_key_room,
)
from oms._core.admin.roles cimport account_concerned, check_role
from oms._core.checks.officer_limits cimport own_mask, remember_officer
from oms._core.events.order_events cimport command_outcome
from oms._core.layout.types cimport *
from oms._core.state.sessions cimport Session
from oms._core.state.state cimport State, acts_count, grant_of
from oms._core.state.state_parts cimport ActOutcome
from oms._core.trading.follow_up cimport go_on, has_followers
from oms._core.trading.named_request cimport find_asker
from oms._core.trading.stops cimport follow


cdef inline void perform_act(State* state, Session* session, const ActRecord* act) noexcept nogil:
    cdef const OrderRecord* record = <const OrderRecord*>act
    cdef const Session* asker = NULL
    cdef ActOutcome known
    cdef ActOutcome outcome
    cdef EventRecord* event
    cdef uint8_t flags = 0
    rare()
    memset(&outcome, 0, sizeof(ActOutcome))
    if session.options & OPTION_ASKS_FOR_OTHERS and is_act_whole(state, act):
        asker = find_asker(state, session, record, acting_session_id(state, act))
    if asker != NULL and act.asker_session_id == 0 and is_privileged(state, asker.user_id):
        asker = NULL
    if asker == NULL or asker.protocol != PROTOCOL_HTTP:
        outcome.reason = REJECT_NOT_ENTITLED
    else:
        if not find_act(state, asker.user_id, act.key, &known):
            decide_act(state, act, asker.user_id, &outcome)
        elif known.fingerprint == act.fingerprint:
            outcome = known
            flags = STATUS_REPEATED
        else:
            outcome.reason = REJECT_WRONG_KEY
    event = command_outcome(state, EVENT_ANSWERED, record)
    event.reason = <uint8_t>outcome.reason
    event.flags = flags
    event.order_id = outcome.applied
    event.price = <int64_t>outcome.first_event
    event.qty = acting_session_id(state, act)


cdef inline uint32_t acting_session_id(const State* state, const ActRecord* act) noexcept nogil:
    if act.asker_session_id or state.numbers.rule_version < RULES_GUARANTEES:
        return act.asker_session_id
    return act.unprivileged_session_id


cdef inline bint is_privileged(const State* state, uint32_t user_id) noexcept nogil:
    return grant_of(state, user_id, 0)[0] & (ENTITLED_ADMIN | ENTITLED_RISK) != 0


cdef inline bint is_act_whole(const State* state, const ActRecord* act) noexcept nogil:
    """Return whether the `act.command_count` records before the ACT are valid as its commands.

    Each must be an administrative command without a session.
    """
    cdef const OrderRecord* record = <const OrderRecord*>act
    cdef uint32_t i
    if act.command_count > ACT_COMMANDS_MAX or act.command_count > record - state.first_command:
        return False
    for i in range(1, act.command_count + 1):
        if (record - i).session_id or not is_admin_kind(state, (record - i).kind):
            return False
    return True


cdef inline bint find_act(
    const State* state, uint32_t user_id, uint64_t key, ActOutcome* outcome
) noexcept nogil:
    cdef uint32_t i
    for i in range(acts_count(state)):
        if state.acts[i].key == key and state.acts[i].user_id == user_id:
            outcome[0] = state.acts[i]
            return True
    return find_paying_act(state, user_id, key, outcome)


cdef inline uint32_t places_needed(
    const State* state, const ActRecord* act, uint32_t user_id
) noexcept nogil:
    """Return how many entries the ACT can add to the table of payment idempotency keys.

    The count includes the ACT's own key. It is 0 unless an administrator's ACT has a key and
    contains a payment that is not a repeat.
    """
    cdef const CommandRecord* commands = <const CommandRecord*>act - act.command_count
    cdef bint pays = False
    cdef uint32_t count = 1
    cdef uint64_t key
    cdef uint32_t i
    if act.key and are_keys_lasting(state) and grant_of(state, user_id, 0)[0] & ENTITLED_ADMIN:
        for i in range(act.command_count):
            if is_payment(commands[i].kind):
                key = key_of_payment(&commands[i])
                pays |= keyed_find(state, key) == NULL
                # An earlier payment of this ACT can evict an idempotency key that is no longer
                # recent, so such a key counts as new.
                count += key != 0 and not is_key_recent(state, key)
    return count if pays else 0


cdef inline void decide_act(
    State* state, const ActRecord* act, uint32_t user_id, ActOutcome* outcome
) noexcept nogil:
    """Reject or apply an ACT (a user's batch of admin commands) with a new idempotency key."""
    cdef uint32_t places = places_needed(state, act, user_id)
    if act.command_count == 0:
        outcome.reason = REJECT_UNKNOWN_ID
    elif act.enter_before_ns < state.numbers.last_timestamp:
        outcome.reason = NAME_REJECT_TOO_LATE
    elif act.directory_version and act.directory_version != state.directory_changes + 1:
        outcome.reason = REJECT_DIRECTORY_CHANGED
    elif places and lacks_key_room(state, places):
        outcome.reason = REJECT_KEYS_FULL
    if outcome.reason:
        return
    outcome.key = act.key
    outcome.fingerprint = act.fingerprint
    outcome.first_event = state.numbers.event_seq + state.buffer.count + 1
    outcome.user_id = user_id
    carry_out_act(state, act, outcome)
    if places and outcome.applied:
        add_paying_act(state, outcome)
        return
    # Only an administrator's or a risk officer's idempotency key is stored, so that other users
    # cannot evict keys from the ring.
    if act.key and is_privileged(state, user_id):
        state.acts[state.acts_taken % ACT_KEYS_MAX] = outcome[0]
        state.acts_taken += 1


cdef inline CommandRecord signed_command(
    const State* state, const ActRecord* act, uint32_t place
) noexcept nogil:
    """Return a copy of the ACT's command at index `place`, attributed to the user's session."""
    cdef const CommandRecord* sent = <const CommandRecord*>act - act.command_count + place
    cdef CommandRecord command = sent[0]
    command.session_id = acting_session_id(state, act)
    command.conn_epoch = 0
    command.client_seq = <uint64_t>(sent - <const CommandRecord*>state.first_command) + 1
    return command


cdef inline void carry_out_act(
    State* state, const ActRecord* act, ActOutcome* outcome
) noexcept nogil:
    cdef CommandRecord command
    cdef uint32_t place
    for place in range(act.command_count):
        command = signed_command(state, act, place)
        outcome.reason = check_role(state, outcome.user_id, &command)
        if outcome.reason:
            answer_admin(state, &command, <uint8_t>outcome.reason)
            return
    for place in range(act.command_count):
        command = signed_command(state, act, place)
        outcome.reason = apply_for_user(state, outcome.user_id, &command)
        answer_admin(state, &command, <uint8_t>outcome.reason)
        go_on(state)
        if has_followers(state):
            follow(state)
        if outcome.reason:
            return
        outcome.applied += 1


cdef inline uint8_t apply_for_user(
    State* state, uint32_t user_id, const CommandRecord* command
) noexcept nogil:
    """Apply one administrative command for a user, and return its reject reason or NONE.

    If a risk officer changes a limit that the account inherits from the default limits, the limit
    stays marked as inherited.
    """
    cdef uint32_t account_id
    cdef uint64_t own_day_limits, following
    cdef uint16_t own_limits
    cdef uint8_t reason
    if grant_of(state, user_id, 0)[0] & ENTITLED_ADMIN or command.kind == LATER_SET_CREDENTIAL:
        return apply_admin(state, command, False)
    account_id = account_concerned(state, command)
    own_limits = state.account_limits[account_id].own
    own_day_limits = state.day_usage.limits[account_id].own
    following = ~own_mask(state, account_id)
    reason = apply_admin(state, command, False)
    if state.numbers.rule_version >= RULES_GUARANTEES:
        remember_officer(state, account_id, own_mask(state, account_id) & following)
    state.account_limits[account_id].own = own_limits
    state.day_usage.limits[account_id].own = own_day_limits
    return reason
