"""Reads the records that lead an order's event: its names, its echoed text and its terms.

Included by plain_orders.pyx. `oms/messages/event_records.py` and `kept_terms.py` define these
records. Nothing here changes an order.
"""

cdef struct Lead:  # What the records before an event say about its order.
    const OrderNameEvent* name  # It is NULL if the event has no name.
    uint64_t public_id  # A replace can have a record of terms just for this number.
    bint has_terms_record
    bint has_more  # There are other records than the name.
    bint has_text  # They echo a text of the client.
    bint has_terms  # A record or the text has terms, which only the general path reads.


cdef Lead lead_of(const EventRecord* event, Py_ssize_t place) noexcept:
    """Read the records that lead an event. `place` is the number of all records before it."""
    cdef Lead lead = Lead(NULL, 0, False, False, False, False)
    cdef const OrderNameEvent* meant = NULL
    cdef const OrderNameEvent* record
    cdef Py_ssize_t before
    if event.flags & HAS_TERMS:
        lead.has_terms_record = True
        if event.kind != REPLACED or not place or has_any_term(<const TermsRecord*> (event - 1)):
            lead.has_terms = True
            return lead
        lead.public_id = (<const TermsRecord*> (event - 1)).public_id
    if not event.flags & HAS_NAME:
        return lead
    lead.has_more = event.lead_count > 1
    for before in range(min(event.lead_count, place), 0, -1):
        record = <const OrderNameEvent*> (event - before)
        if record.kind != ORDER_NAME:
            continue
        if record.role == OWN:
            lead.name = record
        elif record.role == MEANT:
            meant = record
        elif record.role == ECHO or record.role == ECHO_MORE:
            lead.has_text |= has_text(record)
            lead.has_terms |= not memcmp(
                record.client_order_id, PyBytes_AS_STRING(KEPT_TERMS), PyBytes_GET_SIZE(KEPT_TERMS)
            )
    if event.kind == CANCELED and meant != NULL:  # The other name is that of the request.
        lead.name = meant
    return lead


cdef bint has_any_term(const TermsRecord* record) noexcept nogil:
    return (
        record.terms.stop_price != 0 or record.terms.min_qty != 0 or record.terms.display_qty != 0
        or record.terms.trail != 0 or record.terms.self_trade != 0 or record.terms.post_only != 0
        or record.terms.trigger != 0 or record.terms.expire_ns != 0 or record.terms.peg_offset != 0
        or record.terms.link_bits != 0
    )


cdef bint has_text(const OrderNameEvent* record) noexcept:
    cdef size_t word
    for word in range(sizeof(record.client_order_id) // sizeof(uint64_t)):
        if record.client_order_id[word]:
            return True
    return False


cdef str text_of(const char* field, Py_ssize_t size):
    """The text of a field without its padding, like `words.text`."""
    while size and (field[size - 1] == 0 or field[size - 1] == 32):
        size -= 1
    return PyUnicode_DecodeLatin1(field, size, NULL)
