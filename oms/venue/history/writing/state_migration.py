"""Migrates a reporting database of layout 6 in place.

Called by `following.py` under the writers' lock. One transaction splits the engine's state into
rows, and rebuilds two indexes of the fills. The table `state` is dropped, so a writer of the older
release fails instead of overwriting one part of the state.
"""

import sqlite3
from contextlib import closing
from pathlib import Path
from typing import Final

from oms.venue.history.state_rows import write_state
from oms.venue.history.store import BUSY_S, definitions_of, refuse_foreign

LAYOUT_WITH_ONE_ROW: Final = 6
_INDEXES: Final = ("fills_of_match", "busted_fills")
_STATISTICS: Final = (
    "INSERT INTO sqlite_stat1 VALUES ('fill_rows', 'fills_of_match', '10000000 2 1')"
)


def split_state(path: Path) -> None:
    """Raises: SettingsError for the database of another program."""
    table, *indexes = definitions_of("state_rows", *_INDEXES)
    with closing(sqlite3.connect(path, timeout=BUSY_S, isolation_level=None)) as db:
        refuse_foreign(db, path)
        db.execute("BEGIN IMMEDIATE")
        stored = db.execute("SELECT log_index, data FROM state").fetchall()
        db.execute("DROP TABLE state")
        db.execute(table)
        for log_index, snapshot in stored:
            write_state(db, log_index, snapshot)
        for name, definition in zip(_INDEXES, indexes, strict=True):
            db.execute(f"DROP INDEX {name}")
            db.execute(definition)
        db.execute(_STATISTICS)  # SQLite has deleted those of the former index.
        db.execute(f"PRAGMA user_version = {LAYOUT_WITH_ONE_ROW + 1}")
        db.execute("COMMIT")
