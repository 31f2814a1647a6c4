"""Reads from the reporting database what an order was like before a replace.

A stop order or a hidden order can wait for days without an event. A gateway that loads the account
after such an order's replace finds none of its earlier terms in the events that the nodes keep.
For any other old order, it finds the terms, but not the time at which the order got them.
"""

import sqlite3
from decimal import Decimal
from typing import Final

from msgspec.structs import replace

from oms.gateways.api import contract as c
from oms.gateways.api.holdings import money
from oms.gateways.api.text import write_time
from oms.gateways.dialects import queries
from oms.history.queries.stored_trades import last_event_seq

_ORDER: Final = "SELECT first_seq FROM order_rows WHERE order_id = ?"
_EVENTS: Final = """
SELECT what, reason, time_ns, price_e4, open_e4, explanation FROM order_events
WHERE first_seq = ? AND event_seq < ?
  AND what IN ('ACCEPTED', 'REPLACED', 'RESTATED', 'EXECUTED', 'CANCELED')
ORDER BY event_seq
"""
_LAST_ENTRY: Final = """
SELECT time_ns FROM order_events
WHERE first_seq = ? AND event_seq <= ? AND what IN ('ACCEPTED', 'REPLACED')
ORDER BY event_seq DESC LIMIT 1
"""
_SETS_PRICE: Final = frozenset(("SPLIT", "DIVIDEND", "ELECTED", "RELEASED", "PROTECTED"))
_CHANGEABLE_TERMS: Final = ("stop_price", "trail", "trail_percent")


def before_replace(after: c.Order, db: sqlite3.Connection) -> tuple[c.Order, str] | None:
    """Return the order before the replace that led to `after`, and when it got those terms."""
    row = db.execute(_ORDER, (int(after.order_id),)).fetchone()
    if row is None or last_event_seq(db) < int(after.seq):  # It could lack an earlier replace.
        return None
    (first_seq,) = row
    entered_ns, price, open_qty, terms = 0, 0, 0, ""
    for what, reason, time_ns, price_e4, open_e4, explanation in db.execute(
        _EVENTS, (first_seq, int(after.seq))
    ):
        open_qty = open_e4
        if what in {"ACCEPTED", "REPLACED"}:
            entered_ns, price, terms = time_ns, price_e4, explanation
        elif what == "RESTATED" and reason in _SETS_PRICE:
            price, terms = price_e4, explanation or terms
    if not entered_ns:
        return None
    before = replace(
        after,
        time_in_force="GTC",  # Alpaca has no other name for an order that lasts for days.
        price=queries.plain(money(price)) if after.price else None,
        order_qty=queries.plain(Decimal(after.cum_qty) + money(open_qty)),
        **_read_terms(terms),
    )
    return before, write_time(entered_ns)


def last_entry(order_id: int, event_seq: int, db: sqlite3.Connection) -> str | None:
    """Return the time of the order's entry or last replace, up to this event."""
    order = db.execute(_ORDER, (order_id,)).fetchone()  # As a subquery, it causes a full scan.
    if order is None or last_event_seq(db) < event_seq:
        return None
    entry = db.execute(_LAST_ENTRY, (order[0], event_seq)).fetchone()
    return write_time(entry[0]) if entry else None


def _read_terms(text: str) -> dict[str, str | None]:
    """Read a text of `oms.messages.terms.in_words`, such as "stop price 9.50, trigger LAST"."""
    found: dict[str, str | None] = dict.fromkeys(_CHANGEABLE_TERMS)
    for term in text.split(", "):
        name, _, value = term.replace(" ", "_").rpartition("_")
        if name in found:
            found[name] = queries.plain(Decimal(value))
    return found
