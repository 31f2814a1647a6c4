"""Checks that Python's SQLite library can read and write the reporting database.

Everything that opens the database calls this module first. Python usually loads the system's
SQLite, so pip cannot enforce a version. An old library reports an intact database as malformed,
and must never be allowed to replace the database for that reason.
"""

import functools
import sqlite3
from contextlib import closing
from typing import Final

from oms.errors import StorageError

VERSION_MIN: Final = (3, 37)  # It introduced STRICT tables.


def require_sqlite() -> None:
    """Raises: StorageError if the library is not sufficient."""
    if why := unmet_requirement():
        raise StorageError(
            what="cannot use the reporting database",
            why=why,
            do="upgrade the system's SQLite, or use a Python from uv or conda-forge",
            read="docs/installation.md, System requirements",
        )


def unmet_requirement() -> str:
    """Describe what the library lacks, or return "" if it is sufficient."""
    installed = f"this Python uses SQLite {sqlite3.sqlite_version}"
    if sqlite3.sqlite_version_info < VERSION_MIN:
        return f"SQLite {'.'.join(map(str, VERSION_MIN))} or later is required, but {installed}"
    if not _has_json():
        return f"SQLite's JSON functions are required, but {installed} without them"
    return ""


@functools.cache
def _has_json() -> bool:
    with closing(sqlite3.connect(":memory:")) as db:
        try:
            db.execute("SELECT json_extract(value, '$') FROM json_each('[]')")
        except sqlite3.OperationalError:
            return False
    return True
