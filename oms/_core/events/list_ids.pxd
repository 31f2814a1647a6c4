"""Puts the ListID of a linked order into the rejection of a FIX session's cancel or replace.

The handlers of requests with a client order ID call `add_list_id` only after the request is
rejected, because it overwrites the request's echo text. It writes no event.
oms/reference/events/list_ids.py has the rule.
"""

from libc.string cimport memcmp, memcpy, memset

from oms._core.events.name_events cimport echo_of
from oms._core.layout.types cimport *
from oms._core.state.order_names cimport NAME_SAYS_ECHO, Echo, OrderName
from oms._core.state.sessions cimport Session
from oms._core.state.state cimport State

cdef enum:
    FIELD_SEPARATOR = 1  # SOH, the byte that separates FIX fields.


cdef inline void add_list_id(State* state, const Session* asker, uint32_t root) noexcept nogil:
    """Rewrite a rejected FIX request's echo text to begin with its order's ListID (66).

    Only the last field of the old text is kept, after the ListID. `root` is the table index of the
    order's first client order ID. Nothing changes if the order has no ListID.
    """
    cdef const OrderName* name = &state.order_names.names[root]
    cdef const Echo* kept = NULL
    cdef Echo asked
    cdef uint8_t* text = <uint8_t*>&state.order_names.echoes[0]
    cdef size_t length, start, end
    rare()
    if asker.protocol != PROTOCOL_FIX or state.numbers.rule_version < RULES_REQUIRED_FIELDS:
        return
    if name.slot:
        kept = echo_of(state, &state.pool.orders[name.slot])
    elif name.said & NAME_SAYS_ECHO:
        kept = &state.order_names.last_echoes[root]
    if kept == NULL or memcmp(kept, b"66=", 3) != 0:
        return
    memcpy(&asked, text, sizeof(Echo))
    length = first_field_length(kept)
    memset(text, 0, sizeof(Echo))
    memcpy(text, kept, length)
    if state.naming.has_echo and length < sizeof(Echo):
        start = end = echo_length(&asked)
        while start and (<uint8_t*>&asked)[start - 1] != FIELD_SEPARATOR:
            start -= 1
        text[length] = FIELD_SEPARATOR
        length += 1
        memcpy(&text[length], <uint8_t*>&asked + start, min(end - start, sizeof(Echo) - length))
    state.naming.has_echo = 1


cdef inline size_t first_field_length(const Echo* echo) noexcept nogil:
    cdef size_t end = echo_length(echo)
    cdef size_t length = 0
    while length < end and (<const uint8_t*>echo)[length] != FIELD_SEPARATOR:
        length += 1
    return length


cdef inline size_t echo_length(const Echo* echo) noexcept nogil:
    cdef size_t length = sizeof(Echo)
    while length and (<const uint8_t*>echo)[length - 1] == 0:
        length -= 1
    return length
