"""Applies acceptances, executions and cancels to the states of orders."""

from oms.messages.event_records import Event
from oms.messages.order import ApplyEvent, Happened, OrderState
from oms.wire.sorted_tables import PagedMap

def follow_open(
    data: bytes,
    offset: int,
    by_id: PagedMap[OrderState],
    by_ref: PagedMap[OrderState],
    apply: ApplyEvent,
) -> Happened | None:
    """Apply an acceptance, or an execution or cancel of an open order, as `Orders.apply` does.

    Return None for any other event. A key of `by_ref` is `session_id << 32 | user_ref_num`.
    """

def apply_event(order: OrderState, event: Event, data: bytes, offset: int) -> bool:
    """Update the order from an event, with the same result as `oms.messages.order.apply_event`.

    Ordinary acceptances, executions and cancels are applied in compiled code.
    """

def apply_ordinary(order: OrderState, data: bytes, offset: int) -> bool:
    """Apply the event at `offset`. Returns False, and changes nothing, if it requires Python."""
