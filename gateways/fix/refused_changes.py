"""Finds the state of the order that a refused replace or cancel was about.

Called by `pieces.py`, which searches, and by `outbound.py`. Pure. If a client repeats such a
request or asks about it, the log answers that it was refused. But the report needs the order, which
is live or has ended; its state is in the last event about it. Bounds: EVENTS_MAX events before the
answer are searched, the newest first; an order without any among them is reported as not found.
"""

from typing import Final

from oms.bounds import EVENT_BYTES
from oms.gateways.fix.objections import has_note
from oms.gateways.fix.order_terms import copy_terms
from oms.messages.enums import EventFlag, EventKind, NameRole, OrdStatus
from oms.messages.event_records import echo_of, lead_of, pick, place_of

EVENTS_MAX: Final = 1 << 18
_ECHOES: Final = frozenset((int(NameRole.ECHO), int(NameRole.ECHO_MORE)))
_FIRST_LOOK: Final = 1 << 12  # events: mostly the refusal was a moment ago
_FURTHER: Final = 8  # times as many events each time
_ORDER: Final = pick("event_seq", "order_id")
_ROLE_AT, _STATUS_AT = place_of("role"), place_of("ord_status")
_LEAD_COUNT_AT, _FLAGS_AT = place_of("lead_count"), place_of("flags")
_LEAD_BYTES_MAX: Final = 5 * EVENT_BYTES
_ORDER_NAME, _ORDER_STATUS = int(EventKind.ORDER_NAME), int(EventKind.ORDER_STATUS)
_CANCEL_REJECTED: Final = int(EventKind.CANCEL_REJECTED)
_OF_ORDERS: Final = frozenset({
    *range(EventKind.ORDER_ACCEPTED, EventKind.CANCEL_REJECTED + 1),
    EventKind.ORDER_RESTATED, EventKind.TRADE_BUSTED,
})  # fmt: skip
# The second name of these events, if they have two, is the order's present client order id.
_ANSWERS: Final = frozenset((int(EventKind.ORDER_CANCELED), _CANCEL_REJECTED))


def is_about_refused_change(data: bytes, offset: int) -> bool:
    """Whether the event is an answer about a refused replace or cancel of an order."""
    if data[offset] != _ORDER_STATUS or not _ORDER.unpack_from(data, offset)[1]:
        return False
    first = offset - lead_of(data, offset) * EVENT_BYTES
    return first < offset and data[first + _STATUS_AT] == OrdStatus.REJECTED


class LastEventSearch:
    """Searches backwards from the answer for the last event of its order."""

    def __init__(self, data: bytes, offset: int, first_seq: int) -> None:
        """`first_seq`: the first event that can be fetched."""
        self._first_seq = first_seq
        self._answer_seq, self._order_id = _ORDER.unpack_from(data, offset)
        self._end_seq = self._answer_seq
        self._look = _FIRST_LOOK
        self.wanted_seq = self._begin_seq = max(self._end_seq - self._look, first_seq)
        self._before = b""  # the last records before the next events, which they may lead
        self._name = b""  # the order's id and sums after the last event that was found
        self._newer_name = b""  # likewise, found in newer events
        self._texts = b""  # the order's parties and terms, which refusals do not repeat
        self._is_found = False
        self.is_done = False

    def add(self, events: bytes) -> None:
        data = self._before + events
        for offset in range(len(self._before), len(data), EVENT_BYTES):
            event_seq, order_id = _ORDER.unpack_from(data, offset)
            self.wanted_seq = event_seq + 1
            if event_seq >= self._end_seq:
                break
            lead = lead_of(data, offset) * EVENT_BYTES
            if order_id == self._order_id and data[offset] in _OF_ORDERS and lead <= offset:
                self._take_event(data, offset, lead)
        self._before = data[-_LEAD_BYTES_MAX:]
        if self.wanted_seq >= self._end_seq:
            self._look_further_back()

    def _look_further_back(self) -> None:
        is_all = self._begin_seq <= max(self._first_seq, self._answer_seq - EVENTS_MAX)
        if self._is_found or is_all:
            self.is_done = True
            return
        self._newer_name, self._name = self._newer_name or self._name, b""
        self._end_seq, self._before = self._begin_seq, b""
        self._look *= _FURTHER
        self.wanted_seq = self._begin_seq = max(self._end_seq - self._look, self._first_seq)

    def is_of(self, data: bytes, offset: int) -> bool:
        return bool(_ORDER.unpack_from(data, offset)[0] == self._answer_seq)

    def with_order_state(self, records: bytes) -> bytes:
        """The answer, led by its own name, the order's present one, and the one in the question."""
        name = self._newer_name or self._name
        if not name:
            return records
        leads = [records[at : at + EVENT_BYTES] for at in range(0, len(records), EVENT_BYTES)][:-1]
        asked = [lead for lead in leads if lead[_ROLE_AT] not in _ECHOES][-1]
        asked = asked[:_ROLE_AT] + bytes((NameRole.ASKED,)) + asked[_ROLE_AT + 1 :]
        texts = self._texts
        if has_note(echo_of(records, len(records) - EVENT_BYTES)):  # It names the rejected field.
            echoes = [
                lead for lead in leads if lead[0] == _ORDER_NAME and lead[_ROLE_AT] in _ECHOES
            ]
            texts = b"".join(echoes) + texts[-EVENT_BYTES:]
        added, event = name + asked + texts, bytearray(records[-EVENT_BYTES:])
        event[_LEAD_COUNT_AT] = 1 + len(added) // EVENT_BYTES
        event[_FLAGS_AT] |= EventFlag.HAS_TERMS
        return records[:EVENT_BYTES] + added + bytes(event)

    def _take_event(self, data: bytes, offset: int, lead: int) -> None:
        leads = [data[at : at + EVENT_BYTES] for at in range(offset - lead, offset, EVENT_BYTES)]
        names = {name[_ROLE_AT]: name for name in leads if name[0] == _ORDER_NAME}
        in_force = names.get(NameRole.OWN, b"")
        if data[offset] in _ANSWERS:
            in_force = names.get(NameRole.MEANT, in_force)
        if not in_force:
            return  # the order has no client order id
        self._name = in_force[:_ROLE_AT] + bytes((NameRole.MEANT,)) + in_force[_ROLE_AT + 1 :]
        if data[offset] != _CANCEL_REJECTED:
            self._is_found = True
            self._texts = b"".join(name for role, name in names.items() if role in _ECHOES)
            self._texts += copy_terms(data, offset)
