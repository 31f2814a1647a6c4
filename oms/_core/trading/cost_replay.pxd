"""Takes a busted trade out of a position, under rule versions 9 and 10.

oms/reference/trading/cost_replay.py has the rule.
"""

from libc.string cimport memset

from oms._core.layout.types cimport *
from oms._core.state.ledger cimport Position, position_move
from oms._core.state.movements cimport movements_before
from oms._core.state.state cimport State
from oms._core.state.state_parts cimport PositionBefore, TradeRecord
from oms._core.state.trades cimport side_place


cdef inline void note_position(
    State* state, uint64_t match_id, const Position* position, bint is_buy
) noexcept nogil:
    """Record the position in which one side of a trade is about to be booked."""
    state.positions_before[side_place(state, match_id, not is_buy)] = PositionBefore(
        position.qty, position.cost
    )


cdef inline bint is_replayable(const State* state, const TradeRecord* trade) noexcept nogil:
    cdef uint64_t later = state.numbers.match_id - trade.match_id
    later += state.movements.count - movements_before(&state.movements, trade.match_id)
    return trade.has_price_before and later <= BUST_REPLAY_MAX


cdef inline void take_side_out(
    State* state, const TradeRecord* trade, uint32_t which, Position* position,
    PositionBefore* recorded,
) noexcept nogil:
    """Remove one side of a busted trade from a position.

    `which` is 0 for the purchase and 1 for the sale. `recorded` has the positions before each
    trade.
    """
    if not is_replayable(state, trade):
        position_move(position, <int64_t>trade.qty if which else -<int64_t>trade.qty, trade.price)
    elif which == 0 or position.account_id != trade.sides[0].account_id:
        take_out(state, trade, position, recorded)


cdef inline void take_out(
    State* state, const TradeRecord* busted, Position* position, PositionBefore* recorded
) noexcept nogil:
    cdef size_t place = busted.match_id % state.trades_max
    cdef const TradeRecord* trade
    cdef Position was, now
    cdef uint64_t match_id
    memset(&was, 0, sizeof(Position))
    memset(&now, 0, sizeof(Position))
    for match_id in range(busted.match_id, state.numbers.match_id + 1):
        trade = &state.trades[place]
        if state.traded_instruments[place] == busted.instrument_id and (
            trade.match_id == match_id and (trade == busted or not trade.is_busted)
        ):
            book_again(trade, &recorded[2 * place], position.account_id, &was, &now)
        place = place + 1 if place + 1 < state.trades_max else 0
    catch_up(&was, &now, position.qty, position.cost)
    position.qty = now.qty
    position.cost = now.cost
    position.realised = cut_to_money(<wide>position.realised + now.realised - was.realised)


cdef inline void book_again(
    const TradeRecord* trade, PositionBefore* before, uint32_t account_id, Position* was,
    Position* now,
) noexcept nogil:
    """Replay one account's sides of a trade, in the order in which they were first booked.

    Each side is booked in `was`, and also in `now` unless the trade is busted.
    """
    cdef uint32_t i, which
    cdef int64_t shares
    for i in range(2):
        which = i ^ trade.is_sale_first
        if trade.sides[which].account_id != account_id:
            continue
        shares = -<int64_t>trade.qty if which else <int64_t>trade.qty
        catch_up(was, now, before[which].qty, before[which].cost)
        position_move(was, shares, trade.price)
        if not trade.is_busted:
            before[which] = PositionBefore(now.qty, now.cost)
            position_move(now, shares, trade.price)


cdef inline void catch_up(Position* was, Position* now, int64_t qty, int64_t cost) noexcept nogil:
    """Set `was` to a recorded quantity and cost, and change `now` by the same amounts.

    `was` is the replayed position with the busted trade, and `now` is the one without it.
    """
    now.qty = qty + (now.qty - was.qty)
    now.cost = cut_to_money(<wide>now.cost + cost - was.cost)
    was.qty = qty
    was.cost = cost
    if now.qty == 0 or (now.qty < 0) != (now.cost < 0):
        now.realised = cut_to_money(<wide>now.realised - now.cost)
        now.cost = 0


cdef inline int64_t cut_to_money(wide amount) noexcept nogil:
    return <int64_t>max(min(amount, <wide>MONEY_MAX), -<wide>MONEY_MAX)
