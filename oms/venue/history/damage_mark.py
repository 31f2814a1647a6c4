"""An empty file beside the reporting database, which shows that the daily check has found damage.

`daily_check.py` writes the mark. Reports, gateways and the health check read it. The mark stays
until a check passes, or until the database is created again.
"""

from pathlib import Path
from typing import Final

WHY: Final = "its tables differ from their checksums"
REMEDY: Final = "run `oms report check` to name the tables, and then `oms report rebuild`"


def write(database: Path) -> None:
    _mark_of(database).touch(mode=0o600)


def clear(database: Path) -> None:
    _mark_of(database).unlink(missing_ok=True)


def exists(database: Path) -> bool:
    return _mark_of(database).exists()


def _mark_of(database: Path) -> Path:
    return database.with_name(f"{database.name}.mismatch")
