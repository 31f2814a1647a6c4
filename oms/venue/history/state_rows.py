"""Stores the engine's snapshot in the table `state_rows`, in parts of bounded size.

SQLite limits a row to a billion bytes, and a snapshot can be much larger. The table has no row in
`sums`, because a snapshot contains a checksum.
"""

import io
import sqlite3
from typing import Final

PART_BYTES_MAX: Final = 128 << 10  # SQLite copies each row, and this size stays in the CPU's cache.


def write_state(db: sqlite3.Connection, log_index: int, snapshot: bytes) -> None:
    """Replace the stored snapshot, within the caller's transaction."""
    view = memoryview(snapshot)
    starts = range(0, len(view), PART_BYTES_MAX)
    db.executemany(
        "REPLACE INTO state_rows VALUES (?, ?, ?)",
        ((part, log_index, view[at : at + PART_BYTES_MAX]) for part, at in enumerate(starts, 1)),
    )
    db.execute("DELETE FROM state_rows WHERE part > ?", (len(starts),))


def read_state(db: sqlite3.Connection, table: str) -> tuple[int, bytes] | None:
    """Return the log index and the snapshot, or None if the table is empty. Raises: ValueError.

    The table `state` of older layouts has the same form, with one row.
    """
    log_indexes: set[int] = set()
    snapshot = io.BytesIO()  # Unlike a join of the parts, this needs the memory only once.
    query = f"SELECT log_index, data FROM {table} ORDER BY rowid"  # noqa: S608 - not user input
    for log_index, data in db.execute(query):
        if not isinstance(data, bytes):
            raise ValueError("the data is not a snapshot")  # noqa: TRY004 - the file is damaged
        log_indexes.add(log_index)
        snapshot.write(data)
    if len(log_indexes) > 1:
        raise ValueError("its rows have different log indexes")
    return (log_indexes.pop(), snapshot.getvalue()) if log_indexes else None
