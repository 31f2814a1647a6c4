"""Reads the records of a NEW_LINK (linked orders), and applies it with or without ClOrdIDs.

With client order IDs, the steps are those of naming.pxd, for all IDs together. A request is a
resend if every ID was already used by the same link. oms/reference/trading/named_links.py has the
rule.
"""

from libc.string cimport memcpy, memset

from oms._core.books.link_table cimport Link, link_bits_at
from oms._core.checks.link_checks cimport NewLink, is_link_refused
from oms._core.checks.numbering cimport next_number, use_number
from oms._core.checks.refusals cimport Refusal
from oms._core.events.first_orders cimport lead_by_first_order
from oms._core.events.known_names cimport (
    are_same_ids, find_name, has_id, is_id_visible, key_of, make_room_for, new_name, standing_of,
)
from oms._core.events.name_events cimport asked_echo, lead_answer, name_next
from oms._core.events.order_events cimport command_ignored
from oms._core.events.standing_events cimport ask_with, write_standing
from oms._core.events.yesterdays_ids cimport (
    end_hold, find_yesterdays, free_for_reuse, may_be_todays,
)
from oms._core.layout.types cimport *
from oms._core.state.hash cimport Hash, hash_end, hash_start, take
from oms._core.state.order_names cimport NAME_SAYS_TERMS, OrderName, Standing
from oms._core.state.scale_marks cimport has_other_units
from oms._core.state.sessions cimport Session, hear
from oms._core.state.state cimport State
from oms._core.trading.expire_dates cimport fingerprint_without_date, refuse_if_past, stated_date
from oms._core.trading.link_entry cimport accept_member, add_link, reason_at, reject_member
from oms._core.trading.named_request cimport (
    Request, find_asker, find_echo, may, name_before, no_room_for_ids, owner_of, write_answered,
)
from oms._core.trading.naming cimport keep_refused_order, keep_sent

# The working state while a NEW_LINK, a request to enter a group of linked orders, is handled.
cdef struct LinkRequest:
    NewLink link
    # What all orders of the link share: the requesting session, the request's hash and the outcome.
    Request request
    # Each order's record as it was sent, in the log entry.
    const OrderRecord* sent[LINK_ORDERS_MAX]
    # Each order's record with its client order ID. Either all pointers are NULL, or none is.
    const OrderNameRecord* names[LINK_ORDERS_MAX]
    # The index of each order's ID in the table of client order IDs.
    uint32_t places[LINK_ORDERS_MAX]
    # If the link is rejected, the table index of each client order ID that was already in use, or
    # 0.
    uint32_t used[LINK_ORDERS_MAX]
    uint32_t dates[LINK_ORDERS_MAX]  # Each order's ExpireDate as yyyymmdd, or 0.


cdef inline void perform_link(
    State* state, Session* session, const OrderRecord* record
) noexcept nogil:
    """Apply a NEW_LINK, which enters a group of linked orders, with or without client order IDs."""
    cdef LinkRequest asked
    rare()
    memset(&asked, 0, sizeof(LinkRequest))
    find_members(state, &asked, record)
    asked.request.asker = session
    if asked.names[0] != NULL:
        perform_named_link(state, session, &asked)
    elif do_numbers_rise(session, &asked.link):
        enter_link(state, &asked)
    else:
        command_ignored(state, record)


cdef inline const OrderRecord* member_before(
    const State* state, const OrderRecord* record
) noexcept nogil:
    """Return the previous order record of the same NEW_LINK request in the log entry, or NULL.

    The records with `record`'s client order ID and echo text lie between the two, and are skipped.
    """
    cdef bint is_named = name_before(state, record, 1, NAME_ROLE_OWN) != NULL
    cdef uint32_t distance = 1 + is_named
    cdef const OrderRecord* member
    if is_named:
        distance += name_before(state, record, distance, NAME_ROLE_ECHO) != NULL
        distance += name_before(state, record, distance, NAME_ROLE_ECHO_MORE) != NULL
    if <size_t>(record - state.first_command) < distance:
        return NULL
    member = record - distance
    if (
        member.kind == COMMAND_LINK_MEMBER and member.session_id == record.session_id
        and member.client_seq == record.client_seq
        and (name_before(state, member, 1, NAME_ROLE_OWN) != NULL) == is_named
    ):
        return member
    return NULL


cdef inline void find_members(
    const State* state, LinkRequest* asked, const OrderRecord* last
) noexcept nogil:
    cdef const OrderRecord* found[LINK_ORDERS_MAX]
    cdef const OrderRecord* record = last
    cdef uint32_t count = 0
    cdef uint32_t place
    while record != NULL and count < LINK_ORDERS_MAX:
        found[count] = record
        count += 1
        record = member_before(state, record)
    for place in range(count):
        record = found[count - 1 - place]
        asked.sent[place] = record
        asked.names[place] = name_before(state, record, 1, NAME_ROLE_OWN)
        asked.link.records[place] = record[0]
    asked.link.count = count
    asked.link.policy = last.policy


cdef inline bint do_numbers_rise(const Session* session, const NewLink* link) noexcept nogil:
    cdef uint32_t earlier = session.last_user_ref_num
    cdef uint32_t place
    for place in range(link.count):
        if link.records[place].user_ref_num <= earlier:
            return False
        earlier = link.records[place].user_ref_num
    return True


# ---- accepting and rejecting the orders


cdef inline void ask_at(State* state, const LinkRequest* asked, uint32_t place) noexcept nogil:
    """Set the client order ID and echo text for the next event to those of order `place`.

    That event is the response to the link's order at index `place`.
    """
    cdef const uint64_t* id = &asked.names[place].client_order_id[0]
    state.naming.has_echo = find_echo(state, asked.sent[place], 2)
    ask_with(state, id, id)


cdef inline bint enter_link(State* state, LinkRequest* asked) noexcept nogil:
    """Check a group of linked orders, and accept all of them or reject all of them.

    The orders' UserRefNums must be new. Returns whether the orders are accepted.
    """
    cdef Session* session = asked.request.asker
    cdef const OrderRecord* records = asked.link.records
    cdef const Link* link
    cdef uint32_t place
    for place in range(asked.link.count):
        use_number(state, session, records[place].session_id, records[place].user_ref_num)
    if is_link_refused(state, session, &asked.link):
        reject_link(state, asked)
        return False
    link = add_link(state, &asked.link)
    asked.request.order_id = link.link_id
    for place in range(asked.link.count):
        if asked.names[place] != NULL:
            ask_at(state, asked, place)
            name_next(state, asked.places[place], link.link_id + place)
        accept_member(state, session, &asked.link, link, place)
    return True


cdef inline void reject_link(State* state, LinkRequest* asked) noexcept nogil:
    cdef Standing nothing
    cdef uint32_t place
    memset(&nothing, 0, sizeof(Standing))
    nothing.status = ORD_STATUS_REJECTED
    asked.request.reason = asked.link.refusal.reason
    for place in range(asked.link.count):
        reject_member(state, asked.request.asker, &asked.link, place)
        if asked.names[place] != NULL:
            ask_at(state, asked, place)
            lead_answer(state, state.buffer.count - 1, &nothing, asked_echo(state))
        if asked.used[place]:
            lead_by_first_order(state, asked.request.asker.user_id, asked.used[place])


cdef inline void refuse_at(
    State* state, LinkRequest* asked, uint32_t place, uint8_t reason
) noexcept nogil:
    """Reject all linked orders because of order `place`, for a reason without numeric details."""
    refuse_with(state, asked, place, Refusal(0, 0, 0, reason))


cdef inline void refuse_with(
    State* state, LinkRequest* asked, uint32_t place, Refusal refusal
) noexcept nogil:
    """Reject all linked orders because of order `place`, before their ClOrdIDs are stored."""
    cdef uint32_t owner = owner_of(state, &asked.request)
    cdef uint32_t member
    if state.numbers.rule_version >= RULES_DUPLICATE_STATE:
        for member in range(asked.link.count):
            asked.used[member] = asked.places[member] or find_name(
                state, owner, asked.names[member].client_order_id
            )
    asked.link.refused = place
    asked.link.refusal = refusal
    reject_link(state, asked)


# ---- client order ids


cdef inline void perform_named_link(
    State* state, Session* session, LinkRequest* asked
) noexcept nogil:
    cdef uint64_t first_event = state.numbers.event_seq + state.buffer.count + 1
    cdef const OrderRecord* last = asked.sent[asked.link.count - 1]
    cdef const OrderNameRecord* own = asked.names[asked.link.count - 1]
    cdef Session* asker = find_asker(state, session, last, own.asker_session_id)
    cdef bint is_for_another = asker != NULL and asker != session
    cdef OrderRecord* record
    cdef uint32_t place
    hear(session, own.msg_seq)
    asked.request.own = own
    for place in range(asked.link.count):
        record = &asked.link.records[place]
        asked.dates[place] = stated_date(state, session, record)
        refuse_if_past(state, record, asked.dates[place])
        record.session_id = own.asker_session_id if is_for_another else last.session_id
        record.conn_epoch = 0 if is_for_another else last.conn_epoch
        record.client_seq = 0 if is_for_another else last.client_seq
        record.user_ref_num = 0
        record.orig_user_ref_num = 0
    asked.request.fingerprint = link_fingerprint(asked)
    if asker == NULL:
        refuse_at(state, asked, 0, REJECT_NOT_ENTITLED)
    else:
        asked.request.asker = asker
        decide_link(state, asked)
    state.naming.has_echo = 0
    if is_for_another:
        write_answered(state, last, &asked.request, first_event)


cdef inline uint64_t link_fingerprint(const LinkRequest* asked) noexcept nogil:
    cdef uint64_t key[2]
    cdef Hash hash_
    cdef uint32_t place
    hash_start(&hash_)
    for place in range(asked.link.count):
        key_of(key, asked.names[place].client_order_id)
        take(&hash_, fingerprint_without_date(asked.sent[place], NULL, asked.dates[place]))
        each(take, &hash_, key[0], key[1])
    return hash_end(&hash_)


cdef inline uint8_t check_id(const LinkRequest* asked, uint32_t place) noexcept nogil:
    """Return why the client order ID of the link's order `place` is invalid, or NONE.

    The ID must not be empty, have invisible characters or repeat an earlier ID of the same request.
    The table of known IDs is not consulted.
    """
    cdef const uint64_t* id = &asked.names[place].client_order_id[0]
    cdef uint32_t earlier
    if not has_id(id) or not is_id_visible(id):
        return NAME_REJECT_BAD_CLIENT_ORDER_ID
    for earlier in range(place):
        if are_same_ids(id, asked.names[earlier].client_order_id):
            return NAME_REJECT_CLIENT_ORDER_ID_USED
    return REJECT_NONE


cdef inline void decide_link(State* state, LinkRequest* asked) noexcept nogil:
    """Check the linked orders' ClOrdIDs, then enter the orders, answer a resend, or reject them."""
    cdef uint32_t owner = owner_of(state, &asked.request)
    cdef uint32_t number = next_number(asked.request.asker)
    cdef uint32_t count = asked.link.count
    cdef uint32_t known = 0
    cdef uint32_t place
    for place in range(count):
        if check_id(asked, place):
            refuse_at(state, asked, place, check_id(asked, place))
            return
    for place in range(count):
        asked.places[place] = find_name(state, owner, asked.names[place].client_order_id)
        if asked.places[place] and end_hold(state, asked.places[place], asked.request.fingerprint):
            asked.places[place] = find_name(state, owner, asked.names[place].client_order_id)
        known |= asked.places[place]
    if repeats_yesterdays_link(state, asked, owner) or known:
        answer_link_again(
            state, asked, known == 0 and may_be_todays(state, asked.request.own.options)
        )
    elif 0 < asked.request.own.enter_before_ns < state.numbers.last_timestamp:
        refuse_at(state, asked, 0, NAME_REJECT_TOO_LATE)
    elif not make_room_for(state, owner, count):
        refuse_with(state, asked, 0, no_room_for_ids(state))
    elif number == 0 or number + count - 1 < number:
        refuse_at(state, asked, 0, REJECT_CAPACITY)
    else:
        enter_named_link(state, asked, owner, number)


cdef inline void enter_named_link(
    State* state, LinkRequest* asked, uint32_t owner, uint32_t first_number
) noexcept nogil:
    cdef Request member
    cdef OrderName* name
    cdef uint64_t key[2]
    cdef uint32_t place
    for place in range(asked.link.count):
        key_of(key, asked.names[place].client_order_id)
        free_for_reuse(&state.order_names, owner, key)
        asked.places[place] = new_name(
            state, owner, asked.names[place], key, asked.request.fingerprint
        )
        name = &state.order_names.names[asked.places[place]]
        name.number = asked.dates[place]
        name.enter_before_ns = asked.request.own.enter_before_ns
        asked.link.records[place].user_ref_num = first_number + place
    if enter_link(state, asked):
        return
    member = asked.request
    for place in range(asked.link.count):
        name = &state.order_names.names[asked.places[place]]
        member.record = asked.sent[place]
        member.reason = reason_at(&asked.link, place)
        state.naming.has_echo = find_echo(state, member.record, 2)
        keep_sent(state, &member, name)
        keep_refused_order(state, member.record, name)
        name.said |= NAME_SAYS_TERMS
        state.order_names.terms[name.root].link_bits = link_bits_at(
            asked.link.policy, place, asked.link.count
        )


cdef inline bint repeats_yesterdays_link(
    const State* state, LinkRequest* asked, uint32_t owner
) noexcept nogil:
    """Return whether the request resends linked orders, counting the previous day's ClOrdIDs.

    If so, the table indexes of those client order IDs are stored in `asked.places`.
    """
    cdef uint32_t places[LINK_ORDERS_MAX]
    cdef uint64_t key[2]
    cdef uint32_t place
    if not asked.request.own.options & NAME_OPTION_ANSWERS_REPEAT:
        return False
    memset(places, 0, sizeof(places))
    for place in range(asked.link.count):
        key_of(key, asked.names[place].client_order_id)
        places[place] = find_yesterdays(state, asked.request.asker, owner, key)
    if not is_same_link(state, asked, places) and not has_other_units(
        &state.order_names.names[places[0]], asked.link.records[0].instrument_id
    ):
        return False
    memcpy(asked.places, places, sizeof(places))
    return True


cdef inline bint is_same_link(
    const State* state, const LinkRequest* asked, const uint32_t* places
) noexcept nogil:
    """Return whether every client order ID in `places` was stored by an identical request.

    The requesting user must also have a permission for each order's account.
    """
    cdef Standing standing
    cdef uint32_t place, known
    for place in range(asked.link.count):
        known = places[place]
        if known == 0 or state.order_names.names[known].fingerprint != asked.request.fingerprint:
            return False
        standing_of(state, known, &standing)
        if standing.account_id and not may(
            state, &asked.request, standing.account_id, ENTITLED_ALL
        ):
            return False
    return True


cdef inline void answer_link_again(
    State* state, LinkRequest* asked, bint is_unclear
) noexcept nogil:
    """Respond to linked orders of which at least one client order ID is already in use.

    A marked resend of the same request gets the state of each order. Any other request is rejected.
    """
    cdef const OrderRecord* record = &asked.link.records[0]
    cdef Request* request = &asked.request
    cdef Standing standing
    cdef uint32_t place = 0
    cdef uint32_t slot
    if is_unclear or not (
        request.own.options & NAME_OPTION_ANSWERS_REPEAT
        and is_same_link(state, asked, asked.places)
    ):
        while asked.places[place] == 0:
            place += 1
        refuse_at(state, asked, place, NAME_REJECT_CLIENT_ORDER_ID_USED)
        return
    for place in range(asked.link.count):
        slot = standing_of(state, asked.places[place], &standing)
        ask_at(state, asked, place)
        if slot:
            ask_with(
                state, asked.names[place].client_order_id, state.order_names.in_force[slot].text
            )
        write_standing(
            state, record.session_id, record.conn_epoch, record.client_seq, &standing,
            STATUS_REPEATED, NULL, slot,
        )
        if place == 0:
            request.order_id = standing.order_id
        if (
            standing.status == ORD_STATUS_REJECTED and standing.reason != REJECT_LINK_REFUSED
            and request.reason == 0
        ):
            request.reason = standing.reason
