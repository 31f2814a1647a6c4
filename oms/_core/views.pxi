"""Builds the Python views of books, orders, accounts, users and sessions.

Part of `engine.pyx`, which includes it. Promises: reads only; lists are sorted by id, or by
priority in the market.
"""

from cpython.bytes cimport PyBytes_FromStringAndSize
from libc.stdlib cimport free

from oms._core.books.calls cimport Call
from oms._core.books.level_walk cimport LevelWalk, level_next, level_start
from oms._core.books.link_table cimport Link
from oms._core.books.order_book cimport BOOK_ASKS, BOOK_BIDS
from oms._core.books.order_pool cimport (
    ORDER_DORMANT, ORDER_HAS_FEES, ORDER_HAS_TERMS, ORDER_LINKED, ORDER_NAMED, ORDER_PEG,
    ORDER_STOP, Order,
    public_id_of,
)
from oms._core.books.peg_list cimport Peg
from oms._core.books.timers cimport timer_due
from oms._core.books.triggers cimport Stop
from oms._core.checks.collateral cimport collateral_total, cut_to_word
from oms._core.checks.hidden cimport hides
from oms._core.checks.officer_limits cimport officer_mask
from oms._core.checks.phases cimport is_masked, published_phase
from oms._core.events.known_names cimport type_of
from oms._core.events.name_events cimport root_of, said_public_id
from oms._core.layout.types cimport *
from oms._core.state.day_usage cimport DAY_LIMITS, DayLimits
from oms._core.state.directory cimport Instrument, User, reference_of
from oms._core.state.earlier_scales cimport EarlierScales
from oms._core.state.identities cimport CREDENTIALS, Credential, SessionTerms, credential_at
from oms._core.state.ledger cimport Account, Position
from oms._core.state.sessions cimport Session
from oms._core.state.state cimport State, grant_of, keyed_count
from oms._core.state.state_parts cimport TickTable, TradeRecord
from oms._core.state.trades cimport trade_find
from oms._core.trading.day_limits cimport day_used
from oms._core.trading.sliced_orders cimport waits_for_slice
from oms._core.trading.reserve cimport peak_of

from oms.messages.limit_views import DayLimitsView, LimitsView
from oms.messages.views import (
    BalanceView, CredentialView, CurrencyTotals, FirmView, InstrumentView, LevelView,
    OrderDetails, OrderView, PositionView, SessionView, TickTableView, UserView,
)


cdef bytes _bytes_of(const void* data, Py_ssize_t size):
    return PyBytes_FromStringAndSize(<const char*>data, size)


cdef str _text_of(const void* data, Py_ssize_t size):
    """A name without its padding."""
    return _bytes_of(data, size).rstrip(b" \x00").decode("latin-1")


cdef list _balance_views(const State* state, uint32_t account_id):
    """An account's balance in each currency."""
    cdef uint32_t i
    return [
        BalanceView(
            currency_id=i,
            cash=state.balances[i][account_id].cash,
            hold=state.balances[i][account_id].hold,
            collateral=cut_to_word(collateral_total(state, account_id, i)[0]),
        )
        for i in range(1, state.currency_count + 1)
    ]


cdef list _currency_totals(const State* state):
    """Issued and present cash, by currency."""
    cdef const Order* order
    cdef const Link* link
    cdef uint32_t currency, i
    held = [0] * (state.currency_count + 1)  # what live orders need
    for i in range(1, state.pool.highest + 1):
        order = &state.pool.orders[i]
        if order.leaves and order.side == SIDE_BUY:
            currency = state.instruments[order.instrument_id].currency_id
            held[currency] += <int64_t>order.price * order.leaves
            if order.flags & ORDER_HAS_FEES:
                held[currency] += state.pool.fees[i].held
    for i in range(1, state.links.highest + 1):
        link = &state.links.links[i]
        if link.link_id:
            held[state.instruments[link.instrument_id].currency_id] += link.correction.cash
    made = []
    for currency in range(1, state.currency_count + 1):
        cash_total = 0
        hold_total = 0
        for i in range(1, state.numbers.account_count + 1):
            cash_total += state.balances[currency][i].cash
            hold_total += state.balances[currency][i].hold
        made.append(
            CurrencyTotals(
                currency_id=currency,
                cash_issued=state.currencies[currency].issued,
                cash_total=cash_total,
                hold_total=hold_total,
                hold_of_orders=held[currency],
            )
        )
    return made


cdef uint32_t _basis_points(uint32_t collar) noexcept nogil:
    return 0 if collar & COLLAR_IN_TICKS else collar


cdef uint32_t _ticks(uint32_t collar) noexcept nogil:
    return collar ^ COLLAR_IN_TICKS if collar & COLLAR_IN_TICKS else 0


cdef object _instrument_view(State* state, uint32_t instrument_id):
    cdef const Instrument* instrument = &state.instruments[instrument_id]
    cdef const EarlierScales* earlier = &state.earlier_scales[instrument_id]
    cdef const Call* call = &state.calls.calls[instrument_id]
    cdef uint64_t i
    return InstrumentView(
        instrument_id=instrument_id,
        symbol=_text_of(&instrument.symbol, 8),
        lot_size=instrument.lot_size,
        tick_size=instrument.tick_size,
        price_scale=instrument.price_scale,
        reference_price=instrument.reference_price,
        last_price=instrument.last_price,
        price_collar_bps=_basis_points(instrument.price_collar),
        market_collar_bps=_basis_points(instrument.market_collar),
        phase=published_phase(state, instrument),
        is_killed=instrument.is_killed != 0,
        restriction=instrument.restriction,
        currency_id=instrument.currency_id,
        tick_table=instrument.tick_table,
        price_collar_ticks=_ticks(instrument.price_collar),
        market_collar_ticks=_ticks(instrument.market_collar),
        quantity_scale=instrument.quantity_scale,
        new_shares=instrument.new_shares if instrument.is_split else 1,
        old_shares=instrument.old_shares if instrument.is_split else 1,
        earlier_scales=tuple(
            [(earlier.end_ns[i], earlier.quantity_scale[i]) for i in range(earlier.count)]
        ),
        is_delisted=instrument.is_delisted != 0,
        dividend_count=instrument.dividend_count,
        has_bands=instrument.has_bands != 0,
        volatility_auction_ns=call.pause_ns,
        has_auction_end=timer_due(&state.calls.timers, instrument_id) != 0 or call.stage != 0,
        band_bps=(call.static_bps, call.dynamic_bps),
        isin=_text_of(state.isins[instrument_id].words, ISIN_BYTES),
        halt_rank=call.halt_rank,
        phase_without_kill=instrument.phase if is_masked(state, instrument) else 0,
        phase_after_auction=call.delayed_phase,
        halted_auction=_halted_auction(instrument, call),
    )


cdef uint8_t _halted_auction(const Instrument* instrument, const Call* call) noexcept:
    if instrument.phase != PHASE_HALTED and instrument.phase != PHASE_CANCEL_ONLY:
        return 0
    if call.first_for[0]:
        return PHASE_OPENING_AUCTION
    return PHASE_CLOSING_AUCTION if call.first_for[1] else 0


cdef object _tick_table_view(State* state, uint32_t table_id):
    cdef const TickTable* table = &state.tick_tables[table_id]
    return TickTableView(
        table_id=table_id,
        name=_text_of(&table.name, 8),
        prices=[table.rows[i].price for i in range(table.row_count)],
        ticks=[table.rows[i].tick for i in range(table.row_count)],
    )


cdef object _firm_view(State* state, uint32_t account_id):
    cdef const Account* account = &state.accounts[account_id]
    return FirmView(
        account_id=account_id,
        participant_id=account.participant_id,
        firm=_text_of(&account.firm, 4),
        name=_text_of(&state.identities.account_names[account_id], 32),
    )


cdef object _user_view(State* state, uint32_t user_id):
    cdef const User* user = &state.users[user_id]
    return UserView(
        user_id=user_id,
        participant_id=user.participant_id,
        name=_text_of(user.name, 16),
        salt=_bytes_of(user.salt, 16),
        key_hash=_bytes_of(user.key_hash, 32),
        entitlements=_entitlements(state, user_id),
        names_of=user.names_of,
        credentials=_credential_views(state, user_id),
        is_disabled=user.is_disabled != 0,
        login_epoch=user.login_epoch,
    )


cdef dict _entitlements(const State* state, uint32_t user_id):
    """Return a user's grants by account. Most are 0, so eight are skipped at a time."""
    cdef const uint8_t* grants = grant_of(state, user_id, 0)
    cdef uint32_t end = state.numbers.account_count + 1
    cdef uint32_t account_id = 0
    cdef uint64_t word
    found = {}
    while account_id < end:
        if account_id + 8 <= end:
            memcpy(&word, &grants[account_id], 8)
            if word == 0:
                account_id += 8
                continue
        if grants[account_id]:
            found[account_id] = grants[account_id] & ~GRANT_DISABLED
        account_id += 1
    return found


cdef list _credential_views(const State* state, uint32_t user_id):
    """A user's credentials by place; salt and verifier of place 0 are in `User`."""
    cdef const User* user = &state.users[user_id]
    cdef const Credential* credential
    cdef uint32_t place, kind
    views = []
    for place in range(<uint32_t>CREDENTIALS):
        credential = credential_at(&state.identities, user_id, place)
        kind = <uint32_t>credential.kind
        if place:
            words = _bytes_of(credential.salt, 16), _bytes_of(credential.verifier, 32)
        else:
            words = _bytes_of(user.salt, 16), _bytes_of(user.key_hash, 32)
        if kind:
            views.append(CredentialView(place=place, kind=kind, salt=words[0], verifier=words[1]))
    return views


cdef object _session_view(State* state, uint32_t session_id):
    cdef const Session* session = &state.sessions[session_id]
    cdef const SessionTerms* terms = &state.identities.sessions[session_id]
    return SessionView(
        session_id=session_id,
        user_id=session.user_id,
        protocol=session.protocol,
        default_account_id=session.default_account_id,
        conn_epoch=session.conn_epoch,
        is_logged_in=session.is_logged_in != 0,
        client_seq=session.client_seq,
        out_seq=session.out_seq,
        last_user_ref_num=session.last_user_ref_num,
        gateway_id=session.gateway_id,
        is_killed=session.is_killed != 0,
        live_orders=session.live_orders,
        limits=_limits_view(&state.session_limits[session_id]),
        options=session.options,
        version=terms.version,
        time_digits=terms.time_digits,
        settings=terms.settings,
        name=_text_of(&terms.name, 32),
    )


cdef object _limits_view(const Limits* limits, uint64_t by_officer=0):
    cdef int64_t values[LIMIT_VALUES]
    cdef uint32_t place
    cdef list fields = [
        limits.own, limits.short_sale, limits.max_open_orders, limits.max_exposure,
        limits.duplicate_window_ns, limits.order_rate, limits.cancel_reserve, limits.rate_window_ns,
        by_officer & LIMITS_OF_ACCOUNTS, limits.short_collateral != 0,
    ]
    values_from_limits(values, limits)
    for place in range(<uint32_t>AT_APPENDED, <uint32_t>LIMIT_VALUES):
        if bit_of_value(place) & LIMITS_OF_SWITCHES:
            fields.append(values[place] != 0)
        else:
            fields.append(values[place])
    return LimitsView(*fields)


cdef object _day_limits_view(const State* state, uint32_t account_id):
    """The daily limits and their usage, or the defaults for account 0."""
    cdef const DayLimits* limits = &state.day_usage.limits[account_id]
    cdef int64_t used[DAY_LIMITS]
    day_used(state, account_id, used)
    return DayLimitsView(
        max_day_loss=limits.most[0],
        max_day_value=limits.most[1],
        max_day_fills=limits.most[2],
        own=limits.own,
        day_loss=used[0],
        day_value=used[1],
        day_fills=used[2],
        tripped_by=limits.tripped_by,
        tripped_used=limits.tripped_used,
        tripped_limit=limits.tripped_limit,
        by_officer=officer_mask(state, account_id) >> DAY_SHIFT & DAY_LIMIT_ALL,
        day_loss_from_close=state.day_basis.accounts[account_id].is_from_close != 0,
    )


cdef dict _default_views(const State* state):
    """The default limits; nothing before a genesis."""
    if not state.numbers.has_genesis:
        return {}
    return {
        "account_defaults": _limits_view(&state.account_limits[0]),
        "session_defaults": _limits_view(&state.session_limits[0]),
        "day_limit_defaults": _day_limits_view(state, 0),
        "default_limits": [
            state.accounts[0].max_order_qty, state.accounts[0].max_order_value,
            state.accounts[0].long_limit, state.accounts[0].short_limit,
        ],
    }


cdef list _position_views(State* state, uint32_t account_id):
    cdef uint32_t slot = state.positions.last_of_account[account_id]
    by_instrument = {}
    while slot:
        by_instrument[state.positions.positions[slot].instrument_id] = _position_view(state, slot)
        slot = state.positions.earlier_of_account[slot]
    return [by_instrument[instrument_id] for instrument_id in sorted(by_instrument)]


cdef object _position_view(State* state, uint32_t slot):
    cdef const Position* position = &state.positions.positions[slot]
    return PositionView(
        instrument_id=position.instrument_id,
        qty=position.qty,
        open_buy_qty=position.open_qty[BOOK_BIDS],
        open_sell_qty=position.open_qty[BOOK_ASKS],
        held_qty=held_qty(position),
        cost=position.cost,
        realised=position.realised,
        unrealised=_unrealised(&state.instruments[position.instrument_id], position),
        restriction=position.restriction,
    )


cdef object _unrealised(const Instrument* instrument, const Position* position):
    """The profit of closing at the reference price; 0 if there is none."""
    cdef object reference = reference_of(instrument)  # Python's numbers: the product may be large
    cdef object qty = position.qty
    cdef object profit = reference * qty - position.cost if reference else 0
    return max(-INT64_MAX, min(profit, INT64_MAX))  # A message has no larger numbers.


cdef object _order_view(const State* state, uint32_t slot):
    cdef const Order* order = &state.pool.orders[slot]
    cdef const Stop* stop = &state.triggers.stops[slot]
    cdef const Peg* peg = &state.pegs.pegs[slot]
    cdef bint is_waiting = order.flags & ORDER_STOP != 0
    cdef bint is_peg = order.flags & ORDER_PEG != 0
    cdef bint is_named = order.flags & ORDER_NAMED != 0
    cdef bint is_linked = order.flags & ORDER_LINKED != 0
    cdef uint32_t display_qty = peak_of(state, slot)
    cdef bint is_hidden = hides(state, slot)
    if order.flags & ORDER_DORMANT and order.flags & ORDER_HAS_TERMS:
        # These take effect when the order is released.
        is_hidden = state.pool.terms[slot].hides
        if state.pool.terms[slot].display_qty < order.leaves:
            display_qty = state.pool.terms[slot].display_qty
    return OrderView(
        order_id=root_of(state, order).order_id if is_named else order.order_id,
        session_id=order.session_id,
        user_ref_num=order.user_ref_num,
        account_id=order.account_id,
        instrument_id=order.instrument_id,
        side=order.side,
        ord_type=type_of(state, slot),
        time_in_force=order.time_in_force,
        price=order.price,
        leaves_qty=order.leaves,
        cum_qty=order.cum,
        display_qty=display_qty,
        is_hidden=is_hidden,
        public_id=(said_public_id(state, order) if is_named else public_id_of(&state.pool, order)),
        stop_price=stop.price if is_waiting and not waits_for_slice(state, slot) else 0,
        trail=stop.trail if is_waiting else 0,
        trigger=stop.trigger if is_waiting else 0,
        peg_offset=peg.offset if is_peg else 0,
        pegged_price=peg.price if is_peg else 0,
        link_id=state.links.members[slot].link_id if is_linked else 0,
        link_bits=state.links.members[slot].bits if is_linked else 0,
        is_dormant=order.flags & ORDER_DORMANT != 0,
        first_stop=stop.first if is_waiting else 0,
        expires_ns=timer_due(&state.timers, slot),
    )


cdef object _order_details(const State* state, uint32_t slot):
    cdef const Order* order = &state.pool.orders[slot]
    cdef bint is_named = order.flags & ORDER_NAMED != 0
    cdef const uint64_t* name = state.order_names.in_force[slot].text
    cdef Py_ssize_t name_bytes = sizeof(state.order_names.in_force[slot].text)
    cdef OrderTerms terms = state.pool.terms[slot]
    return OrderDetails(
        view=_order_view(state, slot),
        client_order_id=_text_of(name, name_bytes) if is_named else None,
        value=root_of(state, order).value if is_named else 0,
        fee_account_id=state.pool.fees[slot].fee_account_id if order.flags & ORDER_HAS_FEES else 0,
        terms=<dict>terms if order.flags & ORDER_HAS_TERMS else {},
    )


cdef list _level_views(State* state, uint32_t instrument_id, uint32_t side, uint32_t depth):
    cdef LevelWalk walk
    cdef uint32_t level, slot, count
    views = []
    level_start(&walk, &state.levels, &state.instruments[instrument_id].book.ladders[side])
    level = level_next(&walk)
    while level and len(views) < depth:
        count = 0
        slot = state.levels.levels[level].head
        while slot:
            count += 1
            slot = state.pool.orders[slot].next
        views.append(
            LevelView(
                price=state.levels.levels[level].price,
                qty=state.levels.levels[level].qty,
                order_count=count,
            )
        )
        level = level_next(&walk)
    return views
