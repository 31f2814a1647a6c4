"""Keeps a replace from asking for another order type, which OUCH cannot change. Pure.

Called by `drafts.py` and `requests.py` before a replace is sent. The venue would ignore the price
of such a replace, or reject it.
"""

from oms.client.orders import Order
from oms.wire import ouch_messages as m
from oms.wire.appendage import Option, Tag


def check_type(replacement: Order, original: Order) -> None:
    """Raises: ValueError if the replacement is known to have another type than the original."""
    is_market, name = replacement.price == m.PRICE_MARKET, f"order {original.urn}"
    remedy = "to change its type, cancel it and enter a new order"
    if is_waiting_stop(original):
        if original._has_stop_limit and is_market:
            raise ValueError(f"{name} is a stop-limit order, so it needs a limit price; {remedy}")
        if original._has_stop_limit is False and _has_new_limit(replacement, original):
            raise ValueError(f"{name} is a stop market order, so its price must be None; {remedy}")


def stop_options(replacement: Order, original: Order) -> list[Option]:
    """The optional fields that the replace of a stop order needs besides those of its terms."""
    if not is_waiting_stop(original):
        return []
    is_market, terms = price_to_send(replacement, original) == m.PRICE_MARKET, replacement.terms
    has_stop, options = terms.stop_price or terms.is_trailing, []
    if is_market and not has_stop:
        options.append(Option(Tag.STOP_PRICE, 0))  # The order keeps its stop price.
    # KeepStop also protects the order at a gateway that skips KeepOrder, but it states the type.
    is_known = original._has_stop_limit is not None
    if (is_market or has_stop) if is_known else replacement.price != original.price:
        options.append(Option(Tag.KEEP_STOP, ord("Y")))
    return options


def price_to_send(replacement: Order, original: Order) -> int:
    """The move of a stop market order has the market price, which KeepStop requires."""
    terms = replacement.terms
    is_moved = is_waiting_stop(original) and (terms.stop_price or terms.is_trailing)
    return m.PRICE_MARKET if is_moved and original._has_stop_limit is False else replacement.price


def is_waiting_stop(order: Order) -> bool:
    is_stop = order.terms.stop_price or order.terms.is_trailing or order._has_stop_limit is not None
    return bool(is_stop) and not order.is_triggered


def _has_new_limit(replacement: Order, original: Order) -> bool:
    """The `price` of a stop market order is its protection price, which a program may repeat."""
    return replacement.price not in (m.PRICE_MARKET, original.price)
