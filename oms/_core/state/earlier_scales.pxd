"""The latest changes of an instrument's decimal places, which rule version 10 records.

An event has integers in the decimal places that applied when it was written. A gateway needs these
records to report the event later.
"""

from oms._core.layout.types cimport *

cdef struct EarlierScales:  # An instrument's latest changes of decimal places, oldest first.
    uint64_t count
    int64_t end_ns[SCALE_CHANGES_MAX]
    # The decimal places of quantities that applied until just before `end_ns` of the same index.
    uint64_t quantity_scale[SCALE_CHANGES_MAX]


cdef inline void note_scale(
    EarlierScales* earlier, int64_t end_ns, uint64_t quantity_scale
) noexcept nogil:
    cdef uint64_t i
    if earlier.count == SCALE_CHANGES_MAX:
        earlier.count -= 1
        for i in range(earlier.count):
            earlier.end_ns[i] = earlier.end_ns[i + 1]
            earlier.quantity_scale[i] = earlier.quantity_scale[i + 1]
    earlier.end_ns[earlier.count] = end_ns
    earlier.quantity_scale[earlier.count] = quantity_scale
    earlier.count += 1
