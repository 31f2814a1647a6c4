"""Decides whether a client order ID shows its order to the user who asks.

The handlers of requests with a client order ID call this file. A replace or a cancel can give an ID
to another user's order, and the permission that it needed can be withdrawn afterward.
oms/reference/events/order_readers.py has the rule.
"""

from oms._core.layout.types cimport *
from oms._core.state.order_names cimport OrderName
from oms._core.state.state cimport State, grant_of


cdef inline bint may_follow_id(
    const State* state, uint32_t user_id, uint32_t place, uint32_t account_id
) noexcept nogil:
    """Whether the user may learn about the order of the ID at `place`, which is in that account."""
    cdef uint8_t rights = grant_of(state, user_id, account_id)[0] & ENTITLED_ALL
    cdef uint8_t trades = ENTITLED_ENTER | ENTITLED_CANCEL
    cdef const OrderName* root = &state.order_names.names[state.order_names.names[place].root]
    cdef uint32_t owner = root.owner
    if rights == 0 or state.numbers.rule_version < RULES_OWN_ORDERS:
        return rights != 0
    if rights & trades == trades or rights & (ENTITLED_READ | ENTITLED_DROP_COPY):
        return True
    if root.slot:
        owner = id_owner(state, state.sessions[state.pool.orders[root.slot].session_id].user_id)
    return owner == id_owner(state, user_id)


cdef inline uint32_t id_owner(const State* state, uint32_t user_id) noexcept nogil:
    """The user whose client order IDs this user shares."""
    return state.users[user_id].names_of if state.users[user_id].names_of else user_id
