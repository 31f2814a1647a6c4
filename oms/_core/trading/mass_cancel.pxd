"""Cancels many orders at once: mass cancels, and the orders of sessions that have lost their
connection. Also answers queries about all orders of an account.

Called by the dispatcher at the start of each entry and after each command that queues such work,
and when a session is logged out. Promises: however many orders there are, an entry examines at most
SCAN_SLOTS_MAX slots and cancels at most WORK_STEPS_MAX orders; the rest is done in the next
entries, in order of arrival. From RULES_CANCELS_FIRST on, cancels overtake the lists, which then
have as many steps again (`order_lists.pxd` queues the lists).
"""

from libc.string cimport memmove, memset

from oms._core.books.order_pool cimport ORDER_NAMED, Order
from oms._core.checks.breach cimport (
    BREACH_OF_LIMIT, BREACH_OF_LIMIT_AGAIN, BREACH_OF_RESTRICTION, BREACH_OF_TRIP, is_against_trip,
    is_breach_meant, is_restricted, kept_of_surplus,
)
from oms._core.checks.close_only cimport close_only_cause, has_excess, mark_if_close_only
from oms._core.checks.numbering cimport use_number
from oms._core.events.known_names cimport standing_at
from oms._core.events.name_events cimport root_of
from oms._core.events.order_events cimport (
    Top, command_ignored, number_in_session, order_canceled, order_rejected, top_changed, top_of,
)
from oms._core.events.order_sums cimport list_sums
from oms._core.events.standing_events cimport ask_with, write_standing
from oms._core.layout.types cimport *
from oms._core.state.directory cimport Instrument
from oms._core.state.ledger cimport position_find
from oms._core.state.order_names cimport Standing
from oms._core.state.sessions cimport Session
from oms._core.state.state cimport (
    State, add_event, bad, grant_of, has_account, has_instrument, session_of,
)
from oms._core.state.state_parts cimport Allowance, CancelTask, TASKS_MAX
from oms._core.trading.limit_cuts cimport cut_for_limit
from oms._core.trading.links cimport settle_links
from oms._core.trading.removal cimport remove_order


# ---- adding tasks


cdef inline bint is_scope(uint8_t side) noexcept nogil:
    return (
        side == 0 or side == SIDE_BUY or side == SIDE_SELL or side == SIDE_SELL_SHORT
        or side == SIDE_SELL_SHORT_EXEMPT
    )


cdef inline bint is_work_full(const State* state) noexcept nogil:
    cdef bint counts_lists = state.numbers.rule_version < RULES_CANCELS_FIRST
    cdef const CancelTask* task
    cdef uint32_t i
    cdef uint32_t count = 0
    for i in range(state.work.count):
        task = &state.work.tasks[i]
        count += not task.is_disconnect and (counts_lists or not task.is_question)
    return count >= MASS_CANCELS_MAX


cdef inline CancelTask* add_task(State* state) noexcept nogil:
    """Append a task over all slots that are in use now; its other fields are zero."""
    cdef CancelTask* task = &state.work.tasks[state.work.count]
    INVARIANT(state.work.count < TASKS_MAX)
    INVARIANT(sizeof(CancelTask) == 128)
    memset(task, 0, sizeof(CancelTask))
    task.next_slot = 1
    task.last_slot = state.pool.highest
    state.work.count += 1
    return task


cdef inline CancelTask* add_admin_task(
    State* state, const CommandRecord* command, bint is_genesis
) noexcept nogil:
    """Append a task for an administrator's command, over all present orders."""
    cdef CancelTask* task = add_task(state)
    task.last_order_id = state.numbers.order_id
    task.is_admin = 1
    if not is_genesis:
        task.asked_by = command.session_id
        task.conn_epoch = command.conn_epoch
        task.client_seq = command.client_seq
    return task


cdef inline uint8_t check_mass_cancel(
    const State* state, const Session* session, const OrderRecord* record
) noexcept nogil:
    """Why a session's mass cancel is refused, or NONE."""
    cdef bint is_known = has_account(state, record.account_id)
    if record.refuse_reason:
        return record.refuse_reason
    if record.policy & POLICY_WHOLE_ACCOUNT:
        if not is_known or not (
            grant_of(state, session.user_id, record.account_id)[0] & ENTITLED_CANCEL
        ):
            return REJECT_NOT_ENTITLED
    elif record.account_id and not is_known:
        return REJECT_NOT_ENTITLED
    return check_scope(state, record, is_work_full(state))


cdef inline uint8_t check_scope(
    const State* state, const OrderRecord* record, bint is_full
) noexcept nogil:
    """Why a task for these orders is refused, or NONE."""
    if record.instrument_id and not has_instrument(state, record.instrument_id):
        return REJECT_UNKNOWN_INSTRUMENT
    if not is_scope(record.side):
        return REJECT_BAD_SIDE
    return REJECT_CAPACITY if is_full else REJECT_NONE


cdef inline void mass_cancel(
    State* state, Session* session, const OrderRecord* record
) noexcept nogil:
    """Answer a MASS_CANCEL and queue it."""
    cdef EventRecord* event
    cdef CancelTask* task
    cdef uint8_t reason
    if record.user_ref_num <= session.last_user_ref_num:
        command_ignored(state, record)
        return
    use_number(state, session, record.session_id, record.user_ref_num)
    reason = check_mass_cancel(state, session, record)
    if reason:
        order_rejected(state, session, reason, record)
        return
    event = add_event(state, EVENT_MASS_CANCEL_ACCEPTED)
    number_in_session(state, event, record.session_id, record)
    event.side = record.side
    event.account_id = record.account_id
    event.instrument_id = record.instrument_id
    event.user_ref_num = record.user_ref_num
    event.firm = record.firm
    task = add_task(state)
    task.of_session_id = (0 if record.policy & POLICY_WHOLE_ACCOUNT else record.session_id)
    task.of_account_id = record.account_id
    task.of_instrument_id = record.instrument_id
    task.side = record.side
    task.last_order_id = state.numbers.order_id
    task.asked_by = record.session_id
    task.conn_epoch = record.conn_epoch
    task.client_seq = record.client_seq
    task.user_ref_num = record.user_ref_num


cdef inline uint8_t apply_admin_mass_cancel(
    State* state, const MassCancelRecord* record, bint is_genesis
) noexcept nogil:
    """Queue an ADMIN_MASS_CANCEL. Returns why it is refused, or NONE."""
    cdef CancelTask* task
    if (
        (record.of_session_id and session_of(state, record.of_session_id) == NULL)
        or (record.of_account_id and not has_account(state, record.of_account_id))
        or (record.of_instrument_id and not has_instrument(state, record.of_instrument_id))
    ):
        return REJECT_UNKNOWN_ID
    if not is_scope(record.side):
        return bad(state, &record.side)
    if is_work_full(state):
        return REJECT_CAPACITY
    task = add_admin_task(state, <const CommandRecord*>record, is_genesis)
    task.of_session_id = record.of_session_id
    task.of_account_id = record.of_account_id
    task.of_instrument_id = record.of_instrument_id
    task.side = record.side
    return REJECT_NONE


cdef inline void session_disconnected(State* state, uint32_t session_id) noexcept nogil:
    """Queue the cancel of a logged out session's orders, if it has that option."""
    cdef const Session* session = &state.sessions[session_id]
    if state.identities.absences[session_id].grace_until_ns:
        return
    if session.options & OPTION_CANCEL_ON_DISCONNECT and session.live_orders:
        search_all(state, 0)


cdef inline void search_all(State* state, uint8_t breach) noexcept nogil:
    """Queue the venue's own search: for a disconnect (0), or for BREACH_OF_TRIP."""
    cdef CancelTask* task
    cdef uint32_t i
    for i in range(state.work.count):
        task = &state.work.tasks[i]
        if task.is_disconnect and task.breach == breach and task.next_slot == 1:
            task.last_slot = state.pool.highest  # It has not begun, so it can include these orders.
            return
    task = add_task(state)
    task.is_disconnect = 1
    task.breach = breach


cdef inline bint search_after_moves(State* state) noexcept nogil:
    """Queue a search if a close-only position has moved and now has surplus orders.

    Such orders cannot trade, so they must not stay in market data. Returns whether it did.
    """
    cdef const EventRecord* event
    cdef bint is_due = False
    while state.close_only.events_seen < state.buffer.count:
        event = &state.buffer.events[state.close_only.events_seen]
        state.close_only.events_seen += 1
        if event.kind == EVENT_ORDER_EXECUTED or event.kind == EVENT_TRADE_BUSTED:
            is_due |= has_excess(
                state, position_find(&state.positions, event.account_id, event.instrument_id),
                (event.side == SIDE_BUY) == (event.kind == EVENT_ORDER_EXECUTED),
            )
    if is_due:
        search_all(state, BREACH_OF_TRIP)
    return is_due


# ---- the work


cdef inline bint covers(const CancelTask* task, const Order* order) noexcept nogil:
    return (
        order.order_id <= task.last_order_id
        and (task.of_session_id == 0 or task.of_session_id == order.session_id)
        and (task.of_account_id == 0 or task.of_account_id == order.account_id)
        and (task.of_instrument_id == 0 or task.of_instrument_id == order.instrument_id)
        and (
            task.side == 0 or task.side == order.side
            or (task.side == SIDE_SELL and order.side != SIDE_BUY)
        )
    )


cdef inline bint is_doomed(const State* state, const Order* order) noexcept nogil:
    """Whether an accepted mass cancel will cancel this live order."""
    cdef const CancelTask* task
    cdef uint32_t i
    for i in range(state.work.count):
        task = &state.work.tasks[i]
        if not (task.is_disconnect | task.breach | task.is_question) and covers(task, order):
            return True
    return False


cdef inline bint must_go(
    const State* state, const CancelTask* task, const Order* order
) noexcept nogil:
    cdef const Session* session
    if task.is_question and task.of_account_id == 0:
        session = &state.sessions[task.asked_by]
        return covers(task, order) and (
            grant_of(state, session.user_id, order.account_id)[0] & ENTITLED_DROP_COPY
        )
    if not task.is_disconnect:
        return covers(task, order) and is_breach_meant(state, task, order)
    if task.breach:
        return is_against_trip(state, order)
    session = &state.sessions[order.session_id]
    return (
        session.options & OPTION_CANCEL_ON_DISCONNECT and not session.is_logged_in
        and state.identities.absences[session - state.sessions].grace_until_ns == 0
    )


cdef inline void take_away(
    State* state, uint32_t slot, uint8_t reason, uint8_t flags
) noexcept nogil:
    """Cancel a live order without a request of its owner, with all events."""
    cdef const Order* order = &state.pool.orders[slot]
    cdef Instrument* instrument = &state.instruments[order.instrument_id]
    cdef uint32_t qty = order.leaves
    cdef EventRecord* event
    cdef Top before
    top_of(&before, state, instrument)
    remove_order(state, slot)
    event = order_canceled(state, order, order.price, qty, 0, reason, NULL)
    event.flags |= flags
    top_changed(state, instrument, order.instrument_id, &before)
    settle_links(state)


cdef inline uint32_t order_known_as(const State* state, uint64_t order_id) noexcept nogil:
    """The slot of the live order whose events have that order_id, or 0. It searches all slots."""
    cdef const Order* order
    cdef uint32_t slot
    for slot in range(1, state.pool.highest + 1):
        order = &state.pool.orders[slot]
        if order.leaves and order.order_id >= order_id and order_id == (
            root_of(state, order).order_id if order.flags & ORDER_NAMED else order.order_id
        ):
            return slot
    return 0


cdef inline uint8_t apply_admin_cancel_order(
    State* state, const CancelOneRecord* record
) noexcept nogil:
    cdef uint32_t slot = order_known_as(state, record.order_id)
    if slot == 0:
        return REJECT_ORDER_NOT_CANCELABLE
    take_away(state, slot, CANCELED_SUPERVISORY, 0)
    return REJECT_NONE


cdef inline void cut_surplus(State* state, uint32_t slot) noexcept nogil:
    cdef const Order* order = &state.pool.orders[slot]
    cdef Instrument* instrument = &state.instruments[order.instrument_id]
    cdef uint8_t cause = close_only_cause(state, order.position)
    cdef Top before
    top_of(&before, state, instrument)
    cut_for_limit(state, slot, kept_of_surplus(state, order), cause if cause else REJECT_DAY_LIMIT)
    top_changed(state, instrument, order.instrument_id, &before)
    settle_links(state)


cdef inline void cancel_for(State* state, const CancelTask* task, uint32_t slot) noexcept nogil:
    cdef uint8_t reason = CANCELED_SUPERVISORY
    cdef const Order* order = &state.pool.orders[slot]
    if task.breach == BREACH_OF_TRIP or (
        task.breach == BREACH_OF_RESTRICTION and not is_restricted(state, order)
        and kept_of_surplus(state, order)
    ):
        cut_surplus(state, slot)
        return
    if task.is_disconnect:
        take_away(state, slot, CANCELED_SYSTEM, FLAG_DISCONNECTED)
        return
    if not task.is_admin and task.asked_by == state.pool.orders[slot].session_id:
        reason = CANCELED_USER
    take_away(state, slot, reason, FLAG_MASS_CANCELED)


cdef inline void answer_for(State* state, const CancelTask* task, uint32_t slot) noexcept nogil:
    """Report the state of a live order for a query."""
    cdef Standing standing
    standing_at(state, slot, &standing)
    list_sums(state, slot, &standing)
    if state.pool.orders[slot].flags & ORDER_NAMED:
        ask_with(state, task.client_order_id, state.order_names.in_force[slot].text)
    else:
        ask_with(state, task.client_order_id, task.client_order_id)
    write_standing(state, task.asked_by, task.conn_epoch, task.client_seq, &standing, 0, NULL, slot)


cdef inline void question_done(State* state, const CancelTask* task) noexcept nogil:
    """Write the last answer to a query, with the number of orders."""
    cdef Standing how_many, no_order
    memset(&no_order, 0, sizeof(Standing))
    how_many = no_order
    how_many.account_id = task.of_account_id
    how_many.order_qty = task.canceled
    ask_with(state, task.client_order_id, task.client_order_id)
    write_standing(
        state, task.asked_by, task.conn_epoch, task.client_seq, &how_many, STATUS_LAST, &no_order,
        0,
    )


cdef inline void task_done(State* state, uint32_t place) noexcept nogil:
    """Remove a task from the queue, and report to its requester that it is done."""
    cdef CancelTask task = state.work.tasks[place]
    cdef EventRecord* event
    state.work.count -= 1
    memmove(
        &state.work.tasks[place], &state.work.tasks[place + 1],
        (state.work.count - place) * sizeof(CancelTask),
    )
    if task.is_disconnect:
        return
    if task.is_question:
        question_done(state, &task)
        return
    event = add_event(state, EVENT_MASS_CANCEL_DONE)
    event.session_id = task.asked_by
    event.conn_epoch = task.conn_epoch
    event.client_seq = task.client_seq
    event.user_ref_num = task.user_ref_num
    event.qty = task.canceled


cdef inline void work_start(State* state) noexcept nogil:
    """Allow a new entry its full number of steps, and continue queued tasks."""
    state.work.for_cancels = Allowance(SCAN_SLOTS_MAX, WORK_STEPS_MAX)
    state.work.for_lists = state.work.for_cancels
    if UNLIKELY(state.work.count != 0):
        work_on(state)


cdef inline void work_on(State* state) noexcept nogil:
    """Continue queued tasks as far as this entry's steps go.

    A list still waits for the cancels that arrived before it, so it shows their result. Later
    cancels cannot starve it, because lists have their own allowance.
    """
    cdef bint are_lists_last = state.numbers.rule_version >= RULES_CANCELS_FIRST
    cdef CancelTask* first = &state.work.tasks[0]
    cdef uint32_t place = 0
    while place < state.work.count and state.work.for_cancels.orders:
        if are_lists_last and state.work.tasks[place].is_question:
            place += 1
        elif not continue_task(state, place, &state.work.for_cancels):
            break
    while are_lists_last and state.work.count and first.is_question:
        if first.of_account_id and state.accounts[first.of_account_id].live_orders == 0:
            task_done(state, 0)
        elif not continue_task(state, 0, &state.work.for_lists):
            break


cdef inline bint continue_task(State* state, uint32_t place, Allowance* left) noexcept nogil:
    """Continue a task's pass over the slots. Returns whether that pass is complete."""
    cdef CancelTask* task = &state.work.tasks[place]
    cdef const Order* order
    cdef uint32_t slot
    while task.next_slot <= task.last_slot:
        if left.slots == 0 or left.orders == 0:
            return False
        left.slots -= 1
        slot = task.next_slot
        task.next_slot += 1
        order = &state.pool.orders[slot]
        if task.breach == BREACH_OF_RESTRICTION and order.leaves and covers(task, order):
            mark_if_close_only(state, &state.pool.orders[slot])
        if order.leaves and must_go(state, task, order):
            left.orders -= 1
            task.canceled += 1
            if task.is_question:
                answer_for(state, task, slot)
            else:
                cancel_for(state, task, slot)
    if task.breach == BREACH_OF_LIMIT and state.numbers.rule_version >= RULES_LESS_RISK:
        task.breach = BREACH_OF_LIMIT_AGAIN
        task.next_slot = 1
    else:
        task_done(state, place)
    return True
