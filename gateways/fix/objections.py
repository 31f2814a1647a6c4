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

# A `Label` takes a FIX tag, and returns the field's name and tag, such as "Symbol (55)".
Label = Callable[[bytes], str]

_NOTE: Final = b"58="
_VALUE_CHARACTERS_MAX: Final = 40


class Objection(NamedTuple):
    """The gateway's reason to reject a request, with the FIX field that causes it.

    `tag` is empty if the reason's standard text suffices.
    """

    reason: RejectReason
    tag: bytes = b""
    value: bytes = b""
    accepted: tuple[bytes, ...] = ()
    conflicts_with: bytes = b""
    # This code comes from `Cause.of`, and describes the problem more exactly than `reason`.
    cause: bytes = b""

    def text(self, label: Label) -> str:
        """Return a sentence for Text (58) with the rejected field's name, tag and value."""
        text = f"{label(self.tag)} is {_printable(self.value)}"
        if self.conflicts_with:
            return f"{text}, which conflicts with {label(self.conflicts_with)}"
        if self.accepted:
            return f"{text}, but must be {b' or '.join(self.accepted).decode()}"
        return text


def with_note(echo: bytes, objection: Objection, label: Label) -> bytes:
    """Append the objection's explanation to `echo`, the text that the engine's events repeat.

    If both do not fit, only the ListID of `echo` is kept before the explanation.
    """
    note = _beginning(objection.reason) + objection.text(label).encode()
    if len(echo) + len(SOH) + len(note) > ECHO_BYTES_MAX:
        list_id = list_id_in(echo)
        echo = with_list_id(list_id) if list_id else b""
    return (echo + SOH + note if echo else note)[:ECHO_BYTES_MAX]


def with_cause(echo: bytes, objection: Objection) -> bytes:
    """Append the objection's encoded cause to `echo`, the text that the engine's events repeat.

    If the cause does not fit, return `echo` unchanged, so that the report loses no field.
    """
    return with_sentence(echo, objection.reason, objection.cause)


def with_sentence(echo: bytes, reason: RejectReason, sentence: bytes) -> bytes:
    """Append a note to `echo` that Text (58) shows if the engine rejects for `reason`.

    If the note does not fit, return `echo` unchanged.
    """
    note = _beginning(reason) + sentence
    longer = echo + SOH + note if echo else note
    return longer if len(longer) <= ECHO_BYTES_MAX else echo


def has_cause(echo: bytes) -> bool:
    return any(part.startswith(_NOTE) and CAUSE_MARK in part for part in echo.split(SOH))


def has_note(echo: bytes) -> bool:
    return SOH + _NOTE in SOH + echo


def noted_text(echo: bytes, reason: int) -> bytes:
    """Return Text (58) from the gateway's rejection note in `echo`.

    Return b"" if there is no note, or if the engine has rejected the request for another reason.
    """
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
    """Return the value as short printable text, because a data field can have any bytes."""
    shown = "".join(chr(byte) if ord(" ") <= byte <= ord("~") else "?" for byte in value)
    return shown if len(shown) <= _VALUE_CHARACTERS_MAX else f"{shown[:_VALUE_CHARACTERS_MAX]}..."
