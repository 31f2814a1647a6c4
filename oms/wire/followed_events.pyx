"""Skips the events that an HTTP or gRPC gateway does not subscribe to, but records prices."""

from cpython.bytes cimport PyBytes_AS_STRING

from oms._core.layout.event_records cimport BookTopRecord, EventRecord
from oms._core.layout.types cimport (
    EVENT_AUCTION_TRADE, EVENT_BOOK_TOP, EVENT_BYTES, EVENT_PHASE_CHANGED, EVENT_TRADE,
    EVENT_TRADE_BUST, FLAG_HAS_NAME, FLAG_HAS_TERMS,
)

from oms.messages.enums import EventKind, StatusFlag

cdef int ORDER_STATUS = EventKind.ORDER_STATUS
cdef int ORDER_NAME = EventKind.ORDER_NAME
cdef int ORDER_TERMS = EventKind.ORDER_TERMS
cdef int LAST = StatusFlag.LAST


def next_followed(
    bytes data not None, Py_ssize_t offset, dict accounts, dict instruments, dict handlers,
    dict tops, dict last_prices, dict queues, /,
):
    cdef const EventRecord* event
    cdef const BookTopRecord* top
    cdef bint is_followed
    cdef Py_ssize_t lead
    while 0 <= offset <= len(data) - EVENT_BYTES:
        event = <const EventRecord*> (PyBytes_AS_STRING(data) + offset)
        if not event.topic_seq:
            is_followed = event.kind in handlers
        elif event.kind < EVENT_TRADE:
            is_followed = event.account_id in accounts
            if queues and (queue := queues.get(event.account_id)) is not None:
                lead = event.flags & FLAG_HAS_TERMS != 0
                if event.flags & FLAG_HAS_NAME:
                    lead = event.lead_count
                queue.append(data[offset - lead * EVENT_BYTES:offset + EVENT_BYTES])
                is_followed = False
        else:
            if event.kind == EVENT_BOOK_TOP:
                top = <const BookTopRecord*> event
                tops[event.instrument_id] = top.bid_price, top.ask_price
            elif event.kind in (EVENT_TRADE, EVENT_AUCTION_TRADE):
                last_prices[event.instrument_id] = event.price
            is_followed = (
                event.kind in (EVENT_TRADE_BUST, EVENT_PHASE_CHANGED)
                or event.instrument_id in instruments
            )
        if is_followed:
            return offset
        offset += EVENT_BYTES
    return -1


def skip_known_statuses(bytes data not None, Py_ssize_t offset, find_order, /):
    if not 0 <= offset <= len(data) - EVENT_BYTES:
        raise IndexError(offset)
    cdef const EventRecord* status = <const EventRecord*> (PyBytes_AS_STRING(data) + offset)
    cdef const EventRecord* event
    cdef Py_ssize_t following
    for following in range(offset + EVENT_BYTES, len(data) - EVENT_BYTES + 1, EVENT_BYTES):
        event = <const EventRecord*> (PyBytes_AS_STRING(data) + following)
        if event.kind in (ORDER_NAME, ORDER_TERMS):
            continue
        if event.kind != ORDER_STATUS or event.topic_seq or status.flags & LAST:
            break
        if event.session_id != status.session_id or event.account_id != status.account_id:
            break
        if find_order is not None:
            order = find_order(status.order_id)
            if order is None or not order.has_terms:
                break
        status, offset = event, following
    return offset
