"""Restores auction calls from a snapshot (`write_calls` of snapshot.pxd).

Called by the restore when orders are in their books. Promises: as in restore.pxd.
"""

from oms._core.books.calls cimport (
    Call, STAGE_CLEARING, STAGE_CUTTING, STAGE_NONE, call_list_add, call_queue_add,
)
from oms._core.books.order_pool cimport ORDER_DORMANT, ORDER_FOR_CALL, ORDER_MARKET
from oms._core.books.timers cimport timer_add
from oms._core.books.triggers cimport set_waiting
from oms._core.checks.bands cimport CLAMP_LOW, CLAMP_NONE
from oms._core.checks.phases cimport halt_rank, is_call, is_phase, stray_order
from oms._core.image.reader cimport Reader, expect, get, get_block, get_up_to
from oms._core.layout.types cimport *
from oms._core.state.state cimport State
from oms._core.state.state_parts cimport MOVING_BYTES, Moving


cdef inline void read_calls(State* state, Reader* reader) noexcept nogil:
    """Read every instrument's call, then the queue of those in an uncross, each once."""
    cdef uint32_t under_way = 0
    cdef uint32_t count, id, i, _i
    for i in range(1, state.numbers.instrument_count + 1):
        read_call(state, reader, i)
        if not reader.is_sound:
            return
        if stray_order(state, i):
            set_waiting(&state.triggers, i)
        under_way += state.calls.calls[i].stage != STAGE_NONE
    count = <uint32_t>get_up_to(reader, under_way)
    expect(reader, count == under_way)
    for _i in range(count):
        id = <uint32_t>get_up_to(reader, state.numbers.instrument_count)
        expect(reader, state.calls.calls[id].stage != STAGE_NONE)
        expect(reader, state.calls.touched[id] == 0)
        if not reader.is_sound:
            return
        state.calls.touched[id] = 1  # marks it as seen: the array has no other use yet
        call_queue_add(&state.calls, id)


cdef inline void read_call(State* state, Reader* reader, uint32_t i) noexcept nogil:
    cdef Call* call = &state.calls.calls[i]
    cdef bint has_ranks = state.numbers.rule_version >= RULES_LASTING_HALTS
    cdef uint64_t word = get_up_to(reader, 0xFFFFFFFFFFFFFF if has_ranks else 0xFFFFFFFFFF)
    cdef uint64_t order_id = 0
    cdef int64_t ends_ns
    cdef uint32_t slot
    state.instruments[i].is_crossable = <uint8_t>(word & 0xFF)
    call.stage = <uint8_t>(word >> 8)
    call.next_phase = <uint8_t>(word >> 16)
    call.is_extended = <uint8_t>(word >> 24)
    call.clamp = <uint8_t>(word >> 32)
    call.delayed_phase = <uint8_t>(word >> 40)
    call.halt_rank = <uint8_t>(word >> 48)
    expect(reader, call.delayed_phase in (0, PHASE_CONTINUOUS, PHASE_CLOSED))
    expect(reader, call.halt_rank <= halt_rank(state, state.instruments[i].phase, HALT_RANK_NAMED))
    expect(reader, call.is_extended <= 1 and call.clamp <= CLAMP_LOW)
    expect(reader, call.clamp == CLAMP_NONE or call.stage != STAGE_NONE)
    expect(reader, call.clamp != CLAMP_NONE or call.stage != STAGE_CUTTING)
    expect(reader, state.instruments[i].is_crossable <= 1 and call.stage <= STAGE_CLEARING)
    expect(reader, call.next_phase <= PHASE_CLOSED)
    expect(reader, (call.next_phase == 0) == (call.stage == STAGE_NONE))
    ends_ns = <int64_t>get_up_to(reader, <uint64_t>TIMESTAMP_MAX)
    if ends_ns:
        expect(reader, is_call(state.instruments[i].phase) and call.stage == STAGE_NONE)
        timer_add(&state.calls.timers, i, i, ends_ns)
    call.price = <int64_t>get_up_to(reader, PRICE_MAX)
    call.volume = get(reader)
    call.said_price = <int64_t>get_up_to(reader, PRICE_MAX)
    call.said_volume = get(reader)
    call.said_imbalance = <int64_t>get(reader)
    word = get(reader)
    call.static_bps = <uint32_t>word
    call.dynamic_bps = <uint32_t>(word >> 32)
    expect(reader, call.static_bps <= BPS and call.dynamic_bps <= BPS)
    state.instruments[i].has_bands = word != 0
    call.pause_ns = <int64_t>get_up_to(reader, <uint64_t>TIMESTAMP_MAX // 2)
    call.band_reference = <int64_t>get_up_to(reader, PRICE_MAX)
    if state.numbers.rule_version >= RULES_GUARANTEES:
        call.first_match_id = get_up_to(reader, state.numbers.match_id)
        call.standing = get_up_to(reader, state.numbers.match_id)
    slot = <uint32_t>get_up_to(reader, state.pool.highest)
    while slot:
        # A released order can follow orders with higher ids, but no order is listed twice.
        expect(
            reader,
            state.pool.orders[slot].order_id > order_id
            or state.numbers.rule_version >= RULES_LINKS,
        )
        expect(reader, slot != call.first and state.calls.links[slot].prev == 0)
        expect(reader, not state.pool.orders[slot].flags & ORDER_DORMANT)
        expect(reader, state.pool.orders[slot].instrument_id == i)
        expect(reader, (state.pool.orders[slot].flags & ORDER_FOR_CALL) != 0)
        if not reader.is_sound:
            return
        order_id = state.pool.orders[slot].order_id
        call_list_add(&state.calls, &state.pool.orders[slot], slot, 0)
        if state.pool.orders[slot].flags & ORDER_MARKET:
            state.levels.market[state.pool.orders[slot].level] += state.pool.orders[slot].leaves
        slot = <uint32_t>get_up_to(reader, state.pool.highest)


cdef inline void read_moving(State* state, Reader* reader) noexcept nogil:
    """Read an unfinished command for all instruments."""
    cdef const Moving* moving = &state.moving
    get_block(reader, &state.moving, MOVING_BYTES)
    if not reader.is_sound:
        return
    expect(reader, moving.rank <= (HALT_RANK_ALL if moving.command == COMMAND_SET_PHASE else 0))
    if moving.command == 0:
        expect(reader, (moving.phase | moving.next_id | moving.last_id | moving.ends_ns) == 0)
        return
    expect(reader, moving.next_id != 0 and moving.next_id <= moving.last_id)
    expect(reader, moving.last_id <= state.numbers.instrument_count)
    if moving.command == COMMAND_SET_PHASE:
        expect(reader, moving.phase <= PHASE_CLOSED and is_phase(<uint8_t>moving.phase))
        expect(reader, moving.ends_ns >= 0 and moving.ends_ns <= TIMESTAMP_MAX)
        expect(reader, moving.ends_ns == 0 or is_call(<uint8_t>moving.phase))
        return
    expect(reader, moving.ends_ns == 0)
    if state.numbers.is_day_open:
        expect(reader, moving.command == COMMAND_START_DAY and moving.phase == PHASE_PRE_OPEN)
    else:
        expect(reader, moving.command == COMMAND_END_DAY and moving.phase == PHASE_CLOSED)
