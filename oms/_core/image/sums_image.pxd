"""Writes, reads and hashes the traded sums of orders without a client order ID.

events/order_sums.pxd maintains the sums. A snapshot has the sums of open orders by slot, and then
the sums that are stored with trades. Each of the latter follows a word that is 1 for a purchase and
2 for a sale, and a 0 ends the list.
"""

from oms._core.books.order_pool cimport ORDER_HAS_SUMS, ORDER_NAMED, OrderSums
from oms._core.events.order_sums cimport sums_at_fill
from oms._core.image.reader cimport Reader, expect, get_block, get_up_to
from oms._core.image.writer cimport Writer, put, put_block
from oms._core.layout.types cimport *
from oms._core.state.hash cimport Hash, take
from oms._core.state.state cimport State
from oms._core.state.trades cimport first_trade, side_place, trade_find


cdef inline void write_order_sums(Writer* writer, const State* state) noexcept nogil:
    cdef const OrderSums* sums
    cdef uint64_t match_id
    cdef uint32_t slot, which
    for slot in range(1, state.pool.highest + 1):
        if state.pool.orders[slot].leaves and state.pool.orders[slot].flags & ORDER_HAS_SUMS:
            put_block(writer, &state.pool.sums[slot], sizeof(OrderSums))
    for match_id in range(first_trade(state), state.numbers.match_id + 1):
        for which in range(2):
            sums = sums_at_fill(state, match_id, which)
            if sums != NULL:
                put(writer, which + 1)
                put_block(writer, sums, sizeof(OrderSums))
    put(writer, 0)


cdef inline void read_order_sums(State* state, Reader* reader) noexcept nogil:
    cdef OrderSums sums
    cdef uint32_t slot, side
    state.copies.keeps_sums = state.copies.readers != 0
    for slot in range(1, state.pool.highest + 1):
        if state.pool.orders[slot].leaves and state.pool.orders[slot].flags & ORDER_HAS_SUMS:
            expect(reader, not state.pool.orders[slot].flags & ORDER_NAMED)
            get_block(reader, &state.pool.sums[slot], sizeof(OrderSums))
    side = <uint32_t>get_up_to(reader, 2)
    while side:
        sums.match_id = 0
        get_block(reader, &sums, sizeof(OrderSums))
        expect(reader, trade_find(state, sums.match_id) != NULL)
        if not reader.is_sound:
            return
        state.fill_sums[side_place(state, sums.match_id, side - 1)] = sums
        side = <uint32_t>get_up_to(reader, 2)


cdef inline void hash_order_sums(Hash* hash_, const OrderSums* sums) noexcept nogil:
    if sums != NULL:
        each(
            take, hash_, sums.match_id, sums.order_id, sums.value, sums.traded, sums.order_qty,
            sums.leaves, sums.user_ref_num, sums.status, sums.to_next,
        )
