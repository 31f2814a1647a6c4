"""Finds out from the installed units whether systemd runs a venue.

Called by the commands and the control process, before they start or stop a process.
"""

from pathlib import Path
from typing import Final

from oms.datadir.folder import is_operators
from oms.service.units import NODE_UNIT, TIMETABLE_UNIT, data_of

ROOT: Final = Path("/")
_BOOTED: Final = "run/systemd/system"  # exists where systemd is the first process: sd_booted(3)


def is_service(data: Path, root: Path = ROOT) -> bool:
    """Whether systemd runs this folder's venue, or an operator's folder's timetable."""
    unit = root / (TIMETABLE_UNIT if is_operators(data) else NODE_UNIT)
    if not (root / _BOOTED).is_dir() or not unit.exists():
        return False
    served = data_of(unit.read_text("utf-8"))
    return served is not None and Path(served).resolve() == data.resolve()
