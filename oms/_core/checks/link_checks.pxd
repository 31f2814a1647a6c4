"""Checks a new group of linked orders (a link) as a whole, and the replace of a linked order.

Whatever the legs may need is reserved at acceptance, so no leg is rejected later for lack of cash,
shares or table capacity. The checks change only the used order rates, the list of recent orders and
the price of an accepted sale. Unlike the checks of a single order, they compute the figures of a
rejection at once (oms/reference/checks/link_checks.py).
"""

from oms._core.books.link_table cimport (
    Holds, Link, entry_slot, first_leg, is_leg, leg_slots, link_of,
)
from oms._core.books.order_book cimport BOOK_ASKS, BOOK_BIDS
from oms._core.books.order_pool cimport ORDER_DORMANT, ORDER_MARKET, ORDER_STOP, Order, is_lasting
from oms._core.checks.collateral cimport Shortfall, lacks_power, note_accepted, only_closes
from oms._core.checks.hidden cimport is_hiding
from oms._core.checks.limit_checks cimport check_recent, exposure_of, is_short, take_rate
from oms._core.checks.link_holds cimport Claim, leg_claims, needs, needs_of, new_claim
from oms._core.checks.order_value cimport valued_at
from oms._core.checks.refusals cimport Refusal, measure
from oms._core.checks.risk cimport check_admission, check_admitted, limit_reach
from oms._core.checks.risk_replace cimport (
    check_replace, check_replace_admission, check_replace_terms, slot_of,
)
from oms._core.checks.stop_terms cimport (
    PHASE_EXPECTED, best_to_trade_with, is_peg, is_stop, is_trailing, stops_in, trailing_in,
)
from oms._core.checks.terms cimport Terms
from oms._core.layout.types cimport *
from oms._core.state.directory cimport Instrument, in_shares, reference_of
from oms._core.state.ledger cimport Account, Position, held_qty, position_find
from oms._core.state.sessions cimport Session
from oms._core.state.state cimport State, size_of_table, table_code

# The orders of a NEW_LINK, and what their checks have found.
cdef struct NewLink:
    OrderRecord records[LINK_ORDERS_MAX]
    Terms terms[LINK_ORDERS_MAX]
    # The price at which each order is valued for the checks of cash and exposure.
    int64_t valued[LINK_ORDERS_MAX]
    uint32_t count
    uint32_t policy
    # The index in `records` of the order that failed a check, if the link is rejected.
    uint32_t refused
    Refusal refusal

# What a new group of linked orders, or the replace of a leg, adds to the open sales that need
# short-sale collateral. `is_closing` is true if the request can only reduce the position.
cdef struct Addition:
    int64_t open_sell_qty
    int64_t sale_price
    bint is_closing

# An instrument's last price and phase. They are swapped in temporarily, so that a leg that waits
# for its entry order is checked against the market in which that order is expected to fill.
cdef struct Market:
    int64_t last_price
    uint8_t phase


cdef inline bint refuses(
    Refusal* refusal, uint8_t reason, int64_t needed, int64_t had, int64_t limit
) noexcept nogil:
    """Store a reject reason and its numeric details in `refusal`, and always return True."""
    refusal[0] = Refusal(needed, had, limit, reason)
    return True


cdef inline bint has_fault(Refusal* refusal, uint8_t fault) noexcept nogil:
    return fault != 0 and refuses(refusal, REJECT_BAD_LINK, fault, 0, 0)


cdef inline Market market_at_release(
    const State* state, const Instrument* instrument, uint8_t ord_type, uint8_t time_in_force,
    bint is_buy, int64_t price,
) noexcept nogil:
    """Return the last price and phase against which the legs of an entry order are checked.

    The last price is the price at which the entry order is expected to trade. The phase is one in
    which the checks use neither best prices nor an auction.

    `price` is the entry order's stop price if it has one, and otherwise its limit price.
    """
    cdef int64_t last = reference_of(instrument)
    cdef int64_t best = best_to_trade_with(state, instrument, is_buy)
    if (
        state.numbers.rule_version >= RULES_GUARANTEES and instrument.phase == PHASE_CONTINUOUS
        and time_in_force < TIF_AT_THE_OPEN and (best or ord_type == TYPE_LIMIT)
    ):
        last = best
    if is_stop(ord_type) or (
        ord_type == TYPE_LIMIT and (last == 0 or (price < last if is_buy else price > last))
    ):
        last = price
    if state.numbers.rule_version >= RULES_GUARANTEES:
        return Market(last, PHASE_EXPECTED)
    return Market(last, PHASE_HALTED)


cdef inline void swap_market(Instrument* instrument, Market* market) noexcept nogil:
    instrument.last_price, market.last_price = market.last_price, instrument.last_price
    instrument.phase, market.phase = market.phase, instrument.phase


cdef inline uint8_t leg_fault(const OrderRecord* record, uint8_t ord_type) noexcept nogil:
    """Return the LINK_FAULT_* reason why this order cannot be a leg of linked orders, or 0."""
    cdef uint8_t time = record.time_in_force
    if ord_type != TYPE_LIMIT and not is_stop(ord_type):
        return LINK_FAULT_LEG_TYPE
    if not (TIF_DAY <= time < TIF_AT_THE_OPEN and is_lasting(time)):
        return LINK_FAULT_LEG_TIME
    return LINK_FAULT_LEG_ATTRIBUTE if record.min_qty or is_hiding(record) else 0


# ---- checking a new group of linked orders


cdef inline bint is_link_refused(
    State* state, const Session* session, NewLink* link
) noexcept nogil:
    """Check all orders of a new group of linked orders, and return whether it is rejected.

    The checked attributes of each order, or the rejection, are stored in `link`.
    """
    cdef uint32_t place
    if is_shape_refused(link):
        return True
    for place in range(link.count):
        link.refused = place
        if is_member_refused(state, session, link, place):
            return True
    if (
        has_fault(&link.refusal, LINK_FAULT_SWAPPED if are_legs_swapped(link) else 0)
        or lacks_room(state, session, link) or lacks_funds(state, link)
    ):
        return True
    if state.accounts[link.records[0].account_id].has_collateral:
        note_accepted(
            state, link.records[0].account_id, link.records[0].instrument_id, highest_sale(link)
        )
    return False


cdef inline int64_t highest_sale(const NewLink* link) noexcept nogil:
    cdef int64_t price = 0
    cdef uint32_t place
    for place in range(link.count):
        if link.records[place].side != SIDE_BUY:
            price = max(price, link.valued[place])
    return price


cdef inline bint is_shape_refused(NewLink* link) noexcept nogil:
    """Return whether the orders cannot be linked because of their count, types, sides or accounts.

    The first offending order's index and the rejection are stored in `link`.
    """
    cdef const OrderRecord* records = link.records
    cdef uint32_t first = first_leg(link.policy)
    cdef uint32_t last = link.count - 1
    cdef uint32_t place
    cdef uint8_t fault
    for place in range(link.count):
        link.refused = place
        if records[place].refuse_reason:
            return refuses(&link.refusal, records[place].refuse_reason, 0, 0, 0)
    if link.count < 2 or link.count - first > 2:
        return has_fault(&link.refusal, LINK_FAULT_LEG_COUNT)
    if first and is_peg(records[0].ord_type):
        link.refused = 0
        return has_fault(&link.refusal, LINK_FAULT_PEGGED_ENTRY)
    for place in range(first, link.count):
        link.refused = place
        fault = leg_fault(&records[place], records[place].ord_type)
        if (
            records[place].account_id != records[0].account_id
            or records[place].instrument_id != records[0].instrument_id
        ):
            fault = LINK_FAULT_ELSEWHERE
        if has_fault(&link.refusal, fault):
            return True
    if first < last and records[first].ord_type == records[last].ord_type == TYPE_LIMIT:
        return has_fault(&link.refusal, LINK_FAULT_NO_STOP)
    if first and records[first].side != records[last].side:
        return has_fault(&link.refusal, LINK_FAULT_SIDES)
    return False


cdef inline bint is_member_refused(
    State* state, const Session* session, NewLink* link, uint32_t place
) noexcept nogil:
    """Return whether the order at index `place` of a new group of linked orders is rejected.

    An entry order gets all checks. A leg gets all but those of funds, which `lacks_funds` makes for
    the whole group.
    """
    cdef const OrderRecord* record = &link.records[place]
    cdef const OrderRecord* entry = &link.records[0]
    cdef Terms* terms = &link.terms[place]
    cdef bint has_entry = first_leg(link.policy)
    cdef bint is_entry = has_entry and place == 0
    # Instrument 0 is a dummy for `swap_market`. Only a leg that waits for an entry order is checked
    # against a changed market, and then gets its real instrument below.
    cdef Instrument* instrument = &state.instruments[0]
    cdef Market market = Market(0, 0)
    cdef uint32_t gate = 0
    cdef uint8_t reason = check_admission(state, session, record, terms, &gate)
    if has_entry and place > 0 and reason == REJECT_NONE:
        instrument = &state.instruments[record.instrument_id]
        market = market_at_release(
            state, instrument, entry.ord_type, entry.time_in_force, entry.side == SIDE_BUY,
            link.terms[0].stop_price if is_stop(entry.ord_type) else entry.price,
        )
    swap_market(instrument, &market)
    state.links.request = link.records
    state.links.request_count = link.count
    if reason == REJECT_NONE:
        reason = check_admitted(state, session, record, gate, terms, is_entry)
    if reason == REJECT_NONE and not is_entry and gate & (GATE_LIMITS | GATE_RATE):
        reason = check_recent(state, session, record)
    state.links.request = NULL
    link.refusal.reason = reason
    if reason:
        measure(state, session, record, NULL, terms, &link.refusal)
    else:
        link.valued[place] = valued_at(
            state, record.instrument_id, record.side == SIDE_BUY, record.ord_type, record, terms
        )
    swap_market(instrument, &market)
    return reason != REJECT_NONE


cdef inline bint are_legs_swapped(const NewLink* link) noexcept nogil:
    """Return whether the prices of a limit leg and a stop leg on the same side are swapped.

    A buy limit must be below the stop price, and a sell limit must be above it.
    """
    cdef uint32_t limit = first_leg(link.policy)
    cdef uint32_t stop = link.count - 1
    cdef bint is_buy = link.records[limit].side == SIDE_BUY
    if link.records[stop].ord_type == TYPE_LIMIT:
        limit, stop = stop, limit
    if (
        link.records[limit].ord_type != TYPE_LIMIT or link.records[stop].ord_type == TYPE_LIMIT
        or (link.records[link.count - 1].side == SIDE_BUY) != is_buy
        or link.records[stop].trigger == TRIGGER_IF_TOUCHED
    ):
        return False
    if is_buy:
        return link.records[limit].price >= link.terms[stop].stop_price
    return link.records[limit].price <= link.terms[stop].stop_price


cdef inline bint is_above_open_orders(
    Refusal* refusal, uint32_t limit, uint32_t count
) noexcept nogil:
    return 0 < limit <= count and refuses(refusal, REJECT_OPEN_ORDERS_LIMIT, 0, count, limit)


cdef inline bint is_table_full(
    const State* state, Refusal* refusal, uint32_t table, uint32_t count
) noexcept nogil:
    """Store a CAPACITY rejection and return True if `table` cannot hold `count` entries."""
    cdef uint32_t capacity = size_of_table(state, table)
    return count > capacity and refuses(
        refusal, REJECT_CAPACITY, table_code(state, table), 0, capacity
    )


cdef inline bint lacks_room(
    const State* state, const Session* session, NewLink* link
) noexcept nogil:
    """Return whether the linked orders together exceed an open-order limit or table capacity."""
    cdef const OrderRecord* first = &link.records[0]
    cdef Refusal* refusal = &link.refusal
    cdef bint has_position = position_find(&state.positions, first.account_id, first.instrument_id)
    cdef uint32_t stops = 0
    cdef uint32_t trailing = 0
    cdef uint32_t place
    for place in range(link.count):
        stops += is_stop(link.records[place].ord_type)
        trailing += is_trailing(link.records[place].ord_type)
    if stops:
        stops += stops_in(state, first.instrument_id)
    if trailing:
        trailing += trailing_in(state, first.instrument_id)
    return (
        is_above_open_orders(
            refusal, state.account_limits[first.account_id].max_open_orders,
            state.accounts[first.account_id].live_orders + link.count - 1,
        )
        or is_above_open_orders(
            refusal, state.session_limits[first.session_id].max_open_orders,
            session.live_orders + link.count - 1,
        )
        or is_table_full(state, refusal, TABLE_ORDERS, state.pool.live + link.count)
        or is_table_full(
            state, refusal, TABLE_POSITIONS, 0 if has_position else state.positions.count + 1
        )
        or is_table_full(state, refusal, TABLE_STOPS, stops)
        or is_table_full(state, refusal, TABLE_TRAILING_STOPS, trailing)
    )


cdef inline bint closes_entry(const NewLink* link) noexcept nogil:
    """Return whether the link has an entry order, and its legs are on the opposite side."""
    return first_leg(link.policy) and (
        (link.records[0].side == SIDE_BUY) != (link.records[1].side == SIDE_BUY)
    )


cdef inline bint lacks_funds(const State* state, NewLink* link) noexcept nogil:
    """Return whether the account lacks the shares, cash or limits for all linked orders together.

    The checks run once for each leg's side, with the combined needs of the entry order and the
    legs.
    """
    cdef const OrderRecord* leg = &link.records[0]
    cdef const Position* position = &state.positions.positions[
        position_find(&state.positions, leg.account_id, leg.instrument_id)
    ]
    cdef uint32_t first = first_leg(link.policy)
    cdef int64_t to_come = link.records[0].order_qty if closes_entry(link) else 0
    cdef Claim claims[LINK_ORDERS_MAX]
    cdef Holds of_entry, of_legs
    cdef Addition addition
    cdef uint32_t buys = 0
    cdef int64_t free
    cdef uint32_t place
    for place in range(link.count):
        buys += link.records[place].side == SIDE_BUY
        claims[place] = new_claim(
            state, leg.account_id, link.records[place].side, link.valued[place],
            link.records[place].order_qty,
        )
    of_entry = needs(claims, first, 0)
    of_legs = needs(&claims[first], link.count - first, to_come)
    free = position.qty - held_qty(position) - of_entry.held_qty + to_come
    addition.open_sell_qty = of_entry.open_sell_qty + of_legs.open_sell_qty
    addition.sale_price = highest_sale(link)
    addition.is_closing = (buys == 0 or buys == link.count) and only_closes(
        position, buys != 0,
        of_entry.open_buy_qty + of_legs.open_buy_qty if buys else addition.open_sell_qty,
    )
    for place in range(first, link.count):
        link.refused = place
        leg = &link.records[place]
        if leg.side == SIDE_SELL and leg.order_qty > free:
            return refuses(
                &link.refusal, REJECT_INSUFFICIENT_SHARES, leg.order_qty, max(free, 0), 0
            )
        if is_beyond_position(
            state, &link.refusal, leg, position,
            of_entry.open_buy_qty + of_legs.open_buy_qty if leg.side == SIDE_BUY
            else of_entry.open_sell_qty + of_legs.open_sell_qty,
        ) or lacks_money(
            state, &link.refusal, leg.account_id, leg.instrument_id, leg.side,
            of_entry.exposure + of_legs.exposure, <wide>of_entry.cash + of_legs.cash, 0, &addition,
        ):
            return True
    return False


cdef inline bint is_beyond_position(
    const State* state, Refusal* refusal, const OrderRecord* leg, const Position* position,
    int64_t added,
) noexcept nogil:
    """Return whether `added` more open shares on the leg's side exceed the position limit."""
    cdef const Account* account = &state.accounts[leg.account_id]
    cdef const Instrument* instrument = &state.instruments[leg.instrument_id]
    cdef int64_t needed = position.qty + position.open_qty[BOOK_BIDS] + added
    cdef int64_t limit = in_shares(instrument, account.long_limit)
    cdef bint is_beyond = needed > limit
    if leg.side != SIDE_BUY:
        needed = position.qty - position.open_qty[BOOK_ASKS] - added
        limit = -in_shares(instrument, account.short_limit)
        is_beyond = needed < limit
    return added > 0 and is_beyond and refuses(refusal, REJECT_POSITION_LIMIT, needed, 0, limit)


cdef inline bint lacks_money(
    const State* state, Refusal* refusal, uint32_t account_id, uint32_t instrument_id, uint8_t side,
    int64_t added_exposure, wide cash, int64_t freed_cash, const Addition* addition,
) noexcept nogil:
    """Return whether a leg fails the check of exposure, short sale, collateral or cash."""
    cdef const Instrument* instrument = &state.instruments[instrument_id]
    cdef const Account* balance = &instrument.balances[account_id]
    cdef int64_t limit = state.account_limits[account_id].max_exposure
    cdef int64_t had = balance.cash - balance.hold + freed_cash
    cdef wide exposure = exposure_of(state, account_id, instrument.currency_id, added_exposure)
    cdef Shortfall shortfall
    cdef bint is_waived = addition.is_closing and state.numbers.rule_version >= RULES_LESS_RISK
    if limit and exposure > limit and not is_waived:
        exposure = min(exposure, <wide>INT64_MAX)
        return refuses(refusal, REJECT_EXPOSURE_LIMIT, <int64_t>exposure, 0, limit)
    if state.account_limits[account_id].short_sale == SHORT_SALE_FORBIDDEN and is_short(side):
        return refuses(refusal, REJECT_SHORT_NOT_ALLOWED, 0, 0, 0)
    if state.accounts[account_id].has_collateral and not addition.is_closing and lacks_power(
        state, account_id, instrument_id, cash - freed_cash, addition.open_sell_qty,
        addition.sale_price, &shortfall,
    ):
        return refuses(refusal, REJECT_INSUFFICIENT_CASH, shortfall.needed, shortfall.had, 0)
    return side == SIDE_BUY and cash > had and refuses(
        refusal, REJECT_INSUFFICIENT_CASH, <int64_t>min(cash, <wide>INT64_MAX), had, 0
    )


# ---- checking the replace of a linked order


cdef inline bint is_linked_replace_refused(
    State* state, const Session* session, const Order* order, const OrderRecord* record,
    Terms* terms, Refusal* refusal,
) noexcept nogil:
    """Return whether the replace of a linked order is rejected. The open quantity must not rise."""
    if record.refuse_reason:
        return refuses(refusal, record.refuse_reason, 0, 0, 0)
    if record.order_qty > order.cum + order.leaves:
        return has_fault(refusal, LINK_FAULT_GROWS)
    if is_leg(&state.links, &state.pool, order):
        return is_leg_replace_refused(state, session, order, record, terms, refusal)
    refusal.reason = check_replace(state, session, order, record, terms)
    if refusal.reason:
        measure(state, session, record, order, terms, refusal)
    return refusal.reason != REJECT_NONE


cdef inline Market market_of_entry(const State* state, uint32_t slot) noexcept nogil:
    """Return the market against which the legs of the open entry order at `slot` are checked."""
    cdef const Order* entry = &state.pool.orders[slot]
    cdef uint8_t ord_type = TYPE_MARKET if entry.flags & ORDER_MARKET else TYPE_LIMIT
    if entry.flags & ORDER_STOP:
        ord_type = state.triggers.stops[slot].ord_type
    return market_at_release(
        state, &state.instruments[entry.instrument_id], ord_type, entry.time_in_force,
        entry.side == SIDE_BUY,
        state.triggers.stops[slot].price if is_stop(ord_type) else entry.price,
    )


cdef inline bint is_leg_replace_refused(
    State* state, const Session* session, const Order* leg, const OrderRecord* record, Terms* terms,
    Refusal* refusal,
) noexcept nogil:
    cdef Instrument* instrument = &state.instruments[leg.instrument_id]
    cdef const Link* link = link_of(&state.links, &state.pool, leg)
    cdef uint32_t entry = entry_slot(&state.links, &state.pool, link)
    cdef Market market = Market(instrument.last_price, instrument.phase)
    cdef uint8_t ord_type = TYPE_LIMIT
    cdef int64_t price = 0
    cdef uint32_t gate = 0
    cdef uint8_t reason
    if leg.flags & ORDER_STOP:
        ord_type = state.triggers.stops[slot_of(state, leg)].ord_type
    if has_fault(refusal, leg_fault(record, ord_type)):
        return True
    reason = check_replace_admission(state, session, leg, record, terms, &gate)
    if entry:
        market = market_of_entry(state, entry)
    swap_market(instrument, &market)
    if reason == REJECT_NONE:
        reason = check_replace_terms(state, leg, record, gate, terms)
    if reason == REJECT_NONE and not take_rate(state, record.session_id, leg.account_id, False):
        reason = REJECT_RATE_LIMIT
    refusal.reason = reason
    if reason:
        measure(state, session, record, leg, terms, refusal)
    else:
        price = valued_at(state, leg.instrument_id, leg.side == SIDE_BUY, ord_type, record, terms)
    swap_market(instrument, &market)
    if reason or lacks_money_for_leg(state, leg, record, price, refusal):
        return True
    if state.accounts[leg.account_id].has_collateral and record.order_qty > leg.cum:
        note_accepted(
            state, leg.account_id, leg.instrument_id, 0 if leg.side == SIDE_BUY else price
        )
    if gate and not leg.flags & (ORDER_STOP | ORDER_DORMANT):
        limit_reach(state, leg.instrument_id, record, leg.side == SIDE_BUY, terms)
    return False


cdef inline bint lacks_money_for_leg(
    const State* state, const Order* leg, const OrderRecord* record, int64_t price, Refusal* refusal
) noexcept nogil:
    """Return whether the account lacks the funds for replacing one leg of linked orders.

    The check compares what the legs would need after the replace with what they hold now.
    """
    cdef const Link* link = link_of(&state.links, &state.pool, leg)
    cdef Holds held = needs_of(state, link)
    cdef uint32_t slots[LINK_ORDERS_MAX]
    cdef Claim claims[LINK_ORDERS_MAX]
    cdef uint32_t count = leg_claims(state, link, claims)
    cdef uint32_t entry = entry_slot(&state.links, &state.pool, link) if link.closes else 0
    cdef int64_t to_come = state.pool.orders[entry].leaves if entry else 0
    cdef bint is_buy = leg.side == SIDE_BUY
    cdef Addition addition
    cdef Holds needed
    if record.order_qty <= leg.cum:
        return False
    leg_slots(&state.links, &state.pool, link, slots)
    claims[slots[0] != slot_of(state, leg)] = new_claim(
        state, leg.account_id, leg.side, price, record.order_qty - leg.cum
    )
    needed = needs(claims, count, to_come)
    addition.open_sell_qty = needed.open_sell_qty - held.open_sell_qty
    addition.sale_price = 0 if is_buy else price
    addition.is_closing = to_come == 0 and only_closes(
        &state.positions.positions[leg.position], is_buy,
        needed.open_buy_qty - held.open_buy_qty if is_buy else addition.open_sell_qty,
    )
    return lacks_money(
        state, refusal, leg.account_id, leg.instrument_id, leg.side,
        needed.exposure - held.exposure, needed.cash, held.cash, &addition,
    )
