"""Hashes, writes and reads the values that risk officers have set (state/officer_values.pxd)."""

from oms._core.checks.officer_limits cimport own_mask
from oms._core.image.reader cimport Reader, expect, get_up_to
from oms._core.image.writer cimport Writer, put
from oms._core.layout.types cimport *
from oms._core.state.hash cimport Hash, take
from oms._core.state.officer_values cimport *
from oms._core.state.state cimport State


cdef inline void hash_officer(Hash* hash_, const OfficerValues* officer) noexcept nogil:
    cdef uint32_t i
    for i in range(<uint32_t>LIMIT_VALUES if officer.mask else 0):
        if officer.mask & bit_of_value(i):
            each(take, hash_, i, officer.values[i])


cdef inline void write_officers(Writer* writer, const State* state) noexcept nogil:
    cdef uint32_t id, i
    for id in range(1, state.numbers.account_count + 1):
        put(writer, state.officers[id].mask)
        for i in range(<uint32_t>LIMIT_VALUES):
            if state.officers[id].mask & bit_of_value(i):
                put(writer, <uint64_t>state.officers[id].values[i])


cdef inline void read_officers(State* state, Reader* reader) noexcept nogil:
    cdef OfficerValues* officer
    cdef int64_t rate
    cdef uint32_t id, i
    for id in range(1, state.numbers.account_count + 1):
        officer = &state.officers[id]
        officer.mask = get_up_to(reader, OFFICER_MASK_ALL)
        expect(reader, officer.mask & own_mask(state, id) == 0)
        expect(reader, officer.mask & ~<uint64_t>OFFICER_MASK_ALL == 0)
        for i in range(<uint32_t>LIMIT_VALUES):
            if officer.mask & bit_of_value(i):
                officer.values[i] = <int64_t>get_up_to(reader, highest_value(i))
        rate = officer.values[<int>AT_ORDER_RATE]
        expect(reader, (rate != 0) <= officer.values[<int>AT_RATE_FOR_ORDERS] <= rate)
        expect(reader, (rate != 0) == (officer.values[<int>AT_RATE_WINDOW_NS] != 0))
