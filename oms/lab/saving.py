"""Writes the files of `Market.save` and `Market.chart`.

Like `open(path, "w")`, these methods overwrite the file that the caller names, and follow symbolic
links. They never overwrite a file of a venue or a backup. The old file is replaced by a rename, so
that it survives a failure, and so that a market which has mapped it into memory can still read it.
"""

import errno
import os
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import asdict
from pathlib import Path
from typing import Final

from msgspec.structs import astuple

from oms.config import SettingsError
from oms.datadir.folder import JOURNAL, VENUE_FILE
from oms.errors import InvalidArgument
from oms.lab.user_path import user_path
from oms.local.backup import kept
from oms.runtime.output_files import Recognizer, replaced_file
from oms.venue.history.log_files import LogFile
from oms.venue.history.log_header import MAGIC, Description, SavedTerms, ScaledUnits
from oms.wire.transport.published_keys import CLUSTER_FILE
lazy from oms.lab.backtest.terms import Terms
lazy from oms.replay.units import Units

# A directory is recognized by any one of these groups of entries. A single name would not do: a
# project may well have a `venue.toml` with its configuration.
_SIGNS_OF_A_VENUE: Final = (
    (VENUE_FILE, "keys"),
    (CLUSTER_FILE, "keys"),
    (JOURNAL, f"{JOURNAL}/vote"),  # A node's directory may be on a disk of its own.
)
_SIGNS_OF_A_BACKUP: Final = ((kept.FILE, kept.GENERATIONS), (kept.FILE, kept.NODE))
_LOGS_OF_A_VENUE: Final = ("genesis.bin", "reset.bin")  # They begin like a saved log.
_DESCRIPTOR_DIRECTORIES: Final = (Path("/dev"), Path("/dev/fd"), Path("/proc/self/fd"))
_CANNOT_RENAME: Final = (errno.EACCES, errno.EPERM, errno.EBUSY, errno.EROFS)
_SVG: Final = b"<svg "


def save(path: Path, parts: Sequence[bytes | bytearray | memoryview], is_own: Recognizer) -> None:
    """Write the parts to a file. `is_own` recognizes an earlier output in a venue's directory.

    Raises: OSError; FileExistsError for a file of a venue or a backup.
    """
    path = user_path(path)
    real = Path(os.path.realpath(path))
    if real.is_file():
        _refuse_protected(real, is_own)
    if not _is_written_in_place(path):
        try:
            with replaced_file(real, lambda _: True) as file:
                file.writelines(parts)
        except OSError as error:
            if error.errno not in _CANNOT_RENAME:
                raise
        else:
            return
    with suppress(FileExistsError):
        path.touch(mode=0o600, exist_ok=False)
    path.write_bytes(b"".join(parts))  # Copied first, because a part may be mapped from this file.


def save_chart(path: Path, drawing: str) -> None:
    """Write an SVG. Raises: InvalidArgument for the name of another format, and as `save` does."""
    extension = path.suffix[1:].lower()
    # A browser displays SVG under these extensions, and a name such as `gamma_0.5` has none.
    if extension[:1].isalpha() and extension not in ("svg", "html", "htm", "xml"):
        if (real := Path(os.path.realpath(user_path(path)))).is_file():
            _refuse_protected(real, is_chart)
        raise InvalidArgument(
            what=f"cannot write the chart to {path}",
            why=f"a chart is written only as SVG, but the name ends with {path.suffix}",
            do=f"use the name {path.with_suffix('.svg')}",
            read="docs/backtesting.md",
        )
    save(path, [drawing.encode()], is_chart)


def description_of(time_zone: str, units: Units | None, terms: Sequence[Terms]) -> Description:
    """The description in a log's header. Only a recorded day has scaled units and terms."""
    scaled = None if units is None else ScaledUnits(*astuple(units))
    return Description(time_zone, scaled, tuple(SavedTerms(**asdict(one)) for one in terms))


def is_saved_log(path: Path) -> bool:
    with path.open("rb") as file:
        if file.read(len(MAGIC)) == MAGIC:
            return True
    try:
        LogFile(path)
    except SettingsError:
        return False
    return path.name not in _LOGS_OF_A_VENUE


def is_chart(path: Path) -> bool:
    with path.open("rb") as file:
        return file.read(len(_SVG)) == _SVG


def _refuse_protected(path: Path, is_own: Recognizer) -> None:
    for directory in path.parents:
        if _has_any(directory, _SIGNS_OF_A_BACKUP):
            owner = "backup"
        elif _has_any(directory, _SIGNS_OF_A_VENUE) and not is_own(path):
            owner = "venue"
        else:
            continue
        reason = f"a file of the {owner} in {directory} is never overwritten"
        raise FileExistsError(errno.EEXIST, reason, str(path))


def _has_any(directory: Path, signs: Sequence[Sequence[str]]) -> bool:
    return any(all(os.path.lexists(directory / name) for name in names) for names in signs)


def _is_written_in_place(path: Path) -> bool:
    """Devices and pipes cannot be replaced, and a write-protected file must not be. An empty file
    has nothing to lose, and the caller may have it open, as with `NamedTemporaryFile`.
    """
    if not path.exists():
        return False
    if not path.is_file() or path.parent in _DESCRIPTOR_DIRECTORIES:
        return True
    return path.stat().st_size == 0 or not os.access(path, os.W_OK)
