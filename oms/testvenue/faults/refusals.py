"""Finds the command that a `refuse` fault waits for, and marks it so that the log rejects it.

`queue.py` passes in the commands of OUCH, FIX and the gRPC stream. The rejection is an ordinary
outcome in the log. An order whose cancel or replace is rejected stays open in every protocol.

The log ignores the mark of a repeated request, and of one that names no open order. Only the
outcome therefore shows whether the fault has happened.
"""

from collections.abc import Collection
from typing import Final, NamedTuple

from msgspec.structs import replace

from oms.messages.commands import (
    CancelOrder,
    MassCancel,
    Named,
    NewLink,
    NewOrder,
    OrderCommand,
    ReplaceOrder,
)
from oms.messages.enums import EventKind, Policy
from oms.messages.event_records import Event, called_as
from oms.messages.order import REFUSALS, named_order
from oms.testvenue.faults.kinds import FaultRequest

_KINDS: Final = {
    NewOrder: "order",
    NewLink: "order",
    CancelOrder: "cancel",
    MassCancel: "cancel",
    ReplaceOrder: "replace",
}
_NO_OUTCOMES: Final = frozenset((EventKind.GAP, EventKind.COMMAND_EXPIRED))  # It is sent again.


def kind_of(command: OrderCommand) -> str:
    """The value of `FaultRequest.of` for a command, or "" if no fault can reject it."""
    return _KINDS.get(type(command.request if isinstance(command, Named) else command), "")


def is_invalid(command: OrderCommand) -> bool:
    """Whether the gateway has already marked the command with a reason of its own."""
    request = command.request if isinstance(command, Named) else command
    parts = request.orders if isinstance(request, NewLink) else (request,)
    return any(getattr(part, "refuse_reason", 0) for part in parts)


def refused(command: OrderCommand, reason: int) -> OrderCommand:
    """The same command with a reason for its rejection. It must have a `kind_of`."""
    if isinstance(command, Named):
        return replace(command, request=_refused_request(command.request, reason))
    if isinstance(command, NewLink):
        first, *others = command.orders
        return replace(command, orders=(replace(first, refuse_reason=reason), *others))
    return _refused_request(command, reason)


def _refused_request(
    request: object, reason: int
) -> NewOrder | ReplaceOrder | CancelOrder | MassCancel:
    if isinstance(request, ReplaceOrder):
        policy = request.policy & ~int(Policy.INVALID_REPLACE_CANCELS)
        return replace(request, refuse_reason=reason, policy=policy)
    assert isinstance(request, NewOrder | CancelOrder | MassCancel), "no other request has a kind"
    return replace(request, refuse_reason=reason)


class Sent(NamedTuple):
    """Identifies a command that is on its way to the log."""

    session_id: int
    conn_epoch: int
    client_seq: int

    @classmethod
    def of(cls, command: OrderCommand) -> Sent:
        return cls(command.session_id, command.conn_epoch, command.client_seq)

    def is_decided_by(self, event: Event) -> bool:
        """Whether the event is the command's outcome, or shows that it will have none."""
        if event.session_id != self.session_id or event.kind in _NO_OUTCOMES:
            return False
        if event.kind == EventKind.SESSION_LOGGED_IN:
            return event.conn_epoch > self.conn_epoch
        if event.conn_epoch != self.conn_epoch:
            return False
        return event.kind == EventKind.SESSION_LOGGED_OUT or event.client_seq >= self.client_seq

    def is_rejected_by_fault(self, reason: int, event: Event, data: bytes, offset: int) -> bool:
        """Whether the event at `offset` rejects this command because of its mark."""
        is_outcome = (event.session_id, event.conn_epoch, event.client_seq) == self
        if not is_outcome or event.kind not in REFUSALS or event.reason != reason:
            return False
        if event.kind == EventKind.ORDER_REJECTED:  # This is also the rejection of a mass cancel.
            return True
        # The venue itself also uses ORDER_NOT_CANCELABLE, if a request names no open order.
        if not event.account_id or called_as(data, offset):
            return False
        order = named_order(data, offset)
        return order is None or not order.is_over


def rejects_cancel_of(fault_request: FaultRequest, order_ids: Collection[int]) -> bool:
    """Whether a fault waits for the cancel of the order that has had these IDs."""
    return (
        fault_request.of == "cancel"
        and fault_request.order is not None
        and fault_request.order.order_id in order_ids
    )
