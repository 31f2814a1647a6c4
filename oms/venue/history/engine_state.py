"""Restores the engine from the snapshot in the reporting database.

The snapshot contains a checksum, which detects a missing or altered row, and also its log index.
"""

import sqlite3

from oms._core.engine import Engine
from oms.venue.history.state_rows import read_state


def stored_engine(db: sqlite3.Connection, table: str = "state_rows") -> Engine:
    """Return a new engine if the table is empty. Raises: ValueError if its rows are unusable."""
    engine = Engine()
    if stored := read_state(db, table):
        log_index, snapshot = stored
        engine.restore(snapshot)
        if engine.applied_index != log_index:
            raise ValueError(
                f"its log index is {log_index}, but its snapshot has {engine.applied_index}"
            )
    return engine
