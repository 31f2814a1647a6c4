"""Selects the files of a data directory that a backup contains, apart from those of the node.

Only files that a restore needs are selected, by name. The sample venue's logins and the settings of
simulated traders are never selected, because they contain passwords in clear text.
"""

from collections.abc import Container, Iterable, Iterator
from pathlib import Path
from typing import Final

from oms.config import GatewaySettings, load
from oms.config.fix import FILE_NAME as FIX_FILE
from oms.config.fix import FixSettings
from oms.config.venue_kind import PAPER_FILE, RESET_FILE
from oms.datadir.folder import DataFolder
from oms.datadir.processes import COUNTERPARTY, HISTORY, ROBOTS, TIMETABLE
from oms.wire.transport import keys

ROBOTS_FILE: Final = f"{ROBOTS}.toml"
TIMETABLE_FILE: Final = f"{TIMETABLE}.toml"
SUSPENSION_FILE: Final = f"{TIMETABLE}.suspended"
SCHEDULE_FILES: Final = (TIMETABLE_FILE, SUSPENSION_FILE, f"{TIMETABLE}.phases")
ADMINISTERS: Final = ".administers"  # An empty file in `settings/` marks such a gateway.
ROBOTS_OMITTED: Final = f"{ROBOTS}.omitted"  # This empty file in `settings/` replaces ROBOTS_FILE.
_NEEDED: Final = (
    "genesis.bin",
    FIX_FILE,
    *SCHEDULE_FILES,
    f"{HISTORY}.toml",
    f"{HISTORY}.off",
    f"{HISTORY}.on-demand",
    f"{COUNTERPARTY}.toml",
    RESET_FILE,
    PAPER_FILE,
    "resets.txt",
    "price-paths.json",
)


def shared_files(folder: DataFolder, gateways: Iterable[GatewaySettings]) -> list[Path]:
    """Return the files for `venue/`. Raises: SettingsError if `fix.toml` is invalid."""
    data = folder.path
    tls = [one.name for one in tls_files(data, gateways) if one.parent.resolve() == data.resolve()]
    paths = {*(data / name for name in (*_NEEDED, *tls)), *folder.keys.glob(f"{keys.API_KEYS}*")}
    return sorted(path for path in paths if path.is_file())


def has_schedule(names: Container[str]) -> bool:
    """Whether a venue with these files follows a schedule. `oms up` gives a paper venue one."""
    return TIMETABLE_FILE in names or PAPER_FILE in names


def tls_files(data: Path, gateways: Iterable[GatewaySettings]) -> Iterator[Path]:
    """Yield the certificates and private keys that the settings name. Raises: SettingsError."""
    settings: list[GatewaySettings | FixSettings] = [*gateways]
    if (data / FIX_FILE).is_file():
        settings.append(load(data / FIX_FILE, FixSettings))
    for one in settings:
        yield from (data / name for name in (one.tls_certificate, one.tls_key) if name)
