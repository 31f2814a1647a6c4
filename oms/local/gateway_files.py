"""Selects the files of the operator's directory of which a gateway's host needs a copy.

Called wherever such a host is set up: for a new or restored venue, a new gateway, and a replaced
host. Paths are relative to the directory. The owner's key is never among them.
"""

from collections.abc import Collection
from fnmatch import fnmatchcase
from pathlib import Path
from typing import Final

from oms.config.fix import FILE_NAME as FIX_FILE
from oms.config.tls import PRIVATE_NETWORK_FILE
from oms.datadir.processes import TIMETABLE
from oms.wire.transport.keys import API_KEYS

API_PROTOCOLS: Final = ("http", "grpc")  # They read the reporting database and the schedule.
SCHEDULE_FILES: Final = (f"{TIMETABLE}.toml", f"{TIMETABLE}.suspended")
_PATTERNS: Final = {
    "fix": (FIX_FILE,),
    "fix-md": (FIX_FILE,),
    "grpc": SCHEDULE_FILES,
    "http": (*SCHEDULE_FILES, f"keys/{API_KEYS}*[0-9]"),
}


def is_needed(path: str, protocols: Collection[str]) -> bool:
    """Whether a gateway of one of these protocols reads the file."""
    patterns = (
        one for name in protocols for one in (*_PATTERNS.get(name, ()), PRIVATE_NETWORK_FILE)
    )
    return any(fnmatchcase(path, one) for one in patterns)


def needed_from(operators: Path, protocols: Collection[str]) -> list[str]:
    """Return the existing files that gateways of these protocols read."""
    found = [*operators.iterdir(), *(operators / "keys").iterdir()]
    paths = sorted(str(path.relative_to(operators)) for path in found)
    return [path for path in paths if is_needed(path, protocols)]
