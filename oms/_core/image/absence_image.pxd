"""Hashes, writes and reads the state kept for disconnected clients (state/delivery.pxd)."""

from libc.stdint cimport UINT64_MAX

from oms._core.image.reader cimport Reader, expect, get_up_to
from oms._core.image.writer cimport Writer, put_block
from oms._core.layout.types cimport *
from oms._core.state.delivery cimport Absence, DELIVERY_POSITIONS, DELIVERY_WORDS
from oms._core.state.fix_numbers cimport FIX_NUMBERS_FLAGS
from oms._core.state.hash cimport Hash, take
from oms._core.state.state cimport State
from oms._core.trading.logins cimport find_next_grace


cdef inline void hash_absence(Hash* hash_, const Absence* absence) noexcept nogil:
    cdef const uint64_t* words = <const uint64_t*>absence
    cdef uint32_t i
    for i in range(sizeof(Absence) // sizeof(uint64_t)):
        if words[i]:
            each(take, hash_, i, words[i])


cdef inline uint32_t stored_words(const State* state) noexcept nogil:
    if state.numbers.rule_version >= RULES_STATED_RESETS:
        return sizeof(Absence) // sizeof(uint64_t)
    if state.numbers.rule_version >= RULES_FIX_DAYS:
        return sizeof(Absence) // sizeof(uint64_t) - 1
    return DELIVERY_WORDS + 1


cdef inline void write_absences(Writer* writer, const State* state) noexcept nogil:
    cdef uint32_t id
    for id in range(1, state.numbers.session_count + 1):
        put_block(writer, &state.identities.absences[id], stored_words(state) * sizeof(uint64_t))


cdef inline void read_absences(State* state, Reader* reader) noexcept nogil:
    cdef Absence* absence
    cdef bint has_nonce = state.numbers.rule_version >= RULES_STATED_RESETS
    cdef uint32_t id, i, words = stored_words(state) - has_nonce
    cdef bint is_flag
    for id in range(1, state.numbers.session_count + 1):
        absence = &state.identities.absences[id]
        for i in range(<uint32_t>DELIVERY_WORDS):
            (<uint64_t*>absence)[i] = get_up_to(reader, INT64_MAX if i < DELIVERY_POSITIONS else 1)
        absence.grace_until_ns = <int64_t>get_up_to(reader, INT64_MAX)
        for i in range(<uint32_t>DELIVERY_WORDS + 1, words):
            is_flag = i + FIX_NUMBERS_FLAGS >= words
            (<uint64_t*>absence)[i] = get_up_to(reader, 1 if is_flag else INT64_MAX)
        if has_nonce:
            absence.rejected_nonce = get_up_to(reader, UINT64_MAX)
        expect(reader, absence.delivery.gap_after <= absence.delivery.gap_last)
    find_next_grace(state)
