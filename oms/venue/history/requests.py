"""Reads from a log entry what an order's events omit about the requests that caused them. Pure.

Called by `projector.py`. An event has a `client_seq` only if the order's own session has sent the
request itself. A gateway's request ends with ANSWERED instead, and another session's change of the
order with ORDER_STATUS. Only the command has the price and quantity of a rejected replace.
"""

import re
from collections.abc import Iterator
from functools import lru_cache
from typing import Final

from oms.bounds import BATCH_HEADER_BYTES, COMMAND_BYTES, EVENT_BYTES, PRICE_MAX
from oms.messages import records, words
from oms.messages.enums import CommandKind, EventKind, Liquidity, Policy
from oms.messages.event_records import Event, names_at, pick, unpack_event
from oms.messages.order import CANCELED, ENTERS, EXECUTED, REPLACED, RESTATED
from oms.messages.reasons import CancelReason
from oms.venue.history.store import Row, once_into
from oms.venue.history.writing.order_rows import OrderRow, e4

ASKER: Final = once_into("asker_rows", 2)
REJECTED_CHANGE: Final = once_into("rejected_change_rows", 6)

_ANSWERED: Final = int(EventKind.ANSWERED)
_STATUS: Final = int(EventKind.ORDER_STATUS)
_RESPONSES: Final = re.compile(b"[%b]" % re.escape(bytes((_ANSWERED, _STATUS))))
_EFFECTS: Final = ENTERS | {EXECUTED, CANCELED, RESTATED}
_EFFECT: Final = pick("kind", "reason", "event_seq", "order_id")
_RESPONSE: Final = pick("session_id", "event_seq", "client_seq", "order_id", "price", "qty")
_NAMED_REPLACE: Final = int(CommandKind.NAMED_REPLACE_ORDER)
_NAMED_CANCEL: Final = int(CommandKind.NAMED_CANCEL_ORDER)
# A cancel has its sender and its quantity at the same offsets as a replace.
_SENDER: Final = records.pick(_NAMED_REPLACE, "session_id", "conn_epoch", "client_seq")
_QUANTITY: Final = records.pick(_NAMED_REPLACE, "order_qty")
_POLICY: Final = records.pick(_NAMED_REPLACE, "policy")
_PRICE: Final = records.pick(_NAMED_REPLACE, "price")
_REMOVED: Final = int(Liquidity.REMOVED)
_BY_USER: Final = int(CancelReason.USER)
_BY_LINK: Final = int(CancelReason.LINKED)


def asker_rows(data: bytes, kinds: bytes) -> list[Row]:
    """Return the sequence number and the requesting session of the events that lack that session.

    `kinds` has the first byte of each record in `data`.
    """
    askers: dict[int, int] = {}
    changes: dict[tuple[int, bytes], int] | None = None
    for found in _RESPONSES.finditer(kinds):
        end = found.start() * EVENT_BYTES
        asker, seq, client_seq, order_id, first_seq, qty = _RESPONSE.unpack_from(data, end)
        if data[end] == _ANSWERED:
            # ANSWERED has the request's first event as its price, and the session as its quantity.
            start, asker = end - (seq - first_seq) * EVENT_BYTES, qty
        elif client_seq:
            changes = _changes_by_others(data, kinds) if changes is None else changes
            start = changes.get((order_id, _request_id(data, end)), end)
        else:
            continue
        for event_seq in _caused_events(data, start, end) if start >= 0 else ():
            askers.setdefault(event_seq, asker)
    return list(askers.items())


def _changes_by_others(data: bytes, kinds: bytes) -> dict[tuple[int, bytes], int]:
    """The offsets of the replaces and cancels without a `client_seq`, by order and request ID."""
    found = {}
    for place, kind in enumerate(kinds):
        if kind in (REPLACED, CANCELED):
            event = unpack_event(data, offset := place * EVENT_BYTES)
            if not event.client_seq and (kind == REPLACED or event.reason == _BY_USER):
                found[event.order_id, _request_id(data, offset)] = offset
    return found


def _caused_events(data: bytes, start: int, end: int) -> Iterator[int]:
    """The events of one request that it has caused in its own orders, except their acceptance."""
    incoming = set[int]()
    for offset in range(start, end, EVENT_BYTES):
        if data[offset] not in _EFFECTS:
            continue
        kind, reason, event_seq, order_id = _EFFECT.unpack_from(data, offset)
        if kind in ENTERS:
            incoming.add(order_id)
            is_caused = kind == REPLACED
        elif kind == CANCELED:
            is_caused = reason == _BY_USER or (order_id in incoming and reason != _BY_LINK)
        elif kind == EXECUTED:
            is_caused = order_id in incoming and reason == _REMOVED
        else:  # The venue has triggered or released the order, or has put it in the book.
            incoming.discard(order_id)
            is_caused = False
        if is_caused:
            yield event_seq


def rejected_change(batch: bytes, data: bytes, offset: int, event: Event, row: OrderRow) -> Row:
    """Return the row for the rejected replace or cancel at `offset`, whose order is open."""
    sender = event
    if not event.client_seq and (later := data[offset::EVENT_BYTES].find(_ANSWERED)) > 0:
        sender = unpack_event(data, offset + later * EVENT_BYTES)
    key = sender.session_id, sender.conn_epoch, sender.client_seq
    price, qty = _changes_in(batch).get(key, (0, 0))
    price_factor, qty_factor = row.factors
    return (
        event.event_seq, event.session_id, words.text(_request_id(data, offset)),
        e4(price, price_factor) or None, e4(qty, qty_factor) or None, row.order.leaves * qty_factor,
    )  # fmt: skip


@lru_cache(maxsize=1)
def _changes_in(batch: bytes) -> dict[tuple[int, ...], tuple[int, int]]:
    """The price and the quantity of an entry's named replaces and cancels, by their sender.

    A value is 0 if the request does not specify it.
    """
    found: dict[tuple[int, ...], tuple[int, int]] = {}
    for offset in range(BATCH_HEADER_BYTES, len(batch), COMMAND_BYTES):
        if batch[offset] == _NAMED_REPLACE:
            (policy,), (price,) = (
                _POLICY.unpack_from(batch, offset),
                _PRICE.unpack_from(batch, offset),
            )
        elif batch[offset] == _NAMED_CANCEL:
            policy = price = 0
        else:
            continue
        (qty,) = _QUANTITY.unpack_from(batch, offset)
        has_price = 0 < price <= PRICE_MAX and not policy & Policy.SAME_PRICE
        terms = price if has_price else 0, 0 if policy & Policy.SAME_QUANTITY else qty
        found.setdefault(_SENDER.unpack_from(batch, offset), terms)
    return found


def _request_id(data: bytes, offset: int) -> bytes:
    own, _ = names_at(data, offset)
    return b"" if own is None else own.client_order_id
