"""The log entries that `oms backup --follow` has appended to a generation.

    followed/entries    each entry's log index (u64) and length (u32), little-endian, then its batch
    followed/end.toml   how many of those bytes are valid, their checksum, and the state after them

Entries are synced before `end.toml` is replaced, so a crash leaves at most a surplus, which is
ignored. Raft's own entries are not included, and an entry that an operator has skipped is empty.
"""

import hashlib
import os
import struct
from collections import deque
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Final

import msgspec

from oms.config import read_utf8
from oms.config.toml_files import parse_toml
from oms.datadir.folder import to_toml
from oms.errors import StorageError
from oms.local.backup.kept import FOLLOWED, READ_FOLLOW, Backup, damaged
from oms.messages.link import Entry
from oms.messages.records import BATCH_HEADER
from oms.runtime import system
from oms.runtime.atomic_files import atomic_file
from oms.venue.replication.journal_archive import make_folder
from oms.venue.replication.stored_log import LocalFiles, StoredLog

ENTRIES: Final = "entries"
END: Final = "end.toml"
_HEAD: Final = struct.Struct("<QI")
_PIECE_BYTES: Final = 1 << 20


class End(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """Where a backup ends, including any followed entries."""

    log_index: int
    digest: str  # Of the state after that entry.
    timestamp_ns: int  # When the venue had that state.
    last_entry_ns: int  # The timestamp of the last entry with commands.
    size: int = 0  # Of the valid part of `entries`.
    sha256: str = hashlib.sha256().hexdigest()
    checksum: str = ""  # Of all other fields.

    def with_checksum(self) -> End:
        fields = msgspec.json.encode(msgspec.structs.replace(self, checksum=""))
        return msgspec.structs.replace(self, checksum=hashlib.sha256(fields).hexdigest())


def time_of_batch(batch: bytes) -> int:
    return int(BATCH_HEADER.unpack_from(batch)[4])


def read_end(backup: Path, kept: Backup) -> End:
    """Raises: SettingsError."""
    if not kept.is_followed:
        return End(kept.log_index, kept.digest, kept.timestamp_ns, kept.last_entry_ns)
    path = kept.content(backup) / FOLLOWED / END
    name = path.relative_to(backup)
    try:
        end = msgspec.convert(parse_toml(read_utf8(path)), End)
    except FileNotFoundError as error:
        raise damaged(backup, f"{name} is missing") from error
    except (OSError, ValueError) as error:
        raise damaged(backup, f"{name} cannot be read: {error}") from error
    if end != end.with_checksum():
        raise damaged(backup, f"{name} does not match its own checksum")
    return end


def check_entries(backup: Path, kept: Backup, end: End) -> hashlib._Hash:
    """Compare the entries with their checksum, and return the hash. Raises: SettingsError."""
    content = hashlib.sha256()
    if not kept.is_followed:
        return content
    path = kept.content(backup) / FOLLOWED / ENTRIES
    name = path.relative_to(backup)
    if not path.is_file():
        raise damaged(backup, f"{name} is missing")
    if (size := path.stat().st_size) < end.size:
        raise damaged(backup, f"{name} has {size:,} bytes instead of {end.size:,}")
    with path.open("rb") as file:
        for offset in range(0, end.size, _PIECE_BYTES):
            content.update(file.read(min(_PIECE_BYTES, end.size - offset)))
    if content.hexdigest() != end.sha256:
        raise damaged(backup, f"{name} does not match its checksum")
    return content


def read_entries(backup: Path, kept: Backup, end: End) -> Iterator[Entry]:
    """The followed entries, which `check_entries` must have accepted."""
    if not end.size:
        return
    with (kept.content(backup) / FOLLOWED / ENTRIES).open("rb") as file:
        offset = 0
        while offset < end.size:
            log_index, length = _HEAD.unpack(file.read(_HEAD.size))
            yield Entry(log_index, file.read(length))
            offset += _HEAD.size + length


class Appender:
    """Appends entries to a verified generation. Only one process may do so at a time."""

    def __init__(self, backup: Path, kept: Backup, end: End) -> None:
        """Raises: OSError, SettingsError."""
        self._backup = backup
        self._kept = msgspec.structs.replace(kept, is_followed=True)
        self._folder = kept.content(backup) / FOLLOWED
        self._hash = check_entries(backup, kept, end)
        self.end = end
        self._size, self._last_entry_ns = end.size, end.last_entry_ns  # With uncommitted entries.
        self._changed_ns = 0  # The change time of the entries after the last write or check.
        make_folder(self._folder)
        self._fd = os.open(self._folder / ENTRIES, os.O_WRONLY | os.O_CREAT, 0o600)
        os.ftruncate(self._fd, end.size)
        self._folder_fd = os.open(self._folder, os.O_RDONLY | os.O_DIRECTORY)
        self._write_end(end)

    def read_last_entry(self) -> Entry | None:
        """Return the last entry with commands, unless a snapshot replaces it. Raises: OSError."""
        if followed := deque(read_entries(self._backup, self._kept, self.end), maxlen=1):
            return followed[0]
        log = StoredLog(LocalFiles(self._kept.node(self._backup).path))
        last = log.last_batch(self._kept.log_index)
        return None if last is None else Entry(last.log_index, last.batch)

    def check(self) -> None:
        """The backup's path must lead to what was written. Raises: OSError, SettingsError."""
        entries, opened = self._folder / ENTRIES, os.fstat(self._fd)
        if not (
            entries.exists()
            and os.path.samestat(entries.stat(), opened)
            and os.path.samestat(self._folder.stat(), os.fstat(self._folder_fd))
        ):
            raise StorageError(
                what=f"the backup in {self._backup} is no longer followed",
                why=f"{entries} was deleted, moved or replaced",
                do="run the command again with the backup's present directory",
                read=READ_FOLLOW,
            )
        if read_end(self._backup, self._kept) != self.end.with_checksum():
            raise damaged(self._backup, f"{FOLLOWED}/{END} was replaced")
        if (opened.st_size, opened.st_ctime_ns) != (self._size, self._changed_ns):
            check_entries(self._backup, self._kept, self.end)
            self._changed_ns = opened.st_ctime_ns

    def write(self, entries: Sequence[Entry]) -> None:
        """Add entries to the file. They belong to the backup after `commit`. Raises: OSError."""
        self.check()
        data = b"".join(_HEAD.pack(one.log_index, len(one.batch)) + one.batch for one in entries)
        written = 0
        while written < len(data):
            written += os.pwrite(self._fd, data[written:], self._size + written)
        self._size += len(data)
        self._changed_ns = os.fstat(self._fd).st_ctime_ns
        self._hash.update(data)
        if batches := [one.batch for one in entries if one.batch]:
            self._last_entry_ns = time_of_batch(batches[-1])

    def commit(self, log_index: int, digest: str) -> None:
        """Make the entries durable. The log has `digest` at `log_index`. Raises: OSError."""
        system.sync_data(self._fd)
        end = End(
            log_index,
            digest,
            max(self.end.timestamp_ns, self._last_entry_ns),
            self._last_entry_ns,
            self._size,
            self._hash.hexdigest(),
        )
        self._write_end(end)

    def _write_end(self, end: End) -> None:
        """Write next to the open entries, even if the path has begun to name a copy."""
        self._changed_ns = os.fstat(self._fd).st_ctime_ns
        with atomic_file(Path(END), dir_fd=self._folder_fd) as file:
            file.write(to_toml(end.with_checksum()).encode())
        self.end = end

    def close(self) -> None:
        os.close(self._fd)
        os.close(self._folder_fd)
