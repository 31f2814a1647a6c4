"""Finds how many reports belong to an answer: FIX needs the total first, the log has it at the end.

Called by `pieces.py`, which searches for the end of the answer, and by `reports.py`, which writes
the total. Pure. The total is put into the answer's record in place of `fee` and `public_id`.
"""

import struct
from typing import Final, NamedTuple

from oms.bounds import EVENT_BYTES
from oms.gateways.fix.translate import QUESTION_MARK
from oms.messages.enums import EventKind, StatusFlag
from oms.messages.event_records import lead_of, pick, place_of

_COMMAND: Final = pick("session_id", "event_seq", "client_seq", "conn_epoch")
_HOW_MANY: Final = pick("flags", "qty")
_ORDER_ID: Final = pick("order_id")
_ID_AT: Final = place_of("client_order_id")
_MASS_CANCEL_ACCEPTED: Final = int(EventKind.MASS_CANCEL_ACCEPTED)
_ORDER_STATUS: Final = int(EventKind.ORDER_STATUS)
_ANSWERS: Final = frozenset((int(EventKind.MASS_CANCEL_DONE), _ORDER_STATUS))
_TOTAL_AT: Final = place_of("fee")
_TOTAL: Final = struct.Struct("<QQ")  # how many, and whether this is the last of them


class Total(NamedTuple):
    """Shape: the number of reports, and the event_seq of the last one, if they are answers."""

    reports: int
    last_seq: int


class Command(NamedTuple):
    """The command that an event answers. Shape: scalars."""

    session_id: int
    conn_epoch: int
    client_seq: int


def needs_total(data: bytes, offset: int) -> bool:
    """Whether the event's report contains how many others belong to the answer."""
    kind = data[offset]
    if kind != _ORDER_STATUS:
        return kind == _MASS_CANCEL_ACCEPTED
    return is_of_list(data, offset) and _ORDER_ID.unpack_from(data, offset)[0] > 0


def is_of_list(data: bytes, offset: int) -> bool:
    """Whether the event is a row, the end or the rejection of a list of open orders."""
    if data[offset] != _ORDER_STATUS:
        return False
    first_id = offset - lead_of(data, offset) * EVENT_BYTES + _ID_AT
    return data[first_id : first_id + 1] == QUESTION_MARK


def command_of(data: bytes, offset: int) -> Command:
    session_id, _, client_seq, conn_epoch = _COMMAND.unpack_from(data, offset)
    return Command(session_id, conn_epoch, client_seq)


class TotalSearch:
    """Searches for the end of an answer, from one of its events on."""

    def __init__(self, data: bytes, offset: int) -> None:
        self.command = command_of(data, offset)
        self.wanted_seq = self._last_seq = _COMMAND.unpack_from(data, offset)[1]
        self.total: Total | None = None

    @property
    def is_done(self) -> bool:
        return self.total is not None

    def add(self, events: bytes) -> None:
        for place, kind in enumerate(events[::EVENT_BYTES]):
            if kind not in _ANSWERS:
                continue
            offset = place * EVENT_BYTES
            if command_of(events, offset) != self.command:
                continue
            flags, count = _HOW_MANY.unpack_from(events, offset)
            if kind == EventKind.MASS_CANCEL_DONE or flags & StatusFlag.LAST:
                self.total = Total(count, self._last_seq)
                return
            self._last_seq = _COMMAND.unpack_from(events, offset)[1]
        self.wanted_seq = _COMMAND.unpack_from(events, len(events) - EVENT_BYTES)[1] + 1


def with_total(records: bytes, total: Total) -> bytes:
    out = bytearray(records)
    at = len(out) - EVENT_BYTES
    is_last = _COMMAND.unpack_from(out, at)[1] == total.last_seq
    _TOTAL.pack_into(out, at + _TOTAL_AT, total.reports, is_last)
    return bytes(out)


def read_total(data: bytes, offset: int) -> tuple[int, bool]:
    """The number of reports, and whether this is the last one."""
    count, is_last = _TOTAL.unpack_from(data, offset + _TOTAL_AT)
    return count, bool(is_last)
