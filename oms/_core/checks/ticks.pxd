"""Which prices are valid in an instrument, and the next valid ones.

Called by risk, the bands, the calls and whatever computes a price. Promises: reads only;
`price_floor` of `price_ceil` of a price is that price. Resting orders may be off the tick: their
price was valid when they entered. Orders of instruments without a tick table are checked in
risk.pxd. Units: prices 10^-4.
"""

from oms._core.layout.types cimport *
from oms._core.state.directory cimport Instrument
from oms._core.state.state cimport State
from oms._core.state.state_parts cimport TickTable


cdef inline int64_t tick_at(
    const State* state, const Instrument* instrument, int64_t price
) noexcept nogil:
    """The tick at `price`; at the border of two rows the upper one's."""
    cdef const TickTable* table
    cdef uint64_t row
    if LIKELY(instrument.tick_table == 0):
        return instrument.tick_size
    table = &state.tick_tables[instrument.tick_table]
    row = table.row_count - 1
    while row and table.rows[row].price > price:
        row -= 1
    return table.rows[row].tick


cdef inline bint is_on_tick(
    const State* state, const Instrument* instrument, int64_t price
) noexcept nogil:
    return price % tick_at(state, instrument, price) == 0


cdef inline int64_t multiple_below(int64_t price, int64_t tick) noexcept nogil:
    """The highest multiple of `tick` that is not above `price`. Both are positive.

    Intel's processors before Ice Lake divide numbers of 32 bits several times faster.
    """
    if LIKELY((price | tick) >> 32 == 0):
        return price - <uint32_t>price % <uint32_t>tick
    return price // tick * tick


cdef inline int64_t price_floor(
    const State* state, const Instrument* instrument, int64_t price
) noexcept nogil:
    """The highest valid price not above `price`; 0: there is none."""
    if price <= 0:
        return 0
    return multiple_below(price, tick_at(state, instrument, price))


cdef inline int64_t price_ceil(
    const State* state, const Instrument* instrument, int64_t price
) noexcept nogil:
    """The lowest valid price not below `price`; it may be above PRICE_MAX."""
    cdef int64_t tick
    if price <= 0:
        price = 1
    tick = tick_at(state, instrument, price)
    return multiple_below(price + tick - 1, tick)


cdef inline int64_t price_down(
    const State* state, const Instrument* instrument, int64_t price
) noexcept nogil:
    """The next valid price below; 0: there is none."""
    return price_floor(state, instrument, price - 1)


cdef inline int64_t price_up(
    const State* state, const Instrument* instrument, int64_t price
) noexcept nogil:
    """The next valid price above; it may be above PRICE_MAX."""
    return price_ceil(state, instrument, price + 1)
