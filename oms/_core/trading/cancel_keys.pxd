"""Recognizes a resent mass cancel or list cancel, because neither has a unique client order ID.

naming.pxd calls these functions before and after it decides on such a request. They write no event,
and a full table of client order IDs never blocks a request that is not marked as a resend.
oms/reference/trading/cancel_keys.py has the rule.
"""

from oms._core.events.known_names cimport find_key, make_room_for, new_name
from oms._core.events.yesterdays_ids cimport free_for_reuse
from oms._core.layout.types cimport *
from oms._core.state.order_names cimport OrderName, name_link
from oms._core.state.state cimport State, date_of_names
from oms._core.trading.named_request cimport Request, owner_of


cdef inline bint has_cancel_key(const State* state, const Request* request) noexcept nogil:
    return (
        request.meant != NULL and request.meant.options & NAME_OPTION_HAS_CANCEL_KEY != 0
        and state.numbers.rule_version >= RULES_CANCEL_KEYS
    )


cdef inline uint8_t why_repeated(State* state, const Request* request) noexcept nogil:
    """Return the reason for rejecting a resent mass cancel or list cancel, or NONE to apply it.

    If the original request was rejected, the resend gets the same reason.
    """
    cdef uint32_t owner = owner_of(state, request)
    cdef uint32_t lost_on = state.order_names.lost_key_dates[owner]
    cdef const OrderName* name
    cdef uint64_t key[2]
    rare()
    if not request.own.options & NAME_OPTION_ANSWERS_REPEAT:
        return REJECT_NONE
    read_cancel_key(key, request.meant)
    # The lookup removes the key if it has expired, unless it is from the previous trading day.
    find_key(state, owner, key)
    name = &state.order_names.names[name_link(&state.order_names, owner, key)[0]]
    if name == state.order_names.names:
        if lost_on and lost_on in (date_of_names(state), state.order_names.previous_date):
            return REJECT_CAPACITY
        return REJECT_NONE
    return name.reason if name.reason else REJECT_DUPLICATE_ORDER


cdef inline void keep_cancel_key(State* state, const Request* request) noexcept nogil:
    """Store a mass or list cancel's key with its outcome, so that a resend is recognized.

    Only the request's last command does so, which is the one with a message sequence number.
    """
    cdef uint64_t key[2]
    rare()
    if request.own.msg_seq == 0:
        return
    read_cancel_key(key, request.meant)
    store_cancel_key(state, request, key)
    key[0] = key[0] >> 32 << 32
    store_cancel_key(state, request, key)


cdef inline void store_cancel_key(
    State* state, const Request* request, uint64_t* key
) noexcept nogil:
    cdef uint32_t owner = owner_of(state, request)
    cdef uint32_t place = find_key(state, owner, key)
    if place == 0 and make_room_for(state, owner, 1):
        free_for_reuse(&state.order_names, owner, key)
        place = new_name(state, owner, request.own, key, 0)
    if place:
        # The entry is stored as rejected, because a cancel key refers to no order.
        state.order_names.names[place].status = ORD_STATUS_REJECTED
        state.order_names.names[place].reason = request.reason
    else:
        state.order_names.lost_key_dates[owner] = date_of_names(state)


cdef inline void read_cancel_key(uint64_t* key, const OrderNameRecord* meant) noexcept nogil:
    key[0] = <uint64_t>meant.of_session_id << 32 | meant.of_user_ref_num
    key[1] = 0
