"""Computes the cash and shares that linked legs reserve: those of the larger leg, not of both.

Each leg has holds like any other order, and the link adds a correction to them, so that no other
code depends on whether an order is linked. oms/reference/checks/link_holds.py has the rule.
"""

from oms._core.books.link_table cimport Holds, Link, entry_slot, leg_slots
from oms._core.books.order_book cimport BOOK_ASKS, BOOK_BIDS
from oms._core.books.order_pool cimport ORDER_HAS_FEES, Order, counted_price
from oms._core.checks.fees cimport fee_at_most
from oms._core.layout.types cimport *
from oms._core.state.ledger cimport Account, Position, position_find, update_collateral
from oms._core.state.state cimport State
from oms._core.state.state_parts cimport FeeSchedule

# The fields of an order that determine how much cash and how many shares it reserves. The order is
# open, or is still being checked.
cdef struct Claim:
    int64_t price
    int64_t leaves
    int32_t fee_rate  # The higher of the order's maker and taker fee rates.
    uint8_t side


cdef inline Claim new_claim(
    const State* state, uint32_t account_id, uint8_t side, int64_t price, int64_t leaves
) noexcept nogil:
    """Return the `Claim` of a new or replaced order, with its account's present fee rates."""
    cdef const FeeSchedule* schedule = &state.fees[state.accounts[account_id].fee_schedule]
    return Claim(price, leaves, max(schedule.maker_rate, schedule.taker_rate), side)


cdef inline Claim claim_at(const State* state, uint32_t slot) noexcept nogil:
    cdef const Order* order = &state.pool.orders[slot]
    cdef int32_t fee_rate = 0
    if order.flags & ORDER_HAS_FEES:
        fee_rate = max(state.pool.fees[slot].maker_rate, state.pool.fees[slot].taker_rate)
    return Claim(counted_price(&state.pool, order), order.leaves, fee_rate, order.side)


cdef inline uint32_t leg_claims(
    const State* state, const Link* link, Claim* claims
) noexcept nogil:
    """Write the `Claim` of each open leg of a link to `claims`, and return their number.

    `claims` must have space for LINK_ORDERS_MAX entries.
    """
    cdef uint32_t slots[LINK_ORDERS_MAX]
    cdef uint32_t count = leg_slots(&state.links, &state.pool, link, slots)
    cdef uint32_t i
    for i in range(count):
        claims[i] = claim_at(state, slots[i])
    return count


cdef inline int64_t largest_buy(const Claim* claims, uint32_t count) noexcept nogil:
    cdef int64_t largest = 0
    cdef uint32_t i
    for i in range(count):
        if claims[i].side == SIDE_BUY:
            largest = max(largest, claims[i].leaves)
    return largest


cdef inline int64_t cash_for(const Claim* claims, uint32_t count, int64_t value) noexcept nogil:
    """Return the cash to reserve for buy legs with the total `value`, with the highest fee."""
    cdef int64_t fee = 0
    cdef uint32_t buys = 0
    cdef uint32_t i
    for i in range(count):
        if claims[i].side == SIDE_BUY:
            buys += 1
            fee = max(fee, fee_at_most(claims[i].fee_rate, claims[i].fee_rate, value, 0))
    # If there are two buy orders, each rounds its fee up, which can cost one more unit of money.
    return value + fee + (buys > 1 and fee > 0)


cdef inline Holds needs(const Claim* claims, uint32_t count, int64_t to_come) noexcept nogil:
    """Return the cash, exposure and shares that these linked legs reserve together.

    `to_come` is the open quantity of the entry order whose position the legs close, or 0.
    """
    cdef int64_t bought = largest_buy(claims, count)
    cdef int64_t sold = 0
    cdef int64_t delivered = 0
    cdef int64_t buy_price = 0
    cdef int64_t price = 0
    cdef uint32_t i
    for i in range(count):
        price = max(price, claims[i].price)
        if claims[i].side == SIDE_BUY:
            buy_price = max(buy_price, claims[i].price)
        else:
            sold = max(sold, claims[i].leaves)
        if claims[i].side == SIDE_SELL:
            delivered = max(delivered, claims[i].leaves)
    return Holds(
        cash_for(claims, count, buy_price * bought), price * max(bought, sold),
        max(bought - to_come, 0), max(sold - to_come, 0), max(delivered - to_come, 0),
    )


cdef inline Holds needs_of(const State* state, const Link* link) noexcept nogil:
    cdef Claim claims[LINK_ORDERS_MAX]
    cdef uint32_t count = leg_claims(state, link, claims)
    cdef uint32_t entry = entry_slot(&state.links, &state.pool, link) if link.closes else 0
    return needs(claims, count, state.pool.orders[entry].leaves if entry else 0)


cdef inline Holds correction_of(const State* state, const Link* link) noexcept nogil:
    """Return what a link's legs must reserve together, minus the sum of their own holds."""
    cdef uint32_t slots[LINK_ORDERS_MAX]
    cdef Holds correction = needs_of(state, link)
    cdef const Order* leg
    cdef uint32_t i
    for i in range(leg_slots(&state.links, &state.pool, link, slots)):
        leg = &state.pool.orders[slots[i]]
        correction.exposure -= counted_price(&state.pool, leg) * leg.leaves
        if leg.side == SIDE_BUY:
            correction.cash -= <int64_t>leg.price * leg.leaves
            if leg.flags & ORDER_HAS_FEES:
                correction.cash -= state.pool.fees[slots[i]].held
            correction.open_buy_qty -= leg.leaves
        else:
            correction.open_sell_qty -= leg.leaves
        if leg.side == SIDE_SELL:
            correction.held_qty -= leg.leaves
    return correction


cdef inline void add_quantities(
    Position* position, const Holds* holds, int64_t sign
) noexcept nogil:
    position.open_qty[BOOK_BIDS] += sign * holds.open_buy_qty
    position.open_qty[BOOK_ASKS] += sign * holds.open_sell_qty
    position.short_qty += sign * (holds.open_sell_qty - holds.held_qty)


cdef inline void correct_holds(State* state, Link* link) noexcept nogil:
    """Update a link's correction, so that the account reserves what the legs need together.

    The correction is added to the holds that each leg has like any other order.
    """
    cdef Holds correction = correction_of(state, link)
    cdef Account* balance = &state.instruments[link.instrument_id].balances[link.account_id]
    cdef Position* position = &state.positions.positions[
        position_find(&state.positions, link.account_id, link.instrument_id)
    ]
    balance.hold += correction.cash - link.correction.cash
    balance.exposure += <wide>correction.exposure - link.correction.exposure
    add_quantities(position, &link.correction, -1)
    add_quantities(position, &correction, 1)
    update_collateral(&state.positions, position, correction.cash - link.correction.cash)
    link.correction = correction
