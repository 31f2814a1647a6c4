"""Recognizes the requests and orders that lower an account's risk.

oms/reference/checks/less_risk.py has the rule.
"""

from oms._core.books.link_table cimport is_leg
from oms._core.books.order_pool cimport ORDER_STOP, Order, slot_of_any
from oms._core.books.triggers cimport Stop
from oms._core.checks.close_only cimport accepted_stop, closable_by
from oms._core.checks.replace_type cimport stays_market
from oms._core.layout.types cimport *
from oms._core.state.ledger cimport Account
from oms._core.state.sessions cimport Session
from oms._core.state.state cimport State, grant_of

# These limits do not apply to a replace that only lowers the quantity.
cdef struct SizeLimits:
    int64_t max_order_qty
    int64_t max_order_value
    int64_t long_limit
    int64_t short_limit
    int64_t max_exposure


cdef inline bint only_lowers(
    const State* state, uint32_t slot, const OrderRecord* record
) noexcept nogil:
    cdef const Order* order = &state.pool.orders[slot]
    cdef const Stop* stop = &state.triggers.stops[slot]
    cdef bint has_limit
    if record.order_qty >= order.cum + order.leaves or state.numbers.rule_version < RULES_LESS_RISK:
        return False
    if record.time_in_force != order.time_in_force and (
        max(record.time_in_force, order.time_in_force) >= TIF_AT_THE_OPEN
    ):
        return False
    if not order.flags & ORDER_STOP:
        return record.price == order.price or stays_market(state, order, record)
    has_limit = stop.ord_type == TYPE_STOP_LIMIT or stop.ord_type == TYPE_TRAILING_STOP_LIMIT
    return (
        (record.stop_price == 0 or record.stop_price == stop.price)
        and (record.trail == 0 or record.trail == stop.trail)
        and (record.price == order.price or not has_limit)
    )


cdef inline void swap_limits(State* state, uint32_t account_id, SizeLimits* other) noexcept nogil:
    """Swap an account's size limits with `other` for one check. A second call restores them."""
    cdef Account* account = &state.accounts[account_id]
    cdef int64_t* max_exposure = &state.account_limits[account_id].max_exposure
    account.max_order_qty, other.max_order_qty = other.max_order_qty, account.max_order_qty
    account.max_order_value, other.max_order_value = other.max_order_value, account.max_order_value
    account.long_limit, other.long_limit = other.long_limit, account.long_limit
    account.short_limit, other.short_limit = other.short_limit, account.short_limit
    max_exposure[0], other.max_exposure = other.max_exposure, max_exposure[0]


cdef inline bint is_stop_loss(const State* state, const Order* order) noexcept nogil:
    return (
        accepted_stop(state, order) != 0
        and state.pool.terms[slot_of_any(&state.pool, order)].trigger != TRIGGER_IF_TOUCHED
        and closable_by(state, order) > 0
    )


cdef inline bint is_canceled_last(const State* state, const Order* order) noexcept nogil:
    cdef bint protects = is_leg(&state.links, &state.pool, order) and closable_by(state, order) > 0
    return state.numbers.rule_version >= RULES_LESS_RISK and (
        protects or is_stop_loss(state, order)
    )


cdef inline bint passes_kill(const State* state, const Order* order) noexcept nogil:
    cdef const Session* session = &state.sessions[order.session_id]
    if not (session.is_killed or state.accounts[order.account_id].is_killed):
        return False
    return state.numbers.rule_version >= RULES_LESS_RISK and is_stop_loss(state, order) and not (
        state.numbers.is_killed or state.instruments[order.instrument_id].is_killed
        or state.users[session.user_id].is_disabled
        or grant_of(state, session.user_id, order.account_id)[0] & GATE_DISABLED
    )
