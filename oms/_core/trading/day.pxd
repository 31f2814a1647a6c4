"""Starts and ends trading days, and expires orders at the day's end or at their own time.

Called by the dispatcher. Promises: no entry examines more than WORK_STEPS_MAX slots for the day's
end, and none expires more orders than that.
"""

from oms._core.books.order_pool cimport ORDER_DORMANT, ORDER_FOR_CALL, Order
from oms._core.books.timers cimport next_due
from oms._core.books.triggers cimport market_moved, set_waiting
from oms._core.checks.close_only cimport review_close_only
from oms._core.checks.gate cimport venue_gate
from oms._core.checks.numbering cimport start_numbers
from oms._core.events.order_events cimport number_in_session
from oms._core.events.yesterdays_ids cimport keep_ids_for
from oms._core.layout.types cimport *
from oms._core.state.sessions cimport begin_stream
from oms._core.state.state cimport State, add_event, trades_close, trades_open
from oms._core.trading.day_limits cimport clear_day_usage
from oms._core.trading.expire_dates cimport ends_by, expire_before
from oms._core.trading.logins cimport has_continued, keep_undelivered
from oms._core.trading.mass_cancel cimport take_away
from oms._core.trading.phase_change cimport has_turns_left, move_all
from oms._core.trading.restate cimport start_restating


cdef inline void write_to_ouch_sessions(State* state, uint8_t code) noexcept nogil:
    cdef EventRecord* event
    cdef uint32_t i
    for i in range(1, state.numbers.session_count + 1):
        if state.sessions[i].protocol == PROTOCOL_OUCH:
            event = add_event(state, EVENT_SYSTEM_EVENT)
            number_in_session(state, event, i, NULL)
            event.reason = code


cdef inline uint8_t apply_start_day(State* state, const DayRecord* record) noexcept nogil:
    cdef EventRecord* event
    cdef uint32_t i
    if (
        state.numbers.is_day_open or state.numbers.sweep_slot
        or record.trading_date <= state.numbers.trading_date
    ):
        return REJECT_WRONG_DAY
    if has_turns_left(state, 0):
        return REJECT_CAPACITY
    if not expire_before(state, record.trading_date):
        return REJECT_CAPACITY
    keep_ids_for(state, record.trading_date)
    state.numbers.is_day_open = 1
    state.gate = venue_gate(state)
    start_restating(state)
    keep_undelivered(state)
    state.numbers.trading_date = record.trading_date
    state.numbers.name_date = 0
    state.numbers.midnight_ns = record.midnight_ns
    state.day_match_id = state.numbers.match_id
    state.movements.count = 0
    if state.next_trades_max:
        trades_close(state)
        trades_open(state, state.next_trades_max)
        state.next_trades_max = 0
    clear_day_usage(state)
    for i in range(1, state.numbers.session_count + 1):
        if not has_continued(state, i):
            begin_stream(&state.sessions[i], state.numbers.last_timestamp)
        start_numbers(state, i)
    for i in range(1, state.numbers.instrument_count + 1):
        if state.instruments[i].followers:
            market_moved(&state.triggers, i)
        if state.dormant[i].count:
            set_waiting(&state.triggers, i)
    review_close_only(state)
    move_all(state, COMMAND_START_DAY, PHASE_PRE_OPEN, 0)
    write_to_ouch_sessions(state, SYSTEM_DAY_STARTED)
    event = add_event(state, EVENT_DAY_STARTED)
    event.order_id = record.trading_date
    event.price = record.midnight_ns
    return REJECT_NONE


cdef inline uint8_t apply_end_day(State* state) noexcept nogil:
    if not state.numbers.is_day_open:
        return REJECT_WRONG_DAY
    if has_turns_left(state, 0):
        return REJECT_CAPACITY
    state.numbers.is_day_open = 0
    state.gate = venue_gate(state)
    move_all(state, COMMAND_END_DAY, PHASE_CLOSED, 0)
    state.numbers.sweep_slot = 1
    return REJECT_NONE


cdef inline void expire_due(State* state) noexcept nogil:
    """Cancel orders whose time is over, the earliest first, up to the entry's limit."""
    cdef uint32_t steps = 0
    while (
        steps < WORK_STEPS_MAX and state.timers.count
        and next_due(&state.timers) <= state.numbers.last_timestamp
    ):
        take_away(state, state.timers.timers[1].slot, CANCELED_TIMEOUT, 0)
        steps += 1


cdef inline bint ends_with_the_day(const Order* order) noexcept nogil:
    if order.flags & ORDER_DORMANT and order.time_in_force == TIF_AT_THE_OPEN:
        return False  # It waits for the next day.
    return (
        order.time_in_force == TIF_DAY or order.flags & ORDER_FOR_CALL
        or order.time_in_force == TIF_IOC  # It is live only while it waits for its next slice.
    )


cdef inline void sweep_step(State* state) noexcept nogil:
    """Cancel this entry's share of orders that end with the day, after closing calls."""
    cdef const Order* order
    cdef EventRecord* event
    cdef uint32_t slot = state.numbers.sweep_slot
    cdef uint32_t steps = 0
    if state.calls.count or state.moving.command:
        return
    while slot <= state.pool.highest and steps < WORK_STEPS_MAX:
        order = &state.pool.orders[slot]
        if order.leaves and ends_with_the_day(order):
            take_away(state, slot, CANCELED_CLOSED, 0)
        elif order.leaves and ends_by(state, order, state.numbers.trading_date):
            take_away(state, slot, CANCELED_TIMEOUT, 0)
        slot += 1
        steps += 1
    if slot <= state.pool.highest:
        state.numbers.sweep_slot = slot
        return
    state.numbers.sweep_slot = 0
    write_to_ouch_sessions(state, SYSTEM_DAY_ENDED)
    event = add_event(state, EVENT_DAY_ENDED)
    event.order_id = state.numbers.trading_date
