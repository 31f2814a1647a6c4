"""Writes the topic frames of ordinary events.

The bytes are those of oms/venue/node/topics/feed_frames.py.

A node calls `ordinary_frame` for every frame that it publishes or replays. That function returns
None for busts, auctions, phases, corporate actions, percentage trails, linked orders and text that
is not ASCII. The caller then builds the frame in Python. The fields must be written in the order of
the messages' classes.
"""

from cpython.bytes cimport PyBytes_AS_STRING, PyBytes_FromStringAndSize
from libc.stdint cimport int64_t, uint8_t, uint64_t
from libc.string cimport memcpy, strlen

from oms._core.layout.event_records cimport (
    BookTopRecord, EventRecord, OrderNameEvent, OrderTerms, TermsRecord,
)
from oms._core.layout.types cimport (
    EVENT_BOOK_TOP, EVENT_BYTES, EVENT_CANCEL_REJECTED, EVENT_ORDER_ACCEPTED, EVENT_ORDER_CANCELED,
    EVENT_ORDER_EXECUTED, EVENT_ORDER_REJECTED, EVENT_ORDER_REPLACED, EVENT_ORDER_RESTATED,
    EVENT_TRADE, FLAG_DORMANT, FLAG_HAS_NAME, FLAG_HAS_TERMS, FLAG_HIDDEN, FLAG_LIVE,
    RESTATED_DIVIDEND, RESTATED_PROTECTED, RESTATED_SPLIT, TRAIL_RATIO_BASE, WORD_FEE,
    WORD_MATCH_ID, WORD_PUBLIC_ID,
)
from oms.wire.frame_header cimport FrameHeader

from oms.messages import words
from oms.wire import frames

include "topic_frames_map.pxi"

cdef uint8_t frame_version = frames.VERSION
cdef uint8_t execution_frame = frames.FrameKind.EXECUTION
cdef uint8_t trade_frame = frames.FrameKind.TRADE
cdef uint8_t book_top_frame = frames.FrameKind.BOOK_TOP

# These tables map each code to its word. An unknown code is written as its number, except in the
# last three tables, which are for an order's attributes and omit it.
cdef list EVENTS = [words.EVENTS[code] for code in range(256)]
cdef list SIDES = [words.SIDES[code] for code in range(256)]
cdef list ORD_TYPES = [words.ORD_TYPES[code] for code in range(256)]
cdef list TIMES_IN_FORCE = [words.TIMES_IN_FORCE[code] for code in range(256)]
cdef list LIQUIDITIES = [words.LIQUIDITIES[code] for code in range(256)]
cdef list CANCELS = [words.CANCELS[code] for code in range(256)]
cdef list REFUSALS = [words.REFUSALS[code] for code in range(256)]
cdef list RESTATEMENTS = [words.RESTATEMENTS[code] for code in range(256)]
cdef list SELF_TRADES = [words.SELF_TRADES.get(code, "") for code in range(256)]
cdef list POST_ONLY = [words.POST_ONLY.get(code, "") for code in range(256)]
cdef list TRIGGERS = [words.TRIGGERS.get(code, "") for code in range(256)]


def ordinary_frame(bytes data not None, Py_ssize_t offset, str symbol not None):
    if not 0 <= offset <= len(data) - EVENT_BYTES or offset % EVENT_BYTES:
        return None
    cdef const EventRecord* event = <const EventRecord*> (PyBytes_AS_STRING(data) + offset)
    cdef uint8_t kind = execution_frame
    cdef Map body
    begin_map(&body)
    if event.kind == EVENT_TRADE:
        kind = trade_frame
        put_trade(&body, event, symbol)
    elif event.kind == EVENT_BOOK_TOP:
        kind = book_top_frame
        put_book_top(&body, event, symbol)
    elif is_ordinary(event, offset // EVENT_BYTES):
        put_order_event(&body, event, symbol)
    else:
        return None
    if body.is_declined:
        return None
    cdef FrameHeader header = FrameHeader(
        frame_version, kind, 0, 0, event.topic_seq, event.timestamp_ns
    )
    # An order event always uses the long map format, as with msgspec, which chooses the format from
    # OrderEvent's many fields before it omits the defaults.
    return end_map(&body, &header, sizeof(header), is_long=kind == execution_frame)


cdef bint is_ordinary(const EventRecord* event, Py_ssize_t records_before) noexcept:
    if event.flags & FLAG_HAS_NAME and not 0 < event.lead_count <= records_before:
        return False
    if event.flags & FLAG_HAS_TERMS:
        if not records_before or terms_of(event).link_bits:
            return False
        if is_entry(event) and terms_of(event).trail > TRAIL_RATIO_BASE:
            return False
    if event.kind == EVENT_ORDER_RESTATED:
        return event.reason not in (RESTATED_SPLIT, RESTATED_DIVIDEND, RESTATED_PROTECTED)
    return is_entry(event) or event.kind in (
        EVENT_ORDER_CANCELED, EVENT_ORDER_EXECUTED, EVENT_CANCEL_REJECTED
    )


cdef inline bint is_entry(const EventRecord* event) noexcept:
    return event.kind in (EVENT_ORDER_ACCEPTED, EVENT_ORDER_REPLACED, EVENT_ORDER_REJECTED)


cdef inline const OrderTerms* terms_of(const EventRecord* event) noexcept:
    return &(<const TermsRecord*> (event - 1)).terms


cdef inline uint64_t word_of(const EventRecord* event, int word) noexcept:
    return (<const uint64_t*> event)[word]


cdef int put_order_event(Map* body, const EventRecord* event, str symbol) except -1:
    cdef const OrderNameEvent* name
    put_text(body, b"event", EVENTS[event.kind])
    put_position(body, event)
    put_unsigned(body, b"account_id", event.account_id)
    put_unsigned(body, b"session_id", event.session_id)
    put_unsigned(body, b"user_ref_num", event.user_ref_num)
    body.omits_defaults = True
    put_text(body, b"symbol", symbol)
    put_unsigned(body, b"order_id", event.order_id)
    if is_entry(event) or event.kind == EVENT_ORDER_CANCELED:
        put_unsigned(body, b"orig_user_ref_num", event.orig_user_ref_num)
    if event.flags & FLAG_HAS_NAME:
        name = <const OrderNameEvent*> (event - event.lead_count)
        put_padded(body, b"cl_ord_id", name.client_order_id, sizeof(name.client_order_id))
    elif is_entry(event):
        put_padded(body, b"cl_ord_id", event.cl_ord_id, sizeof(event.cl_ord_id))
    if is_entry(event):
        put_entry(body, event)
    elif event.kind == EVENT_ORDER_EXECUTED:
        put_execution(body, event)
    elif event.kind == EVENT_ORDER_CANCELED:
        put_cancellation(body, event)
    elif event.kind == EVENT_ORDER_RESTATED:
        put_restatement(body, event)
    else:
        put_text(body, b"reject_reason", REFUSALS[event.reason])
    put_flag(body, b"is_dormant", event.flags & FLAG_DORMANT != 0 and event.leaves_qty != 0)
    return 0


cdef int put_entry(Map* body, const EventRecord* event) except -1:
    put_padded(body, b"firm", &event.firm, sizeof(event.firm))
    put_text(body, b"side", SIDES[event.side])
    put_text(body, b"ord_type", ORD_TYPES[event.ord_type])
    put_text(body, b"time_in_force", TIMES_IN_FORCE[event.time_in_force])
    put_signed(body, b"price", event.price)
    put_unsigned(body, b"order_qty", event.qty)
    put_unsigned(body, b"leaves_qty", event.leaves_qty)
    put_flag(body, b"is_live", event.flags & FLAG_LIVE)
    if event.kind == EVENT_ORDER_REJECTED:
        put_text(body, b"reject_reason", REFUSALS[event.reason])
    put_flag(body, b"is_hidden", event.display == c"N")
    if event.flags & FLAG_HAS_TERMS:
        put_terms(body, terms_of(event))
    return 0


cdef int put_terms(Map* body, const OrderTerms* terms) except -1:
    cdef bint is_stop = terms.stop_price != 0 or terms.trail != 0
    put_unsigned(body, b"min_qty", terms.min_qty)
    put_unsigned(body, b"display_qty", terms.display_qty)
    if terms.self_trade or is_stop:
        put_text(body, b"self_trade", SELF_TRADES[terms.self_trade])
    if terms.post_only or is_stop:
        put_text(body, b"post_only", POST_ONLY[terms.post_only])
    put_signed(body, b"expire_ns", terms.expire_ns)
    put_signed(body, b"stop_price", terms.stop_price)
    if terms.trigger or is_stop:
        put_text(body, b"trigger", TRIGGERS[terms.trigger])
    put_unsigned(body, b"trail", terms.trail)
    put_signed(body, b"peg_offset", terms.peg_offset)
    return 0


cdef int put_execution(Map* body, const EventRecord* event) except -1:
    put_text(body, b"side", SIDES[event.side])
    put_unsigned(body, b"leaves_qty", event.leaves_qty)
    put_unsigned(body, b"last_qty", event.qty)
    put_signed(body, b"last_price", event.price)
    put_unsigned(body, b"match_id", word_of(event, WORD_MATCH_ID))
    put_text(body, b"liquidity", LIQUIDITIES[event.reason])
    put_signed(body, b"fee", <int64_t> word_of(event, WORD_FEE))
    put_unsigned(body, b"public_id", word_of(event, WORD_PUBLIC_ID))
    return 0


cdef int put_cancellation(Map* body, const EventRecord* event) except -1:
    put_text(body, b"side", SIDES[event.side])
    put_signed(body, b"price", event.price)
    put_unsigned(body, b"leaves_qty", event.leaves_qty)
    put_unsigned(body, b"canceled_qty", event.qty)
    put_text(body, b"cancel_reason", CANCELS[event.reason])
    if event.reject_reason:
        put_text(body, b"reject_reason", REFUSALS[event.reject_reason])
    put_unsigned(body, b"public_id", word_of(event, WORD_PUBLIC_ID))
    return 0


cdef int put_restatement(Map* body, const EventRecord* event) except -1:
    put_text(body, b"side", SIDES[event.side])
    put_signed(body, b"price", event.price)
    put_unsigned(body, b"leaves_qty", event.leaves_qty)
    put_unsigned(body, b"public_id", word_of(event, WORD_PUBLIC_ID))
    put_unsigned(body, b"shown_qty", event.qty)
    put_text(body, b"restated_reason", RESTATEMENTS[event.reason])
    return 0


cdef int put_trade(Map* body, const EventRecord* event, str symbol) except -1:
    put_text(body, b"symbol", symbol)
    put_position(body, event)
    put_unsigned(body, b"match_id", word_of(event, WORD_MATCH_ID))
    put_signed(body, b"price", event.price)
    put_unsigned(body, b"qty", event.qty)
    put_text(body, b"side", SIDES[event.side])
    put_flag(body, b"is_hidden", event.flags & FLAG_HIDDEN)
    return 0


cdef int put_book_top(Map* body, const EventRecord* event, str symbol) except -1:
    cdef const BookTopRecord* top = <const BookTopRecord*> event
    put_text(body, b"symbol", symbol)
    put_position(body, event)
    put_signed(body, b"bid_price", top.bid_price)
    put_unsigned(body, b"bid_qty", top.bid_qty)
    put_signed(body, b"ask_price", top.ask_price)
    put_unsigned(body, b"ask_qty", top.ask_qty)
    return 0


cdef void put_position(Map* body, const EventRecord* event) noexcept:
    put_unsigned(body, b"event_seq", event.event_seq)
    put_unsigned(body, b"topic_seq", event.topic_seq)
    put_signed(body, b"timestamp_ns", event.timestamp_ns)
