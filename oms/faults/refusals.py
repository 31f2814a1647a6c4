"""Finds the command that a `refuse` fault waits for, and marks it so that the log rejects it.

`wishes.py` passes in the commands of OUCH, FIX and the gRPC stream. The rejection is an ordinary
outcome in the log. An order whose cancel or replace is rejected stays open in every protocol.
"""

from collections.abc import Collection
from typing import Final

from msgspec.structs import replace

from oms.faults.kinds import Target, Wish
from oms.messages.commands import CancelOrder, Named, NewLink, NewOrder, OrderCommand, ReplaceOrder
from oms.messages.enums import Policy

_KINDS: Final = {
    NewOrder: "order", NewLink: "order", CancelOrder: "cancel", ReplaceOrder: "replace",
}  # fmt: skip


def kind_of(command: OrderCommand) -> str:
    """The value of `Wish.of` for a command, or an empty string if no fault can reject it."""
    return _KINDS.get(type(command.request if isinstance(command, Named) else command), "")


def refused(command: OrderCommand, reason: int) -> OrderCommand:
    """The same command with a reason for its rejection. It must have a `kind_of`."""
    if isinstance(command, Named):
        return replace(command, request=_refused_request(command.request, reason))
    if isinstance(command, NewLink):
        first, *others = command.orders
        return replace(command, orders=(replace(first, refuse_reason=reason), *others))
    return _refused_request(command, reason)


def _refused_request(request: object, reason: int) -> NewOrder | ReplaceOrder | CancelOrder:
    if isinstance(request, ReplaceOrder):
        policy = request.policy & ~int(Policy.INVALID_REPLACE_CANCELS)
        return replace(request, refuse_reason=reason, policy=policy)
    assert isinstance(request, NewOrder | CancelOrder), "no other request has a kind"
    return replace(request, refuse_reason=reason)


class OrderNames:
    """The names by which a client can refer to one order. Each replace adds a name."""

    def __init__(self, order: Target) -> None:
        self._order = order
        self._numbers = {order.user_ref_num}
        self._names = {order.client_order_id.encode()}

    def follow(self, command: OrderCommand) -> None:
        if kind_of(command) != "replace" or not self.is_meant_by(command):
            return
        if isinstance(command, Named):
            self._names.add(command.client_order_id)
        elif isinstance(command, ReplaceOrder):
            self._numbers.add(command.user_ref_num)

    def is_meant_by(self, command: OrderCommand) -> bool:
        if isinstance(command, Named) and (meant := command.meant) is not None:
            if meant.client_order_id:
                return meant.client_order_id in self._names
            return meant.order_id == self._order.order_id
        if command.session_id != self._order.session_id:
            return False
        if isinstance(command, ReplaceOrder):
            return command.orig_user_ref_num in self._numbers
        return isinstance(command, CancelOrder) and command.user_ref_num in self._numbers


def rejects_cancel_of(wish: Wish, order_ids: Collection[int]) -> bool:
    """Whether a fault waits for the cancel of the order that has had these IDs."""
    return wish.of == "cancel" and wish.order is not None and wish.order.order_id in order_ids
