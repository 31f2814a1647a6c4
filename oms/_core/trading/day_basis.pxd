"""Measures an account's daily loss from the previous close, from rule version 10 on.

Fills are booked afterward from their events (day_limits.pxd), so that matching is not slowed down.
oms/reference/trading/day_basis.py has the rule.
"""

from libc.string cimport memset

from oms._core.layout.types cimport *
from oms._core.state.day_basis_table cimport DayBasis, DayPosition, Mark
from oms._core.state.day_usage cimport has_day_limit, skip_realised
from oms._core.state.directory cimport reference_of
from oms._core.state.ledger cimport Position, position_move
from oms._core.state.state cimport State
from oms._core.state.state_parts cimport PositionBefore, TradeRecord
from oms._core.state.trades cimport side_place, trade_find
from oms._core.trading.cost_replay cimport cut_to_money, take_side_out
from oms._core.trading.movement_notes cimport note_measurement


cdef inline void update_basis(State* state, uint32_t account_id) noexcept nogil:
    """Start or stop measuring an account's daily loss from the close, as its setting requires.

    The caller then passes each of the account's positions to `begin_position`.
    """
    cdef DayBasis* basis = &state.day_basis.accounts[account_id]
    if basis.is_active != basis.is_from_close:
        state.day_usage.limited += basis.is_from_close - basis.is_active
        basis.is_active = not basis.is_active
        basis.switched_at = state.numbers.match_id
        basis.change = state.day_basis.changes
        if basis.is_active:
            note_measurement(state, account_id)


cdef inline void begin_position(State* state, const Position* position) noexcept nogil:
    """Set a position's cost basis for the daily loss to the market price, if measuring starts.

    This happens only if the current command has switched the account to `day_loss_from_close`.
    """
    cdef const DayBasis* basis = &state.day_basis.accounts[position.account_id]
    if basis.is_active and basis.change == state.day_basis.changes:
        store_day(state, position, 0, 0)
        follow_quantity(state, position)


cdef inline void mark_all(State* state) noexcept nogil:
    """Reset each position's cost basis for the daily loss to the market price, if there is one.

    Only accounts that measure their daily loss from the previous close are affected.
    """
    cdef uint32_t i
    for i in range(1, state.numbers.instrument_count + 1):
        if reference_of(&state.instruments[i]):
            state.day_basis.marks[i].number += 1
            state.day_basis.marks[i].price = reference_of(&state.instruments[i])


cdef inline int64_t book_day_fill(
    State* state, const Position* position, const EventRecord* fill
) noexcept nogil:
    """Book a fill against the position's cost basis for the daily loss, and return the loss."""
    cdef Position day = day_position(state, position)
    cdef bint is_sale = fill.side != SIDE_BUY
    cdef TradeRecord* trade = trade_find(state, fill.cl_ord_id[0])
    if trade != NULL:
        trade.sides[<uint32_t>is_sale].is_measured = state.numbers.rule_version >= RULES_BUST_REPLAY
        state.days_before[side_place(state, fill.cl_ord_id[0], is_sale)] = PositionBefore(
            day.qty, day.cost
        )
    position_move(&day, -<int64_t>fill.qty if is_sale else <int64_t>fill.qty, fill.price)
    store_day(state, position, day.qty, day.cost)
    return -day.realised


cdef inline void book_day_bust(
    State* state, const Position* position, const TradeRecord* trade, uint32_t which
) noexcept nogil:
    """Update the daily loss and its cost basis after a bust has removed one side of a trade."""
    cdef uint32_t account_id = position.account_id
    cdef Position day
    if trade.match_id <= state.day_basis.accounts[account_id].switched_at:
        # The trade is older than the account's last switch of `day_loss_from_close`, so its loss
        # was measured from another cost basis.
        skip_realised(&state.day_usage, &state.positions, position)
        follow_quantity(state, position)
    elif is_measured(state, position):
        day = day_position(state, position)
        take_side_out(state, trade, which, &day, state.days_before)
        store_day(state, position, day.qty, day.cost)
        if has_day_limit(&state.day_usage.limits[account_id]) and (
            trade.match_id > state.day_basis.accounts[account_id].counted_from
        ):
            state.instruments[trade.instrument_id].balances[account_id].day_loss -= day.realised


cdef inline void follow_quantity(State* state, const Position* position) noexcept nogil:
    """Update a position's cost basis for the daily loss after a change that was not a trade.

    Such a change, for example a deposit or a transfer, realizes no profit or loss.
    """
    cdef Position day
    if is_measured(state, position):
        day = day_position(state, position)
        follow(&day, position, reference_of(&state.instruments[position.instrument_id]))
        store_day(state, position, day.qty, day.cost)


cdef inline void follow(Position* day, const Position* position, int64_t price) noexcept nogil:
    """Adjust `day`, the copy of a position for the daily loss, to the real position's quantity.

    Removed shares take their part of the cost, and added shares are valued at `price`. If `price`
    is 0, `day` gets the real position's cost.
    """
    cdef int64_t held = day.qty
    cdef int64_t cost = day.cost
    cdef wide shares = <wide>position.qty - held
    cdef int64_t whole, closed
    if held != 0 and (held < 0) != (shares < 0):
        whole = max(held, -held)
        closed = <int64_t>min(max(shares, -shares), <wide>whole)
        cost -= share_of(cost, closed, whole)
        shares += closed if held > 0 else -closed
    day.qty = position.qty
    day.cost = cut_to_money(cost + shares * price) if price else position.cost


cdef inline void follow_units(
    State* state, const Position* position, int64_t part, int64_t whole
) noexcept nogil:
    """Update a position's cost basis for the daily loss after a split or a change of scale.

    The fraction `part / whole` of the position has been paid out, and its cost is removed.
    """
    cdef int64_t cost = day_cost_of(state, position)
    if is_measured(state, position):
        store_day(state, position, position.qty, cost - share_of(cost, part, whole))


cdef inline bint is_measured(const State* state, const Position* position) noexcept nogil:
    return state.day_basis.accounts[position.account_id].is_active


cdef inline bint has_measured(
    const State* state, const TradeRecord* trade, uint32_t which
) noexcept nogil:
    """Return whether one side of a trade was booked against the cost basis for the daily loss.

    If so, `state.days_before` has that basis as it was before the trade.
    """
    cdef const DayBasis* basis = &state.day_basis.accounts[trade.sides[which].account_id]
    if trade.sides[which].is_measured:
        return True
    return basis.is_active and trade.match_id > basis.switched_at


cdef inline int64_t day_cost_of(const State* state, const Position* position) noexcept nogil:
    cdef const DayPosition* day = stored_day(state, position)
    cdef const Mark* mark = &state.day_basis.marks[position.instrument_id]
    if not is_measured(state, position):
        return 0
    return day.cost if day.mark == mark.number else cut_to_money(<wide>day.qty * mark.price)


cdef inline Position day_position(const State* state, const Position* position) noexcept nogil:
    cdef Position day
    memset(&day, 0, sizeof(Position))
    day.account_id = position.account_id
    day.qty = stored_day(state, position).qty
    day.cost = day_cost_of(state, position)
    return day


cdef inline void store_day(
    State* state, const Position* position, int64_t qty, int64_t cost
) noexcept nogil:
    cdef DayPosition* day = stored_day(state, position)
    day[0] = DayPosition(qty, cost, state.day_basis.marks[position.instrument_id].number)


cdef inline DayPosition* stored_day(const State* state, const Position* position) noexcept nogil:
    return &state.day_basis.positions[position - <const Position*>state.positions.positions]
