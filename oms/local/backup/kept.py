"""The format of a backup directory.

    backup.toml             the current generation: where its log ends, and its files' checksums
    generations/lock        marks the directory as Quorate's, and is locked while it is in use
    generations/N/node/     one node's directory: its journal, archive, snapshots and event log
    generations/N/settings/ the settings of each node and gateway on that host
    generations/N/venue/    the other files that a restore needs (selection.py)
    generations/N/followed/ the later entries that `oms backup --follow` has added (followed.py)
    venue/                  for a venue on several hosts, the files that the operator adds
    set-aside/N/            files that others had added to generation N

A new generation is written beside the current one. Replacing `backup.toml` makes it current. Format
1 has no generations and no checksums: `node/`, `settings/` and `venue/` are at the top.
"""

import hashlib
import os
from collections.abc import Iterator, Mapping
from functools import lru_cache
from operator import attrgetter
from pathlib import Path
from typing import Final

import msgspec

from oms.config import SettingsError, read_utf8
from oms.config.toml_files import parse_toml
from oms.datadir.folder import GatewayAddress, to_toml
from oms.errors import InvalidArgument, StorageError
from oms.runtime.atomic_files import STAGED_SUFFIX
from oms.venue.node.recovery.snapshot_shelf import NodeFolder

FILE: Final = "backup.toml"
GENERATIONS: Final = "generations"
LOCK: Final = "lock"
NODE: Final = "node"
VENUE: Final = "venue"
SETTINGS: Final = "settings"
FOLLOWED: Final = "followed"
_FOLLOWED_FILES: Final = ("entries", "end.toml", f"end.toml{STAGED_SUFFIX}")
FORMAT_VERSION: Final = 2
READ: Final = "docs/backup.md, Back up the venue"
READ_FOLLOW: Final = "docs/backup.md, Continuous backup"
READ_RESTORE: Final = "docs/backup.md, Restore a backup"


class KeptFile(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """One file of a generation."""

    path: str  # Relative to the generation.
    size: int
    sha256: str
    source_mtime_ns: int  # The next backup reuses the file if its source still has this time.


class Backup(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The fields of `backup.toml`. Format 1 has only those without a default."""

    format_version: int
    cluster_id: str
    node_id: str  # The node whose directory was copied.
    log_index: int  # The backup ends here. Later entries in its journal are ignored.
    digest: str  # Of the state after that entry, as 16 hexadecimal digits.
    timestamp_ns: int  # When the venue had that state.
    nodes: list[str]
    gateways: list[GatewayAddress]
    time_zone: str
    generation: int = 0
    last_entry_ns: int = 0
    has_several_hosts: bool = False
    is_offline: bool = False  # It was copied from a stopped node, without a leader's confirmation.
    is_followed: bool = False  # The generation continues in `followed/`.
    first_log_index: int = 1  # It is higher if the earliest days are missing.
    files: list[KeptFile] = []
    checksum: str = ""  # Of all other fields.

    def content(self, backup: Path) -> Path:
        """The directory that contains `node/`, `settings/` and `venue/`."""
        return backup / GENERATIONS / str(self.generation) if self.generation else backup

    def node(self, backup: Path) -> NodeFolder:
        path = self.content(backup) / NODE
        return NodeFolder(path, self.node_id, int(self.cluster_id, 16), "core")

    def unlisted_files(self, backup: Path) -> list[Path]:
        listed = {file.path for file in self.files}
        listed |= {f"{FOLLOWED}/{name}" for name in _FOLLOWED_FILES}
        content = self.content(backup)
        return [content / name for name in names_below(content) if name not in listed]

    def files_in(self, backup: Path, part: str) -> list[Path]:
        """The backup's own files below `node/`, `settings/` or `venue/`."""
        content = self.content(backup)
        if not self.generation:
            return files_below(content / part)
        return [content / file.path for file in self.files if file.path.startswith(f"{part}/")]

    def with_checksum(self) -> "Backup":
        fields = msgspec.json.encode(msgspec.structs.replace(self, checksum=""))
        return msgspec.structs.replace(self, checksum=hashlib.sha256(fields).hexdigest())


def toml_of(kept: Backup) -> str:
    """Return the text of `backup.toml`. `to_toml` is too slow for thousands of files."""
    tables = (
        f"\n[[files]]\npath = {_quoted(file.path)}\nsize = {file.size}\n"
        f'sha256 = "{file.sha256}"\nsource_mtime_ns = {file.source_mtime_ns}\n'
        for file in kept.files
    )
    return to_toml(msgspec.structs.replace(kept, files=[])) + "".join(tables)


def _quoted(text: str) -> str:
    """A JSON string is valid TOML, except that TOML forbids the character DEL."""
    return msgspec.json.encode(text).decode().replace("\x7f", "\\u007f")


def read_backup(path: Path) -> Backup:
    """Read and check `backup.toml`, but not the files that it lists. Raises: SettingsError."""
    if not (path / FILE).is_file():
        if path.is_dir():
            why = f"it has no {FILE}, which `oms backup` writes when a backup is complete"
        else:
            why = "it is a file, not a directory" if path.exists() else "it does not exist"
        raise InvalidArgument(
            what=f"there is no backup in {path}",
            why=why,
            do="give the directory that `oms backup` has written, or run that command again",
            read=READ,
        )
    try:
        fields = _parse(read_utf8(path / FILE))
        _refuse_newer_format(path, fields.get("format_version"))
        kept = msgspec.convert(fields, Backup)
        int(kept.cluster_id, 16)
    except (OSError, ValueError) as error:
        raise damaged(path, f"{FILE} cannot be read: {error}") from error
    is_format_1 = kept.format_version == 1 and not (kept.generation or kept.files or kept.checksum)
    if not is_format_1 and kept != kept.with_checksum():
        raise damaged(path, f"{FILE} does not match its own checksum")
    return kept


@lru_cache(maxsize=1)
def _parse(text: str) -> Mapping[str, object]:
    """A backup reads the file several times, and an old venue's file lists thousands of files."""
    return parse_toml(text)


def _refuse_newer_format(path: Path, version: object) -> None:
    if isinstance(version, int) and version > FORMAT_VERSION:
        raise StorageError(
            what=f"cannot read the backup in {path}",
            why=f"{FILE} has format {version}, but this release reads only up to {FORMAT_VERSION}",
            do="use the release that wrote the backup, or a newer one",
            read=READ,
        )


def damaged(backup: Path, why: str) -> SettingsError:
    return StorageError(
        what=f"the backup in {backup} is damaged",
        why=why,
        do="copy the backup again from its origin, or make a new backup in a new directory",
        read=READ,
    )


def sha256_of(path: Path) -> str:
    with path.open("rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()


def files_below(directory: Path) -> list[Path]:
    """Hidden files, such as those that file managers add, are not part of a backup."""
    return [directory / name for name in names_below(directory)]


def names_below(directory: Path, prefix: str = "") -> Iterator[str]:
    """Yield the relative names of `files_below` in order, without the cost of a Path for each."""
    try:
        entries = sorted(os.scandir(f"{directory}/{prefix}"), key=attrgetter("name"))
    except (FileNotFoundError, NotADirectoryError, PermissionError):
        return
    for entry in entries:
        if entry.is_dir(follow_symlinks=False):
            yield from names_below(directory, f"{prefix}{entry.name}/")
        elif not entry.name.startswith(".") and os.path.isfile(entry):  # noqa: PTH113
            yield prefix + entry.name
