"""Enters new orders; answers account queries and requests that the venue does not offer.

Called by the engine for an admitted command. Promises: the order of steps in
oms/reference/trading/matcher.py; exactly one answer in the session's stream or one outcome for the
gateway, then all that follows from it.
"""

from libc.string cimport memset

from oms._core.books.levels cimport Level
from oms._core.books.order_book cimport reach_to, tradable_level
from oms._core.books.order_pool cimport (
    ORDER_DORMANT, ORDER_MARKET, ORDER_PEG, ORDER_STOP, Order, is_lasting,
)
from oms._core.books.peg_list cimport Peg
from oms._core.books.triggers cimport Stop
from oms._core.checks.fees cimport settle_terms
from oms._core.checks.hidden cimport first_level
from oms._core.checks.numbering cimport free_number, next_number, use_number
from oms._core.checks.phases cimport waits_for_call
from oms._core.checks.refusals cimport Refusal, measure
from oms._core.checks.risk cimport check_new
from oms._core.checks.stop_terms cimport is_peg, is_stop
from oms._core.checks.terms cimport Terms
from oms._core.checks.ticks cimport is_on_tick, price_ceil, price_floor
from oms._core.events.name_events cimport note_type
from oms._core.events.order_events cimport (
    Top, command_ignored, number_in_session, order_canceled, order_opened, order_rejected,
    top_changed, top_of,
)
from oms._core.events.refusal_events cimport is_told, lead_refusal
from oms._core.layout.types cimport *
from oms._core.state.directory cimport Instrument, price_key
from oms._core.state.ledger cimport position_make
from oms._core.state.sessions cimport Session
from oms._core.state.state cimport State, add_event
from oms._core.trading.matcher cimport (
    cancel_remainder, match_order, needs_another_slice, opposite_of, rest_dormant, rest_in_call,
    rest_order,
)
from oms._core.trading.pegs cimport match_peg, rest_peg, write_peg_terms
from oms._core.trading.placing cimport put_aside_order, slide, stay_behind, take_slot, write_order
from oms._core.trading.plain cimport enter_plainly
from oms._core.trading.sliced_orders cimport wait_for_slice
from oms._core.trading.stops cimport wait_for, write_stop


# The full path, called through a pointer so that the fast one (plain.pxd) stays small.
ctypedef void (*EnterWay)(State*, Session*, const OrderRecord*, const Terms*) noexcept nogil


cdef inline bint new_order(
    State* state, Session* session, const OrderRecord* record
) noexcept nogil:
    """Enter a new order. Returns whether stop orders and pegs need no check."""
    if UNLIKELY(record.user_ref_num <= session.last_user_ref_num):
        command_ignored(state, record)
        return True
    session.last_user_ref_num = record.user_ref_num
    if enter_plainly(state, session, record):
        return True
    (<EnterWay>apart(<void*>enter_order))(state, session, record, NULL)
    return False


cdef inline void enter_order(
    State* state, Session* session, const OrderRecord* record, const Terms* checked
) noexcept nogil:
    """Enter a new order of any kind on the full path.

    `checked` has the terms of an order that its link has already checked, and is otherwise NULL.
    Links come through here because the compiler only inlines `accept_order` if it has one caller.
    """
    cdef Terms terms
    cdef uint8_t reason = REJECT_NONE
    if UNLIKELY(checked != NULL):
        terms = checked[0]
    else:
        free_number(state, session, record.session_id, record.user_ref_num)
        reason = check_new(state, session, record, &terms)
    if UNLIKELY(reason != 0):
        refuse_order(state, session, reason, &terms, record)
    else:
        accept_order(state, session, record, &terms)


cdef inline void accept_order(
    State* state, Session* session, const OrderRecord* record, Terms* terms
) noexcept nogil:
    """Accept a new order that has passed every check. It trades, rests, waits or is canceled."""
    cdef Order aside
    cdef Order* order = &aside
    cdef Top before
    cdef Instrument* instrument
    cdef uint32_t slot = 0
    cdef uint32_t best
    cdef bint may_rest
    if UNLIKELY(terms.position == 0):
        terms.position = position_make(&state.positions, record.account_id, record.instrument_id)
    if UNLIKELY(record.ord_type > TYPE_LIMIT):
        if is_stop(record.ord_type):
            new_stop(state, session, record, terms)
            return
        if is_peg(record.ord_type):
            new_peg(state, session, record, terms)
            return
    if waits_for_call(state, record.instrument_id, record.time_in_force):
        new_dormant(state, session, record, terms)
        return
    instrument = &state.instruments[record.instrument_id]
    top_of(&before, state, instrument)
    may_rest = is_lasting(record.time_in_force) & (record.ord_type == TYPE_LIMIT)
    best = tradable_level(
        &instrument.book, opposite_of(record.side),
        reach_to(opposite_of(record.side), terms.worst),
    )
    if UNLIKELY(instrument.gate & GATE_HIDDEN):
        best = first_level(state, record.instrument_id, opposite_of(record.side), terms.worst)
    # An order that will not trade is written into its slot at once. Any other is written outside
    # the slab first: trading frees slots, which changes the one that is next.
    if may_rest and not best:
        slot = take_slot(state, session, &state.accounts[record.account_id])
        order = &state.pool.orders[slot]
    write_order(state, order, record, terms)
    if UNLIKELY(state.accounts[record.account_id].fee_schedule != 0):
        settle_terms(state, order, True)
    if UNLIKELY(record.ord_type == TYPE_MARKET_TO_LIMIT):
        market_to_limit(state, session, order, best, terms, record)
        top_changed(state, instrument, record.instrument_id, &before)
        return
    if UNLIKELY(best and record.post_only):
        if record.post_only == POST_ONLY_SLIDE and slide(state, instrument, order, best, terms):
            slot = take_slot(state, session, &state.accounts[order.account_id])
            put_aside_order(state, order, slot)
            order = &state.pool.orders[slot]
        stay_behind(state, EVENT_ORDER_ACCEPTED, order, 0, slot, terms.price_key, record)
        top_changed(state, instrument, record.instrument_id, &before)
        return
    order_opened(state, EVENT_ORDER_ACCEPTED, order, record.ord_type, 0, record)
    if slot:
        rest_order(state, instrument, slot, terms.price_key, record)
    else:
        trade_new_order(state, session, order, terms, record)
    top_changed(state, instrument, record.instrument_id, &before)


cdef inline void refuse_order(
    State* state, Session* session, uint8_t reason, const Terms* terms, const OrderRecord* record
) noexcept nogil:
    """Write the refusal of a new order, with its figures."""
    cdef Refusal refusal
    rare()
    refusal.reason = reason
    if not is_told(state, record):
        order_rejected(state, session, reason, record)
        return
    measure(state, session, record, NULL, terms, &refusal)
    order_rejected(state, session, refusal.reason, record)
    lead_refusal(state, &refusal, record)


cdef inline void new_stop(
    State* state, Session* session, const OrderRecord* record, const Terms* terms
) noexcept nogil:
    """Let an accepted stop order wait; the acceptance has its worst possible price."""
    cdef uint32_t slot = take_slot(state, session, &state.accounts[record.account_id])
    cdef Order* order = &state.pool.orders[slot]
    cdef OrderRecord limited = record[0]
    rare()
    limited.price = terms.worst
    limited.stop_price = terms.stop_price
    write_order(state, order, &limited, terms)
    order.flags |= ORDER_STOP
    if state.accounts[record.account_id].fee_schedule:
        settle_terms(state, order, True)
    memset(&state.triggers.stops[slot], 0, sizeof(Stop))
    state.triggers.stops[slot].ord_type = record.ord_type
    state.triggers.stops[slot].trigger = record.trigger
    write_stop(state, slot, terms, record)
    order_opened(state, EVENT_ORDER_ACCEPTED, order, record.ord_type, 0, &limited)
    wait_for(state, slot, terms, record)


cdef inline void new_dormant(
    State* state, Session* session, const OrderRecord* record, const Terms* terms
) noexcept nogil:
    """Let an accepted limit or market order wait for its entry or its call."""
    cdef uint32_t slot = take_slot(state, session, &state.accounts[record.account_id])
    cdef Order* order = &state.pool.orders[slot]
    cdef Instrument* instrument = &state.instruments[record.instrument_id]
    cdef Top before
    rare()
    top_of(&before, state, instrument)
    write_order(state, order, record, terms)
    order.flags |= ORDER_DORMANT
    if state.accounts[record.account_id].fee_schedule:
        settle_terms(state, order, True)
    order_opened(state, EVENT_ORDER_ACCEPTED, order, record.ord_type, 0, record)
    if record.ord_type == TYPE_MARKET:
        order.flags |= ORDER_MARKET
        order.price = <uint32_t>terms.worst
    rest_dormant(state, slot, record)
    top_changed(state, instrument, record.instrument_id, &before)


cdef inline void new_peg(
    State* state, Session* session, const OrderRecord* record, const Terms* terms
) noexcept nogil:
    """Put an accepted peg at its price, if it has one now."""
    cdef Order aside
    cdef Order* order = &aside
    cdef Instrument* instrument = &state.instruments[record.instrument_id]
    cdef Top before
    cdef Peg peg
    cdef uint32_t slot, price
    rare()
    top_of(&before, state, instrument)
    write_order(state, order, record, terms)
    order.flags |= ORDER_PEG
    if state.accounts[record.account_id].fee_schedule:
        settle_terms(state, order, True)
    order_opened(state, EVENT_ORDER_ACCEPTED, order, record.ord_type, 0, record)
    memset(&peg, 0, sizeof(Peg))
    peg.ord_type = record.ord_type
    write_peg_terms(state, &peg, record)
    price = match_peg(state, order, &peg, record)
    if order.leaves:
        slot = take_slot(state, session, &state.accounts[record.account_id])
        put_aside_order(state, order, slot)
        state.pegs.pegs[slot] = peg
        rest_peg(state, slot, price, record)
    top_changed(state, instrument, record.instrument_id, &before)


cdef inline void trade_new_order(
    State* state, Session* session, Order* order, const Terms* terms, const OrderRecord* record
) noexcept nogil:
    """Trade an accepted order, then let it rest or cancel what is left."""
    cdef Instrument* instrument = &state.instruments[order.instrument_id]
    cdef bint is_market = record.ord_type == TYPE_MARKET
    cdef uint32_t slot
    if not match_order(state, instrument, order, terms.worst, record):
        order_canceled(state, order, record.price, order.leaves, 0, CANCELED_IOC_REMAINDER, record)
        return
    if order.leaves == 0:
        return
    if needs_another_slice(state, order, terms.worst):
        slot = take_slot(state, session, &state.accounts[order.account_id])
        put_aside_order(state, order, slot)
        wait_for_slice(state, slot, record.ord_type, terms.worst, record)
        return
    if is_lasting(order.time_in_force) and not is_market:
        slot = take_slot(state, session, &state.accounts[order.account_id])
        put_aside_order(state, order, slot)
        rest_order(state, instrument, slot, terms.price_key, record)
    elif UNLIKELY(instrument.is_crossable):
        slot = take_slot(state, session, &state.accounts[order.account_id])
        put_aside_order(state, order, slot)
        rest_in_call(state, instrument, slot, terms, record)
    else:
        cancel_remainder(state, instrument, order, is_market, record)


cdef inline void market_to_limit(
    State* state, Session* session, Order* order, uint32_t best, Terms* terms,
    const OrderRecord* record,
) noexcept nogil:
    """Turn the order into a limit order at the best opposite price; cancel it if there is none."""
    cdef OrderRecord limited = record[0]
    cdef const Level* level = &state.levels.levels[best]
    cdef Instrument* instrument = &state.instruments[order.instrument_id]
    rare()
    if best:
        limited.price = level.price
        if not is_on_tick(state, instrument, limited.price):  # it could not rest there
            if order.side == SIDE_BUY:
                limited.price = price_ceil(state, instrument, limited.price)
            else:
                limited.price = price_floor(state, instrument, limited.price)
        order.price = <uint32_t>limited.price
        terms.worst = limited.price
        instrument.is_held = 0  # the limit stops it, not the band
        terms.price_key = price_key(instrument, limited.price)
    order_opened(state, EVENT_ORDER_ACCEPTED, order, TYPE_MARKET_TO_LIMIT, 0, &limited)
    limited.ord_type = TYPE_LIMIT
    if best:
        note_type(state, order, TYPE_LIMIT)
        trade_new_order(state, session, order, terms, &limited)
    else:
        cancel_remainder(state, instrument, order, True, &limited)


cdef inline void query_account(
    State* state, Session* session, const OrderRecord* record
) noexcept nogil:
    cdef EventRecord* event = add_event(state, EVENT_ACCOUNT_QUERY_RESPONSE)
    number_in_session(state, event, record.session_id, record)
    event.user_ref_num = next_number(session)


cdef inline void refuse_request(
    State* state, Session* session, const OrderRecord* record
) noexcept nogil:
    if record.user_ref_num <= session.last_user_ref_num:
        command_ignored(state, record)
        return
    use_number(state, session, record.session_id, record.user_ref_num)
    order_rejected(state, session, record.refuse_reason, record)
