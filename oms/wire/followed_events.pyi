"""Skips the events that an HTTP or gRPC gateway does not follow, and keeps their prices."""

from collections.abc import Callable
from typing import TypeVar

from oms.messages.order import OrderState

_Topic = TypeVar("_Topic")
_Handler = TypeVar("_Handler")

def next_followed(
    data: bytes,
    offset: int,
    accounts: dict[int, _Topic],
    instruments: dict[int, _Topic],
    handlers: dict[int, _Handler],
    tops: dict[int, tuple[int, int]],
    last_prices: dict[int, int],
    /,
) -> int:
    """Return the offset of the next event that needs attention, or -1 if there is none.

    These are the events of the given topics, those without a topic whose kind has a handler, busts
    and phase changes. `tops` and `last_prices` are updated up to and including that event.
    """

def skip_known_statuses(
    data: bytes, offset: int, find_order: Callable[[int], OrderState | None] | None, /
) -> int:
    """Return the offset of the first ORDER_STATUS that needs attention, from the one at `offset`.

    A status is skipped if the next event continues its list, and `find_order` is None or finds the
    order with its terms.
    """
