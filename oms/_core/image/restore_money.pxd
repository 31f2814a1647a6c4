"""Restores currencies, postings, fees, trades and limits from a snapshot.

Called by the restore. Promises: as in restore.pxd; what is held for fees is added to the accounts'
holds again.
"""

from oms._core.admin.currencies cimport is_code
from oms._core.admin.postings cimport is_money
from oms._core.admin.risk_admin cimport wrong_of_rate
from oms._core.books.order_pool cimport FeeTerms, Order
from oms._core.image.limits_image cimport get_limits
from oms._core.image.reader cimport Reader, expect, get, get_block, get_money, get_up_to
from oms._core.image.restore_room cimport reserved_place
from oms._core.layout.types cimport *
from oms._core.state.ledger cimport Account, position_find
from oms._core.state.limits cimport Recent
from oms._core.state.state cimport (
    State, balance_of, balances_open, has_account, has_instrument, keyed_count, ring_of, session_of,
    trades_open,
)
from oms._core.state.state_parts cimport Currency, FeeSchedule, KeyedPosting, TradeRecord, TradeSide
from oms._core.state.trades cimport first_trade

cdef inline void read_currencies(State* state, Reader* reader) noexcept nogil:
    cdef uint32_t count, i
    state.currencies_max = <uint32_t>get_up_to(reader, CURRENCIES_MAX)
    count = <uint32_t>get_up_to(reader, state.currencies_max)
    expect(reader, count != 0)
    if not reader.is_sound:
        return
    get_block(reader, &state.currencies[1], count * sizeof(Currency))
    for i in range(1, count + 1):
        expect(reader, is_currency_good(&state.currencies[i]))
        if i > 1:
            balances_open(state, i)
    expect(reader, state.currencies[1].rate == CURRENCY_RATE_ONE)


cdef inline bint is_currency_good(const Currency* currency) noexcept nogil:
    return (
        (currency.code == 0 or (currency.code >> 32 == 0 and is_code(<uint32_t>currency.code)))
        and currency.rate >= 1 and currency.rate <= CURRENCY_RATE_MAX
    )


cdef inline void read_keyed(State* state, Reader* reader) noexcept nogil:
    """Read the ring of keyed postings; no key is 0."""
    cdef KeyedPosting* posting
    cdef bint is_cash
    cdef uint32_t i
    state.keys_taken = get_up_to(reader, <uint64_t>1 << 62)
    get_block(reader, state.keyed, keyed_count(state) * sizeof(KeyedPosting))
    if not reader.is_sound:
        state.keys_taken = 0
    for i in range(keyed_count(state)):
        posting = &state.keyed[i]
        is_cash = is_money(<uint8_t>posting.kind, posting.instrument_id)
        expect(reader, posting.key != 0 and (posting.currency_id != 0) == is_cash)
        expect(reader, posting.currency_id <= state.currency_count)


cdef inline bint is_rate_good(int32_t rate) noexcept nogil:
    return -FEE_RATE_MAX <= rate <= FEE_RATE_MAX


cdef inline void read_fees(State* state, Reader* reader) noexcept nogil:
    """Read the fee schedules, and check that every account's is one of them."""
    cdef const FeeSchedule* schedule
    cdef uint32_t i
    state.fee_count = <uint32_t>get_up_to(reader, FEE_SCHEDULES_MAX)
    get_block(reader, &state.fees[1], state.fee_count * sizeof(FeeSchedule))
    for i in range(1, state.fee_count + 1):
        schedule = &state.fees[i]
        expect(reader, is_rate_good(schedule.maker_rate) and is_rate_good(schedule.taker_rate))
        expect(reader, has_account(state, schedule.fee_account_id) and schedule.reserved == 0)
    for i in range(1, state.numbers.account_count + 1):
        expect(reader, state.accounts[i].fee_schedule <= state.fee_count)


cdef inline void read_fee_terms(
    State* state, Reader* reader, const Order* order, uint32_t slot
) noexcept nogil:
    cdef FeeTerms* terms = &state.pool.fees[slot]
    cdef uint64_t word = get(reader)
    terms.maker_rate = <int32_t><uint32_t>word
    terms.taker_rate = <int32_t><uint32_t>(word >> 32)
    expect(reader, is_rate_good(terms.maker_rate) and is_rate_good(terms.taker_rate))
    word = get(reader)
    terms.fee_account_id = <uint32_t>word
    terms.carry = <uint32_t>(word >> 32)
    expect(reader, has_account(state, terms.fee_account_id) and terms.carry < 10000000)
    terms.held = get_money(reader)
    if reader.is_sound:
        balance_of(state, order).hold += terms.held


cdef inline void read_trades(State* state, Reader* reader) noexcept nogil:
    """Read the trades that can be busted, and check that all that they refer to exists."""
    cdef TradeRecord image
    cdef const TradeSide* side
    cdef uint32_t i
    trades_open(state, <uint32_t>get_up_to(reader, TRADES_MAX))
    state.day_match_id = get_up_to(reader, state.numbers.match_id)
    while get(reader) == 1:
        image.match_id = 0
        get_block(reader, &image, sizeof(TradeRecord))
        expect(reader, state.trades_max != 0 and has_instrument(state, image.instrument_id))
        expect(reader, image.match_id >= first_trade(state))
        expect(reader, image.match_id <= state.numbers.match_id and image.is_busted <= 1)
        expect(reader, image.is_from_call <= image.has_price_before <= 1)
        expect(reader, image.is_sale_first <= image.has_price_before)
        expect(reader, image.price_before <= <uint32_t>PRICE_MAX * image.has_price_before)
        for i in range(2):
            side = &image.sides[i]
            expect(reader, has_account(state, side.account_id))
            expect(reader, side.is_measured <= (state.numbers.rule_version >= RULES_BUST_REPLAY))
            expect(reader, side.fee_account_id <= state.numbers.account_count)
            expect(reader, session_of(state, side.session_id) != NULL)
            reserved_place(state, reader, side.name)
            if not reader.is_sound or (
                position_find(&state.positions, side.account_id, image.instrument_id) == 0
            ):
                reader.is_sound = False
                return
        state.trades[image.match_id % state.trades_max] = image
        state.traded_instruments[image.match_id % state.trades_max] = image.instrument_id


cdef inline void read_limits(State* state, Reader* reader) noexcept nogil:
    """Read the defaults, then each account's limits with its recent orders, then the sessions'."""
    cdef Account* defaults = &state.accounts[0]
    cdef uint32_t i
    defaults.max_order_qty = <int64_t>get(reader)
    defaults.max_order_value = <int64_t>get(reader)
    defaults.long_limit = <int64_t>get(reader)
    defaults.short_limit = <int64_t>get(reader)
    for i in range(state.numbers.account_count + 1):
        read_one(state, reader, &state.account_limits[i], known_limits(state.numbers.rule_version))
        if not reader.is_sound:
            return
        read_recents(state, reader, i)
    for i in range(state.numbers.session_count + 1):
        read_one(state, reader, &state.session_limits[i], LIMITS_OF_SESSIONS)
        expect(reader, state.session_limits[i].count == 0)


cdef inline void read_one(
    State* state, Reader* reader, Limits* limits, uint32_t fields
) noexcept nogil:
    cdef int64_t window
    get_limits(reader, limits, fields)
    window = limits.rate_window_ns
    expect(
        reader,
        wrong_of_rate(limits.order_rate, limits.cancel_reserve, limits.rate_window_ns) == 0,
    )
    if not reader.is_sound:
        return
    expect(reader, limits.used_ns >= 0 and limits.used_ns <= state.numbers.last_timestamp)
    expect(reader, limits.used_cancels >= 0 and limits.used_orders >= 0)
    expect(reader, limits.used_cancels <= limits.cancel_reserve * window)
    expect(reader, limits.used_orders <= (limits.order_rate - limits.cancel_reserve) * window)
    expect(reader, limits.count <= state.capacities.duplicates_max)
    if not reader.is_sound:
        limits.count = 0


cdef inline void read_recents(State* state, Reader* reader, uint32_t account_id) noexcept nogil:
    cdef Recent* ring = ring_of(state, account_id)
    cdef uint32_t i
    for i in range(state.account_limits[account_id].count):
        get_block(reader, &ring[i], sizeof(Recent))
        expect(reader, ring[i].at_ns >= 0 and ring[i].at_ns <= state.numbers.last_timestamp)
        expect(reader, has_instrument(state, ring[i].instrument_id))
