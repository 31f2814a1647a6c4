"""Shows other processes that `history` runs, but cannot update or verify the reporting database.

The usual cause is a full disk, so the signal writes nothing. It is a lock on the process's settings
file, which the system releases when the process ends. Gateways and the health check read it.
"""

import contextlib
import fcntl
from pathlib import Path

from oms.datadir.processes import HISTORY


class FailureSignal:
    """The side of the process `history`."""

    def __init__(self, data: Path) -> None:
        self._data = data
        self._held = contextlib.ExitStack()

    def set(self) -> None:
        """Call this after each failure, because the file may have been replaced."""
        self.clear()
        with contextlib.suppress(OSError):  # The process has logged its failure in any case.
            file = self._held.enter_context(_settings(self._data).open("rb"))
            fcntl.flock(file, fcntl.LOCK_EX)

    def clear(self) -> None:
        self._held.close()


def is_signaled(data: Path) -> bool:
    try:
        with _settings(data).open("rb") as file:
            fcntl.flock(file, fcntl.LOCK_SH | fcntl.LOCK_NB)
    except OSError as error:
        return isinstance(error, BlockingIOError)
    return False


def _settings(data: Path) -> Path:
    return data / f"{HISTORY}.toml"
