"""The values that a risk officer has set for an account, where it follows the defaults.

checks/officer_limits.pxd maintains them. A mask has the RiskField bits, and then the DayLimit bits.
"""

from oms._core.layout.types cimport *

# The places of the values. The four limits of SET_LIMITS come first.
cdef enum:
    AT_ORDER_RATE = 4
    AT_RATE_FOR_ORDERS = 5  # The rate without its reserve for cancels.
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
    uint64_t mask  # Only the values of these limits are valid.
    int64_t values[LIMIT_VALUES]


cdef inline uint64_t bit_of_value(uint32_t place) noexcept nogil:
    """Return the bit of the limit to which a value belongs. The rate has three values."""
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
