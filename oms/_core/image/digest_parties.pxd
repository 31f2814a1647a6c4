"""Hashes participants, accounts, positions, limits, users, grants and sessions.

Called by the digest and by the scrub.
"""

from libc.stdlib cimport qsort

from oms._core.books.order_book cimport BOOK_ASKS, BOOK_BIDS
from oms._core.image.absence_image cimport hash_absence
from oms._core.image.limits_image cimport hash_appended_limits
from oms._core.image.officer_image cimport hash_officer
from oms._core.layout.types cimport *
from oms._core.state.day_basis_table cimport DayBasis
from oms._core.state.day_usage cimport DAY_LIMITS_WORDS, DayLimits, has_day_state
from oms._core.state.directory cimport User
from oms._core.state.hash cimport Hash, take
from oms._core.state.identities cimport (
    CREDENTIALS, Credential, LongName, SessionTerms, credential_at, has_words,
)
from oms._core.state.ledger cimport Account, Position, held_qty
from oms._core.state.limits cimport Recent, recent_at
from oms._core.state.sessions cimport (
    BEGAN_NS, LOGIN_OUT_SEQ, MSG_SEQS, Session, numbers_of, session_oldest, session_outcome,
)
from oms._core.state.state cimport State, grant_of, ring_of
from oms._core.trading.day_basis cimport day_cost_of

cdef struct PositionKey:
    uint64_t key  # account_id, instrument_id
    uint32_t slot
    uint32_t reserved


cdef inline void hash_parties(Hash* hash_, const State* state) noexcept nogil:
    cdef uint32_t i
    take(hash_, state.numbers.participant_count)
    for i in range(1, state.numbers.participant_count + 1):
        hash_participant(hash_, state, i)
    take(hash_, state.numbers.account_count)
    for i in range(1, state.numbers.account_count + 1):
        hash_account(hash_, state, i)


cdef inline void hash_participant(Hash* hash_, const State* state, uint32_t i) noexcept nogil:
    each(take, hash_, i, state.participants[i].name[0], state.participants[i].name[1])


cdef inline void hash_account(Hash* hash_, const State* state, uint32_t i) noexcept nogil:
    cdef const Account* account = &state.accounts[i]
    cdef uint32_t currency
    each(
        take, hash_, i, account.participant_id, account.firm, account.cash, account.hold,
        account.max_order_qty, account.max_order_value, account.long_limit, account.short_limit,
        account.topic_seq, state.groups[i], account.self_trade, account.is_killed,
        account.fee_schedule, account.may_owe,
    )
    for currency in range(2, state.currency_count + 1):
        each(take, hash_, state.balances[currency][i].cash, state.balances[currency][i].hold)
    hash_long_name(hash_, &state.identities.account_names[i])
    for currency in range(1, state.currency_count + 1):
        hash_day_amounts(hash_, &state.balances[currency][i])


cdef inline void hash_day_amounts(Hash* hash_, const Account* balance) noexcept nogil:
    if balance.day_loss != 0 or balance.day_value != 0:
        each(
            take, hash_, <uint64_t>balance.day_loss, <uint64_t>(balance.day_loss >> 64),
            <uint64_t>balance.day_value, <uint64_t>(balance.day_value >> 64),
        )


cdef inline void hash_long_name(Hash* hash_, const LongName* name) noexcept nogil:
    """Hash a long name; nothing if it is empty."""
    cdef uint32_t word
    if has_words(name):
        for word in range(4):
            take(hash_, name.words[word])


cdef inline int compare_positions(const void* left, const void* right) noexcept nogil:
    cdef uint64_t a = (<const PositionKey*>left).key
    cdef uint64_t b = (<const PositionKey*>right).key
    return -1 if a < b else a > b


cdef inline PositionKey* sorted_positions(const State* state) noexcept nogil:
    """Positions' slots by (account, instrument); the caller releases the scratch array."""
    cdef const Position* position
    cdef uint32_t count = state.positions.count
    cdef uint32_t i
    cdef PositionKey* keys = <PositionKey*>take_scratch(<size_t>count + 1, sizeof(PositionKey))
    for i in range(count):
        position = &state.positions.positions[state.positions.made[i]]
        keys[i].key = <uint64_t>position.account_id << 32 | position.instrument_id
        keys[i].slot = state.positions.made[i]
    qsort(keys, count, sizeof(PositionKey), compare_positions)
    return keys


cdef inline void hash_positions(Hash* hash_, const State* state) noexcept nogil:
    cdef PositionKey* keys = sorted_positions(state)
    cdef uint32_t i
    take(hash_, state.positions.count)
    for i in range(state.positions.count):
        hash_position(hash_, state, &state.positions.positions[keys[i].slot])
    release_scratch(keys)


cdef inline void hash_position(
    Hash* hash_, const State* state, const Position* position
) noexcept nogil:
    cdef int64_t sale_price = 0
    each(
        take, hash_, position.account_id, position.instrument_id, position.qty,
        position.open_qty[BOOK_BIDS], position.open_qty[BOOK_ASKS], held_qty(position),
        position.restriction, position.cost, position.realised,
    )
    if day_cost_of(state, position):
        take(hash_, <uint64_t>day_cost_of(state, position))
    if position.has_collateral:
        sale_price = state.positions.collateral[position - state.positions.positions].sale_price
    if sale_price:
        take(hash_, <uint64_t>sale_price)


cdef inline void hash_users(Hash* hash_, const State* state) noexcept nogil:
    cdef uint64_t count = 0
    cdef uint32_t i, account
    take(hash_, state.numbers.user_count)
    for i in range(1, state.numbers.user_count + 1):
        hash_user(hash_, state, i)
        for account in range(state.numbers.account_count + 1):
            count += grant_of(state, i, account)[0] != 0
    take(hash_, count)
    for i in range(1, state.numbers.user_count + 1):
        hash_grants(hash_, state, i)


cdef inline void hash_user(Hash* hash_, const State* state, uint32_t i) noexcept nogil:
    cdef const User* user = &state.users[i]
    cdef uint32_t word
    each(
        take, hash_, i, user.participant_id, user.name[0], user.name[1], user.salt[0], user.salt[1],
    )
    for word in range(4):
        take(hash_, user.key_hash[word])
    if state.order_names.lost_key_dates[i]:
        take(hash_, state.order_names.lost_key_dates[i])
    hash_credentials(hash_, state, i)
    if user.is_disabled or user.login_epoch:
        each(take, hash_, user.is_disabled, user.login_epoch)


cdef inline void hash_credentials(Hash* hash_, const State* state, uint32_t i) noexcept nogil:
    """Hash a user's credentials, except the salt and verifier of place 0, and whose client order
    ids it shares. Nothing for a user with its own ids and only an OUCH password.
    """
    cdef const Credential* credentials = credential_at(&state.identities, i, 0)
    cdef uint64_t others = 0
    cdef uint32_t place, word
    for place in range(1, <uint32_t>CREDENTIALS):
        others |= credentials[place].kind
    if others == 0 and state.users[i].names_of == 0 and (
        credentials[0].kind == CREDENTIAL_OUCH_PASSWORD
    ):
        return
    each(take, hash_, state.users[i].names_of, credentials[0].kind)
    for place in range(1, <uint32_t>CREDENTIALS):
        if credentials[place].kind:
            each(take, hash_, place, credentials[place].kind)
            for word in range(2):
                take(hash_, credentials[place].salt[word])
            for word in range(4):
                take(hash_, credentials[place].verifier[word])


cdef inline void hash_grants(Hash* hash_, const State* state, uint32_t i) noexcept nogil:
    cdef uint32_t account
    for account in range(state.numbers.account_count + 1):
        if grant_of(state, i, account)[0]:
            each(take, hash_, i, account, grant_of(state, i, account)[0])


cdef inline void hash_sessions(Hash* hash_, const State* state) noexcept nogil:
    cdef uint32_t i
    take(hash_, state.numbers.session_count)
    for i in range(1, state.numbers.session_count + 1):
        hash_session(hash_, state, i)


cdef inline void hash_session(Hash* hash_, const State* state, uint32_t i) noexcept nogil:
    cdef const Session* session = &state.sessions[i]
    cdef const SessionTerms* terms = &state.identities.sessions[i]
    cdef uint32_t word
    cdef uint64_t seq
    each(
        take, hash_, i, session.user_id, session.protocol, session.default_account_id,
        session.conn_epoch, session.is_logged_in, session.login_nonce, session.gateway_id,
        session.client_seq, session.out_seq, numbers_of(session), session.live_orders,
        session.options, session.is_killed,
    )
    if (session.window[MSG_SEQS] | session.window[LOGIN_OUT_SEQ] | session.window[BEGAN_NS]) != 0:
        take(hash_, session.window[MSG_SEQS])
        take(hash_, session.window[LOGIN_OUT_SEQ])
        take(hash_, session.window[BEGAN_NS])
    if terms.version or terms.time_digits or terms.settings or has_words(&terms.name):
        take(
            hash_,
            terms.version | <uint64_t>terms.time_digits << 8 | <uint64_t>terms.settings << 32,
        )
        for word in range(4):
            take(hash_, terms.name.words[word])
    hash_absence(hash_, &state.identities.absences[i])
    for seq in range(session_oldest(session), session.client_seq + 1):
        take(hash_, session_outcome(session, seq))


cdef inline void hash_default_limits(Hash* hash_, const State* state) noexcept nogil:
    take(hash_, <uint64_t>state.accounts[0].max_order_qty)
    take(hash_, <uint64_t>state.accounts[0].max_order_value)
    take(hash_, <uint64_t>state.accounts[0].long_limit)
    take(hash_, <uint64_t>state.accounts[0].short_limit)


cdef inline void hash_limits(
    Hash* hash_, const State* state, const Limits* limits, uint32_t account_id
) noexcept nogil:
    """Hash the limits of an account, or (id 0) a session, and how much of them is used."""
    cdef const DayLimits* day = &state.day_usage.limits[account_id]
    cdef const DayBasis* basis = &state.day_basis.accounts[account_id]
    cdef const Recent* recent
    cdef uint32_t place
    each(
        take, hash_, limits.own, limits.short_sale, limits.max_open_orders, limits.max_exposure,
        limits.duplicate_window_ns, limits.order_rate, limits.cancel_reserve, limits.rate_window_ns,
        limits.used_ns, limits.used_orders, limits.used_cancels, limits.count,
    )
    if limits.short_collateral:
        take(hash_, limits.short_collateral)
    hash_appended_limits(hash_, limits)
    for place in range(limits.count):
        recent = recent_at(
            limits, ring_of(state, account_id), state.capacities.duplicates_max, place
        )
        each(take, hash_, recent.at_ns, recent.instrument_id, recent.side, recent.price, recent.qty)
        if recent.ord_type:
            each(take, hash_, recent.ord_type, recent.stop_price, recent.trail)
    if limits == &state.account_limits[account_id] and has_day_state(day):
        for place in range(<uint32_t>DAY_LIMITS_WORDS):
            take(hash_, (<const uint64_t*>day)[place])
    if limits == &state.account_limits[account_id]:
        hash_officer(hash_, &state.officers[account_id])
        if basis.is_from_close or basis.switched_at or basis.counted_from:
            each(take, hash_, basis.is_from_close, basis.is_active, basis.switched_at)
            take(hash_, basis.counted_from)
