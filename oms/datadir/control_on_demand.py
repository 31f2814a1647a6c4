"""Starts the control process of a test venue when an HTTP gateway needs it.

The process is not among the venue's `names`, because it comes and goes by itself. Stopping the
whole venue stops it too.
"""

from pathlib import Path

from oms.config.venue_kind import is_test_venue
from oms.datadir.folder import is_of_several
from oms.datadir.processes import CONTROL, Processes, Program
from oms.datadir.programs import PROGRAMS


def is_offered(data: Path) -> bool:
    """Whether this is the directory of a test venue that runs entirely on this host."""
    return is_test_venue(data) and not is_of_several(data)


def start(data: Path) -> int:
    """Start the process unless it is running, and return its process ID. Raises: OSError."""
    processes = Processes(data / "run", data / "logs")
    with processes.locked():
        # The process has no settings. The path only tells it the directory.
        return processes.start(Program(CONTROL, PROGRAMS[CONTROL], data / f"{CONTROL}.toml"))
