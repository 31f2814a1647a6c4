"""Skips the events that an HTTP or gRPC gateway does not subscribe to, but records prices."""

from collections import deque
from collections.abc import Callable

from oms.messages.order import OrderState

def next_followed[Topic, Handler, Other](
    data: bytes,
    offset: int,
    accounts: dict[int, Topic],
    instruments: dict[int, Topic],
    handlers: dict[int, Handler],
    tops: dict[int, tuple[int, int]],
    last_prices: dict[int, int],
    queues: dict[int, deque[bytes | Other]],
    /,
) -> int:
    """Return the offset of the next event that needs attention, or -1 if there is none.

    An event needs attention if it belongs to one of `accounts` or `instruments`, if it has no topic
    and its kind has a handler, or if it is a bust or a phase change. `tops` and `last_prices` are
    updated up to and including that event. An event of an account in `queues` is instead appended
    to that account's queue, with its leading records.
    """

def skip_known_statuses(
    data: bytes, offset: int, find_order: Callable[[int], OrderState | None] | None, /
) -> int:
    """Return the offset of the first ORDER_STATUS that needs attention, from the one at `offset`.

    A status is skipped if the next event is a further status of the same listing, and if
    `find_order` is None or finds an order whose attributes are already known.
    """
