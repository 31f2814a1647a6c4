"""Names the order and the event for which a link has canceled one of its orders. Pure.

Called by `book.py` with each event of a linked order. OUCH's message has neither fact, but the
cause has the same timestamp. A fill or a cancel precedes its effect, and a trigger follows it.
"""

from typing import Final

from oms.client import orders as o
from oms.client.links import Link
from oms.client.orders import Order, OrderState
from oms.messages.reasons import CancelReason

_LINKED: Final = chr(CancelReason.LINKED)


class LinkCauses:
    """The events of linked orders that have the latest timestamp."""

    def __init__(self) -> None:
        self._timestamp_ns = -1
        self._causes: dict[int, str] = {}  # by link ID
        self._canceled: list[Order] = []

    def note(self, event: o.EventOfKnownOrder, link: Link[Order]) -> None:
        """Set `why` of the orders that their link has canceled, once the cause is known."""
        if event.timestamp_ns != self._timestamp_ns:
            self._timestamp_ns, self._causes, self._canceled = event.timestamp_ns, {}, []
        order = event.order
        is_over = order.state is not OrderState.LIVE
        if isinstance(event, o.Canceled) and event.reason == _LINKED:
            if is_over:
                order.why = self._causes.get(link.link_id, order.why)
                self._canceled.append(order)
        elif isinstance(event, o.Canceled):
            self._causes[link.link_id] = _text(order, link, "canceled" if is_over else "reduced")
        elif isinstance(event, o.Executed) and order is not link.entry:
            what = "filled" if is_over else "partly filled"
            self._causes[link.link_id] = _text(order, link, what)
        elif isinstance(event, o.Elected) and order is not link.entry:
            for other in self._canceled:
                if other.link is link and other is not link.entry:
                    other.why = _text(order, link, "triggered")


def _text(order: Order, link: Link[Order], what: str) -> str:
    role = "the entry" if order is link.entry else "a leg"
    return f"the order with urn {order.urn}, {role} of its link, was {what}"
