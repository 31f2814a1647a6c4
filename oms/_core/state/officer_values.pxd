"""Stores the values that a risk officer has set for the limits that an account inherits.

checks/officer_limits.pxd maintains the values. A mask has the RiskField bits, and the DayLimit bits
from DAY_SHIFT on.
"""

from oms._core.layout.types cimport *

# oms/messages/limits/c_side.py generates the index of each limit in `OfficerValues.values`.
cdef enum:
    AT_RATE_FOR_ORDERS = AT_CANCEL_RESERVE  # The order rate limit minus its reserve for cancels.

cdef struct OfficerValues:
    # The bits of the limits that a risk officer has set. Only their `values` are valid.
    uint64_t mask
    int64_t values[LIMIT_VALUES]


cdef inline int64_t tighter_value(uint32_t place, int64_t one, int64_t other) noexcept nogil:
    return other if loosens(place, one, other) else one


cdef inline bint loosens(uint32_t place, int64_t value, int64_t present) noexcept nogil:
    """Return whether `value` is looser than `present` for the limit with the index `place`."""
    if tighter_of(place) == TIGHTER_HIGHER:
        return value < present
    if tighter_of(place) == TIGHTER_LOWER:
        return value > present
    return present != 0 and (value == 0 or value > present)
