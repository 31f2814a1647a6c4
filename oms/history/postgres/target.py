"""Reads and writes the export's tables in PostgreSQL.

Called by `copying.py`. Every write locks the row `progress`, and takes effect only if the position
is still the one that the caller has read. Rows and position are committed together, so each row is
stored exactly once, however many exporters run or are killed.
"""

from importlib.resources import files
from typing import Final, NamedTuple

import msgspec

from oms.errors import StorageError
from oms.history.postgres.connection import Connection, Cursor
from oms.history.postgres.errors import START_OVER, cannot_export
from oms.history.postgres.lineage import Lineage
from oms.history.postgres.rows import Rows
from oms.history.postgres.source import Batch
from oms.history.safe_text import date_text

SCHEMA_VERSION: Final = 1
# Unlike `to_regclass`, these queries use no cache that may predate the wait for a lock.
_HAS_TABLES: Final = (
    "SELECT 1 FROM pg_tables WHERE (schemaname, tablename) = ('quorate', 'progress')"
)
_HAS_SCHEMA: Final = "SELECT 1 FROM pg_namespace WHERE nspname = 'quorate'"
_POSITION: Final = """
SELECT json_build_array(log_index, lineage::json,
  (SELECT ARRAY[log_index, event_seq, time_ns] FROM quorate.fill_rows
   ORDER BY event_seq DESC LIMIT 1),
  (SELECT ARRAY[log_index, line, CASE what WHEN 'GAP' THEN 0 ELSE time_ns END,
     coalesce(to_char(trading_date, 'YYYYMMDD')::int, 0)]
   FROM quorate.cash_rows WHERE what <> 'GAP' OR trading_date IS NULL
   ORDER BY log_index DESC, line DESC LIMIT 1)
)::text FROM quorate.progress
"""
_SET_DATE: Final = """
UPDATE quorate.cash_rows SET trading_date = %s WHERE trading_date IS NOT DISTINCT FROM %s
"""
_LOSE_FILLS: Final = """
WITH lost AS (DELETE FROM quorate.fill_rows WHERE log_index > %s RETURNING *),
  kept AS (INSERT INTO quorate.lost_fill_rows SELECT * FROM lost ON CONFLICT DO NOTHING)
SELECT count(*) FROM lost
"""
_LOSE_MOVEMENTS: Final = """
WITH lost AS (DELETE FROM quorate.cash_rows WHERE log_index > %s RETURNING *),
  kept AS (INSERT INTO quorate.lost_cash_rows SELECT * FROM lost ON CONFLICT DO NOTHING)
SELECT count(*) FROM lost
"""
# A movement GAP is the net change over a whole gap. If a part of the gap was exported from another
# reporting database, these rows reverse that part, so that it is not counted twice.
_REVERSE_OVERLAP: Final = """
INSERT INTO quorate.cash_rows
SELECT %(last)s, -row_number() OVER (ORDER BY account, currency), %(date)s::date,
  max(time_ns), max(time), account, currency, 'GAP',
  -sum(amount) FILTER (WHERE log_index >= %(first)s),
  coalesce(sum(amount) FILTER (WHERE log_index < %(first)s), 0), NULL, ''
FROM quorate.cash_movements GROUP BY account, currency
HAVING sum(amount) FILTER (WHERE log_index >= %(first)s) <> 0
"""


class LastFill(NamedTuple):
    """The last row of `fill_rows`."""

    log_index: int
    event_seq: int
    time_ns: int


class LastMovement(NamedTuple):
    """The last row of `cash_rows`. Its `trading_date` is 0 if that day had not begun."""

    log_index: int
    line: int
    time_ns: int  # It is 0 for a movement GAP, which another source may not have.
    trading_date: int

    @property
    def key(self) -> tuple[int, int]:
        return self.log_index, self.line


class Position(NamedTuple):
    """The end of the exported rows."""

    log_index: int
    lineage: Lineage | None
    fill: LastFill | None
    movement: LastMovement | None


class Lost(NamedTuple):
    """The numbers of rows that a restore has lost."""

    fills: int
    movements: int


def read_position(connection: Connection) -> Position:
    """Create the tables if they do not exist. Raises: QuorateError."""
    with connection.transaction() as cursor:
        if not cursor.execute(_HAS_TABLES).fetchone():
            _create_tables(cursor)
        versions = cursor.execute("SELECT schema_version FROM quorate.progress").fetchall()
        if len(versions) != 1:
            why = f"the table quorate.progress has {len(versions)} rows instead of one"
            raise cannot_export(why, START_OVER, StorageError)
        if (version := versions[0][0]) != SCHEMA_VERSION:
            why = f"the schema has version {version}, but this release writes {SCHEMA_VERSION}"
            raise cannot_export(why, "use the release that created the schema", StorageError)
        return _position(cursor)


def append(
    connection: Connection, position: Position, lineage: Lineage, batch: Batch, movement_date: int
) -> bool:
    """Store a batch, unless another exporter was faster. Raises: QuorateError.

    `movement_date` is the trading date that the position's last movement has by now.
    """
    overlaps = [gap for gap in batch.gaps if gap.first_index <= position.log_index]
    stored_date = position.movement.trading_date if position.movement else movement_date
    with connection.transaction(scans=bool(overlaps) or stored_date != movement_date) as cursor:
        if not _lock(cursor, position):
            return False
        if stored_date != movement_date:
            cursor.execute(_SET_DATE, (_date(movement_date), _date(stored_date)))
        for gap in overlaps:
            values = {"first": gap.first_index, "last": gap.last_index, "date": _date(gap.to_date)}
            cursor.execute(_REVERSE_OVERLAP, values)
        for gap in batch.gaps:
            row = gap.last_index, _date(gap.from_date), _date(gap.to_date)
            cursor.execute("INSERT INTO quorate.gaps VALUES (%s, %s, %s)", row)
        for rows in (batch.fills, batch.busts, batch.movements):
            _copy(cursor, rows)
        _set_position(cursor, batch.log_index, lineage)
    return True


def rewind(
    connection: Connection, position: Position, lineage: Lineage, log_index: int
) -> Lost | None:
    """Set aside the rows after an entry, unless another exporter was faster.

    Raises: QuorateError.
    """
    with connection.transaction(scans=True) as cursor:
        if not _lock(cursor, position):
            return None
        [(fills,)] = cursor.execute(_LOSE_FILLS, (log_index,))
        [(movements,)] = cursor.execute(_LOSE_MOVEMENTS, (log_index,))
        cursor.execute("DELETE FROM quorate.busts WHERE log_index > %s", (log_index,))
        cursor.execute("DELETE FROM quorate.gaps WHERE log_index > %s", (log_index,))
        if cursor.rowcount:  # The entry may be within a gap, whose start was never exported.
            left = _position(cursor)
            [(gap_end,)] = cursor.execute("SELECT coalesce(max(log_index), 0) FROM quorate.gaps")
            log_index = max([gap_end, *(row[0] for row in (left.fill, left.movement) if row)])
        _set_position(cursor, log_index, lineage)
    return Lost(fills, movements)


def _create_tables(cursor: Cursor) -> None:
    cursor.execute("SELECT pg_advisory_xact_lock(hashtext('quorate'))")
    if cursor.execute(_HAS_TABLES).fetchone():
        return
    encoding = cursor.connection.info.parameter_status("server_encoding")
    if encoding not in {"UTF8", "SQL_ASCII"}:
        why = f"the database has the encoding {encoding}, which cannot store every client order ID"
        raise cannot_export(why, "use a database with the encoding UTF8", StorageError)
    # IF NOT EXISTS would require the privilege CREATE even for a schema that exists.
    if not cursor.execute(_HAS_SCHEMA).fetchone():
        cursor.execute("CREATE SCHEMA quorate")
    cursor.execute(files("oms.history.postgres").joinpath("schema.sql").read_bytes())
    cursor.execute("INSERT INTO quorate.progress VALUES (%s, 0)", (SCHEMA_VERSION,))


def _lock(cursor: Cursor, expected: Position) -> bool:
    cursor.execute("SELECT 1 FROM quorate.progress FOR UPDATE")
    return _position(cursor) == expected


def _position(cursor: Cursor) -> Position:
    [(text,)] = cursor.execute(_POSITION)
    return msgspec.json.decode(text, type=Position)


def _set_position(cursor: Cursor, log_index: int, lineage: Lineage) -> None:
    text = msgspec.json.encode(lineage).decode()
    cursor.execute("UPDATE quorate.progress SET log_index = %s, lineage = %s", (log_index, text))


def _copy(cursor: Cursor, rows: Rows) -> None:
    if rows.row_count:
        names = ", ".join(column.name for column in rows.table.columns)
        with cursor.copy(f"COPY quorate.{rows.table.name} ({names}) FROM STDIN BINARY") as copy:
            copy.write(rows.data)


def _date(trading_date: int) -> str | None:
    return date_text(trading_date) or None
