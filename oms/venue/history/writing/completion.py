"""Replaces a database that has rows of an older release with one that is built from the whole log.

Called by the process `history` in its pauses, and by a report that updates the database itself.
The existing database serves its readers meanwhile. It is replaced only by one that has reached the
same entry with the same digest, without a gap. Otherwise it stays, and is not tried again.
"""

import contextlib
import sqlite3
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Final

from oms.errors import QuorateError, StorageError
from oms.venue.history.store import Progress, Store, put_in_place
from oms.venue.history.writing.following import Entries, Entry, open_projector
from oms.venue.history.writing.older_rows import awaits_replay
from oms.venue.history.writing.projector import Projector
from oms.venue.history.writing.rebuilding import Adopt

SUFFIX: Final = ".completing"
_JOURNALS: Final = ("-wal", "-shm", "-journal")
# A writer creates `balanced` when it needs that table.
_OBJECTS: Final = """
SELECT name FROM main.sqlite_schema WHERE name <> 'balanced' AND name NOT LIKE 'sqlite%'
"""


class Completion:
    """The replay of the log beside the database at `path`."""

    def __init__(
        self, path: Path, cluster_id: str, entries: Entries, adopt: Adopt = lambda _: None,
        rest: Callable[[], None] = lambda: None,
    ) -> None:  # fmt: skip
        self._path, self._unfinished = path, Path(f"{path.resolve()}{SUFFIX}")
        self._cluster_id, self._entries, self._adopt, self._rest = cluster_id, entries, adopt, rest
        self._made: Store | None = None
        self._projector: Projector | None = None
        self._more: Iterator[Entry] | None = None  # The previous call has left these entries.

    def advance(self, must_pause: Callable[[], bool] = lambda: False) -> str:
        """Continue the replay while the caller holds the lock, and has no uncommitted rows.

        Returns the reason if the replay had to be given up.
        """
        with contextlib.closing(Store(self._path)) as older:
            wanted = older.progress()
            if wanted is None or not awaits_replay(older.db):
                self._discard()
                return ""
            try:
                made = self._replay(older, wanted, must_pause)
            except (QuorateError, sqlite3.Error) as error:
                self._discard()
                older.add("UPDATE migrations SET is_tried = 1", [()])
                return str(error)
        if made is not None:
            put_in_place(made, self._path)
            self.close()
        return ""

    @property
    def has_file(self) -> bool:
        """Whether a replay has begun. After a rebuild, `advance` deletes its file."""
        return self._unfinished.exists()

    def close(self) -> None:
        if self._made is not None:
            self._made.close()
        self._made = self._projector = self._more = None

    def _replay(
        self, older: Store, wanted: Progress, must_pause: Callable[[], bool]
    ) -> Store | None:
        """Return the new database once it is complete. Raises: QuorateError, sqlite3.Error."""
        projector = self._open_projector()
        if own := {*older.db.execute(_OBJECTS)} - {*projector.store.db.execute(_OBJECTS)}:
            raise _given_up(f"it has objects that Quorate did not create, such as {min(own)[0]}")
        entries, self._more = self._more or self._entries(projector.next_index), None
        while projector.next_index <= wanted.log_index and (entry := next(entries, None)):
            projector.apply(*entry)
            self._rest()
            if projector.is_full:
                projector.commit()
            if must_pause():
                self._more = entries
                break
        if projector.next_index <= wanted.log_index:
            projector.commit()
            return None
        projector.commit(is_whole=True)
        reached = projector.progress
        assert reached is not None
        if (reached.log_index, reached.digest) != (wanted.log_index, wanted.digest):
            raise _given_up("the log does not lead to its state")
        return projector.store

    def _open_projector(self) -> Projector:
        """Another process may have continued the replay since the previous call."""
        made, projector = self._made, self._projector
        if made and projector and not made.is_replaced and projector.progress == made.progress():
            return projector
        self.close()
        made = self._made = Store(self._unfinished)
        made.rest = self._rest
        self._adopt(made)
        made.set_bulk_writing(is_on=True)
        self._projector = open_projector(made, self._cluster_id, self._entries)
        if made.db.execute("SELECT 1 FROM gaps").fetchone():
            raise _given_up("a part of the log no longer exists")
        return self._projector

    def _discard(self) -> None:
        self.close()
        for suffix in (*_JOURNALS, ""):
            Path(f"{self._unfinished}{suffix}").unlink(missing_ok=True)


def _given_up(why: str) -> StorageError:
    return StorageError(
        what="the reporting database of an older release was not replaced",
        why=why,
        do="run `oms report rebuild`",
        read="docs/reference/stored-formats.md, Reporting database",
    )
