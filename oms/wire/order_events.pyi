"""Applies acceptances and executions to the state of an order that has a client order ID."""

from oms.messages.event_records import Event
from oms.messages.order import OrderState

def apply_event(order: OrderState, event: Event, data: bytes, offset: int) -> bool:
    """Like `oms.messages.order.apply_event`, but faster for the events of `apply_ordinary`."""

def apply_ordinary(order: OrderState, data: bytes, offset: int) -> bool:
    """Apply the event at `offset`. Returns False, and changes nothing, if it requires Python."""
