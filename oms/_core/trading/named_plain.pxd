"""The fast path for plain limit orders with client order IDs. It wraps that of plain.pxd.

The dispatcher tries it first. A request takes it if its ID is new, and it concerns an order of its
own session. It can have a text to echo, as FIX orders do if they are good till canceled or name
Parties. The records that precede its event are reserved first, so that no event has to move.
Each function does the same as naming.pxd, or changes nothing and returns False. The one
exception is that yesterday's use of the ID is freed first, which naming.pxd would also do.
"""

from oms._core.books.order_index cimport index_find
from oms._core.books.order_pool cimport (
    ORDER_CALLED, ORDER_HAS_ECHO, ORDER_NAMED, Order, OrderWords,
)
from oms._core.checks.numbering cimport next_number
from oms._core.events.known_names cimport (
    are_same_ids, fingerprint_of, has_room_for, is_id_visible, make_room_for, new_name,
)
from oms._core.events.name_events cimport (
    date_names, echo_of, keep_last_name, keep_standing, parts_of, stand, write_echo, write_id,
)
from oms._core.events.yesterdays_ids cimport free_for_reuse
from oms._core.layout.event_buffer cimport buffer_grow
from oms._core.layout.small_copies cimport copy_small
from oms._core.layout.types cimport *
from oms._core.state.order_names cimport (
    Echo, NameInForce, OrderName, OrderNames, Standing, is_name_over, is_yesterdays, name_link,
)
from oms._core.state.sessions cimport Session, hear
from oms._core.state.state cimport State, date_of_names, grant_of
from oms._core.trading.look_ahead_names cimport key_ahead
from oms._core.trading.named_request cimport find_echo, name_before
from oms._core.trading.plain cimport cancel_plainly, enter_plainly, replace_plainly

cdef enum:
    LEADING_MAX = 5  # An event follows at most two IDs, two parts of a text, and its terms.

cdef struct PlainRequest:
    const OrderRecord* record
    const OrderNameRecord* own
    const OrderNameRecord* meant  # It is NULL for a new order.
    const Echo* echo  # It is NULL if the request has no text to echo.
    uint32_t owner  # The user whose IDs the session shares.

ctypedef bint (*ReuseWay)(
    State*, uint32_t, const OrderNameRecord*, const OrderNameRecord*
) noexcept nogil


cdef inline bint perform_plainly(
    State* state, Session* session, const OrderNameRecord* own, const OrderRecord* record
) noexcept nogil:
    cdef uint64_t at = state.buffer.count
    cdef PlainRequest request
    cdef bint is_done
    request.record = record
    request.own = own
    request.meant = name_before(state, record, 2, NAME_ROLE_MEANT)
    request.owner = state.users[session.user_id].names_of or session.user_id
    if needs_general_path(state, session, &request):
        return False
    request.echo = NULL
    if find_echo(state, record, 2 + (request.meant != NULL)):
        request.echo = &state.order_names.echoes[0]
    if UNLIKELY(at + LEADING_MAX > state.buffer.capacity):
        buffer_grow(&state.buffer)
    if request.meant == NULL:
        is_done = enter_with_id(state, session, &request)
    else:
        is_done = change_by_id(state, session, &request)
    if not is_done:
        state.buffer.count = at
        return False
    hear(session, own.msg_seq)
    state.fast_requests += 1
    return True


cdef inline bint needs_general_path(
    State* state, const Session* session, const PlainRequest* request
) noexcept nogil:
    """Whether the sender, the kind or the ID of a request rules out the fast path."""
    cdef const OrderNameRecord* own = request.own
    return (
        session.options & OPTION_ASKS_FOR_OTHERS != 0
        or own.asker_session_id != 0
        or request.record.kind > COMMAND_NAMED_CANCEL_ORDER
        or (request.meant == NULL) != (request.record.kind == COMMAND_NAMED_NEW_ORDER)
        or 0 < own.enter_before_ns < state.numbers.last_timestamp
        or own.client_order_id[0] == 0
        or not is_id_visible(own.client_order_id)
        or next_number(session) == 0
        or not has_room_for(&state.order_names, request.owner, 1)
        or (
            UNLIKELY(name_link(&state.order_names, request.owner, key_ahead(state, own))[0] != 0)
            and not (<ReuseWay>apart(<void*>reuse_id))(state, request.owner, own, request.meant)
        )
    )


cdef inline bint reuse_id(
    State* state, uint32_t owner, const OrderNameRecord* own, const OrderNameRecord* meant
) noexcept nogil:
    """Free a stored ID if it is yesterday's, as all are for a client that numbers each day anew."""
    cdef OrderNames* names = &state.order_names
    cdef uint32_t place = name_link(names, owner, key_ahead(state, own))[0]
    if (
        own.options & NAME_OPTION_ANSWERS_REPEAT
        or (meant != NULL and are_same_ids(own.client_order_id, meant.client_order_id))
        or not is_yesterdays(names, &names.names[place])
        or not is_name_over(names, place, date_of_names(state), state.numbers.last_timestamp)
    ):
        return False
    free_for_reuse(names, owner, key_ahead(state, own))
    return True


cdef inline uint32_t add_id(State* state, const PlainRequest* request) noexcept nogil:
    """Store the request's ID, for which there is room, and return its place."""
    make_room_for(state, request.owner, 1)  # It removes the same expired IDs as the general path.
    return new_name(
        state, request.owner, request.own, key_ahead(state, request.own),
        fingerprint_of(request.record, request.meant),
    )


cdef inline void keep_echo(State* state, uint32_t slot, const Echo* echo) noexcept nogil:
    if echo != NULL:
        state.pool.orders[slot].flags = ORDER_CALLED
        copy_small(&state.order_names.echoes[slot], echo, sizeof(Echo))


# ---- new orders


cdef inline bint enter_with_id(
    State* state, Session* session, const PlainRequest* request
) noexcept nogil:
    cdef const OrderRecord* record = request.record
    cdef uint64_t at = state.buffer.count
    cdef uint32_t parts = parts_of(request.echo)
    cdef OrderRecord plain
    cdef Standing standing
    cdef NameInForce* current
    cdef OrderName* root
    cdef EventRecord* event
    cdef uint32_t slot
    copy_small(&plain, record, sizeof(OrderRecord))
    plain.user_ref_num = next_number(session)
    state.buffer.count += 1 + parts
    if not enter_plainly(state, session, &plain):
        return False
    session.last_user_ref_num = plain.user_ref_num
    slot = index_find(&state.index, state.pool.orders, record.session_id, plain.user_ref_num)[0]
    state.pool.orders[slot].flags = ORDER_NAMED
    keep_echo(state, slot, request.echo)
    current = &state.order_names.in_force[slot]
    current.name = current.root = add_id(state, request)
    current.last_match = 0
    copy_small(current.text, request.own.client_order_id, sizeof(current.text))
    root = &state.order_names.names[current.root]
    root.order_id = state.numbers.order_id
    root.slot = slot
    root.ord_type = TYPE_LIMIT
    standing.value = 0
    stand(&standing, &state.pool.orders[slot], TYPE_LIMIT, record.order_qty, 0, 0)
    write_id(state, at, record.session_id, NAME_ROLE_OWN, request.own.client_order_id, &standing)
    write_echo(state, at + 1, record.session_id, request.echo, parts)
    event = &state.buffer.events[at + 1 + parts]
    event.flags |= FLAG_HAS_NAME
    event.lead_count = <uint8_t>(1 + parts)
    return True


# ---- cancels and replaces


cdef inline bint change_by_id(
    State* state, Session* session, const PlainRequest* request
) noexcept nogil:
    cdef OrderNames* names = &state.order_names
    cdef uint32_t session_id = request.record.session_id
    cdef uint32_t slot = own_plain_order(state, session, request)
    cdef Order* order = &state.pool.orders[slot]
    cdef NameInForce* current = &names.in_force[slot]
    cdef bint is_replace = request.record.kind == COMMAND_NAMED_REPLACE_ORDER
    cdef uint64_t at = state.buffer.count
    cdef const Echo* echo = request.echo
    cdef uint32_t parts, leading, place
    cdef OrderName* root
    cdef EventRecord* event
    cdef Standing standing
    if slot == 0:
        return False
    if echo == NULL or not is_replace:  # Only a replace can change the order's text.
        echo = echo_of(state, order)
    parts = parts_of(echo)
    leading = 2 + parts + is_replace
    state.buffer.count += leading
    if not change_plainly(state, session, order, is_replace, request.record):
        return False
    place = add_id(state, request)
    names.names[place].root = current.root
    date_names(state, current)
    root = &names.names[current.root]
    event = &state.buffer.events[at + leading]
    event.order_id = standing.order_id = root.order_id
    event.flags |= FLAG_HAS_NAME | FLAG_HAS_TERMS * is_replace
    event.lead_count = <uint8_t>leading
    standing.value = root.value
    if is_replace:
        root.ord_type = TYPE_LIMIT
        stand(&standing, order, TYPE_LIMIT, order.leaves, 0, 0)
        write_public_id(event, order.order_id)
        current.name = place
        copy_small(current.text, request.own.client_order_id, sizeof(current.text))
        keep_echo(state, slot, request.echo)
    else:
        event.cl_ord_id[2] = order.order_id if order.order_id != root.order_id else 0
        stand(&standing, order, root.ord_type, 0, event.qty, CANCELED_USER)
        keep_standing(root, &standing)
        root.slot = 0
        keep_last_name(state, root, current, order)
    write_id(state, at, session_id, NAME_ROLE_OWN, request.own.client_order_id, &standing)
    write_id(state, at + 1, session_id, NAME_ROLE_OWN + 1, request.meant.client_order_id, &standing)
    write_echo(state, at + 2, session_id, echo, parts)
    return True


cdef inline uint32_t own_plain_order(
    const State* state, const Session* session, const PlainRequest* request
) noexcept nogil:
    """Return the slot of the request's order, or 0 if the general path has to decide."""
    cdef const OrderNames* names = &state.order_names
    cdef const OrderRecord* record = request.record
    cdef uint32_t place = name_link(names, request.owner, key_ahead(state, request.meant))[0]
    cdef const OrderName* root = &names.names[names.names[place].root]
    cdef const Order* order = &state.pool.orders[root.slot]
    if (
        place == 0
        or names.in_force[root.slot].name != place
        or order.flags & ~ORDER_HAS_ECHO != ORDER_NAMED
        or order.session_id != record.session_id
        or order.user_ref_num == 0
        or not grant_of(state, session.user_id, order.account_id)[0] & ENTITLED_ENTER
        or differs(record.account_id, order.account_id)
        or differs(record.side, order.side)
        or differs(record.instrument_id, order.instrument_id)
        or differs(record.capacity, order.capacity)
        or differs(request.meant.order_id, root.order_id)
    ):
        return 0
    return root.slot  # It is 0 if the order has ended.


cdef inline bint differs(uint64_t stated, uint64_t actual) noexcept nogil:
    return stated != 0 and stated != actual


cdef inline bint change_plainly(
    State* state, Session* session, Order* order, bint is_replace, const OrderRecord* record
) noexcept nogil:
    """Cancel or replace the order as if it had no ID."""
    cdef uint32_t* link = index_find(
        &state.index, state.pool.orders, record.session_id, order.user_ref_num
    )
    cdef uint64_t ignored = 0xFF00  # The side, which is byte 1, has been checked.
    cdef uint16_t flags = order.flags
    cdef OrderRecord plain
    cdef bint is_done
    if record.price != order.price or record.order_qty >= order.cum + order.leaves:
        ignored |= <uint64_t>POLICY_KEEPS_PRIORITY_ON_REDUCE << 32  # This is no reduction.
    copy_small(&plain, record, sizeof(OrderRecord))
    (<uint64_t*>&plain)[0] &= ~ignored
    plain.account_id = 0
    plain.user_ref_num = next_number(session)
    plain.orig_user_ref_num = order.user_ref_num
    # This clears the flags. It writes their whole word, because that word is read next.
    (<OrderWords*>order).names = record.session_id | <uint64_t>order.user_ref_num << 32
    if is_replace:
        is_done = replace_plainly(state, session, link, &plain)
    else:
        is_done = cancel_plainly(state, session, link, &plain)
    order.flags = flags
    return is_done


cdef inline void write_public_id(EventRecord* event, uint64_t public_id) noexcept nogil:
    """Write the ORDER_TERMS before ORDER_REPLACED, which has only the new public number."""
    cdef EventRecord* terms = event - 1
    zero_128(terms)
    terms.kind = EVENT_ORDER_TERMS
    terms.session_id = event.session_id
    terms.event_seq = event.event_seq - 1
    terms.timestamp_ns = event.timestamp_ns
    terms.account_id = event.account_id
    terms.instrument_id = event.instrument_id
    terms.user_ref_num = event.user_ref_num
    terms.order_id = event.order_id
    (<TermsRecord*>terms).public_id = public_id
