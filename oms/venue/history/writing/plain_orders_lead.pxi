"""Reads the records that lead an order's event: its names, its echoed text and its terms.

Included by plain_orders.pyx. `oms/messages/event_records.py` and `kept_terms.py` define these
records. Nothing here changes an order.
"""

cdef enum:
    ECHO_PART_BYTES = 64  # in one record

cdef bytes KEPT_TERMS = kept_terms.BEGINS
# In the text of `kept_terms.py`, the terms follow a checksum and the flag of a hidden order.
cdef Py_ssize_t FIRST_TERM = 2
cdef Py_ssize_t STOP_PRICE_NUMBER = FIRST_TERM + list(TERMS_BY_NAME).index("stop_price")
cdef Py_ssize_t TRAIL_NUMBER = FIRST_TERM + list(TERMS_BY_NAME).index("trail")
cdef Py_ssize_t TRIGGER_NUMBER = FIRST_TERM + list(TERMS_BY_NAME).index("trigger")


cdef struct Lead:  # What the records before an event contain about its order.
    const OrderNameEvent* name  # It is NULL if the event has no name.
    const TermsRecord* record  # It is NULL if the event has no record of terms.
    bint has_more  # There are other records than the name.
    bint is_general  # Only the general path reads links, trails and unusual texts.
    bint has_stop_price  # This and `has_trigger` refer to the record and to the text.
    bint has_trigger
    bint has_kept_terms  # The text is that of `kept_terms.py`.
    bint has_note
    Py_ssize_t text_size
    char text[2 * ECHO_PART_BYTES]


cdef void read_lead(Lead* lead, const EventRecord* event, Py_ssize_t place) noexcept:
    """`place` is the number of all records before the event."""
    memset(lead, 0, sizeof(Lead) - sizeof(lead.text))
    if event.flags & HAS_TERMS:
        if not place:
            lead.is_general = True
            return
        lead.record = <const TermsRecord*> (event - 1)
        lead.is_general = lead.record.terms.link_bits != 0 or lead.record.terms.trail != 0
        lead.has_stop_price = lead.record.terms.stop_price != 0
        lead.has_trigger = lead.record.terms.trigger != 0
    if event.flags & HAS_NAME:
        lead.has_more = event.lead_count > 1
        read_names(lead, event, min(event.lead_count, place))
        if lead.text_size >= len(KEPT_TERMS):
            lead.has_kept_terms = not memcmp(lead.text, <const char*> KEPT_TERMS, len(KEPT_TERMS))
        if lead.has_kept_terms:
            read_kept_terms(lead)


cdef void read_names(Lead* lead, const EventRecord* event, Py_ssize_t count) noexcept:
    """Find the order's name in the `count` records before the event, and copy the echoed text."""
    cdef const OrderNameEvent* meant = NULL
    cdef const OrderNameEvent* record
    cdef Py_ssize_t before
    for before in range(count, 0, -1):
        record = <const OrderNameEvent*> (event - before)
        if record.kind != ORDER_NAME:
            continue
        if record.role == OWN:
            lead.name = record
        elif record.role == MEANT:
            meant = record
        elif record.role == ECHO and lead.text_size == 0:
            memcpy(lead.text, record.client_order_id, ECHO_PART_BYTES)
            lead.text_size = ECHO_PART_BYTES
        elif record.role == ECHO_MORE and lead.text_size == ECHO_PART_BYTES:
            memcpy(&lead.text[ECHO_PART_BYTES], record.client_order_id, ECHO_PART_BYTES)
            lead.text_size = 2 * ECHO_PART_BYTES
    while lead.text_size and not lead.text[lead.text_size - 1]:
        lead.text_size -= 1
    if event.kind == CANCELED and meant != NULL:  # The other name is that of the request.
        lead.name = meant


cdef void read_kept_terms(Lead* lead) noexcept:
    """Find what the text could add to an order whose entry was seen.

    The text consists of numbers with one space between them. A plus sign begins the note.
    """
    cdef Py_ssize_t at, number = 0
    cdef char letter
    for at in range(len(KEPT_TERMS), lead.text_size):
        letter = lead.text[at]
        if c'1' <= letter <= c'9':
            lead.has_stop_price |= number == STOP_PRICE_NUMBER
            lead.has_trigger |= number == TRIGGER_NUMBER
            lead.is_general |= number == TRAIL_NUMBER
        elif letter == c' ' and lead.text[at - 1] != c' ':
            number += 1
        elif letter == c'+' and lead.text[at - 1] == c' ':
            lead.has_note = True
            break
        elif letter != c'0':
            lead.is_general = True
    lead.is_general |= number < FIRST_TERM


cdef bint adds_terms(const Lead* lead, const OrderTerms* terms) noexcept:
    """Whether the records could give an order a stop price or a trigger that it does not have."""
    if lead.has_stop_price and not terms.stop_price:
        return True
    return lead.has_trigger and not terms.trigger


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
