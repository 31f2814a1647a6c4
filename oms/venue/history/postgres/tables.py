"""Creates and migrates the export's tables, and keeps a transaction away from a restore.

pg_restore creates the tables, loads their rows, and adds each primary key after the table's rows.
The schema is therefore complete when every table has its key. Called by `target.py`.
"""

import time
from importlib.resources import files
from typing import Final

from oms.errors import QuorateError, StorageError
from oms.venue.history.postgres.connection import LOCK_S, Connection, Cursor
from oms.venue.history.postgres.errors import START_OVER, SchemaMissing, Unavailable, cannot_export

SCHEMA_VERSION: Final = 2
_OLDEST_VERSION: Final = 1
_LOCK_PAUSE_S: Final = 0.25
_TABLES: Final = (
    "progress",
    "fill_rows",
    "cash_rows",
    "busts",
    "gaps",
    "lost_fill_rows",
    "lost_cash_rows",
)
_CASH_VIEWS: Final = ("cash_movements", "lost_cash_movements")
# The columns already exist if an operator has set the version back for an older release.
_ADD_PAYMENT_COLUMNS: Final = """
ALTER TABLE quorate.{} ADD IF NOT EXISTS symbol text, ADD IF NOT EXISTS quantity numeric,
  ADD IF NOT EXISTS position numeric, ADD IF NOT EXISTS per_share numeric
"""
# Unlike `to_regclass`, these queries use no cache that may predate the wait for a lock.
_HAS_KEYS: Final = """
SELECT relname, EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND indisprimary)
FROM pg_class AS c JOIN pg_namespace AS n ON n.oid = relnamespace
WHERE nspname = 'quorate' AND relname = ANY(%s::name[])
"""
_HAS_SCHEMA: Final = "SELECT 1 FROM pg_namespace WHERE nspname = 'quorate'"


def create_if_new(connection: Connection, cursor: Cursor) -> None:
    """Create the tables, unless this exporter has ever found any of them. Raises: QuorateError."""
    if connection.has_found_tables:
        return
    if not _keys(cursor):
        cursor.execute("SELECT pg_advisory_xact_lock(hashtext('quorate'))")
        if not _keys(cursor):
            _create(cursor)
            return  # The transaction may still fail.
    connection.has_found_tables = True


def hold_complete(cursor: Cursor) -> bool:
    """Check the schema, and prevent its removal until the transaction ends. Raises: QuorateError.

    Returns False if the schema has to be migrated.
    """
    _lock(cursor, _TABLES, is_exclusive=False)
    return _checked_version(cursor) == SCHEMA_VERSION


def migrate(cursor: Cursor) -> None:
    """Bring the schema up to date, in a transaction that holds no lock. Raises: QuorateError."""
    _lock(cursor, (*_TABLES, *_CASH_VIEWS), is_exclusive=True)
    if _checked_version(cursor) == SCHEMA_VERSION:  # Another exporter was faster.
        return
    for name in ("cash_rows", "lost_cash_rows"):
        cursor.execute(_ADD_PAYMENT_COLUMNS.format(name))
    _run_script(cursor, "cash_views.sql")
    cursor.execute("UPDATE quorate.progress SET schema_version = %s", (SCHEMA_VERSION,))


def _lock(cursor: Cursor, names: tuple[str, ...], *, is_exclusive: bool) -> None:
    """Lock the tables of a complete schema. Raises: QuorateError.

    The exporter never waits for one table while it holds another. That could cause a deadlock,
    which the server might resolve by aborting a restore.
    """
    until_s = time.monotonic() + LOCK_S
    _check_keys(cursor)
    while not cursor.try_to_lock([f"quorate.{name}" for name in names], is_exclusive=is_exclusive):
        if time.monotonic() > until_s:
            why = f"another session has locked the schema quorate for {LOCK_S} s"
            raise cannot_export(why, "wait for that session, or end it", Unavailable)
        time.sleep(_LOCK_PAUSE_S)
        _check_keys(cursor)
    _check_keys(cursor)


def _keys(cursor: Cursor) -> dict[str, bool]:
    """Return for each existing table whether it has its primary key."""
    return dict(cursor.execute(_HAS_KEYS, (list(_TABLES),)).fetchall())


def _check_keys(cursor: Cursor) -> None:
    keys = _keys(cursor)
    if not keys:
        raise cannot_export(
            "the tables of the schema quorate have disappeared",
            "restore them, or run `oms report export` without --follow to start over",
            SchemaMissing,
        )
    for name in _TABLES:
        if not keys.get(name):
            lack = "has no primary key" if name in keys else "is missing"
            raise _incomplete(f"the table quorate.{name} {lack}")


def _checked_version(cursor: Cursor) -> int:
    versions = cursor.execute("SELECT schema_version FROM quorate.progress").fetchall()
    if not versions:
        raise _incomplete("the table quorate.progress is empty")
    if len(versions) != 1:
        why = f"the table quorate.progress has {len(versions)} rows instead of one"
        raise cannot_export(why, START_OVER, StorageError)
    version: int = versions[0][0]
    if not _OLDEST_VERSION <= version <= SCHEMA_VERSION:
        why = f"the schema has version {version}, but this release writes {SCHEMA_VERSION}"
        raise cannot_export(why, "upgrade this exporter to the newest release", StorageError)
    return version


def _incomplete(lack: str) -> QuorateError:
    return cannot_export(
        f"the schema is incomplete, as it is during a restore: {lack}",
        f"wait for the restore to finish; otherwise {START_OVER}",
        SchemaMissing,
    )


def _create(cursor: Cursor) -> None:
    encoding = cursor.connection.info.parameter_status("server_encoding")
    if encoding not in {"UTF8", "SQL_ASCII"}:
        why = f"the database has the encoding {encoding}, which cannot store every client order ID"
        raise cannot_export(why, "use a database with the encoding UTF8", StorageError)
    # IF NOT EXISTS would require the privilege CREATE even for a schema that exists.
    if not cursor.execute(_HAS_SCHEMA).fetchone():
        cursor.execute("CREATE SCHEMA quorate")
    _run_script(cursor, "schema.sql")
    _run_script(cursor, "cash_views.sql")
    cursor.execute("INSERT INTO quorate.progress VALUES (%s, 0)", (SCHEMA_VERSION,))


def _run_script(cursor: Cursor, name: str) -> None:
    cursor.execute(files("oms.venue.history.postgres").joinpath(name).read_bytes())
