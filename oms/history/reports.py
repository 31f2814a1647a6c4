"""The reports on a venue's history: each is a query with its columns and their types.

Called by `oms report` and by `pages.py`. Reads only. Promises: rows are in the log's order;
amounts are exact, and an average is rounded half up once, to four digits. A report for
`Audience.ACCOUNTS` shows nothing of an account that is not in `Selection.readable`.
"""

import json
import sqlite3
from collections.abc import Generator, Iterator
from contextlib import closing
from enum import Enum
from operator import itemgetter
from typing import Final, NamedTuple

from oms.history import admin_words, links
from oms.history.cells import Holds, Value
from oms.history.gaps import MissingDays, missing_days
from oms.history.order_rows import e4
from oms.history.standings import factors_of
from oms.messages import words
from oms.messages.order import read_standing
from oms.messages.terms import TERMS_BY_NAME, Unit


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
    # After the columns, the query returns so many values that identify and sort a row.
    key_length: int = 0
    is_by_event: bool = False  # The key is the event_seq of an event of the selected days.


class Selection(NamedTuple):
    """The rows to select. Shape: trading dates, both included; numbers of an account and an
    instrument, 0 for all; an order_id, or else a client order id; the accounts that the reader may
    see, None for all.
    """

    from_date: int
    to_date: int
    account_id: int = 0
    instrument_id: int = 0
    order_id: int = 0
    client_order_id: str = ""
    readable: tuple[int, ...] | None = None


Wanted = Selection  # its former name, for programs that import it
_W, _T, _N, _A = Holds.WORD, Holds.TEXT, Holds.NUMBER, Holds.AMOUNT
_WHEN: Final = "{0}.trading_date BETWEEN :from_date AND :to_date"
_READABLE: Final = "(SELECT value FROM json_each(:readable))"
_MAY_READ: Final = f"(:readable = 0 OR {{0}} IN {_READABLE})"
_WHOSE: Final = (
    f"(:account_id = 0 OR {{0}}.account_id = :account_id) AND {_MAY_READ.format('{0}.account_id')}"
    " AND (:instrument_id = 0 OR {0}.instrument_id = :instrument_id)"
)

FILLS: Final = Report(
    {
        "trading_date": Holds.DATE, "time": Holds.TIME, "account": _T, "user": _T, "symbol": _T,
        "side": _W, "quantity": _A, "price": _A, "value": _A, "currency": _W, "fee": _A,
        "liquidity": _W, "match_id": _N, "order_id": _N, "client_order_id": _T, "busted": _W,
    },
    f"""
    SELECT e.trading_date, e.time_ns, a.account, s.user_name, i.symbol, e.side, e.quantity_e4,
      e.price_e4, e.value_e4, i.currency, e.fee_e4, e.liquidity, e.match_id, o.order_id,
      o.client_order_id, CASE WHEN e.busted_seq IS NULL THEN '' ELSE 'BUSTED' END, e.event_seq
    FROM executions AS e JOIN order_rows AS o USING (first_seq)
      JOIN accounts AS a ON a.account_id = e.account_id
      JOIN instruments AS i ON i.instrument_id = e.instrument_id
      JOIN sessions AS s USING (session_id)
    WHERE {_WHEN.format("e")} AND {_WHOSE.format("e")}
    ORDER BY e.trading_date, e.event_seq
    """,  # noqa: S608 - no value is in it
    frozenset(("trading_date", "user", "value", "currency", "liquidity")),
    summary="List every fill (the trade blotter).",
    audience=Audience.ACCOUNTS, key_length=1, is_by_event=True,
)  # fmt: skip

# The average price divides these. It divides before it multiplies, so that no product overflows.
_KEPT: Final = "(o.filled_e4 - o.busted_e4)"
_KEPT_VALUE: Final = "iif(o.busted_e4, kept_value_e4(o.standing, o.value_e4), o.value_e4)"
ORDERS: Final = Report(
    {
        "trading_date": Holds.DATE, "entered": Holds.TIME, "changed": Holds.TIME, "account": _T,
        "user": _T, "symbol": _T, "side": _W, "ord_type": _W, "time_in_force": _W, "price": _A,
        "ordered": _A, "filled": _A, "canceled": _A, "open": _A, "busted": _A, "average_price": _A,
        "value": _A, "fee": _A, "status": _W, "reason": _W, "order_id": _N, "client_order_id": _T,
        "stop_price": _A, "shown": _A, "entry_stop_price": _A, "link_id": _N, "link_role": _W,
        "stop_trigger": _W,
    },
    f"""
    SELECT iif(g.lacks_entry, NULL, o.trading_date), iif(g.lacks_entry, NULL, o.entered_ns),
      o.changed_ns, a.account, s.user_name, i.symbol, o.side, o.ord_type, o.time_in_force,
      o.price_e4, o.ordered_e4, o.filled_e4, iif(o.status = 'UNKNOWN', NULL, o.canceled_e4),
      o.open_e4, o.busted_e4,
      CASE WHEN {_KEPT} > 0 AND g.lacks_value IS NOT 1 THEN
        {_KEPT_VALUE} / {_KEPT} * 10000
        + ({_KEPT_VALUE} % {_KEPT} * 20000 + {_KEPT}) / (2 * {_KEPT})
      END,
      iif(g.lacks_value, NULL, o.value_e4), iif(g.lacks_fills, NULL, o.fee_e4),
      o.status, o.reason, o.order_id, o.client_order_id,
      iif(o.open_e4 AND o.ord_type LIKE 'TRAILING%', NULL, term_e4(o.standing, 'stop_price')),
      term_e4(o.standing, 'display_qty'),
      iif(o.ord_type LIKE 'TRAILING%', entry_stop_price_e4(o.standing), NULL),
      link_id(o.standing, o.order_id), link_role(o.standing), stop_trigger(o.standing), o.first_seq
    FROM orders AS o LEFT JOIN gap_orders AS g ON g.first_seq = o.first_seq
      LEFT JOIN accounts AS a ON a.account_id = o.account_id
      LEFT JOIN instruments AS i ON i.instrument_id = o.instrument_id
      LEFT JOIN sessions AS s ON s.session_id = o.session_id
    WHERE o.first_seq IN (
      SELECT first_seq FROM orders AS e WHERE {_WHEN.format("e")} AND {_WHOSE.format("e")}
      UNION SELECT first_seq FROM executions AS e WHERE {_WHEN.format("e")} AND {_WHOSE.format("e")}
    ) ORDER BY o.first_seq
    """,  # noqa: S608 - no value is in it
    frozenset((
        "trading_date", "changed", "user", "time_in_force", "canceled", "value", "fee", "ord_type",
        "average_price",
    )),
    summary="List orders with their status, including rejected orders.",
    audience=Audience.ACCOUNTS, key_length=1,
)  # fmt: skip

TICKET: Final = Report(
    {
        "time": Holds.TIME, "what": _W, "reason": _W, "asked_by": _T, "account": _T, "symbol": _T,
        "side": _W, "price": _A, "quantity": _A, "open": _A, "order_id": _N, "log_index": _N,
        "event": _N, "explanation": _T, "link_id": _N, "link_role": _W,
    },
    """
    WITH ticket AS (
      SELECT first_seq, event_seq, order_id, log_index, time_ns, what, reason, price_e4,
        quantity_e4, open_e4, is_asked_for, explanation
      FROM order_events WHERE what <> 'TRADE_BUSTED' AND first_seq = :first_seq
    ), lines AS (
      SELECT * FROM ticket
      -- A trade may be busted after its order has ended, so the fill is what has it.
      UNION ALL SELECT t.first_seq, f.busted_seq, t.order_id, e.log_index, e.time_ns,
        'TRADE_BUSTED', '', t.price_e4, t.quantity_e4,
        (SELECT b.open_e4 FROM ticket AS b WHERE b.event_seq < f.busted_seq
          ORDER BY b.event_seq DESC LIMIT 1), 0, ''
        FROM ticket AS t JOIN fill_rows AS f USING (event_seq) JOIN entries AS e
          ON e.event_seq = (SELECT max(event_seq) FROM entries WHERE event_seq <= f.busted_seq)
        WHERE f.busted_seq > 0
    )
    SELECT v.time_ns, v.what, v.reason, iif(v.is_asked_for, s.user_name, ''), a.account, i.symbol,
      o.side,
      -- An order without a limit has a price where it trades, and nowhere else.
      iif(o.price_e4 IS NULL AND v.what NOT IN ('EXECUTED', 'TRADE_BUSTED'), NULL, v.price_e4),
      v.quantity_e4, v.open_e4, v.order_id, v.log_index, v.event_seq,
      v.explanation, link_id(o.standing, o.order_id), link_role(o.standing)
    FROM lines AS v JOIN orders AS o USING (first_seq)
      LEFT JOIN accounts AS a USING (account_id) LEFT JOIN instruments AS i USING (instrument_id)
      LEFT JOIN sessions AS s USING (session_id)
    ORDER BY v.event_seq
    """,
    frozenset(("event",)),
    summary="Show the complete history of one order.",
    filters=(), audience=Audience.ACCOUNTS, key_length=2,
)  # fmt: skip

_BUYER_SHOWN: Final = _MAY_READ.format("t.buyer_id")
_SELLER_SHOWN: Final = _MAY_READ.format("t.seller_id")
TRADES: Final = Report(
    {
        "trading_date": Holds.DATE, "time": Holds.TIME, "symbol": _T, "price": _A, "quantity": _A,
        "value": _A, "currency": _W, "buyer": _T, "seller": _T, "match_id": _N, "buy_order_id": _N,
        "sell_order_id": _N, "busted": _W,
    },
    f"""
    SELECT t.trading_date, t.time_ns, i.symbol, t.price_e4, t.quantity_e4, t.value_e4, i.currency,
      iif({_BUYER_SHOWN}, b.account, NULL), iif({_SELLER_SHOWN}, s.account, NULL), t.match_id,
      iif({_BUYER_SHOWN}, bo.order_id, NULL), iif({_SELLER_SHOWN}, so.order_id, NULL),
      CASE WHEN t.busted_seq IS NULL THEN '' ELSE 'BUSTED' END, t.event_seq
    FROM trades AS t JOIN instruments AS i USING (instrument_id)
      JOIN accounts AS b ON b.account_id = t.buyer_id
      JOIN accounts AS s ON s.account_id = t.seller_id
      JOIN order_rows AS bo ON bo.first_seq = t.buy_first_seq
      JOIN order_rows AS so ON so.first_seq = t.sell_first_seq
    WHERE {_WHEN.format("t")} AND (:instrument_id = 0 OR t.instrument_id = :instrument_id)
      AND (:account_id = 0 OR :account_id IN (t.buyer_id, t.seller_id))
      AND ({_BUYER_SHOWN} OR {_SELLER_SHOWN})
    ORDER BY t.trading_date, t.match_id
    """,  # noqa: S608 - no value is in it
    frozenset(("trading_date", "value", "currency", "buy_order_id", "sell_order_id")),
    summary="List the venue's trades, each with its buyer and seller.",
    audience=Audience.ACCOUNTS, key_length=1, is_by_event=True,
)  # fmt: skip

MARKET: Final = Report(
    {
        "trading_date": Holds.DATE, "symbol": _T, "open": _A, "high": _A, "low": _A, "close": _A,
        "volume": _A, "value": _A, "trades": _N,
    },
    f"""
    SELECT b.trading_date, b.symbol, b.open_e4, b.high_e4, b.low_e4, b.close_e4, b.volume_e4,
      b.value_e4, b.trades, b.trading_date, b.instrument_id
    FROM bars AS b WHERE b.length = 'day' AND {_WHEN.format("b")}
      AND (:instrument_id = 0 OR b.instrument_id = :instrument_id)
    ORDER BY b.trading_date, b.instrument_id
    """,  # noqa: S608 - no value is in it
    summary="Show each instrument's daily open, high, low, close and volume.",
    filters=("symbol",), audience=Audience.ACCOUNTS, key_length=2,
)  # fmt: skip

STATEMENT: Final = Report(
    {
        "trading_date": Holds.DATE, "time": Holds.TIME, "what": _W, "currency": _W, "amount": _A,
        "balance": _A, "symbol": _T, "quantity": _A, "price": _A, "position": _A, "cost": _A,
        "realised": _A, "unrealised": _A, "match_id": _N, "posting_key": _W,
    },
    # The opening balances, every movement in the log's order, the closing balances.
    """
    WITH asked AS (
      SELECT min(trading_date) AS first, max(trading_date) AS last FROM balances
      WHERE trading_date BETWEEN :from_date AND :to_date
    ), ends AS (  -- by which balances and positions have them: that of a day that runs is 0
      SELECT coalesce(first, runs) AS first, coalesce(runs, last) AS last
      FROM asked LEFT JOIN (
        SELECT 0 AS runs FROM progress WHERE trading_date BETWEEN :from_date AND :to_date
      )
    ), rows AS (
      SELECT 1 AS part, 0 AS log_index, 0 AS line, NULL AS trading_date, NULL AS time_ns,
        'OPENING' AS what, currency_id, NULL AS amount_e4,
        iif(currency_id, opening_e4, NULL) AS cash_e4, instrument_id, NULL AS shares_e4,
        iif(instrument_id, opening_e4, NULL) AS position_e4, NULL AS cost_e4, NULL AS realised_e4,
        NULL AS unrealised_e4, 0 AS match_id, '' AS posting_key
        FROM ends JOIN holdings ON trading_date = first WHERE account_id = :account_id
      UNION ALL SELECT 2, e.log_index, f.line, d.trading_date, e.time_ns, 'TRADE', f.currency_id,
        iif(k.side = 'BUY', -f.value_e4, f.value_e4), f.cash_e4, f.instrument_id,
        iif(k.side = 'BUY', f.quantity_e4, -f.quantity_e4), f.shares_e4, NULL, NULL, NULL,
        f.match_id, ''
        FROM days AS d JOIN fill_rows AS f ON f.account_id = :account_id AND f.day = d.day
          JOIN kinds AS k USING (kind) JOIN entries AS e ON e.event_seq = f.event_seq - f.place
        WHERE d.trading_date BETWEEN :from_date AND :to_date
      -- The shares of a trade that is taken back are on the line behind its money.
      UNION ALL SELECT 2, log_index, line, trading_date, time_ns, what, currency_id,
        iif(currency_id, amount_e4, NULL), iif(currency_id, balance_e4, NULL),
        iif(is_both, next_id, instrument_id),
        iif(is_both, next_e4, iif(instrument_id, amount_e4, NULL)),
        iif(is_both, next_balance_e4, iif(instrument_id, balance_e4, NULL)),
        NULL, NULL, NULL, match_id, posting_key
        FROM (
          SELECT *, currency_id AND what = 'BUST' AS is_both,
            lead(instrument_id) OVER lines AS next_id, lead(amount_e4) OVER lines AS next_e4,
            lead(balance_e4) OVER lines AS next_balance_e4
          FROM movements WHERE account_id = :account_id AND what <> 'TRADE'
            AND trading_date BETWEEN :from_date AND :to_date
          WINDOW lines AS (ORDER BY log_index, line)
        ) WHERE currency_id OR match_id = 0
      UNION ALL SELECT 3, 0, 0, NULL, NULL, 'CLOSING', currency_id, NULL, cash_e4, 0, NULL, NULL,
        NULL, NULL, NULL, 0, ''
        FROM ends JOIN balances ON trading_date = last WHERE account_id = :account_id
      UNION ALL SELECT 4, 0, 0, NULL, NULL, 'POSITION', 0, NULL, NULL, instrument_id, NULL,
        quantity_e4, cost_e4, realised_e4, unrealised_e4, 0, ''
        FROM ends JOIN positions ON trading_date = last WHERE account_id = :account_id
    )
    SELECT r.trading_date, r.time_ns, r.what, c.code, r.amount_e4, r.cash_e4, i.symbol, r.shares_e4,
      iif(r.shares_e4,
        (SELECT price_e4 FROM fill_rows AS f WHERE f.match_id = r.match_id AND f.pair > 0), NULL),
      r.position_e4, r.cost_e4, r.realised_e4, r.unrealised_e4, nullif(r.match_id, 0),
      r.posting_key, r.part, r.log_index, r.line, r.instrument_id, r.currency_id
    FROM rows AS r LEFT JOIN currencies AS c USING (currency_id)
      LEFT JOIN instruments AS i USING (instrument_id)
    ORDER BY r.part, r.log_index, r.line, r.instrument_id, r.currency_id
    """,
    frozenset(("trading_date", "posting_key")),
    summary="Show an account's opening balances, movements and closing.",
    filters=("account",), audience=Audience.ACCOUNTS, key_length=5,
)  # fmt: skip

PROCESSES: Final = Report(
    {"time": Holds.TIME, "process": _W, "level": _W, "event": _W, "fields": _T},
    """
    SELECT time_ns, process, level, event, fields, time_ns, process, ends_at, file FROM process_log
    WHERE CAST(strftime('%Y%m%d', time_ns / 1000000000, 'unixepoch') AS INTEGER)
      BETWEEN :from_date AND :to_date
    ORDER BY time_ns, process, ends_at, file
    """,
    summary="List the log messages of the venue's processes, by UTC date.",
    filters=(), key_length=4,
)  # fmt: skip

ADMIN: Final = Report(
    {
        "trading_date": Holds.DATE, "time": Holds.TIME, "author": _T, "command": _W,
        "description": _T, "result": _W, "account": _T, "log_index": _N,
    },
    # A command belongs to the day that was started last, and the venue's creation to the first.
    f"""
    WITH starts AS (
      SELECT trading_date,
        iif(row_number() OVER in_order = 1, 0, log_index) AS first_index, place AS first_place,
        lead(log_index, 1, 1 << 62) OVER in_order AS end_index,
        lead(place, 1, 0) OVER in_order AS end_place
      FROM (
        SELECT json_extract(fields, '$.trading_date') AS trading_date, log_index, place
        FROM admin WHERE command = 'START_DAY' AND result = 'APPLIED'
        UNION ALL SELECT to_date, log_index, 0 FROM gaps WHERE to_date > 0
      )
      WINDOW in_order AS (ORDER BY log_index, place)
    )
    SELECT d.trading_date, c.time_ns, s.user_name, c.command,
      admin_words(c.log_index, c.place, c.command, c.fields), c.result,
      (SELECT account FROM accounts WHERE account_id = admin_account(c.command, c.fields)),
      c.log_index, c.log_index, c.place
    FROM starts AS d CROSS JOIN admin AS c
        ON (c.log_index, c.place) >= (d.first_index, d.first_place)
        AND (c.log_index, c.place) < (d.end_index, d.end_place)
      LEFT JOIN sessions AS s USING (session_id)
    WHERE {_WHEN.format("d")}
      AND (:account_id = 0 OR admin_concerns(c.command, c.fields, :account_id))
      AND (:readable = 0 OR admin_is_within(c.command, c.fields, :readable))
    ORDER BY c.log_index, c.place
    """,  # noqa: S608 - no value is in it
    frozenset(("trading_date", "command", "account")),
    summary="List administrative commands with their authors and results.",
    filters=("account",), audience=Audience.ROLES, key_length=2,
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


# Orders by a present or former order_id, else by client order id: a refused order has only that.
_CALLED: Final = f"""
WITH readable AS NOT MATERIALIZED (
  SELECT * FROM order_rows WHERE {_MAY_READ.format("account_id")}
), numbered AS (
  SELECT first_seq FROM readable WHERE order_id = :order_id AND :order_id > 0
  UNION SELECT first_seq FROM event_rows AS v JOIN readable USING (first_seq)
    WHERE v.order_id = :order_id AND what IN ('ACCEPTED', 'REPLACED')
)
SELECT first_seq FROM numbered
UNION SELECT first_seq FROM readable WHERE client_order_id = :client_order_id
  AND :client_order_id <> '' AND NOT EXISTS (SELECT 1 FROM numbered)
"""  # noqa: S608 - no value is in it
_IS_READABLE: Final = f"""
SELECT 1 FROM order_rows WHERE first_seq = :first_seq AND {_MAY_READ.format("account_id")}
"""  # noqa: S608 - no value is in it
_DIGITS_MAX: Final = 19  # of the largest number in the tables
LAST_DAY: Final = 99_991_231


def rows(db: sqlite3.Connection, report: Report, wanted: Selection) -> Generator[tuple[Value, ...]]:
    """Run a report; its rows come one by one, in the log's order."""
    if report is TICKET:
        yield from (line for _, line in ticket_lines(db, wanted))
        return
    count = len(report.columns)
    with closing(db.execute(*prepare(db, report, wanted))) as found:
        yield from (row[:count] for row in found)


def ticket_lines(
    db: sqlite3.Connection, wanted: Selection
) -> Iterator[tuple[tuple[int, int], tuple[Value, ...]]]:
    """The rows of the report `order`, each after its key. A link's orders are merged."""
    query, values = prepare(db, TICKET, wanted)
    called = db.execute(_CALLED, values).fetchall()
    by_event = itemgetter(list(TICKET.columns).index("event"))
    for orders in dict.fromkeys(tuple(links.orders_of_link(db, seq)) for (seq,) in called):
        # The orders of a rejected link can name different accounts.
        of_orders = [values | {"first_seq": seq} for seq in orders]
        shown = [one for one in of_orders if db.execute(_IS_READABLE, one).fetchone()]
        lines = [line for one in shown for line in db.execute(query, one)]
        for line in sorted(lines, key=by_event):
            yield (orders[0], by_event(line)), line


def prepare(
    db: sqlite3.Connection, report: Report, wanted: Selection
) -> tuple[str, dict[str, Value]]:
    """Define the functions that a report calls, and return its query and parameters."""
    db.create_function("term_e4", 2, _term_e4, deterministic=True)
    db.create_function("entry_stop_price_e4", 1, _entry_stop_price_e4, deterministic=True)
    db.create_function("stop_trigger", 1, _stop_trigger, deterministic=True)
    db.create_function("kept_value_e4", 2, _kept_value_e4, deterministic=True)
    links.add_functions(db)
    if report is ADMIN:
        admin_words.add_functions(db)
    query, values = report.query, wanted._asdict()
    values["readable"] = 0 if wanted.readable is None else json.dumps(wanted.readable)
    if wanted.readable is not None and wanted.account_id not in (0, *wanted.readable):
        values["account_id"] = -1  # No row has it.
    for name, value in values.items():
        if value:  # lets SQLite use an index
            query = query.replace(f":{name} = 0 OR ", "")
    return query, values


def missing(db: sqlite3.Connection, report: Report, wanted: Selection) -> list[MissingDays]:
    """The gaps that affect a report. The messages of processes do not come from the log."""
    return [] if report is PROCESSES else missing_days(db, wanted.from_date, wanted.to_date)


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
