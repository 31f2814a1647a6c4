"""Derives the state in which old orders were before the first event that the nodes still have.

A resumed stream is computed from the nodes' events, which lack the entry and the early fills of an
old order. `channels.py` therefore reads the events twice. The first pass subtracts their effects
from the present orders, and the second one starts from the result. The module is pure.
"""

from copy import copy
from dataclasses import dataclass
from typing import Final

from oms.messages.enums import EventKind, OrdStatus
from oms.messages.event_records import Event, unpack_event
from oms.messages.order import (
    BUSTED,
    CANCELED,
    EXECUTED,
    REFUSALS,
    REPLACED,
    RESTATED,
    SPLIT,
    Orders,
    OrderState,
    new_state,
)
from oms.messages.reasons import RestatedReason

_SETS_PRICE: Final = frozenset((
    RestatedReason.ELECTED, RestatedReason.RELEASED, RestatedReason.PROTECTED,
    RestatedReason.DIVIDEND,
))  # fmt: skip


@dataclass
class _Changes:
    """The effect of the events on one old order."""

    order_id: int  # This is the latest ID, because a replace over OUCH can change it.
    first: Event | None = None
    traded: int = 0
    value: int = 0
    fee: int = 0
    is_replaced: bool = False
    last_seq: int = 0  # This and the next field are sequence numbers of the channel.
    lost_seq: int = 0  # A later event has overwritten a part of the state after this one.

    def add(self, event: Event) -> None:
        if event.kind not in REFUSALS:
            if self.first is None or self._overwrites_state(event):
                self.lost_seq = self.last_seq
            self.first = self.first or event
        if event.kind in {EXECUTED, BUSTED}:
            qty = event.qty if event.kind == EXECUTED else -event.qty
            self.traded += qty
            self.value += qty * event.price
            self.fee += event.fee
        elif event.kind == REPLACED:
            self.order_id, self.is_replaced = event.order_id, True
        self.last_seq = event.topic_seq

    def _overwrites_state(self, event: Event) -> bool:
        if event.kind == RESTATED:
            return event.reason == SPLIT or (event.reason in _SETS_PRICE and not self.is_replaced)
        return event.kind == REPLACED and not self.is_replaced

    def undone(self, present: OrderState, first: Event) -> OrderState:
        """Return the order as it was before its first event."""
        # Every event of a named order repeats its terms and sums, apart from the fee.
        order = new_state(first) if present.is_named else copy(present)
        order.created_ns, order.fee = present.created_ns, present.fee - self.fee
        order.order_id, order.session_id = first.order_id, present.session_id
        is_replace = first.kind == REPLACED
        order.user_ref_num = first.orig_user_ref_num if is_replace else first.user_ref_num
        order.traded, order.value = present.traded - self.traded, present.value - self.value
        order.leaves = first.leaves_qty + (first.qty if first.kind in {EXECUTED, CANCELED} else 0)
        order.order_qty = order.traded + order.leaves
        order.status = int(OrdStatus.PARTIALLY_FILLED if order.value else OrdStatus.NEW)
        order.reason, order.released_ns, order.elected_ns, order.elected_type = "", 0, 0, 0
        order.kept_end_ns = None
        if present.released_ns < first.timestamp_ns:
            order.released_ns = present.released_ns
        if present.elected_ns < first.timestamp_ns:
            order.elected_ns, order.elected_type = present.elected_ns, present.elected_type
        return order


class OldOrders:
    """The old orders of one account. `present` includes the channel's events up to `seq`."""

    def __init__(self, present: list[OrderState], seq: int) -> None:
        self._present = {order.order_id: copy(order) for order in present}
        self._seq = seq
        self._by_id: dict[int, _Changes] = {}  # Former order IDs stay, because busts have them.
        self._by_ref: dict[tuple[int, int], _Changes] = {}
        self.needs_events = bool(present)

    def hear(self, data: bytes, offset: int) -> None:
        """Take the channel's next event, beginning with the oldest one."""
        if not self.needs_events:
            return
        event = unpack_event(data, offset)
        if event.kind != EventKind.ORDER_ACCEPTED:
            self._add(event)
        self.needs_events = event.topic_seq < self._seq

    def _add(self, event: Event) -> None:
        changes = self._by_id.get(event.order_id)
        if event.kind == REPLACED:
            changes = self._by_ref.pop((event.session_id, event.orig_user_ref_num), changes)
        changes = self._by_id[event.order_id] = changes or _Changes(event.order_id)
        changes.add(event)
        if event.kind not in REFUSALS and event.kind != BUSTED and event.user_ref_num:
            if event.leaves_qty or event.kind == REPLACED:
                self._by_ref[event.session_id, event.user_ref_num] = changes
            else:
                self._by_ref.pop((event.session_id, event.user_ref_num), None)

    @property
    def lost_seq(self) -> int:
        """The channel's last event whose order cannot be derived, or 0."""
        unnamed = (order_id for order_id, order in self._present.items() if not order.is_named)
        return max((self._by_id[one].lost_seq for one in unnamed if one in self._by_id), default=0)

    def add_to(self, orders: Orders) -> None:
        """Add each old order in the state that it had before the events."""
        for order_id, present in self._present.items():
            changes = self._by_id.get(order_id)
            if changes is not None:
                orders.add(changes.undone(present, changes.first) if changes.first else present)
