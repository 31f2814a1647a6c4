"""Writes, reads and hashes the extra state that a bust needs from rule version 11 on.

That state is the movements (such as transfers), and each position's cost basis for the daily loss
before a trade. Those bases are needed even after the account has stopped measuring its loss from
the close, when day_basis_image.pxd no longer writes them.
"""

from oms._core.image.reader cimport Reader, expect, get, get_money, get_up_to
from oms._core.image.writer cimport Writer, put, put_block
from oms._core.layout.types cimport *
from oms._core.state.hash cimport Hash, take
from oms._core.state.movements cimport (
    MOVEMENT_WORDS, Movement, MovementSide, movement_at, movements_add, movements_max,
)
from oms._core.state.state cimport State
from oms._core.state.state_parts cimport PositionBefore, TradeRecord
from oms._core.state.trades cimport first_trade, side_place, trade_find


cdef inline void write_movements(Writer* writer, const State* state) noexcept nogil:
    cdef const PositionBefore* before
    cdef uint64_t match_id
    cdef uint32_t i
    each(put, writer, state.movements.recorded_from, state.movements.count)
    for i in range(state.movements.count):
        put_block(writer, movement_at(&state.movements, i), sizeof(Movement))
    for match_id in range(first_trade(state), state.numbers.match_id + 1):
        for i in range(2):
            before = measured_before(state, match_id, i)
            if before != NULL:
                each(put, writer, before.qty, before.cost)


cdef inline void read_movements(State* state, Reader* reader) noexcept nogil:
    cdef PositionBefore* before
    cdef uint64_t match_id, count
    cdef uint64_t earliest = state.day_match_id + 1
    cdef uint32_t i
    state.movements.recorded_from = get_up_to(reader, state.numbers.match_id)
    count = get_up_to(reader, movements_max() if state.trades_max else 0)
    while state.movements.count < count:
        earliest = read_movement(state, reader, earliest)
    for match_id in range(first_trade(state), state.numbers.match_id + 1):
        for i in range(2):
            before = measured_before(state, match_id, i)
            if before != NULL:
                before.qty = <int64_t>get(reader)
                before.cost = get_money(reader)


cdef inline uint64_t read_movement(State* state, Reader* reader, uint64_t earliest) noexcept nogil:
    """Read one movement from a snapshot into the ring, and return its match ID.

    The match ID must be at least `earliest`.
    """
    cdef Movement* movement = movements_add(&state.movements)
    movement.match_id = get_up_to(reader, state.numbers.match_id)
    expect(reader, movement.match_id >= earliest)
    movement.instrument_id = get_up_to(reader, state.numbers.instrument_count)
    movement.shares = <int64_t>get_up_to(reader, INT64_MAX)
    movement.amount = <int64_t>get_up_to(reader, MONEY_MAX)
    read_movement_side(state, reader, &movement.sender)
    read_movement_side(state, reader, &movement.recipient)
    return movement.match_id


cdef inline void read_movement_side(
    const State* state, Reader* reader, MovementSide* side
) noexcept nogil:
    side.account_id = get_up_to(reader, state.numbers.account_count)
    side.is_measured = get_up_to(reader, 1)
    side.qty = <int64_t>get(reader)
    side.cost = get_money(reader)
    side.day_cost = get_money(reader)


cdef inline PositionBefore* measured_before(
    const State* state, uint64_t match_id, uint32_t which
) noexcept nogil:
    cdef const TradeRecord* trade = trade_find(state, match_id)
    if trade == NULL or not trade.sides[which].is_measured:
        return NULL
    return &state.days_before[side_place(state, match_id, which)]


cdef inline void hash_movements(
    Hash* hash_, const State* state, uint32_t first, uint32_t last
) noexcept nogil:
    """Hash the recorded movements numbered `first` to `last`, where the oldest is number 1."""
    cdef const uint64_t* words
    cdef uint32_t number, i
    if state.movements.recorded_from:
        take(hash_, state.movements.recorded_from)
    for number in range(first, last + 1):
        words = <const uint64_t*>movement_at(&state.movements, number - 1)
        for i in range(<uint32_t>MOVEMENT_WORDS):
            take(hash_, words[i])
