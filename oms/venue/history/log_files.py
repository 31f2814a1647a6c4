"""Reads a log from a file of `Market.save` or `oms log export --raw`, piece by piece."""

import mmap
import struct
from collections.abc import Iterator
from pathlib import Path
from typing import Final

from oms._core.engine import Engine, Tape
from oms.bounds import BATCH_HEADER_BYTES, COMMAND_BYTES
from oms.config import SettingsError
from oms.errors import InvalidArgument
from oms.messages.record_fields import command_fields
from oms.messages.records import BATCH_MARKER
from oms.venue.history.log_header import read_header

_INDEX: Final = struct.Struct("<Q")
_INDEX_AT: Final = 16
_COUNT_AND_INDEX: Final = struct.Struct("<2xH12xQ8x")  # Two fields of BATCH_HEADER.
_FOR_EVER_NS: Final = (1 << 63) - 1


def numbered(log_index: int, batch: bytes) -> bytes:
    """Put the log index into an entry's header, as the file has it."""
    return batch[:_INDEX_AT] + _INDEX.pack(log_index) + batch[_INDEX_AT + _INDEX.size :]


class LogFile:
    """A log file, with the same methods as a running venue's log."""

    def __init__(self, path: Path) -> None:
        """Raises: SettingsError if the file is damaged, or lacks a venue's first entry."""
        self._path = path
        try:
            self.header = read_header(path)
        except OSError as error:
            raise self._no_log(error.strerror or str(error)) from error
        self.last_index = 0  # estimated from the size of the entries read so far
        self.cluster_id = self._read_cluster_id()

    def entries(self, from_index: int = 1) -> Iterator[tuple[int, bytes]]:
        """Read entries with their log index (older files: their place). Raises: SettingsError."""
        try:
            with self._path.open("rb") as file:
                file.seek(self.header.size)
                size, ends_at = self.size, 0
                place = 0
                while head := file.read(BATCH_HEADER_BYTES):
                    place += 1
                    if len(head) < BATCH_HEADER_BYTES or head[0] != BATCH_MARKER:
                        raise self._no_log(f"entry {place:,} is not a valid log entry")
                    count, log_index = _COUNT_AND_INDEX.unpack(head)
                    body = file.read(count * COMMAND_BYTES)
                    if len(body) < count * COMMAND_BYTES:
                        raise self._no_log(f"the file ends in the middle of entry {place:,}")
                    batch = (numbered(0, head) if log_index else head) + body
                    log_index = log_index or place
                    ends_at += len(batch)
                    self.last_index = log_index * size // ends_at
                    if log_index >= from_index:
                        yield log_index, batch
        except OSError as error:
            raise self._no_log(error.strerror or str(error)) from error

    @property
    def size(self) -> int:
        """The length of the entries in bytes. Positions do not count the header either."""
        return self._path.stat().st_size - self.header.size

    def play(self, engine: Engine, start: int, end: int, events: bytearray | None = None) -> bytes:
        """Apply the entries that begin in a range of bytes, and append their event records.

        `start` must be the beginning of an entry. Returns the entries. Raises: SettingsError.
        """
        start, end = start + self.header.size, end + self.header.size
        offset = start - start % mmap.ALLOCATIONGRANULARITY
        try:
            with self._path.open("rb") as file:
                # Each call has its own mapping, so the pages that were read do not stay in memory.
                data = mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ, offset=offset)
            tape = Tape(data, at=start - offset)
            tape.end = end - offset
            engine.play(tape, _FOR_EVER_NS, 0, None, events)
        except OSError as error:
            raise self._no_log(error.strerror or str(error)) from error
        except ValueError:
            for _ in self.entries():  # This raises an error that names the damaged entry.
                pass
            raise
        return data[start - offset : tape.at]

    def compare(self, log_index: int, digest: str) -> None:
        """There is no other copy to compare the digest with."""

    def catches_up(self) -> bool:
        """A file does not grow."""
        return False

    def _read_cluster_id(self) -> str:
        for _, batch in self.entries():
            first = command_fields(batch[BATCH_HEADER_BYTES:][:COMMAND_BYTES])
            if first.kind == "GENESIS":
                return str(first.fields["cluster_id"])
            break
        raise self._no_log("the file does not start with the venue's first entry")

    def _no_log(self, why: str) -> SettingsError:
        return InvalidArgument(
            what=f"{self._path} is not a valid exported log",
            why=why,
            do="export the complete log with `oms log export --raw --out FILE`; if the venue no"
            " longer has its first days, use --data DIR instead",
            read="docs/reports.md",
        )
