"""Records the resets of a test venue, so that idempotency keys end with each reset.

A reset undoes administrative operations, but the engine still knows their keys. A test that used a
key again would get the first outcome without its effect. HTTP gateways therefore combine each key
with the present mark. They read the file for each operation, so that all gateways agree at once.
"""

import time
from pathlib import Path
from typing import Final

_FILE: Final = "resets.txt"  # One line is appended for each reset.


def advance(data: Path) -> None:
    with (data / _FILE).open("a", encoding="ascii") as file:
        file.write(time.strftime("%Y-%m-%dT%H:%M:%SZ\n", time.gmtime()))


def current(data: Path) -> int:
    """A number that grows with each reset. It is 0 for a venue that was never reset."""
    try:
        return (data / _FILE).stat().st_size
    except FileNotFoundError:
        return 0
