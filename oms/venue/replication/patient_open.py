"""Opens what the log cannot go on without, and waits while the system has no file left.

Called by the journal's parts. Promises: a lack of files never ends a node. One that stands still is
led by another one, and goes on by itself when files are given back; and standing still it lets
nobody in, so that those who knock give theirs back.
"""

import os
import time
from pathlib import Path
from typing import Final

from oms.venue.replication.errors import SCARCE

_PAUSE_S: Final = 0.02


def open_patiently(path: Path, flags: int) -> int:
    """As os.open for a file that exists. Raises: OSError for any fault but a lack of files."""
    while True:
        try:
            return os.open(path, flags | os.O_CLOEXEC)
        except OSError as error:
            if error.errno not in SCARCE:
                raise
        time.sleep(_PAUSE_S)
