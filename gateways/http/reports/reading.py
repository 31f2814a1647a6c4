"""Reads and encodes a page of a report in a thread, so that order entry never waits for it.

Called by the report routes. SQLite releases the interpreter for each row, and rows are encoded one
by one, so the event loop waits for at most one row. Each page is read in one transaction. Bounds:
READERS_MAX pages at once, PENDING_MAX for one user, and READ_WITHIN_S for each.
"""

import asyncio
import csv
import io
import sqlite3
import threading
import time
from collections import Counter
from collections.abc import Iterable
from contextlib import closing
from typing import Final, NamedTuple

import msgspec

from oms.gateways.api.schema.problems import Refusal, wrong_field
from oms.gateways.api.stored.past_days import PastDays
from oms.gateways.http.reports.cursors import Cursor
from oms.gateways.http.reports.outdated import Present, unstored_days
from oms.messages.views import Directory
from oms.venue.history.gaps import MissingDays, history_of
from oms.venue.history.queries.progress import Position, position
from oms.venue.history.reading import reports
from oms.venue.history.reading.cells import Value, formatter
from oms.venue.history.reading.pages import Page
from oms.venue.history.reading.reports import Report, Selection
from oms.venue.history.safe_text import date_text, inert
from oms.venue.history.store import LAYOUT, has_older_writer, stored_layout

READERS_MAX: Final = 2  # The loop's other threads stay free for the lookups of order requests.
PENDING_MAX: Final = 4
READ_WITHIN_S: Final = 30.0
_STEPS_BETWEEN_CHECKS: Final = 100_000  # Instructions of SQLite, a few milliseconds.
_encode = msgspec.json.Encoder().encode


class PageRequest(NamedTuple):
    """What to read. A date of 0 in `wanted` is one that the request did not give."""

    report: Report
    wanted: Selection
    mark: str
    cursor: Cursor | None
    limit: int
    is_csv: bool
    present: Present | None = None  # The page is marked if the database has not come this far.


class PageRead(NamedTuple):
    """An encoded page, with the cursor of the next page and the position of the database."""

    body: bytes
    row_count: int
    next: str | None
    log_index: int
    event_seq: int
    missing: list[MissingDays]
    has_gap: bool  # No update of the database will add one of the missing days.


class Reader:
    """The pages that one gateway is reading."""

    def __init__(self) -> None:
        self._turns = asyncio.Semaphore(READERS_MAX)
        self._pending = Counter[int]()  # By user ID.

    async def read(
        self, past_days: PastDays, directory: Directory, user_id: int, request: PageRequest
    ) -> PageRead:
        """Read one page. Raises: Refusal."""
        if self._pending[user_id] >= PENDING_MAX:
            text = f"a user can have at most {PENDING_MAX} reports in progress"
            raise Refusal("TOO_MANY_REQUESTS", text, retry_after_s=1)
        self._pending[user_id] += 1
        is_abandoned = threading.Event()
        try:
            async with self._turns:
                return await asyncio.to_thread(_read, past_days, directory, request, is_abandoned)
        finally:
            is_abandoned.set()
            self._pending[user_id] -= 1


def _read(
    past_days: PastDays, directory: Directory, request: PageRequest, is_abandoned: threading.Event
) -> PageRead:
    until_s = time.monotonic() + READ_WITHIN_S

    def must_stop() -> bool:
        return is_abandoned.is_set() or time.monotonic() > until_s

    try:
        with closing(past_days.connect(is_snapshot=True)) as db:
            db.set_progress_handler(must_stop, _STEPS_BETWEEN_CHECKS)
            return _read_page(db, directory, request)
    except sqlite3.Error as error:
        if must_stop():
            text = f"the report took more than {READ_WITHIN_S:g} s; select fewer days"
            raise Refusal("UNAVAILABLE", text) from None
        raise Refusal("UNAVAILABLE", f"cannot read the reporting database: {error}") from error


def _read_page(db: sqlite3.Connection, directory: Directory, request: PageRequest) -> PageRead:
    stored = _position(db, directory)
    log_index, event_seq = stored.log_index, stored.event_seq
    report, wanted, cursor = request.report, request.wanted, request.cursor
    dates = cursor or wanted
    first, last = reports.period(db, report, dates.from_date, dates.to_date)
    if first > last:
        raise wrong_field("from", f"must not be later than to, which is {date_text(last)}")
    wanted = wanted._replace(from_date=first, to_date=last, is_open_ended=not wanted.to_date)
    page = Page(db, report, wanted, () if cursor is None else cursor.key, request.limit)
    lines = _csv_lines(report, page) if request.is_csv else json_objects(report, page)
    following = None if page.next is None else Cursor(request.mark, first, last, page.next).text()
    missing = reports.missing(db, report, wanted)
    has_gap = bool(missing)
    if request.present is not None:
        missing += unstored_days(db, stored, report, request.wanted.to_date, request.present)
    if request.is_csv:
        return PageRead(
            b"".join(lines), len(lines) - 1, following, log_index, event_seq, missing, has_gap
        )
    body = _encode({
        "rows": msgspec.Raw(b"[%s]" % b",".join(lines)), "next": following,
        "log_index": str(log_index), "seq": str(event_seq),
        "missing_days": [days.interval() for days in missing],
    })  # fmt: skip
    return PageRead(body, len(lines), following, log_index, event_seq, missing, has_gap)


def _position(db: sqlite3.Connection, directory: Directory) -> Position:
    """The position of the database. Raises: Refusal, unless it is this venue's.

    The account IDs of another venue, or of the log before a restore, can belong to other owners.
    """
    rebuild = "the operator can rebuild it with `oms report rebuild`"
    layout = stored_layout(db)
    if layout and (layout != LAYOUT or has_older_writer(db)):
        raise Refusal(
            "UNAVAILABLE",
            "another release wrote the reporting database; the operator must complete the upgrade"
            " or rollback (docs/upgrades.md)",
        )
    found = position(db) if layout else None
    if found is None:
        raise Refusal("NOT_YET", "the reporting database is still being built", retry_after_s=1)
    if (found.cluster_id, history_of(db)) != (directory.cluster_id, directory.history):
        raise Refusal("UNAVAILABLE", f"the reporting database does not match the log; {rebuild}")
    return found


def _csv_lines(report: Report, rows: Iterable[tuple[Value, ...]]) -> list[bytes]:
    texts, file = formatter(report.columns.values(), inert, report.decimals), io.StringIO()
    writer = csv.writer(file, lineterminator="\n")

    def line(cells: Iterable[str | None]) -> bytes:
        file.seek(0)
        file.truncate()
        writer.writerow(cells)
        return file.getvalue().encode()

    return [line(report.columns), *(line(texts(row)) for row in rows)]


def json_objects(report: Report, rows: Iterable[tuple[Value, ...]]) -> list[bytes]:
    texts = formatter(report.columns.values(), str, report.decimals)
    return [_encode(dict(zip(report.columns, texts(row), strict=True))) for row in rows]
