"""Follows the names of the one order whose cancel or replace a fault waits for.

The names come from the venue's events, so it does not matter which gateway handled a replace. A
client can use a new name before its replace is confirmed, so the names of undecided replaces also
count. An order that has ended has no names, because its client can use them for another order.
"""

from typing import Final

from msgspec.structs import replace

from oms.messages.commands import CancelOrder, Named, OrderCommand, ReplaceOrder
from oms.messages.enums import EventKind
from oms.messages.event_records import Event, names_at
from oms.testvenue.faults.kinds import Target
from oms.testvenue.faults.refusals import Sent

_REDUCING: Final = frozenset((EventKind.ORDER_CANCELED, EventKind.ORDER_EXECUTED))


class OrderNames:
    """The names by which a client can refer to one order."""

    def __init__(self, order: Target) -> None:
        self.order = order
        self._undecided: dict[Sent, bytes | int] = {}  # A new client order ID or UserRefNum.

    def learn(self, order: Target) -> None:
        """Use what another process knows about the order, if that is more recent."""
        if order.event_seq > self.order.event_seq:
            self.order = order

    def is_meant_by(self, command: OrderCommand) -> bool:
        order = self.order
        if order.is_over:
            return False
        names = {order.user_ref_num, *self._undecided.values()}
        if isinstance(command, Named) and (meant := command.meant) is not None:
            if not meant.client_order_id:
                return meant.order_id == order.order_id
            names.update(name.encode() for name in (order.client_order_id, *order.former_names))
            return meant.client_order_id in names
        if command.session_id != order.session_id:  # Only client order IDs are shared by sessions.
            return False
        if isinstance(command, ReplaceOrder):
            return command.orig_user_ref_num in names
        return isinstance(command, CancelOrder) and command.user_ref_num in names

    def note_replace(self, command: OrderCommand) -> None:
        """Count the new name of a replace of this order, until the replace is decided."""
        if isinstance(command, Named):
            self._undecided[Sent.of(command)] = command.client_order_id
        elif isinstance(command, ReplaceOrder):
            self._undecided[Sent.of(command)] = command.user_ref_num

    def follow(self, event: Event, data: bytes, offset: int) -> bool:
        """Apply the event at `offset`, and return whether it has changed `order`."""
        for sent in [sent for sent in self._undecided if sent.is_decided_by(event)]:
            del self._undecided[sent]
        order = self.order
        if order.is_over or event.event_seq <= order.event_seq:
            return False
        if event.kind == EventKind.DAY_STARTED and order.former_names:
            order = replace(order, former_names=())  # Other orders can have them from now on.
        elif event.session_id != order.session_id:
            return False
        elif event.kind == EventKind.ORDER_REPLACED:
            if event.orig_user_ref_num != order.user_ref_num:
                return False
            name = names_at(data, offset)[0]
            order = _replaced(order, event, "" if name is None else name.client_order_id.decode())
        elif event.kind in _REDUCING and event.order_id == order.order_id and not event.leaves_qty:
            order = replace(order, is_over=True)
        else:
            return False
        self.order = replace(order, event_seq=event.event_seq)
        return True


def _replaced(order: Target, event: Event, name: str) -> Target:
    former_names = order.former_names
    if name != order.client_order_id:
        former_names += (order.client_order_id,)
    return replace(
        order,
        order_id=event.order_id,
        user_ref_num=event.user_ref_num,
        client_order_id=name,
        former_names=former_names,
        is_over=not event.qty,
    )
