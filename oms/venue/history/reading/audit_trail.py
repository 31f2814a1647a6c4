"""Reads the reports `admin` and `processes` from any row on.

Called by `reports.py`. An administrative command belongs to the first trading day that had not been
ended before it. A message of a process belongs to its UTC date.
"""

from bisect import bisect_left, bisect_right
from datetime import date, timedelta
from typing import Final, NamedTuple, cast

from oms.venue.history.reading.admin_words import AdminWords
from oms.venue.history.reading.positions import OF_ACCOUNTS, Found, Search

PLACES: Final = 1 << 16  # A command's position is its log index times this, plus its place.
_END: Final = 1 << 62
_DAY_NS: Final = 86_400 * 10**9
_DAYS_SINCE_1970: Final = range((1 << 63) // _DAY_NS)
# The date at which each day starts, and NULL where a day is ended.
_BORDERS: Final = f"""
SELECT iif(command = 'START_DAY', json_extract(fields, '$.trading_date'), NULL),
  log_index * {PLACES} + place
FROM admin INDEXED BY admin_by_command
WHERE command IN ('START_DAY', 'END_DAY') AND result = 'APPLIED'
UNION ALL SELECT to_date, log_index * {PLACES} FROM gaps WHERE to_date > 0 ORDER BY 2
"""  # noqa: S608 - It contains no value.
_ALL: Final = f"""
SELECT log_index * {PLACES} + place AS position FROM admin
WHERE log_index BETWEEN :after / {PLACES} AND :end / {PLACES}
  AND position > :after AND position < :end ORDER BY log_index, place
"""  # noqa: S608 - It contains no value.
_OF_ACCOUNTS: Final = f"""
SELECT position FROM admin_account_rows INDEXED BY admin_of_account
WHERE {OF_ACCOUNTS} AND position > :after AND position < :end ORDER BY 1
"""  # noqa: S608 - It contains no value.
_LATER_CURRENCIES: Final = f"""
SELECT name FROM admin_name_rows WHERE field = 'currency_id'
GROUP BY name HAVING min(log_index * {PLACES} + place) >= ?
"""  # noqa: S608 - It contains no value.


class Span(NamedTuple):
    """The positions of a day's commands. The date is None if the day has not started yet."""

    trading_date: int | None
    start: int
    end: int


def commands(search: Search) -> Found:
    words = AdminWords(search.db)
    query = _ALL if search.values["accounts"] is None else _OF_ACCOUNTS
    after = search.number(0) * PLACES + search.number(1)
    for trading_date, start, end in _spans(search):
        is_pending = trading_date is None and search.values["is_open_ended"]
        if (is_pending or _is_selected(search, trading_date)) and after < end:
            keys = search.keys(query, max(after, start - 1), end=end)
            for batch in search.batches(keys):
                for time_ns, author, command, fields, *rest in search.run(search.query, keys=batch):
                    description = words.describe((rest[-2], rest[-1]), command, fields)
                    yield trading_date, time_ns, author, command, description, *rest


def later_currencies(search: Search) -> set[str]:
    """The currency codes that were defined after the last selected day."""
    ends = [span.end for span in _spans(search) if _is_selected(search, span.trading_date)]
    return {code for (code,) in search.db.execute(_LATER_CURRENCIES, (max(ends, default=_END),))}


def spans_by_date(search: Search) -> dict[int | None, Span]:
    """The positions of each day's commands. A gap can divide a day into two spans."""
    found: dict[int | None, Span] = {}
    for span in _spans(search):
        found[span.trading_date] = found.get(span.trading_date, span)._replace(end=span.end)
    return found


def _is_selected(search: Search, trading_date: int | None) -> bool:
    first, last = (cast("int", search.values[name]) for name in ("from_date", "to_date"))
    return trading_date is not None and first <= trading_date <= last


def _spans(search: Search) -> list[Span]:
    spans, running, start = list[Span](), None, 0
    for trading_date, position in search.db.execute(_BORDERS):
        if running is not None:
            end = position + 1 if trading_date is None else position
            spans.append(Span(running, start, end))
            start = end
        running = trading_date
    return [*spans, Span(running, start, _END)]


def messages(search: Search) -> Found:
    first = bisect_left(_DAYS_SINCE_1970, int(search.values["from_date"] or 0), key=_date_of)
    end = bisect_right(_DAYS_SINCE_1970, int(search.values["to_date"] or 0), key=_date_of)
    time_ns, process, ends_at, file = search.after or (-1, "", 0, "")
    return search.run(
        search.query, first_ns=max(first * _DAY_NS, search.number(0)), end_ns=end * _DAY_NS,
        time_ns=time_ns, process=process, ends_at=ends_at, file=file,
    )  # fmt: skip


def _date_of(days: int) -> int:
    return int(f"{date(1970, 1, 1) + timedelta(days):%Y%m%d}")
