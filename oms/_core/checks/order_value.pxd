"""Computes the price at which an order is valued for the limits on order value and exposure.

oms/reference/checks/order_value.py has the rule. This file changes no state of the venue.
"""

from oms._core.books.order_book cimport BOOK_BIDS
from oms._core.checks.hidden cimport first_level
from oms._core.checks.stop_terms cimport is_stop
from oms._core.checks.terms cimport Terms
from oms._core.checks.ticks cimport price_up
from oms._core.layout.types cimport *
from oms._core.state.directory cimport Instrument, reference_of
from oms._core.state.ledger cimport Account
from oms._core.state.state cimport State


cdef inline bint is_unpriced(const State* state, const Instrument* instrument) noexcept nogil:
    """Whether only the book can value a sale, because there is no last or reference price."""
    return reference_of(instrument) == 0 and state.numbers.rule_version >= RULES_SALE_VALUES


cdef inline uint32_t valuation_of(const State* state, int64_t valued, int64_t limit) noexcept nogil:
    """Return the price `valued` if the order must store it as its valuation, and otherwise 0.

    From rule version 13 on, it is stored if it is above the order's limit. The code avoids a
    branch.
    """
    cdef uint32_t is_kept = (valued > limit) & (state.numbers.rule_version >= RULES_SALE_VALUES)
    return <uint32_t>valued * is_kept


cdef inline int64_t resting_price(
    const Instrument* instrument, uint8_t side, int64_t limit
) noexcept nogil:
    """Return the price at which a limit order is valued if it reaches no opposite order.

    The result is that of `valued_at`. Before rule version 10 it can be higher, which at most sends
    the order to the general path.
    """
    return max(limit, reference_of(instrument) * (side != SIDE_BUY))


cdef inline int64_t price_against_bid(
    const State* state, uint32_t instrument_id, int64_t limit, bint is_post_only
) noexcept nogil:
    """Return the price that a sale with this `limit` would get from the book.

    This is the best bid if the sale reaches it, the next valid price above that bid for a post-only
    order, and otherwise the limit. Outside continuous trading, the bid counts only if the
    instrument has no last or reference price.
    """
    cdef const Instrument* instrument = &state.instruments[instrument_id]
    cdef int64_t bid = state.levels.levels[instrument.book.ladders[BOOK_BIDS].best].price
    if UNLIKELY(instrument.gate & GATE_HIDDEN):
        bid = state.levels.levels[first_level(state, instrument_id, BOOK_BIDS, limit)].price
    if bid < limit:
        return limit
    if instrument.phase != PHASE_CONTINUOUS:
        return bid if is_unpriced(state, instrument) else limit
    return price_up(state, instrument, bid) if UNLIKELY(is_post_only) else bid


cdef inline int64_t sale_price(
    const State* state, uint32_t instrument_id, int64_t limit, bint is_post_only
) noexcept nogil:
    """Return the price at which a sale is valued for the limits on order value and exposure.

    This is the highest of its limit, the last price and the price that it would get from the book.
    """
    cdef int64_t price = price_against_bid(state, instrument_id, limit, is_post_only)
    return max(price, reference_of(&state.instruments[instrument_id]))


cdef inline int64_t valued_at(
    const State* state, uint32_t instrument_id, bint is_buy, uint8_t ord_type,
    const OrderRecord* record, const Terms* terms,
) noexcept nogil:
    if is_buy or state.numbers.rule_version < RULES_GUARANTEES:
        return terms.worst
    if UNLIKELY(is_stop(ord_type)):
        return max(terms.worst, terms.stop_price)
    return sale_price(state, instrument_id, terms.worst, record.post_only != 0)


cdef inline uint8_t check_order_value(
    const State* state, const Account* account, uint32_t instrument_id, uint8_t side,
    uint8_t ord_type, const OrderRecord* record, Terms* terms,
) noexcept nogil:
    """Value the order on the general path, and return the result of `check_order_limits`.

    The order's other attributes must be valid. The price at which it is valued is stored in
    `terms`.
    """
    cdef int64_t price = valued_at(state, instrument_id, side == SIDE_BUY, ord_type, record, terms)
    terms.valued = price
    terms.valuation = valuation_of(state, price, terms.worst)
    return check_order_limits(
        state, account, &state.instruments[instrument_id], record, side, ord_type, price
    )


cdef inline uint8_t check_order_limits(
    const State* state, const Account* account, const Instrument* instrument,
    const OrderRecord* record, uint8_t side, uint8_t ord_type, int64_t price,
) noexcept nogil:
    """Check the limits on a single new order or replace, on the fast path and the general path.

    `price` is the price at which the order is valued, and `record.price` is its limit price, if
    its type has one. The record of a replace has no valid account, instrument, side or order type,
    so use the arguments. For a replace that only lowers its order, `is_replace_accepted` has lifted
    the account's limits on size, value and position.

    `_check_order_limits` in oms/reference/checks/risk.py is the counterpart.
    """
    if price * record.order_qty > account.max_order_value:
        return REJECT_VALUE_ABOVE_MAX
    # A further limit belongs above this line (docs/extending.md).
    return REJECT_NONE
