"""Lets a report finish its database transaction, however slowly its output is read.

Called by `reports.py`. While a transaction is open, SQLite's write-ahead log grows with every
commit, so a report must never wait for a pager. A reader that keeps up receives the rows at once.
The rest waits in memory, and then in a temporary file without a name.
"""

import contextlib
import io
import os
import select
import sys
import tempfile
from collections.abc import Iterator
from typing import IO, Final, TextIO

from oms.cli.report.places import wrong
from oms.errors import StorageError

MEMORY_BYTES_MAX: Final = 8 << 20
_DRAIN_BYTES: Final = 64 << 10


@contextlib.contextmanager
def spooled_output() -> Iterator[None]:
    """Within the block, a write to standard output or standard error never waits.

    The end of the block waits for the readers. Raises: StorageError.
    """
    with _temporary_file() as rows, io.BytesIO() as notes:
        out, err = _Spool(sys.stdout, rows), _Spool(sys.stderr, notes)
        try:
            with (
                out.as_text() as out_text,
                err.as_text() as err_text,
                contextlib.redirect_stdout(out_text),
                contextlib.redirect_stderr(err_text),
            ):
                yield
        finally:
            err.drain()
        out.drain()


@contextlib.contextmanager
def _temporary_file() -> Iterator[IO[bytes]]:
    file = tempfile.SpooledTemporaryFile(MEMORY_BYTES_MAX)  # noqa: SIM115
    try:
        yield file
    finally:
        with contextlib.suppress(OSError):  # Closing repeats a write that has already failed.
            file.close()


class _Spool(io.RawIOBase):
    """Passes bytes on to a stream while it has room, and stores the others in `backlog`."""

    name = "<spool>"

    def __init__(self, stream: TextIO, backlog: IO[bytes]) -> None:
        stream.flush()
        self._stream, self._backlog = stream, backlog
        self._sent = self._stored = 0  # These are positions in the backlog.
        self._poll = select.poll()
        # A terminal can be stopped in the middle of a write, and a captured stream has no file.
        with contextlib.suppress(io.UnsupportedOperation):
            if not os.isatty(stream.fileno()):
                self._poll.register(stream, select.POLLOUT)

    def as_text(self) -> TextIO:
        stream = self._stream
        return io.TextIOWrapper(
            self, stream.encoding, stream.errors, line_buffering=bool(stream.line_buffering)
        )

    def writable(self) -> bool:
        return True

    def write(self, data: bytes, /) -> int:  # type: ignore[override]  # It gets only bytes.
        try:
            self._free_sent()
            self._backlog.seek(self._stored)
            count = self._backlog.write(data)
            self._backlog.flush()
        except OSError as error:
            raise wrong(
                f"cannot store the unread output in a temporary file: {error.strerror}",
                "set TMPDIR to a directory with more free space, or write a file with --out",
                StorageError,
            ) from error
        self._stored += count
        while self._sent < self._stored and self._poll.poll(0):
            self._send(select.PIPE_BUF)  # A pipe that is ready has room for this many bytes.
        return count

    def _free_sent(self) -> None:
        """Move the unsent bytes to the front, once that frees at least as much as it copies."""
        unsent = self._stored - self._sent
        if not self._sent or self._sent < unsent:
            return
        for position in range(0, unsent, _DRAIN_BYTES):
            self._backlog.seek(self._sent + position)
            data = self._backlog.read(_DRAIN_BYTES)
            self._backlog.seek(position)
            self._backlog.write(data)
        self._backlog.truncate(unsent)
        self._sent, self._stored = 0, unsent

    def drain(self) -> None:
        while self._sent < self._stored:
            self._send(_DRAIN_BYTES)

    def _send(self, bytes_max: int) -> None:
        self._backlog.seek(self._sent)
        data = self._backlog.read(min(bytes_max, self._stored - self._sent))
        self._sent += len(data)
        self._stream.buffer.write(data)
        self._stream.buffer.flush()
