"""Writes and reads the snapshot's record of both positions before each bustable trade."""

from oms._core.image.reader cimport Reader, get, get_money
from oms._core.image.writer cimport Writer, put
from oms._core.layout.types cimport *
from oms._core.state.state cimport State
from oms._core.state.state_parts cimport PositionBefore, TradeRecord
from oms._core.state.trades cimport first_trade, side_place, trade_find


cdef inline PositionBefore* before_trade(const State* state, uint64_t match_id) noexcept nogil:
    """Return the buyer's and the seller's positions just before a trade, as an array of two.

    The result is NULL if the trade is no longer kept or predates rule version 9.
    """
    cdef const TradeRecord* trade = trade_find(state, match_id)
    if trade == NULL or not trade.has_price_before:
        return NULL
    return &state.positions_before[side_place(state, match_id, 0)]


cdef inline void write_positions_before(Writer* writer, const State* state) noexcept nogil:
    cdef const PositionBefore* before
    cdef uint64_t match_id
    if state.trades_max == 0:
        return
    for match_id in range(first_trade(state), state.numbers.match_id + 1):
        before = before_trade(state, match_id)
        if before != NULL:
            each(put, writer, before[0].qty, before[0].cost, before[1].qty, before[1].cost)


cdef inline void read_positions_before(State* state, Reader* reader) noexcept nogil:
    cdef PositionBefore* before
    cdef uint64_t match_id
    cdef uint32_t which
    if state.trades_max == 0:
        return
    for match_id in range(first_trade(state), state.numbers.match_id + 1):
        before = before_trade(state, match_id)
        for which in range(2 if before != NULL else 0):
            before[which].qty = <int64_t>get(reader)
            before[which].cost = get_money(reader)
