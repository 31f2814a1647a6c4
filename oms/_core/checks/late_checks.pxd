"""Decides the price and quantity of an order that enters the book later than its command.

The order still holds its cash or shares. The functions in this file change no state.
oms/reference/checks/late_checks.py has the rule.
"""

from oms._core.books.link_table cimport is_leg, link_of
from oms._core.books.order_pool cimport (
    FeeTerms, ORDER_DORMANT, ORDER_HAS_FEES, ORDER_HAS_TERMS, ORDER_MARKET, ORDER_PEG, ORDER_STOP,
    Order, fees_of, slot_of_any,
)
from oms._core.books.triggers cimport Stop
from oms._core.checks.bands cimport market_reach
from oms._core.checks.close_only cimport accepted_stop, closable_by, close_only_cause
from oms._core.checks.collateral cimport lacks_power, only_closes
from oms._core.checks.fees cimport fee_at_most
from oms._core.checks.less_risk cimport passes_kill
from oms._core.checks.limit_checks cimport exposure_of, is_exposure_waived
from oms._core.checks.order_value cimport price_against_bid, sale_price
from oms._core.checks.stop_terms cimport has_limit, is_stop
from oms._core.checks.terms cimport collar_distance, collar_price
from oms._core.checks.ticks cimport price_ceil, price_floor
from oms._core.checks.trailing cimport moved_along
from oms._core.layout.types cimport *
from oms._core.state.directory cimport Instrument, reference_of
from oms._core.state.ledger cimport Account
from oms._core.state.state cimport State, balance_of

# `qty` is how much of a waiting order may enter the book. `reason` is the reject reason for the
# rest.
cdef struct Allowance:
    uint32_t qty
    uint8_t reason


cdef inline uint32_t entering_price(const State* state, uint32_t slot) noexcept nogil:
    """Return the limit price with which a waiting order, such as a stop order, enters the book."""
    cdef const Order* order = &state.pool.orders[slot]
    cdef const Stop* stop = &state.triggers.stops[slot]
    cdef const Instrument* instrument = &state.instruments[order.instrument_id]
    cdef uint32_t collar = instrument.price_collar
    if order.flags & ORDER_STOP:
        if stop.trail:
            return trailing_price(state, order, stop)
        if stop.trigger != TRIGGER_IF_TOUCHED:
            return order.price
        if not has_limit(stop.ord_type):
            collar = instrument.market_collar
    elif order.flags & ORDER_MARKET:
        return auction_price(state, order)
    if state.numbers.rule_version < RULES_GUARANTEES:
        return order.price
    return within_collar(state, order, collar, reference_of(instrument))


cdef inline uint32_t trailing_price(
    const State* state, const Order* order, const Stop* stop
) noexcept nogil:
    cdef const Instrument* instrument = &state.instruments[order.instrument_id]
    cdef uint32_t price = moved_along(state, instrument, order, stop)
    if state.numbers.rule_version < RULES_GUARANTEES or order.side != SIDE_BUY:
        return price
    if not has_limit(stop.ord_type):
        price = <uint32_t>collar_price(state, instrument, True, stop.price)
    return price if 0 < price <= PRICE_MAX and can_pay(state, order, price) else order.price


cdef inline uint32_t auction_price(const State* state, const Order* order) noexcept nogil:
    """Return the protection price with which a waiting market order enters its auction.

    The price is the edge of the current market collar. The order keeps its old price if there is no
    reference price, or if it is a purchase that cannot pay the new price or would break a limit.
    """
    cdef const Instrument* instrument = &state.instruments[order.instrument_id]
    cdef uint32_t price
    if reference_of(instrument) == 0:
        return order.price
    price = <uint32_t>market_reach(state, instrument, order.side == SIDE_BUY)
    if order.side == SIDE_BUY and (
        not can_pay(state, order, price) or broken_limit(state, order, price, order.leaves)
    ):
        return order.price
    return price


cdef inline bint can_pay(const State* state, const Order* order, int64_t price) noexcept nogil:
    cdef const FeeTerms* fees = fees_of(&state.pool, order)
    cdef const Account* balance = balance_of(state, order)
    cdef int64_t added = (price - order.price) * order.leaves
    if order.flags & ORDER_HAS_FEES:
        added += fee_at_most(fees.maker_rate, fees.taker_rate, price * order.leaves, fees.carry)
        added -= fees.held
    if price <= order.price:
        return True
    return added <= balance.cash - balance.hold and has_power(state, order, added)


cdef inline bint has_power(const State* state, const Order* order, int64_t added) noexcept nogil:
    """Return whether the account's buying power covers `added` more cash for a buy order.

    An account without short-sale collateral, a stop-loss and a purchase that only closes a position
    always pass.
    """
    return (
        not state.accounts[order.account_id].has_collateral
        or exempt_qty(state, <uint32_t>slot_of_any(&state.pool, order)) >= order.leaves
        or only_closes(&state.positions.positions[order.position], True, 0)
        or not lacks_power(state, order.account_id, order.instrument_id, added, 0, 0, NULL)
    )


cdef inline uint32_t within_collar(
    const State* state, const Order* order, uint32_t collar, int64_t reference
) noexcept nogil:
    """Return the order's price, capped at the edge of the price collar around `reference`."""
    cdef const Instrument* instrument = &state.instruments[order.instrument_id]
    cdef int64_t edge = order.price
    cdef int64_t distance
    if reference == 0 or collar == 0:
        return order.price
    distance = collar_distance(state, instrument, collar, reference)
    if order.side == SIDE_BUY and edge > reference + distance:
        edge = price_floor(state, instrument, reference + distance)
    elif order.side != SIDE_BUY and edge < reference - distance:
        edge = price_ceil(state, instrument, reference - distance)
    return <uint32_t>edge if 0 < edge <= PRICE_MAX else order.price


cdef inline Allowance allowance_of(const State* state, uint32_t slot, int64_t price) noexcept nogil:
    """Return how much of a waiting order may enter the book at `price`, and why no more may."""
    cdef const Order* order = &state.pool.orders[slot]
    cdef Allowance allowed = Allowance(order.leaves, close_only_cause(state, order.position))
    cdef int64_t exempt = exempt_qty(state, slot)
    cdef uint8_t broken
    if order.flags & ORDER_DORMANT and is_leg(&state.links, &state.pool, order):
        if order.price != within_collar(
            state, order, state.instruments[order.instrument_id].price_collar,
            link_of(&state.links, &state.pool, order).entry_price,
        ):
            return Allowance(0, REJECT_PRICE_COLLAR)
    if allowed.reason == REJECT_NONE and passes_kill(state, order):
        allowed.reason = REJECT_ENTRY_OFF
    if allowed.reason:
        allowed.qty = <uint32_t>min(<int64_t>order.leaves, closable_by(state, order))
    if exempt >= allowed.qty:
        return allowed
    broken = broken_limit(state, order, price, allowed.qty)
    return Allowance(<uint32_t>exempt, broken) if broken else allowed


cdef inline int64_t exempt_qty(const State* state, uint32_t slot) noexcept nogil:
    """Return how much of a waiting order is exempt from the value and exposure limits at entry.

    A stop order is exempt for the quantity that closes a position. The whole open quantity is
    exempt for a leg of a link that closes a position, and for an order that waits for its next
    slice. An if-touched order is never exempt.
    """
    cdef const Order* order = &state.pool.orders[slot]
    cdef const Stop* stop = &state.triggers.stops[slot]
    if not order.flags & ORDER_STOP or stop.trigger == TRIGGER_IF_TOUCHED:
        return 0
    if not is_stop(stop.ord_type) or (
        is_leg(&state.links, &state.pool, order)
        and link_of(&state.links, &state.pool, order).closes
    ):
        return order.leaves
    return closable_by(state, order)


cdef inline uint8_t broken_limit(
    const State* state, const Order* order, int64_t price, int64_t qty
) noexcept nogil:
    """Return the reject reason if `qty` of the order at its new `price` breaks a limit, or NONE.

    The limits are the account's maximum order value and maximum exposure.
    """
    cdef size_t slot = slot_of_any(&state.pool, order)
    cdef const Stop* stop = &state.triggers.stops[slot]
    cdef int64_t most = state.account_limits[order.account_id].max_exposure
    cdef int64_t accepted = order.price
    cdef int64_t valued = price
    cdef int64_t counted = max(order.price, state.pool.valuations[slot])
    cdef bint has_risen
    if state.numbers.rule_version < RULES_GUARANTEES:
        return REJECT_NONE
    if order.side != SIDE_BUY:
        accepted = accepted_stop(state, order) or accepted
        if order.flags & ORDER_HAS_TERMS and state.pool.terms[slot].post_only:
            price = price_against_bid(state, order.instrument_id, price, True)
        valued = sale_price(state, order.instrument_id, price, False)
    if valued > accepted and (
        valued * (order.cum + qty) > state.accounts[order.account_id].max_order_value
    ):
        return REJECT_VALUE_ABOVE_MAX
    if order.side != SIDE_BUY and state.numbers.rule_version >= RULES_SALE_VALUES:
        price = max(valued, counted)
    has_risen = price > counted or (
        order.flags & ORDER_STOP and stop.trail and stop.price > accepted_stop(state, order)
    )
    if most and has_risen and not order.flags & ORDER_PEG and most < exposure_of(
        state, order.account_id, state.instruments[order.instrument_id].currency_id,
        price * qty - counted * order.leaves,
    ) and not is_exposure_waived(state, &state.positions.positions[order.position], order.side, 0):
        return REJECT_EXPOSURE_LIMIT
    return REJECT_NONE
