"""Lists the values of the venue's enumerations that the generator must produce.

A new member of one of these enumerations fails `test_readers.py` until the generator produces it,
or until `EXEMPT` states why it cannot concern a reader of orders.
"""

from oms.messages.enums import CommandKind, EventKind, LaterKind, OrdType, TimeInForce
from oms.messages.reasons import CancelReason, RejectReason, RestatedReason

ENUMERATIONS = (
    CommandKind, LaterKind, EventKind, OrdType, TimeInForce, CancelReason, RestatedReason,
)  # fmt: skip
_RESTORE = "It is written only into a restored log, and every reader then starts again."
EXEMPT = {
    "LaterKind.RESTORE": _RESTORE,
    "LaterKind.SET_USER_STATUS": "It changes no order, and disconnects the readers of its user.",
    "LaterKind.SET_ISIN": "It changes no order, position or balance.",
    "EventKind.RESTORED": _RESTORE,
    "EventKind.SEQUENCE_RESET": "It only restarts the numbers of a session that has no reader.",
    "EventKind.LOGON_REJECTED": "It only records a failed FIX Logon, and changes no order.",
    "EventKind.CARRIED": "It only reserves sequence numbers of a FIX session.",
    "EventKind.ORDER_SUMS": "It is written only in a venue with a drop copy session.",
    "EventKind.COPIES": "It only reserves sequence numbers of a drop copy session.",
}


SITUATIONS = {
    "a named link", "a numbered link", "a released leg", "a released order for an auction",
    "a rejected link", "a rejection after a trip", "a cancel by a trip", "a reduction by a trip",
    "a replaced market order",
}  # fmt: skip


def required():
    values = {_name(member) for kind in ENUMERATIONS for member in kind}
    return (values | SITUATIONS) - EXEMPT.keys()


def produced_by(stage, truth):
    """The values of one seed. Rejected orders and administrative commands do not count."""
    found = {(CommandKind, kind) for kind in stage.command_kinds if kind in set(CommandKind)}
    found |= {(LaterKind, kind) for kind in stage.command_kinds if kind in set(LaterKind)}
    for event in truth.events:
        found.add((EventKind, event.kind))
        if event.kind == EventKind.ORDER_ACCEPTED:
            found |= {(OrdType, event.ord_type), (TimeInForce, event.time_in_force)}
        elif event.kind == EventKind.ORDER_CANCELED:
            found.add((CancelReason, event.reason))
        elif event.kind == EventKind.ORDER_RESTATED:
            found.add((RestatedReason, event.reason))
    situations = {_situation(event, truth) for event in truth.events} & SITUATIONS
    return {_name(kind(value)) for kind, value in found} | situations


def _situation(event, truth):
    match event.kind, event.reason:
        case EventKind.ORDER_ACCEPTED, _ if truth.lives[event.order_id].link.bits:
            return "a named link" if truth.lives[event.order_id].is_named else "a numbered link"
        case EventKind.ORDER_RESTATED, RestatedReason.RELEASED:
            is_leg = truth.lives[event.order_id].link.is_leg
            return "a released leg" if is_leg else "a released order for an auction"
        case EventKind.ORDER_REJECTED, RejectReason.LINK_REFUSED:
            return "a rejected link"
        case EventKind.ORDER_REJECTED, RejectReason.DAY_LIMIT:
            return "a rejection after a trip"
        case EventKind.ORDER_CANCELED, _ if event.reject_reason == RejectReason.DAY_LIMIT:
            return "a reduction by a trip" if event.leaves_qty else "a cancel by a trip"
        case EventKind.ORDER_REPLACED, _ if event.ord_type == OrdType.MARKET:
            return "a replaced market order"
    return ""


def _name(member):
    return f"{type(member).__name__}.{member.name}"
