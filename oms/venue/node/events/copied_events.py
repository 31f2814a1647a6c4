"""Replaces the COPIES events in a drop copy's replay with the events that they stand for.

`queries.py` calls this pure module. A gateway that did the same would have to fetch the events of
all accounts. A gateway still does this work for messages that were carried over a sequence reset,
and for very large log entries.
"""

from collections.abc import Callable
from typing import Final

from oms.bounds import EVENT_BYTES, REPLAY_BYTES_MAX
from oms.messages.enums import EventKind
from oms.messages.event_records import pick
from oms.wire.fix_reports import originals

# These limits keep a response below about a millisecond of the node's time.
COPIES_MAX: Final = 128
READ_RECORDS_MAX: Final = REPLAY_BYTES_MAX // EVENT_BYTES // 2
_OWN_AND_FIRST_SEQ: Final = pick("event_seq", "price")


def with_copied_events(records: bytes, read: Callable[[int, int], bytes]) -> tuple[bytes, bool]:
    """Return `records` with each COPIES event replaced by the drop copy events it stands for.

    The result may be cut short, but has at least one numbered event. The second value is whether it
    covers all of `records`. `read(first_seq, count)` returns records of the event log.
    """
    kinds, result = records[::EVENT_BYTES], bytearray()
    start, allowance = 0, READ_RECORDS_MAX
    for _ in range(COPIES_MAX):
        place = kinds.find(EventKind.COPIES, start // EVENT_BYTES)
        offset = len(records) if place < 0 else place * EVENT_BYTES
        if len(result) + offset - start > REPLAY_BYTES_MAX:
            break
        result += records[start:offset]
        if place < 0:
            return bytes(result), True
        own_seq, first_seq = _OWN_AND_FIRST_SEQ.unpack_from(records, offset)
        allowance -= own_seq - first_seq
        if allowance < 0:
            break
        events = originals(records, offset, read(first_seq, own_seq - first_seq))
        if not events or len(result) + len(events) > REPLAY_BYTES_MAX:
            break
        result += events
        start = offset + EVENT_BYTES
    return (bytes(result), False) if result else (records, True)
