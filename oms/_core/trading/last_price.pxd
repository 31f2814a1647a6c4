"""Corrects an instrument's last price, for an operator or because a trade was busted.

The administrative commands and the bust call this file. oms/reference/trading/last_price.py has the
rule. A correction triggers no stop order. A bust searches at most TRADES_MAX instrument IDs, which
are adjacent in memory.
"""

from oms._core.books.calls cimport Call
from oms._core.books.triggers cimport Watch
from oms._core.layout.types cimport *
from oms._core.state.state cimport State, touch
from oms._core.state.state_parts cimport TradeRecord
from oms._core.state.trades cimport trade_find


cdef inline void correct_last_price(
    State* state, uint32_t instrument_id, uint32_t price, bint is_pending
) noexcept nogil:
    """Set an instrument's last price without a trade.

    `is_pending` is true if the stop orders have yet to be compared with a trade at that price.
    """
    cdef Watch* watch = &state.triggers.watches[instrument_id]
    state.instruments[instrument_id].last_price = price
    watch.seen = price
    watch.low = watch.high = price if is_pending else 0
    if not is_pending:
        watch.base = 0
    if state.instruments[instrument_id].is_crossable:
        touch(state, instrument_id)


cdef inline bint take_price_back(State* state, const TradeRecord* trade) noexcept nogil:
    """Undo a busted trade's effect on the last price and on the price band's reference.

    Returns whether the last price has changed.
    """
    cdef Call* call = &state.calls.calls[trade.instrument_id]
    cdef const Watch* watch = &state.triggers.watches[trade.instrument_id]
    cdef uint32_t before = trade.price_before
    cdef TradeRecord* following
    if trade.is_from_call and 0 < call.first_match_id <= trade.match_id:
        call.standing -= 1
        if call.standing == 0:
            call.band_reference = 0
    if not trade.has_price_before or before == trade.price:
        return False
    following = next_trade(state, trade)
    if trade.is_from_call and call.first_match_id == 0 and call.band_reference == trade.price and (
        following == NULL or not following.is_from_call or following.price != trade.price
    ):
        call.band_reference = 0
    if following != NULL:
        if following.price_before == trade.price:
            following.price_before = before
        return False
    if state.instruments[trade.instrument_id].last_price != trade.price:
        return False
    correct_last_price(
        state, trade.instrument_id, before, watch.high != 0 and watch.low <= before <= watch.high
    )
    return True


cdef inline TradeRecord* next_trade(const State* state, const TradeRecord* trade) noexcept nogil:
    """Return the instrument's first trade after `trade` that has not been busted, or NULL."""
    cdef size_t place = trade.match_id % state.trades_max
    cdef TradeRecord* later
    cdef uint64_t match_id
    for match_id in range(trade.match_id + 1, state.numbers.match_id + 1):
        place = place + 1 if place + 1 < state.trades_max else 0
        if state.traded_instruments[place] == trade.instrument_id:
            later = trade_find(state, match_id)
            if later != NULL and not later.is_busted:
                return later
    return NULL
