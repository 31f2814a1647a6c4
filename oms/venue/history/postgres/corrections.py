"""Corrects exported rows after the start of a day, a restore of the venue, or a gap.

Called by `target.py`, within its transactions. A table can have any size, so each statement reads
only one page of it, and ends well within the connection's time limit.
"""
# ruff: noqa: S608 - No query contains a value.

from collections.abc import Iterator
from decimal import Decimal
from typing import Final, NamedTuple

from oms.venue.history.postgres.connection import Cursor

PAGE_ROWS: Final = 50_000  # A page ends with all the rows that have this row's key.
_KEY_MAX: Final = 2**63 - 1


class Table(NamedTuple):
    """A table, and the first column of its primary key, which grows with the log index."""

    name: str
    key: str

    @property
    def in_page(self) -> str:
        return f"{self.key} BETWEEN %(low)s AND %(high)s"


FILLS: Final = Table("fill_rows", "event_seq")
MOVEMENTS: Final = Table("cash_rows", "log_index")

_SET_DATE: Final = f"""
UPDATE quorate.cash_rows SET trading_date = %(new)s
WHERE {MOVEMENTS.in_page} AND trading_date IS NOT DISTINCT FROM %(old)s
"""
# These are the amounts of the view `cash_movements`, which has no key for selecting a page.
_AMOUNTS: Final = {
    MOVEMENTS: "VALUES (account, amount)",
    FILLS: """VALUES (account, CASE side WHEN 'BUY' THEN -value ELSE value END),
      (account, CASE WHEN fee_account IS NOT NULL THEN -fee ELSE 0 END), (fee_account, fee)""",
}
_SUMS: Final = """
SELECT holder, currency, max(time_ns),
  coalesce(sum(change) FILTER (WHERE log_index < %(first)s), 0),
  coalesce(sum(change) FILTER (WHERE log_index >= %(first)s), 0)
FROM quorate.{table.name}, LATERAL ({amounts}) AS moved (holder, change)
WHERE {table.in_page} AND holder IS NOT NULL GROUP BY holder, currency
"""
_INSERT_REVERSALS: Final = """
INSERT INTO quorate.cash_rows
SELECT %s, -row_number() OVER (ORDER BY account, currency), %s::date, time_ns,
  timestamptz 'epoch' + (time_ns / 1000 || ' microseconds')::interval,
  account, currency, 'GAP', -within, before, NULL, ''
FROM unnest(%s::text[], %s::text[], %s::bigint[], %s::numeric[], %s::numeric[])
  AS sums (account, currency, time_ns, before, within)
"""


class _Sums(NamedTuple):
    """The movements of an account in one currency, before a gap and within it."""

    last_time_ns: int = 0
    before: Decimal = Decimal(0)
    within: Decimal = Decimal(0)


def change_date(cursor: Cursor, *, old: str | None, new: str | None) -> None:
    """Give the cash movements of one trading date another date."""
    for page in _pages(cursor, MOVEMENTS):
        cursor.execute(_SET_DATE, {"old": old, "new": new, **page})


def set_aside(cursor: Cursor, table: Table, log_index: int) -> int:
    """Move the rows after a log entry to the table of lost rows, and return their number."""
    statement = f"""
    WITH lost AS (
      DELETE FROM quorate.{table.name} WHERE {table.in_page} AND log_index > %(last)s RETURNING *
    ), kept AS (INSERT INTO quorate.lost_{table.name} SELECT * FROM lost ON CONFLICT DO NOTHING)
    SELECT count(*) FROM lost
    """
    total = 0
    for page in _pages(cursor, table):
        [(count,)] = cursor.execute(statement, {"last": log_index, **page})
        if not count:
            break
        total += count
    return total


def reverse_overlap(cursor: Cursor, *, first_index: int, last_index: int, date: str | None) -> None:
    """Reverse the exported part of a gap, which came from another reporting database.

    A movement GAP is the net change over the whole gap, so that part would be counted twice.
    """
    sums: dict[tuple[str, str], _Sums] = {}
    for table, amounts in _AMOUNTS.items():
        statement = _SUMS.format(table=table, amounts=amounts)
        for page in _pages(cursor, table):
            cursor.execute(statement, {"first": first_index, **page})
            for account, currency, time_ns, before, within in cursor:
                known = sums.get((account, currency), _Sums())
                sums[account, currency] = _Sums(
                    max(known.last_time_ns, time_ns), known.before + before, known.within + within
                )
    if rows := [(*key, *found) for key, found in sums.items() if found.within]:
        columns = map(list, zip(*rows, strict=True))
        cursor.execute(_INSERT_REVERSALS, (last_index, date, *columns))


def _pages(cursor: Cursor, table: Table) -> Iterator[dict[str, int]]:
    """Yield the parameters of `Table.in_page` for each page, beginning with the latest rows."""
    statement = f"""
    SELECT min({table.key}) FROM (
      SELECT {table.key} FROM quorate.{table.name} WHERE {table.key} <= %s ORDER BY 1 DESC LIMIT %s
    ) AS page
    """
    high = _KEY_MAX
    while True:
        [(low,)] = cursor.execute(statement, (high, PAGE_ROWS))
        if low is None:
            return
        yield {"low": low, "high": high}
        high = low - 1
