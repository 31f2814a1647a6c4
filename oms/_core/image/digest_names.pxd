"""Hashes client order ids.

Called by the digest and by the scrub. Hashes nothing while there has never been a client order id.
"""

from oms._core.layout.types cimport *
from oms._core.state.hash cimport Hash, take
from oms._core.state.order_names cimport (
    NAME_SAYS_ECHO, NAME_SAYS_TERMS, Echo, NameInForce, OrderName, free_places,
)
from oms._core.state.scale_marks cimport scale_mark_of
from oms._core.state.state cimport State


cdef inline void hash_name_counters(Hash* hash_, const State* state) noexcept nogil:
    take(hash_, state.order_names.highest)
    take(hash_, state.order_names.looked_at)
    take(hash_, free_places(&state.order_names))
    if state.order_names.previous_date:
        take(hash_, state.order_names.previous_date)


cdef inline void hash_all_names(Hash* hash_, const State* state) noexcept nogil:
    cdef uint32_t place = state.order_names.free_head
    if state.order_names.highest == 0:
        return
    hash_name_counters(hash_, state)
    while place:
        take(hash_, place)
        place = state.order_names.names[place].chain
    hash_names(hash_, state, 1, state.order_names.highest)


cdef inline void hash_names(
    Hash* hash_, const State* state, uint32_t first, uint32_t last
) noexcept nogil:
    cdef uint32_t place
    for place in range(first, last + 1):
        if state.order_names.names[place].owner:
            hash_name_at(hash_, state, place)


cdef inline void hash_name_at(Hash* hash_, const State* state, uint32_t place) noexcept nogil:
    """Hash an id, with its order's state if the order is not live."""
    cdef const OrderName* name = &state.order_names.names[place]
    each(
        take, hash_, place, name.owner, name.key[0], name.key[1], name.fingerprint, name.root,
        name.trading_date,
    )
    if name.root != place:
        return
    each(take, hash_, name.order_id, name.value)
    if name.slot:
        if name.enter_before_ns:
            take(hash_, <uint64_t>name.enter_before_ns)
        if name.number:
            take(hash_, name.number)
        return
    each(
        take, hash_, name.account_id, name.instrument_id, name.side, name.ord_type,
        name.time_in_force, name.price, name.order_qty, name.traded, name.status, name.reason,
        name.enter_before_ns,
    )
    if scale_mark_of(name):
        take(hash_, scale_mark_of(name))
    if name.said & NAME_SAYS_TERMS:
        hash_terms(hash_, &state.order_names.terms[place])
    if name.said & NAME_SAYS_ECHO:
        hash_echo(hash_, &state.order_names.last_echoes[place])


cdef inline void hash_name_in_force(Hash* hash_, const NameInForce* its) noexcept nogil:
    cdef uint32_t i
    take(hash_, its.name)
    for i in range(8):
        take(hash_, its.text[i])
    take(hash_, its.last_match)


cdef inline void hash_terms(Hash* hash_, const OrderTerms* terms) noexcept nogil:
    cdef const uint64_t* words = <const uint64_t*>terms
    cdef uint32_t i
    for i in range(sizeof(OrderTerms) // sizeof(uint64_t)):
        take(hash_, words[i])


cdef inline void hash_echo(Hash* hash_, const Echo* echo) noexcept nogil:
    cdef uint32_t i
    for i in range(16):
        take(hash_, echo.text[i])
