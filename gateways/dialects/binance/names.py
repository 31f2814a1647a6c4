"""Converts between Binance's client order IDs and those that the venue stores.

Binance's dialect calls this module, which is pure. Binance does not allow a tilde in an ID, so two
kinds of suffix can follow one:

* The venue accepts an ID only once a day, but Binance frees it when its order ends. An ID that is
  used again gets a tag, as in `grid-1~r=03fa9`.
* The venue has no client ID for a link. A list is called like its first order, unless both have an
  ID. The list's ID is then appended to the IDs of the last orders, as much as fits into each.
"""

import re
from collections.abc import Sequence
from typing import Final
from zlib import crc32

from oms.gateways.api.handlers.idempotency import generated_id
from oms.gateways.api.schema import contract as c
from oms.gateways.api.schema.problems import wrong_field
from oms.messages.client_order_ids import LIST_MARK, REUSE_MARK

_TAG: Final = re.compile(REUSE_MARK + "[0-9a-f]{5}$")
_TAGS: Final = 16**5
_VALID: Final = re.compile(r"[A-Za-z0-9._:/-]{1,36}")
_LENGTH_MAX: Final = 64  # This is the limit of `fields.ClientOrderId`.


def check(parameter: str, name: str) -> None:
    """Check a new ID of an order, a list or a cancel request. Raises: Refusal."""
    if not _VALID.fullmatch(name):
        raise wrong_field(parameter, "must be 1 to 36 letters, digits or characters of ._:/-")


def tagged(name: str, seed: bytes) -> str:
    """Another ID at the venue for the same ID at Binance. Equal seeds give equal results."""
    return f"{name}{REUSE_MARK}{crc32(seed) % _TAGS:05x}"


def untagged(name: str) -> str:
    """The reverse of `tagged`."""
    return _TAG.sub("", name)


def stored_names(list_name: str, own_names: Sequence[str]) -> list[str]:
    """Append a list's ID to those of its orders. An empty text is no ID. Raises: Refusal."""
    names = list(own_names)
    rest = "" if list_name == untagged(names[0]) else list_name
    for place in reversed(range(len(names))):
        own = names[place] or generated_id(f"{place} {own_names[0]}".encode())
        room = _LENGTH_MAX - len(own) - len(LIST_MARK)
        if rest and room > 0:
            names[place], rest = own + LIST_MARK + rest[-room:], rest[:-room]
    if rest:
        raise wrong_field("listClientOrderId", "is too long for the IDs of these orders")
    return names


def shown(stored_name: str | None) -> str:
    """An ID as the client sent it."""
    return untagged((stored_name or "").partition(LIST_MARK)[0])


def own_name(order: c.Order) -> str:
    """An order's client order ID as the client sent it."""
    return shown(order.client_order_id)


def list_name(orders: Sequence[c.Order]) -> str:
    """The ID of the list with these orders."""
    pieces = ((one.client_order_id or "").partition(LIST_MARK)[2] for one in orders)
    return "".join(pieces) or own_name(orders[0])
