"""Errors of the log: how they are reported, and how a process ends that must not go on.

Called by every file of this folder and by the node's top. A damaged or failing disk ends the
process: the others repair a dead replica, nobody repairs a wrong one.
"""

import errno
import faulthandler
import json
import os
import sys
import traceback
from collections.abc import Callable
from typing import Final, NoReturn

# What the system has too little of at a moment, files above all. It passes: it costs a connection,
# a request or some time, never the process.
SCARCE: Final = frozenset({errno.EMFILE, errno.ENFILE, errno.ENOBUFS, errno.ENOMEM})
NO_SPACE: Final = frozenset({errno.ENOSPC, errno.EDQUOT})
PASSING: Final = SCARCE | NO_SPACE

Report = Callable[[str, dict[str, str]], None]  # event, values: a link refused or lost


class ReplicationError(Exception):
    """Base of what this folder raises by itself."""


class JournalDamagedError(ReplicationError):
    """What is on disk is not what was written. `log_index` is the first entry in doubt."""

    def __init__(self, log_index: int, reason: str) -> None:
        super().__init__(f"journal damaged at log index {log_index}: {reason}")
        self.log_index = log_index
        self.reason = reason


class JournalFullError(ReplicationError):
    """No segment is left to write to: the disk is full, or slower than the traffic."""


class LibraryChangedError(ReplicationError):
    """The installed PySyncObj is not the one that was reviewed."""


def die(event: str, reason: str) -> NoReturn:
    """Say why on stderr, one JSON object on a line, and abort without any clean-up.

    Nothing is flushed or synced on the way out: after a failed fdatasync the kernel may have
    dropped the very pages a second attempt would report as written.
    """
    report = {"event": event, "reason": reason, "traceback": traceback.format_exc()}
    sys.stderr.write(json.dumps(report) + "\n")
    sys.stderr.flush()
    faulthandler.disable()  # The report must remain the last line of the log.
    os.abort()
