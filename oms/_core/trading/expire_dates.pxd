"""Ends an order with the trading day of its ExpireDate, even if its expiry time is still ahead.

The handlers of requests with client order IDs and of the change of day call this file. The date is
stored in the field `number` of the entry for an open order's first client order ID.
oms/reference/trading/expire_dates.py has the rule.
"""

from oms._core.books.order_pool cimport ORDER_NAMED, Order
from oms._core.events.known_names cimport fingerprint_of
from oms._core.events.name_events cimport root_of
from oms._core.layout.types cimport *
from oms._core.state.sessions cimport Session
from oms._core.state.state cimport State
from oms._core.trading.mass_cancel cimport take_away


cdef inline uint32_t stated_date(
    const State* state, const Session* session, const OrderRecord* record
) noexcept nogil:
    """Return the ExpireDate of a request with a client order ID as yyyymmdd, or 0."""
    if (
        record.time_in_force == TIF_GTD and session.protocol == PROTOCOL_FIX
        and state.numbers.rule_version >= RULES_EXPIRE_DATE
    ):
        return record.user_ref_num
    return 0


cdef inline uint64_t fingerprint_without_date(
    const OrderRecord* record, const OrderNameRecord* meant, uint32_t date
) noexcept nogil:
    """Return the hash by which a resend of this request is recognized, ignoring the ExpireDate.

    The original request may have arrived under a rule version that did not carry the date.
    """
    cdef OrderRecord undated
    if UNLIKELY(date != 0):
        undated = record[0]
        undated.user_ref_num = 0
        record = &undated
    return fingerprint_of(record, meant)


cdef inline void refuse_if_past(
    const State* state, OrderRecord* record, uint32_t date
) noexcept nogil:
    if 0 < date < state.numbers.trading_date and record.refuse_reason == 0:
        record.refuse_reason = REJECT_BAD_EXPIRE_TIME


cdef inline bint ends_by(
    const State* state, const Order* order, uint32_t trading_date
) noexcept nogil:
    """Return whether an open GTD order has an ExpireDate on or before `trading_date`."""
    if order.time_in_force != TIF_GTD or not order.flags & ORDER_NAMED:
        return False
    return 0 < root_of(state, order).number <= trading_date


cdef inline bint expire_before(State* state, uint32_t trading_date) noexcept nogil:
    """Cancel the GTD orders whose ExpireDate is before `trading_date`.

    Such orders remain if no trading day had their date. One call cancels at most MATCHES_MAX
    orders, and returns False if more are left.
    """
    cdef uint32_t count = 0
    cdef uint32_t slot
    if state.timers.count == 0:
        return True
    for slot in range(1, state.pool.highest + 1):
        if state.timers.places[slot] and ends_by(state, &state.pool.orders[slot], trading_date - 1):
            if count == MATCHES_MAX:
                return False
            take_away(state, slot, CANCELED_TIMEOUT, 0)
            count += 1
    return True
