"""Reads the decimal places that each instrument's quantities had at earlier times."""

import sqlite3
from typing import Final, NamedTuple

_SCALES: Final = """
SELECT n.id, n.name, n.log_index, a.time_ns
FROM admin_name_rows AS n LEFT JOIN admin AS a USING (log_index, place)
WHERE n.field = 'quantity_scale' ORDER BY n.id, n.log_index, n.place
"""
_START_OF_GAP: Final = "SELECT coalesce(max(time_ns), 0) + 1 FROM entries WHERE log_index < ?"


class Period(NamedTuple):
    """An instrument's quantities had this many decimal places until just before `end_ns`."""

    end_ns: int
    quantity_scale: int


class StoredScales(NamedTuple):
    """The scales in the reporting database, whose last event has `event_seq` and `time_ns`."""

    event_seq: int
    time_ns: int
    periods: dict[int, list[Period]]  # The keys are instrument IDs, here and below.
    latest: dict[int, int]


def read_scales(db: sqlite3.Connection) -> StoredScales | None:
    """Returns None if the database is still empty."""
    progress = db.execute("SELECT event_seq, time_ns FROM progress").fetchone()
    if progress is None:
        return None
    found = StoredScales(progress[0], progress[1], {}, {})
    for instrument_id, digits, log_index, time_ns in db.execute(_SCALES).fetchall():
        scale = int(digits)
        before = found.latest.get(instrument_id, scale)
        if before != scale:  # A change within a gap of the log has no command, and so no time.
            end_ns = time_ns or db.execute(_START_OF_GAP, (log_index,)).fetchone()[0]
            found.periods.setdefault(instrument_id, []).append(Period(end_ns, before))
        found.latest[instrument_id] = scale
    return found
