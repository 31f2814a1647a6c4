"""Adjusts open buy orders and stop orders for a cash dividend by lowering their prices.

`lower_orders` runs while the instrument still has its old prices.
oms/reference/admin/dividend_orders.py has the rule.
"""

from oms._core.admin.order_list cimport Listed, put_back, restate, take_out
from oms._core.books.link_table cimport Link, entry_slot, given_stop_of, leg_slots, link_of
from oms._core.books.order_pool cimport (
    ORDER_DORMANT, ORDER_HAS_TERMS, ORDER_HIDDEN, ORDER_LINKED, ORDER_MARKET, ORDER_STOP, Order,
)
from oms._core.books.triggers cimport Stop, waits_for_rise
from oms._core.checks.link_holds cimport correct_holds
from oms._core.checks.refusals cimport market_at
from oms._core.checks.stop_terms cimport has_limit, is_stop
from oms._core.checks.terms cimport collar_price
from oms._core.checks.ticks cimport price_ceil, price_floor
from oms._core.checks.trailing cimport moved_along
from oms._core.events.known_names cimport type_of
from oms._core.events.order_events cimport Top, top_changed, top_of
from oms._core.layout.types cimport *
from oms._core.state.directory cimport Instrument
from oms._core.state.state cimport State
from oms._core.trading.mass_cancel cimport take_away
from oms._core.trading.open_sums cimport sums_forget
from oms._core.trading.reserve cimport peak_of, shown_of

cdef struct Dividend:
    Instrument* instrument
    uint32_t instrument_id
    int64_t fall  # The dividend per share in price units, rounded up.
    bint is_small

# One order's new prices after a dividend. If one of them is 0, the order is canceled.
cdef struct Lowered:
    uint32_t slot
    uint32_t limit  # The new limit price, or the new protection price of an order without a limit.
    uint32_t stop
    # `peak` and `shown` are an iceberg order's display size and the quantity displayed now. Both
    # are 0 for other orders.
    uint32_t peak
    uint32_t shown
    uint8_t is_changed
    uint8_t has_stop
    uint8_t is_taken_out


cdef inline void lower_orders(
    State* state, const Dividend* dividend, const Listed* listed, uint32_t count
) noexcept nogil:
    cdef Lowered* plans = <Lowered*>take_scratch(count + 1, sizeof(Lowered))
    cdef Top before
    cdef uint32_t i
    for i in range(count):
        plans[i].slot = listed[i].slot
        plan_order(state, dividend, &plans[i])
    for i in range(count):
        if state.pool.orders[plans[i].slot].leaves and has_no_price(&plans[i]):
            take_away(state, plans[i].slot, CANCELED_DIVIDEND, 0)
    top_of(&before, state, dividend.instrument)
    for i in range(count):
        lift_order(state, &plans[i])
    for i in range(count):
        if plans[i].is_taken_out:
            place_order(state, dividend, &plans[i])
    for i in range(count):
        follow_link(state, dividend, plans[i].slot)
    release_scratch(plans)
    if dividend.instrument.is_crossable:
        sums_forget(state, dividend.instrument_id)
    top_changed(state, dividend.instrument, dividend.instrument_id, &before)


cdef inline bint has_no_price(const Lowered* plan) noexcept nogil:
    return plan.is_changed and (plan.limit == 0 or (plan.has_stop and plan.stop == 0))


cdef inline uint32_t lowered(
    const State* state, const Dividend* dividend, int64_t price
) noexcept nogil:
    """Return `price` minus the dividend, rounded down to a valid price, or 0 if there is none."""
    return <uint32_t>price_floor(state, dividend.instrument, max(price - dividend.fall, 0))


cdef inline int64_t present_limit(
    const State* state, const Dividend* dividend, uint32_t slot
) noexcept nogil:
    cdef const Order* order = &state.pool.orders[slot]
    cdef const Stop* stop = &state.triggers.stops[slot]
    return moved_along(state, dividend.instrument, order, stop) if stop.trail else order.price


cdef inline void plan_order(
    const State* state, const Dividend* dividend, Lowered* plan
) noexcept nogil:
    cdef const Order* order = &state.pool.orders[plan.slot]
    cdef const Stop* stop = &state.triggers.stops[plan.slot]
    cdef uint8_t ord_type = type_of(state, plan.slot)
    cdef bint is_buy = order.side == SIDE_BUY
    cdef bint lowers_derived = state.numbers.rule_version >= RULES_DERIVED_PRICES
    plan.has_stop = is_stop(ord_type)
    if plan.has_stop and not waits_for_rise(is_buy, stop.trigger):
        plan_stop_order(state, dividend, plan)
    elif lowers_derived and plan.has_stop:
        plan_reached_stop(state, dividend, plan)
    elif lowers_derived and ord_type == TYPE_MARKET:
        plan_market_order(state, dividend, plan)
    elif dividend.is_small or not is_buy or ord_type == TYPE_MARKET:
        pass
    elif not plan.has_stop:
        plan.is_changed = 1
        plan.limit = lowered(state, dividend, order.price)
    # A stop-limit order that has been triggered is treated as a limit order.
    elif stop.is_elected and has_limit(ord_type):
        plan.is_changed = 1
        plan.limit = lowered(state, dividend, present_limit(state, dividend, plan.slot))
        plan.stop = stop.price


cdef inline void plan_market_order(
    const State* state, const Dividend* dividend, Lowered* plan
) noexcept nogil:
    """Plan to lower a market order's protection price by the dividend.

    An order that waits for a later auction is skipped, because it gets a new protection price when
    that auction begins.
    """
    cdef const Order* order = &state.pool.orders[plan.slot]
    if dividend.is_small or order.flags & ORDER_DORMANT:
        return
    plan.limit = lowered(state, dividend, order.price)
    if plan.limit == 0:
        plan.limit = <uint32_t>price_ceil(state, dividend.instrument, 1)
    plan.is_changed = plan.limit < order.price


cdef inline void plan_reached_stop(
    const State* state, const Dividend* dividend, Lowered* plan
) noexcept nogil:
    """Plan to lower a stop order that triggers on a rise, if its stop price has been reached.

    The order then still triggers after the dividend has lowered the market price.
    """
    cdef const Order* order = &state.pool.orders[plan.slot]
    cdef const Stop* stop = &state.triggers.stops[plan.slot]
    cdef bint is_buy = order.side == SIDE_BUY
    cdef int64_t market = 0
    cdef bint is_reached, is_withdrawn
    if not (
        stop.is_elected or waits_for_entry(state, plan.slot) or stop.trigger == TRIGGER_BEST_PRICE
    ):
        market = market_at(state, dividend.instrument, dividend.instrument_id, is_buy, stop.trigger)
    is_reached = market >= stop.price
    is_withdrawn = is_reached and market - dividend.fall < stop.price
    if not is_withdrawn and (dividend.is_small or not (is_reached or stop.is_elected)):
        return
    plan.is_changed = 1
    plan.stop = lowered(state, dividend, stop.price)
    # A sell order keeps its limit price, because a sell limit also waits for the price to rise.
    if not is_buy and has_limit(stop.ord_type):
        plan.limit = order.price
    elif plan.stop:
        plan.limit = new_limit(state, dividend, plan.slot, plan.stop)


cdef inline bint waits_for_entry(const State* state, uint32_t slot) noexcept nogil:
    cdef const Order* order = &state.pool.orders[slot]
    cdef uint32_t entry
    if not order.flags & ORDER_LINKED:
        return False
    entry = entry_slot(&state.links, &state.pool, link_of(&state.links, &state.pool, order))
    return entry != 0 and entry != slot


cdef inline void plan_stop_order(
    const State* state, const Dividend* dividend, Lowered* plan
) noexcept nogil:
    """Plan to lower a stop order that triggers on a fall, so the dividend cannot trigger it."""
    cdef const Instrument* instrument = dividend.instrument
    cdef const Stop* stop = &state.triggers.stops[plan.slot]
    cdef bint is_buy = state.pool.orders[plan.slot].side == SIDE_BUY
    cdef bint is_on_best = stop.trigger == TRIGGER_BEST_PRICE
    cdef int64_t market = market_at(state, instrument, dividend.instrument_id, is_buy, stop.trigger)
    cdef int64_t present = stop.price
    cdef int64_t price = lowered(state, dividend, present)
    cdef int64_t bid
    cdef bint is_waiting, is_in_reach
    if is_on_best:
        market = state.levels.levels[instrument.book.ladders[0].best].price
    if stop.is_elected:
        market = 0
    is_waiting = market > present
    is_in_reach = is_waiting and not is_on_best and market - dividend.fall <= present
    if dividend.is_small and not is_in_reach:
        return
    # Keep the stop price below the lowered best bid. A tick table could round both to one price.
    if is_waiting and is_on_best:
        bid = lowered(state, dividend, market)
        price = min(price, price_floor(state, instrument, max(bid - 1, 0)))
    elif market and not is_waiting and present > dividend.fall:
        price = min(price_ceil(state, instrument, present - dividend.fall), present)
    plan.is_changed = 1
    plan.stop = <uint32_t>price
    plan.limit = new_limit(state, dividend, plan.slot, price) if price else 0


cdef inline uint32_t new_limit(
    const State* state, const Dividend* dividend, uint32_t slot, int64_t stop_price
) noexcept nogil:
    """Return the limit or protection price that belongs to the new stop price."""
    cdef const Stop* stop = &state.triggers.stops[slot]
    cdef bint is_buy = state.pool.orders[slot].side == SIDE_BUY
    cdef int64_t present = present_limit(state, dividend, slot)
    cdef int64_t limit = lowered(state, dividend, present)
    if has_limit(stop.ord_type):
        pass
    # A triggered sell stop's protection price was derived from the price that triggered it, so it
    # is lowered by the dividend and not recomputed from the stop price.
    elif stop.is_elected and not is_buy:
        limit = limit if limit else price_ceil(state, dividend.instrument, 1)
    else:
        limit = min(collar_price(state, dividend.instrument, is_buy, stop_price), present)
    return <uint32_t>(limit if is_buy else min(limit, stop_price))


cdef inline void lift_order(State* state, Lowered* plan) noexcept nogil:
    """Remove an order from its book or list if the dividend changes it, to be put back later.

    Hidden and stop orders are removed even if unchanged, so that a level stays sorted by order ID.
    """
    cdef const Order* order = &state.pool.orders[plan.slot]
    if order.leaves == 0 or not (plan.is_changed or order.flags & (ORDER_STOP | ORDER_HIDDEN)):
        return
    plan.is_taken_out = 1
    plan.peak = peak_of(state, plan.slot)
    plan.shown = shown_of(state, plan.slot) if plan.peak else 0
    count_market(state, order, -<int64_t>order.leaves)
    take_out(state, plan.slot)


cdef inline bint is_market_in_book(const Order* order) noexcept nogil:
    return order.flags & (ORDER_MARKET | ORDER_STOP | ORDER_DORMANT) == ORDER_MARKET


cdef inline void count_market(State* state, const Order* order, int64_t qty) noexcept nogil:
    """For a resting market order, add `qty` to its price level's quantity of market orders."""
    if is_market_in_book(order):
        state.levels.market[order.level] += qty


cdef inline void place_order(
    State* state, const Dividend* dividend, const Lowered* plan
) noexcept nogil:
    cdef Order* order = &state.pool.orders[plan.slot]
    cdef EventRecord* event
    if plan.is_changed:
        order.price = plan.limit
        if plan.has_stop:
            set_stop_price(state, dividend, plan.slot, plan.stop)
    put_back(state, plan.slot, plan.shown)
    count_market(state, order, order.leaves)
    if plan.peak:
        state.pool.reserves[plan.slot].peak = plan.peak
    if plan.is_changed:
        event = restate(state, plan.slot, RESTATED_DIVIDEND)
        event.time_in_force = order.time_in_force
        # A resting market order is never published, and its price is not a limit, so its event
        # shows no quantity and has the type MARKET.
        if is_market_in_book(order):
            event.qty = 0
            event.ord_type = TYPE_MARKET


cdef inline void set_stop_price(
    State* state, const Dividend* dividend, uint32_t slot, uint32_t price
) noexcept nogil:
    """Set the stop price of an order that has been removed from its list of stop orders.

    A trailing stop starts trailing again from the new price.
    """
    cdef const Order* order = &state.pool.orders[slot]
    cdef Stop* stop = &state.triggers.stops[slot]
    cdef uint32_t* given
    stop.price = price
    stop.first = price if stop.trail else 0
    if order.flags & ORDER_LINKED and (
        order.side != SIDE_BUY
        or (stop.trail and state.numbers.rule_version >= RULES_DERIVED_PRICES)
    ):
        given = given_stop_of(&state.links, slot)
        given[0] = lowered(state, dividend, given[0])
    if order.flags & ORDER_HAS_TERMS:
        state.pool.terms[slot].stop_price = price


cdef inline void follow_link(State* state, const Dividend* dividend, uint32_t slot) noexcept nogil:
    """Correct the holds and the entry price of a group of linked orders after a dividend.

    The function acts only if `slot` is the group's first leg, so that each group is updated once.
    """
    cdef const Order* order = &state.pool.orders[slot]
    cdef uint32_t slots[LINK_ORDERS_MAX]
    cdef Link* link
    if order.leaves == 0 or not order.flags & ORDER_LINKED:
        return
    link = link_of(&state.links, &state.pool, order)
    leg_slots(&state.links, &state.pool, link, slots)
    if slot != slots[0]:
        return
    correct_holds(state, link)
    if link.entry_price:
        link.entry_price = <uint32_t>max(link.entry_price - dividend.fall, 1)
