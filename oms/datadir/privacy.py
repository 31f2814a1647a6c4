"""Closes a data directory to other users, whatever has created its files.

Called when a directory is formatted, before each start of a process, and for each backup. Only
permissions of the group and of others are removed, and only from this user's own files. Root acts
for the directory's owner, and keeps root's files readable by that user. Symbolic links are followed
only to the reporting database. For the one exception, see docs/reports.md, Give other users access.
"""

import contextlib
import os
import stat
from pathlib import Path
from typing import Final

# A secret that others could read is refused at the start, so that the operator learns of it.
_KEYS: Final = "keys"
BOTS: Final = "bots"  # The files of bots keep their modes, so only this directory is closed.
_HISTORY: Final = "history"
_DATABASE: Final = "history.sqlite"
_DATABASE_SUFFIXES: Final = ("", "-wal", "-shm", "-journal")


def make_private(data: Path) -> None:
    """Remove other users' access to the directory and to everything in it."""
    data = data.resolve()
    history = data / _HISTORY
    is_shared = _group_of(history) not in {None, _group_of(data / _KEYS)}
    of_readers = stat.S_IRWXG if is_shared else 0
    owner = os.geteuid() or data.stat().st_uid
    _restrict(data, owner, stat.S_IXGRP & of_readers)
    for parent, directories, files in data.walk():
        for path in (parent / name for name in directories + files):
            is_for_readers = is_shared and path.is_relative_to(history)
            _restrict(path, owner, of_readers if is_for_readers else 0)
        if parent == data:
            directories[:] = set(directories) - {_KEYS, BOTS}
    database = (history / _DATABASE).resolve()
    for suffix in _DATABASE_SUFFIXES:
        _restrict(database.with_name(database.name + suffix), owner, of_readers)


def _restrict(path: Path, owner: int, kept: int) -> None:
    # Running processes remove files, and some file systems have no permissions.
    with contextlib.suppress(OSError):
        found = path.lstat()
        removed = found.st_mode & (stat.S_IRWXG | stat.S_IRWXO) & ~kept
        if removed and found.st_uid == owner and not stat.S_ISLNK(found.st_mode):
            path.chmod(stat.S_IMODE(found.st_mode) & ~removed)


def _group_of(path: Path) -> int | None:
    try:
        return path.stat().st_gid
    except OSError:
        return None
