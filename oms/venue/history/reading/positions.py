"""Finds the keys of a report's rows in the log's order, by indexes and without the other rows.

Called by `reports.py`, whose queries then read the rows of some keys at a time. Each search names
its index, because its cost must not depend on SQLite's estimates.
"""
# ruff: noqa: S608 - No query contains a value.

import heapq
import json
import sqlite3
from collections.abc import Iterable, Iterator
from itertools import chain, groupby, islice
from typing import Final, NamedTuple

from oms.venue.history.reading.cells import Value

Key = tuple[Value, ...]
Found = Iterator[tuple[Value, ...]]  # Rows, each with its key after its columns.

# Three indexes in schema.sql are divided into blocks of 2^15 events, so that the writer changes
# only the pages of the last block. A search costs one lookup for each block that it passes.
BLOCK_BITS: Final = 15
_NUMBER_MAX: Final = 1 << 62
_DAYS: Final = """
SELECT day, first_seq, min(last_seq, event_seq) FROM days, progress
WHERE days.trading_date BETWEEN :from_date AND :to_date ORDER BY day
"""
_DAYS_SINCE: Final = "SELECT day FROM days WHERE day >= :day"
OF_ACCOUNTS: Final = "account_id IN (SELECT value FROM json_each(:accounts))"
_SELECTED: Final = f":instrument_id IN (0, instrument_id) AND (:accounts IS NULL OR {OF_ACCOUNTS})"
_SECOND_FILL: Final = """iif(pair, event_seq, (
  SELECT t.event_seq FROM fill_rows AS t WHERE t.match_id = fill_rows.match_id AND t.pair > 0
))"""
_BUSTED_LATER: Final = f"""
SELECT event_seq FROM fill_rows INDEXED BY busted_fills
WHERE busted_seq BETWEEN :first AND :last_seq AND event_seq < :first AND event_seq > :after
  AND {_SELECTED} ORDER BY 1
"""
_STILL_OPEN: Final = f"""
SELECT first_seq FROM order_rows INDEXED BY live_orders
WHERE open_e4 > 0 AND first_seq > :after AND first_seq < :first AND {_SELECTED} ORDER BY 1
"""
_TRADES: Final = f"""
SELECT {_SECOND_FILL} FROM json_each(:keys) CROSS JOIN fill_rows ON event_seq = value
"""


class Day(NamedTuple):
    """A trading day with its first and last stored event."""

    number: int
    first_seq: int
    last_seq: int


class Search(NamedTuple):
    """A request for the rows that follow a key."""

    db: sqlite3.Connection
    query: str  # The report's query.
    # The fields of `Selection`, and `accounts`, which is a JSON array or None for all accounts.
    # `last_day` is the number of the last selected day, and `last_seq` is that day's last event.
    values: dict[str, Value]
    after: Key  # It is empty for the first page.
    batch_rows: int

    def run(self, query: str, **more: Value) -> sqlite3.Cursor:
        return self.db.execute(query, self.values | more)

    def number(self, place: int) -> int:
        """A part of the key, which comes from a client and can therefore be anything."""
        value = self.after[place] if self.after else 0
        return max(0, min(value, _NUMBER_MAX)) if isinstance(value, int) else 0

    def days(self) -> list[Day]:
        return [Day(*row) for row in self.run(_DAYS)]

    def keys(self, query: str, after: int, **more: Value) -> Iterator[int]:
        """Run a query for the ascending keys above `:after`, one batch at a time."""
        while True:
            limited = self.run(f"{query} LIMIT :most", after=after, most=self.batch_rows, **more)
            keys = [key for (key,) in limited]
            yield from keys
            if len(keys) < self.batch_rows:
                return
            after = keys[-1]

    def batches(self, keys: Iterable[int]) -> Iterator[str]:
        """Sorted keys without repetitions, as JSON arrays."""
        distinct = (key for key, _ in groupby(keys))
        while batch := list(islice(distinct, self.batch_rows)):
            yield json.dumps(batch)

    def rows(self, keys: Iterable[int], **more: Value) -> Found:
        for batch in self.batches(keys):
            yield from self.run(self.query, keys=batch, **more)


def fills(search: Search) -> Found:
    return search.rows(_fill_keys(search))


def trades(search: Search) -> Found:
    """The key of a trade is its second fill. No other fill lies between its two fills."""
    batches = search.batches(_fill_keys(search))
    return search.rows(key for batch in batches for (key,) in search.run(_TRADES, keys=batch))


def order_keys(search: Search) -> Iterator[int]:
    """The orders that were open or changed in the selected days. A key can be repeated."""
    return chain(_earlier_orders(search), _keys(search, "order", "first_seq"))


def _fill_keys(search: Search) -> Iterator[int]:
    """A trade that was busted after its day had ended is listed again on the next day."""
    if days := search.days():
        busted = search.run(_BUSTED_LATER, first=days[0].first_seq, after=search.number(0))
        yield from [event_seq for (event_seq,) in busted]
        yield from _keys(search, "fill", "event_seq")


def _keys(search: Search, noun: str, key: str) -> Iterator[int]:
    """The selected keys of `fill_rows` or `order_rows`."""
    days = [day for day in search.days() if day.last_seq > search.number(0)]
    if not days:
        return
    after, last = max(search.number(0), days[0].first_seq - 1), days[-1].last_seq
    has_accounts = search.values["accounts"] is not None
    select = f"SELECT {key} FROM {noun}_rows"
    rest = f"{OF_ACCOUNTS if has_accounts else 1} AND {key} > :after AND {key} <= :last ORDER BY 1"
    if search.values["instrument_id"]:
        query = f"""{select} INDEXED BY {noun}s_of_instrument
        WHERE instrument_id = :instrument_id AND {key} >> {BLOCK_BITS} = :block AND {rest}"""
        for block in blocks(after, last):
            yield from search.keys(query, after, last=last, block=block)
    elif has_accounts:
        query = f"{select} INDEXED BY {noun}s_of_account WHERE day = :day AND {rest}"
        for day in days:
            yield from search.keys(query, after, last=last, day=day.number)
    else:
        yield from search.keys(f"{select} NOT INDEXED WHERE {rest}", after, last=last)


def blocks(first_seq: int, last_seq: int) -> range:
    return range(first_seq >> BLOCK_BITS, (last_seq >> BLOCK_BITS) + 1)


def _earlier_orders(search: Search) -> Iterable[int]:
    """The orders from before the selected days that are still open, or have changed since then."""
    days, after = search.days(), search.number(0)
    if not days or after >= days[0].first_seq:
        return ()
    index, conditions = "", ["day = :day", "first_seq > :after", "first_seq < :first"]
    if search.values["instrument_id"]:
        index = "INDEXED BY overnight_of_instrument"
        conditions.append("instrument_id = :instrument_id")
    if search.values["accounts"] is not None:
        index = "INDEXED BY overnight_of_account"
        conditions.append(OF_ACCOUNTS)
    where = " AND ".join(conditions)
    query = f"SELECT first_seq FROM overnight_rows {index} WHERE {where} ORDER BY 1"
    first = days[0].first_seq
    still_open = [key for (key,) in search.run(_STILL_OPEN, after=after, first=first)]
    since = [day for (day,) in search.run(_DAYS_SINCE, day=days[0].number)]
    search = search._replace(batch_rows=search.batch_rows // len(since) + 1)
    changed = (search.keys(query, after, day=day, first=first) for day in since)
    return heapq.merge(still_open, *changed)
