"""Computes the quantity that has priority over each of a session's orders.

`engine.pyx` includes this file. It only reads the state, and visits only the price levels in which
the session has an order. oms/messages/queue_places.py defines the quantity.
"""

from oms._core.books.level_walk cimport LevelWalk, level_next, level_start
from oms._core.books.order_book cimport is_worse, side_of
from oms._core.books.order_pool cimport (
    ORDER_DORMANT, ORDER_HIDDEN, ORDER_PEG, ORDER_STOP, Order,
)
from oms._core.layout.types cimport *
from oms._core.state.sessions cimport Session
from oms._core.state.state cimport State, session_of
from oms._core.trading.reserve cimport peak_of


cdef list _session_slots(State* state, uint32_t session_id):
    """Return the slots of a session's live orders, in order of entry."""
    cdef const Order* order
    cdef const Session* session = session_of(state, session_id)
    cdef uint32_t left = 0 if session == NULL else session.live_orders
    cdef uint32_t slot = 0
    found = []
    while left:
        slot += 1
        order = &state.pool.orders[slot]
        if order.leaves and order.session_id == session_id:
            left -= 1
            found.append((order.order_id, slot))
    return [slot for _order_id, slot in sorted(found)]


cdef list _quantities_ahead(State* state, uint32_t session_id):
    cdef list slots = _session_slots(state, session_id)
    cdef dict ahead = {}
    cdef uint32_t slot
    for slot in slots:
        if slot not in ahead and _is_in_queue(state, slot):
            _walk_queue(state, &state.pool.orders[slot], ahead)
    return [ahead.get(slot) for slot in slots]


cdef bint _is_in_queue(const State* state, uint32_t slot) noexcept nogil:
    cdef uint32_t flags = state.pool.orders[slot].flags
    if flags & (ORDER_STOP | ORDER_DORMANT):
        return False
    return not flags & ORDER_PEG or state.pegs.pegs[slot].price != 0


cdef int _walk_queue(State* state, const Order* own, dict ahead) except -1:
    """Store the quantity ahead of each of a session's orders in the price level of `own`.

    `own` is one of the session's orders, and `ahead` is keyed by order slot.
    """
    cdef uint64_t total = _displayed_at(state, own) if own.flags & ORDER_HIDDEN else 0
    cdef uint32_t slot = state.levels.levels[own.level].head
    cdef const Order* order
    cdef uint32_t peak
    while slot:
        order = &state.pool.orders[slot]
        if order.session_id == own.session_id:
            ahead[slot] = total
        peak = peak_of(state, slot)
        total += peak if 0 < peak < order.leaves else order.leaves
        slot = order.next
    return 0


cdef uint64_t _displayed_at(State* state, const Order* hidden) noexcept nogil:
    """Return the open quantity of the displayed orders at a hidden order's price."""
    cdef uint32_t side = side_of(hidden.side)
    cdef uint32_t price = state.levels.levels[hidden.level].price
    cdef uint64_t total = 0
    cdef uint32_t level, slot
    cdef LevelWalk walk
    level_start(&walk, &state.levels, &state.instruments[hidden.instrument_id].book.ladders[side])
    level = level_next(&walk)
    while level and is_worse(side, price, state.levels.levels[level].price):
        level = level_next(&walk)
    if level == 0 or state.levels.levels[level].price != price:
        return 0
    slot = state.levels.levels[level].head
    while slot:
        total += state.pool.orders[slot].leaves
        slot = state.pool.orders[slot].next
    return total
