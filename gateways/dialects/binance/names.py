"""Stores a `listClientOrderId` in the client order IDs of the list's orders.

Binance's dialect calls this module, which is pure. The venue has no client ID for a link, and a
gateway has no state of its own. A list is therefore called like its first order, unless both have
an ID. The list's ID is then appended to the IDs of the last orders, as much as fits into each.
"""

from collections.abc import Sequence
from typing import Final

from oms.gateways.api import contract as c
from oms.gateways.api.calls import convert
from oms.gateways.api.problems import Refusal, wrong_field

MARK: Final = "~list~"  # Binance does not allow a tilde in IDs.
_LENGTH_MAX: Final = 64  # This is the limit of `fields.ClientOrderId`.


def check(parameter: str, name: str) -> None:
    """Check the ID of a list or of one of its orders. Raises: Refusal."""
    try:
        convert({"client_order_id": name}, c.OrderChange)
    except Refusal as refusal:
        raise wrong_field(parameter, refusal.errors[0].detail) from None
    if "~" in name:
        raise wrong_field(parameter, "must not contain a tilde")


def stored_names(list_name: str, own_names: Sequence[str]) -> list[str]:
    """The orders' IDs at the venue. An empty text stands for no ID. Raises: Refusal."""
    first = own_names[0] or list_name
    if list_name in {"", first}:
        return [first, *own_names[1:]]
    names, rest = list(own_names), list_name
    for place in reversed(range(len(names))):
        own = names[place] or f"{first}~{place + 1}"
        room = _LENGTH_MAX - len(own) - len(MARK)
        if rest and room > 0:
            names[place], rest = own + MARK + rest[-room:], rest[:-room]
    if rest:
        detail = "is too long for the IDs of these orders; use IDs of at most 36 characters"
        raise wrong_field("listClientOrderId", detail)
    return names


def own_name(order: c.Order) -> str:
    """The client order ID as the client sent it."""
    name = order.client_order_id or ""
    return name.partition(MARK)[0] if order.link_role else name


def list_name(orders: Sequence[c.Order]) -> str:
    """The ID of the list with these orders."""
    pieces = ((one.client_order_id or "").partition(MARK)[2] for one in orders)
    return "".join(pieces) or own_name(orders[0])
