"""Finds and frees the client order IDs of the previous trading day, which only FIX sessions see.

Requests with an ID call it after the usual look-up has found nothing. It writes no event.
oms/reference/client_order_ids.py has the rule.
"""

from oms._core.layout.types cimport *
from oms._core.state.order_names cimport OrderNames, name_link, names_count_anew
from oms._core.state.sessions cimport Session
from oms._core.state.state cimport State, date_of_names


cdef inline void keep_ids_for(State* state, uint32_t trading_date) noexcept nogil:
    """Make the present IDs yesterday's. The new trading date must not be set yet."""
    if state.numbers.rule_version >= RULES_YESTERDAYS_IDS:
        state.order_names.previous_date = date_of_names(state)
        names_count_anew(&state.order_names, trading_date)


cdef inline uint32_t find_yesterdays(
    const State* state, const Session* asker, uint32_t owner, const uint64_t* key
) noexcept nogil:
    """Return the place of an ID that `find_key` has just looked up and has not removed, or 0."""
    return name_link(&state.order_names, owner, key)[0] if asker.protocol == PROTOCOL_FIX else 0


cdef inline void free_for_reuse(
    OrderNames* names, uint32_t owner, const uint64_t* key
) noexcept nogil:
    """Give yesterday's use of an ID another key. Its order's other IDs still need the entry."""
    cdef uint32_t place = name_link(names, owner, key)[0] if names.previous_date else 0
    if place:
        names.names[place].key[1] ^= place  # The chain depends only on the first half.
