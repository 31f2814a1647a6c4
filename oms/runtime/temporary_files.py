"""Makes a server process keep its temporary files in its data directory.

Gateways and companions call this once, before they start a thread. The system's directory can be
read-only in a container, and is often in memory. Commands and libraries must not call this module.
"""

import os
import sys
import tempfile
from contextlib import closing, suppress
from pathlib import Path


def keep_in(data: Path) -> None:
    """Redirect Python and SQLite, unless this process may not write to the directory."""
    if not os.access(data, os.W_OK):
        return
    directory = str(data.absolute())
    # Python would ignore a TMPDIR whose disk is full, because it first writes a test file there.
    tempfile.tempdir = directory
    os.environ["SQLITE_TMPDIR"] = directory
    if sqlite := sys.modules.get("sqlite3"):  # SQLite reads the variable only when it is loaded.
        quoted = directory.replace("'", "''")
        with closing(sqlite.connect(":memory:")) as db, suppress(UnicodeEncodeError):
            db.execute(f"PRAGMA temp_store_directory = '{quoted}'")
