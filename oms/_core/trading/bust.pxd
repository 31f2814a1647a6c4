"""Records trades so that they can be busted, and busts them.

Called by whatever trades (one record a trade, in a ring that the genesis sizes; 0: none) and by the
dispatcher. Promises: exactly the money, shares and fees of the trade are returned; no quantity is
open again; a trade is busted once.
"""

from oms._core.books.link_table cimport Link, change_of
from oms._core.books.order_pool cimport FeeTerms, ORDER_HAS_FEES, ORDER_NAMED, Order, fees_of
from oms._core.checks.collateral cimport review_collateral
from oms._core.events.copies cimport is_complete
from oms._core.events.known_names cimport standing_of
from oms._core.events.name_events cimport in_force_of, lead, name_event
from oms._core.events.order_events cimport number_in_account, number_in_session
from oms._core.events.order_sums cimport sum_bust
from oms._core.events.order_terms cimport lead_by_terms, lead_by_terms_of
from oms._core.layout.types cimport *
from oms._core.state.day_usage cimport skip_realised
from oms._core.state.directory cimport Instrument
from oms._core.state.ledger cimport Account, ledger_pay, position_find
from oms._core.state.order_names cimport NAME_HAD_ECHO, NAME_SAYS_TERMS, OrderName, Standing
from oms._core.state.state cimport State, add_event, bad
from oms._core.state.state_parts cimport TradeRecord, TradeSide
from oms._core.state.trades cimport link_of_fill, side_place, trade_find
from oms._core.trading.bust_replay cimport UNCORRECTED_TOO_OLD, can_replay, replay_without
from oms._core.trading.cost_replay cimport is_replayable, take_side_out
from oms._core.trading.day_basis cimport book_day_bust
from oms._core.trading.last_price cimport take_price_back


cdef inline void note_side(const State* state, TradeSide* side, const Order* order) noexcept nogil:
    """Fill in the order's side of a trade that can be busted."""
    cdef const FeeTerms* terms
    side.order_id = order.order_id
    side.account_id = order.account_id
    side.session_id = order.session_id
    side.user_ref_num = order.user_ref_num
    side.side = order.side
    side.is_measured = 0
    side.fee = 0
    side.fee_account_id = 0
    side.name = 0
    if order.flags & ORDER_NAMED:
        side.name = in_force_of(state, order).root
        side.order_id = state.order_names.names[side.name].order_id
    if order.flags & ORDER_HAS_FEES:
        terms = fees_of(&state.pool, order)
        side.fee = terms.last
        side.fee_account_id = terms.fee_account_id


cdef inline void note_trade(
    State* state, Instrument* instrument, const Order* one, const Order* other, int64_t price,
    uint32_t qty,
) noexcept nogil:
    """Record the trade with the last match_id; later trades overwrite it when the ring is full.

    `one` was booked first. The instrument still has the last price from before the trade, and gets
    the trade's price.
    """
    cdef uint64_t match_id = state.numbers.match_id
    cdef size_t place = match_id % state.trades_max
    cdef TradeRecord* trade = &state.trades[place]
    cdef bint is_buy = one.side == SIDE_BUY
    trade.match_id = match_id
    trade.price = price
    trade.qty = qty
    trade.instrument_id = one.instrument_id
    trade.is_busted = 0
    # The rule version is never lowered.
    if LIKELY(state.numbers.rule_version >= RULES_BUST_RESTORES_PRICE):
        trade.has_price_before = 1
        trade.is_from_call = instrument.is_crossable
        trade.is_sale_first = not is_buy
        trade.price_before = <uint32_t>instrument.last_price
    instrument.last_price = price
    state.traded_instruments[place] = one.instrument_id
    note_side(state, &trade.sides[0], one if is_buy else other)
    note_side(state, &trade.sides[1], other if is_buy else one)


cdef inline void return_side(
    State* state, const TradeRecord* trade, uint32_t which, bint is_replayed
) noexcept nogil:
    """Reverse one side of a trade, with its fee, and write TRADE_BUSTED."""
    cdef const TradeSide* side = &trade.sides[which]
    cdef uint32_t slot = position_find(&state.positions, side.account_id, trade.instrument_id)
    cdef Account* balances = state.instruments[trade.instrument_id].balances
    cdef Link* link = link_of_fill(state, trade.match_id, which)
    cdef EventRecord* event
    cdef Order* order
    if link != NULL and link.closes:
        change_of(&state.links, link).busted += trade.qty
    ledger_pay(&balances[side.account_id], which == 1, trade.price * trade.qty)
    if not is_replayed:
        take_side_out(state, trade, which, &state.positions.positions[slot], state.positions_before)
        book_day_bust(state, &state.positions.positions[slot], trade, which)
        if state.numbers.rule_version >= RULES_BUST_REPLAY and (
            trade.match_id <= state.day_basis.accounts[side.account_id].counted_from
        ):
            skip_realised(&state.day_usage, &state.positions, &state.positions.positions[slot])
    review_collateral(state, &state.positions.positions[slot])
    state.accounts[side.account_id].may_owe = 1
    if side.fee_account_id:
        balances[side.account_id].cash += side.fee
        balances[side.fee_account_id].cash -= side.fee
        state.accounts[side.fee_account_id].may_owe = 1
    event = add_event(state, EVENT_TRADE_BUSTED)
    number_in_session(state, event, side.session_id, NULL)
    number_in_account(state, event, side.account_id)
    event.side = side.side
    event.instrument_id = trade.instrument_id
    event.user_ref_num = side.user_ref_num
    event.order_id = side.order_id
    event.price = trade.price
    event.qty = trade.qty
    event.cl_ord_id[0] = trade.match_id
    event.cl_ord_id[1] = <uint64_t>-side.fee
    event.iso = side.name != 0 and is_complete(state, side.session_id)
    order = &state.pool.orders[state.order_names.names[side.name].slot]
    if order != state.pool.orders:  # live, with a client order id: subtract from its sums
        order.cum -= trade.qty
        state.order_names.names[side.name].value -= <uint64_t>trade.price * trade.qty
        event = lead_by_terms_of(state, event, order)
        name_event(state, event, order, order.leaves)
    elif side.name:
        lead_by_last_name(state, trade, which)
    else:
        sum_bust(state, event)


cdef inline void lead_by_last_name(
    State* state, const TradeRecord* trade, uint32_t which
) noexcept nogil:
    """Subtract the trade from an ended order's sums, and insert its last id."""
    cdef uint32_t place = trade.sides[which].name
    cdef OrderName* root = &state.order_names.names[place]
    cdef uint32_t later = root.number - <uint32_t>trade.match_id  # how many matches to its last
    cdef size_t at = side_place(state, trade.match_id + later, which)
    cdef Standing standing
    root.traded -= trade.qty
    root.value -= <uint64_t>trade.price * trade.qty
    standing_of(state, place, &standing)
    if root.said & NAME_SAYS_TERMS:
        lead_by_terms(state, &state.order_names.terms[place])
    lead(
        state, state.buffer.count - 1, state.ended_names[at].text, 1,
        &state.order_names.last_echoes[place] if root.said & NAME_HAD_ECHO else NULL, &standing,
    )


cdef inline uint8_t apply_bust_trade(State* state, const CommandRecord* command) noexcept nogil:
    cdef TradeRecord* trade = trade_find(state, (<const BustRecord*>command).match_id)
    cdef bint is_exact = state.numbers.rule_version >= RULES_EXACT_BUSTS
    cdef bint is_replayed = False
    cdef EventRecord* event
    rare()
    if trade == NULL or trade.match_id <= state.instruments[trade.instrument_id].scaled_match_id:
        return REJECT_UNKNOWN_ID
    if trade.is_busted:
        return REJECT_ALREADY_BUSTED
    if is_exact and not can_replay(state, trade):
        return bad(state, &(<const BustRecord*>command).match_id)
    trade.is_busted = 1
    if state.numbers.rule_version >= RULES_BUST_REPLAY:
        is_replayed = is_exact or is_replayable(state, trade)
        state.uncorrected = replay_without(state, trade) if is_replayed else UNCORRECTED_TOO_OLD
    return_side(state, trade, 0, is_replayed)
    return_side(state, trade, 1, is_replayed)
    state.instruments[trade.instrument_id].topic_seq += 1
    event = add_event(state, EVENT_TRADE_BUST)
    event.topic_seq = state.instruments[trade.instrument_id].topic_seq
    event.instrument_id = trade.instrument_id
    event.price = trade.price
    event.qty = trade.qty
    event.cl_ord_id[0] = trade.match_id
    if is_exact:
        event.cross_type = trade.is_from_call
    if take_price_back(state, trade):
        event.reason = LAST_PRICE_RESTORED
        event.cl_ord_id[1] = trade.price_before
    return REJECT_NONE
