"""Converts an order's terms to Python values, and remembers their explanations.

Included by plain_orders.pyx. The general path writes each explanation. An explanation depends only
on the terms and on the decimals of the instrument, so a remembered one never becomes invalid.
"""

cdef OrderTerms NO_TERMS
memset(&NO_TERMS, 0, sizeof(NO_TERMS))


@cython.final
cdef class Explanations:
    """At most `count_max` explanations, for all instruments together."""

    cdef object explain
    cdef dict known
    cdef Py_ssize_t count_max

    def __init__(self, explain, Py_ssize_t count_max):
        self.explain, self.known, self.count_max = explain, {}, count_max

    def __len__(self):
        return len(self.known)

    cdef str of(self, OrderTerms terms, tuple scales):
        terms.expire_ns = 0  # An explanation omits the time, which often differs for each order.
        key = terms_key(&terms), scales
        if key[0] is None:
            return ""
        text = self.known.get(key)
        if text is None:
            if len(self.known) >= self.count_max:
                self.known.clear()
            text = self.known[key] = self.explain(unpacked(&terms, 0), scales)
        return text


cdef bytes terms_key(const OrderTerms* terms):
    """The terms as a key of a dictionary, or None if the order has no terms."""
    if not memcmp(terms, &NO_TERMS, sizeof(OrderTerms)):
        return None
    return (<const char*> terms)[: sizeof(OrderTerms)]


cdef object unpacked(const OrderTerms* terms, uint64_t public_id):
    """The general path's tuple of these terms."""
    cdef TermsRecord record
    if not public_id and not memcmp(terms, &NO_TERMS, sizeof(OrderTerms)):
        return EMPTY_TERMS
    memset(&record, 0, sizeof(record))
    record.terms, record.public_id = terms[0], public_id
    return unpack_terms((<const char*> &record)[: sizeof(record)])


cdef OrderTerms packed(terms) except *:
    """The reverse of `unpacked`, for an order that does not trail."""
    cdef OrderTerms made = NO_TERMS
    made.stop_price, made.trigger = terms.stop_price, terms.trigger
    made.min_qty, made.display_qty = terms.min_qty, terms.display_qty
    made.self_trade, made.post_only = terms.self_trade, terms.post_only
    made.expire_ns, made.peg_offset = terms.expire_ns, terms.peg_offset
    return made
