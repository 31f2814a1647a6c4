"""Finds the time at which an account's balances last changed, for Binance's dialect. Pure.

An order's event has the exact time. A deposit, a withdrawal or a transfer has no event on the
account's topic, so it gets the time at which this gateway first reads the new balances.
"""

from collections import deque
from typing import Final, NamedTuple

from oms.messages.enums import EventKind
from oms.messages.event_records import Event

_EVENTS_MAX: Final = 1_024  # A node's answer is rarely older than so many events of the account.
_WITHOUT_EFFECT: Final = frozenset((EventKind.ORDER_REJECTED, EventKind.CANCEL_REJECTED))


class _Reading(NamedTuple):
    seq: int
    balances: object
    changed_ns: int


class BalanceChanges:
    """The changes of one account."""

    def __init__(self) -> None:
        self._events: deque[tuple[int, int]] = deque(maxlen=_EVENTS_MAX)  # Numbers and times.
        self._last: _Reading | None = None

    def note(self, event: Event) -> None:
        """Record the account's next event."""
        if event.kind not in _WITHOUT_EFFECT:
            self._events.append((event.event_seq, event.timestamp_ns))

    def changed_ns(self, balances: object, seq: int, now_ns: int) -> int:
        """The time of the last change in the balances that a node had after the event `seq`."""
        included = (one for one in reversed(self._events) if one[0] <= seq)
        event_seq, event_ns = next(included, (0, 0))
        last = self._last
        if last is None or seq < last.seq:
            changed_ns = event_ns or now_ns
        elif event_seq > last.seq:
            changed_ns = max(event_ns, last.changed_ns)
        else:
            changed_ns = last.changed_ns if balances == last.balances else now_ns
        if last is None or seq >= last.seq:
            self._last = _Reading(seq, balances, changed_ns)
        return changed_ns
