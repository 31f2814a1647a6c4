"""Converts quantities and prices by the ratio of a split.

Called by split.pxd and split_stops.pxd. It changes nothing. Quantities are rounded down to whole
lots, and prices to a valid price in the direction that the caller chooses.
"""

from oms._core.checks.ticks cimport price_ceil, price_floor
from oms._core.layout.types cimport *
from oms._core.state.directory cimport Instrument
from oms._core.state.state cimport State

cdef struct Split:
    Instrument* instrument
    uint32_t instrument_id
    int64_t new_shares  # The split gives `new_shares` for every `old_shares`.
    int64_t old_shares  # The denominator of the split's ratio.

    # The numerator of the combined ratio of all the instrument's splits, including this one.
    uint64_t all_new
    uint64_t all_old  # The denominator of the combined ratio of all splits.


cdef inline uint32_t shares_in(const Split* its, uint32_t qty) noexcept nogil:
    """Convert an order's quantity for a stock split, rounded down to whole lots."""
    cdef int64_t shares = qty * its.new_shares // its.old_shares
    cdef int64_t lot = its.instrument.lot_size
    return <uint32_t>(min(shares, <int64_t>ORDER_QTY_MAX) // lot * lot)


cdef inline uint32_t shown_in(const Split* its, uint32_t qty, uint32_t least) noexcept nogil:
    """Convert an iceberg order's display quantity for a split, in whole lots.

    The result is at least `least`, rounded up to whole lots. A `qty` of 0 means that the entire
    order is displayed, and stays 0.
    """
    cdef uint64_t lot = its.instrument.lot_size
    return max(shares_in(its, qty), <uint32_t>((least + lot - 1) // lot * lot)) if qty else 0


cdef inline int64_t price_up_in(const Split* its, int64_t price) noexcept nogil:
    """Convert the price of a share for a stock split, rounded up."""
    return (price * its.old_shares + its.new_shares - 1) // its.new_shares


cdef inline int64_t price_in(const Split* its, int64_t price) noexcept nogil:
    """Convert a price, or a distance between prices, for a stock split, rounded down."""
    if price < 0:
        return -min(price_up_in(its, -price), <int64_t>PRICE_MAX)
    return min(price * its.old_shares // its.new_shares, <int64_t>PRICE_MAX)


cdef inline int64_t valid_in(
    const State* state, const Split* its, int64_t price, bint is_down
) noexcept nogil:
    """Convert a price for a split, and round it to a valid price, down if `is_down` or else up.

    Returns 0 if there is no such valid price.
    """
    if is_down:
        return price_floor(state, its.instrument, price_in(its, price))
    return price_ceil(state, its.instrument, price_up_in(its, price))


cdef inline bint is_in_range(int64_t price) noexcept nogil:
    return 0 < price <= PRICE_MAX
