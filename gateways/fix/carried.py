"""Prepares the messages that a FIX session has carried over a reset of its sequence numbers.

`pieces.py` passes in a replay that begins with the CARRIED event, and `outbound.py` reads the
result. The module is pure. Each record's `topic_seq`, which no FIX message uses, is overwritten
with its `Treatment` and its trading date. Both depend only on the log, so a resend equals the first
transmission.
"""

from enum import IntEnum, unique
from typing import Final

from oms.bounds import EVENT_BYTES
from oms.gateways.fix.reports import Message, Reporter
from oms.messages.delivery import NEWS, Marks
from oms.messages.enums import EventKind
from oms.messages.event_records import pick, pick_within, place_of

_NUMBERS: Final = pick("out_seq", "topic_seq")
_TREATMENT: Final = pick_within("topic_seq", "topic_seq")
_TREATMENT_AT: Final = place_of("topic_seq")
_MSG_TYPE_AT: Final = place_of("msg_type")
_STALE_KINDS: Final = frozenset(
    (EventKind.ORDER_STATUS, EventKind.SESSION_LOGGED_IN, EventKind.LOGON_REJECTED)
)


@unique
class Treatment(IntEnum):
    """How a message from before a reset of the sequence numbers is sent afterward.

    The value is stored in the record's `topic_seq`. It is above every real `topic_seq`, and leaves
    the low 32 bits for the trading date.
    """

    NEW = 1 << 63  # The message was never sent.
    # The message may have reached the client, so it is sent with PossResend (97).
    REPEATED = (1 << 63) + (1 << 32)
    # The client has confirmed the message, so a gap fill replaces it.
    SKIPPED = (1 << 63) + (2 << 32)


_FIRST_TREATMENT: Final = int(Treatment.NEW)


def without_stale_messages(records: bytes) -> bytes:
    """Return the records with session messages and status responses turned into placeholders.

    Those messages only mattered before the reset of the sequence numbers. News is kept.
    """
    out = bytearray(records)
    for at in range(0, len(out), EVENT_BYTES):
        is_session_message = out[at] == EventKind.SESSION_MESSAGE and out[at + _MSG_TYPE_AT] != NEWS
        if is_session_message or out[at] in _STALE_KINDS:
            out[at] = EventKind.CARRIED
    return bytes(out)


def with_treatments(records: bytes, marks: Marks, trading_date: int) -> bytes:
    out = bytearray(records)
    for at in range(0, len(out), EVENT_BYTES):
        if number := _NUMBERS.unpack_from(out, at)[0]:
            treatment = Treatment.NEW
            if marks.was_sent(number):
                treatment = Treatment.REPEATED if number > marks.confirmed else Treatment.SKIPPED
            _TREATMENT.pack_into(out, at + _TREATMENT_AT, treatment + trading_date)
    return bytes(out)


def is_carried(data: bytes, offset: int) -> bool:
    return bool(_NUMBERS.unpack_from(data, offset)[1] >= _FIRST_TREATMENT)


def message_of(reporter: Reporter, data: bytes, offset: int) -> Message | None:
    """Return the FIX message for the event at `offset`, or None if a gap fill replaces it.

    The event need not have been carried over a reset of the sequence numbers.
    """
    word = _NUMBERS.unpack_from(data, offset)[1]
    trading_date = word & 0xFFFF_FFFF
    treatment = word - trading_date
    message = None if treatment == Treatment.SKIPPED else reporter.report(data, offset)
    if message is None or treatment < _FIRST_TREATMENT:
        return message
    msg_type, fields = message
    if msg_type == b"8" and trading_date:
        fields = [*fields, (b"75", b"%d" % trading_date)]
    if treatment == Treatment.REPEATED:
        fields = [(b"97", b"Y"), *fields]
    return msg_type, fields
