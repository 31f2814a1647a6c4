"""Applies acceptances, executions and cancels to the states of orders.

The HTTP and gRPC gateways call this module for every event of their orders. The result equals that
of `apply_event` in `oms/messages/order.py`, which handles all other kinds of event, and also linked
orders, trailing stops and GTT orders.
"""

from cpython.bytes cimport PyBytes_AS_STRING
from cpython.unicode cimport PyUnicode_DecodeLatin1

from oms._core.layout.event_records cimport EventRecord, OrderNameEvent, TermsRecord
from oms._core.layout.types cimport (
    EVENT_BYTES, EVENT_ORDER_ACCEPTED, EVENT_ORDER_CANCELED, EVENT_ORDER_EXECUTED, EVENT_ORDER_NAME,
    FLAG_DORMANT, FLAG_HAS_NAME, FLAG_HAS_TERMS, FLAG_LIVE, NAME_ROLE_ECHO, NAME_ROLE_ECHO_MORE,
    NAME_ROLE_MEANT, NAME_ROLE_OWN, ORD_STATUS_CANCELED, ORD_STATUS_EXPIRED, ORD_STATUS_FILLED,
    ORD_STATUS_NEW, ORD_STATUS_PARTIALLY_FILLED, TIF_GTT, TYPE_MARKET_TO_LIMIT, TYPE_STOP,
    TYPE_STOP_LIMIT, TYPE_TRAILING_STOP, TYPE_TRAILING_STOP_LIMIT, WORD_FEE, int64_t, uint64_t,
)

from oms.messages import kept_terms
from oms.messages.event_records import EVENT, Event, OrderTerms
from oms.messages.order import EXPIRED, OVER, Happened, OrderState
from oms.messages.order import apply_event as apply_in_python
from oms.messages.order import settle
from oms.messages.terms import NO_TERMS, keeping
from oms.messages.words import CANCELS


def follow_open(bytes data not None, Py_ssize_t offset, by_id, by_ref, apply):
    cdef const EventRecord* event = ordinary_event(data, offset)
    if event == NULL:
        return None
    cdef bint is_entry = event.kind == EVENT_ORDER_ACCEPTED
    order = by_id.get(event.order_id)
    if is_entry and order is None:
        order = OrderState(
            event.order_id, event.session_id, event.user_ref_num, event.account_id,
            event.instrument_id, event.side,
        )
        order.created_ns, order.first_seq = event.timestamp_ns, event.event_seq
        by_id.put(order.order_id, order)
    elif is_entry or order is None or order.status in OVER:
        return None

    unpacked = tuple.__new__(Event, EVENT.unpack_from(data, offset))
    former_id = order.client_order_id
    cdef bint has_name = apply(order, unpacked, data, offset)
    cdef bint has_ended = order.status in OVER
    cdef uint64_t ref = <uint64_t> order.session_id << 32 | <uint64_t> order.user_ref_num
    if has_ended and by_ref.get(ref) is order:
        by_ref.pop(ref)
    elif is_entry and not has_ended:
        by_ref.put(ref, order)
    cdef bint is_renamed = has_name and order.client_order_id != former_id
    return tuple.__new__(Happened, (unpacked, order, has_ended, is_renamed))


def apply_event(order, event, bytes data not None, Py_ssize_t offset):
    if apply_ordinary(order, data, offset):
        return (ordinary_event(data, offset).flags & FLAG_HAS_NAME) != 0
    return apply_in_python(order, event, data, offset)


cpdef bint apply_ordinary(order, bytes data, Py_ssize_t offset) except -1:
    cdef const EventRecord* event = ordinary_event(data, offset)
    if event == NULL:
        return False
    if not event.flags & FLAG_HAS_NAME:
        return apply_unnamed(order, event)
    cdef bint is_entry = event.kind == EVENT_ORDER_ACCEPTED
    if not 0 < event.lead_count <= offset // EVENT_BYTES:
        return False
    cdef const OrderNameEvent* leads = <const OrderNameEvent*> (event - event.lead_count)
    cdef const OrderNameEvent* name = leads
    # The records before an event are sorted by role, so the one with its own client order ID must
    # be first.
    if leads.kind != EVENT_ORDER_NAME or leads.role != NAME_ROLE_OWN:
        return False
    if event.kind == EVENT_ORDER_CANCELED:
        if not order.is_named:
            return False
        if leads[1].kind == EVENT_ORDER_NAME and leads[1].role == NAME_ROLE_MEANT:
            # Use the second record, because the first has the client order ID of the cancel
            # request, not of the order.
            name = leads + 1
    cdef const TermsRecord* terms = NULL
    if event.flags & FLAG_HAS_TERMS:
        terms = <const TermsRecord*> (event - 1)
    if not is_ordinary(name, terms) or (is_entry and order.terms is not NO_TERMS):
        return False

    if is_entry:
        set_entry(order, event, terms)
    elif event.kind == EVENT_ORDER_CANCELED:
        set_cancel(order, event)
    else:
        order.fee += (<const int64_t*> event)[WORD_FEE]
        order.leaves = event.leaves_qty
    set_as_named(order, name)
    if terms != NULL or event.lead_count > 1:
        if is_entry:
            # The attributes before an acceptance are the request's own, and `set_entry` has stored
            # them.
            terms = NULL
        recall_terms(order, name, echo_of(leads, event.lead_count), terms)
    order.is_dormant = (event.flags & FLAG_DORMANT) != 0
    if name.ord_status not in (ORD_STATUS_NEW, ORD_STATUS_PARTIALLY_FILLED):
        settle(order)
    order.updated_ns, order.event_seq = event.timestamp_ns, event.event_seq
    return True


cdef const EventRecord* ordinary_event(bytes data, Py_ssize_t offset) except? NULL:
    """Return the event if it is an acceptance, an execution or a cancel, and otherwise NULL."""
    if not 0 <= offset <= len(data) - EVENT_BYTES:
        return NULL
    cdef const EventRecord* event = <const EventRecord*> (PyBytes_AS_STRING(data) + offset)
    if event.kind in (EVENT_ORDER_ACCEPTED, EVENT_ORDER_EXECUTED, EVENT_ORDER_CANCELED):
        return event
    return NULL


cdef bint apply_unnamed(order, const EventRecord* event) except -1:
    """Apply an event of an OUCH order without optional attributes. Return False for any other."""
    if event.flags & FLAG_HAS_TERMS or order.terms is not NO_TERMS:
        return False
    if event.kind == EVENT_ORDER_ACCEPTED:
        if not event.flags & FLAG_LIVE:
            return False
        set_entry(order, event, NULL)
        order.ord_type, order.time_in_force = event.ord_type, event.time_in_force
        order.order_qty = order.traded + event.qty
        order.client_order_id = text_of(<const char*> event.cl_ord_id, sizeof(event.cl_ord_id))
    elif event.kind == EVENT_ORDER_CANCELED:
        set_cancel(order, event)
    else:
        order.traded += event.qty
        order.value += <object> event.qty * event.price
        order.fee += (<const int64_t*> event)[WORD_FEE]
        order.leaves = event.leaves_qty
        order.status = ORD_STATUS_PARTIALLY_FILLED if event.leaves_qty else ORD_STATUS_FILLED
    order.is_dormant = (event.flags & FLAG_DORMANT) != 0
    if order.status in OVER:
        settle(order)
    order.updated_ns, order.event_seq = event.timestamp_ns, event.event_seq
    return True


cdef int set_cancel(order, const EventRecord* event) except -1:
    order.leaves = event.leaves_qty
    if event.leaves_qty:
        order.order_qty = order.traded + event.leaves_qty
    else:
        order.reason = CANCELS[event.reason]
        order.status = ORD_STATUS_EXPIRED if event.reason in EXPIRED else ORD_STATUS_CANCELED
    return 0


cdef str text_of(const char* text, Py_ssize_t size):
    while size and text[size - 1] in b"\0 ":
        size -= 1
    return PyUnicode_DecodeLatin1(text, size, NULL)


cdef bint is_ordinary(const OrderNameEvent* name, const TermsRecord* terms) noexcept:
    return (
        name.ord_type not in (TYPE_TRAILING_STOP, TYPE_TRAILING_STOP_LIMIT)
        and name.time_in_force != TIF_GTT
        and (terms == NULL or not terms.terms.link_bits)
    )


cdef int set_entry(order, const EventRecord* event, const TermsRecord* terms) except -1:
    order.session_id, order.user_ref_num = event.session_id, event.user_ref_num
    order.price, order.leaves = event.price, event.qty
    order.is_hidden = event.display == c"N"
    if terms != NULL:
        order.terms = terms_of(terms)
    order.has_terms, order.entered_ns = True, event.timestamp_ns
    return 0


cdef int set_as_named(order, const OrderNameEvent* name) except -1:
    cdef const char* text = <const char*> name.client_order_id
    cdef Py_ssize_t size = sizeof(name.client_order_id)
    while size and text[size - 1] == 0:
        size -= 1
    if size:
        order.is_named = True
    order.client_order_id = text_of(text, size) or order.client_order_id
    order.status, order.order_qty = name.ord_status, name.order_qty
    order.traded, order.value = name.traded, name.value
    if name.ord_type != TYPE_MARKET_TO_LIMIT:
        order.price = name.price
    order.ord_type, order.time_in_force = name.ord_type, name.time_in_force
    return 0


cdef int recall_terms(
    order, const OrderNameEvent* name, bytes echo, const TermsRecord* repeated
) except -1:
    """Recover the order's note and attributes from an event.

    The note comes from the event's echoed text. The attributes come from the record `repeated`, or
    else from that text.
    """
    kept = kept_terms.read(echo, order.client_order_id) if echo else None
    order.has_others_text = kept is None and len(echo) > 0 and kept_terms.is_of_others(echo)
    if kept is not None:
        order.note = kept.note
    if repeated != NULL:
        terms, is_hidden = terms_of(repeated), repeated.terms.hides != 0
    elif kept is not None:
        terms, is_hidden = kept.terms, kept.is_hidden
    else:
        return 0
    if not order.has_terms:
        order.terms, order.is_hidden, order.has_terms = terms, is_hidden, True
    elif name.ord_type not in (TYPE_STOP, TYPE_STOP_LIMIT):
        order.terms = keeping(order.terms, terms)
    return 0


cdef bytes echo_of(const OrderNameEvent* leads, int count):
    cdef bytes text = b""
    cdef const OrderNameEvent* lead
    for lead in leads[:count]:
        if lead.kind == EVENT_ORDER_NAME and lead.role in (NAME_ROLE_ECHO, NAME_ROLE_ECHO_MORE):
            text += (<const char*> lead.client_order_id)[: sizeof(lead.client_order_id)]
    return text.rstrip(b"\0")


cdef object terms_of(const TermsRecord* record):
    fields = (
        record.terms.stop_price, record.terms.min_qty, record.terms.display_qty,
        record.terms.trail, record.terms.self_trade, record.terms.post_only, record.terms.trigger,
        record.terms.expire_ns, record.terms.peg_offset, record.public_id,
    )
    return tuple.__new__(OrderTerms, fields)
