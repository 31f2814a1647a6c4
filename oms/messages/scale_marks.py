"""Defines the units of an order that finished before its instrument's decimal places changed.

From rule version 12 on, the engine marks such an order with its quantity scale plus 1. Its amounts
are not converted, because they need not fit the new units. ORDER_STATUS has the mark in `match_id`,
and the first order of a duplicate has it in its description. All other orders have the mark 0.
"""

from typing import Final

from oms.messages.enums import EventKind
from oms.messages.event_records import pick
from oms.messages.words import MONEY_DIGITS

_MARK: Final = pick("match_id")


def marked_scales(mark: int) -> tuple[int, int] | None:
    """Return the scales of price and quantity, or None if the instrument's own scales apply."""
    return (MONEY_DIGITS - (mark - 1), mark - 1) if mark else None


def marked_scales_at(data: bytes, offset: int) -> tuple[int, int] | None:
    """Return `marked_scales` for the order of the event at `offset`."""
    if data[offset] != EventKind.ORDER_STATUS:
        return None
    return marked_scales(_MARK.unpack_from(data, offset)[0])
