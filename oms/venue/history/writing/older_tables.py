"""Converts tables of layouts 2 to 4 to the present layout, without the log.

Called by `following.py`, with new tables beside the old ones. Promises: every query that the old
tables could answer has the same answer. Layout 2 has of an order's terms only price and time in
force: the others are there for new orders, and for all after `oms report rebuild`.
"""

import sqlite3
from collections import defaultdict
from collections.abc import Iterator, Mapping
from itertools import groupby
from operator import itemgetter
from typing import Final

from oms.messages import words
from oms.messages.order import OrderState, StoredOrder, read_standing, settle
from oms.venue.history.foreign_orders import mark_stored_orders
from oms.venue.history.standings import factors_of
from oms.venue.history.state_rows import read_state, write_state
from oms.venue.history.store import ADD_TO_SUM, Row, Rows, into, sum_of_rows, summed, write_rows
from oms.venue.history.writing.names import NO_SCALES
from oms.venue.history.writing.order_rows import (
    ENTRY,
    EVENT,
    FILL,
    ORDER,
    EventRow,
    Kinds,
    OrderRow,
)
from oms.venue.history.writing.summaries import summarize

AT_ONCE: Final = 50_000  # orders
_WITH_STANDING: Final = 3  # the first layout with the column `standing`
_WITH_ROWS: Final = 4  # Later layouts have only added and renamed tables, and added indexes.
_ALIKE: Final = (
    "progress", "instruments", "accounts", "sessions", "currencies", "issued", "admin", "logins",
)  # fmt: skip
_FORMER_NAMES: Final = {"position_rows": "positions"}
_DATES: Final = """
SELECT trading_date, max(seq) FROM (
  SELECT trading_date, first_seq AS seq FROM older.orders
  UNION ALL SELECT trading_date, event_seq FROM older.executions
  UNION ALL SELECT trading_date, event_seq FROM older.phases
  UNION ALL SELECT trading_date, 0 FROM older.cash_moves
  UNION ALL SELECT trading_date, 0 FROM older.progress
) GROUP BY trading_date ORDER BY trading_date = 0, trading_date
"""
_ENTRIES: Final = """
SELECT min(event_seq), log_index, time_ns FROM older.order_events
GROUP BY log_index ORDER BY log_index
"""
_EVENTS: Final = """
SELECT first_seq, event_seq, event_seq - entry_seq, order_id, what, reason, price_e4, quantity_e4,
  open_e4, is_asked_for, {} FROM older.order_events JOIN numbered USING (log_index)
ORDER BY first_seq, event_seq
"""
# Each fill has one movement of money and one of shares, in the same order; its fee follows them.
_FILLS: Final = """
SELECT x.*, v.open_e4, v.is_asked_for, x.event_seq - n.entry_seq, log_index
FROM older.executions AS x JOIN older.order_events AS v USING (first_seq, event_seq)
  JOIN numbered AS n USING (log_index) ORDER BY x.event_seq
"""
_MOVED: Final = """
SELECT line, balance_e4, {} FROM older.{} WHERE what = 'TRADE' ORDER BY log_index, line
"""
_PAYEE: Final = "SELECT balance_e4 FROM older.cash_moves WHERE (log_index, line) = (?, ?)"
_MOVES: Final = """
INSERT INTO move_rows SELECT log_index, line, day, time_ns, account_id, currency_id, instrument_id,
  amount_e4, balance_e4, what, match_id, posting_key
FROM older.movements AS m JOIN days USING (trading_date)
WHERE what <> 'TRADE' AND NOT (what = 'FEE' AND EXISTS (
  SELECT 1 FROM older.cash_moves AS t WHERE t.log_index = m.log_index AND t.what = 'TRADE'
    AND t.line IN (m.line - 2, m.line - 3) AND t.match_id = m.match_id
))
"""
_PHASES: Final = (
    "INSERT INTO phase_rows SELECT event_seq, instrument_id, time_ns, phase FROM older.phases"
)
_FOR_EVER: Final = (1 << 63) - 1


def copy_tables(db: sqlite3.Connection, layout: int, scales: Mapping[int, tuple[int, int]]) -> None:
    """Copy all from the database `older`. `scales`: see Names.scales."""
    db.execute("BEGIN")
    if layout >= _WITH_ROWS:
        _copy_unchanged(db)
    else:
        _convert(db, layout, scales)
    if state := read_state(db, "older.state"):
        write_state(db, *state)
    mark_stored_orders(db)
    summarize(db)
    db.execute("COMMIT")


def _copy_unchanged(db: sqlite3.Connection) -> None:
    """The checksums are copied too, so that a check still finds a row that was altered before."""
    older = {name for (name,) in db.execute("SELECT name FROM older.sqlite_schema")}
    for table in summed(db):
        if (source := _FORMER_NAMES.get(table, table)) in older:
            db.execute(f"INSERT INTO {table} SELECT * FROM older.{source}")  # noqa: S608
            db.execute(
                "REPLACE INTO sums SELECT ?, sum FROM older.sums WHERE name = ?", (table, source)
            )


def _convert(db: sqlite3.Connection, layout: int, scales: Mapping[int, tuple[int, int]]) -> None:
    for table in _ALIKE:
        db.execute(f"INSERT INTO {table} SELECT * FROM older.{table}")  # noqa: S608
    for table in ("balances", "position_rows"):  # Only `write_rows` keeps their checksums.
        stored = db.execute(f"SELECT * FROM older.{_FORMER_NAMES.get(table, table)}")  # noqa: S608
        while some := stored.fetchmany(AT_ONCE):
            write_rows(db, into(table, len(some[0])), some)
    days, seq = {}, 1
    dates = db.execute(_DATES).fetchall()
    for day, (date, last_seq) in enumerate(dates, 1):
        end = _FOR_EVER if day == len(dates) else max(last_seq, seq)
        db.execute("INSERT INTO days VALUES (?, ?, ?, ?)", (day, date, seq, end))
        days[date], seq = day, end + 1
    entries = db.execute(_ENTRIES)
    while some := entries.fetchmany(AT_ONCE):
        write_rows(db, ENTRY, some)
    db.execute("CREATE TEMP TABLE numbered (log_index INTEGER PRIMARY KEY, entry_seq INTEGER)")
    db.execute("INSERT INTO numbered SELECT log_index, event_seq FROM entries")
    rows: Rows = defaultdict(list)
    kinds = Kinds(0)
    for count, row in enumerate(_order_rows(db, layout, scales, days, rows[EVENT]), 1):
        rows[ORDER].append(row.columns(kinds, rows[EVENT]))
        if not count % AT_ONCE:
            _write_and_clear(db, rows)
    for count, fill in enumerate(_fill_rows(db, days, kinds), 1):
        rows[FILL].append(fill)
        if not count % AT_ONCE:
            _write_and_clear(db, rows)
    rows.update(kinds.take_statements())
    _write_and_clear(db, rows)
    db.execute(_MOVES)
    db.execute(_PHASES)


def _write_and_clear(db: sqlite3.Connection, rows: Rows) -> None:
    db.execute(ADD_TO_SUM, (sum_of_rows(rows[ORDER]), "order_rows"))
    for statement, some in rows.items():
        write_rows(db, statement, some)
        some.clear()


def _order_rows(
    db: sqlite3.Connection, layout: int, scales: Mapping[int, tuple[int, int]],
    days: Mapping[int, int], others: list[Row],
) -> Iterator[OrderRow]:  # fmt: skip
    """As the projector would have made them; events that do not follow from them go to `others`."""
    explanation = "explanation" if layout >= _WITH_STANDING else "''"
    events = groupby(db.execute(_EVENTS.format(explanation)), itemgetter(0))
    for (first_seq, found_events), (standing, date, sums) in zip(
        events, _order_states(db, layout, scales), strict=True
    ):
        price_scale, quantity_scale, order = standing
        found = price_scale, quantity_scale
        filled, canceled, busted, value, fee, payee, queued_as = sums
        row = OrderRow(
            order, found, factors_of(found), days[date], filled, canceled, busted, value, fee,
            payee, queued_as,
        )  # fmt: skip
        event: EventRow
        for event in found_events:
            seq, place, what = event[1], event[2], event[4]
            if seq == order.event_seq:
                row.last_place = place
            if seq == first_seq:
                row.entry, row.place = event, place
            elif what == "CANCELED" and seq == order.event_seq:
                row.end = event
            elif what != "EXECUTED":
                others.append(event)
            if what == "REPLACED":
                row.entered_seq = seq - place
        yield row


def _fill_rows(db: sqlite3.Connection, days: Mapping[int, int], kinds: Kinds) -> Iterator[Row]:
    sides, liquidities = words.SIDES.codes(), words.LIQUIDITIES.codes()
    cash = db.execute(_MOVED.format("currency_id", "cash_moves"))
    shares = db.execute(_MOVED.format("instrument_id", "share_moves"))
    firsts: dict[int, int] = {}
    for fill, (line, money, currency_id), (_, held, _) in zip(
        db.execute(_FILLS), cash, shares, strict=True
    ):
        (
            seq, match_id, first_seq, date, account_id, instrument_id, side, _, price, quantity,
            value, fee, payee, liquidity, busted_seq, still_open, is_asked_for, place, log_index,
        ) = fill  # fmt: skip
        paid = 0
        if fee and payee:
            (paid,) = db.execute(_PAYEE, (log_index, line + 3)).fetchone()
        first = firsts.pop(match_id, 0)
        if not first:
            firsts[match_id] = seq
        kind = kinds.of_fill(sides[side], liquidities[liquidity], is_asked_for=bool(is_asked_for))
        yield (
            seq, place, match_id, seq - first if first else 0, first_seq, days[date], account_id,
            instrument_id, currency_id, kind, price, quantity, value, still_open, fee, payee, line,
            money, held, paid, busted_seq,
        )  # fmt: skip


# ---- the column `standing`: for layout 2 it is made from other columns

_SUMS: Final = """
trading_date, filled_e4, canceled_e4, busted_e4, value_e4, fee_e4, fee_account_id,
iif(public_id, public_id, order_id)
"""
_WORDS: Final = {
    "side": words.SIDES.codes(),
    "ord_type": words.ORD_TYPES.codes(),
    "time_in_force": words.TIMES_IN_FORCE.codes(),
    "status": words.STATUSES.codes(),
}
# Named like the fields of OrderState. A live order's order_qty is traded plus open.
_READ: Final = f"""
SELECT {_SUMS}, o.first_seq, order_id, session_id, user_ref_num, account_id, instrument_id, side,
  ord_type, time_in_force, status, reason, client_order_id, entered_ns AS created_ns, entered_ns,
  changed_ns AS updated_ns, open_e4 AS leaves, filled_e4 - busted_e4 AS traded,
  iif(open_e4, filled_e4 - busted_e4 + open_e4, ordered_e4) AS order_qty,
  coalesce(price_e4, 0) AS price, value_e4 - coalesce(b.value, 0) AS value,
  fee_e4 - coalesce(b.fee, 0) AS fee,
  (SELECT max(event_seq) FROM older.order_events AS e WHERE e.first_seq = o.first_seq) AS event_seq
FROM older.orders AS o LEFT JOIN (
  SELECT first_seq, sum(value_e4) AS value, sum(fee_e4) AS fee FROM older.executions
  WHERE busted_seq IS NOT NULL GROUP BY first_seq
) AS b USING (first_seq) ORDER BY o.first_seq
"""  # noqa: S608 - no value is in it


def _order_states(
    db: sqlite3.Connection, layout: int, scales: Mapping[int, tuple[int, int]]
) -> Iterator[tuple[StoredOrder, int, list[int]]]:
    """Each order's state and date, with the other columns of _SUMS."""
    if layout >= _WITH_STANDING:
        query = f"SELECT standing, {_SUMS} FROM older.orders ORDER BY first_seq"  # noqa: S608
        for standing, date, *sums in db.execute(query):
            yield read_standing(standing), date, sums
        return
    rows = db.execute(_READ)
    names = [column[0] for column in rows.description]
    count = _SUMS.count(",") - 1  # one comma is within a function
    for row in rows:
        fields = dict(zip(names[count:], row[count:], strict=True))
        for name, codes in _WORDS.items():
            fields[name] = codes[fields[name]] if fields[name] in codes else int(fields[name])
        found = scales.get(fields["instrument_id"], NO_SCALES)
        price, quantity = factors_of(found)
        fields["price"] //= price
        for name in ("leaves", "traded", "order_qty"):
            fields[name] //= quantity
        order = OrderState(**fields)
        settle(order)
        yield StoredOrder(*found, order), row[0], row[1:count]
