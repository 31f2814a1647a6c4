"""Keeps the database of an unfinished rebuild, so that the next rebuild can resume it.

Called by `oms report rebuild`, which holds the directory's lock. The file has its own name, because
every report deletes the unfinished file of a migration.
"""

import contextlib
import sqlite3
from collections.abc import Callable
from pathlib import Path
from typing import Final

from oms.errors import StorageError
from oms.venue.history.checks import damaged
from oms.venue.history.gaps import LogGapError
from oms.venue.history.store import BUSY_S, Store, beside, drop_unfinished, hash_of
from oms.venue.history.writing.following import Entries, open_projector

SUFFIX: Final = ".rebuilding"
_JOURNALS: Final = ("-wal", "-shm", "-journal")

Adopt = Callable[[Store], None]  # It raises StorageError for the tables of another saved log.


def open_unfinished(path: Path, cluster_id: str, entries: Entries, adopt: Adopt) -> Store:
    """Open the database that will replace the one at `path`. Raises: SettingsError.

    That of an earlier rebuild is kept if it is intact and belongs to this log.
    """
    beside(path).close()  # This fails if the file at `path` must not be replaced.
    drop_unfinished(path)
    unfinished = Path(f"{path.resolve() if path.is_symlink() else path}{SUFFIX}")
    if not _can_resume(unfinished, cluster_id, entries, adopt):
        for suffix in ("", *_JOURNALS):
            Path(f"{unfinished}{suffix}").unlink(missing_ok=True)
    return Store(unfinished)


def has_other_entries(path: Path, cluster_id: str, entries: Entries) -> bool:
    """Whether the database at `path` ends with an entry that this log lacks.

    After a restore, it can be the only record of the lost trades. It may have any layout.
    """
    if not path.exists():
        return False
    try:
        with contextlib.closing(sqlite3.connect(path, timeout=BUSY_S)) as db:
            row = db.execute("SELECT cluster_id, log_index, entry_hash FROM progress").fetchone()
    except sqlite3.DatabaseError:
        return True  # Nothing proves that the log has its content.
    if row is None:
        return False
    try:
        last = next(entries(row[1]), None)
    except LogGapError:
        return True
    return last is None or bool(row != (cluster_id, last[0], hash_of(last[1])))


def _can_resume(path: Path, cluster_id: str, entries: Entries, adopt: Adopt) -> bool:
    if path.is_symlink() or not path.exists():
        return False
    try:
        with contextlib.closing(Store(path)) as store:
            if damaged(store.db):
                return False
            adopt(store)
            open_projector(store, cluster_id, entries)
    except StorageError, sqlite3.DatabaseError:
        return False
    return True
