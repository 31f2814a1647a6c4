"""Reads a report in pages, each of which continues after the key of the previous page's last row.

Called by the REST API. Keys are positions in the log, so a page neither repeats nor omits a row
when the venue has traded since the previous page. The caller provides the read transaction.
"""

import sqlite3
from collections.abc import Iterator
from functools import partial

from oms.venue.history.reading import reports
from oms.venue.history.reading.cells import Value
from oms.venue.history.reading.positions import Key
from oms.venue.history.reading.reports import STATEMENT, Report, Selection
from oms.venue.history.reading.statements import CLOSING_PART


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
        self._read = partial(reports.rows_after, db, report, wanted, after, limit + 1)

    def __iter__(self) -> Iterator[tuple[Value, ...]]:
        last: Key = ()
        width = len(self._report.columns)
        for count, row in enumerate(self._read()):
            if count >= self._limit and not self._is_closing(last):
                self.next = last
                return
            last = row[width:]
            yield row[:width]

    def _is_closing(self, key: Key) -> bool:
        return self._report is STATEMENT and int(key[0] or 0) >= CLOSING_PART
