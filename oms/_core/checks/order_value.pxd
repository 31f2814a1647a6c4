"""The price at which an order is valued for the limits on order value and exposure.

oms/reference/order_value.py has the rule. Nothing changes here.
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
    """What an order keeps of the price at which it is valued. It needs no branch."""
    cdef uint32_t is_kept = (valued > limit) & (state.numbers.rule_version >= RULES_SALE_VALUES)
    return <uint32_t>valued * is_kept


cdef inline uint32_t resting_valuation(
    const State* state, const Instrument* instrument, uint8_t side, int64_t limit
) noexcept nogil:
    """The valuation of a limit order that reaches no opposite order."""
    return valuation_of(state, reference_of(instrument) * (side != SIDE_BUY), limit)


cdef inline int64_t price_against_bid(
    const State* state, uint32_t instrument_id, int64_t limit, bint is_post_only
) noexcept nogil:
    """The best bid if a sale reaches it, or the next price for a post-only order."""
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
    """The highest of the limit, the last price and the price that the sale gets from the book."""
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
    const State* state, const Account* account, uint32_t instrument_id, bint is_buy,
    uint8_t ord_type, const OrderRecord* record, Terms* terms,
) noexcept nogil:
    """Check the value of an order whose other terms are valid, and add it to its terms."""
    cdef int64_t price = valued_at(state, instrument_id, is_buy, ord_type, record, terms)
    terms.valued = price
    terms.valuation = valuation_of(state, price, terms.worst)
    if price * record.order_qty > account.max_order_value:
        return REJECT_VALUE_ABOVE_MAX
    return REJECT_NONE


cdef inline bint is_resting_value_safe(
    const Account* account, const Instrument* instrument, const OrderRecord* record
) noexcept nogil:
    """Whether a limit order that does not trade is within the maximum value, on either side."""
    return max(record.price, reference_of(instrument)) * record.order_qty <= account.max_order_value


cdef inline bint is_entry_value_safe(
    const Account* account, const Instrument* instrument, const OrderRecord* record
) noexcept nogil:
    """The same test in a form that needs fewer instructions for a new order, but not a replace."""
    # The union of the prices' bits is at least the highest of them.
    cdef int64_t bound = record.price | instrument.last_price | instrument.reference_price
    if LIKELY(bound * record.order_qty <= account.max_order_value):
        return True
    rare()
    return is_resting_value_safe(account, instrument, record)
