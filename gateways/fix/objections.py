"""The reason why the gateway rejects a request, and the note by which the rejection names a field.

Called by `translate.py`, which writes the note, and by the writers of reports. Pure. The note is
part of the command's echo text, so the log has it, and every gateway resends the same Text (58).
Notes exist from rule version 9 on, because the texts of earlier versions are frozen.
"""

from collections.abc import Callable
from typing import Final, NamedTuple

from oms.gateways.fix.causes import CAUSE_MARK, sentence_of
from oms.gateways.fix.parties import list_id_in, with_list_id
from oms.messages.reasons import RejectReason, earlier
from oms.messages.signed import ECHO_BYTES_MAX
from oms.wire.fix import SOH

Label = Callable[[bytes], str]  # It returns the name and tag of a field, such as "Symbol (55)".

_NOTE: Final = b"58="
_VALUE_CHARACTERS_MAX: Final = 40


class Objection(NamedTuple):
    """A reject reason with the field that causes it. Without a tag, the reason's text suffices."""

    reason: RejectReason
    tag: bytes = b""
    value: bytes = b""
    accepted: tuple[bytes, ...] = ()
    conflicts_with: bytes = b""
    cause: bytes = b""  # It comes from `Cause.of`, and is more exact than the reason's text.

    def text(self, label: Label) -> str:
        """A sentence with the field's name, tag and value."""
        text = f"{label(self.tag)} is {_printable(self.value)}"
        if self.conflicts_with:
            return f"{text}, which conflicts with {label(self.conflicts_with)}"
        if self.accepted:
            return f"{text}, but must be {b' or '.join(self.accepted).decode()}"
        return text


def with_note(echo: bytes, objection: Objection, label: Label) -> bytes:
    """Append the note to an echo text. If both do not fit, only the text's ListID is kept."""
    note = _beginning(objection.reason) + objection.text(label).encode()
    if len(echo) + len(SOH) + len(note) > ECHO_BYTES_MAX:
        list_id = list_id_in(echo)
        echo = with_list_id(list_id) if list_id else b""
    return (echo + SOH + note if echo else note)[:ECHO_BYTES_MAX]


def with_cause(echo: bytes, objection: Objection) -> bytes:
    """Append the cause as a note, unless that would displace a field that the report repeats."""
    return with_sentence(echo, objection.reason, objection.cause)


def with_sentence(echo: bytes, reason: RejectReason, sentence: bytes) -> bytes:
    """Append a note that is shown if the engine rejects the request for this reason, if it fits."""
    note = _beginning(reason) + sentence
    longer = echo + SOH + note if echo else note
    return longer if len(longer) <= ECHO_BYTES_MAX else echo


def has_cause(echo: bytes) -> bool:
    return any(part.startswith(_NOTE) and CAUSE_MARK in part for part in echo.split(SOH))


def has_note(echo: bytes) -> bool:
    return SOH + _NOTE in SOH + echo


def noted_text(echo: bytes, reason: int) -> bytes:
    """Text (58) from the note, or b"" if there is none or the engine has found another reason."""
    beginning = _beginning(reason)
    for part in echo.split(SOH):
        if part.startswith(beginning):
            note = part.removeprefix(beginning)
            text = sentence_of(note).encode() if note.startswith(CAUSE_MARK) else note
            return b"%b: %b" % (RejectReason(earlier(reason)).name.encode(), text)
    return b""


def _beginning(reason: int) -> bytes:
    return b"%b%d " % (_NOTE, earlier(reason))


def _printable(value: bytes) -> str:
    """A data field can be long, and can contain any byte."""
    shown = "".join(chr(byte) if ord(" ") <= byte <= ord("~") else "?" for byte in value)
    return shown if len(shown) <= _VALUE_CHARACTERS_MAX else f"{shown[:_VALUE_CHARACTERS_MAX]}..."
