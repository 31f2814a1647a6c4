"""Writes and reads the snapshot's prices of open sales, and recomputes short-sale collateral."""

from oms._core.books.order_pool cimport ORDER_HAS_FEES, Order
from oms._core.checks.collateral cimport follow_collateral_setting
from oms._core.image.reader cimport Reader, get_up_to
from oms._core.image.writer cimport Writer, put
from oms._core.layout.types cimport *
from oms._core.state.ledger cimport Position, hold_collateral, update_collateral
from oms._core.state.state cimport State


cdef inline void write_sale_prices(Writer* writer, const State* state) noexcept nogil:
    cdef uint32_t slot, i
    for i in range(state.positions.count):
        slot = state.positions.made[i]
        if state.accounts[state.positions.positions[slot].account_id].has_collateral:
            put(writer, <uint64_t>state.positions.collateral[slot].sale_price)


cdef inline void read_sale_prices(State* state, Reader* reader) noexcept nogil:
    cdef uint32_t slot, i
    for i in range(state.positions.count):
        slot = state.positions.made[i]
        if state.positions.positions[slot].has_collateral:
            state.positions.collateral[slot].sale_price = <int64_t>get_up_to(reader, <uint32_t>-1)
            update_collateral(&state.positions, &state.positions.positions[slot], 0)


cdef inline void derive_collateral(State* state) noexcept nogil:
    """Recompute the short-sale collateral of all positions while a snapshot is restored.

    Call this after the orders and limits are read, and before links add their corrections.
    """
    cdef const Order* order
    cdef const Position* position
    cdef uint32_t i
    for i in range(1, state.numbers.account_count + 1):
        follow_collateral_setting(state, i)
    for i in range(1, state.pool.highest + 1):
        order = &state.pool.orders[i]
        if order.leaves and state.accounts[order.account_id].has_collateral:
            position = &state.positions.positions[order.position]
            hold_collateral(&state.positions, position, order, order.leaves)
            if order.flags & ORDER_HAS_FEES:
                update_collateral(&state.positions, position, state.pool.fees[i].held)
