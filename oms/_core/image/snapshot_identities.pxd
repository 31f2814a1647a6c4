"""Writes and reads long names, credentials and sessions' settings in a snapshot.

Called by the snapshot and by the restore, after accounts, users and sessions. Promises: a snapshot
in which a name is used twice is refused.
"""

from oms._core.admin.identity cimport (
    is_credential, is_long_name_taken, name_session, take_long_name,
)
from oms._core.image.reader cimport Reader, expect, get_block
from oms._core.image.writer cimport Writer, put_block
from oms._core.layout.types cimport *
from oms._core.state.identities cimport (
    CREDENTIALS, Credential, LongName, SessionTerms, credential_at,
)
from oms._core.state.state cimport State


cdef inline void write_identities(Writer* writer, const State* state) noexcept nogil:
    put_block(
        writer, &state.identities.account_names[1], state.numbers.account_count * sizeof(LongName)
    )
    put_block(
        writer, credential_at(&state.identities, 1, 0),
        <size_t>state.numbers.user_count * CREDENTIALS * sizeof(Credential),
    )
    put_block(
        writer, &state.identities.sessions[1], state.numbers.session_count * sizeof(SessionTerms)
    )


cdef inline void read_identities(State* state, Reader* reader) noexcept nogil:
    cdef const LongName* name
    cdef uint32_t i, place
    get_block(
        reader, &state.identities.account_names[1], state.numbers.account_count * sizeof(LongName)
    )
    get_block(
        reader, credential_at(&state.identities, 1, 0),
        <size_t>state.numbers.user_count * CREDENTIALS * sizeof(Credential),
    )
    get_block(
        reader, &state.identities.sessions[1], state.numbers.session_count * sizeof(SessionTerms)
    )
    if not reader.is_sound:
        return
    for i in range(1, state.numbers.account_count + 1):
        name = &state.identities.account_names[i]
        expect(reader, not is_long_name_taken(&state.identities.of_accounts, name, 0))
        take_long_name(&state.identities.of_accounts, i, name, 0)
    for i in range(1, state.numbers.user_count + 1):
        expect(reader, state.users[i].names_of <= state.numbers.user_count)
        expect(reader, state.users[i].is_disabled <= 1)
        for place in range(<uint32_t>CREDENTIALS):
            expect(reader, is_credential(state, credential_at(&state.identities, i, place).kind))
    for i in range(1, state.numbers.session_count + 1):
        name = &state.identities.sessions[i].name
        expect(
            reader,
            not is_long_name_taken(&state.identities.of_sessions, name, state.sessions[i].protocol),
        )
        name_session(state, i)


cdef inline void begin_identities(State* state) noexcept nogil:
    """Set what snapshots before version 7 lack: each user has one credential."""
    cdef uint32_t i
    for i in range(1, state.numbers.user_count + 1):
        state.users[i].names_of = 0
        state.users[i].login_epoch = 0
        credential_at(&state.identities, i, 0).kind = CREDENTIAL_OUCH_PASSWORD
