"""Reads the report `order` from any line on: the events of every order that has a given ID.

Without an ID, the report has the selected days' events of all selected orders, order by order.
Called by `reports.py`. The orders of a link are merged, so a line's key is the link's first order
and the line's event. The lines are those of the view `order_events`, read in order from indexes.
"""
# ruff: noqa: S608 - No query contains a value.

import heapq
from collections.abc import Iterator
from itertools import compress, groupby
from operator import itemgetter
from typing import Final

from oms.venue.history import links
from oms.venue.history.foreign_orders import IS_OWN
from oms.venue.history.reading import as_of
from oms.venue.history.reading.positions import (
    BLOCK_BITS,
    OF_ACCOUNTS,
    Found,
    Search,
    blocks,
    order_keys,
)

_MAY_READ: Final = f"(:readable = 0 OR {OF_ACCOUNTS} AND {IS_OWN.format('o')})"
_BY_NUMBER: Final = f"""
SELECT first_seq FROM (
  SELECT first_seq FROM order_rows WHERE order_id = :order_id
  UNION SELECT first_seq FROM event_rows
    WHERE order_id = :order_id AND what IN ('ACCEPTED', 'REPLACED')
  UNION SELECT first_seq FROM event_rows WHERE order_id = :order_id AND what = 'GAP'
) CROSS JOIN order_rows AS o USING (first_seq) WHERE {_MAY_READ} ORDER BY 1
"""
_HAS_NAME: Final = f"""
first_seq >> {BLOCK_BITS} = :block AND client_order_id = :client_order_id
  AND client_order_id <> '' AND first_seq >= :first
"""
_BY_NAME: Final = f"""
SELECT first_seq FROM (
  SELECT first_seq FROM order_rows INDEXED BY order_names WHERE {_HAS_NAME}
  UNION SELECT first_seq FROM former_id_rows INDEXED BY former_names WHERE {_HAS_NAME}
) CROSS JOIN order_rows AS o USING (first_seq) WHERE {_MAY_READ} ORDER BY 1
"""
# The last event of a readable order, whether it has fills, and which of `_SOURCES` have lines.
_CONTENTS: Final = f"""
SELECT last_seq, filled_e4 OR value_e4, has_entry,
  EXISTS (SELECT 1 FROM event_rows WHERE first_seq = :order), has_end,
  EXISTS (SELECT 1 FROM fill_rows WHERE first_seq + 0 = :order AND busted_seq IS NOT NULL)
FROM order_rows AS o CROSS JOIN kinds USING (kind) WHERE first_seq = :order AND {_MAY_READ}
"""
# The report's columns. The source of the lines is joined to the order `o`, whose kind is `k`.
_DAY: Final = "(SELECT max(day) FROM days WHERE first_seq <= {seq})"
_LINES: Final = f"""
SELECT e.time_ns, {{what}}, {{reason}},
  coalesce(u.user_name, iif({{is_asked_for}}, s.user_name, '')), a.account, i.symbol,
  k.side, {{price}}, {{quantity}}, {{open}}, {{order_id}}, e.log_index, {{seq}}, {{explanation}},
  link_id(k.standing, o.order_id), link_role(k.standing),
  coalesce(c.client_order_id, {as_of.id_at("client_order_id", "{seq}")}),
  s.user_name, {as_of.PARTICIPANT}, {as_of.CAPACITY}, {as_of.parties_at("{seq}")},
  {as_of.isin_on(_DAY)}, :link, {{seq}}
FROM order_rows AS o CROSS JOIN kinds AS k ON k.kind = o.kind
  LEFT JOIN accounts AS a ON a.account_id = o.account_id
  LEFT JOIN instruments AS i ON i.instrument_id = o.instrument_id
  {{source}} LEFT JOIN entries AS e ON e.event_seq = {{entry_seq}}
  LEFT JOIN sessions AS s ON s.session_id = {as_of.session_at("{seq}")}
  LEFT JOIN rejected_change_rows AS c ON c.event_seq = {{seq}}
  LEFT JOIN sessions AS u ON u.session_id
    = coalesce(c.session_id, (SELECT session_id FROM asker_rows WHERE event_seq = {{seq}}))
WHERE o.first_seq = :order AND {{seq}} > :after AND {{seq}} <= :last_seq AND {{condition}}
ORDER BY {{seq}}
"""
_ORDERED: Final = "o.filled_e4 + o.canceled_e4 + o.open_e4"
_ENTRY: Final = _LINES.format(
    what="'ACCEPTED'", reason="''", is_asked_for=1, price="o.price_e4", quantity=_ORDERED,
    open=_ORDERED, order_id="o.order_id", seq="o.first_seq", explanation="''", source="",
    entry_seq="o.first_seq - o.place", condition="k.has_entry",
)  # fmt: skip
_END: Final = _LINES.format(
    what="'CANCELED'", reason="k.reason", is_asked_for="k.reason = 'USER'", price="o.price_e4",
    quantity="o.canceled_e4", open=0, order_id="o.order_id", seq="o.last_seq", explanation="''",
    source="", entry_seq="o.last_seq - o.last_place", condition="k.has_end",
)  # fmt: skip
# An order has a limit or not as it had at the end of the event's day.
_HAD_LIMIT: Final = f"""coalesce((
  SELECT price_e4 IS NOT NULL FROM former_order_rows
  WHERE first_seq = :order AND changed_day > {_DAY.format(seq="v.event_seq")}
  ORDER BY changed_day LIMIT 1
), o.price_e4 IS NOT NULL)"""
# A cancel with the reason USER that `asker_rows` lacks belongs to a mass cancel of the order's own
# session. That does not hold for the rows of an older release, which has not written that table.
_IS_OWN_REQUEST: Final = """v.is_asked_for OR v.what IN ('ACCEPTED', 'REJECTED')
  OR v.reason = 'USER' AND v.event_seq > (SELECT coalesce(max(event_seq), 0) FROM migrations)"""
_AMOUNT: Final = "iif(v.what = 'CANCEL_REJECTED', c.{0}, {1})"
_OTHERS: Final = _LINES.format(
    what="v.what", reason="v.reason", is_asked_for=_IS_OWN_REQUEST,
    price=_AMOUNT.format("price_e4", f"iif({_HAD_LIMIT}, v.price_e4, NULL)"),
    quantity=_AMOUNT.format("quantity_e4", "v.quantity_e4"),
    open=_AMOUNT.format("open_e4", "v.open_e4"),
    order_id="v.order_id", seq="v.event_seq", explanation="v.explanation",
    source="CROSS JOIN event_rows AS v ON v.first_seq = :order", entry_seq="v.event_seq - v.place",
    condition="v.what <> 'TRADE_BUSTED'",
)  # fmt: skip
_ID_AT_FILL: Final = """coalesce((
  SELECT order_id FROM event_rows AS r
  WHERE r.first_seq = :order AND r.event_seq < f.event_seq AND r.what <> 'TRADE_BUSTED'
  ORDER BY r.event_seq DESC LIMIT 1
), o.order_id)"""
_FILLS: Final = _LINES.format(
    what="'EXECUTED'", reason="''", price="f.price_e4", quantity="f.quantity_e4", open="f.open_e4",
    is_asked_for="(SELECT is_asked_for FROM kinds WHERE kind = f.kind)", order_id=_ID_AT_FILL,
    seq="f.event_seq", explanation="''", entry_seq="f.event_seq - f.place",
    source="CROSS JOIN fill_rows AS f INDEXED BY fills_of_instrument",
    condition=f"""f.instrument_id = o.instrument_id AND f.event_seq >> {BLOCK_BITS} = :block
      AND f.account_id = o.account_id AND f.first_seq = :order""",
)  # fmt: skip
# A bust does not change the open quantity, which is therefore that of the previous event.
_OPEN_AT_BUST: Final = """(
  SELECT b.open_e4 FROM order_events AS b
  WHERE b.first_seq = :order AND b.event_seq < f.busted_seq
    AND b.what NOT IN ('TRADE_BUSTED', 'CANCEL_REJECTED')
  ORDER BY b.event_seq DESC LIMIT 1
)"""
_BUSTS: Final = _LINES.format(
    what="'TRADE_BUSTED'", reason="''", is_asked_for=0, price="f.price_e4",
    quantity="f.quantity_e4", open=_OPEN_AT_BUST, order_id=_ID_AT_FILL, seq="f.busted_seq",
    explanation="''", source="CROSS JOIN fill_rows AS f INDEXED BY busted_fills",
    entry_seq="(SELECT max(event_seq) FROM entries WHERE event_seq <= f.busted_seq)",
    condition="f.first_seq + 0 = :order",  # This is the expression in the index.
)  # fmt: skip
_SOURCES: Final = (_ENTRY, _OTHERS, _END, _BUSTS)
_FOR_EVER: Final = (1 << 63) - 1


def read(search: Search) -> Found:
    if search.values["order_id"] or search.values["client_order_id"]:
        return _history(search._replace(values=search.values | {"last_seq": _FOR_EVER}))
    return _events_of_days(search)


def _events_of_days(search: Search) -> Found:
    """A line's key is its own order and its event."""
    days = search.days()
    for order, _ in groupby(order_keys(search._replace(after=(search.number(0) - 1,)))):
        after = max(days[0].first_seq - 1, search.number(1) if order == search.number(0) else 0)
        yield from heapq.merge(*_sources(search, order, order, after), key=itemgetter(-1))


def _history(search: Search) -> Found:
    found = (links.orders_of_link(search.db, first_seq) for first_seq in _named_orders(search))
    for orders, _ in groupby(found):
        link = orders[0]
        if link >= search.number(0):
            after = search.number(1) if link == search.number(0) else 0
            sources = [one for order in orders for one in _sources(search, link, order, after)]
            yield from heapq.merge(*sources, key=itemgetter(-1))


def _named_orders(search: Search) -> Iterator[int]:
    """The orders with this present or former order ID, or else with this client order ID."""
    if search.values["order_id"] and (numbered := search.run(_BY_NUMBER).fetchall()):
        yield from (first_seq for (first_seq,) in numbered)
        return
    first = search.number(0)
    (last,) = search.db.execute("SELECT coalesce(max(first_seq), 0) FROM order_rows").fetchone()
    for block in blocks(first, last):
        yield from (first_seq for (first_seq,) in search.run(_BY_NAME, block=block, first=first))


def _sources(search: Search, link: int, order: int, after: int) -> list[Found]:
    """An order's lines by their kind. The orders of a rejected link can have different readers."""
    db, values = search.db, search.values | {"link": link, "order": order, "after": after}
    contents = db.execute(_CONTENTS, values).fetchone()
    if contents is None:
        return []
    last_seq, has_fills, *has_lines = contents
    lifetime = blocks(max(order, after), last_seq) if has_fills else ()
    fills = (line for block in lifetime for line in db.execute(_FILLS, values | {"block": block}))
    return [fills, *(db.execute(query, values) for query in compress(_SOURCES, has_lines))]
