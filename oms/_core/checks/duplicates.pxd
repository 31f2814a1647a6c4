"""Finds a request that repeats one within the account's duplicate window.

A request is `count` consecutive records. oms/reference/checks/duplicates.py has the rule.
"""

from libc.string cimport memset

from oms._core.books.link_table cimport LINK_SHAPE
from oms._core.checks.stop_terms cimport has_limit, is_peg
from oms._core.layout.types cimport *
from oms._core.state.hash cimport Hash, hash_end, hash_start, take
from oms._core.state.limits cimport Recent, drop_old, is_recent, recent_at
from oms._core.state.state cimport State, ring_of


cdef inline uint8_t check_duplicate(
    State* state, const OrderRecord* request, uint32_t count
) noexcept nogil:
    """Return DUPLICATE_ORDER if the request repeats one within the account's duplicate window.

    Requests that have left the window are dropped first. The result is RATE_LIMIT if the ring of
    recent requests is full, and otherwise NONE.
    """
    cdef Limits* limits = &state.account_limits[request.account_id]
    cdef Recent* ring = ring_of(state, request.account_id)
    cdef uint32_t size = state.capacities.duplicates_max
    cdef Recent recent
    if limits.duplicate_window_ns == 0:
        return REJECT_NONE
    write_recent(state, &recent, request, count)
    drop_old(limits, recent.at_ns, ring, size)
    if is_recent(limits, ring, size, &recent):
        return REJECT_DUPLICATE_ORDER
    return REJECT_RATE_LIMIT if limits.count >= size else REJECT_NONE


cdef inline void remember_request(
    State* state, const OrderRecord* request, uint32_t count
) noexcept nogil:
    """Add a request to the account's ring of recent requests, for detecting duplicates.

    The request must have passed `check_duplicate`, which ensures that the ring is not full.
    """
    cdef Limits* limits = &state.account_limits[request.account_id]
    cdef Recent* ring = ring_of(state, request.account_id)
    cdef uint32_t size = state.capacities.duplicates_max
    if limits.duplicate_window_ns:
        write_recent(state, recent_at(limits, ring, size, limits.count), request, count)
        limits.count += 1


cdef inline void write_recent(
    const State* state, Recent* recent, const OrderRecord* request, uint32_t count
) noexcept nogil:
    cdef uint64_t fingerprint
    rare()
    memset(recent, 0, sizeof(Recent))
    recent.at_ns = state.numbers.last_timestamp
    recent.instrument_id = request.instrument_id
    recent.price = <uint32_t>limit_of(request)
    recent.qty = request.order_qty
    recent.side = request.side
    recent.ord_type = request.ord_type
    recent.stop_price = <uint32_t>request.stop_price
    recent.trail = request.trail
    if state.numbers.rule_version >= RULES_GUARANTEES:
        fingerprint = fingerprint_of_request(request, count)
        recent.stop_price = <uint32_t>(fingerprint >> 32)
        recent.trail = <uint32_t>fingerprint


cdef inline uint64_t fingerprint_of_request(
    const OrderRecord* request, uint32_t count
) noexcept nogil:
    cdef const OrderRecord* order
    cdef Hash hash_
    cdef uint32_t i
    hash_start(&hash_)
    take(&hash_, request[count - 1].policy & LINK_SHAPE if count > 1 else 0)
    for i in range(count):
        order = &request[i]
        each(
            take, &hash_, order.side, order.ord_type, order.time_in_force, limit_of(order),
            order.order_qty, order.min_qty, order.display_qty, order.display == HIDES,
            order.expire_ns, order.stop_price, order.trail, order.trigger, order.peg_offset,
            order.self_trade, order.post_only,
        )
    return hash_end(&hash_)


cdef inline int64_t limit_of(const OrderRecord* order) noexcept nogil:
    cdef uint8_t ord_type = order.ord_type
    return order.price if ord_type == TYPE_LIMIT or has_limit(ord_type) or is_peg(ord_type) else 0
