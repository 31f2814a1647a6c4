"""Reads the reports `admin` and `processes` from any row on.

Called by `reports.py`. An administrative command belongs to the trading day that was started last,
and the venue's creation to the first day. A message of a process belongs to its UTC date.
"""

from bisect import bisect_left, bisect_right
from datetime import date, timedelta
from itertools import pairwise
from typing import Final, cast

from oms.history.admin_words import AdminWords
from oms.history.positions import OF_ACCOUNTS, Found, Search

PLACES: Final = 1 << 16  # A command's position is its log index times this, plus its place.
_END: Final = 1 << 62
_DAY_NS: Final = 86_400 * 10**9
_DAYS_SINCE_1970: Final = range((1 << 63) // _DAY_NS)
_STARTS: Final = f"""
SELECT json_extract(fields, '$.trading_date'), log_index * {PLACES} + place
FROM admin INDEXED BY admin_by_command WHERE command = 'START_DAY' AND result = 'APPLIED'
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


def commands(search: Search) -> Found:
    words = AdminWords(search.db)
    query = _ALL if search.values["accounts"] is None else _OF_ACCOUNTS
    after = search.number(0) * PLACES + search.number(1)
    first, last = (cast("int", search.values[name]) for name in ("from_date", "to_date"))
    starts = [*search.db.execute(_STARTS), (0, _END)]
    for nth, ((trading_date, start), (_, end)) in enumerate(pairwise(starts)):
        if first <= trading_date <= last and after < end:
            keys = search.keys(query, max(after, start - 1) if nth else after, end=end)
            for batch in search.batches(keys):
                for time_ns, author, command, fields, *rest in search.run(search.query, keys=batch):
                    description = words.describe((rest[-2], rest[-1]), command, fields)
                    yield trading_date, time_ns, author, command, description, *rest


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
