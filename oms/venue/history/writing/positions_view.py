"""Migrates a reporting database of layout 5, in which `positions` was a table, in place.

Called by `following.py` under the writers' lock. One short transaction renames the table and adds
the view, so the time does not depend on the database's size. The view returns the stored unrealized
profits until the next commit writes the prices.
"""

import sqlite3
from contextlib import closing
from pathlib import Path
from typing import Final

from oms.venue.history.store import BUSY_S, definitions_of, refuse_foreign

LAYOUT_WITH_TABLE: Final = 5
_RENAMING: Final = (
    "ALTER TABLE positions RENAME TO position_rows",
    "UPDATE sums SET name = 'position_rows' WHERE name = 'positions'",
    "INSERT INTO sums VALUES ('mark_rows', 0)",
    "UPDATE sqlite_stat1 SET idx = 'position_rows' WHERE idx = 'positions'",
    "UPDATE sqlite_stat1 SET tbl = 'position_rows' WHERE tbl = 'positions'",
    f"PRAGMA user_version = {LAYOUT_WITH_TABLE + 1}",
)


def add_positions_view(path: Path) -> None:
    """Raises: SettingsError for the database of another program."""
    added = definitions_of("mark_rows", "positions")
    with closing(sqlite3.connect(path, timeout=BUSY_S, isolation_level=None)) as db:
        refuse_foreign(db, path)
        # Other views, including those of users, must go on reading `positions`.
        db.execute("PRAGMA legacy_alter_table = ON")
        db.execute("BEGIN IMMEDIATE")
        for statement in (*_RENAMING, *added):
            db.execute(statement)
        db.execute("COMMIT")
