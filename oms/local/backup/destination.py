"""The directory that a backup is written to: claiming it, and switching between generations.

Only files that are known to be Quorate's are ever removed. These are the numbered directories
beside `generations/lock`, and the files of a format 1 backup that a new generation has replaced.
"""

import contextlib
import fcntl
import os
import shutil
from collections.abc import Iterator
from pathlib import Path
from typing import Final

import msgspec

from oms.config import SettingsError
from oms.datadir.folder import OF_THE_STORAGE
from oms.datadir.privacy import make_private
from oms.errors import StorageError
from oms.local.backup.kept import (
    FILE,
    GENERATIONS,
    LOCK,
    NODE,
    READ,
    SETTINGS,
    VENUE,
    Backup,
    read_backup,
    toml_of,
)
from oms.runtime.atomic_files import STAGED_SUFFIX, sync_folder, write_whole
from oms.venue.replication.journal_archive import make_folder

_FOLLOWER: Final = "follower.lock"
_NAMES_SHOWN: Final = 4
SET_ASIDE: Final = "set-aside"


class Destination:
    """A directory that this process has locked for writing a backup."""

    def __init__(self, path: Path) -> None:
        self.path = path
        self.current = read_backup(path) if (path / FILE).exists() else None
        self.next_number = 1 if self.current is None else self.current.generation + 1
        self.next_content = path / GENERATIONS / str(self.next_number)

    def switch_to(self, new: Backup) -> None:
        """Make the next generation current. Its files must have been synced."""
        directories = [parent for parent, _, _ in self.next_content.walk(top_down=False)]
        for directory in (*directories, self.next_content.parent):
            sync_folder(directory)
        make_private(self.path)
        write_whole(self.path / FILE, toml_of(new))
        if self.current is not None and not self.current.generation:
            self._retire_format_1(new)
        if new.has_several_hosts:
            (self.path / VENUE).mkdir(mode=0o700, exist_ok=True)

    def remove_other_generations(self) -> None:
        """Remove what is unfinished or superseded. The file on disk decides what is current."""
        current = 0
        if (self.path / FILE).exists():
            current = read_backup(self.path).generation
            sync_folder(self.path)  # An interrupted run may have renamed it without a sync.
        for path in (self.path / GENERATIONS).iterdir():
            if path.name.isdecimal() and (not current or path.name != str(current)):
                shutil.rmtree(path)

    def _retire_format_1(self, new: Backup) -> None:
        """Format 1 has no list of files. A name counts as its own if the new generation has it."""
        retired = self.path / GENERATIONS / "0"
        retired.mkdir(mode=0o700)
        for part in (NODE, SETTINGS, VENUE):
            for own in new.content(self.path).glob(f"{part}/*"):
                with contextlib.suppress(FileNotFoundError):
                    (self.path / part / own.name).rename(retired / f"{part}-{own.name}")
            with contextlib.suppress(OSError):  # It contains other files.
                (self.path / part).rmdir()

    def set_aside_added_files(self) -> None:
        """The current generation is going to be removed, so it must contain only its own files."""
        if self.current is None or not self.current.generation:
            return
        for path in self.current.unlisted_files(self.path):
            target = self.path / SET_ASIDE / path.relative_to(self.path / GENERATIONS)
            while os.path.lexists(target):
                target = target.with_name(f"{target.name}~")
            make_folder(target.parent)
            path.rename(target)


@contextlib.contextmanager
def claimed(out: Path, *, data: Path, node: Path) -> Iterator[Destination]:
    """Lock `out` for a backup of the directories `data` and `node`. Raises: SettingsError."""
    _refuse_overlap(out, data, node)
    _refuse_foreign_files(out)
    make_folder(out / GENERATIONS)
    lock = os.open(out / GENERATIONS / LOCK, os.O_RDWR | os.O_CREAT, 0o600)
    try:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            why = "another command is writing, following, verifying or restoring it"
            do = "wait until that command has finished, or stop `oms backup --follow`"
            raise _unusable(out, why, do) from None
        sync_folder(out / GENERATIONS)
        destination = Destination(out)
        destination.set_aside_added_files()
        destination.remove_other_generations()
        try:
            yield destination
        finally:
            with contextlib.suppress(OSError):  # The next backup tries again.
                destination.remove_other_generations()
    finally:
        os.close(lock)


@contextlib.contextmanager
def held_for_reading(backup: Path) -> Iterator[None]:
    """Wait for a running `oms backup`, and keep another from removing the current generation."""
    with contextlib.ExitStack() as stack:
        with contextlib.suppress(OSError):  # Format 1 has no lock, and some file systems none.
            fcntl.flock(stack.enter_context((backup / GENERATIONS / LOCK).open()), fcntl.LOCK_SH)
        yield


@contextlib.contextmanager
def held_for_following(backup: Path) -> Iterator[None]:
    """Allow readers, but no other writer. Raises: SettingsError."""
    if not read_backup(backup).generation:
        raise _unusable(backup, "it has format 1", "run `oms backup` once more to convert it")
    with contextlib.ExitStack() as stack:
        lock = os.open(backup / GENERATIONS / LOCK, os.O_RDWR | os.O_CREAT, 0o600)
        stack.callback(os.close, lock)
        fcntl.flock(lock, fcntl.LOCK_SH)
        only_follower = os.open(backup / GENERATIONS / _FOLLOWER, os.O_RDWR | os.O_CREAT, 0o600)
        stack.callback(os.close, only_follower)
        try:
            fcntl.flock(only_follower, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            why = "another `oms backup --follow` is writing to it"
            raise _unusable(backup, why, "give each follower its own backup") from None
        yield


def mark_as_followed(backup: Path, kept: Backup) -> None:
    """From now on the backup counts as damaged if its followed entries are missing."""
    if not kept.is_followed:
        marked = msgspec.structs.replace(kept, is_followed=True).with_checksum()
        write_whole(backup / FILE, toml_of(marked))


def _refuse_overlap(out: Path, data: Path, node: Path) -> None:
    real = out.resolve()
    parts = [real / name for name in (GENERATIONS, NODE, SETTINGS, VENUE)]
    is_inside = real.is_relative_to(node.resolve()) or real == data.resolve()
    if is_inside or any(map(data.resolve().is_relative_to, parts)):
        why = f"the backup would overlap the venue's own files in {data}"
        raise _unusable(out, why, "give a new directory outside the data directory")
    if any(parent.name == GENERATIONS and (parent / LOCK).is_file() for parent in real.parents):
        raise _unusable(out, "it is inside another backup", "give a directory outside that backup")


def _refuse_foreign_files(out: Path) -> None:
    do = "give a new or empty directory, or one that contains an earlier backup"
    if not out.exists():
        return
    if not out.is_dir():
        raise _unusable(out, "it is not a directory", do)
    generations = out / GENERATIONS
    is_marked = (generations / LOCK).is_file()
    if (out / FILE).exists():
        # A copy of the backup may have lost the empty lock file.
        if read_backup(out).generation or is_marked or _is_missing_or_empty(generations):
            return
        raise _unusable(out, f"its {GENERATIONS} was not written by `oms backup`", do)
    own = set(OF_THE_STORAGE)
    if is_marked and any(path.name not in {LOCK, "1", *own} for path in generations.iterdir()):
        raise _unusable(out, f"it is a backup that has lost its {FILE}", "give a new directory")
    if is_marked:  # The first backup was interrupted.
        own |= {GENERATIONS, f"{FILE}{STAGED_SUFFIX}"}
    elif _is_missing_or_empty(generations):
        own.add(GENERATIONS)
    if foreign := sorted(path.name for path in out.iterdir() if path.name not in own):
        shown = ", ".join(foreign[:_NAMES_SHOWN]) + (" ..." if foreign[_NAMES_SHOWN:] else "")
        raise _unusable(out, f"it is not a backup, and contains other files: {shown}", do)


def _is_missing_or_empty(path: Path) -> bool:
    return not path.exists() or (path.is_dir() and not any(path.iterdir()))


def _unusable(out: Path, why: str, do: str) -> SettingsError:
    return StorageError(what=f"cannot write a backup to {out}", why=why, do=do, read=READ)
