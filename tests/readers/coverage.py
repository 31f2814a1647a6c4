"""Lists the values of the venue's enumerations that the generator must produce.

A new member of one of these enumerations fails `test_readers.py` until the generator produces it,
or until `EXEMPT` states why it cannot concern a reader of orders.
"""

from oms.messages.enums import CommandKind, EventKind, LaterKind, OrdType, TimeInForce
from oms.messages.reasons import CancelReason, RestatedReason

ENUMERATIONS = (
    CommandKind, LaterKind, EventKind, OrdType, TimeInForce, CancelReason, RestatedReason,
)  # fmt: skip
_RESTORE = "It is written only into a restored log, and every reader then starts again."
EXEMPT = {
    "LaterKind.RESTORE": _RESTORE,
    "EventKind.RESTORED": _RESTORE,
    "EventKind.SEQUENCE_RESET": _RESTORE,
    "EventKind.COPIES": "It only reserves sequence numbers of a drop copy session.",
}


def required():
    return {_name(member) for kind in ENUMERATIONS for member in kind} - EXEMPT.keys()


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
    return {_name(kind(value)) for kind, value in found}


def _name(member):
    return f"{type(member).__name__}.{member.name}"
