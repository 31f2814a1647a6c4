"""Term and vote on disk: what Raft must not forget, in two checked copies.

Beside them the mark *joining*: a node that takes another one's place has not yet seen what that one
had acknowledged, so it does not vote until it has (oms/venue/replication/README.md). The mark
*fenced* is permanent: the node has lost entries that it had acknowledged. A fenced node is also
marked as joining, so that releases which do not know the mark do not count its vote either. The
mark *needs admission* is on a node that was formatted from an issued directory (raft_gate.py).
A copy with that mark has version 3, so that a release which would drop the mark rejects the file.

Called by journal.py. Promises: when `store` returns, both copies are on disk; whatever single
fault follows (a torn write, a flipped bit, an unreadable copy) the newest stored pair is found
again or the file is refused. Both copies are written one after the other with a sync between:
alternating alone would take a damaged newest copy for a torn one and forget a vote.

A copy, 64 bytes at offset 0 and at offset 4096, little endian:

    0 u32 magic   4 u32 version 2   8 u64 cluster_id   16 u64 update (counts stores)
    24 u64 term   32 16s voted_for (empty: nobody)
    48 u32 flags (1: joining, 2: fenced, 4: needs admission)
    52 8x reserved   60 u32 crc32 of 0..59
"""

import os
import struct
import zlib
from pathlib import Path
from typing import Final, NamedTuple

from oms.runtime import system
from oms.venue.replication.errors import JournalDamagedError

_MAGIC: Final = 0x4554_4F56
_VERSION: Final = 2
_VERSION_BEFORE_ADMISSION: Final = 3
_JOINING: Final = 1
_FENCED: Final = 2
_NEEDS_ADMISSION: Final = 4
_BODY: Final = struct.Struct("<IIQQQ16sI8x")
_CRC: Final = struct.Struct("<I")
COPY_OFFSETS: Final = (0, 4096)
COPY_BYTES: Final = 64
FILE_BYTES: Final = 8192
assert _BODY.size + _CRC.size == COPY_BYTES


class _Copy(NamedTuple):
    update: int
    term: int
    voted_for: str | None
    is_joining: bool
    is_fenced: bool = False
    needs_admission: bool = False


class VoteFile:
    """Term and vote of one node."""

    def __init__(self, path: Path, cluster_id: int) -> None:
        """Open an existing file. Raises: JournalDamagedError when no copy can be trusted."""
        self._cluster_id = cluster_id
        try:
            self._fd = os.open(path, os.O_RDWR | os.O_CLOEXEC)
        except FileNotFoundError:
            raise JournalDamagedError(0, f"{path} is missing: term and vote are lost") from None
        try:
            raw = [os.pread(self._fd, COPY_BYTES, offset) for offset in COPY_OFFSETS]
            newest = _newest(cluster_id, raw)
            self._update, self.term, self.voted_for = newest.update, newest.term, newest.voted_for
            self._is_joining, self.is_fenced = newest.is_joining, newest.is_fenced
            self.needs_admission = newest.needs_admission
            self.store(self.term, self.voted_for)  # heals the copy that was torn or damaged
        except BaseException:
            os.close(self._fd)
            raise

    @staticmethod
    def create(
        path: Path, cluster_id: int, *, is_joining: bool = False, needs_admission: bool = False
    ) -> None:
        """Write and sync a new file: term 0, no vote."""
        content = bytearray(FILE_BYTES)
        copy = _Copy(0, 0, None, is_joining, needs_admission=needs_admission)
        for offset in COPY_OFFSETS:
            content[offset : offset + COPY_BYTES] = _pack(cluster_id, copy)
        fd = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL | os.O_CLOEXEC, 0o600)
        try:
            os.pwrite(fd, content, 0)
            os.fsync(fd)
        finally:
            os.close(fd)

    @property
    def is_joining(self) -> bool:
        return self._is_joining

    def begin_joining(self) -> None:
        """Record that the node must catch up before it votes. Raises: as `store`."""
        self._is_joining = True
        self.store(self.term, self.voted_for)

    def admit(self) -> None:
        """Record that the node takes part in Raft. Raises: as `store`."""
        self.needs_admission = False
        self.store(self.term, self.voted_for)

    def end_joining(self) -> None:
        """Make the node a voter, on disk. Raises: as `store`."""
        self._is_joining = False
        self.store(self.term, self.voted_for)

    def fence(self) -> None:
        """Take the node's vote away permanently. Raises: as `store`."""
        self._is_joining = self.is_fenced = True
        self.store(self.term, self.voted_for)

    def store(self, term: int, voted_for: str | None) -> None:
        """Put term and vote on disk. Raises: OSError; the caller must then not go on."""
        self._update += 1
        copy = _Copy(
            self._update, term, voted_for, self._is_joining, self.is_fenced, self.needs_admission
        )
        data = _pack(self._cluster_id, copy)
        for offset in COPY_OFFSETS:
            os.pwrite(self._fd, data, offset)
            system.sync_data(self._fd)
        self.term, self.voted_for = term, voted_for

    def close(self) -> None:
        os.close(self._fd)


def is_joining(path: Path, cluster_id: int) -> bool:
    """Whether the node is joining, read from its file. Raises: JournalDamagedError, OSError."""
    return read_vote(path, cluster_id).is_joining


def read_vote(path: Path, cluster_id: int) -> _Copy:
    """Read the term and the marks without writing. Raises: JournalDamagedError, OSError."""
    data = path.read_bytes()
    raw = [data[offset : offset + COPY_BYTES] for offset in COPY_OFFSETS]
    return _newest(cluster_id, raw)


def _newest(cluster_id: int, raw: list[bytes]) -> _Copy:
    copies = [copy for copy in (_unpack(cluster_id, data) for data in raw) if copy is not None]
    if not copies:
        raise JournalDamagedError(0, "both copies of term and vote are damaged")
    return max(copies, key=lambda copy: copy.update)


def _pack(cluster_id: int, copy: _Copy) -> bytes:
    voted_for = (copy.voted_for or "").encode()
    flags = (_JOINING if copy.is_joining else 0) | (_FENCED if copy.is_fenced else 0)
    flags |= _NEEDS_ADMISSION if copy.needs_admission else 0
    version = _version_of(flags)
    body = _BODY.pack(_MAGIC, version, cluster_id, copy.update, copy.term, voted_for, flags)
    return body + _CRC.pack(zlib.crc32(body))


def _unpack(cluster_id: int, data: bytes) -> _Copy | None:
    if len(data) != COPY_BYTES or _CRC.unpack_from(data, _BODY.size)[0] != zlib.crc32(
        data[: _BODY.size]
    ):
        return None
    magic, version, cluster, update, term, voted_for, flags = _BODY.unpack_from(data)
    if (magic, version, cluster) != (_MAGIC, _version_of(flags), cluster_id):
        return None
    name = voted_for.rstrip(b"\0").decode() or None
    return _Copy(
        update,
        term,
        name,
        bool(flags & _JOINING),
        bool(flags & _FENCED),
        bool(flags & _NEEDS_ADMISSION),
    )


def _version_of(flags: int) -> int:
    return _VERSION_BEFORE_ADMISSION if flags & _NEEDS_ADMISSION else _VERSION
