"""Reports the payments, changed orders and overdrawn accounts of a corporate action or bust."""

from collections.abc import Callable, Iterable
from typing import Final, NamedTuple

import msgspec

from oms.admin import deficits
from oms.admin.action_events import read_events
from oms.admin.defined.money import Posted
from oms.admin.operation import Plan, Result
from oms.admin.payments_made import payout_note
from oms.admin.session import AdminRejected, AdminSession, AdminUnavailable
from oms.messages import admin_commands as ac
from oms.messages import link
from oms.messages.enums import EventKind
from oms.messages.event_records import Event
from oms.messages.reasons import CancelReason, RestatedReason

_RESTATEMENTS: Final = frozenset({RestatedReason.DIVIDEND})
_CANCELS: Final = frozenset({CancelReason.DIVIDEND, CancelReason.DELISTED})


class _Counts(NamedTuple):
    restated: int
    canceled: int


def send_and_count[R: Result](
    session: AdminSession, plan: Plan[R], send: Callable[[Plan[R]], R]
) -> R:
    """Send a plan, and complete the notes of a corporate action from its events.

    A dividend or delisting gets the total of its payments and the number of changed orders.
    """
    command = plan.commands[-1] if plan.commands else None
    if isinstance(command, ac.BustTrade):
        return _send_bust(session, plan, send)
    if not isinstance(command, ac.PayDividend | ac.Delist):
        return send(plan)
    before = session.read(link.GetStatus(), link.Status).event_seq
    result = send(plan)
    if isinstance(result, Posted) and result.is_repeat:
        return result
    counts, notes = None, list(result.notes)
    try:
        events = read_events(session, command.instrument_id, range(before + 1, result.event_seq))
        counts = _count(events.order_changes)
        notes.insert(0, payout_note(session, command, events.payments))
        notes += _inquire(session, deficits.after_payments(events.payments))
    except (AdminRejected, AdminUnavailable) as error:  # An error would hide that it was applied.
        notes.append(f"the payments were made, but their total could not be read: {error.why}")
    notes.append(_text(counts, is_dividend=isinstance(command, ac.PayDividend)))
    return msgspec.structs.replace(result, notes=tuple(notes))


def _send_bust[R: Result](session: AdminSession, plan: Plan[R], send: Callable[[Plan[R]], R]) -> R:
    before = session.read(link.GetStatus(), link.Status).event_seq
    result = send(plan)
    inquiry = deficits.after_command(first_seq=before + 1, applied_seq=result.event_seq)
    return msgspec.structs.replace(result, notes=(*result.notes, *_inquire(session, inquiry)))


def _inquire(session: AdminSession, inquiry: deficits.Inquiry) -> list[str]:
    try:
        read = next(inquiry)
        while True:
            if isinstance(read, link.ReplayEvents):
                read = inquiry.send(session.read(read, link.Records))
            else:
                read = inquiry.send(session.read(*read))
    except StopIteration as end:
        return list(end.value)
    except AdminRejected, AdminUnavailable:  # An error would hide that the command was applied.
        return [deficits.NOT_CHECKED]


def _count(order_changes: Iterable[Event]) -> _Counts:
    restated = canceled = 0
    for event in order_changes:
        if event.kind == EventKind.ORDER_RESTATED:
            restated += event.reason in _RESTATEMENTS
        elif event.reason in _CANCELS:
            canceled += 1
        elif canceled and event.reason == CancelReason.LINKED:  # It follows from such a cancel.
            canceled += not event.leaves_qty
    return _Counts(restated, canceled)


def _text(counts: _Counts | None, *, is_dividend: bool) -> str:
    if counts is None:
        return "the number of changed orders could not be read"
    canceled = f"{_orders(counts.canceled)} canceled"
    return f"{_orders(counts.restated)} lowered, and {canceled}" if is_dividend else canceled


def _orders(count: int) -> str:
    return "1 order was" if count == 1 else f"{count:,} orders were"
