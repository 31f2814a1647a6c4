# Describes an order without a ClOrdID, such as an OUCH order, by its number in its session.

from cpython.mem cimport PyMem_Calloc, PyMem_Free

from oms._core.layout.types cimport (
    ORD_STATUS_CANCELED, ORD_STATUS_EXPIRED, ORD_STATUS_FILLED, ORD_STATUS_NEW,
    ORD_STATUS_PARTIALLY_FILLED,
)


@cython.final
cdef class UnnamedOrders:
    cdef set order_ids
    # This ring has the IDs in the order of their first reports, and 0 in an unused slot.
    cdef uint64_t* ring
    cdef size_t capacity, oldest

    def __cinit__(self, size_t capacity=1 << 16):
        if not capacity:
            raise ValueError("the capacity must be positive")
        self.order_ids, self.capacity = set(), capacity
        self.ring = <uint64_t*> PyMem_Calloc(capacity, sizeof(uint64_t))
        if self.ring == NULL:
            raise MemoryError

    def __dealloc__(self):
        PyMem_Free(self.ring)

    def __iter__(self):
        return iter(self.order_ids)

    def __contains__(self, bytes text):
        if text is None or len(text) > 20 or not text.isdigit() or text.startswith(b"0"):
            return False
        return int(text) in self.order_ids

    cpdef object add(self, uint64_t order_id):
        cdef Py_ssize_t count = len(self.order_ids)
        if order_id:
            self.order_ids.add(order_id)
        if len(self.order_ids) > count:
            self.order_ids.discard(self.ring[self.oldest])
            self.ring[self.oldest] = order_id
            self.oldest = (self.oldest + 1) % self.capacity


cdef void name_by_number(
    Names* names, const EventRecord* event, const OrderNameEvent* sums, bint is_expired
) noexcept nogil:
    """Fill `names` for an order without a ClOrdID, whose UserRefNum takes that ID's place.

    The result must equal that of `_unnamed_subject` and `with_sums` in Python.
    """
    cdef OrderNameEvent* own = <OrderNameEvent*> memset(names.made, 0, sizeof(names.made))
    names.own, names.before = own, own + 1
    write_name(own, event.user_ref_num)
    write_name(own + 1, event.orig_user_ref_num)
    own.ord_type, own.time_in_force = event.ord_type, event.time_in_force
    if event.flags & FLAG_HAS_TERMS and not is_entry(event):
        own.ord_type = (<const TermsRecord*> (event - 1)).terms.ord_type
        own.time_in_force = (<const TermsRecord*> (event - 1)).terms.time_in_force
    if event.kind == EVENT_ORDER_EXECUTED:
        own.traded, own.value = event.qty, <uint64_t> event.price * event.qty
    else:
        own.price = <uint32_t> event.price
    own.order_qty = own.traded + event.leaves_qty or event.qty
    own.ord_status = ORD_STATUS_FILLED
    if event.leaves_qty:
        own.ord_status = ORD_STATUS_PARTIALLY_FILLED if own.traded else ORD_STATUS_NEW
    elif event.kind == EVENT_ORDER_CANCELED:
        own.ord_status = ORD_STATUS_EXPIRED if is_expired else ORD_STATUS_CANCELED
    # `sums` is an ORDER_SUMS record, which has these fields at the same offsets as an ORDER_NAME
    # record.
    if sums != NULL:
        own.ord_status, own.value = sums.ord_status, sums.value
        own.traded, own.order_qty = sums.traded, sums.order_qty
        names.order_id = (<const EventRecord*> sums).order_id


cdef inline bint is_entry(const EventRecord* event) noexcept nogil:
    return event.kind in (EVENT_ORDER_ACCEPTED, EVENT_ORDER_REPLACED)


cdef void write_name(OrderNameEvent* name, uint32_t number) noexcept nogil:
    cdef Text text
    text.size = 0
    if number:
        put_number(&text, number)
        memcpy(name.client_order_id, text.at, text.size)


cdef void put_token(Text* text, const EventRecord* event) noexcept nogil:
    """Append the order's OUCH ClOrdID as SecondaryClOrdID (526), unless it is empty or binary."""
    cdef const uint8_t* token = <const uint8_t*> event.cl_ord_id
    cdef size_t size = sizeof(event.cl_ord_id), at
    while size and token[size - 1] in (0, c' '):
        size -= 1
    for at in range(size):
        if token[at] < c' ':
            return
    if size:
        put(text, b"\x01526=")
        put_chars(text, <const char*> token, size)
