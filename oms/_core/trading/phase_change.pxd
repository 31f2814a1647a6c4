"""Changes phases of instruments, with an uncross between them where one is due.

Called by the dispatcher, the day and the auction. Promises: collected orders trade in an uncross
before continuous trading begins; commands for all instruments change at most WORK_STEPS_MAX of them
in an entry.
"""

from oms._core.books.calls cimport Call, STAGE_NONE, STAGE_QUEUED, call_queue_add, call_queue_pop
from oms._core.books.dormant cimport due_in
from oms._core.books.timers cimport next_due, timer_add, timer_drop
from oms._core.books.triggers cimport market_moved, set_waiting
from oms._core.checks.bands cimport CLAMP_NONE, clamp_of
from oms._core.checks.gate cimport instrument_gate
from oms._core.checks.hidden cimport is_crossed
from oms._core.checks.phases cimport (
    collects, halt_rank, is_call, is_masked, is_phase, published_phase,
)
from oms._core.events.order_events cimport Top, book_top, top_changed, top_of
from oms._core.layout.types cimport *
from oms._core.state.directory cimport FOLLOWED_BY_PEGS, Instrument
from oms._core.state.state cimport State, add_event, bad, has_instrument, touch
from oms._core.state.state_parts cimport Moving
from oms._core.trading.call_price cimport find_call_price
from oms._core.trading.open_sums cimport sums_forget
from oms._core.trading.peg_book cimport suspend_pegs


cdef inline bint has_left(const State* state, uint32_t instrument_id) noexcept nogil:
    """Whether a book still has overlapping prices, or orders that are only for calls."""
    return is_crossed(state, instrument_id) or state.calls.calls[instrument_id].first != 0


cdef inline EventRecord* write_phase(State* state, uint32_t instrument_id) noexcept nogil:
    cdef Instrument* instrument = &state.instruments[instrument_id]
    cdef EventRecord* event = add_event(state, EVENT_PHASE_CHANGED)
    instrument.topic_seq += 1
    event.topic_seq = instrument.topic_seq
    event.instrument_id = instrument_id
    event.reason = published_phase(state, instrument)
    return event


cdef inline void publish_phase(State* state, uint32_t instrument_id, uint8_t before) noexcept nogil:
    """Write PHASE_CHANGED if the published phase differs from the one before."""
    cdef Call* call = &state.calls.calls[instrument_id]
    cdef uint8_t phase = published_phase(state, &state.instruments[instrument_id])
    if phase == before:
        return
    call.said_price = 0
    call.said_volume = 0
    call.said_imbalance = 0
    if is_call(phase):
        touch(state, instrument_id)
    if state.instruments[instrument_id].followers:
        market_moved(&state.triggers, instrument_id)
    write_phase(state, instrument_id)


cdef inline void change_phase(State* state, uint32_t instrument_id, uint8_t phase) noexcept nogil:
    """Change the phase at once and publish it, unless it is the present one."""
    cdef Instrument* instrument = &state.instruments[instrument_id]
    cdef Call* call = &state.calls.calls[instrument_id]
    cdef uint8_t shown = published_phase(state, instrument)
    cdef Top before
    if instrument.phase == phase:
        return
    if UNLIKELY(instrument.followers & FOLLOWED_BY_PEGS) and phase != PHASE_CONTINUOUS:
        top_of(&before, state, instrument)
        suspend_pegs(state, instrument_id)
        if not collects(phase):
            top_changed(state, instrument, instrument_id, &before)
    timer_drop(&state.calls.timers, instrument_id)
    call.said_price = 0
    call.said_volume = 0
    call.said_imbalance = 0
    call.is_extended = 0
    call.delayed_phase = 0
    if collects(phase):
        if not instrument.is_crossable:
            sums_forget(state, instrument_id)
        instrument.is_crossable = 1
        touch(state, instrument_id)
    elif instrument.is_crossable and not has_left(state, instrument_id):
        instrument.is_crossable = 0
        book_top(state, instrument, instrument_id)
    instrument.phase = phase
    instrument.gate = instrument_gate(instrument)
    if instrument.followers:
        market_moved(&state.triggers, instrument_id)
    if state.dormant[instrument_id].count or call.first:
        set_waiting(&state.triggers, instrument_id)
    publish_phase(state, instrument_id, shown)


cdef inline bint is_held_by_kill(const State* state, uint32_t instrument_id) noexcept nogil:
    """Whether a kill switch is on, and opening the instrument could trade or cancel an order."""
    cdef const Instrument* instrument = &state.instruments[instrument_id]
    cdef bint is_killed = instrument.is_killed != 0 or state.numbers.is_killed != 0
    if not is_killed or state.numbers.rule_version < RULES_LESS_RISK:
        return False
    return instrument.phase != PHASE_CONTINUOUS and (
        has_left(state, instrument_id)
        or state.dormant[instrument_id].count != 0
        or instrument.followers != 0
    )


cdef inline bint is_between_days(const State* state) noexcept nogil:
    """Whether the last day has ended completely, so that no trade may be added to it."""
    cdef bint is_ending = state.numbers.sweep_slot != 0 or state.moving.command == COMMAND_END_DAY
    return not (state.numbers.is_day_open or is_ending) and (
        state.numbers.rule_version >= RULES_FINISHED_DAYS
    )


cdef inline bint resumes_opening(const State* state, uint32_t instrument_id) noexcept nogil:
    """Whether an uncross follows a halt, and the book has orders for the open."""
    cdef uint8_t phase = state.instruments[instrument_id].phase
    return state.calls.calls[instrument_id].first_for[0] != 0 and (
        (phase == PHASE_HALTED or phase == PHASE_CANCEL_ONLY)
        and state.numbers.rule_version >= RULES_RESUMED_OPENING
    )


cdef inline void move_phase(State* state, uint32_t instrument_id, uint8_t phase) noexcept nogil:
    """Change the phase, after an uncross where one is due."""
    cdef Call* call = &state.calls.calls[instrument_id]
    cdef uint8_t present = state.instruments[instrument_id].phase
    cdef bint is_end = phase == PHASE_CONTINUOUS or (phase == PHASE_CLOSED and is_call(present))
    if call.stage != STAGE_NONE:
        call.next_phase = phase
    elif is_end and is_held_by_kill(state, instrument_id):
        change_phase(state, instrument_id, PHASE_CLOSED if phase == PHASE_CLOSED else PHASE_HALTED)
    elif is_end and (
        has_left(state, instrument_id) or due_in(&state.dormant[instrument_id], present)
    ):
        if is_between_days(state):
            change_phase(state, instrument_id, phase if phase == PHASE_CLOSED else PHASE_PRE_OPEN)
            return
        if resumes_opening(state, instrument_id):
            change_phase(state, instrument_id, PHASE_OPENING_AUCTION)
        timer_drop(&state.calls.timers, instrument_id)
        call.stage = STAGE_QUEUED
        call.next_phase = phase
        call_queue_add(&state.calls, instrument_id)
        set_waiting(&state.triggers, instrument_id)  # It may have orders for another auction.
    else:
        change_phase(state, instrument_id, phase)


cdef inline void set_phase(
    State* state, uint32_t instrument_id, uint8_t phase, int64_t ends_ns, uint8_t rank
) noexcept nogil:
    """Change the phase for an administrator; an uncross that is under way goes on."""
    cdef Call* call = &state.calls.calls[instrument_id]
    if call.stage != STAGE_NONE or rank < call.halt_rank:
        return
    call.halt_rank = halt_rank(state, phase, rank)
    call.delayed_phase = 0
    move_phase(state, instrument_id, phase)
    if is_call(phase):
        timer_drop(&state.calls.timers, instrument_id)
        if ends_ns:
            timer_add(&state.calls.timers, instrument_id, instrument_id, ends_ns)


cdef inline uint8_t apply_set_phase(State* state, const PhaseRecord* record) noexcept nogil:
    cdef uint32_t id = record.instrument_id
    cdef int64_t ends_ns = 0
    cdef uint8_t rank = HALT_RANK_NAMED if id else HALT_RANK_ALL
    if id and not has_instrument(state, id):
        return REJECT_UNKNOWN_ID
    if id and state.instruments[id].is_delisted:
        return REJECT_DELISTED
    if not is_phase(record.phase):
        return bad(state, &record.phase)
    if (
        record.call_ns < 0 or record.call_ns > TIMESTAMP_MAX - state.numbers.last_timestamp
        or (record.call_ns and not is_call(record.phase))
    ):
        return bad(state, &record.call_ns)
    if id and state.calls.calls[id].stage != STAGE_NONE:
        return bad(state, &record.instrument_id)
    if has_turns_left(state, id):
        return REJECT_CAPACITY
    if record.call_ns:
        ends_ns = state.numbers.last_timestamp + record.call_ns
    if record.is_scheduled or state.numbers.rule_version < RULES_LASTING_HALTS:
        rank = HALT_RANK_SCHEDULE
    if id:
        set_phase(state, id, record.phase, ends_ns, rank)
    else:
        state.moving.rank = rank
        move_all(state, COMMAND_SET_PHASE, record.phase, ends_ns)
    return REJECT_NONE


# ---- all instruments, one after the other


cdef inline bint has_turns_left(const State* state, uint32_t instrument_id) noexcept nogil:
    """Whether a command for all instruments has still to reach that one, or any (0)."""
    return state.moving.command != 0 and (
        instrument_id == 0
        or state.moving.next_id <= instrument_id <= state.moving.last_id
    )


cdef inline void move_all(
    State* state, uint32_t command, uint8_t phase, int64_t ends_ns
) noexcept nogil:
    """Start to change the phase of all instruments, while no other such command is under way."""
    state.moving.command = command
    state.moving.phase = phase
    state.moving.next_id = 1
    state.moving.last_id = state.numbers.instrument_count
    state.moving.ends_ns = ends_ns
    move_step(state)


cdef inline void move_step(State* state) noexcept nogil:
    """Change as many instruments as this entry may; the rest follow in the next entries."""
    cdef Moving* moving = &state.moving
    rare()
    while moving.next_id <= moving.last_id:
        if moving.steps_left == 0:
            return
        moving.steps_left -= 1
        if moving.command == COMMAND_START_DAY:
            repeat_halt(state, moving.next_id)
        take_turn(state, moving.next_id)
        moving.next_id += 1
    moving.command = 0
    moving.phase = 0
    moving.next_id = 0
    moving.last_id = 0
    moving.ends_ns = 0
    moving.rank = 0


cdef inline void repeat_halt(State* state, uint32_t instrument_id) noexcept nogil:
    """Publish a halt again, because each day's market data begins without any phase."""
    cdef uint8_t phase = published_phase(state, &state.instruments[instrument_id])
    cdef bint is_halt = phase == PHASE_HALTED or phase == PHASE_CANCEL_ONLY
    if is_halt and state.numbers.rule_version >= RULES_LASTING_HALTS:
        publish_phase(state, instrument_id, PHASE_CLOSED)


cdef inline void take_turn(State* state, uint32_t instrument_id) noexcept nogil:
    """Change one instrument: START_DAY only closed ones, SET_PHASE none in an uncross."""
    cdef uint8_t phase = <uint8_t>state.moving.phase
    if state.instruments[instrument_id].is_delisted:
        return
    if state.moving.rank < state.calls.calls[instrument_id].halt_rank:
        return
    if state.moving.command == COMMAND_SET_PHASE:
        set_phase(state, instrument_id, phase, state.moving.ends_ns, <uint8_t>state.moving.rank)
    elif state.moving.command == COMMAND_END_DAY:
        move_phase(state, instrument_id, phase)
    elif state.instruments[instrument_id].phase == PHASE_CLOSED:
        change_phase(state, instrument_id, phase)


cdef inline void end_due_calls(State* state) noexcept nogil:
    """End calls whose time is over, the earliest first; a call may be extended once."""
    cdef const Instrument* instrument
    cdef uint32_t instrument_id
    cdef int64_t price
    cdef uint8_t phase
    while state.calls.timers.count and state.calls.steps_left and (
        next_due(&state.calls.timers) <= state.numbers.last_timestamp
    ):
        state.calls.steps_left -= 1
        instrument_id = state.calls.timers.timers[1].slot
        instrument = &state.instruments[instrument_id]
        phase = instrument.phase
        timer_drop(&state.calls.timers, instrument_id)
        price = find_call_price(state, instrument_id).price
        if not state.calls.calls[instrument_id].is_extended and (
            clamp_of(state, instrument, instrument_id, price) != CLAMP_NONE
        ):
            extend_call(state, instrument_id)
            continue
        phase = PHASE_CLOSED if phase == PHASE_CLOSING_AUCTION else PHASE_CONTINUOUS
        move_phase(state, instrument_id, state.calls.calls[instrument_id].delayed_phase or phase)


cdef inline void start_pause(State* state, uint32_t instrument_id) noexcept nogil:
    """Set the time at which a volatility call ends; without one a SET_PHASE ends it."""
    cdef int64_t pause_ns = state.calls.calls[instrument_id].pause_ns
    if pause_ns:
        timer_add(
            &state.calls.timers, instrument_id, instrument_id,
            state.numbers.last_timestamp + pause_ns,
        )


cdef inline void extend_call(State* state, uint32_t instrument_id) noexcept nogil:
    """Extend a call by its own length, because it would trade outside the band."""
    state.calls.calls[instrument_id].is_extended = 1
    start_pause(state, instrument_id)
    if not is_masked(state, &state.instruments[instrument_id]):
        write_phase(state, instrument_id).flags = FLAG_EXTENDED


cdef inline bint may_delay(const State* state, uint32_t instrument_id) noexcept nogil:
    """Whether a queued uncross outside the band is extended, instead of trading at the edge."""
    cdef const Call* call = &state.calls.calls[instrument_id]
    cdef bint is_wanted = call.next_phase == PHASE_CONTINUOUS or (
        call.next_phase == PHASE_CLOSED and state.numbers.is_day_open != 0
    )
    return is_wanted and not call.is_extended and (
        state.instruments[instrument_id].phase != PHASE_VOLATILITY_AUCTION
    )


cdef inline void delay_call(State* state, uint32_t instrument_id) noexcept nogil:
    """Extend the call of a queued uncross, or begin an extended one if there is none."""
    cdef Call* call = &state.calls.calls[instrument_id]
    cdef uint8_t phase = state.instruments[instrument_id].phase
    cdef uint8_t after = call.next_phase
    call_queue_pop(&state.calls)
    call.stage = STAGE_NONE
    call.next_phase = 0
    call.clamp = CLAMP_NONE
    call.price = 0
    if phase == PHASE_PRE_OPEN:
        change_phase(state, instrument_id, PHASE_OPENING_AUCTION)
    elif not is_call(phase):
        change_phase(state, instrument_id, PHASE_VOLATILITY_AUCTION)
    extend_call(state, instrument_id)
    call.delayed_phase = after
    touch(state, instrument_id)


cdef inline void prolong_call(State* state, uint32_t instrument_id) noexcept nogil:
    """Begin a further volatility call, because orders still cross after a trade at the edge."""
    if state.numbers.rule_version >= RULES_AUCTION_BANDS:
        change_phase(state, instrument_id, PHASE_VOLATILITY_AUCTION)
    extend_call(state, instrument_id)
    touch(state, instrument_id)


cdef inline void pause_trading(State* state) noexcept nogil:
    """Start a volatility call, because the band has stopped an order."""
    cdef uint32_t instrument_id = state.stopped_id
    rare()
    state.stopped_id = 0
    change_phase(state, instrument_id, PHASE_VOLATILITY_AUCTION)
    start_pause(state, instrument_id)
