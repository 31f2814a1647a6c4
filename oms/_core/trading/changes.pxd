"""Cancels and replaces of live orders.

Called by the engine for an admitted command. Promises: exactly one answer in the session's stream
or one outcome for the gateway, then all that follows from it. `link`: the order's link in the index
(order_index.pxd). `cancel_order` and `replace_order` return like `new_order` (orders.pxd).
"""

from oms._core.books.link_table cimport count_as_reduction, is_leg
from oms._core.books.order_book cimport reach_to, tradable_level
from oms._core.books.order_index cimport index_add, index_find, index_remove
from oms._core.books.order_pool cimport (
    ORDER_DORMANT, ORDER_FOR_CALL, ORDER_HAS_FEES, ORDER_HAS_TERMS, ORDER_HIDDEN, ORDER_KEPT,
    ORDER_LINKED, ORDER_MARKET, ORDER_PEG, ORDER_STOP, Order, has_time, is_lasting,
)
from oms._core.books.timers cimport timer_drop
from oms._core.checks.fees cimport settle_terms
from oms._core.checks.hidden cimport first_level, is_hiding
from oms._core.checks.less_risk cimport SizeLimits, only_lowers, swap_limits
from oms._core.checks.limit_checks cimport take_rate
from oms._core.checks.link_checks cimport is_linked_replace_refused
from oms._core.checks.lots cimport change_closes_odd_lot
from oms._core.checks.numbering cimport use_number
from oms._core.checks.phases cimport waits_for_call
from oms._core.checks.refusals cimport Refusal, measure
from oms._core.checks.replace_type cimport stays_market
from oms._core.checks.risk_replace cimport check_replace
from oms._core.checks.terms cimport Terms
from oms._core.events.link_events cimport note_replace
from oms._core.events.order_events cimport (
    Top, cancel_rejected, number_in_account, order_canceled, order_opened, superfluous, top_changed,
    top_of,
)
from oms._core.events.refusal_events cimport is_told, lead_refusal
from oms._core.layout.types cimport *
from oms._core.state.directory cimport Instrument
from oms._core.state.sessions cimport Session
from oms._core.state.state cimport State, may_enter
from oms._core.trading.mass_cancel cimport is_doomed, take_away
from oms._core.trading.matcher cimport (
    cancel_remainder, match_order, needs_another_slice, opposite_of, rest_dormant, rest_in_call,
    rest_order, start_timer,
)
from oms._core.trading.pegs cimport replace_peg
from oms._core.trading.placing cimport slide, stay_behind
from oms._core.trading.plain cimport cancel_plainly, replace_plainly
from oms._core.trading.removal cimport (
    order_freed, reduce_in_place, release_and_unlink, remove_order,
)
from oms._core.trading.reserve cimport peak_of
from oms._core.trading.revaluation cimport revalue
from oms._core.trading.sliced_orders cimport wait_for_slice, waits_for_slice
from oms._core.trading.stops cimport replace_stop
from oms._core.trading.unchanged cimport complete_replace, is_limit_unclear, unchanged_fields


# The full paths, called through pointers so that the fast one (plain.pxd) stays small.
ctypedef bint (*PlainWay)(State*, Session*, uint32_t*, const OrderRecord*) noexcept nogil
ctypedef void (*ChangeWay)(State*, Session*, uint32_t*, const OrderRecord*) noexcept nogil


cdef inline bint cancel_order(
    State* state, Session* session, const OrderRecord* record
) noexcept nogil:
    cdef uint32_t* link = index_find(
        &state.index, state.pool.orders, record.session_id, record.user_ref_num
    )
    if cancel_plainly(state, session, link, record):
        return True
    (<ChangeWay>apart(<void*>cancel_found))(state, session, link, record)
    return False


cdef inline void cancel_found(
    State* state, Session* session, uint32_t* link, const OrderRecord* record
) noexcept nogil:
    """Cancel on the full path; `link` leads to the order, if there is one."""
    if state.pool.orders[link[0]].user_ref_num == 0:
        superfluous(state, record)
    else:
        cancel_live(state, session, link[0], record)


cdef inline void cancel_live(
    State* state, Session* session, uint32_t slot, const OrderRecord* record
) noexcept nogil:
    """Cancel or reduce a live order of this or another session."""
    cdef Order* order = &state.pool.orders[slot]
    cdef Instrument* instrument = &state.instruments[order.instrument_id]
    cdef Top before
    cdef uint32_t cut
    cdef EventRecord* event
    cdef bint is_modify = (
        record.side != 0 and record.kind == COMMAND_CANCEL_ORDER
        and state.numbers.rule_version >= RULES_GUARANTEES
    )
    if UNLIKELY(is_modify) and record.side != order.side:
        change_refused(state, session, slot, REJECT_BAD_SIDE, NULL, record)
        return
    if record.order_qty >= order.cum + order.leaves:
        superfluous(state, record)
        return
    if UNLIKELY(record.refuse_reason != 0) and state.numbers.rule_version >= RULES_TEST_CONTROLS:
        change_refused(state, session, slot, record.refuse_reason, NULL, record)
        return
    if UNLIKELY(instrument.lot_size != 1) and (
        record.order_qty > order.cum and record.order_qty % instrument.lot_size
        and state.numbers.rule_version >= RULES_ODD_LOTS
        and not change_closes_odd_lot(state, order, record.order_qty)
    ):
        change_refused(state, session, slot, REJECT_BAD_QUANTITY, NULL, record)
        return
    if UNLIKELY(
        (session.gate | state.accounts[order.account_id].gate) & GATE_RATE
    ) and not take_rate(state, record.session_id, order.account_id, True):
        change_refused(state, session, slot, REJECT_RATE_LIMIT, NULL, record)
        return
    top_of(&before, state, instrument)
    if record.order_qty <= order.cum:
        cut = order.leaves
        remove_order(state, slot)
    else:
        cut = order.cum + order.leaves - record.order_qty
        reduce_in_place(state, order, slot, cut)
    event = order_canceled(state, order, order.price, cut, order.leaves, CANCELED_USER, record)
    if UNLIKELY(is_modify):
        event.flags |= FLAG_MODIFIED
    if UNLIKELY(order.flags & ORDER_LINKED) and (
        record.order_qty and state.numbers.rule_version >= RULES_GUARANTEES
    ):
        count_as_reduction(&state.links, &state.pool, order)
    top_changed(state, instrument, order.instrument_id, &before)


cdef inline void apply_cut_order(State* state, const CutRecord* record) noexcept nogil:
    """Reduce a live order to at most `left`, without a client's command (oms/lab/README.md)."""
    cdef uint32_t slot = numbered_order(
        state, record.session_id, record.user_ref_num, record.order_id
    )
    cdef Order* order = &state.pool.orders[slot]
    cdef Instrument* instrument
    cdef Top before
    cdef uint32_t cut
    cdef bint is_expiry = record.is_expiry and state.numbers.rule_version >= RULES_CUT_EXPIRY
    if slot == 0 or order.leaves <= record.left:
        return
    if record.left == 0:
        take_away(state, slot, CANCELED_CLOSED if is_expiry else CANCELED_SUPERVISORY, 0)
        return
    cut = order.leaves - record.left
    instrument = &state.instruments[order.instrument_id]
    top_of(&before, state, instrument)
    reduce_in_place(state, order, slot, cut)
    order_canceled(state, order, order.price, cut, record.left, CANCELED_SUPERVISORY, NULL)
    top_changed(state, instrument, order.instrument_id, &before)


cdef inline uint32_t numbered_order(
    State* state, uint32_t session_id, uint32_t user_ref_num, uint64_t order_id
) noexcept nogil:
    """The slot of a live order; 0: there is none. Without a user_ref_num all slots are searched."""
    cdef const Order* orders = state.pool.orders
    cdef uint32_t slot
    if user_ref_num:
        slot = index_find(&state.index, state.pool.orders, session_id, user_ref_num)[0]
        return slot if orders[slot].order_id == order_id else 0
    for slot in range(1, state.pool.highest + 1):
        if (
            orders[slot].leaves and orders[slot].order_id == order_id
            and orders[slot].session_id == session_id and orders[slot].user_ref_num == 0
        ):
            return slot
    return 0


cdef inline bint replace_order(
    State* state, Session* session, const OrderRecord* record
) noexcept nogil:
    cdef uint32_t* link = index_find(
        &state.index, state.pool.orders, record.session_id, record.orig_user_ref_num
    )
    if UNLIKELY(
        state.pool.orders[link[0]].user_ref_num == 0  # there is none, or it has none any more
        or record.user_ref_num <= session.last_user_ref_num
    ):
        superfluous(state, record)
        return True
    if (<PlainWay>apart(<void*>replace_plainly))(state, session, link, record):
        return True
    (<ChangeWay>apart(<void*>replace_found))(state, session, link, record)
    return False


cdef inline void replace_found(
    State* state, Session* session, uint32_t* link, const OrderRecord* record
) noexcept nogil:
    """Replace on the full path; `link` leads to the live order."""
    cdef uint32_t slot = link[0]
    cdef Order* order = &state.pool.orders[slot]
    cdef Instrument* instrument
    cdef Terms terms
    cdef Top before
    cdef uint32_t best
    cdef bint had_fees, is_dormant, is_market
    cdef OrderRecord amended
    if UNLIKELY(state.work.count != 0) and is_doomed(state, order) or waits_for_slice(state, slot):
        superfluous(state, record)
        return
    if UNLIKELY(record.policy & unchanged_fields()) and (
        state.numbers.rule_version >= RULES_UNCHANGED_FIELDS
    ):
        amended = record[0]
        complete_replace(state, slot, &amended)
        record = &amended
    if UNLIKELY(order.flags & ORDER_STOP) and is_limit_unclear(state, slot, record):
        amended = record[0]
        amended.policy &= ~<uint16_t>POLICY_INVALID_REPLACE_CANCELS
        amended.refuse_reason = REJECT_BAD_STOP
        record = &amended
    if UNLIKELY(order.time_in_force >= TIF_AT_THE_OPEN) and keeps_auction(state, record):
        amended = record[0]
        amended.time_in_force = order.time_in_force
        record = &amended
    is_market = stays_market(state, order, record)
    if UNLIKELY(is_market):
        amended = record[0]
        amended.price = 0
        record = &amended
    instrument = &state.instruments[order.instrument_id]
    top_of(&before, state, instrument)
    if UNLIKELY(not is_replace_accepted(state, session, slot, &terms, record)):
        top_changed(state, instrument, order.instrument_id, &before)
        return
    use_number(state, &state.sessions[order.session_id], order.session_id, record.user_ref_num)
    if UNLIKELY(order.flags & (ORDER_STOP | ORDER_PEG)):
        if order.flags & ORDER_STOP:
            replace_stop(state, slot, &terms, record)
        else:
            replace_peg(state, slot, record)
        return
    if (
        record.policy & POLICY_KEEPS_PRIORITY_ON_REDUCE
        and is_lasting(record.time_in_force)
        and record.price == order.price
        and record.order_qty > order.cum
        and record.order_qty < order.cum + order.leaves
        and record.display_qty == peak_of(state, slot)
        and is_hiding(record) == ((order.flags & ORDER_HIDDEN) != 0)
        and (order.flags & ORDER_FOR_CALL) == 0 and record.time_in_force < TIF_AT_THE_OPEN
    ):
        cut_by_replace(state, slot, record)
        top_changed(state, instrument, order.instrument_id, &before)
        return
    is_dormant = waits_for_call(state, order.instrument_id, record.time_in_force) or (
        UNLIKELY(order.flags & ORDER_DORMANT) and is_leg(&state.links, &state.pool, order)
    )
    release_and_unlink(state, slot)
    index_remove(&state.index, state.pool.orders, slot)
    if UNLIKELY(order.time_in_force > TIF_FOK):
        timer_drop(&state.timers, slot)
    state.numbers.order_id += 1
    order.order_id = state.numbers.order_id
    had_fees = order.flags & ORDER_HAS_FEES
    order.flags &= ORDER_KEPT
    if UNLIKELY(state.accounts[order.account_id].fee_schedule != 0):
        settle_terms(state, order, not had_fees)
    order.user_ref_num = record.user_ref_num
    order.time_in_force = record.time_in_force
    order.price = <uint32_t>record.price
    order.leaves = record.order_qty - order.cum if record.order_qty > order.cum else 0
    if UNLIKELY(is_dormant or is_market):
        replace_waiting(state, slot, is_dormant, is_market, &terms, record)
        top_changed(state, instrument, order.instrument_id, &before)
        return
    best = tradable_level(
        &instrument.book, opposite_of(order.side), reach_to(opposite_of(order.side), terms.worst)
    )
    if UNLIKELY(instrument.gate & GATE_HIDDEN):
        best = first_level(state, order.instrument_id, opposite_of(order.side), terms.worst)
    if UNLIKELY(best and record.post_only and order.leaves):
        replace_post_only(state, instrument, slot, best, &terms, record)
        top_changed(state, instrument, order.instrument_id, &before)
        return
    order_opened(state, EVENT_ORDER_REPLACED, order, TYPE_LIMIT, record.orig_user_ref_num, record)
    if UNLIKELY(best != 0):
        if not match_order(state, instrument, order, terms.worst, record):
            instrument.is_held = 0  # not the band stopped it
            cancel_remainder(state, instrument, order, False, record)
            order.leaves = 0
    elif UNLIKELY(instrument.is_held) and record.min_qty and not is_lasting(record.time_in_force):
        instrument.is_held = 0  # but its minimum quantity
    if needs_another_slice(state, order, terms.worst):
        wait_for_slice(state, slot, TYPE_LIMIT, terms.worst, record)
    elif order.leaves and is_lasting(order.time_in_force):
        rest_order(state, instrument, slot, terms.price_key, record)
    else:
        if order.leaves:
            cancel_remainder(state, instrument, order, False, record)
        order_freed(state, slot)
    top_changed(state, instrument, order.instrument_id, &before)


cdef inline bint keeps_auction(const State* state, const OrderRecord* record) noexcept nogil:
    """Whether the replacement stays in the order's auction, which OUCH has no field to ask for."""
    return (
        state.numbers.rule_version >= RULES_LINKS and record.time_in_force == TIF_DAY
        and record.policy & (POLICY_INVALID_REPLACE_CANCELS | POLICY_LEAVES_AUCTION)
        == POLICY_INVALID_REPLACE_CANCELS
    )


cdef inline bint is_replace_accepted(
    State* state, const Session* session, uint32_t slot, Terms* terms, const OrderRecord* record
) noexcept nogil:
    """Like `passes_checks`. A pure reduction has no limits on its size, and keeps its valuation."""
    cdef uint32_t account_id = state.pool.orders[slot].account_id
    cdef bint lowers = only_lowers(state, slot, record)
    cdef SizeLimits others = SizeLimits(INT64_MAX, INT64_MAX, INT64_MAX, INT64_MAX, 0)
    cdef bint is_accepted
    if lowers:
        swap_limits(state, account_id, &others)
    is_accepted = passes_checks(state, session, slot, terms, record)
    if lowers:
        swap_limits(state, account_id, &others)
    elif is_accepted:
        revalue(state, slot, terms.valuation)
    return is_accepted


cdef inline bint passes_checks(
    State* state, const Session* session, uint32_t slot, Terms* terms, const OrderRecord* record
) noexcept nogil:
    """Check a replace, and write its refusal if it fails. A link notes what its order loses."""
    cdef const Order* order = &state.pool.orders[slot]
    cdef Refusal refusal
    if LIKELY(not order.flags & ORDER_LINKED):
        refusal.reason = check_replace(state, session, order, record, terms)
        if UNLIKELY(refusal.reason != 0):
            change_refused(state, session, slot, refusal.reason, terms, record)
        return refusal.reason == 0
    if is_linked_replace_refused(state, session, order, record, terms, &refusal):
        write_change_refused(state, session, slot, &refusal, record)
        return False
    note_replace(state, slot, record)
    return True


cdef inline void replace_waiting(
    State* state, uint32_t slot, bint is_dormant, bint is_market, const Terms* terms,
    const OrderRecord* record,
) noexcept nogil:
    """Let a dormant order or a market order in a call wait again, unless nothing of it is left."""
    cdef Order* order = &state.pool.orders[slot]
    cdef uint8_t ord_type = TYPE_MARKET if is_market else TYPE_LIMIT
    rare()
    if is_dormant:
        order.flags |= ORDER_DORMANT
    order_opened(state, EVENT_ORDER_REPLACED, order, ord_type, record.orig_user_ref_num, record)
    if order.leaves == 0:
        order_freed(state, slot)
    elif not is_dormant:
        rest_in_call(state, &state.instruments[order.instrument_id], slot, terms, record)
    else:
        if is_market:
            order.flags |= ORDER_MARKET
            order.price = <uint32_t>terms.worst
        rest_dormant(state, slot, record)


cdef inline void replace_post_only(
    State* state, Instrument* instrument, uint32_t slot, uint32_t best, Terms* terms,
    const OrderRecord* record,
) noexcept nogil:
    """Replace with a post-only order that would trade: move it to another price, or cancel it."""
    cdef Order* order = &state.pool.orders[slot]
    cdef bint rests = record.post_only == POST_ONLY_SLIDE and slide(
        state, instrument, order, best, terms
    )
    stay_behind(
        state, EVENT_ORDER_REPLACED, order, record.orig_user_ref_num, slot if rests else 0,
        terms.price_key, record,
    )
    if not rests:
        order_freed(state, slot)


cdef inline void cut_by_replace(
    State* state, uint32_t slot, const OrderRecord* record
) noexcept nogil:
    """Reduce an order by a replace: same place and order_id, new user_ref_num."""
    cdef Order* order = &state.pool.orders[slot]
    reduce_in_place(state, order, slot, order.cum + order.leaves - record.order_qty)
    index_remove(&state.index, state.pool.orders, slot)
    order.user_ref_num = record.user_ref_num
    order.time_in_force = record.time_in_force
    timer_drop(&state.timers, slot)
    if has_time(record.time_in_force):
        start_timer(state, slot, record)
    index_add(&state.index, state.pool.orders, slot)
    order_opened(state, EVENT_ORDER_REPLACED, order, TYPE_LIMIT, record.orig_user_ref_num, record)


cdef inline void change_refused(
    State* state, const Session* session, uint32_t slot, uint8_t reason, const Terms* terms,
    const OrderRecord* record,
) noexcept nogil:
    """Refuse a cancel or replace of a live order, also on its account's topic; by some protocols'
    policy an invalid replace cancels the order. `terms`: of a replace; NULL: a cancel.
    """
    cdef Order* order = &state.pool.orders[slot]
    cdef uint32_t qty = order.leaves
    cdef EventRecord* event
    cdef Refusal refusal
    rare()
    refusal.reason = reason
    if is_told(state, record):
        measure(state, session, record, order, terms, &refusal)
    if (
        terms == NULL or not record.policy & POLICY_INVALID_REPLACE_CANCELS
        or is_triggered_stop(state, slot)
    ):
        write_change_refused(state, session, slot, &refusal, record)
        return
    remove_order(state, slot)
    event = order_canceled(state, order, order.price, qty, 0, CANCELED_SYSTEM, record)
    event.orig_user_ref_num = record.user_ref_num
    event.reject_reason = refusal.reason
    if is_told(state, record):
        lead_refusal(state, &refusal, NULL)


cdef inline bint is_triggered_stop(const State* state, uint32_t slot) noexcept nogil:
    """Whether the order is a stop order that has entered the book, and survives a mistake."""
    return (
        state.numbers.rule_version >= RULES_PROTECT_STOPS
        and state.pool.orders[slot].flags & (ORDER_HAS_TERMS | ORDER_STOP) == ORDER_HAS_TERMS
        and state.pool.terms[slot].stop_price != 0
    )


cdef inline void write_change_refused(
    State* state, const Session* session, uint32_t slot, const Refusal* refusal,
    const OrderRecord* record,
) noexcept nogil:
    """Write CANCEL_REJECTED with its figures. The order stays as it is."""
    cdef const Order* order = &state.pool.orders[slot]
    cdef EventRecord* event = cancel_rejected(state, refusal.reason, record)
    event.account_id = order.account_id
    if may_enter(state, session, order.account_id):
        number_in_account(state, event, order.account_id)
    if is_told(state, record):
        event.instrument_id = order.instrument_id
        lead_refusal(state, refusal, NULL)
