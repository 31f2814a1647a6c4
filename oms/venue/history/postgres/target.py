"""Reads and writes the export's tables in PostgreSQL.

Called by `copying.py`. Every write locks the row `progress`, and takes effect only if the position
is still the one that the caller has read. Rows and position are committed together, so each row is
stored exactly once, however many exporters run or are killed.
"""

from typing import Final, NamedTuple

import msgspec

from oms.venue.history.postgres import corrections, tables
from oms.venue.history.postgres.connection import Connection, Cursor
from oms.venue.history.postgres.lineage import Lineage
from oms.venue.history.postgres.rows import Rows
from oms.venue.history.postgres.source import Batch
from oms.venue.history.safe_text import date_text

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
    """Create the tables in a new database, or migrate older ones. Raises: QuorateError."""
    with connection.transaction() as cursor:
        tables.create_if_new(connection, cursor)
        is_current = tables.hold_complete(cursor)
        position = _position(cursor)
    connection.has_found_tables = True
    if not is_current:
        with connection.transaction() as cursor:
            tables.migrate(cursor)
    return position


def append(
    connection: Connection, position: Position, lineage: Lineage, batch: Batch, movement_date: int
) -> bool:
    """Store a batch, unless another exporter was faster. Raises: QuorateError.

    `movement_date` is the trading date that the position's last movement has by now.
    """
    overlaps = [gap for gap in batch.gaps if gap.first_index <= position.log_index]
    stored_date = position.movement.trading_date if position.movement else movement_date
    with connection.transaction() as cursor:
        if not _lock(cursor, position):
            return False
        if stored_date != movement_date:
            corrections.change_date(cursor, old=_date(stored_date), new=_date(movement_date))
        for gap in overlaps:
            corrections.reverse_overlap(
                cursor,
                first_index=gap.first_index,
                last_index=gap.last_index,
                date=_date(gap.to_date),
            )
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
    with connection.transaction() as cursor:
        if not _lock(cursor, position):
            return None
        fills = corrections.set_aside(cursor, corrections.FILLS, log_index)
        movements = corrections.set_aside(cursor, corrections.MOVEMENTS, log_index)
        cursor.execute("DELETE FROM quorate.busts WHERE log_index > %s", (log_index,))
        cursor.execute("DELETE FROM quorate.gaps WHERE log_index > %s", (log_index,))
        if cursor.rowcount:  # The entry may be within a gap, whose start was never exported.
            left = _position(cursor)
            [(gap_end,)] = cursor.execute("SELECT coalesce(max(log_index), 0) FROM quorate.gaps")
            log_index = max([gap_end, *(row[0] for row in (left.fill, left.movement) if row)])
        _set_position(cursor, log_index, lineage)
    return Lost(fills, movements)


def _lock(cursor: Cursor, expected: Position) -> bool:
    if not tables.hold_complete(cursor):  # An older dump has just been restored.
        return False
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
