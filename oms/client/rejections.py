"""Describes a rejection in words, as exactly as the optional fields of its message allow.

Called by `book.py`. Pure. OUCH's reject code is shared by several reasons. The venue adds its own
reason and figures for linked orders, daily limits, and rejected requests that leave an order open.
"""

from collections.abc import Mapping
from typing import Final

from oms.client.links import default_names
from oms.client.orders import Order
from oms.client.reject_codes import RejectCode, reject_text
from oms.messages.event_records import Figures
from oms.messages.reasons import RejectReason
from oms.messages.refusals import refusal_of
from oms.messages.words import MONEY_DIGITS
from oms.wire.appendage import Tag
from oms.wire.link_fields import read_link_fields

_FIGURE_TAGS: Final = (Tag.REJECT_NEEDED, Tag.REJECT_HAD, Tag.REJECT_LIMIT)
_NO_LINKS: Final = (
    "NOT_OFFERED: linked orders require rule version 9, which an operator enables with "
    "`oms admin rules`"
)
_INCOMPLETE: Final = "BAD_LINK: the gateway did not receive all orders of the link in succession"


def cause_text(order: Order, code: int, numbers: Mapping[int, int]) -> str:
    """The cause of a rejection with this OUCH code. `numbers` are the optional fields."""
    reason = numbers.get(Tag.REJECT_REASON)
    if reason is None:
        return reject_text(code)
    figures = Figures(*(numbers.get(tag, 0) for tag in _FIGURE_TAGS))
    scale = order.quantity_scale
    refusal = refusal_of(reason, figures, (MONEY_DIGITS - scale, scale))
    return f"{refusal.reason}: {refusal.text}"


def explain_rejected(order: Order, code: int, numbers: Mapping[int, int]) -> None:
    """Set `why` of a rejected new order, and of the orders that were rejected because of it."""
    fields, reason = read_link_fields(numbers), numbers.get(Tag.REJECT_REASON)
    if fields is None or not fields.is_valid:
        if reason == RejectReason.BAD_LINK:
            order.why = _INCOMPLETE
        elif order.link is not None and reason is None and code == RejectCode.NOT_OFFERED:
            order.why = _NO_LINKS
        else:
            order.why = cause_text(order, code, numbers)
        return
    names = default_names(fields) if order.link is None else order.link.names()
    order.is_rejected_for_other = reason == RejectReason.LINK_REFUSED
    if not order.is_rejected_for_other:
        order.why = f"{names[fields.place - 1]} of the link: {cause_text(order, code, numbers)}"
    elif 1 <= (place := numbers.get(Tag.REJECT_NEEDED, 0)) <= len(names):
        cause = cause_text(order, code, {Tag.REJECT_REASON: numbers.get(Tag.REJECT_HAD, 0)})
        order.why = f"{names[place - 1]} of the link: {cause}"
    else:
        order.why = cause_text(order, code, numbers)
    _share_cause([] if order.link is None else order.link.orders)


def _share_cause(orders: list[Order]) -> None:
    """Only the message of the order that caused the rejection has its figures."""
    cause = next((one.why for one in orders if one.why and not one.is_rejected_for_other), "")
    for order in orders:
        if cause and order.is_rejected_for_other:
            order.why = cause
