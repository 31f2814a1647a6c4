"""Finds the events that a COPIES event stands for, in sessions that read copies of others' reports.

Called by `pieces.py` for replays and by `outbound.py` for new events. Pure. One COPIES event stands
for several events of a log entry. Each of them becomes a record of the reader's stream by getting a
number there; nothing else changes, so its report is the owner's (oms/reference/copies.py).
"""

from typing import Final, NamedTuple

from oms.bounds import EVENT_BYTES
from oms.gateways.fix.order_sums import led_by_sums
from oms.messages.enums import EventKind
from oms.messages.event_records import lead_of, pick, pick_within, place_of

_COPIES: Final = pick("event_seq", "out_seq", "account_id", "price", "qty", "is_complete")
_CONCERNS: Final = pick("kind", "topic_seq", "account_id")
_EVENT_SEQ: Final = pick("event_seq")
_OUT_SEQ_AT: Final = place_of("out_seq")
_OUT_SEQ: Final = pick_within("out_seq", "out_seq")
_SUMS_OF: Final = pick("account_id", "of_topic_seq")
_IS_COMPLETE_AT: Final = place_of("is_complete")
_TRADES: Final = frozenset((int(EventKind.ORDER_EXECUTED), int(EventKind.TRADE_BUSTED)))
_IS_SUMS: Final = int(EventKind.ORDER_SUMS)
_IS_COPIES: Final = int(EventKind.COPIES)


class Copies(NamedTuple):
    """A COPIES event. Shape: event_seq, last number, account, the entry's first event, count."""

    event_seq: int
    last_out_seq: int
    account_id: int
    first_seq: int
    many: int
    is_complete: int  # The reader had the setting COMPLETE_REPORTS.


def read_copies(data: bytes, offset: int) -> Copies | None:
    """The COPIES event at `offset`; None if it is another event."""
    return Copies._make(_COPIES.unpack_from(data, offset)) if data[offset] == _IS_COPIES else None


class Originals:
    """Finds copied events. The last entry's events stay sorted by account for the next copies."""

    def __init__(self) -> None:
        self._events = b""
        self._start = -1
        self._places: dict[int, list[int]] = {}
        self._sums: dict[tuple[int, ...], bytes] = {}  # The keys are account ID and topic_seq.

    def of(self, copies: Copies, events: bytes) -> bytes:
        """The copied events, each after its leading records; empty if `events` lack some."""
        begin_seq = _EVENT_SEQ.unpack_from(events)[0] if events else copies.event_seq + 1
        start = (copies.first_seq - begin_seq) * EVENT_BYTES
        if start < 0 or (copies.event_seq - begin_seq) * EVENT_BYTES > len(events):
            return b""
        if events is not self._events or start != self._start:
            self._sort_by_account(events, start)
        out = bytearray()
        number = copies.last_out_seq - copies.many  # It is negative if only the end was carried.
        for offset in self._places[copies.account_id]:
            number += 1
            kind, topic_seq, account_id = _CONCERNS.unpack_from(events, offset)
            led = events[offset - lead_of(events, offset) * EVENT_BYTES : offset + EVENT_BYTES]
            sums = self._sums.get((account_id, topic_seq))
            out += led_by_sums(led, sums) if sums else led
            if kind in _TRADES:  # The reader's setting applies, and not the owner's.
                out[_IS_COMPLETE_AT - EVENT_BYTES] = copies.is_complete
            _OUT_SEQ.pack_into(out, len(out) - EVENT_BYTES + _OUT_SEQ_AT, max(number, 0))
        return bytes(out)

    def _sort_by_account(self, events: bytes, start: int) -> None:
        self._events, self._start, self._places, self._sums = events, start, {}, {}
        for offset in range(start, len(events), EVENT_BYTES):
            kind, topic_seq, account_id = _CONCERNS.unpack_from(events, offset)
            if kind == _IS_COPIES:
                return
            if kind == _IS_SUMS:
                record = events[offset : offset + EVENT_BYTES]
                self._sums[_SUMS_OF.unpack(record)] = record
            elif topic_seq and kind < EventKind.TRADE:
                self._places.setdefault(account_id, []).append(offset)


class Entry:
    """Collects the events of an entry, for the COPIES events at its end."""

    def __init__(self, copies: Copies) -> None:
        self.wanted_seq = copies.first_seq  # `add` takes events from this one on, or from before it
        self.events = b""
        self._end_seq = copies.event_seq

    @property
    def is_done(self) -> bool:
        return self.wanted_seq >= self._end_seq

    def add(self, events: bytes) -> None:
        (begin_seq,) = _EVENT_SEQ.unpack_from(events)
        self.events += events[(self.wanted_seq - begin_seq) * EVENT_BYTES :]
        self.wanted_seq = begin_seq + len(events) // EVENT_BYTES
