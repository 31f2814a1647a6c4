"""Writes and reads the snapshot's data for measuring daily losses from the previous close.

trading/day_basis.pxd uses this data.
"""

from oms._core.image.digest_parties cimport PositionKey, sorted_positions
from oms._core.image.reader cimport Reader, get, get_money, get_up_to
from oms._core.image.writer cimport Writer, put
from oms._core.layout.types cimport *
from oms._core.state.day_basis_table cimport DayBasis
from oms._core.state.ledger cimport Position
from oms._core.state.state cimport State
from oms._core.state.state_parts cimport PositionBefore, TradeRecord
from oms._core.state.trades cimport first_trade, side_place, trade_find
from oms._core.trading.day_basis cimport day_cost_of, has_measured, is_measured, store_day


cdef inline void write_day_basis(Writer* writer, const State* state) noexcept nogil:
    cdef const DayBasis* accounts = state.day_basis.accounts
    cdef const PositionBefore* before
    cdef const Position* position
    cdef PositionKey* keys
    cdef uint64_t match_id
    cdef uint32_t i
    for i in range(state.numbers.account_count + 1):
        each(put, writer, accounts[i].is_from_close, accounts[i].switched_at)
        put(writer, accounts[i].counted_from)
    if state.day_usage.limited == 0:
        return
    keys = sorted_positions(state)
    for i in range(state.positions.count):
        position = &state.positions.positions[keys[i].slot]
        if is_measured(state, position):
            put(writer, <uint64_t>day_cost_of(state, position))
    release_scratch(keys)
    for match_id in range(first_trade(state), state.numbers.match_id + 1):
        for i in range(2):
            before = day_before(state, match_id, i)
            if before != NULL:
                each(put, writer, before.qty, before.cost)


cdef inline void read_day_basis(State* state, Reader* reader) noexcept nogil:
    cdef DayBasis* accounts = state.day_basis.accounts
    cdef PositionBefore* before
    cdef const Position* position
    cdef PositionKey* keys
    cdef uint64_t match_id
    cdef uint32_t i
    for i in range(state.numbers.account_count + 1):
        accounts[i].is_from_close = <uint8_t>get_up_to(reader, 1)
        accounts[i].switched_at = get_up_to(reader, state.numbers.match_id)
        accounts[i].counted_from = get_up_to(reader, state.numbers.match_id)
        if i:
            accounts[i].is_active = accounts[i].is_from_close
            state.day_usage.limited += accounts[i].is_active
    if state.day_usage.limited == 0:
        return
    keys = sorted_positions(state)
    for i in range(state.positions.count):
        position = &state.positions.positions[keys[i].slot]
        if is_measured(state, position):
            store_day(state, position, position.qty, get_money(reader))
    release_scratch(keys)
    for match_id in range(first_trade(state), state.numbers.match_id + 1):
        for i in range(2):
            before = day_before(state, match_id, i)
            if before != NULL:
                before.qty = <int64_t>get(reader)
                before.cost = get_money(reader)


cdef inline PositionBefore* day_before(
    const State* state, uint64_t match_id, uint32_t which
) noexcept nogil:
    """Return the cost basis for the daily loss as it was before one side of a trade, or NULL.

    The result is NULL if the trade is not kept, or its loss was not measured from the close.
    """
    cdef const TradeRecord* trade = trade_find(state, match_id)
    if trade == NULL or not has_measured(state, trade, which):
        return NULL
    return &state.days_before[side_place(state, match_id, which)]
