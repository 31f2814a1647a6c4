"""Tells a report whether the process `history` is running, so that the report need not write.

That process holds a shared lock on the database's directory, which the system releases when the
process ends. The lock excludes no writer; `store.exclusive` does that.
"""

import contextlib
import fcntl
import os
from collections.abc import Iterator
from pathlib import Path


@contextlib.contextmanager
def keeping(directory: Path) -> Iterator[None]:
    """Announce that this process updates the database in the directory."""
    with _opened(directory) as descriptor:
        with contextlib.suppress(OSError):  # Without the lock, reports do the update themselves.
            fcntl.flock(descriptor, fcntl.LOCK_SH)
        yield


def is_kept(directory: Path) -> bool:
    """Whether a process has announced itself. Another caller can briefly look like one."""
    try:
        with _opened(directory) as descriptor:
            fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except OSError as error:
        return isinstance(error, BlockingIOError)
    return False


@contextlib.contextmanager
def _opened(directory: Path) -> Iterator[int]:
    descriptor = os.open(directory, os.O_RDONLY | os.O_CLOEXEC)
    try:
        yield descriptor
    finally:
        os.close(descriptor)
