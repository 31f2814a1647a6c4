"""A process's log: one JSON object a line on stderr, with an event and its fields.

Called by every part of the nodes and of the gateways. Never called for a single order or entry:
only for state changes, closed connections, refusals and faults. Promises: a line that cannot be
written (a full disk, a pipe that nobody reads) stops nothing; it is dropped, and the next line
written has the number of dropped ones. A process started by `oms up` has its own file,
`logs/NAME.log`, whose size is limited here; its last output, from whatever source, is at the end of
that file. systemd's journal gets the level of each line for `journalctl -p warning`.
"""

import contextlib
import io
import os
import select
import sys
import time
import traceback
from datetime import UTC, datetime
from itertools import pairwise
from typing import Final, TextIO

import msgspec

from oms.runtime import system

LOG_BYTES_MAX: Final = 16 << 20  # of `logs/NAME.log`; beyond, it becomes `logs/NAME.log.1`
OLD_LOGS_KEPT: Final = 3  # `.1` to `.3`; the oldest is deleted

_PRIORITIES: Final = {"info": b"<6>", "warning": b"<4>", "error": b"<3>"}  # sd-daemon(3)

Value = str | int | float | bool | None


class Log:
    """Writes lines `{"ts": ..., "time": ..., "node": ..., "level": ..., "event": ..., ...}`: the
    time in nanoseconds, and readable.

    `role`: the key of the process's name, node or gateway.
    """

    def __init__(self, name: str, stream: TextIO, *, role: str = "node") -> None:
        self._name = name
        self._stream = stream
        self._role = role
        self._is_torn = False  # a line was written in part
        self._reported_count = 0  # dropped_count when the last line was written
        self._is_journal = _is_journal(stream)
        self.dropped_count = 0

    def _write(self, level: str, event: str, values: dict[str, Value]) -> None:
        now_ns = time.time_ns()
        line: dict[str, Value] = {
            "ts": now_ns,
            "time": f"{datetime.fromtimestamp(now_ns // 10**9, UTC):%Y-%m-%dT%H:%M:%SZ}",
            self._role: self._name,
            "level": level,
            "event": event,
        }
        line.update(values)
        if self.dropped_count > self._reported_count:
            line["lines_dropped"] = self.dropped_count
        try:
            priority = _PRIORITIES[level] if self._is_journal else b""
            self._write_unbuffered(priority + msgspec.json.encode(line) + b"\n")
        except OSError:
            self.dropped_count += 1  # there is no other place to report it
        else:
            self._reported_count = self.dropped_count

    def _write_unbuffered(self, line: bytes) -> None:
        """A stream's buffer would keep lines that a full disk has refused."""
        try:
            fd = self._stream.fileno()
        except io.UnsupportedOperation:
            self._stream.write(line.decode())
            return
        if not _can_take_more(fd):
            raise BlockingIOError("whoever reads the lines does not")
        data = b"\n" + line if self._is_torn else line
        written = os.write(fd, data)
        if written < len(data):
            self._is_torn = True
            raise OSError("a line was written in part")
        self._is_torn = False
        if os.fstat(fd).st_size >= LOG_BYTES_MAX:
            with contextlib.suppress(OSError):  # no room for another file: keep this one
                _begin_new_file(fd, f"{self._name}.log")

    def info(self, event: str, **values: Value) -> None:
        """Log an expected change."""
        self._write("info", event, values)

    def warning(self, event: str, **values: Value) -> None:
        """Log a peer's mistake or a bound that was reached."""
        self._write("warning", event, values)

    def error(self, event: str, **values: Value) -> None:
        self._write("error", event, values)


def report_failed_start(name: str, error: Exception, *, role: str = "process") -> None:
    """Write the error to stderr: as one log entry for systemd's journal, and otherwise as text."""
    if _is_journal(sys.stderr):
        Log(name, sys.stderr, role=role).error("cannot_start", reason=str(error))
    else:
        sys.stderr.write(f"{error}\n")


def trace_of(error: Exception) -> str:
    return "".join(traceback.format_exception(error))


def _is_journal(stream: TextIO) -> bool:
    """Whether systemd connected the stream to its journal; it may have been replaced since."""
    try:
        found = os.fstat(stream.fileno())
    except (OSError, ValueError):  # a stream in memory, or a closed one
        return False
    return os.environ.get("JOURNAL_STREAM") == f"{found.st_dev}:{found.st_ino}"


def _can_take_more(fd: int) -> bool:
    """Whether a write would not block: a pipe or socket does when nobody reads it."""
    poller = select.poll()
    poller.register(fd, select.POLLOUT)
    return bool(poller.poll(0))


def _begin_new_file(fd: int, name: str) -> None:
    """Rename the log file that `oms up` opened, and write to a new one of that name. Does nothing
    if `fd` is anything else (a terminal, a journal's socket, a file chosen by the user).
    """
    path = system.path_of(fd)
    if path.name != name or path.parent.name != "logs":
        return
    old = os.fstat(fd)
    made = path.with_name(f"{name}.new")
    fresh = os.open(made, os.O_WRONLY | os.O_CREAT | os.O_APPEND | os.O_CLOEXEC, 0o600)
    kept = [path, *(path.with_name(f"{name}.{number}") for number in range(1, OLD_LOGS_KEPT + 1))]
    for newer, older in reversed(list(pairwise(kept))):
        if newer.exists():
            newer.replace(older)
    made.replace(path)
    for number in (1, 2, fd):  # for output that does not come from this class
        with contextlib.suppress(OSError):
            if os.path.samestat(os.fstat(number), old):
                os.dup2(fresh, number)
    os.close(fresh)
