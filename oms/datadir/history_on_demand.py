"""Starts the process that keeps the reporting database when a gateway first needs the database.

A venue that `LocalVenue.format` creates has the marker file, so tests that never query a past day
do not pay for the process. `oms up` removes the marker, because its options decide about the
process. Once started, the process belongs to the venue and is stopped with it.
"""

from pathlib import Path
from typing import Final

from oms.datadir.folder import open_folder
from oms.datadir.processes import HISTORY, Processes, Program
from oms.datadir.programs import PROGRAMS

_MARKER: Final = f"{HISTORY}.on-demand"


def allow(data: Path) -> None:
    (data / _MARKER).touch(mode=0o600)


def forbid(data: Path) -> None:
    (data / _MARKER).unlink(missing_ok=True)


def is_allowed(data: Path) -> bool:
    return (data / _MARKER).exists()


def is_unstarted(data: Path) -> bool:
    """Whether the process runs on demand, and is not running now."""
    if not is_allowed(data):
        return False
    folder = open_folder(data)
    return Processes(folder.run, folder.logs).pid(HISTORY) is None


def start_if_allowed(data: Path) -> bool:
    """Start the process unless it is running. Returns False if the venue has no marker."""
    if not is_allowed(data):
        return False
    folder, settings = open_folder(data), data / f"{HISTORY}.toml"
    processes = Processes(folder.run, folder.logs)
    with processes.locked():
        settings.touch(mode=0o600)
        processes.start(Program(HISTORY, PROGRAMS[HISTORY], settings))
    return True
