"""Fills a new generation of a backup with the files of a running node and its venue.

A file that has not changed since the previous generation is not copied again, but linked. It is not
read either, if it is archived and its copy still has the recorded size and time. The node is only
read. If it moves a file meanwhile, FileNotFoundError is raised, and the caller starts over.
"""

import contextlib
import errno
import os
import time
from pathlib import Path
from typing import Final

from oms.config import GatewaySettings, NodeSettings, load
from oms.datadir.folder import DataFolder
from oms.local import administering
from oms.local.backup.kept import (
    NODE,
    SETTINGS,
    VENUE,
    Backup,
    KeptFile,
    damaged,
    names_below,
    sha256_of,
)
from oms.local.backup.selection import ADMINISTERS, ROBOTS_FILE, ROBOTS_OMITTED, shared_files
from oms.local.backup.twins import Twins
from oms.runtime.paced_writer import STEP_BYTES, PacedWriter
from oms.venue.node.events.event_file import ARCHIVE, EVENTS
from oms.venue.node.events.stored_files import is_stored, node_files
from oms.venue.node.recovery import skip_orders
from oms.venue.replication.packed_file import PACKED
from oms.venue.replication.stored_log import SEGMENT

_ARCHIVED: Final = f"{NODE}/{ARCHIVE}/"
_CURRENT_EVENTS: Final = f"{NODE}/{EVENTS}"
_BAD_SECTOR: Final = frozenset({errno.EIO, errno.EBADMSG})


class Generation:
    """A generation that is being written to `content`."""

    def __init__(self, content: Path, backup: Path, previous: Backup | None) -> None:
        """`previous` is the current generation of `backup`, if its files may be reused."""
        self._content = content
        self._backup = backup
        self._previous_content = backup if previous is None else previous.content(backup)
        self._previous = {} if previous is None else _files_of(previous, self._previous_content)
        self._source_mtimes_ns: dict[str, int] = {}
        self._linked_sha256: dict[str, str] = {}  # These files have been synced before.
        self._twins = Twins()
        self.copied_archive: list[Path] = []  # The archived files that were not linked.

    def copy_node(self, node: Path, *, may_link: bool) -> None:
        """Snapshots and events are copied before the journal, so that the journal covers them."""
        depth = len(node.parts)
        for source in sorted(node_files(node), key=lambda path: path.parts[depth] == "journal"):
            name = "/".join((NODE, *source.parts[depth:]))
            stat = source.stat()
            self._source_mtimes_ns[name] = stat.st_mtime_ns
            old = self._previous.get(name)
            is_unchanged = (
                old is not None
                and (old.size, old.source_mtime_ns) == (stat.st_size, stat.st_mtime_ns)
                and name != _CURRENT_EVENTS  # Its copy is appended to, so it cannot be shared.
            )
            target = self._content / name
            if twin := self._twins.link(stat, target):
                if sha256 := self._linked_sha256.get(str(twin.relative_to(self._content))):
                    self._linked_sha256[name] = sha256
            elif not (may_link and is_unchanged and self._link(name)):
                _copy(source, target)
                if name.startswith(_ARCHIVED):
                    _set_time(target, stat.st_mtime_ns)
                    self.copied_archive.append(target)
            self._twins.add(stat, target)

    def copy_stopped_node(self, node: Path) -> list[Path]:
        """Return the copy's paths of the files outside the journal that the disk cannot read."""
        unread = []
        for source in node_files(node):
            target = self._content / NODE / source.relative_to(node)
            try:
                stat = source.stat()
                if not self._twins.link(stat, target):
                    _copy(source, target)
                    self._twins.add(stat, target)
            except OSError as error:
                is_needed = (
                    source.parent == node / "journal" or source.name == skip_orders.FILE_NAME
                )
                if is_needed or error.errno not in _BAD_SECTOR:
                    raise
                target.unlink(missing_ok=True)
                unread.append(target)
        return unread

    def keep_earlier_days(self, *, has_same_segments: bool) -> None:
        """Days that the node lacks stay in the backup. Two nodes' segments cannot be mixed."""
        for name, old in self._previous.items():
            if name in self._source_mtimes_ns or (SEGMENT.search(name) and not has_same_segments):
                continue
            forms = (name.removesuffix(PACKED), name.removesuffix(PACKED) + PACKED)
            if name.startswith(_ARCHIVED) and not any(
                (self._content / form).exists() for form in forms
            ):
                self._source_mtimes_ns[name] = old.source_mtime_ns
                if not self._link(name):
                    why = f"{name} is missing or changed, and the node no longer has that file"
                    raise damaged(self._backup, why)

    def copy_settings_and_venue(self, folder: DataFolder) -> None:
        """Raises: SettingsError if a restore could not read one of the settings files."""
        venue = folder.venue
        nodes = {one.node_id: folder.node_settings(one.node_id) for one in venue.nodes}
        settings = nodes | {one.name: folder.gateway_settings(one.name) for one in venue.gateways}
        gateways = []
        for name, file in settings.items():
            if not file.is_file():
                continue
            _copy(file, self._content / SETTINGS / f"{name}.toml")
            if name in nodes:
                load(file, NodeSettings)
            else:
                gateways.append(load(file, GatewaySettings))
                if administering.is_on(folder, name):
                    (self._content / SETTINGS / f"{name}{ADMINISTERS}").touch(mode=0o600)
        if (folder.path / ROBOTS_FILE).exists():
            (self._content / SETTINGS / ROBOTS_OMITTED).touch(mode=0o600)
        for file in shared_files(folder, gateways):
            _copy(file, self._content / VENUE / file.name)

    def sync_and_list(self) -> list[KeptFile]:
        files = []
        for name in names_below(self._content):
            path = self._content / name
            if name not in self._linked_sha256:
                with path.open("rb") as file:
                    os.fsync(file.fileno())
            mtime_ns = self._source_mtimes_ns.get(name, 0)
            sha256 = self._linked_sha256.get(name) or sha256_of(path)
            files.append(KeptFile(name, path.stat().st_size, sha256, mtime_ns))
        return files

    def _link(self, name: str) -> bool:
        """Reuse a file of the previous generation. Return False if that file is damaged."""
        old, new = self._previous_content / name, self._content / name
        if not _is_intact(old, self._previous[name]):
            return False
        new.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
        try:
            os.link(old, new)
        except OSError:  # Some file systems have no hard links.
            _copy(old, new)
        else:
            if name.startswith(_ARCHIVED):  # A snapshot may still be replaced.
                self._linked_sha256[name] = self._previous[name].sha256
        return True


def _is_intact(copy: Path, file: KeptFile) -> bool:
    """Only `oms backup --verify` finds damage that keeps an archived file's size and time."""
    if not copy.is_file():
        return False
    stat, is_archived = copy.stat(), file.path.startswith(_ARCHIVED)
    if is_archived and (stat.st_size, stat.st_mtime_ns) == (file.size, file.source_mtime_ns):
        return True
    if file.sha256 not in {"", sha256_of(copy)}:
        return False
    if is_archived:
        _set_time(copy, file.source_mtime_ns)
    return True


def _set_time(copy: Path, mtime_ns: int) -> None:
    """If the file system cannot store this time, each backup compares the file's checksum."""
    with contextlib.suppress(OSError):
        os.utime(copy, ns=(mtime_ns, mtime_ns))


def archived_days(kept: Backup, backup: Path) -> list[str]:
    """The trading dates, as YYYYMMDD, of which a backup has archived files."""
    names = _files_of(kept, kept.content(backup))
    return sorted({name.split("/")[2] for name in names if name.startswith(_ARCHIVED)})


def _files_of(kept: Backup, content: Path) -> dict[str, KeptFile]:
    """Format 1 lists no files. They have no checksum here, and never count as unchanged."""
    files = kept.files or [KeptFile(name, -1, "", 0) for name in names_below(content, f"{NODE}/")]
    return {file.path: file for file in files if is_stored(file.path.removeprefix(f"{NODE}/"))}


def _copy(source: Path, target: Path) -> None:
    target.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
    with source.open("rb") as old, open(target, "xb", opener=_open_privately) as new:
        writer = PacedWriter(new.fileno(), time.sleep)
        while piece := old.read(STEP_BYTES):
            writer.write(piece)


def _open_privately(path: str, flags: int) -> int:
    return os.open(path, flags, 0o600)
