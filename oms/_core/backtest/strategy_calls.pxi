"""The one C function through which a strategy that numba has compiled uses a `Strategy`.

Included by engine.pyx, and called by the code that oms/lab/compiled.py generates.
"""

from cpython.unicode cimport PyUnicode_FromKindAndData

cpdef enum StrategyCall:
    CALL_STEP, CALL_TIME, CALL_BID, CALL_ASK, CALL_MID, CALL_TICK, CALL_POSITION, CALL_CASH
    CALL_REJECTED, CALL_DEPTH, CALL_PRINTS, CALL_LEFT, CALL_AHEAD, CALL_ORDER, CALL_MARKET_ORDER
    CALL_CANCEL, CALL_CANCEL_ALL, CALL_KEEP, CALL_COUNT, CALL_INSTRUMENT, CALL_WORD
    CALL_SELF_TRADES, CALL_LOT, CALL_IS_TRADING

cdef union Result:
    int64_t whole
    double real


def strategy_call_address():
    return <size_t>&call_strategy


cdef int64_t call_strategy(
    void* handle, int64_t call, int64_t a, int64_t b, int64_t c, int64_t d, int64_t e
) except 0x7FFFFFFFFFFFFFFF nogil:
    """Carry out a call of compiled code. The most frequent ones need no interpreter lock."""
    if UNLIKELY((<Strategy>handle).seat.state.room.is_abandoned):
        return call_with_lock(handle, call, a, b, c, d, e)  # It raises the error.
    elif call == CALL_BID:
        return best_ticks(<Strategy>handle, BOOK_BIDS)
    elif call == CALL_ASK:
        return best_ticks(<Strategy>handle, BOOK_ASKS)
    elif call == CALL_POSITION:
        return lots_held(<Strategy>handle)
    return call_with_lock(handle, call, a, b, c, d, e)


cdef int64_t call_with_lock(
    void* handle, int64_t call, int64_t a, int64_t b, int64_t c, int64_t d, int64_t e
) except 0x7FFFFFFFFFFFFFFF with gil:
    """Floats are passed and returned as their bits."""
    cdef Strategy view = <Strategy>handle
    cdef Result value
    require_state(view.seat.state)
    if call == CALL_STEP:
        value.whole = a
        return take_step(view, value.real, b, <int>c)
    elif call == CALL_TIME:
        return view.seat.clock.now_ns + view.seat.back_ns
    elif call == CALL_SELF_TRADES:
        return view.seat.self_trades
    elif call == CALL_IS_TRADING:
        return is_trading_now(view)
    elif call == CALL_REJECTED:
        return view.seat.rejected
    elif call == CALL_MID:
        value.real = mid_ticks(view)
    elif call == CALL_TICK:
        value.real = view.tick
    elif call == CALL_LOT:
        value.real = view.lot
    elif call == CALL_CASH:
        value.real = cash_of(view)
    elif call == CALL_DEPTH:
        fill_depth(view, a)
        return <int64_t><size_t>view.cells
    elif call == CALL_PRINTS:
        return copy_prints(view, a != 0, <Print*><size_t>b)
    elif call == CALL_LEFT:
        return left_by_id(view, a)
    elif call == CALL_AHEAD:
        return ahead_by_id(view, a)
    elif call == CALL_ORDER or call == CALL_MARKET_ORDER:
        b = checked_price(view, b) if call == CALL_ORDER else 0
        return send_order(view.seat, view.instrument_id, a, b, checked_qty(view, c), d, e != 0)
    elif call == CALL_CANCEL:
        return cancel_by_id(view, a)
    elif call == CALL_CANCEL_ALL:
        return send_cancels(view.seat, view.instrument_id)
    elif call == CALL_KEEP:
        return keep_order(view, a, b, c, d)
    elif call == CALL_COUNT:
        return len(view.seat.strategies)
    else:
        return look_up(view, call, a, b, c, d)
    return value.whole


cdef int64_t look_up(
    Strategy view, int64_t call, int64_t number, int64_t kind, int64_t address, int64_t length
) except? -1:
    """Find an instrument by its place, or the meaning of a string of compiled code.

    For a string, `number` is the place of the argument in STRATEGY_WORDS, or -1 for a symbol.
    """
    if call == CALL_INSTRUMENT:
        found = instrument_at(view, number)
        return <int64_t><size_t><void*>found
    word = PyUnicode_FromKindAndData(<int>kind, <const void*><size_t>address, length)
    if number < 0:
        return place_of_symbol(view, word)
    name = list(STRATEGY_WORDS)[number]
    return word_of(word, name, STRATEGY_WORDS[name])
