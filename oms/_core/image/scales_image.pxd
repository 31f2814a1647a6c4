"""Hashes, writes and reads instruments' earlier decimal places (state/earlier_scales.pxd)."""

from oms._core.image.reader cimport Reader, get_up_to
from oms._core.image.writer cimport Writer, put
from oms._core.layout.types cimport *
from oms._core.state.earlier_scales cimport EarlierScales
from oms._core.state.hash cimport Hash, take
from oms._core.state.state cimport State


cdef inline void hash_earlier_scales(Hash* hash_, const EarlierScales* earlier) noexcept nogil:
    cdef uint64_t i
    for i in range(earlier.count):
        each(take, hash_, earlier.end_ns[i], earlier.quantity_scale[i])


cdef inline void write_earlier_scales(Writer* writer, const State* state) noexcept nogil:
    cdef const EarlierScales* earlier
    cdef uint32_t instrument_id
    cdef uint64_t i
    for instrument_id in range(1, state.numbers.instrument_count + 1):
        earlier = &state.earlier_scales[instrument_id]
        put(writer, earlier.count)
        for i in range(earlier.count):
            each(put, writer, earlier.end_ns[i], earlier.quantity_scale[i])


cdef inline void read_earlier_scales(State* state, Reader* reader) noexcept nogil:
    cdef EarlierScales* earlier
    cdef uint32_t instrument_id
    cdef uint64_t i
    for instrument_id in range(1, state.numbers.instrument_count + 1):
        earlier = &state.earlier_scales[instrument_id]
        earlier.count = get_up_to(reader, SCALE_CHANGES_MAX)
        for i in range(earlier.count):
            earlier.end_ns[i] = <int64_t>get_up_to(reader, state.numbers.last_timestamp)
            earlier.quantity_scale[i] = get_up_to(reader, MONEY_SCALE)
