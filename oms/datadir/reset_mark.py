"""Records the resets of a test venue, so that idempotency keys end with each reset.

A reset undoes administrative operations, but the engine still knows their keys. A test that used a
key again would get the first outcome without its effect. HTTP gateways therefore combine each key
with the present mark. They read the file for each operation, so that all gateways agree at once.
The dialects also read the log's time of the last reset, and hide the orders and fills before it.
"""

import os
import time
from pathlib import Path
from typing import Final

_FILE: Final = "resets.txt"  # One line is appended for each reset.
_TAIL_BYTES: Final = 128  # This is more than two lines.


def advance(data: Path, log_ns: int) -> None:
    """Record a reset. `log_ns` is the log's time at its end, or 0 if it was not completed."""
    now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
    line = f"{now} {log_ns or completed_ns(data)}\n"
    with (data / _FILE).open("a", encoding="ascii") as file:
        file.write(line)


def completed_ns(data: Path) -> int:
    """The log's time at the end of the last complete reset, or 0 if none is recorded."""
    try:
        with (data / _FILE).open("rb") as file:
            file.seek(max(file.seek(0, os.SEEK_END) - _TAIL_BYTES, 0))
            lines = file.read().split(b"\n")[:-1]
    except FileNotFoundError:
        return 0
    number = lines[-1].partition(b" ")[2] if lines else b""
    return int(number) if number.isdigit() else 0


def current(data: Path) -> int:
    """A number that grows with each reset. It is 0 for a venue that was never reset."""
    try:
        return (data / _FILE).stat().st_size
    except FileNotFoundError:
        return 0
