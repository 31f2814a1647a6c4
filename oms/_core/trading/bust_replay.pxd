"""Books an instrument's later trades and movements again without a busted trade.

One pass corrects all accounts, so the work depends on the number of replayed trades and movements,
and not on the number of accounts that received shares. oms/reference/trading/bust_replay.py has the
rule, which applies from version 11 on.
"""

from oms._core.checks.collateral cimport review_collateral
from oms._core.layout.types cimport *
from oms._core.state.day_basis_table cimport DayBasis
from oms._core.state.day_usage cimport has_day_limit, set_day_due, skip_realised
from oms._core.state.ledger cimport Position, carry_in, carry_out, position_find, position_move
from oms._core.state.movements cimport Movement, MovementSide, movement_at, movements_before
from oms._core.state.state cimport State
from oms._core.state.state_parts cimport PositionBefore, TradeRecord
from oms._core.trading.cost_replay cimport catch_up, cut_to_money
from oms._core.trading.day_basis cimport day_cost_of, follow, has_measured, is_measured, store_day

# These are the values of `Uncorrected` in oms/messages/busts.py.
cdef enum:
    UNCORRECTED_TOO_OLD = 1
    UNCORRECTED_CHANGE = 2
    UNCORRECTED_SETTING = 4

# One account's position during the replay: `was` includes the busted trade, and `now` omits it.
# `day_was` and `day_now` are the same positions at the cost from which the daily loss is measured
# (day_basis.pxd).
cdef struct Replayed:
    wide loss  # The amount to add to the account's daily loss when the replay ends.
    # If `has_mark` is set, the measurement of the account's daily loss has restarted at this market
    # price since the account's last replayed trade or transfer.
    int64_t mark
    uint8_t has_mark
    uint8_t has_begun
    # Whether the daily loss of the account's last replayed trade or transfer was measured from the
    # cost in `day_was` and `day_now`, instead of the position's own cost.
    uint8_t is_measured
    Position was
    Position now
    Position day_was
    Position day_now

cdef struct Replay:
    const TradeRecord* busted
    Replayed* accounts  # By account id.
    # The last trade price at the current point of the replay, ignoring the busted trade.
    int64_t last_price
    int64_t reference_price
    uint8_t uncorrected


cdef inline bint can_replay(const State* state, const TradeRecord* busted) noexcept nogil:
    """Whether all that has followed a trade is recorded, and can be replayed in one entry."""
    cdef uint32_t earlier = movements_before(&state.movements, busted.match_id)
    cdef size_t place = busted.match_id % state.trades_max
    cdef uint32_t later = 0
    cdef uint64_t match_id
    if not busted.has_price_before or state.movements.count - earlier > BUST_REPLAY_MAX:
        return False
    if state.numbers.match_id - busted.match_id <= BUST_TRADES_MAX:
        return True
    for match_id in range(busted.match_id + 1, state.numbers.match_id + 1):
        place = place + 1 if place + 1 < state.trades_max else 0
        if state.traded_instruments[place] == busted.instrument_id:
            later += state.trades[place].match_id == match_id
            if later > BUST_TRADES_MAX:
                return False
    return True


cdef inline uint8_t replay_without(State* state, const TradeRecord* busted) noexcept nogil:
    """Correct all positions and daily losses as if the busted trade had not happened.

    Returns the UNCORRECTED_* bits, which report what could not be corrected.
    """
    cdef uint32_t number = movements_before(&state.movements, busted.match_id)
    cdef size_t place = busted.match_id % state.trades_max
    cdef uint64_t match_id
    cdef uint32_t account_id
    cdef Replay replay
    replay.busted = busted
    replay.accounts = <Replayed*>take_scratch(state.numbers.account_count + 1, sizeof(Replayed))
    replay.last_price = busted.price_before
    replay.reference_price = state.instruments[busted.instrument_id].reference_price
    replay.uncorrected = 0
    for match_id in range(busted.match_id, state.numbers.match_id + 1):
        if state.traded_instruments[place] == busted.instrument_id and (
            state.trades[place].match_id == match_id
        ):
            replay_trade(state, &replay, place)
        while number < state.movements.count and (
            movement_at(&state.movements, number).match_id == match_id
        ):
            replay_movement(&replay, movement_at(&state.movements, number))
            number += 1
        place = place + 1 if place + 1 < state.trades_max else 0
    for account_id in range(1, state.numbers.account_count + 1):
        if is_followed(&replay.accounts[account_id]):
            finish_replay(state, &replay, account_id)
    release_scratch(replay.accounts)
    return replay.uncorrected


cdef inline bint is_followed(const Replayed* account) noexcept nogil:
    return account.has_begun or account.has_mark


cdef inline int64_t replayed_price(const Replay* replay) noexcept nogil:
    return replay.last_price if replay.last_price else replay.reference_price


# ---- trades


cdef inline void replay_trade(State* state, Replay* replay, size_t place) noexcept nogil:
    cdef const TradeRecord* trade = &state.trades[place]
    cdef uint32_t i, which
    if trade.is_busted and trade != replay.busted:
        return
    for i in range(2):
        which = i ^ trade.is_sale_first
        if trade.is_busted or is_followed(&replay.accounts[trade.sides[which].account_id]):
            replay_fill(state, replay, place, which)
    if not trade.is_busted:
        replay.last_price = trade.price


cdef inline void replay_fill(
    State* state, Replay* replay, size_t place, uint32_t which
) noexcept nogil:
    cdef const TradeRecord* trade = &state.trades[place]
    cdef uint32_t account_id = trade.sides[which].account_id
    cdef const DayBasis* basis = &state.day_basis.accounts[account_id]
    cdef Replayed* account = &replay.accounts[account_id]
    cdef PositionBefore* before = &state.positions_before[2 * place + which]
    cdef PositionBefore* day = NULL
    cdef int64_t shares = -<int64_t>trade.qty if which else <int64_t>trade.qty
    cdef wide loss
    if has_measured(state, trade, which):
        day = &state.days_before[2 * place + which]
    meet_step(replay, account, before, day)
    loss = -<wide>fill_loss(&account.was, &account.day_was, day != NULL, shares, trade.price)
    if not trade.is_busted:
        before[0] = PositionBefore(account.now.qty, account.now.cost)
        if day != NULL:
            day[0] = PositionBefore(account.now.qty, account.day_now.cost)
        loss += fill_loss(&account.now, &account.day_now, day != NULL, shares, trade.price)
    if trade.match_id <= basis.counted_from:
        return
    if not has_day_limit(&state.day_usage.limits[account_id]):
        return
    if trade.match_id <= basis.switched_at and trade.match_id <= state.movements.recorded_from:
        replay.uncorrected |= UNCORRECTED_SETTING
    else:
        account.loss += loss


cdef inline int64_t fill_loss(
    Position* position, Position* day, bint has_day, int64_t shares, int64_t price
) noexcept nogil:
    """Book a fill, and return the loss that a daily limit counts for it, without the fee."""
    cdef int64_t realised = position.realised
    position_move(position, shares, price)
    if not has_day:
        return realised - position.realised
    day.realised = 0
    position_move(day, shares, price)
    return -day.realised


# ---- movements


cdef inline void replay_movement(Replay* replay, Movement* movement) noexcept nogil:
    if movement.instrument_id == 0:
        replay.accounts[movement.recipient.account_id].mark = replayed_price(replay)
        replay.accounts[movement.recipient.account_id].has_mark = True
    elif movement.instrument_id != replay.busted.instrument_id:
        return
    elif movement.shares == 0:
        replay.last_price = movement.amount
    else:
        replay_posting(replay, movement)


cdef inline void replay_posting(Replay* replay, Movement* movement) noexcept nogil:
    cdef int64_t cost_was = movement.amount
    cdef int64_t cost_now = movement.amount
    cdef Replayed* account
    if movement.sender.account_id:
        account = meet_side(replay, &movement.sender)
        cost_was = carry_out(&account.was, movement.shares)
        cost_now = carry_out(&account.now, movement.shares)
        follow_posting(replay, account)
    if movement.recipient.account_id:
        account = meet_side(replay, &movement.recipient)
        carry_in(&account.was, movement.shares, cost_was)
        carry_in(&account.now, movement.shares, cost_now)
        follow_posting(replay, account)


cdef inline Replayed* meet_side(Replay* replay, MovementSide* side) noexcept nogil:
    cdef Replayed* account = &replay.accounts[side.account_id]
    cdef PositionBefore before = PositionBefore(side.qty, side.cost)
    cdef PositionBefore day = PositionBefore(side.qty, side.day_cost)
    meet_step(replay, account, &before, &day if side.is_measured else NULL)
    side.qty = account.now.qty
    side.cost = account.now.cost
    if side.is_measured:
        side.day_cost = account.day_now.cost
    return account


cdef inline void follow_posting(const Replay* replay, Replayed* account) noexcept nogil:
    if account.is_measured:
        follow(&account.day_was, &account.was, replayed_price(replay))
        follow(&account.day_now, &account.now, replayed_price(replay))


# ---- from one trade or movement to the next


cdef inline void finish_replay(State* state, Replay* replay, uint32_t account_id) noexcept nogil:
    cdef uint32_t instrument_id = replay.busted.instrument_id
    cdef uint32_t slot = position_find(&state.positions, account_id, instrument_id)
    cdef Position* position = &state.positions.positions[slot]
    cdef Replayed* account = &replay.accounts[account_id]
    cdef PositionBefore held, day
    # The account has no position. It is in the replay only because the measurement of its daily
    # loss restarted.
    if slot == 0:
        return
    held = PositionBefore(position.qty, position.cost)
    day = PositionBefore(position.qty, day_cost_of(state, position))
    meet_step(replay, account, &held, &day if is_measured(state, position) else NULL)
    position.qty = account.now.qty
    position.cost = account.now.cost
    review_collateral(state, position)
    position.realised = cut_to_money(
        <wide>position.realised + account.now.realised - account.was.realised
    )
    skip_realised(&state.day_usage, &state.positions, position)
    if account.is_measured:
        store_day(state, position, position.qty, account.day_now.cost)
    if account.loss != 0:
        state.instruments[instrument_id].balances[account_id].day_loss += account.loss
        set_day_due(&state.day_usage, account_id)


cdef inline void meet_step(
    Replay* replay, Replayed* account, const PositionBefore* recorded, const PositionBefore* day
) noexcept nogil:
    """Align an account's replayed positions with those recorded before a trade or transfer.

    `day` is the recorded position at the cost from which the daily loss is measured. It is NULL if
    the daily loss was not measured from such a cost.
    """
    cdef bint has_gap = False
    if not account.has_begun:
        account.has_begun = True
        take_recorded(&account.was, recorded)
        take_recorded(&account.now, recorded)
    elif account.was.qty != recorded.qty or account.was.cost != recorded.cost:
        has_gap = True
        bridge_gap(replay, &account.was, &account.now, recorded)
    if day != NULL:
        meet_day(replay, account, day, has_gap)
    account.is_measured = day != NULL
    account.has_mark = False


cdef inline void meet_day(
    Replay* replay, Replayed* account, const PositionBefore* recorded, bint has_gap
) noexcept nogil:
    if account.has_mark:
        account.day_now.qty = 0
        account.day_now.cost = 0
        follow(&account.day_now, &account.now, account.mark)
    elif not account.is_measured:
        take_recorded(&account.day_now, recorded)
    elif has_gap:
        bridge_gap(replay, &account.day_was, &account.day_now, recorded)
    if account.day_now.qty != account.now.qty:
        replay.uncorrected |= UNCORRECTED_SETTING
        follow(&account.day_now, &account.now, replayed_price(replay))
    take_recorded(&account.day_was, recorded)


cdef inline void bridge_gap(
    Replay* replay, Position* was, Position* now, const PositionBefore* recorded
) noexcept nogil:
    """Apply a position change that has no record to both replayed positions, `was` and `now`.

    The change keeps its original effect, as before rule version 11. If the two positions differ,
    the bust is flagged as not fully corrected.
    """
    if was.qty != now.qty or was.cost != now.cost:
        replay.uncorrected |= UNCORRECTED_CHANGE
    catch_up(was, now, recorded.qty, recorded.cost)


cdef inline void take_recorded(Position* position, const PositionBefore* recorded) noexcept nogil:
    position.qty = recorded.qty
    position.cost = recorded.cost
