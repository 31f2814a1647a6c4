"""Results of an order's checks that the matcher uses, and the collar.

Called by risk and by the checks of stop orders. Promises: reads only. Units: prices 10^-4.
"""

from oms._core.checks.ticks cimport price_ceil, price_floor, tick_at
from oms._core.layout.types cimport *
from oms._core.state.directory cimport Instrument
from oms._core.state.state cimport State

cdef struct Terms:
    int64_t worst  # the worst price at which it trades: its limit, or its collar
    int64_t valued  # The price that counts for the limits on value and exposure.
    uint32_t valuation  # What the order keeps of that price (`OrderPool.valuations`).
    uint32_t price_key  # of the limit (directory.pxd); market orders: not set
    uint32_t rests_at  # the price where it rests in a call; else not set
    uint32_t position  # slot; 0: there is none yet
    int64_t stop_price  # this and the next two: only set for stop orders
    int64_t first_stop  # of a trailing one: the stop price that `worst` belongs to; else 0
    uint32_t trail
    bint may_be_odd  # The quantity may be off the lot (lots.pxd). It is set before the checks.


cdef inline int64_t collar_distance(
    const State* state, const Instrument* instrument, uint32_t collar, int64_t reference
) noexcept nogil:
    """The distance that a collar allows from its reference price."""
    if UNLIKELY(collar & COLLAR_IN_TICKS):
        rare()
        return (collar ^ COLLAR_IN_TICKS) * tick_at(state, instrument, reference)
    return reference * collar // BPS


cdef inline int64_t collar_price(
    const State* state, const Instrument* instrument, bint is_buy, int64_t reference
) noexcept nogil:
    """The worst price for an order without a limit, measured from a reference above 0."""
    cdef int64_t distance = collar_distance(state, instrument, instrument.market_collar, reference)
    cdef int64_t price
    if is_buy:
        price = reference + distance
        return price_floor(state, instrument, price if price < PRICE_MAX else PRICE_MAX)
    return price_ceil(state, instrument, reference - distance)
