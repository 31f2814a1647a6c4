"""Describes a rejection in words, as exactly as the optional fields of its message allow.

Called by `book.py` and `session.py`. Pure. OUCH's reject code is shared by several reasons. The
venue adds its own reason and figures for linked orders, daily limits, insufficient cash, and
rejected requests that leave an order open.
"""

from collections.abc import Mapping
from typing import Final

from msgspec.structs import replace

from oms.client.links import default_names
from oms.client.orders import Order
from oms.client.reject_codes import RejectCode, reject_text
from oms.client.terms import CROSS_OF_TIME, NO_TERMS
from oms.messages.event_records import Figures
from oms.messages.printing import price_text
from oms.messages.reasons import LinkFault, RejectReason
from oms.messages.refusals import Subject, refusal_of
from oms.messages.words import MONEY_DIGITS
from oms.wire.appendage import Option, Tag, build_appendage, numbers_of
from oms.wire.link_fields import LinkFields, read_link_fields
from oms.wire.ouch_messages import PRICE_MARKET, Canceled, Outbound, Rejected

_FIGURE_TAGS: Final = (Tag.REJECT_NEEDED, Tag.REJECT_HAD, Tag.REJECT_LIMIT)
_NO_LINKS: Final = (
    "NOT_OFFERED: linked orders require rule version 9, which an operator enables with "
    "`oms admin rules`"
)
_NO_MARKET_REPLACE: Final = (
    "NOT_OFFERED: replacing a market order requires rule version 9, which an operator enables with "
    "`oms admin rules`"
)
_INCOMPLETE: Final = "BAD_LINK: the gateway did not receive all orders of the link in succession"


def cause_text(
    order: Order, code: int, numbers: Mapping[int, int], subject: Subject = Subject.ORDER
) -> str:
    """The cause of a rejection with this OUCH code. `numbers` are the optional fields."""
    reason = numbers.get(Tag.REJECT_REASON)
    if reason is None:
        return reject_text(code)
    figures = Figures(*(numbers.get(tag, 0) for tag in _FIGURE_TAGS))
    scale = order.quantity_scale
    refusal = refusal_of(reason, figures, (MONEY_DIGITS - scale, scale), subject=subject)
    return f"{refusal.reason}: {refusal.text}"


def with_amounts(message: Outbound, amounts: tuple[int, int]) -> Outbound:
    """Add the required and available cash of a Debug packet to a message that has no figures."""
    if not isinstance(message, Rejected | Canceled):
        return message
    if Tag.REJECT_REASON in numbers_of(message.appendage):
        return message
    reason = Option(Tag.REJECT_REASON, RejectReason.INSUFFICIENT_CASH)
    added = build_appendage([reason, *map(Option, _FIGURE_TAGS, amounts, strict=False)])
    return replace(message, appendage=(message.appendage or b"") + added)


def replace_cause_text(replacement: Order, code: int, numbers: Mapping[int, int]) -> str:
    """The cause of a rejected replace, which may need a newer rule version."""
    reason = numbers.get(Tag.REJECT_REASON, RejectReason.BAD_ORDER_TYPE)
    is_for_auction = replacement.time_in_force in CROSS_OF_TIME
    is_plain_market = replacement.price == PRICE_MARKET and replacement.terms == NO_TERMS
    is_type_rejected = code == RejectCode.NOT_OFFERED and reason == RejectReason.BAD_ORDER_TYPE
    if is_for_auction and is_plain_market and is_type_rejected:
        return _NO_MARKET_REPLACE
    return cause_text(replacement, code, numbers, Subject.UNKNOWN)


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
    order._is_rejected_for_other = reason == RejectReason.LINK_REFUSED
    if not order._is_rejected_for_other:
        cause = cause_text(order, code, numbers, _subject_at(fields, fields.place))
        order.why = f"{names[fields.place - 1]} of the link: {cause}"
        if (reason, numbers.get(Tag.REJECT_NEEDED)) == (RejectReason.BAD_LINK, LinkFault.SWAPPED):
            order.why += _leg_prices(order)
    elif 1 <= (place := numbers.get(Tag.REJECT_NEEDED, 0)) <= len(names):
        of_other: dict[int, int] = {Tag.REJECT_REASON: numbers.get(Tag.REJECT_HAD, 0)}
        cause = cause_text(order, code, of_other, _subject_at(fields, place))
        order.why = f"{names[place - 1]} of the link: {cause}"
    else:
        order.why = cause_text(order, code, numbers)
    _share_cause([] if order.link is None else order.link.orders)


def _subject_at(fields: LinkFields, place: int) -> Subject:
    return Subject.DORMANT_LEG if fields.has_entry and place > 1 else Subject.ORDER


def _leg_prices(order: Order) -> str:
    """The prices of the limit leg and the stop leg, which the rejection does not contain."""
    legs = [] if order.link is None else order.link.legs
    limits = [leg.price for leg in legs if not (leg.terms.stop_price or leg.terms.is_trailing)]
    stops = [int(leg.terms.stop_price) for leg in legs if leg.terms.stop_price]
    if not (limits and stops):
        return ""
    limit, stop = (price_text(one[0], order.quantity_scale) for one in (limits, stops))
    return f": limit price {limit}, stop price {stop}"


def _share_cause(orders: list[Order]) -> None:
    """Only the message of the order that caused the rejection has its figures."""
    cause = next((one.why for one in orders if one.why and not one._is_rejected_for_other), "")
    for order in orders:
        if cause and order._is_rejected_for_other:
            order.why = cause
