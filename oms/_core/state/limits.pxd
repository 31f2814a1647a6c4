"""Limits of an account or session that SET_RISK sets, and how much of them is used.

Called by the checks, the administration, digest and snapshot. Promises: no other state is needed; 0
is no limit. `used_...` is the part of a rate that commands have used and time has not restored yet,
in commands x rate_window_ns: it fits, ORDER_RATE_MAX x LIMIT_WINDOW_MAX_NS is below 2^62.
oms/messages/limits/c_side.py generates the struct `Limits`.
"""

from libc.stdint cimport int64_t, uint8_t, uint32_t

from oms._core.layout.types cimport Limits, wide

# A recently accepted order, kept to find repeated ones. 32 bytes.
cdef struct Recent:
    int64_t at_ns
    uint32_t instrument_id
    uint32_t price  # 10^-4; 0 without a limit
    uint32_t qty
    uint8_t side
    uint8_t ord_type
    uint8_t reserved[2]
    uint32_t stop_price
    uint32_t trail


cdef inline void give_back(Limits* limits, int64_t now_ns) noexcept nogil:
    """Restore the rate for the time since the last command: all of it in one window."""
    cdef int64_t elapsed = now_ns - limits.used_ns
    if elapsed > limits.rate_window_ns:
        elapsed = limits.rate_window_ns
    limits.used_orders -= elapsed * (limits.order_rate - limits.cancel_reserve)
    limits.used_cancels -= elapsed * limits.cancel_reserve
    if limits.used_orders < 0:
        limits.used_orders = 0
    if limits.used_cancels < 0:
        limits.used_cancels = 0
    limits.used_ns = now_ns


cdef inline void convert_used_rate(
    Limits* limits, const Limits* changed, int64_t now_ns
) noexcept nogil:
    """Keep the number of used requests, as far as the changed rate has room for them."""
    cdef int64_t window = changed.rate_window_ns
    cdef int64_t orders, cancels
    give_back(limits, now_ns)
    if limits.used_orders == 0 and limits.used_cancels == 0:
        return
    orders = <int64_t>(<wide>limits.used_orders * window // limits.rate_window_ns)
    cancels = <int64_t>(<wide>limits.used_cancels * window // limits.rate_window_ns)
    limits.used_orders = min(orders, (changed.order_rate - changed.cancel_reserve) * window)
    limits.used_cancels = min(cancels, changed.cancel_reserve * window)


cdef inline int64_t* bucket_of(Limits* limits, bint is_cancel) noexcept nogil:
    """The counter for a command, for cancels the reserve first; NULL: the rate is used up."""
    cdef int64_t window = limits.rate_window_ns
    if is_cancel and limits.used_cancels + window <= limits.cancel_reserve * window:
        return &limits.used_cancels
    if limits.used_orders + window <= (limits.order_rate - limits.cancel_reserve) * window:
        return &limits.used_orders
    return NULL


cdef inline void drop_old(
    Limits* limits, int64_t now_ns, Recent* ring, uint32_t size
) noexcept nogil:
    """Forget recent orders that are older than the duplicate window."""
    while limits.count and now_ns - ring[limits.first].at_ns >= limits.duplicate_window_ns:
        limits.first = limits.first + 1 if limits.first + 1 < size else 0
        limits.count -= 1


cdef inline Recent* recent_at(
    const Limits* limits, Recent* ring, uint32_t size, uint32_t place
) noexcept nogil:
    """The recent order that is `place` after the oldest."""
    cdef uint32_t at = limits.first + place
    return &ring[at - size if at >= size else at]


cdef inline bint is_recent(
    const Limits* limits, Recent* ring, uint32_t size, const Recent* order
) noexcept nogil:
    """Whether there is a recent order like this one."""
    cdef const Recent* one
    cdef uint32_t place
    for place in range(limits.count):
        one = recent_at(limits, ring, size, place)
        if (
            one.instrument_id == order.instrument_id and one.side == order.side
            and one.price == order.price and one.qty == order.qty
            and one.ord_type == order.ord_type and one.stop_price == order.stop_price
            and one.trail == order.trail
        ):
            return True
    return False
