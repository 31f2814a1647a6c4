"""The reports on a venue's history: each is a query with its columns and their types.

Called by `oms report`. Reads only. Promises: rows are in the log's order; amounts are exact, and an
average is rounded half up once, to four digits.
"""

import sqlite3
from collections.abc import Generator
from enum import Enum
from operator import itemgetter
from typing import Final, NamedTuple

from oms.history import links
from oms.history.order_rows import e4
from oms.history.standings import factors_of
from oms.messages.order import read_standing
from oms.messages.terms import TERMS_BY_NAME, Unit

Value = int | str | None


class Holds(Enum):
    """A column's type."""

    WORD = "word"  # one of the venue's fixed words
    TEXT = "text"  # a name or text by a user
    NUMBER = "number"  # an id or a count
    AMOUNT = "amount"  # in units of 0.0001
    TIME = "time"  # nanoseconds since 1970
    DATE = "date"  # yyyymmdd


class Report(NamedTuple):
    """Shape: its columns by name; the query; the columns that a terminal has no room for."""

    columns: dict[str, Holds]
    query: str
    wide: frozenset[str] = frozenset()


class Selection(NamedTuple):
    """The rows to select. Shape: trading dates, both included; numbers of an account and an
    instrument, 0 for all; an order_id, or else a client order id.
    """

    from_date: int
    to_date: int
    account_id: int = 0
    instrument_id: int = 0
    order_id: int = 0
    client_order_id: str = ""


Wanted = Selection  # its former name, for programs that import it
_W, _T, _N, _A = Holds.WORD, Holds.TEXT, Holds.NUMBER, Holds.AMOUNT
_WHEN: Final = "{0}.trading_date BETWEEN :from_date AND :to_date"
_WHOSE: Final = (
    "(:account_id = 0 OR {0}.account_id = :account_id)"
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
      o.client_order_id, CASE WHEN e.busted_seq IS NULL THEN '' ELSE 'BUSTED' END
    FROM executions AS e JOIN order_rows AS o USING (first_seq)
      JOIN accounts AS a ON a.account_id = e.account_id
      JOIN instruments AS i ON i.instrument_id = e.instrument_id
      JOIN sessions AS s USING (session_id)
    WHERE {_WHEN.format("e")} AND {_WHOSE.format("e")}
    ORDER BY e.trading_date, e.event_seq
    """,  # noqa: S608 - no value is in it
    frozenset(("trading_date", "user", "value", "currency", "liquidity")),
)  # fmt: skip

ORDERS: Final = Report(
    {
        "trading_date": Holds.DATE, "entered": Holds.TIME, "changed": Holds.TIME, "account": _T,
        "user": _T, "symbol": _T, "side": _W, "ord_type": _W, "time_in_force": _W, "price": _A,
        "ordered": _A, "filled": _A, "canceled": _A, "open": _A, "busted": _A, "average_price": _A,
        "value": _A, "fee": _A, "status": _W, "reason": _W, "order_id": _N, "client_order_id": _T,
        "stop_price": _A, "shown": _A, "entry_stop_price": _A, "link_id": _N, "link_role": _W,
    },
    f"""
    SELECT o.trading_date, o.entered_ns, o.changed_ns, a.account, s.user_name, i.symbol, o.side,
      o.ord_type, o.time_in_force, o.price_e4, o.ordered_e4, o.filled_e4, o.canceled_e4, o.open_e4,
      o.busted_e4,
      CASE WHEN o.filled_e4 > o.busted_e4 THEN (
        iif(o.busted_e4, kept_value_e4(o.standing, o.value_e4), o.value_e4) * 20000
        + o.filled_e4 - o.busted_e4
      ) / (2 * (o.filled_e4 - o.busted_e4)) END,
      o.value_e4, o.fee_e4, o.status, o.reason, o.order_id, o.client_order_id,
      iif(o.open_e4 AND o.ord_type LIKE 'TRAILING%', NULL, term_e4(o.standing, 'stop_price')),
      term_e4(o.standing, 'display_qty'),
      iif(o.ord_type LIKE 'TRAILING%', entry_stop_price_e4(o.standing), NULL),
      link_id(o.standing, o.order_id), link_role(o.standing)
    FROM orders AS o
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
)  # fmt: skip

TRADES: Final = Report(
    {
        "trading_date": Holds.DATE, "time": Holds.TIME, "symbol": _T, "price": _A, "quantity": _A,
        "value": _A, "currency": _W, "buyer": _T, "seller": _T, "match_id": _N, "buy_order_id": _N,
        "sell_order_id": _N, "busted": _W,
    },
    f"""
    SELECT t.trading_date, t.time_ns, i.symbol, t.price_e4, t.quantity_e4, t.value_e4, i.currency,
      b.account, s.account, t.match_id, bo.order_id, so.order_id,
      CASE WHEN t.busted_seq IS NULL THEN '' ELSE 'BUSTED' END
    FROM trades AS t JOIN instruments AS i USING (instrument_id)
      JOIN accounts AS b ON b.account_id = t.buyer_id
      JOIN accounts AS s ON s.account_id = t.seller_id
      JOIN order_rows AS bo ON bo.first_seq = t.buy_first_seq
      JOIN order_rows AS so ON so.first_seq = t.sell_first_seq
    WHERE {_WHEN.format("t")} AND (:instrument_id = 0 OR t.instrument_id = :instrument_id)
      AND (:account_id = 0 OR :account_id IN (t.buyer_id, t.seller_id))
    ORDER BY t.trading_date, t.match_id
    """,  # noqa: S608 - no value is in it
    frozenset(("trading_date", "value", "currency", "buy_order_id", "sell_order_id")),
)  # fmt: skip

MARKET: Final = Report(
    {
        "trading_date": Holds.DATE, "symbol": _T, "open": _A, "high": _A, "low": _A, "close": _A,
        "volume": _A, "value": _A, "trades": _N,
    },
    f"""
    SELECT b.trading_date, b.symbol, b.open_e4, b.high_e4, b.low_e4, b.close_e4, b.volume_e4,
      b.value_e4, b.trades
    FROM bars AS b WHERE b.length = 'day' AND {_WHEN.format("b")}
      AND (:instrument_id = 0 OR b.instrument_id = :instrument_id)
    ORDER BY b.trading_date, b.instrument_id
    """,  # noqa: S608 - no value is in it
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
      r.posting_key
    FROM rows AS r LEFT JOIN currencies AS c USING (currency_id)
      LEFT JOIN instruments AS i USING (instrument_id)
    ORDER BY r.part, r.log_index, r.line, r.instrument_id, r.currency_id
    """,
    frozenset(("trading_date", "posting_key")),
)  # fmt: skip

PROCESSES: Final = Report(
    {"time": Holds.TIME, "process": _W, "level": _W, "event": _W, "fields": _T},
    """
    SELECT time_ns, process, level, event, fields FROM process_log
    WHERE CAST(strftime('%Y%m%d', time_ns / 1000000000, 'unixepoch') AS INTEGER)
      BETWEEN :from_date AND :to_date
    ORDER BY time_ns, process, ends_at
    """,
)

REPORTS: Final = {
    "fills": FILLS,
    "orders": ORDERS,
    "order": TICKET,
    "statement": STATEMENT,
    "trades": TRADES,
    "market": MARKET,
    "processes": PROCESSES,
}


# Orders by a present or former order_id, else by client order id: a refused order has only that.
_CALLED: Final = """
WITH numbered AS (
  SELECT first_seq FROM order_rows WHERE order_id = :order_id AND :order_id > 0
  UNION SELECT first_seq FROM event_rows
    WHERE order_id = :order_id AND what IN ('ACCEPTED', 'REPLACED')
)
SELECT first_seq FROM numbered
UNION SELECT first_seq FROM order_rows WHERE client_order_id = :client_order_id
  AND :client_order_id <> '' AND NOT EXISTS (SELECT 1 FROM numbered)
"""


def rows(db: sqlite3.Connection, report: Report, wanted: Selection) -> Generator[tuple[Value, ...]]:
    """Run a report; its rows come one by one, in the log's order."""
    db.create_function("term_e4", 2, _term_e4, deterministic=True)
    db.create_function("entry_stop_price_e4", 1, _entry_stop_price_e4, deterministic=True)
    db.create_function("kept_value_e4", 2, _kept_value_e4, deterministic=True)
    links.add_functions(db)
    query, values = report.query, wanted._asdict()
    for name, value in values.items():
        if value:  # lets SQLite use an index
            query = query.replace(f":{name} = 0 OR ", "")
    if report is not TICKET:
        yield from db.execute(query, values)
        return
    called = db.execute(_CALLED, values).fetchall()
    by_event = itemgetter(list(TICKET.columns).index("event"))
    for orders in dict.fromkeys(tuple(links.orders_of_link(db, seq)) for (seq,) in called):
        lines = [line for seq in orders for line in db.execute(query, {"first_seq": seq})]
        yield from sorted(lines, key=by_event)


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


def _term_e4(standing: bytes | None, name: str) -> int | None:
    """One of an order's terms in units of 0.0001; None: the order does not have it."""
    if standing is None:
        return None
    price_scale, quantity_scale, order = read_standing(standing)
    factors = factors_of((price_scale, quantity_scale))
    return (
        e4(getattr(order.terms, name), factors[TERMS_BY_NAME[name].unit is Unit.QUANTITY]) or None
    )
