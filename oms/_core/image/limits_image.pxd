"""Hashes, writes and reads the values of a `Limits`.

A snapshot has the fixed fields as raw bytes, and then one word for each appended limit that is not
0. The ring of recent orders is written from its start, so `first` is free in a snapshot, and has
the bits of those limits. A new row of oms/messages/limits/table.py thus changes no stored state.
"""

from oms._core.image.reader cimport Reader, expect, get, get_block
from oms._core.image.writer cimport Writer, put, put_block
from oms._core.layout.types cimport *
from oms._core.state.hash cimport Hash, take


cdef inline void hash_appended_limits(Hash* hash_, const Limits* limits) noexcept nogil:
    cdef int64_t values[LIMIT_VALUES]
    cdef uint32_t place
    values_from_limits(values, limits)
    for place in range(<uint32_t>AT_APPENDED, <uint32_t>LIMIT_VALUES):
        if values[place]:
            each(take, hash_, place, values[place])


cdef inline void put_limits(Writer* writer, const Limits* limits) noexcept nogil:
    cdef Limits image = limits[0]
    cdef int64_t values[LIMIT_VALUES]
    cdef uint32_t place
    values_from_limits(values, limits)
    image.first = 0
    for place in range(<uint32_t>AT_APPENDED, <uint32_t>LIMIT_VALUES):
        if values[place]:
            image.first |= bit_of_value(place)
    put_block(writer, &image, LIMITS_FIXED_BYTES)
    for place in range(<uint32_t>AT_APPENDED, <uint32_t>LIMIT_VALUES):
        if values[place]:
            put(writer, <uint64_t>values[place])


cdef inline void get_limits(Reader* reader, Limits* limits, uint32_t fields) noexcept nogil:
    """Read a `Limits` that may have the limits in `fields`, and check the range of each value."""
    cdef int64_t values[LIMIT_VALUES]
    cdef uint32_t place
    get_block(reader, limits, LIMITS_FIXED_BYTES)
    values_from_limits(values, limits)
    for place in range(<uint32_t>AT_APPENDED, <uint32_t>LIMIT_VALUES):
        values[place] = 0
        if limits.first & bit_of_value(place):
            limits.first -= bit_of_value(place)
            values[place] = <int64_t>get(reader)
            expect(reader, values[place] != 0)
    expect(reader, limits.own & ~fields == 0 and limits.first == 0)
    for place in range(<uint32_t>LIMIT_VALUES):
        expect(reader, <uint64_t>values[place] <= highest_value(place))
        expect(reader, values[place] == 0 or fields & bit_of_value(place) != 0)
    limits_from_values(limits, values)
