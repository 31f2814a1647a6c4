"""The reports on a venue's history: each is a query with its columns and their types.

Called by `oms report` and by `pages.py`. Reads only. Promises: rows are in the log's order;
amounts are exact, and an average is rounded half up once, to four digits. A report for
`Audience.ACCOUNTS` shows nothing of an account that is not in `Selection.readable`.
"""

import json
import sqlite3
from collections.abc import Callable, Generator
from enum import Enum
from itertools import islice
from operator import itemgetter
from typing import Final, NamedTuple

from oms.bounds import PER_SHARE_SCALE
from oms.messages import words
from oms.messages.decimals import SCALE
from oms.messages.order import read_standing
from oms.messages.terms import TERMS_BY_NAME, Unit
from oms.venue.history import links
from oms.venue.history.foreign_orders import IS_OWN
from oms.venue.history.gaps import MissingDays, missing_days
from oms.venue.history.reading import (
    as_of,
    audit_trail,
    closes,
    order_lookups,
    positions,
    statements,
    tickets,
)
from oms.venue.history.reading.audit_trail import PLACES
from oms.venue.history.reading.cells import Holds, Value
from oms.venue.history.reading.positions import Found, Key, Search
from oms.venue.history.standings import factors_of
from oms.venue.history.writing import older_rows
from oms.venue.history.writing.order_rows import e4

PER_SHARE: Final = "per_share"  # This is the only amount of a venue that has six decimal places.


class Audience(Enum):
    """The users who may read a report through the REST API."""

    ACCOUNTS = "accounts"  # Every user. The query limits the rows to the readable accounts.
    ROLES = "roles"  # Likewise, but only users who have a role.
    VENUE = "venue"  # Administrators and auditors.


class Report(NamedTuple):
    """A report's definition, from which its subcommand and its REST route follow."""

    columns: dict[str, Holds]
    query: str
    wide: frozenset[str] = frozenset()  # The columns that a terminal has no room for.
    summary: str = ""
    filters: tuple[str, ...] = ("account", "symbol")  # Those that it has besides the dates.
    audience: Audience = Audience.VENUE
    # `read` returns the rows after a key. Without it, the query is run, and its rows are counted.
    read: Callable[[Search], Found] | None = None
    key_length: int = 1  # So many values follow a row's columns, and identify and sort it.
    # described.py sets these two fields for a saved log.
    time_zone: str = "UTC"  # of the times of day in a terminal's table
    scaled_decimals: tuple[int, ...] = ()

    @property
    def decimals(self) -> tuple[int, ...]:
        """For each column, the decimal places of its integers if they are amounts."""
        return self.scaled_decimals or tuple(
            PER_SHARE_SCALE if name == PER_SHARE else SCALE for name in self.columns
        )


class Selection(NamedTuple):
    """The rows to select. Shape: trading dates, both included; numbers of an account and an
    instrument, 0 for all; an order_id, or else a client order id; the accounts that the reader may
    see, None for all. `is_open_ended` is set if the request has named no last date.
    """

    from_date: int
    to_date: int
    account_id: int = 0
    instrument_id: int = 0
    order_id: int = 0
    client_order_id: str = ""
    readable: tuple[int, ...] | None = None
    is_open_ended: bool = False

    @property
    def names_order(self) -> bool:
        return bool(self.order_id or self.client_order_id)


_W, _T, _N, _A = Holds.WORD, Holds.TEXT, Holds.NUMBER, Holds.AMOUNT
_READABLE: Final = "(SELECT value FROM json_each(:readable))"
_MAY_READ: Final = f"(:readable = 0 OR {{0}} IN {_READABLE})"
_WHOSE: Final = (
    f"(:account_id = 0 OR {{0}}.account_id = :account_id) AND {_MAY_READ.format('{0}.account_id')}"
    " AND (:instrument_id = 0 OR {0}.instrument_id = :instrument_id)"
    f" AND (:readable = 0 OR {IS_OWN})"
)
# positions.py finds the keys. CROSS JOIN keeps their order, and makes SQLite look up each row.
_KEYS: Final = "json_each(:keys) AS j CROSS JOIN"
_BUSTED: Final = "iif({}.busted_seq <= :last_seq, 'BUSTED', '')"
# A terminal has no room for these columns, which come last in the reports of orders and fills.
_REGULATORY: Final = {"participant": _T, "capacity": _W, "parties": _T, "isin": _W}

FILLS: Final = Report(
    {
        "trading_date": Holds.DATE, "time": Holds.TIME, "account": _T, "user": _T, "symbol": _T,
        "side": _W, "quantity": _A, "price": _A, "value": _A, "currency": _W, "fee": _A,
        "liquidity": _W, "match_id": _N, "order_id": _N, "client_order_id": _T, "busted": _W,
        **_REGULATORY,
    },
    f"""
    SELECT d.trading_date, e.time_ns, a.account, s.user_name, i.symbol, k.side, f.quantity_e4,
      f.price_e4, f.value_e4, i.currency, f.fee_e4, k.liquidity, f.match_id,
      {as_of.id_at("order_id", "f.event_seq")}, {as_of.id_at("client_order_id", "f.event_seq")},
      {_BUSTED.format("f")}, {as_of.PARTICIPANT}, {as_of.CAPACITY},
      {as_of.parties_at("f.event_seq")}, {as_of.isin_on("f.day")}, f.event_seq
    FROM {_KEYS} fill_rows AS f NOT INDEXED ON f.event_seq = j.value
      CROSS JOIN days AS d ON d.day = f.day CROSS JOIN kinds AS k ON k.kind = f.kind
      CROSS JOIN order_rows AS o ON o.first_seq = f.first_seq
      LEFT JOIN entries AS e ON e.event_seq = f.event_seq - f.place
      LEFT JOIN accounts AS a ON a.account_id = f.account_id
      LEFT JOIN instruments AS i ON i.instrument_id = f.instrument_id
      LEFT JOIN sessions AS s ON s.session_id = {as_of.session_at("f.event_seq")}
    """,  # noqa: S608 - no value is in it
    frozenset(("trading_date", "user", "value", "currency", "liquidity", *_REGULATORY)),
    summary="List every fill (the trade blotter).",
    audience=Audience.ACCOUNTS, read=positions.fills,
)  # fmt: skip

# The average price divides these. It divides before it multiplies, so that no product overflows.
KEPT_QUANTITY: Final = "(o.filled_e4 - o.busted_e4)"
_KEPT_VALUE: Final = "iif(o.busted_e4, kept_value_e4(k.standing, o.value_e4), o.value_e4)"
ORDERS: Final = Report(
    {
        "trading_date": Holds.DATE, "entered": Holds.TIME, "changed": Holds.TIME, "account": _T,
        "user": _T, "symbol": _T, "side": _W, "ord_type": _W, "time_in_force": _W, "price": _A,
        "ordered": _A, "filled": _A, "canceled": _A, "open": _A, "busted": _A, "average_price": _A,
        "value": _A, "fee": _A, "status": _W, "reason": _W, "order_id": _N, "client_order_id": _T,
        "stop_price": _A, "shown": _A, "entry_stop_price": _A, "link_id": _N, "link_role": _W,
        "stop_trigger": _W, **_REGULATORY,
    },
    # order_lookups.py takes the rows, sorts them, and adds the values that many orders share.
    f"""
    SELECT count(take_row(
      o.first_seq, o.kind, o.account_id, o.session_id, o.instrument_id,
      iif(g.lacks_entry, NULL, d.trading_date), iif(g.lacks_entry, NULL, e.time_ns), l.time_ns,
      o.price_e4, o.filled_e4 + o.canceled_e4 + o.open_e4, o.filled_e4,
      iif(k.status = 'UNKNOWN', NULL, o.canceled_e4), o.open_e4, o.busted_e4,
      CASE WHEN {KEPT_QUANTITY} > 0 AND g.lacks_value IS NOT 1 THEN
        {_KEPT_VALUE} / {KEPT_QUANTITY} * 10000
        + ({_KEPT_VALUE} % {KEPT_QUANTITY} * 20000 + {KEPT_QUANTITY}) / (2 * {KEPT_QUANTITY})
      END,
      iif(g.lacks_value, NULL, o.value_e4), iif(g.lacks_fills, NULL, o.fee_e4),
      o.order_id, o.client_order_id
    ))
    FROM {as_of.ORDER_ROWS} AS o CROSS JOIN kinds AS k ON k.kind = o.kind
      CROSS JOIN days AS d ON d.day = o.day
      LEFT JOIN entries AS e ON e.event_seq = o.first_seq - o.place
      LEFT JOIN entries AS l ON l.event_seq = {as_of.LAST_ENTRY}
      LEFT JOIN gap_orders AS g ON g.first_seq = o.first_seq AND EXISTS (
        SELECT 1 FROM event_rows
        WHERE first_seq = o.first_seq AND event_seq <= :last_seq AND what = 'GAP'
      )
    WHERE {_WHOSE.format("o")}
    """,  # noqa: S608 - no value is in it
    frozenset((
        "trading_date", "changed", "user", "time_in_force", "canceled", "value", "fee", "ord_type",
        "average_price", *_REGULATORY,
    )),
    summary="List orders with their status, including rejected orders.",
    audience=Audience.ACCOUNTS, read=order_lookups.read,
)  # fmt: skip

TICKET: Final = Report(
    {
        "time": Holds.TIME, "what": _W, "reason": _W, "asked_by": _T, "account": _T, "symbol": _T,
        "side": _W, "price": _A, "quantity": _A, "open": _A, "order_id": _N, "log_index": _N,
        "event": _N, "explanation": _T, "link_id": _N, "link_role": _W, "client_order_id": _T,
        "user": _T, **_REGULATORY,
    },
    "",
    frozenset(("event", "client_order_id", "user", *_REGULATORY)),
    summary="Show the complete history of one order, or the order events of an instrument's day.",
    filters=("symbol",), audience=Audience.ACCOUNTS, read=tickets.read, key_length=2,
)  # fmt: skip

_BUYER_SHOWN: Final = _MAY_READ.format("t.buyer_id")
_SELLER_SHOWN: Final = _MAY_READ.format("t.seller_id")
TRADES: Final = Report(
    {
        "trading_date": Holds.DATE, "time": Holds.TIME, "symbol": _T, "price": _A, "quantity": _A,
        "value": _A, "currency": _W, "buyer": _T, "seller": _T, "match_id": _N, "buy_order_id": _N,
        "sell_order_id": _N, "busted": _W, "isin": _W,
    },
    f"""
    SELECT t.trading_date, t.time_ns, i.symbol, t.price_e4, t.quantity_e4, t.value_e4, i.currency,
      iif({_BUYER_SHOWN}, b.account, NULL), iif({_SELLER_SHOWN}, s.account, NULL), t.match_id,
      iif({_BUYER_SHOWN}, {as_of.id_at("order_id", "t.event_seq", "bo")}, NULL),
      iif({_SELLER_SHOWN}, {as_of.id_at("order_id", "t.event_seq", "so")}, NULL),
      {_BUSTED.format("t")}, {as_of.isin_on("f.day")}, t.event_seq
    FROM {_KEYS} trades AS t ON t.event_seq = j.value
      CROSS JOIN fill_rows AS f ON f.event_seq = t.event_seq
      LEFT JOIN instruments AS i ON i.instrument_id = t.instrument_id
      LEFT JOIN accounts AS b ON b.account_id = t.buyer_id
      LEFT JOIN accounts AS s ON s.account_id = t.seller_id
      LEFT JOIN order_rows AS bo ON bo.first_seq = t.buy_first_seq
      LEFT JOIN order_rows AS so ON so.first_seq = t.sell_first_seq
    ORDER BY j.key
    """,  # noqa: S608 - no value is in it
    frozenset(("trading_date", "value", "currency", "buy_order_id", "sell_order_id", "isin")),
    summary="List the venue's trades, each with its buyer and seller.",
    audience=Audience.ACCOUNTS, read=positions.trades,
)  # fmt: skip

MARKET: Final = Report(
    {
        "trading_date": Holds.DATE, "symbol": _T, "open": _A, "high": _A, "low": _A, "close": _A,
        "volume": _A, "value": _A, "trades": _N, "close_source": _W,
    },
    # closes.py runs the query for each day, and completes the rows without trades.
    f"""
    SELECT :date, i.symbol, o.price_e4, b.high_e4, b.low_e4, c.price_e4, b.volume_e4, b.value_e4,
      b.trades, 'TRADE', :date, i.instrument_id
    FROM instruments AS i
      LEFT JOIN market_rows AS b ON b.trading_date = :date AND b.instrument_id = i.instrument_id
      LEFT JOIN fill_rows AS o ON o.event_seq = b.open_seq
      LEFT JOIN fill_rows AS c ON c.event_seq = b.close_seq
    WHERE i.instrument_id > :after_id AND (:instrument_id = 0 OR i.instrument_id = :instrument_id)
      AND (b.trades OR EXISTS (
        SELECT 1 FROM admin_name_rows WHERE field = 'instrument_id' AND id = i.instrument_id
          AND log_index * {PLACES} + place < :end
      ))
    ORDER BY i.instrument_id
    """,  # noqa: S608 - no value is in it
    summary="Show each instrument's daily open, high, low, close and volume.",
    filters=("symbol",), audience=Audience.ACCOUNTS, read=closes.read, key_length=2,
)  # fmt: skip

STATEMENT: Final = Report(
    {
        "trading_date": Holds.DATE, "time": Holds.TIME, "what": _W, "currency": _W, "amount": _A,
        "balance": _A, "symbol": _T, "quantity": _A, "price": _A, "position": _A, "cost": _A,
        "realised": _A, "unrealised": _A, "match_id": _N, "posting_key": _W, PER_SHARE: _A,
    },
    "",
    frozenset(("trading_date", "posting_key")),
    summary="Show an account's opening balances, movements and closing.",
    filters=("account",), audience=Audience.ACCOUNTS, read=statements.read,
    key_length=statements.KEY_LENGTH,
)  # fmt: skip

PROCESSES: Final = Report(
    {"time": Holds.TIME, "process": _W, "level": _W, "event": _W, "fields": _T},
    """
    SELECT time_ns, process, level, event, fields, time_ns, process, ends_at, file FROM process_log
    WHERE time_ns >= :first_ns AND time_ns < :end_ns
      AND (+time_ns, process, ends_at, file) > (:time_ns, :process, :ends_at, :file)
    ORDER BY time_ns, process, ends_at, file
    """,
    summary="List the log messages of the venue's processes, by UTC date.",
    filters=(), read=audit_trail.messages, key_length=4,
)  # fmt: skip

ADMIN: Final = Report(
    {
        "trading_date": Holds.DATE, "time": Holds.TIME, "author": _T, "command": _W,
        "description": _T, "result": _W, "account": _T, "log_index": _N,
    },
    # audit_trail.py adds the date, and replaces the fields with the description.
    f"""
    SELECT c.time_ns, s.user_name, c.command, c.fields, c.result, a.account, c.log_index,
      c.log_index, c.place
    FROM {_KEYS} admin AS c ON c.log_index = j.value / {PLACES} AND c.place = j.value % {PLACES}
      LEFT JOIN sessions AS s USING (session_id)
      LEFT JOIN admin_account_rows AS r ON r.position = j.value AND r.nth = 0
      LEFT JOIN accounts AS a USING (account_id)
    WHERE :readable = 0 OR NOT EXISTS (
      SELECT 1 FROM admin_account_rows WHERE position = j.value AND account_id NOT IN {_READABLE}
    )
    """,  # noqa: S608 - no value is in it
    frozenset(("trading_date", "command", "account")),
    summary="List administrative commands with their authors and results.",
    filters=("account",), audience=Audience.ROLES, read=audit_trail.commands, key_length=2,
)  # fmt: skip

REPORTS: Final = {
    "fills": FILLS,
    "orders": ORDERS,
    "order": TICKET,
    "statement": STATEMENT,
    "trades": TRADES,
    "market": MARKET,
    "admin": ADMIN,
    "processes": PROCESSES,
}


_BATCH_ROWS: Final = 4_096
_DIGITS_MAX: Final = 19  # of the largest number in the tables
LAST_DAY: Final = 99_991_231
_END: Final = """
SELECT coalesce(max(day), 0), coalesce(max(last_seq), 0) FROM days
WHERE trading_date BETWEEN ? AND ?
"""


def rows(db: sqlite3.Connection, report: Report, wanted: Selection) -> Generator[tuple[Value, ...]]:
    """Run a report; its rows come one by one, in the log's order."""
    without_key = itemgetter(slice(len(report.columns)))
    yield from map(without_key, rows_after(db, report, wanted, (), _BATCH_ROWS))


def rows_after(
    db: sqlite3.Connection, report: Report, wanted: Selection, after: Key, batch_rows: int
) -> Found:
    """The rows after a key, each followed by its own key. The caller provides the transaction."""
    search = Search(db, *_prepare(db, report, wanted), after, batch_rows)
    if report.read is not None:
        return _with_currencies_of_then(report, search, report.read(search))
    counted = enumerate(search.run(search.query), 1)
    return ((*row, nth) for nth, row in islice(counted, search.number(0), None))


def _with_currencies_of_then(report: Report, search: Search, found: Found) -> Found:
    """A venue's first currency can get its code at any time, but earlier days do not show it."""
    if "currency" not in report.columns or not (later := audit_trail.later_currencies(search)):
        return found
    place = list(report.columns).index("currency")
    return ((*row[:place], "", *row[place + 1 :]) if row[place] in later else row for row in found)


def _prepare(
    db: sqlite3.Connection, report: Report, wanted: Selection
) -> tuple[str, dict[str, Value]]:
    """Define the functions that a report calls, and return its query and parameters."""
    db.create_function("term_e4", 2, _term_e4, deterministic=True)
    db.create_function("entry_stop_price_e4", 1, _entry_stop_price_e4, deterministic=True)
    db.create_function("stop_trigger", 1, _stop_trigger, deterministic=True)
    db.create_function("kept_value_e4", 2, _kept_value_e4, deterministic=True)
    links.add_functions(db)
    query, values = report.query, wanted._asdict()
    values["readable"] = 0 if wanted.readable is None else json.dumps(wanted.readable)
    if wanted.readable is not None and wanted.account_id not in (0, *wanted.readable):
        values["account_id"] = -1  # No row has it.
    accounts = [values["account_id"]] if values["account_id"] else wanted.readable
    values["accounts"] = None if accounts is None else json.dumps(accounts)
    end = db.execute(_END, (wanted.from_date, wanted.to_date)).fetchone()
    values["last_day"], values["last_seq"] = end
    for name, value in values.items():
        if value:  # lets SQLite use an index
            query = query.replace(f":{name} = 0 OR ", "")
    return query, values


def missing(db: sqlite3.Connection, report: Report, wanted: Selection) -> list[MissingDays]:
    """The gaps that affect a report. The messages of processes do not come from the log."""
    if report is PROCESSES:
        return []
    dates = wanted.from_date, wanted.to_date
    found = missing_days(db, *dates)
    if report is ORDERS:
        found += older_rows.days_without_states(db, *dates)
    elif report is TICKET and not wanted.names_order:
        found += older_rows.days_without_events(db, *dates)
    return found


def order_selection(name: str) -> Selection:
    """Select an order by its order ID or client order ID."""
    is_number = name.isascii() and name.isdecimal() and len(name) < _DIGITS_MAX
    return Selection(1, LAST_DAY, order_id=int(name) if is_number else 0, client_order_id=name)


def period(db: sqlite3.Connection, report: Report, first: int, last: int) -> tuple[int, int]:
    """Complete a range of dates with the report's default date; see `complete_period`."""
    if first and last:
        return first, last
    return complete_period(first, last, default_date(db, report))


def default_date(db: sqlite3.Connection, report: Report) -> int:
    """The present trading day or the last one, and for processes the last day with log lines."""
    query = (
        "SELECT strftime('%Y%m%d', max(time_ns) / 1000000000, 'unixepoch') FROM process_log"
        if report is PROCESSES
        else "SELECT coalesce(nullif(trading_date, 0), (SELECT max(trading_date) FROM balances))"
        " FROM progress"
    )
    return int((db.execute(query).fetchone() or (0,))[0] or 0)


def complete_period(first: int, last: int, default: int) -> tuple[int, int]:
    """Complete a range of dates in which 0 is an end that was not given.

    With only its end given, a range begins at the first day.
    """
    first = first or (1 if last else default)
    return first, last or max(first, default)


def _kept_value_e4(standing: bytes, value_e4: int) -> int:
    """The value of an order's fills without busted trades. `standing` stores the difference."""
    return value_e4 + read_standing(standing).order.value


def _entry_stop_price_e4(standing: bytes | None) -> int | None:
    """The stop price of a trailing stop at its entry. Older rows have only that of their terms."""
    if standing is None:
        return None
    price_scale, quantity_scale, order = read_standing(standing)
    factor, _ = factors_of((price_scale, quantity_scale))
    return e4(order.entry_stop_price or order.terms.stop_price, factor) or None


def _stop_trigger(standing: bytes | None) -> str:
    if standing is None:
        return ""
    terms = read_standing(standing).order.terms
    return words.TRIGGERS[terms.trigger] if terms.stop_price else ""


def _term_e4(standing: bytes | None, name: str) -> int | None:
    """One of an order's terms in units of 0.0001; None: the order does not have it."""
    if standing is None:
        return None
    price_scale, quantity_scale, order = read_standing(standing)
    factors = factors_of((price_scale, quantity_scale))
    return (
        e4(getattr(order.terms, name), factors[TERMS_BY_NAME[name].unit is Unit.QUANTITY]) or None
    )
