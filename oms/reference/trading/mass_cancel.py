"""Cancels many orders at once: mass cancels, and the orders of sessions that have lost their
connection. Also answers queries about all orders of an account.

Called by the engine at the start of each entry and after each command that queues such work, and by
the sessions when one is logged out. Promises: however many orders there are, an entry examines at
most SCAN_SLOTS_MAX slots and cancels at most WORK_STEPS_MAX orders; the rest is done in the next
entries, in order of arrival. From RULES_CANCELS_FIRST on, cancels overtake the lists, which then
have as many steps again, and places of their own.

A disconnect cancels the orders of every session that has the option and is not logged in *when the
order is examined*. So a login ends the pending cancellation of its own session and of no other. A
login that takes a session over is no disconnect: the old connection's later LOGOUT has an old
epoch. Until a selected order is reached it can trade, be reduced or canceled; a replace of it is
refused, because the new order_id would escape.
"""

from oms.bounds import LISTS_MAX, MASS_CANCELS_MAX, SESSION_LISTS_MAX
from oms.messages import records
from oms.messages.enums import (
    CommandKind,
    Entitlement,
    EventFlag,
    EventKind,
    LaterKind,
    Policy,
    SessionOption,
    Side,
    StatusFlag,
)
from oms.messages.reasons import CancelReason, RejectReason
from oms.messages.rule_versions import RULES_CANCELS_FIRST, RULES_COPY_LISTS
from oms.reference.budget import Allowance, Budget
from oms.reference.checks import breach, close_only, less_risk, numbering
from oms.reference.events import order_sums
from oms.reference.events.draft import Draft
from oms.reference.events.order_events import Events
from oms.reference.order import Order, OrderSummary
from oms.reference.records import OrderRecord
from oms.reference.state.state import Answer, CancelTask, Session, Venue
from oms.reference.trading import links, matcher, removal

_ONE_ORDER = records.pick(LaterKind.ADMIN_CANCEL_ORDER, "order_id")
_FIELDS = records.pick(
    CommandKind.ADMIN_MASS_CANCEL, "side", "of_session_id", "of_account_id", "of_instrument_id"
)
_SIDES = frozenset((0, *(int(side) for side in Side)))


# ---- adding tasks


def mass_cancel(venue: Venue, events: Events, session: Session, record: OrderRecord) -> int:
    """Answer a MASS_CANCEL and queue it. Returns why it is refused, or NONE."""
    if record.user_ref_num <= session.last_user_ref_num:
        events.answer(EventKind.COMMAND_IGNORED, session)
        return RejectReason.NONE
    numbering.use(venue, session, record.user_ref_num)
    reason = _why_refused(venue, session, record)
    if reason:
        events.order_rejected(record, reason)
        return reason
    events.as_sent(EventKind.MASS_CANCEL_ACCEPTED, record)
    is_whole = record.policy & Policy.WHOLE_ACCOUNT
    task = _add_for_record(venue, record)
    task.of_session_id = 0 if is_whole else session.session_id
    task.asked_by, task.user_ref_num = session.session_id, record.user_ref_num
    return RejectReason.NONE


def ask(venue: Venue, session: Session, record: OrderRecord, client_order_id: bytes) -> int:
    """Queue an ORDER_STATUS_QUERY of an account. Returns why it is refused, or NONE."""
    account_id = record.account_id
    if account_id and session.options & SessionOption.ASKS_FOR_OTHERS:
        may_ask = venue.account(account_id) is not None
    elif account_id:
        may_ask = bool(venue.entitlements(session.user_id, account_id))
    else:  # A drop copy session asks for all accounts whose reports it receives.
        has_rules = venue.numbers.rule_version >= RULES_COPY_LISTS
        may_ask = has_rules and bool(session.options & SessionOption.READS_COPIES)
    if not may_ask:
        return RejectReason.NOT_ENTITLED
    reason = _why_no_such_orders(venue, record, has_room=_has_room_for_list(venue, session))
    if not reason:
        task = _add_for_record(venue, record)
        task.is_question, task.client_order_id = True, client_order_id
    return reason


def admin_mass_cancel(venue: Venue, session: Session | None, record: bytes) -> Answer:
    side, of_session, of_account, of_instrument = _FIELDS.unpack(record)
    if (
        (of_session and venue.session(of_session) is None)
        or (of_account and venue.account(of_account) is None)
        or (of_instrument and venue.instrument(of_instrument) is None)
    ):
        return RejectReason.UNKNOWN_ID, of_session
    if venue.refuses(side=side not in _SIDES):
        return RejectReason.BAD_VALUE, of_session
    if is_full(venue):
        return RejectReason.CAPACITY, of_session
    task = _add_task(venue, session, CancelTask(of_session, of_account, of_instrument, side))
    task.is_admin = True
    return RejectReason.NONE, of_session


def order_known_as(venue: Venue, order_id: int) -> Order | None:
    return next((order for order in venue.live.values() if order.known_id == order_id), None)


def admin_cancel_order(venue: Venue, events: Events, record: bytes) -> Answer:
    (order_id,) = _ONE_ORDER.unpack(record)
    order = order_known_as(venue, order_id)
    if order is None:
        return RejectReason.ORDER_NOT_CANCELABLE, order_id
    matcher.take_away(venue, events, order, CancelReason.SUPERVISORY, EventFlag(0))
    return RejectReason.NONE, order_id


def cancel_breaches(venue: Venue, session: Session | None, kind: int, task: CancelTask) -> None:
    """Queue the cancel of orders in breach. The caller has checked that there is room."""
    task.is_admin, task.breach = True, kind
    _add_task(venue, session, task)


def _add_for_record(venue: Venue, record: OrderRecord) -> CancelTask:
    its = CancelTask(0, record.account_id, record.instrument_id, record.side)
    its.asked_by, its.conn_epoch = record.session_id, record.conn_epoch
    its.client_seq = record.client_seq
    return _add_task(venue, None, its)


def _add_task(venue: Venue, session: Session | None, task: CancelTask) -> CancelTask:
    """Queue a task for all present orders; `session`: of the administrator who asked."""
    task.last_order_id = venue.numbers.next_order_id - 1
    task.last_slot = venue.numbers.highest_slot
    if session is not None:
        task.asked_by, task.conn_epoch = session.session_id, session.conn_epoch
        task.client_seq = session.client_seq
    venue.tasks.append(task)
    return task


def disconnected(venue: Venue, session: Session) -> None:
    """Queue the cancel of a logged out session's orders, if it has that option."""
    wants = session.options & SessionOption.CANCEL_ON_DISCONNECT
    if not wants or session.live_orders == 0 or session.grace_until_ns:
        return
    search_all(venue, 0)


def search_all(venue: Venue, kind: int) -> None:
    """Queue the venue's own search: for a disconnect (0), or for the breach OF_TRIP."""
    last_slot = venue.numbers.highest_slot
    for task in venue.tasks:
        if task.is_disconnect and task.breach == kind and task.next_slot == 1:
            task.last_slot = last_slot  # It has not begun, so it can include these orders.
            return
    venue.tasks.append(CancelTask(last_slot=last_slot, is_disconnect=True, breach=kind))


def search_after_moves(venue: Venue, events: Events) -> bool:
    """Queue a search if a close-only position has moved and now has surplus orders.

    Such orders cannot trade, so they must not stay in market data. Returns whether it did.
    """
    is_due = any(
        close_only.has_excess(venue, account_id, instrument_id, is_buy=is_up)
        for account_id, instrument_id, is_up in events.moved_positions
    )
    events.moved_positions.clear()
    if is_due:
        search_all(venue, breach.OF_TRIP)
    return is_due


def _why_refused(venue: Venue, session: Session, record: OrderRecord) -> int:
    if record.refuse_reason:
        return record.refuse_reason
    bits = venue.entitlements(session.user_id, record.account_id)
    is_known = venue.account(record.account_id) is not None
    if record.policy & Policy.WHOLE_ACCOUNT:
        if not is_known or not bits & Entitlement.CANCEL:
            return RejectReason.NOT_ENTITLED
    elif record.account_id and not is_known:
        return RejectReason.NOT_ENTITLED
    return _why_no_such_orders(venue, record, has_room=not is_full(venue))


def _why_no_such_orders(venue: Venue, record: OrderRecord, *, has_room: bool) -> int:
    if record.instrument_id and venue.instrument(record.instrument_id) is None:
        return RejectReason.UNKNOWN_INSTRUMENT
    if record.side not in _SIDES:
        return RejectReason.BAD_SIDE
    return RejectReason.NONE if has_room else RejectReason.CAPACITY


def is_full(venue: Venue) -> bool:
    count = sum(not (task.is_disconnect or _comes_last(venue, task)) for task in venue.tasks)
    return count >= MASS_CANCELS_MAX


def _has_room_for_list(venue: Venue, session: Session) -> bool:
    if venue.numbers.rule_version < RULES_CANCELS_FIRST:
        return not is_full(venue)
    askers = [task.asked_by for task in venue.tasks if task.is_question]
    return len(askers) < LISTS_MAX and askers.count(session.session_id) < SESSION_LISTS_MAX


def _comes_last(venue: Venue, task: CancelTask) -> bool:
    """Whether the task is a list that neither delays a cancel nor takes its place."""
    return task.is_question and venue.numbers.rule_version >= RULES_CANCELS_FIRST


# ---- the work


def run(venue: Venue, events: Events, budget: Budget) -> None:
    """Continue queued tasks as far as this entry's steps go.

    A list still waits for the cancels that arrived before it, so it shows their result. Later
    cancels cannot starve it, because lists have their own allowance.
    """
    place = 0
    while place < len(venue.tasks) and budget.for_cancels.orders:
        if _comes_last(venue, venue.tasks[place]):
            place += 1
        elif not _continue_task(venue, events, budget.for_cancels, place):
            break
    while venue.tasks and _comes_last(venue, venue.tasks[0]):
        account = venue.account(venue.tasks[0].of_account_id)
        if account is not None and not account.live_orders:
            _end_task(events, venue.tasks.pop(0))
        elif not _continue_task(venue, events, budget.for_lists, 0):
            break


def _continue_task(venue: Venue, events: Events, left: Allowance, place: int) -> bool:
    """Continue a task's pass over the slots. Returns whether that pass is complete."""
    task = venue.tasks[place]
    while task.next_slot <= task.last_slot:
        if not (left.slots and left.orders):
            return False
        left.slots -= 1
        order = venue.slots.get(task.next_slot)
        task.next_slot += 1
        if order is not None and task.breach == breach.OF_RESTRICTION and task.covers(order):
            order.must_close |= bool(close_only.cause_for(venue, order))
        if order is not None and _is_selected(venue, task, order):
            left.orders -= 1
            task.canceled += 1
            if task.is_question:
                ids = task.client_order_id, order.client_order_id
                summary, asked = order_sums.listed(order), order.present_terms()
                events.ask(ids, summary, echo=order.echo, asked=asked, order=order)
                _report_state(events, task, summary)
            else:
                _cancel_order(venue, events, task, order)
    if task.breach == breach.OF_LIMIT and less_risk.applies(venue):
        task.breach, task.next_slot = breach.OF_LIMIT_AGAIN, 1
    else:
        _end_task(events, venue.tasks.pop(place))
    return True


def _is_selected(venue: Venue, task: CancelTask, order: Order) -> bool:
    if task.is_question and not task.of_account_id:
        rights = venue.entitlements(venue.sessions[task.asked_by - 1].user_id, order.account_id)
        return task.covers(order) and bool(rights & Entitlement.DROP_COPY)
    if not task.is_disconnect:
        return task.covers(order) and breach.is_meant(venue, task, order)
    if task.breach:
        return breach.is_against_trip(venue, order)
    session = venue.sessions[order.session_id - 1]
    wants = session.options & SessionOption.CANCEL_ON_DISCONNECT
    return bool(wants) and not session.is_logged_in and not session.grace_until_ns


def _cancel_order(venue: Venue, events: Events, task: CancelTask, order: Order) -> None:
    is_surplus = task.breach == breach.OF_RESTRICTION and not breach.is_restricted(venue, order)
    if task.breach == breach.OF_TRIP or (is_surplus and breach.kept_of_surplus(venue, order)):
        _cut_surplus(venue, events, order)
        return
    reason, flag = CancelReason.SUPERVISORY, EventFlag.MASS_CANCELED
    if task.is_disconnect:
        reason, flag = CancelReason.SYSTEM, EventFlag.DISCONNECTED
    elif not task.is_admin and task.asked_by == order.session_id:
        reason = CancelReason.USER
    matcher.take_away(venue, events, order, reason, flag)


def _cut_surplus(venue: Venue, events: Events, order: Order) -> None:
    kept = breach.kept_of_surplus(venue, order)
    cause = close_only.cause_for(venue, order) or RejectReason.DAY_LIMIT
    before = events.top(order.instrument_id)
    removal.cut_for_limit(venue, events, order, kept=kept, reason=cause)
    events.book_top_if_changed(order.instrument_id, before)
    links.settle(venue, events)


def _report_state(events: Events, task: CancelTask, summary: OrderSummary, flags: int = 0) -> None:
    events.order_status(
        summary, session_id=task.asked_by, conn_epoch=task.conn_epoch, client_seq=task.client_seq,
        flags=flags,
    )  # fmt: skip


def _end_task(events: Events, task: CancelTask) -> None:
    if task.is_disconnect:
        return
    if task.is_question:
        events.ask((task.client_order_id,), OrderSummary(status=0), echo=b"")
        how_many = OrderSummary(account_id=task.of_account_id, order_qty=task.canceled)
        _report_state(events, task, how_many, StatusFlag.LAST)
        return
    event = Draft(
        kind=EventKind.MASS_CANCEL_DONE,
        session_id=task.asked_by,
        conn_epoch=task.conn_epoch,
        client_seq=task.client_seq,
        user_ref_num=task.user_ref_num,
        qty=task.canceled,
    )
    events.emit(event)
