"""Records what a FIX client sends and receives.

Called by FIX clients of a venue that is to be checked; `history.py` has the format. Only the end
and the number of each message are interpreted, and no password is kept.
"""

from pathlib import Path
from typing import Final

from oms.check.history import FIX, Clock, FrameKind, HistoryWriter, RecordedLine
from oms.wire.errors import ProtocolError
from oms.wire.fix import Framer, encode, parse

MESSAGE_BYTES_MAX: Final = 1 << 15
_NUMBER_BYTES: Final = 8
_DIGITS_MAX: Final = 18
_SECRETS: Final = frozenset((b"95", b"96", b"554", b"925", b"1400", b"1401", b"1402", b"1404"))


class FixRecorder(HistoryWriter):
    """The recorder of one client session, named by its CompID."""

    def __init__(self, path: Path, comp_id: str, clock: Clock | None = None) -> None:
        super().__init__(path, comp_id, clock, FIX)

    def connected(self, gateway: str) -> "RecordedFixConnection":
        return RecordedFixConnection(self, self.connect(gateway))


class RecordedFixConnection(RecordedLine):
    """One TCP connection: call `wrote` before bytes go to the socket, `read` after receiving."""

    def __init__(self, recorder: HistoryWriter, number: int) -> None:
        super().__init__(recorder, number)
        self._outward, self._inward = Framer(MESSAGE_BYTES_MAX), Framer(MESSAGE_BYTES_MAX)

    def wrote(self, data: bytes) -> None:
        for message in self._messages_of(self._outward, data, "the client"):
            self._recorder.write(FrameKind.SENT, self._number, _without_password(message))

    def read(self, data: bytes) -> None:
        for message in self._messages_of(self._inward, data, "the venue"):
            text = dict(parse(message) or []).get(b"34", b"")
            number = int(text) if text.isdigit() and len(text) <= _DIGITS_MAX else 0
            body = number.to_bytes(_NUMBER_BYTES, "little") + message
            self._recorder.write(FrameKind.RECEIVED, self._number, body)

    def _messages_of(self, framer: Framer, data: bytes, who: str) -> list[bytes]:
        if self._is_over:
            return []
        try:
            messages = list(framer.receive(data))
        except ProtocolError as error:
            self.lost(f"{who} violated the protocol: {error}")
            return []
        if framer.garbled:
            self.lost(f"{who} sent data that is not a FIX message")
        return messages


def _without_password(message: bytes) -> bytes:
    if b"\x0135=A\x01" not in message:
        return message
    fields = parse(message) or []
    return encode(fields[0][1], [field for field in fields[2:-1] if field[0] not in _SECRETS])
