"""Describes the version of an order that a replace has ended. Pure.

Called by `explain.py`, which explains one version at a time. The description has the ID with which
`oms why` finds that version.
"""

from oms.bounds import EVENT_BYTES
from oms.messages.event_records import unpack_event
from oms.messages.order import EXECUTED, happened, previous_name
from oms.messages.views import OrderView
from oms.venue.history.amount_texts import AmountTexts


def previous_version(
    events: bytes, offset: int, open_before: list[OrderView], texts: AmountTexts
) -> tuple[int, str]:
    """Return the quantity that was filled before the replace at `offset`, and a description.

    `open_before` has the session's orders before the log entry. It lacks a version that the same
    entry has entered.
    """
    event, order, _, _ = happened(events, offset)
    if order.is_named:
        name = f"client order ID {previous_name(events, offset) or order.client_order_id}"
        views = (one for one in open_before if one.order_id == order.order_id)
    else:
        name = f"UserRefNum {event.orig_user_ref_num}"
        views = (one for one in open_before if one.user_ref_num == event.orig_user_ref_num)
    view = next(views, None)
    if view is None:
        return order.traded, name
    earlier = (unpack_event(events, at) for at in range(0, offset, EVENT_BYTES))
    filled = sum(
        one.qty for one in earlier if (one.kind, one.order_id) == (EXECUTED, view.order_id)
    )
    at = f" at {texts.price(view.price)}" if order.limit and view.price else ""
    text = f"{name}, which had {texts.quantity(view.leaves_qty - filled)} open{at}"
    return order.traded if order.is_named else view.cum_qty + filled, text
