"""Defines the units of an order that finished before its instrument's decimal places changed.

From rule version 12 on, the engine gives such an order a *scale mark*, which is its quantity scale
plus 1. The order's amounts are not converted, because they need not fit the new units. ORDER_STATUS
has the mark in `match_id`, and a FIRST_ORDER record has it in its description. All other orders
have the mark 0.
"""

from typing import Final

from oms.messages.enums import EventKind
from oms.messages.event_records import pick
from oms.messages.words import MONEY_DIGITS

_MARK: Final = pick("match_id")


def marked_scales(mark: int) -> tuple[int, int] | None:
    """Return the decimal places of price and quantity that an order's scale mark encodes.

    The result is None for the mark 0, which means that the instrument's present scales apply.
    """
    return (MONEY_DIGITS - (mark - 1), mark - 1) if mark else None


def marked_scales_at(data: bytes, offset: int) -> tuple[int, int] | None:
    """Return the decimal places of price and quantity of the ORDER_STATUS event at `offset`.

    The result is None for any other event, or if the instrument's present scales apply.
    """
    if data[offset] != EventKind.ORDER_STATUS:
        return None
    return marked_scales(_MARK.unpack_from(data, offset)[0])
