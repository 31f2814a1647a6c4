"""Pays a cash dividend or delists an instrument, and checks the idempotency key of a split.

oms/reference/admin/corporate_actions.py has the rule. The work of a command grows with the number
of accounts and with the instrument's orders, but not with the positions in other instruments.
"""

from libc.string cimport memset

from oms._core.admin.dividend_orders cimport Dividend, lower_orders
from oms._core.admin.order_list cimport Listed, list_orders
from oms._core.admin.isins cimport forget_taken_isin
from oms._core.admin.payment_keys cimport (
    answer_repeat, are_keys_lasting, keyed_add, keyed_find, lacks_key_room,
)
from oms._core.admin.scale_admin cimport is_shut, position_of
from oms._core.admin.split cimport apply_split_shares
from oms._core.books.calls cimport Call
from oms._core.books.order_pool cimport Order
from oms._core.books.triggers cimport Watch
from oms._core.checks.collateral cimport review_collateral
from oms._core.events.order_events cimport Top, book_top, order_canceled, top_changed, top_of
from oms._core.layout.types cimport *
from oms._core.state.day_usage cimport skip_realised
from oms._core.state.directory cimport Instrument, reference_of
from oms._core.state.ledger cimport Position
from oms._core.state.state cimport State, add_event, bad, has_instrument
from oms._core.state.state_parts cimport KeyedPosting
from oms._core.trading.cost_replay cimport cut_to_money
from oms._core.trading.day_basis cimport day_cost_of, is_measured, store_day
from oms._core.trading.links cimport settle_links
from oms._core.trading.phase_change cimport change_phase, has_turns_left
from oms._core.trading.removal cimport remove_order


cdef inline uint8_t apply_corporate_action(
    State* state, const CorporateRecord* record
) noexcept nogil:
    """Apply PAY_DIVIDEND or DELIST at most once for each idempotency key."""
    cdef const KeyedPosting* known = keyed_find(state, record.key)
    cdef KeyedPosting action
    cdef uint8_t reason
    memset(&action, 0, sizeof(KeyedPosting))
    action.key = record.key
    action.kind = record.kind
    action.instrument_id = record.instrument_id
    action.amount = record.amount
    if known != NULL:
        return answer_repeat(state, known, &action)
    if record.key and lacks_key_room(state, 1):
        return REJECT_KEYS_FULL
    reason = check_action(state, record)
    if reason == REJECT_NONE:
        reason = carry_out_action(state, record)
    if reason == REJECT_NONE:
        keyed_add(state, &action)
    return reason


cdef inline uint8_t apply_split(State* state, const SplitRecord* record) noexcept nogil:
    """Apply SPLIT_SHARES. From rule version 11 on, a repeated idempotency key has no effect."""
    cdef const KeyedPosting* known = keyed_find(state, record.key)
    cdef KeyedPosting action
    cdef uint8_t reason
    if record.key == 0 or not are_keys_lasting(state):
        return apply_split_shares(state, record)
    memset(&action, 0, sizeof(KeyedPosting))
    action.key = record.key
    action.kind = record.kind
    action.instrument_id = record.instrument_id
    action.amount = record.new_shares
    action.cost = record.old_shares
    if known != NULL:
        return answer_repeat(state, known, &action)
    if lacks_key_room(state, 1):
        return REJECT_KEYS_FULL
    reason = apply_split_shares(state, record)
    if reason == REJECT_NONE:
        keyed_add(state, &action)
    return reason


cdef inline uint8_t apply_relist(State* state, const CorporateRecord* record) noexcept nogil:
    """Clear an instrument's delisted flag, so that it can leave the phase CLOSED again."""
    if not has_instrument(state, record.instrument_id):
        return REJECT_UNKNOWN_ID
    state.instruments[record.instrument_id].is_delisted = 0
    forget_taken_isin(state, record.instrument_id)
    return REJECT_NONE


cdef inline int64_t power_of_ten(uint32_t exponent) noexcept nogil:
    cdef int64_t power = 1
    cdef uint32_t _i
    for _i in range(exponent):
        power *= 10
    return power


cdef inline int64_t price_unit(const Instrument* instrument) noexcept nogil:
    """Return one price unit of the instrument as an amount per share, in 10^-6 of its currency."""
    return power_of_ten(PER_SHARE_SCALE - instrument.price_scale)


cdef inline wide payment_for(int64_t position, int64_t per_share, int64_t unit) noexcept nogil:
    """Return the cash that a position receives at `per_share`, rounded toward zero.

    The instrument's price scale and quantity scale add up to the scale of money, so the price unit
    `unit` is also the divisor that converts the product into money.
    """
    cdef wide size = <wide>max(position, -position) * per_share // unit
    return size if position >= 0 else -size


cdef inline bint is_beyond_money(wide amount) noexcept nogil:
    return amount > MONEY_MAX or amount < -<wide>MONEY_MAX


cdef inline uint8_t check_action(State* state, const CorporateRecord* record) noexcept nogil:
    """Return the reject reason if a dividend or delisting is invalid for the instrument now."""
    cdef bint is_dividend = record.kind == LATER_PAY_DIVIDEND
    cdef const Instrument* instrument
    if not has_instrument(state, record.instrument_id):
        return REJECT_UNKNOWN_ID
    instrument = &state.instruments[record.instrument_id]
    if instrument.is_delisted:
        return REJECT_DELISTED
    if record.key == 0:
        return bad(state, &record.key)
    if record.amount < is_dividend or record.amount > price_unit(instrument) * PRICE_MAX:
        return bad(state, &record.amount)
    if has_turns_left(state, record.instrument_id) or not is_shut(state, record.instrument_id):
        return REJECT_NOT_IN_PHASE
    if is_dividend and reference_of(instrument) == 0:
        return REJECT_NO_REFERENCE_PRICE
    if is_dividend and record.amount >= reference_of(instrument) * price_unit(instrument):
        return bad(state, &record.amount)
    return REJECT_NONE


cdef inline bint is_too_much(const State* state, const CorporateRecord* record) noexcept nogil:
    """Return whether a payment, a balance or the issued cash would exceed the range of money."""
    cdef const Instrument* instrument = &state.instruments[record.instrument_id]
    cdef int64_t unit = price_unit(instrument)
    cdef wide issued = state.currencies[instrument.currency_id].issued
    cdef const Position* position
    cdef wide payment
    cdef uint32_t i
    for i in range(1, state.numbers.account_count + 1):
        position = position_of(state, i, record.instrument_id)
        if position == NULL or position.qty == 0:
            continue
        payment = payment_for(position.qty, record.amount, unit)
        if is_beyond_money(payment) or is_beyond_money(instrument.balances[i].cash + payment):
            return True
        issued += payment
    return is_beyond_money(issued)


cdef inline uint8_t carry_out_action(State* state, const CorporateRecord* record) noexcept nogil:
    cdef uint8_t reason = REJECT_NONE
    cdef uint32_t count
    cdef Listed* listed = list_orders(state, record.instrument_id, &count)
    if count > MATCHES_MAX:
        reason = REJECT_CAPACITY
    elif is_too_much(state, record):
        reason = bad(state, &record.amount)
    else:
        # Trades up to this match ID can no longer be busted.
        state.instruments[record.instrument_id].scaled_match_id = state.numbers.match_id
        if record.kind == LATER_PAY_DIVIDEND:
            pay_dividend(state, record, listed, count)
        else:
            delist(state, record, listed, count)
    release_scratch(listed)
    return reason


cdef inline void pay_dividend(
    State* state, const CorporateRecord* record, const Listed* listed, uint32_t count
) noexcept nogil:
    cdef Instrument* instrument = &state.instruments[record.instrument_id]
    cdef int64_t unit = price_unit(instrument)
    cdef Dividend dividend
    dividend.instrument = instrument
    dividend.instrument_id = record.instrument_id
    dividend.fall = (record.amount + unit - 1) // unit
    dividend.is_small = record.amount < DIVIDEND_FOR_ORDERS_MIN
    announce(state, record, dividend.fall)
    lower_orders(state, &dividend, listed, count)
    lower_prices(state, record.instrument_id, dividend.fall)
    instrument.dividend_count = instrument.dividend_count % 0xFFFF + 1
    pay_holders(state, record, dividend.fall)


cdef inline int64_t fallen(int64_t price, int64_t fall) noexcept nogil:
    """Return `price` lowered by `fall`, but at least 1. A price of 0 means none and stays 0."""
    return max(price - fall, 1) if price else 0


cdef inline void lower_prices(State* state, uint32_t instrument_id, int64_t fall) noexcept nogil:
    cdef Instrument* instrument = &state.instruments[instrument_id]
    cdef Call* call = &state.calls.calls[instrument_id]
    cdef Watch* watch = &state.triggers.watches[instrument_id]
    instrument.last_price = fallen(instrument.last_price, fall)
    instrument.reference_price = fallen(instrument.reference_price, fall)
    call.band_reference = fallen(call.band_reference, fall)
    watch.seen = <uint32_t>instrument.last_price
    watch.low = <uint32_t>fallen(watch.low, fall)
    watch.high = <uint32_t>fallen(watch.high, fall)
    watch.base = <uint32_t>fallen(watch.base, fall)


cdef inline void delist(
    State* state, const CorporateRecord* record, const Listed* listed, uint32_t count
) noexcept nogil:
    cdef Instrument* instrument = &state.instruments[record.instrument_id]
    announce(state, record, 0)
    cancel_listed(state, record.instrument_id, listed, count)
    pay_holders(state, record, 0)
    instrument.shares_issued = 0
    instrument.is_delisted = 1
    state.calls.calls[record.instrument_id].halt_rank = 0
    change_phase(state, record.instrument_id, PHASE_CLOSED)
    # The flag is still set if the instrument was already closed and had orders for an auction.
    if instrument.is_crossable:
        instrument.is_crossable = 0
        book_top(state, instrument, record.instrument_id)


cdef inline void cancel_listed(
    State* state, uint32_t instrument_id, const Listed* listed, uint32_t count
) noexcept nogil:
    """Cancel the listed orders of a delisted instrument.

    Linked orders are settled only after all are canceled, so that all have the reason DELISTED.
    """
    cdef Instrument* instrument = &state.instruments[instrument_id]
    cdef const Order* order
    cdef uint32_t qty, i
    cdef Top before
    top_of(&before, state, instrument)
    for i in range(count):
        order = &state.pool.orders[listed[i].slot]
        qty = order.leaves
        remove_order(state, listed[i].slot)
        order_canceled(state, order, order.price, qty, 0, CANCELED_DELISTED, NULL)
    settle_links(state)
    top_changed(state, instrument, instrument_id, &before)


cdef inline void pay_holders(
    State* state, const CorporateRecord* record, int64_t fall
) noexcept nogil:
    cdef Instrument* instrument = &state.instruments[record.instrument_id]
    cdef int64_t unit = price_unit(instrument)
    cdef Position* position
    cdef EventRecord* event
    cdef int64_t payment
    cdef uint32_t i
    for i in range(1, state.numbers.account_count + 1):
        position = position_of(state, i, record.instrument_id)
        if position == NULL or position.qty == 0:
            continue
        payment = <int64_t>payment_for(position.qty, record.amount, unit)
        instrument.balances[i].cash += payment
        state.currencies[instrument.currency_id].issued += payment
        if payment < 0:
            state.accounts[i].may_owe = 1
        event = action_event(state, EVENT_PAYMENT, record)
        event.account_id = i
        event.price = payment
        event.cl_ord_id[1] = <uint64_t>position.qty
        if record.kind == LATER_PAY_DIVIDEND:
            book_dividend(state, position, payment, fall)
        else:
            book_delisting(state, position, payment)
        skip_realised(&state.day_usage, &state.positions, position)


cdef inline void book_dividend(
    State* state, Position* position, int64_t payment, int64_t fall
) noexcept nogil:
    cdef wide day_cost
    position.realised = cut_to_money(<wide>position.realised + payment)
    if is_measured(state, position):
        day_cost = day_cost_of(state, position) - <wide>position.qty * fall
        store_day(state, position, position.qty, cut_to_money(day_cost))


cdef inline void book_delisting(State* state, Position* position, int64_t payment) noexcept nogil:
    position.realised = cut_to_money(<wide>position.realised + payment - position.cost)
    position.qty = 0
    position.cost = 0
    review_collateral(state, position)
    if is_measured(state, position):
        store_day(state, position, 0, 0)


cdef inline void announce(State* state, const CorporateRecord* record, int64_t fall) noexcept nogil:
    cdef EventRecord* event = action_event(state, EVENT_CORPORATE_ACTION, record)
    event.price = reference_of(&state.instruments[record.instrument_id])
    event.cl_ord_id[1] = <uint64_t>fall


cdef inline EventRecord* action_event(
    State* state, uint8_t kind, const CorporateRecord* record
) noexcept nogil:
    """Write an event with the fields that CORPORATE_ACTION and PAYMENT share."""
    cdef EventRecord* event = add_event(state, kind)
    event.reason = record.kind
    event.instrument_id = record.instrument_id
    event.order_id = <uint64_t>record.amount
    event.cl_ord_id[0] = record.key
    return event
