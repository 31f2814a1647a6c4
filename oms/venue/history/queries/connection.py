"""Opens the reporting database for a gateway, which only reads it while another process writes."""

import sqlite3
from pathlib import Path
from typing import Final

from oms.venue.history import damage_mark
from oms.venue.history.sqlite_library import unmet_requirement

_BUSY_S: Final = 1.0


def connect(path: Path, *, is_snapshot: bool = False) -> sqlite3.Connection:
    """With `is_snapshot`, all queries of the connection read one moment. Raises: sqlite3.Error."""
    if why := unmet_requirement():
        raise sqlite3.NotSupportedError(why)
    if damage_mark.exists(path):
        raise sqlite3.DatabaseError(f"{damage_mark.WHY}; the operator must rebuild it")
    db = sqlite3.connect(f"{path.absolute().as_uri()}?mode=ro", timeout=_BUSY_S, uri=True)
    if is_snapshot:
        db.execute("BEGIN")
    return db
