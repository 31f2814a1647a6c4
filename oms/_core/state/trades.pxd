"""Finds trades that can be busted, and the order whose last trade one was.

Called by the bust, by the events of orders with a client order id, by digest and snapshot. The last
id of an order that has ended is kept with the side of its last trade, and so for as long as any of
its trades can be busted. Promises: reads only.
"""

from libc.stdint cimport uint32_t, uint64_t

from oms._core.books.link_table cimport EntryFill, Link
from oms._core.state.order_names cimport OrderName
from oms._core.state.state cimport State
from oms._core.state.state_parts cimport TradeRecord


cdef inline uint64_t first_trade(const State* state) noexcept nogil:
    """The first match_id still kept: earlier ones are another day's or overwritten."""
    cdef uint64_t first = state.day_match_id + 1
    if state.numbers.match_id >= first + state.trades_max:
        first = state.numbers.match_id - state.trades_max + 1
    return first


cdef inline TradeRecord* trade_find(const State* state, uint64_t match_id) noexcept nogil:
    """The trade with that match_id; NULL: it is not kept."""
    cdef TradeRecord* trade
    if (
        state.trades_max == 0 or match_id < first_trade(state)
        or match_id > state.numbers.match_id
    ):
        return NULL
    trade = &state.trades[match_id % state.trades_max]
    return trade if trade.match_id == match_id else NULL


cdef inline size_t side_place(const State* state, uint64_t match_id, uint32_t which) noexcept nogil:
    """The index of a trade's buy (0) or sale (1) in arrays by side of a trade."""
    return 2 * <size_t>(match_id % state.trades_max) + which


cdef inline const OrderName* ended_by(
    const State* state, uint64_t match_id, uint32_t which
) noexcept nogil:
    """The root of the order that has ended and had its last trade there; NULL: there is none."""
    cdef const TradeRecord* trade = trade_find(state, match_id)
    cdef const OrderName* root
    if trade == NULL:
        return NULL
    root = &state.order_names.names[trade.sides[which].name]
    if root.owner == 0 or root.slot or root.number != <uint32_t>match_id:
        return NULL
    return root


cdef inline Link* link_of_fill(
    const State* state, uint64_t match_id, uint32_t which
) noexcept nogil:
    """The link whose entry was that side of a kept trade. NULL: there is none, or it has ended."""
    cdef const EntryFill* fill = &state.entry_fills[side_place(state, match_id, which)]
    if fill.match_id != match_id or state.links.links[fill.link].link_id != fill.link_id:
        return NULL
    return &state.links.links[fill.link]
