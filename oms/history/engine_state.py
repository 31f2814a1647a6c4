"""Restores the engine from the table `state` of the reporting database.

That table has no row in `sums`. Its snapshot contains a checksum, and also the log index.
"""

import sqlite3

from oms._core.engine import Engine


def stored_engine(db: sqlite3.Connection, table: str = "state") -> Engine:
    """Return a new engine if the table is empty. Raises: ValueError if its row is unusable."""
    engine = Engine()
    query = f"SELECT log_index, data FROM {table}"  # noqa: S608 - the name is not user input
    for log_index, data in db.execute(query).fetchall():
        if not isinstance(data, bytes):
            raise ValueError("the data is not a snapshot")  # noqa: TRY004 - the file is damaged
        engine.restore(data)
        if engine.applied_index != log_index:
            raise ValueError(
                f"its log index is {log_index}, but its snapshot has {engine.applied_index}"
            )
    return engine
