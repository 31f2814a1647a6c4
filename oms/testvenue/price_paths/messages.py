"""The messages between a program and the simulated traders of a test venue, and their state file.

They travel over a Unix socket in the venue's directory, which only its owner can enter. The traders
send GREETING, the program sends one request, and the traders send one `Reply`, each as a line. A
program that gives up before the greeting has therefore had no effect.
"""

from typing import Final

import msgspec

from oms.testvenue.price_paths.results import PathCause, PathStatus
from oms.testvenue.price_paths.steps import Step

SOCKET: Final = "robots.sock"  # It is in the directory of the pid files.
STATE_FILE: Final = "price-paths.json"  # It is in the venue's directory.
LINE_BYTES_MAX: Final = 64 << 20


class Start(msgspec.Struct, frozen=True, tag="start"):
    """Start a path."""

    symbol: str
    text: str
    steps: list[Step]


class Cancel(msgspec.Struct, frozen=True, tag="cancel"):
    """End a path."""

    path_id: int


class Report(msgspec.Struct, frozen=True, tag="report"):
    """Return the status of every path."""


class Suspend(msgspec.Struct, frozen=True, tag="suspend"):
    """End all paths for a reset, and stop trading the instruments that paths have moved.

    The traders return to the configured prices when the program sends another line or closes the
    connection. They confirm that with a second reply.
    """


Request = Start | Cancel | Report | Suspend


class Reply(msgspec.Struct, frozen=True):
    """The statuses that a request concerns, or why it was not carried out."""

    statuses: list[PathStatus] = []
    cause: PathCause | None = None
    why: str = ""
    do: str = ""  # This is the remedy for an invalid argument, which has no `cause`.


class SavedState(msgspec.Struct, frozen=True):
    """What the traders need after a restart. They save it when a path starts or ends."""

    moved: list[str] = []  # In these instruments, the configured price range does not apply.
    statuses: list[PathStatus] = []
