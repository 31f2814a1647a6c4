"""Stores the values that a risk officer has set for the limits that an account inherits.

checks/officer_limits.pxd maintains the values. A mask has the RiskField bits, and the DayLimit bits
from DAY_SHIFT on.
"""

from oms._core.layout.types cimport *

# The index of each limit in `OfficerValues.values`. The four limits of SET_LIMITS are 0 to 3.
cdef enum:
    AT_ORDER_RATE = 4
    AT_RATE_FOR_ORDERS = 5  # The order rate limit minus its reserve for cancels.
    AT_RATE_WINDOW = 6
    AT_DUPLICATE_WINDOW = 7
    AT_OPEN_ORDERS = 8
    AT_EXPOSURE = 9
    AT_SHORT_SALE = 10
    AT_DAY_LIMITS = 11
    AT_SHORT_COLLATERAL = 14
    LIMIT_VALUES = 15

cdef enum:
    DAY_SHIFT = 9
    OFFICER_MASK_ALL = 12287

cdef struct OfficerValues:
    # The bits of the limits that a risk officer has set. Only their `values` are valid.
    uint64_t mask
    int64_t values[LIMIT_VALUES]


cdef inline uint64_t bit_of_value(uint32_t place) noexcept nogil:
    """Return the mask bit of the limit whose value has the index `place` in `OfficerValues`.

    The three values of the order rate share one bit.
    """
    if AT_ORDER_RATE <= place <= AT_RATE_WINDOW:
        return RISK_ORDER_RATE
    if place == AT_SHORT_COLLATERAL:
        return RISK_SHORT_COLLATERAL
    return <uint64_t>1 << (place if place < AT_ORDER_RATE else place - 2)


cdef inline int64_t tighter_value(uint32_t place, int64_t one, int64_t other) noexcept nogil:
    if place == AT_RATE_WINDOW or place == AT_DUPLICATE_WINDOW or place == AT_SHORT_SALE:
        return max(one, other)
    if place >= AT_ORDER_RATE and (one == 0 or other == 0):  # The value 0 means no limit.
        return max(one, other)
    return min(one, other)
