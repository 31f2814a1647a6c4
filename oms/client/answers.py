"""Decides whether a message answers this client's request or another client's with the same number.

Called by `session.py`. Pure. Two clients of one login use the same UserRefNums; the venue takes the
first request and ignores the other. Only fields that the venue returns unchanged are compared.
"""

from oms.client import requests
from oms.client.orders import Order
from oms.client.terms import SIDE_OF_CODE, Terms
from oms.messages.enums import Policy
from oms.wire import ouch_messages as m
from oms.wire.appendage import Tag, parse_appendage


def is_answer(message: m.Accepted | m.Replaced | m.Rejected, order: Order) -> bool:
    if isinstance(message, m.Rejected):
        return order.original is not None or _as_text(message.cl_ord_id) == order.cl_ord_id.rstrip()
    is_same_time = message.time_in_force == requests.time_in_force_code(order)
    if not (is_same_time or order._unchanged & Policy.SAME_LIFETIME):
        return False
    if _as_text(message.cl_ord_id) != order.cl_ord_id.rstrip():
        return False
    if isinstance(message, m.Replaced):
        return any(_answers_replace(message, one) for one in (order, *order._fallbacks))
    return (
        order.original is None
        and _as_text(message.symbol) == order.symbol.rstrip()
        and SIDE_OF_CODE.get(message.side) is order.side
        and message.qty == order.order_qty
        and (message.price == order.price or _moves_price(order.terms, order.price))
        and _firm_of(message.appendage) == order.firm.rstrip()
    )


def _answers_replace(message: m.Replaced, order: Order) -> bool:
    """Symbol and side are not compared: they may be unknown."""
    original = order.original
    if original is None or original.urn != message.orig_user_ref_num:
        return False
    # If the original's past was not read, its terms and executions are unknown.
    is_same_price = message.price == order.price or (
        original.order_id == 0
        or _moves_price(order.terms, order.price)
        or _moves_price(original.terms, original.price)
        or bool(original.terms.stop_price)  # It may have no limit, and a new protection price.
    )
    is_same_price = is_same_price or bool(order._unchanged & Policy.SAME_PRICE)
    fits = message.qty <= order.order_qty or bool(order._unchanged & Policy.SAME_QUANTITY)
    return is_same_price and fits


def _moves_price(terms: Terms, price: int) -> bool:
    """Whether the venue returns another price than the one sent: the order's worst one."""
    return bool(terms.peg or terms.is_trailing or (terms.stop_price and price == m.PRICE_MARKET))


def _firm_of(appendage: bytes) -> str:
    if not appendage:
        return ""
    firm = dict(parse_appendage(appendage)).get(Tag.FIRM, b"")
    return _as_text(firm) if isinstance(firm, bytes) else ""


def _as_text(field: bytes) -> str:
    return field.decode("ascii", "replace").replace("\0", " ").rstrip() if field else ""
