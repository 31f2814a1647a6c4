"""Splits shares: an instrument has more or fewer shares, each worth less or more.

Called by the administration; oms/reference/admin/split.py has the rule. Promises: money is
conserved, and no order delivers more than before or holds more cash than its account has. Orders
that cannot be converted are canceled first. All happens in one entry, so the number of live orders
is limited.
"""

from oms._core.admin.link_basis cimport convert_link_basis
from oms._core.admin.order_list cimport Listed, list_orders, put_back, restate, take_out
from oms._core.admin.scale_admin cimport is_shut, position_of
from oms._core.admin.split_ratio cimport (
    Split, is_in_range, price_in, price_up_in, shares_in, shown_in, valid_in,
)
from oms._core.admin.split_stops cimport (
    StopPrices, added_hold, leaves_after, make_affordable, stop_prices_in,
)
from oms._core.books.calls cimport Call
from oms._core.books.link_table cimport link_of
from oms._core.books.order_pool cimport (
    ORDER_HAS_TERMS, ORDER_LINKED, ORDER_NAMED, ORDER_PEG, ORDER_STOP, Order,
)
from oms._core.books.triggers cimport Stop, Watch
from oms._core.checks.collateral cimport review_collateral
from oms._core.checks.link_holds cimport correct_holds
from oms._core.checks.stop_terms cimport is_stop, ratio_of
from oms._core.checks.ticks cimport tick_at
from oms._core.events.order_events cimport Top, top_changed, top_of
from oms._core.layout.types cimport *
from oms._core.state.day_usage cimport skip_realised
from oms._core.state.directory cimport Instrument, reference_of
from oms._core.state.ledger cimport Account, Position, within_money
from oms._core.state.state cimport State, bad, balance_of, has_instrument
from oms._core.trading.day_basis cimport follow_units
from oms._core.trading.mass_cancel cimport take_away
from oms._core.trading.open_sums cimport sums_forget
from oms._core.trading.phase_change cimport has_left
from oms._core.trading.reserve cimport peak_of

cdef struct SplitOrder:
    uint32_t slot
    uint32_t leaves  # in new shares; 0: it is canceled
    uint32_t peak  # shown at a time, in new shares; 0: all
    uint32_t least_shown  # The least that an iceberg of its new quantity shows.
    int64_t added_hold
    StopPrices prices  # They are 0 unless split_stops.pxd has converted the order.


cdef inline bint is_left(const State* state, const Split* its, uint32_t slot) noexcept nogil:
    """Whether an order's quantities and prices are valid after the conversion."""
    cdef const Order* order = &state.pool.orders[slot]
    cdef const Stop* stop = &state.triggers.stops[slot]
    cdef bint is_buy = order.side == SIDE_BUY
    cdef int64_t whole = <int64_t>order.cum + order.leaves
    if (
        leaves_after(state, its, slot) == 0
        or whole * its.new_shares // its.old_shares > ORDER_QTY_MAX
        or not is_in_range(valid_in(state, its, order.price, is_buy))
    ):
        return False
    if order.flags & ORDER_STOP:
        return is_in_range(valid_in(state, its, stop.price, not is_buy)) and (
            stop.trail == 0 or (
                is_in_range(valid_in(state, its, stop.first, not is_buy))
                and (ratio_of(stop.trail) != 0 or is_in_range(price_up_in(its, stop.trail)))
            )
        )
    return True


# ---- the command


cdef inline uint8_t apply_split_shares(State* state, const SplitRecord* record) noexcept nogil:
    cdef SplitOrder* found
    cdef Listed* listed
    cdef Split its
    cdef uint32_t count, i
    cdef uint8_t reason
    if not has_instrument(state, record.instrument_id):
        return REJECT_UNKNOWN_ID
    if state.instruments[record.instrument_id].is_delisted:
        return REJECT_DELISTED
    if record.new_shares == 0 or record.new_shares > SPLIT_SHARES_MAX:
        return bad(state, &record.new_shares)
    if (
        record.old_shares == 0 or record.old_shares > SPLIT_SHARES_MAX
        or record.old_shares == record.new_shares
    ):
        return bad(state, &record.old_shares)
    if not is_shut(state, record.instrument_id) or has_left(state, record.instrument_id):
        return REJECT_NOT_IN_PHASE
    its.instrument = &state.instruments[record.instrument_id]
    its.instrument_id = record.instrument_id
    its.new_shares = record.new_shares
    its.old_shares = record.old_shares
    combine_splits(&its)
    found = <SplitOrder*>take_scratch(MATCHES_MAX + 1, sizeof(SplitOrder))
    listed = list_orders(state, its.instrument_id, &count)
    for i in range(count):
        found[i].slot = listed[i].slot
    release_scratch(listed)
    reason = REJECT_CAPACITY if count > MATCHES_MAX else why_not(state, &its, record)
    if reason == REJECT_NONE:
        split_all(state, &its, found, count)
    release_scratch(found)
    return reason


cdef inline void combine_splits(Split* its) noexcept nogil:
    """Combine the ratios of all splits, reduced to lowest terms."""
    cdef const Instrument* instrument = its.instrument
    cdef uint64_t divisor, rest, other
    its.all_new = its.new_shares * (instrument.new_shares if instrument.is_split else 1)
    its.all_old = its.old_shares * (instrument.old_shares if instrument.is_split else 1)
    divisor = its.all_new
    rest = its.all_old
    while rest:
        other = divisor % rest
        divisor = rest
        rest = other
    its.all_new //= divisor
    its.all_old //= divisor


cdef inline uint8_t why_not(
    State* state, const Split* its, const SplitRecord* record
) noexcept nogil:
    """Why the split is refused, or NONE: bounds are exceeded, or fractions have no price."""
    cdef const Instrument* instrument = its.instrument
    cdef const Position* position
    cdef int64_t price = max(instrument.last_price, instrument.reference_price)
    cdef int64_t held
    cdef bint has_fraction = False
    cdef uint32_t i
    for i in range(1, state.numbers.account_count + 1):
        position = position_of(state, i, its.instrument_id)
        if position != NULL:
            held = position.qty if position.qty >= 0 else -position.qty
            if held > MONEY_MAX // its.new_shares:
                return bad(state, &record.new_shares)
            has_fraction = has_fraction or held * its.new_shares % its.old_shares != 0
    if its.all_new > ALL_SPLITS_MAX:
        return bad(state, &record.new_shares)
    price = max(price, state.calls.calls[its.instrument_id].band_reference)
    if price_up_in(its, price) > PRICE_MAX or its.all_old > ALL_SPLITS_MAX:
        return bad(state, &record.old_shares)
    if has_fraction and reference_of(instrument) == 0:
        return REJECT_NO_REFERENCE_PRICE
    return REJECT_NONE


cdef inline void split_all(
    State* state, Split* its, SplitOrder* found, uint32_t count
) noexcept nogil:
    """Take orders from their places, convert positions and prices, put the orders back."""
    cdef bint is_strict = state.numbers.rule_version >= RULES_STRICT_SPLIT
    cdef const Order* order
    cdef SplitOrder* one
    cdef EventRecord* event
    cdef Top before
    cdef uint32_t i
    cancel_unfit(state, its, found, count)
    top_of(&before, state, its.instrument)
    for i in range(count):
        one = &found[i]
        if state.pool.orders[one.slot].leaves:
            one.leaves = leaves_after(state, its, one.slot)
            one.least_shown = (one.leaves + DISPLAY_PART - 1) // DISPLAY_PART if is_strict else 1
            one.peak = shown_in(its, peak_of(state, one.slot), one.least_shown)
            take_out(state, one.slot)
    change_positions(state, its)
    change_prices(state, its)
    for i in range(count):
        if found[i].leaves:
            change_order(state, its, &found[i])
            put_back(state, found[i].slot, found[i].peak)
            event = restate(state, found[i].slot, RESTATED_SPLIT)
            event.cl_ord_id[1] = state.pool.orders[found[i].slot].cum
    for i in range(count):
        order = &state.pool.orders[found[i].slot]
        if found[i].leaves and order.flags & ORDER_LINKED:
            correct_holds(state, link_of(&state.links, &state.pool, order))
            if state.numbers.rule_version >= RULES_GUARANTEES:
                convert_link_basis(state, its, found[i].slot)
    if its.instrument.is_crossable:
        sums_forget(state, its.instrument_id)
    top_changed(state, its.instrument, its.instrument_id, &before)


cdef inline void cancel_unfit(
    State* state, const Split* its, SplitOrder* found, uint32_t count
) noexcept nogil:
    """Cancel the orders that cannot be converted, and compute the new prices of stop orders."""
    cdef bint is_strict = state.numbers.rule_version >= RULES_STRICT_SPLIT
    cdef uint32_t linked, slot, i
    while True:
        linked = count_linked(state, found, count)
        for i in range(count):
            slot = found[i].slot
            if state.pool.orders[slot].leaves and (
                not is_left(state, its, slot) or is_strict and has_traded(state, slot)
            ):
                take_away(state, slot, CANCELED_SPLIT if is_strict else CANCELED_SUPERVISORY, 0)
        if is_strict:
            price_stops(state, its, found, count)
        if count_linked(state, found, count) == linked:  # Otherwise a link may have reduced legs.
            return


cdef inline uint32_t count_linked(
    const State* state, const SplitOrder* found, uint32_t count
) noexcept nogil:
    cdef const Order* order
    cdef uint32_t linked = 0
    cdef uint32_t i
    for i in range(count):
        order = &state.pool.orders[found[i].slot]
        linked += order.leaves != 0 and order.flags & ORDER_LINKED != 0
    return linked


cdef inline bint has_traded(const State* state, uint32_t slot) noexcept nogil:
    """Whether an order has had a fill, even one that was busted."""
    cdef const Order* order = &state.pool.orders[slot]
    return order.cum != 0 or (
        order.flags & ORDER_NAMED != 0 and state.order_names.in_force[slot].last_match != 0
    )


cdef inline void price_stops(
    State* state, const Split* its, SplitOrder* found, uint32_t count
) noexcept nogil:
    """Compute the new prices of stop orders, and cancel those that have none or lack the cash."""
    cdef const Order* order
    cdef Account* balance
    cdef StopPrices prices
    cdef int64_t added
    cdef bint is_valid
    cdef uint32_t slot, i
    for i in range(count):
        slot = found[i].slot
        order = &state.pool.orders[slot]
        found[i].added_hold = 0
        if not (
            order.leaves and order.flags & ORDER_STOP
            and is_stop(state.triggers.stops[slot].ord_type)
        ):
            continue
        balance = balance_of(state, order)
        prices = stop_prices_in(state, its, slot)
        make_affordable(state, its, slot, &prices, balance.cash - balance.hold)
        is_valid = is_in_range(prices.stop) and is_in_range(prices.limit)
        added = added_hold(state, its, slot, prices.limit) if is_valid else 0
        if not is_valid or (added and added > balance.cash - balance.hold):
            take_away(state, slot, CANCELED_SPLIT, 0)
            continue
        found[i].prices = prices
        found[i].added_hold = added
        balance.hold += added  # The account's next order cannot count on the same cash.
    for i in range(count):
        if found[i].added_hold:
            balance_of(state, &state.pool.orders[found[i].slot]).hold -= found[i].added_hold


cdef inline void change_positions(State* state, const Split* its) noexcept nogil:
    """Convert positions; fractions of shares are bought or sold by the issuer at the last price."""
    cdef Instrument* instrument = its.instrument
    cdef Position* position
    cdef int64_t parts, rest, paid, removed, sign
    cdef uint32_t i
    instrument.shares_issued = 0
    for i in range(1, state.numbers.account_count + 1):
        position = position_of(state, i, its.instrument_id)
        if position != NULL and position.has_collateral:
            change_sale_price(state, its, position)
        if position == NULL or position.qty == 0:
            continue
        sign = 1 if position.qty > 0 else -1
        parts = sign * position.qty * its.new_shares
        rest = parts % its.old_shares
        paid = sign * (rest * reference_of(instrument) // its.new_shares)
        removed = share_of(position.cost, rest, parts)
        position.cost -= removed
        position.realised = within_money(position.realised + paid - removed)
        skip_realised(&state.day_usage, &state.positions, position)
        position.qty = sign * (parts // its.old_shares)
        follow_units(state, position, rest, parts)
        review_collateral(state, position)
        instrument.shares_issued += position.qty
        instrument.balances[i].cash += paid
        state.currencies[instrument.currency_id].issued += paid
        if paid < 0:
            state.accounts[i].may_owe = 1


cdef inline void change_sale_price(
    State* state, const Split* its, Position* position
) noexcept nogil:
    cdef size_t slot = position - state.positions.positions
    cdef int64_t price = price_up_in(its, state.positions.collateral[slot].sale_price)
    state.positions.collateral[slot].sale_price = min(price, <int64_t><uint32_t>-1)
    review_collateral(state, position)


cdef inline int64_t kept_price(const Split* its, int64_t price) noexcept nogil:
    """Convert a stored price, to at least 1; 0: there is none."""
    return max(price_in(its, price), <int64_t>(price > 0))


cdef inline uint32_t kept_collar(
    const Split* its, uint32_t collar, int64_t old_tick, int64_t new_tick
) noexcept nogil:
    """Convert a collar in ticks, which is a distance; basis points stay."""
    cdef wide distance = <wide>(collar - COLLAR_IN_TICKS) * old_tick * its.old_shares
    cdef wide unit = new_tick * its.new_shares
    if collar < COLLAR_IN_TICKS:
        return collar
    return COLLAR_IN_TICKS + <uint32_t>min((distance + unit - 1) // unit, <wide>COLLAR_TICKS_MAX)


cdef inline void change_prices(State* state, const Split* its) noexcept nogil:
    """Convert the instrument's prices; earlier trades can no longer be busted."""
    cdef Instrument* instrument = its.instrument
    cdef Call* call = &state.calls.calls[its.instrument_id]
    cdef Watch* watch = &state.triggers.watches[its.instrument_id]
    cdef int64_t old_tick = tick_at(state, instrument, reference_of(instrument))
    cdef int64_t new_tick = old_tick
    instrument.last_price = kept_price(its, instrument.last_price)
    instrument.reference_price = kept_price(its, instrument.reference_price)
    call.band_reference = kept_price(its, call.band_reference)
    watch.seen = <uint32_t>instrument.last_price
    watch.low = <uint32_t>kept_price(its, watch.low)
    watch.high = <uint32_t>kept_price(its, watch.high)
    watch.base = <uint32_t>kept_price(its, watch.base)
    if state.numbers.rule_version >= RULES_STRICT_SPLIT:
        new_tick = tick_at(state, instrument, reference_of(instrument))
    instrument.price_collar = kept_collar(its, instrument.price_collar, old_tick, new_tick)
    instrument.market_collar = kept_collar(its, instrument.market_collar, old_tick, new_tick)
    instrument.scaled_match_id = state.numbers.match_id
    instrument.is_split = its.all_new != its.all_old
    instrument.new_shares = <uint32_t>its.all_new if instrument.is_split else 0
    instrument.old_shares = <uint32_t>its.all_old if instrument.is_split else 0


cdef inline void change_order(
    State* state, const Split* its, const SplitOrder* found
) noexcept nogil:
    """Convert an order's quantities, prices and terms."""
    cdef uint32_t slot = found.slot
    cdef Order* order = &state.pool.orders[slot]
    cdef Stop* stop = &state.triggers.stops[slot]
    cdef OrderTerms* terms = &state.pool.terms[slot]
    cdef bint is_buy = order.side == SIDE_BUY
    order.leaves = found.leaves
    order.cum = <uint32_t>(order.cum * its.new_shares // its.old_shares)
    order.price = <uint32_t>valid_in(state, its, order.price, is_buy)
    state.pool.valuations[slot] = <uint32_t>min(
        price_up_in(its, state.pool.valuations[slot]), <int64_t>PRICE_MAX
    )
    if order.flags & ORDER_PEG:
        state.pegs.pegs[slot].offset = <int32_t>price_in(its, state.pegs.pegs[slot].offset)
    if order.flags & ORDER_STOP:
        stop.price = <uint32_t>valid_in(state, its, stop.price, not is_buy)
        if stop.trail:
            stop.trail = trail_in(its, stop.trail)
            stop.first = <uint32_t>valid_in(state, its, stop.first, not is_buy)
    if found.prices.stop:
        order.price = <uint32_t>found.prices.limit
        stop.price = <uint32_t>found.prices.stop
        stop.first = stop.price if stop.trail else 0
    if order.flags & ORDER_HAS_TERMS:
        if found.prices.stop:
            terms.stop_price = found.prices.stop
        elif terms.stop_price:
            terms.stop_price = valid_in(state, its, terms.stop_price, not is_buy)
        terms.min_qty = shares_in(its, terms.min_qty)
        terms.display_qty = shown_in(its, terms.display_qty, found.least_shown)
        terms.trail = trail_in(its, terms.trail)
        terms.peg_offset = <int32_t>price_in(its, terms.peg_offset)


cdef inline uint32_t trail_in(const Split* its, uint32_t trail) noexcept nogil:
    """A trail in the new shares. A ratio does not change."""
    if ratio_of(trail):
        return trail
    return <uint32_t>min(price_up_in(its, trail), <int64_t>PRICE_MAX)
