"""Writes and reads the prices at which open sales were valued above their limits.

In a snapshot, each such sale has one 64-bit word, with its slot in the upper half and the price in
the lower half. The slots ascend, and a 0 ends the list.
"""

from oms._core.image.reader cimport Reader, expect, get
from oms._core.image.writer cimport Writer, put
from oms._core.layout.types cimport *
from oms._core.state.state cimport State
from oms._core.trading.revaluation cimport revalue


cdef inline void write_valuations(Writer* writer, const State* state) noexcept nogil:
    cdef uint32_t slot
    for slot in range(1, state.pool.highest + 1):
        if state.pool.valuations[slot] and state.pool.orders[slot].leaves:
            put(writer, <uint64_t>slot << 32 | state.pool.valuations[slot])
    put(writer, 0)


cdef inline void read_valuations(State* state, Reader* reader) noexcept nogil:
    """Read a snapshot's valuations of open sales. Call this after reading orders and links."""
    cdef uint64_t word = get(reader)
    cdef uint32_t previous = 0
    cdef uint32_t slot
    while word:
        slot = <uint32_t>(word >> 32)
        expect(
            reader,
            previous < slot <= state.pool.highest and <uint32_t>word != 0
            and state.pool.orders[slot].leaves != 0 and state.pool.orders[slot].side != SIDE_BUY,
        )
        if not reader.is_sound:
            return
        revalue(state, slot, <uint32_t>word)
        previous = slot
        word = get(reader)
