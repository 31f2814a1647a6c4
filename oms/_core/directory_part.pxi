"""Finds the directory rows that a request selects, and builds a `Directory` from given rows.

engine.pyx includes this file. `select` in oms/messages/directory_parts.py defines the selection. A
search scans one table in C, and creates Python objects only for the rows that it finds.
"""

from libc.string cimport memcmp

from oms._core.state.directory cimport Participant
from oms._core.state.identities cimport LongName
from oms._core.state.ledger cimport position_find

from oms.messages.directory_parts import Also as _Also, name_key as _name_key
from oms.messages.views import RowCounts

cdef dict _ALSO = {flag.name: flag.value for flag in _Also}


cdef object _directory_of(
    State* state, instruments, participants, accounts, users, sessions, counts
):
    """Build a directory with the rows that have these IDs, all of which must exist."""
    cdef uint32_t i
    return Directory(
        applied_index=state.numbers.applied_index,
        cluster_id=state.numbers.cluster_id,
        trading_date=state.numbers.trading_date,
        midnight_ns=state.numbers.midnight_ns,
        is_day_open=state.numbers.is_day_open != 0,
        instruments=[_instrument_view(state, i) for i in instruments],
        accounts=[_firm_view(state, i) for i in accounts],
        users=[_user_view(state, i) for i in users],
        sessions=[_session_view(state, i) for i in sessions],
        is_killed=state.numbers.is_killed != 0,
        rule_version=state.numbers.rule_version,
        rules_9_since_ns=state.history.rules_9_since_ns,
        rules_10_since_ns=state.rules_10_since_ns,
        rules_12_since_ns=state.rules_12_since_ns,
        rules_14_since_ns=state.rules_14_since_ns,
        history=state.history.number,
        restored_ns=state.history.restored_ns,
        first_restored_ns=state.history.first_restored_ns,
        version=state.directory_changes + 1,
        capacities=_capacities(state),
        counts=counts,
        participants=[
            ParticipantView(participant_id=i, name=_text_of(state.participants[i].name, 16))
            for i in participants
        ],
        **_default_views(state),
        fees=[
            FeeView(
                schedule_id=i,
                maker_rate=state.fees[i].maker_rate,
                taker_rate=state.fees[i].taker_rate,
                fee_account_id=state.fees[i].fee_account_id,
            )
            for i in range(1, state.fee_count + 1)
        ],
        tick_tables=[_tick_table_view(state, i) for i in range(1, state.tick_table_count + 1)],
        currencies=[
            CurrencyView(
                currency_id=i,
                code=_text_of(&state.currencies[i].code, 4),
                rate=state.currencies[i].rate,
            )
            for i in range(1, state.currency_count + 1)
        ],
    )


cdef object _whole_directory(State* state):
    return _directory_of(
        state,
        range(1, state.numbers.instrument_count + 1),
        range(1, state.numbers.participant_count + 1),
        range(1, state.numbers.account_count + 1),
        range(1, state.numbers.user_count + 1),
        range(1, state.numbers.session_count + 1),
        None,
    )


cdef object _directory_part(State* state, wanted):
    cdef uint32_t also = wanted.also
    counts = RowCounts(
        state.numbers.instrument_count, state.numbers.participant_count,
        state.numbers.account_count, state.numbers.user_count, state.numbers.session_count,
    )
    if not state.numbers.has_genesis:
        return _directory_of(state, (), (), (), (), (), counts)
    cdef set instruments = _existing(
        wanted.instrument_ids, counts.instruments, also & _ALSO["ALL_INSTRUMENTS"]
    )
    cdef set participants = _existing(
        wanted.participant_ids, counts.participants, also & _ALSO["ALL_PARTICIPANTS"]
    )
    cdef set accounts = _existing(wanted.account_ids, counts.accounts, also & _ALSO["ALL_ACCOUNTS"])
    cdef set users = _existing(wanted.user_ids, counts.users, also & _ALSO["ALL_USERS"])
    cdef set sessions = _existing(wanted.session_ids, counts.sessions, also & _ALSO["ALL_SESSIONS"])
    _add_named(
        instruments, wanted.symbols, &state.instruments[0].symbol, 8, sizeof(Instrument),
        counts.instruments,
    )
    _add_named(
        participants, wanted.participant_names, state.participants[0].name, 16,
        sizeof(Participant), counts.participants,
    )
    _add_named(
        accounts, wanted.account_names, &state.accounts[0].firm, 4, sizeof(Account), counts.accounts
    )
    _add_named(
        accounts, wanted.account_names, state.identities.account_names, 32, sizeof(LongName),
        counts.accounts,
    )
    _add_named(users, wanted.user_names, state.users[0].name, 16, sizeof(User), counts.users)
    _add_named(
        sessions, wanted.session_names, &state.identities.sessions[0].name, 32,
        sizeof(SessionTerms), counts.sessions,
    )
    for verifier in wanted.verifiers:
        _add_credential_owners(state, users, verifier)
    if also & _ALSO["HOLDERS"]:
        for instrument_id in instruments:
            _add_holders(state, accounts, instrument_id)
    if also & _ALSO["UNUSUAL_INSTRUMENTS"]:
        _add_unusual_instruments(state, instruments)
    if 0 in wanted.account_ids:
        accounts.add(0)
    _add_parties(state, also, participants, accounts, users, sessions)
    accounts.discard(0)
    return _directory_of(
        state, sorted(instruments), sorted(participants), sorted(accounts), sorted(users),
        sorted(sessions), counts,
    )


cdef int _add_parties(
    State* state, uint32_t also, set participants, set accounts, set users, set sessions
) except -1:
    cdef uint32_t i
    if also & _ALSO["MEMBERS"]:
        _add_members(state, accounts, users, participants)
    if also & _ALSO["GRANTEES"]:
        for i in accounts:
            _add_grantees(state, users, i)
    if also & _ALSO["ACTIVE_SESSIONS"]:
        for i in range(1, state.numbers.session_count + 1):
            if state.sessions[i].live_orders:
                sessions.add(i)
    if also & _ALSO["OWNERS"]:
        for i in sessions:
            users.add(state.sessions[i].user_id)
    if also & _ALSO["SESSIONS"]:
        _add_sessions_of(state, sessions, users)
    if also & _ALSO["ACCOUNTS"]:
        for i in users:
            accounts.update(_entitlements(state, i))
        for i in sessions:
            accounts.add(state.sessions[i].default_account_id)
    if also & _ALSO["PARTICIPANTS"]:
        for i in accounts:
            if i:
                participants.add(state.accounts[i].participant_id)
        for i in users:
            participants.add(state.users[i].participant_id)
    if also & _ALSO["FIRST_SESSIONS"]:
        _add_first_sessions(state, sessions)
    return 0


cdef set _existing(ids, count, is_all):
    if is_all:
        return set(range(1, count + 1))
    return {row_id for row_id in ids if 1 <= row_id <= count}


cdef int _add_named(
    set found, names, const void* column, size_t width, size_t stride, uint32_t count
) except -1:
    """Add to `found` the IDs of a table's rows whose name is one of `names`.

    `column` points to the name field of row 0. The field has `width` bytes, and the rows are
    `stride` bytes apart.
    """
    cdef bytes key
    cdef const uint8_t* text
    cdef size_t length
    cdef uint32_t i
    for name in names:
        key = _name_key(name)
        text, length = <const uint8_t*>PyBytes_AS_STRING(key), <size_t>len(key)
        if length == 0 or length > width:
            continue
        for i in range(1, count + 1):
            if _is_named(<const uint8_t*>column + i * stride, width, text, length):
                found.add(i)
    return 0


cdef inline bint _is_named(
    const uint8_t* name, size_t width, const uint8_t* key, size_t length
) noexcept nogil:
    """Return whether the padded field `name` equals the uppercase `key`, ignoring case.

    The comparison starts at the end, because numbered names have the same beginning.
    """
    cdef size_t start = 0
    cdef size_t i = length
    cdef uint8_t letter
    if _is_padding(name[0]) and _is_all_padding(name, 0, width):
        return False
    while start + length < width and _is_padding(name[start]):
        start += 1
    while i:
        i -= 1
        letter = name[start + i]
        if (letter - 0x20 if 0x61 <= letter <= 0x7A else letter) != key[i]:
            return False
    return _is_all_padding(name, start + length, width)


cdef inline bint _is_all_padding(const uint8_t* name, size_t start, size_t end) noexcept nogil:
    cdef uint8_t bits = 0
    cdef size_t i
    for i in range(start, end):
        bits |= name[i]
    return _is_padding(bits)


cdef inline bint _is_padding(uint8_t letter) noexcept nogil:
    return letter == 0 or letter == 0x20


cdef int _add_credential_owners(const State* state, set users, bytes verifier) except -1:
    cdef const char* words = PyBytes_AS_STRING(verifier)
    cdef const Credential* credential
    cdef uint32_t i, place
    if len(verifier) != 32:
        return 0
    for i in range(1, state.numbers.user_count + 1):
        if credential_at(&state.identities, i, 0).kind:
            if memcmp(state.users[i].key_hash, words, 32) == 0:
                users.add(i)
        for place in range(1, <uint32_t>CREDENTIALS):
            credential = credential_at(&state.identities, i, place)
            if credential.kind and memcmp(credential.verifier, words, 32) == 0:
                users.add(i)
    return 0


cdef int _add_holders(const State* state, set accounts, uint32_t instrument_id) except -1:
    cdef uint32_t i
    for i in range(1, state.numbers.account_count + 1):
        if position_find(&state.positions, i, instrument_id):
            accounts.add(i)
    return 0


cdef int _add_unusual_instruments(const State* state, set instruments) except -1:
    cdef const Instrument* one
    cdef uint32_t i
    for i in range(1, state.numbers.instrument_count + 1):
        one = &state.instruments[i]
        if one.is_delisted or one.quantity_scale:
            instruments.add(i)
        elif one.is_split and one.new_shares != one.old_shares:
            instruments.add(i)
    return 0


cdef int _add_members(const State* state, set accounts, set users, set participants) except -1:
    cdef bytearray marks = _marks(participants, state.numbers.participant_count)
    cdef const char* is_chosen = PyByteArray_AS_STRING(marks)
    cdef uint32_t i
    for i in range(1, state.numbers.account_count + 1):
        if is_chosen[state.accounts[i].participant_id]:
            accounts.add(i)
    for i in range(1, state.numbers.user_count + 1):
        if is_chosen[state.users[i].participant_id]:
            users.add(i)
    return 0


cdef int _add_grantees(const State* state, set users, uint32_t account_id) except -1:
    cdef uint32_t i
    for i in range(1, state.numbers.user_count + 1):
        if grant_of(state, i, account_id)[0]:
            users.add(i)
    return 0


cdef int _add_sessions_of(const State* state, set sessions, set users) except -1:
    cdef bytearray marks = _marks(users, state.numbers.user_count)
    cdef const char* is_chosen = PyByteArray_AS_STRING(marks)
    cdef uint32_t i
    for i in range(1, state.numbers.session_count + 1):
        if is_chosen[state.sessions[i].user_id]:
            sessions.add(i)
    return 0


cdef int _add_first_sessions(const State* state, set sessions) except -1:
    cdef bytearray marks = bytearray(256)
    cdef char* is_seen = PyByteArray_AS_STRING(marks)
    cdef uint32_t i
    for i in range(1, state.numbers.session_count + 1):
        if not is_seen[state.sessions[i].protocol]:
            is_seen[state.sessions[i].protocol] = 1
            sessions.add(i)
    return 0


cdef bytearray _marks(set ids, uint32_t count):
    marks = bytearray(count + 1)
    for row_id in ids:
        marks[row_id] = 1
    return marks


cdef list _chosen_positions(State* state, uint32_t account_id, instrument_ids):
    cdef uint32_t instrument_id, slot
    found = []
    for instrument_id in sorted(_existing(instrument_ids, state.numbers.instrument_count, False)):
        slot = position_find(&state.positions, account_id, instrument_id)
        if slot:
            found.append(_position_view(state, slot))
    return found
