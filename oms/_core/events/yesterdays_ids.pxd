"""Finds and frees the client order IDs of the previous trading day, which only FIX sessions see.

The handlers of requests with a client order ID call this file after the usual lookup has found
nothing. It writes no event. oms/reference/client_order_ids.py has the rule.
"""

from oms._core.layout.types cimport *
from oms._core.state.order_names cimport (
    OrderName, OrderNames, name_link, names_count_anew, names_live_order,
)
from oms._core.state.sessions cimport Session
from oms._core.state.state cimport State, date_of_names


cdef inline void keep_ids_for(State* state, uint32_t trading_date) noexcept nogil:
    """Mark the present client order IDs as the previous day's, when a trading day starts.

    Call this function before the state's trading date is set to `trading_date`.
    """
    if state.numbers.rule_version >= RULES_YESTERDAYS_IDS:
        state.order_names.previous_date = date_of_names(state)
        names_count_anew(&state.order_names, trading_date)


cdef inline uint32_t find_yesterdays(
    const State* state, const Session* asker, uint32_t owner, const uint64_t* key
) noexcept nogil:
    """Return the table index of a previous day's client order ID for a FIX session, or 0.

    The caller must just have looked up `key` with `find_key`, which removes any older expired ID.
    """
    return name_link(&state.order_names, owner, key)[0] if asker.protocol == PROTOCOL_FIX else 0


cdef inline bint end_hold(State* state, uint32_t place, uint64_t fingerprint) noexcept nogil:
    """Let a known ID expire if only its request's deadline holds it, and this is no repeat.

    Returns whether it did. The caller must then look the ID up again.
    """
    cdef OrderNames* names = &state.order_names
    cdef OrderName* name = &names.names[place]
    if state.numbers.rule_version < RULES_FREE_IDS or name.trading_date == date_of_names(state):
        return False
    if name.trading_date == names.previous_date and name.fingerprint == fingerprint:
        return False
    if names_live_order(names, place):
        return False
    name.enter_before_ns = 0
    return True


cdef inline void free_for_reuse(
    OrderNames* names, uint32_t owner, const uint64_t* key
) noexcept nogil:
    """Change the key of a previous day's client order ID, so that the ID can be used again.

    The entry is not removed, because the other IDs of its order still need it.
    """
    cdef uint32_t place = name_link(names, owner, key)[0] if names.previous_date else 0
    if place:
        # The entry stays in its hash chain, because the hash uses only `key[0]`.
        names.names[place].key[1] ^= place


cdef inline bint may_be_todays(const State* state, uint8_t options) noexcept nogil:
    """Whether a request that equals one of the previous day may nevertheless be a new request."""
    return (options & NAME_OPTION_MAY_BE_TODAYS) != 0 and (
        state.numbers.rule_version >= RULES_REUSED_IDS
    )
