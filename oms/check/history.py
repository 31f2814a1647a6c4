"""The history of a client: all that it sent and received, in one file per client session.

Written by clients of a venue that is to be checked (`Recorder` gets the raw bytes of their
connections), read by the checker (`read_history`). Promises: only SoupBinTCP's frames are
interpreted, so an error of the client cannot hide one of the venue; a file that was cut short is
read up to its last whole frame, and counts as incomplete; a changed file is refused.

The file is a header of 8 bytes and frames, little endian:

    0 u32 crc of what follows, continued from the frame before   4 u16 size of the body
    6 u8 kind (FrameKind)   7 u8 0   8 u32 connection, from 1   12 i64 monotonic_ns
    20 i64 wall_ns, since 1970   28 body

OPENED   a msgpack map: user, clock       CONNECTED  the gateway's address, text
ASKED    u64 number asked for at login    LOGIN      the answer's SoupBinTCP frame
SENT     a message                        RECEIVED   u64 out_seq, a message
LOST     why the connection ended, text   CLOSED     nothing: the client ended in order, and
                                                     nothing is missing

The file's header is QRHIST and the bytes 0 and 1. OPENED names the protocol, too: OUCH where it
does not. Of a client that speaks FIX, SENT and RECEIVED have whole messages, and the number is
their MsgSeqNum. Of one that uses HTTP, SENT has a line with method and target, then the body, and
the number of RECEIVED is the status; of a WebSocket it is 0. Monotonic times of two histories
can be compared when OPENED names the same clock, which is that of the machine's last start.
"""

import struct
import time
import zlib
from asyncio import CancelledError
from collections.abc import Iterator
from enum import IntEnum, unique
from pathlib import Path
from typing import BinaryIO, Final, Self

import msgspec

from oms.runtime import system
from oms.wire import soupbin
from oms.wire.errors import ProtocolError

MAGIC: Final = b"QRHIST\x00\x01"
SUFFIX: Final = ".history"
HISTORIES: Final = "histories"  # the usual name of their folder
OUCH: Final = "OUCH"
FIX: Final = "FIX"
HTTP: Final = "HTTP"
BODY_BYTES_MAX: Final = 0xFFFF
BUFFER_BYTES: Final = 1 << 18
_TEXT_BYTES_MAX: Final = 4096

_HEAD: Final = struct.Struct("<IHBxIqq")
_COVERED: Final = struct.Struct("<HBxIqq")  # the head without its checksum
_START: Final = struct.Struct("<IHB")  # the head as far as its kind
_HEAD_BYTES: Final = _HEAD.size
_OUT_SEQ: Final = struct.Struct("<Q")
_OUT_SEQ_BYTES: Final = _OUT_SEQ.size
_UNSEQUENCED: Final = soupbin.UNSEQUENCED
_SEQUENCED: Final = soupbin.SEQUENCED
_LOGIN_ANSWERS: Final = (soupbin.LOGIN_ACCEPTED, soupbin.LOGIN_REJECTED)


@unique
class FrameKind(IntEnum):
    """The content of a frame."""

    OPENED = 1
    CONNECTED = 2
    LOGIN = 3
    SENT = 4
    RECEIVED = 5
    LOST = 6
    CLOSED = 7
    ASKED = 8


_NUMBERED: Final = frozenset((int(FrameKind.RECEIVED), int(FrameKind.ASKED)))


class HistoryError(Exception):
    """A file that is not a history, or was changed."""


class Owner(msgspec.Struct, frozen=True):
    """The owner of a history. Times of histories with the same clock can be compared."""

    user: str
    clock: str
    protocol: str = OUCH


class Frame(msgspec.Struct, frozen=True, gc=False):
    """One frame. `out_seq`: of RECEIVED and ASKED, else 0."""

    kind: int
    connection: int
    monotonic_ns: int
    wall_ns: int
    out_seq: int
    body: bytes


class Clock:
    """The machine's clock, with its name. Simulations have their own."""

    def __init__(self) -> None:
        self.name = _boot_id()

    monotonic_ns = staticmethod(time.monotonic_ns)  # the same for all processes of the machine
    wall_ns = staticmethod(time.time_ns)  # since 1970, for people


class HistoryWriter:
    """Writes the history of one client session, frame by frame."""

    def __init__(
        self, path: Path, user: str, clock: Clock | None = None, protocol: str = OUCH
    ) -> None:
        self._clock = clock or Clock()
        self._file: BinaryIO = path.open("xb", buffering=BUFFER_BYTES)
        self._crc = zlib.crc32(MAGIC)
        self._connections = 0
        self._file.write(MAGIC)
        owner = Owner(user=user, clock=self._clock.name, protocol=protocol)
        self.write(FrameKind.OPENED, 0, msgspec.msgpack.encode(owner))

    def connect(self, gateway: str) -> int:
        """A TCP connection to this gateway was made; returns its number."""
        self._connections += 1
        self.write(FrameKind.CONNECTED, self._connections, as_text(gateway))
        return self._connections

    def write(self, kind: FrameKind, connection: int, body: bytes) -> None:
        """Write a frame with the present time. Raises: struct.error for a body that is too long."""
        clock = self._clock
        covered = _COVERED.pack(len(body), kind, connection, clock.monotonic_ns(), clock.wall_ns())
        self._crc = crc = zlib.crc32(body, zlib.crc32(covered, self._crc))
        self._file.write(crc.to_bytes(4, "little") + covered + body)

    def flush(self) -> None:
        self._file.flush()

    def close(self) -> None:
        """End the history as complete."""
        if not self._file.closed:
            self.write(FrameKind.CLOSED, 0, b"")
            self._file.close()

    def abandon(self) -> None:
        """Close the file without marking it as complete."""
        self._file.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, kind: type[BaseException] | None, *_: object) -> None:
        if kind is None or issubclass(kind, CancelledError):  # the client was asked to end
            self.close()
        else:
            self.abandon()


class Recorder(HistoryWriter):
    """Records the messages of an OUCH client in a history file, for `oms check`.

    Use `Recorder(path, user)` as a context manager, and pass it to `AsyncClient.connect` as
    `recorder`. Any other client must call `connected` for each TCP connection.

    Args:
        path: The history file to create. It must not exist.
        user: The name with which the client logs in.
    """

    def connected(self, gateway: str) -> "RecordedConnection":
        return RecordedConnection(self, self.connect(gateway))


class RecordedLine:
    """A connection in a history, of any protocol."""

    def __init__(self, recorder: HistoryWriter, number: int) -> None:
        self._recorder = recorder
        self._number = number
        self._is_over = False

    def lost(self, reason: str) -> None:
        """The connection has ended; later reasons are ignored."""
        if not self._is_over:
            self._is_over = True
            self._recorder.write(FrameKind.LOST, self._number, as_text(reason))


class RecordedConnection(RecordedLine):
    """One TCP connection: call `wrote` before bytes go to the socket, `read` after receiving.

    So an order is never recorded after it could take effect, nor an answer before it was received.
    Bytes that break the protocol end the recording with a LOST frame.
    """

    def __init__(self, recorder: HistoryWriter, number: int) -> None:
        super().__init__(recorder, number)
        self._outward = soupbin.FrameSplitter()
        self._inward = soupbin.FrameSplitter()
        self._next_out_seq = 0  # 0: not logged in

    def wrote(self, data: bytes) -> None:
        if self._is_over:
            return
        recorder, number = self._recorder, self._number
        try:
            for frame in self._outward.feed(data):
                if frame[0] == _UNSEQUENCED:
                    recorder.write(FrameKind.SENT, number, frame[1:])
                elif frame[0] == soupbin.LOGIN_REQUEST:
                    asked = soupbin.parse_login_request(frame).sequence
                    recorder.write(FrameKind.ASKED, number, _OUT_SEQ.pack(asked))
        except ProtocolError as error:
            self.lost(f"the client violated the protocol: {error}")

    def read(self, data: bytes) -> None:
        if self._is_over:
            return
        recorder, number = self._recorder, self._number
        try:
            for frame in self._inward.feed(data):
                if frame[0] == _SEQUENCED:
                    out_seq = self._next_out_seq
                    self._next_out_seq = out_seq + 1
                    recorder.write(FrameKind.RECEIVED, number, _OUT_SEQ.pack(out_seq) + frame[1:])
                elif frame[0] in _LOGIN_ANSWERS:
                    recorder.write(FrameKind.LOGIN, number, frame)
                    if frame[0] == soupbin.LOGIN_ACCEPTED:
                        self._next_out_seq = soupbin.parse_login_accepted(frame).sequence
        except ProtocolError as error:
            self.lost(f"the venue violated the protocol: {error}")


class History:
    """A history that was read: its owner, its frames, and whether it is complete."""

    def __init__(self, path: Path, data: bytes) -> None:
        self.path = path
        self._data = data
        if data[: len(MAGIC)] != MAGIC:
            raise HistoryError(f"{path}: not a history file of a supported version")
        self.is_complete = False
        self._end = len(MAGIC)
        self._check_frames()
        first = next(self.frames(), None)
        if first is None or first.kind != FrameKind.OPENED:
            raise HistoryError(f"{path}: the header that identifies the client is missing")
        try:
            self.owner = msgspec.msgpack.decode(first.body, type=Owner)
        except msgspec.MsgspecError as error:
            raise HistoryError(
                f"{path}: the header that identifies the client is invalid: {error}"
            ) from None

    def frames(self) -> Iterator[Frame]:
        data, position, end = self._data, len(MAGIC), self._end
        unpack, unpack_out_seq = _HEAD.unpack_from, _OUT_SEQ.unpack_from
        while position < end:
            _, size, kind, connection, monotonic_ns, wall_ns = unpack(data, position)
            start = position + _HEAD_BYTES
            position = start + size
            out_seq = 0
            if kind in _NUMBERED:
                (out_seq,) = unpack_out_seq(data, start)
                start += _OUT_SEQ_BYTES
            yield Frame(kind, connection, monotonic_ns, wall_ns, out_seq, data[start:position])

    def _check_frames(self) -> None:
        """Check the frames, and find the last whole one."""
        view, size = memoryview(self._data), len(self._data)
        unpack, crc32 = _START.unpack_from, zlib.crc32
        crc, position, kind = crc32(MAGIC), len(MAGIC), 0
        while position + _HEAD_BYTES <= size:
            written, length, next_kind = unpack(view, position)
            end = position + _HEAD_BYTES + length
            if end > size:
                break
            crc = crc32(view[position + 4 : end], crc)
            if crc != written:
                raise HistoryError(f"{self.path}: damaged at offset {position}")
            kind = next_kind
            if length < _OUT_SEQ_BYTES and kind in _NUMBERED:
                raise HistoryError(f"{self.path}: missing sequence number at offset {position}")
            position = end
        self._end = position
        self.is_complete = kind == FrameKind.CLOSED and position == size


def read_history(path: Path) -> History:
    with path.open("rb") as file:
        start = file.read(len(MAGIC))  # Another kind of file is rejected before it is loaded.
        return History(path, start + file.read() if start == MAGIC else start)


def find_histories(paths: list[Path]) -> list[Path]:
    """The named files, and the histories in named folders. Raises: HistoryError without any."""
    found: set[Path] = set()
    for path in paths:
        inside = sorted(path.glob(f"*{SUFFIX}")) if path.is_dir() else [path]
        if not inside:
            raise HistoryError(f"{path}: the directory contains no *{SUFFIX} file")
        found.update(item.resolve() for item in inside)
    return sorted(found)


def as_text(text: str) -> bytes:
    """A text as a frame's body."""
    return text.encode("utf-8", "replace")[:_TEXT_BYTES_MAX]


def _boot_id() -> str:
    """The machine's last start: monotonic times of one start can be compared."""
    try:
        return system.boot_id() or "this machine"
    except OSError:
        return "this machine"
