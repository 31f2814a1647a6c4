"""Completes the rows of the report of orders with the values that many orders share.

Called by `reports.py`, whose query returns an order's own numbers. The names and the terms are read
once for each account, session, instrument and kind. A join would cost twice as much, because it
calls Python and creates the same strings for every row.
"""
# ruff: noqa: S608 - No query contains a value.

from collections.abc import Callable
from functools import lru_cache
from typing import Any, Final

from oms.venue.history.links import link_id_of
from oms.venue.history.reading import as_of
from oms.venue.history.reading.positions import Found, Search, order_keys

_Row = tuple[Any, ...]  # type: ignore[explicit-any]  # The values of sqlite3 have no types.

_ROWS_KEPT: Final = 16_384  # Each lookup remembers so many results.
_KIND: Final = f"""
SELECT side, ord_type, time_in_force, status, reason, ord_type LIKE 'TRAILING%',
  term_e4(standing, 'stop_price'), term_e4(standing, 'display_qty'),
  iif(ord_type LIKE 'TRAILING%', entry_stop_price_e4(standing), NULL), standing,
  link_role(standing), stop_trigger(standing), {as_of.CAPACITY}, {as_of.PARTIES}
FROM kinds AS o WHERE kind = :id
"""
_ONE_ROW: Final = "FROM (SELECT 1) LEFT JOIN"  # A rejected order can have an unknown number.
_ACCOUNT: Final = (
    f"SELECT account, {as_of.PARTICIPANT} {_ONE_ROW} accounts AS a ON account_id = :id"
)
_USER: Final = f"SELECT user_name {_ONE_ROW} sessions ON session_id = :id"
_INSTRUMENT: Final = f"""
SELECT symbol, {as_of.isin_on(":last_day")} {_ONE_ROW} instruments AS i ON instrument_id = :id
"""


def read(search: Search) -> Found:
    kind_of, account_of, user_of, instrument_of = (
        _lookup(search, query) for query in (_KIND, _ACCOUNT, _USER, _INSTRUMENT)
    )
    for batch in search.batches(order_keys(search)):
        for (
            first_seq, kind, account_id, session_id, instrument_id, date, entered, changed, price,
            ordered, filled, canceled, open_e4, busted, average, value, fee, order_id, name,
        ) in _sorted_rows(search, batch):  # fmt: skip
            (
                side, ord_type, time_in_force, status, reason, is_trailing, stop_price, shown,
                entry_stop_price, standing, link_role, trigger, capacity, parties,
            ) = kind_of(kind)  # fmt: skip
            account, participant = account_of(account_id)
            symbol, isin = instrument_of(instrument_id)
            yield (
                date, entered, changed, account, user_of(session_id)[0], symbol, side, ord_type,
                time_in_force, price, ordered, filled, canceled, open_e4, busted, average, value,
                fee, status, reason, order_id, name,
                None if is_trailing and open_e4 else stop_price, shown, entry_stop_price,
                link_id_of(standing, order_id) if link_role else None, link_role, trigger,
                participant, capacity, parties, isin, first_seq,
            )  # fmt: skip


def _sorted_rows(search: Search, keys: str) -> list[_Row]:
    """SQLite passes a row to a function in half the time that it takes to fetch the row."""
    rows: list[_Row] = []
    search.db.create_function("take_row", -1, lambda *row: rows.append(row))
    search.run(search.query, keys=keys).fetchall()
    return sorted(rows)


def _lookup(search: Search, query: str) -> Callable[[int], _Row]:
    return lru_cache(_ROWS_KEPT)(lambda number: search.run(query, id=number).fetchone())
