"""Writes ORDER_STATUS: the state of an order, for the session that asked.

Called by requests with a client order id, and by the work on queries about whole accounts.
Promises: numbered only in the asker's stream, after the ids that the answer has.
"""

from oms._core.books.order_pool cimport ORDER_DORMANT, Order
from oms._core.events.known_names cimport are_same_ids, has_id
from oms._core.events.name_events cimport asked_echo, echo_of, lead_answer
from oms._core.events.order_terms cimport lead_by_terms, lead_by_terms_of
from oms._core.layout.small_copies cimport copy_small, zero_small
from oms._core.layout.types cimport *
from oms._core.state.order_names cimport NAME_SAYS_ECHO, NAME_SAYS_TERMS, Echo, Standing
from oms._core.state.scale_marks cimport scale_mark_of
from oms._core.state.state cimport State, add_event


cdef inline void ask_with(State* state, const uint64_t* own, const uint64_t* other) noexcept nogil:
    """Set the ids for the next answer: each that is not empty once, or one empty id."""
    cdef uint32_t count = 0
    zero_small(state.naming.ids, sizeof(state.naming.ids))
    if has_id(own):
        copy_small(state.naming.ids[0], own, sizeof(state.naming.ids[0]))
        count = 1
    if has_id(other) and not are_same_ids(own, other):
        copy_small(state.naming.ids[count], other, sizeof(state.naming.ids[0]))
        count += 1
    state.naming.count = count if count else 1


cdef inline void write_standing(
    State* state, uint32_t session_id, uint32_t conn_epoch, uint64_t client_seq,
    const Standing* standing, uint8_t flags, const Standing* known, uint32_t slot,
) noexcept nogil:
    """Write ORDER_STATUS. `known`: the state for the ORDER_NAME records, if another one. `slot`: of
    the order, if it is live or has just ended.
    """
    cdef EventRecord* event = add_event(state, EVENT_ORDER_STATUS)
    cdef const Order* order = &state.pool.orders[slot]
    cdef uint8_t said = state.order_names.names[standing.root].said if slot == 0 else 0
    cdef const Echo* echo = echo_of(state, order) if slot else asked_echo(state)
    state.sessions[session_id].out_seq += 1
    event.out_seq = state.sessions[session_id].out_seq
    event.session_id = session_id
    event.conn_epoch = conn_epoch
    event.client_seq = client_seq
    event.side = standing.side
    event.reason = standing.reason
    event.flags = flags
    event.account_id = standing.account_id
    event.instrument_id = standing.instrument_id
    event.user_ref_num = standing.user_ref_num
    event.order_id = standing.order_id
    event.price = standing.price
    event.qty = standing.order_qty
    event.leaves_qty = standing.leaves
    event.ord_type = standing.ord_type
    event.time_in_force = standing.time_in_force
    if said:
        event.cl_ord_id[0] = scale_mark_of(&state.order_names.names[standing.root])  # match_id
    if slot and order.flags & ORDER_DORMANT:
        event.flags |= FLAG_DORMANT
    if slot:
        lead_by_terms_of(state, event, order)
    elif said & NAME_SAYS_TERMS:
        lead_by_terms(state, &state.order_names.terms[standing.root])
    if said & NAME_SAYS_ECHO:
        echo = &state.order_names.last_echoes[standing.root]
    lead_answer(state, state.buffer.count - 1, known if known != NULL else standing, echo)
