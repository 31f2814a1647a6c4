"""Reads a report in pages, each of which continues after the key of the previous page's last row.

Called by the REST API. Keys are positions in the log, so a page neither repeats nor omits a row
when the venue has traded since the previous page. The caller provides the read transaction.
"""

import sqlite3
from collections.abc import Generator, Iterator
from contextlib import closing
from itertools import islice
from operator import itemgetter
from typing import Final

from oms.history import reports
from oms.history.cells import Value
from oms.history.reports import STATEMENT, TICKET, Report, Selection

Key = tuple[Value, ...]
KeyedRow = tuple[Key, tuple[Value, ...]]

_FIRST_CLOSING_PART: Final = 3  # The first key of a statement's CLOSING and POSITION rows.
_EVENTS_OF_DAYS: Final = """
SELECT coalesce(min(first_seq), 0), coalesce(max(last_seq), 0) FROM days
WHERE trading_date BETWEEN :from_date AND :to_date
"""


class Page:
    """Yields at most `limit` rows after the key `after`, which is empty for the first page.

    A statement's closing rows are never split, because they must all belong to one moment. Its last
    page can therefore have more rows. After the iteration, `next` is the key after which the next
    page starts, or None.
    """

    def __init__(
        self, db: sqlite3.Connection, report: Report, wanted: Selection, after: Key, limit: int
    ) -> None:
        self.next: Key | None = None
        self._report, self._limit = report, limit
        self._rows = _rows_after(db, report, wanted, after, limit + 1)

    def __iter__(self) -> Iterator[tuple[Value, ...]]:
        last: Key = ()
        with closing(self._rows) as rows:
            for count, (key, row) in enumerate(rows):
                if count >= self._limit and not self._is_closing(last):
                    self.next = last
                    return
                last = key
                yield row

    def _is_closing(self, key: Key) -> bool:
        return self._report is STATEMENT and int(key[0] or 0) >= _FIRST_CLOSING_PART


def key_length(report: Report) -> int:
    """The number of values in a key of the report. Without a key of its own, rows are counted."""
    return report.key_length or 1


def _rows_after(
    db: sqlite3.Connection, report: Report, wanted: Selection, after: Key, most: int
) -> Generator[KeyedRow]:
    if report is TICKET:
        lines = sorted(reports.ticket_lines(db, wanted), key=itemgetter(0))
        start = tuple(value for value in after if isinstance(value, int))
        yield from (line for line in lines if line[0] > start)
        return
    if not report.key_length:
        skipped = int(after[0] or 0) if after else 0
        with closing(reports.rows(db, report, wanted)) as rows:
            yield from (((nth,), row) for nth, row in islice(enumerate(rows, 1), skipped, None))
        return
    query, values = reports.prepare(db, report, wanted)
    count = len(report.columns)
    keys = [f"k{nth}" for nth in range(report.key_length)]
    conditions = ["1"]
    if report.is_by_event:  # With both ends known, SQLite reads only the rows of the page.
        first, values["last"] = db.execute(_EVENTS_OF_DAYS, values).fetchone()
        after = (max(first - 1, int(after[0] or 0) if after else 0),)
        conditions.append("k0 <= :last")
    if after:
        values |= dict(zip(keys, after, strict=True))
        conditions.append(f"({', '.join(keys)}) > ({', '.join(f':{key}' for key in keys)})")
    values["most"] = -1 if report is STATEMENT else most
    names = ", ".join([*(f"c{nth}" for nth in range(count)), *keys])
    paged = (
        f"WITH report ({names}) AS ({query}) SELECT * FROM report"  # noqa: S608 - It has no value.
        f" WHERE {' AND '.join(conditions)} ORDER BY {', '.join(keys)} LIMIT :most"
    )
    with closing(db.execute(paged, values)) as found:
        yield from ((row[count:], row[:count]) for row in found)
