"""Data of accounts, users and sessions that no order needs: long names, credentials, settings.

Called by the administration, the views, the digest and the snapshot. Promises: nothing here is read
while an order is handled.
"""

from oms._core.layout.types cimport *
from oms._core.state.delivery cimport Absence
from oms._core.state.names cimport Names, names_close, names_open

cdef enum:
    CREDENTIALS = 8  # of each user

cdef struct LongName:  # 32 bytes as sent
    uint64_t words[4]

# A credential that a user can log in with. Salt and verifier of place 0 are in `User`.
cdef struct Credential:
    uint64_t kind  # CREDENTIAL_...; 0: none
    uint64_t salt[2]
    uint64_t verifier[4]  # a password's scrypt, or a public key

# Settings of a session for its gateway; the engine reads the name and COMPLETE_REPORTS.
cdef struct SessionTerms:
    uint8_t version
    uint8_t time_digits
    uint16_t unused
    uint32_t settings
    LongName name

cdef struct Identities:
    LongName* account_names  # by id
    Credential* credentials  # CREDENTIALS of each user
    SessionTerms* sessions  # by id
    Absence* absences  # By session id.
    Names of_accounts  # accounts' long names that are in use
    Names of_sessions  # sessions' names that are in use, for each protocol
    uint32_t accounts_max
    uint32_t users_max
    uint32_t sessions_max


cdef inline void identities_open(
    Identities* its, uint32_t accounts_max, uint32_t users_max, uint32_t sessions_max
) noexcept nogil:
    its.accounts_max = accounts_max
    its.users_max = users_max
    its.sessions_max = sessions_max
    its.account_names = <LongName*>take_pages((<size_t>accounts_max + 1) * sizeof(LongName))
    its.credentials = <Credential*>take_pages(
        (<size_t>users_max + 1) * CREDENTIALS * sizeof(Credential)
    )
    its.sessions = <SessionTerms*>take_pages((<size_t>sessions_max + 1) * sizeof(SessionTerms))
    its.absences = <Absence*>take_pages((<size_t>sessions_max + 1) * sizeof(Absence))
    names_open(&its.of_accounts, accounts_max)
    names_open(&its.of_sessions, sessions_max)


cdef inline void identities_close(Identities* its) noexcept nogil:
    release_pages(its.account_names, (<size_t>its.accounts_max + 1) * sizeof(LongName))
    release_pages(its.credentials, (<size_t>its.users_max + 1) * CREDENTIALS * sizeof(Credential))
    release_pages(its.sessions, (<size_t>its.sessions_max + 1) * sizeof(SessionTerms))
    release_pages(its.absences, (<size_t>its.sessions_max + 1) * sizeof(Absence))
    names_close(&its.of_accounts)
    names_close(&its.of_sessions)


cdef inline Credential* credential_at(
    const Identities* its, uint32_t user_id, uint32_t place
) noexcept nogil:
    return &its.credentials[<size_t>user_id * CREDENTIALS + place]


cdef inline bint has_words(const LongName* name) noexcept nogil:
    return (name.words[0] | name.words[1] | name.words[2] | name.words[3]) != 0
