"""Reads from the reporting database what an order was like before a replace.

A stop order or a hidden order can wait for days without an event. A gateway that loads the account
after such an order's replace finds none of its earlier terms in the events that the nodes keep.
For any other old order, it finds the terms, but not the time at which the order got them.
"""

import sqlite3
from decimal import Decimal
from typing import Final

from msgspec.structs import replace

from oms.gateways.api.prices.holdings import money
from oms.gateways.api.schema import contract as c
from oms.gateways.api.schema.text import write_time
from oms.gateways.dialects import queries
from oms.venue.history.queries import stored_orders
from oms.venue.history.queries.progress import last_event_seq

_SETS_PRICE: Final = frozenset(("SPLIT", "DIVIDEND", "ELECTED", "RELEASED", "PROTECTED"))
_CHANGEABLE_TERMS: Final = ("stop_price", "trail", "trail_percent")


def before_replace(after: c.Order, db: sqlite3.Connection) -> tuple[c.Order, str] | None:
    """Return the order before the replace that led to `after`, and when it got those terms."""
    first_seq = stored_orders.first_seq_of(db, int(after.order_id))
    if first_seq is None or last_event_seq(db) < int(after.seq):  # A replace could be missing.
        return None
    entered_ns, price, open_qty, terms = 0, 0, 0, ""
    for what, reason, time_ns, price_e4, open_e4, explanation in stored_orders.changes(
        db, first_seq, before_seq=int(after.seq)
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
    first_seq = stored_orders.first_seq_of(db, order_id)
    if first_seq is None or last_event_seq(db) < event_seq:
        return None
    entered_ns = stored_orders.last_entry_ns(db, first_seq, until_seq=event_seq)
    return None if entered_ns is None else write_time(entered_ns)


def _read_terms(text: str) -> dict[str, str | None]:
    """Read a text of `oms.messages.terms.in_words`, such as "stop price 9.50, trigger LAST"."""
    found: dict[str, str | None] = dict.fromkeys(_CHANGEABLE_TERMS)
    for term in text.split(", "):
        name, _, value = term.replace(" ", "_").rpartition("_")
        if name in found:
            found[name] = queries.plain(Decimal(value))
    return found
