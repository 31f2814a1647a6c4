"""Applies a command that moves cash or shares at most once for each idempotency key.

Up to rule version 10, the keys are in the ring `state.keyed`. From version 11 on, they are in
`state.payment_keys`, and the ring is empty. oms/reference/admin/payment_keys.py has the rule.
"""

from libc.string cimport memcmp

from oms._core.layout.types cimport *
from oms._core.state.key_table cimport (
    KeptKey, has_room_for_keys, key_add, key_find, key_table_open,
)
from oms._core.state.state cimport State, acts_count, keyed_count
from oms._core.state.state_parts cimport ActOutcome, KeyedPosting


cdef inline bint are_keys_lasting(const State* state) noexcept nogil:
    return state.numbers.rule_version >= RULES_LASTING_KEYS


cdef inline const KeyedPosting* keyed_find(const State* state, uint64_t key) noexcept nogil:
    """Return the stored payment command with this idempotency key, or NULL. Key 0 finds nothing."""
    cdef uint32_t i
    if key == 0:
        return NULL
    for i in range(keyed_count(state)):
        if state.keyed[i].key == key:
            return &state.keyed[i]
    return key_find(&state.payment_keys, key, 0)


cdef inline bint is_key_recent(const State* state, uint64_t key) noexcept nogil:
    """Return whether a payment's idempotency key is stored and too recent to be evicted."""
    cdef const KeptKey* kept = <const KeptKey*>key_find(&state.payment_keys, key, 0)
    return kept != NULL and state.numbers.last_timestamp - kept.time_ns < PAYMENT_KEY_NS


cdef inline uint64_t key_of_payment(const CommandRecord* command) noexcept nogil:
    if command.kind == LATER_SPLIT_SHARES:
        return (<const SplitRecord*>command).key
    if command.kind == LATER_PAY_DIVIDEND or command.kind == LATER_DELIST:
        return (<const CorporateRecord*>command).key
    return (<const DepositRecord*>command).key


cdef inline uint8_t answer_repeat(
    State* state, const KeyedPosting* known, const KeyedPosting* posting
) noexcept nogil:
    """Return NONE if `posting` repeats the `known` command with its key, or else WRONG_KEY."""
    if memcmp(known, posting, sizeof(KeyedPosting)):
        return REJECT_WRONG_KEY
    state.is_repeat = state.numbers.rule_version >= RULES_REPEATED_KEYS
    return REJECT_NONE


cdef inline bint lacks_key_room(const State* state, uint32_t count) noexcept nogil:
    return are_keys_lasting(state) and not has_room_for_keys(
        &state.payment_keys, count, state.numbers.last_timestamp
    )


cdef inline void keyed_add(State* state, const KeyedPosting* posting) noexcept nogil:
    if are_keys_lasting(state):
        key_add(&state.payment_keys, posting, state.numbers.last_timestamp)
        return
    state.keyed[state.keys_taken & (POSTING_KEYS_MAX - 1)] = posting[0]
    state.keys_taken += 1


cdef inline bint find_paying_act(
    const State* state, uint32_t user_id, uint64_t key, ActOutcome* outcome
) noexcept nogil:
    cdef const KeyedPosting* kept = key_find(&state.payment_keys, key, user_id)
    if kept == NULL:
        return False
    outcome.key = key
    outcome.fingerprint = <uint64_t>kept.amount
    outcome.first_event = <uint64_t>kept.cost
    outcome.user_id = user_id
    outcome.reason = <uint16_t>kept.to_account_id
    outcome.applied = <uint16_t>kept.instrument_id
    return True


cdef inline void add_paying_act(State* state, const ActOutcome* outcome) noexcept nogil:
    """Store the outcome of an ACT that made a payment in the table of idempotency keys.

    The table's entries are `KeyedPosting` structs, so the outcome is packed into their fields.
    """
    cdef KeyedPosting kept
    kept.key = outcome.key
    kept.amount = <int64_t>outcome.fingerprint
    kept.cost = <int64_t>outcome.first_event
    kept.account_id = outcome.user_id
    kept.instrument_id = outcome.applied
    kept.to_account_id = outcome.reason
    kept.kind = LATER_ACT
    kept.currency_id = 0
    key_add(&state.payment_keys, &kept, state.numbers.last_timestamp)


cdef inline void begin_lasting_keys(State* state) noexcept nogil:
    """Move the payment idempotency keys from the ring of rule version 10 into the key table.

    The keys get the present time, so their retention period starts now.

    The ring of ACT outcomes does not record which ACTs made a payment, so every ACT that applied a
    command is copied too.
    """
    cdef uint64_t nth
    state.capacities.payment_keys_max = PAYMENT_KEYS_MAX
    key_table_open(&state.payment_keys, PAYMENT_KEYS_MAX)
    for nth in range(state.keys_taken - keyed_count(state), state.keys_taken):
        key_add(
            &state.payment_keys, &state.keyed[nth & (POSTING_KEYS_MAX - 1)],
            state.numbers.last_timestamp,
        )
    state.keys_taken = 0
    for nth in range(state.acts_taken - acts_count(state), state.acts_taken):
        if state.acts[nth % ACT_KEYS_MAX].applied:
            add_paying_act(state, &state.acts[nth % ACT_KEYS_MAX])
