"""Hashes currencies, fees, tick tables, recorded trades and keyed postings.

Called by the digest and by the scrub.
"""

from oms._core.books.order_pool cimport FeeTerms
from oms._core.events.order_sums cimport sums_at_fill
from oms._core.image.day_basis_image cimport day_before
from oms._core.image.digest_names cimport hash_echo
from oms._core.image.sums_image cimport hash_order_sums
from oms._core.layout.types cimport *
from oms._core.state.hash cimport Hash, take
from oms._core.state.order_names cimport NAME_HAD_ECHO, OrderName
from oms._core.state.key_table cimport KeptKey, key_at
from oms._core.state.state cimport State, keyed_count, size_of_table
from oms._core.state.state_parts cimport (
    KeyedPosting, PositionBefore, TickTable, TradeRecord, TradeSide,
)
from oms._core.state.trades cimport ended_by, link_of_fill, side_place, trade_find


cdef inline void hash_currencies(Hash* hash_, const State* state) noexcept nogil:
    cdef uint32_t i
    take(hash_, state.currency_count)
    for i in range(1, state.currency_count + 1):
        take(hash_, state.currencies[i].code)
        take(hash_, <uint64_t>state.currencies[i].rate)
        take(hash_, <uint64_t>state.currencies[i].issued)


cdef inline void hash_fees(Hash* hash_, const State* state) noexcept nogil:
    cdef uint32_t i
    take(hash_, state.fee_count)
    for i in range(1, state.fee_count + 1):
        take(hash_, <uint64_t><int64_t>state.fees[i].maker_rate)
        take(hash_, <uint64_t><int64_t>state.fees[i].taker_rate)
        take(hash_, state.fees[i].fee_account_id)


cdef inline void hash_tick_tables(Hash* hash_, const State* state) noexcept nogil:
    cdef const TickTable* table
    cdef uint32_t i
    cdef uint64_t row
    take(hash_, state.tick_table_count)
    for i in range(1, state.tick_table_count + 1):
        table = &state.tick_tables[i]
        each(take, hash_, table.name, table.row_count)
        for row in range(table.row_count):
            each(take, hash_, table.rows[row].price, table.rows[row].tick)


cdef inline void hash_trades(
    Hash* hash_, const State* state, uint64_t first, uint64_t last
) noexcept nogil:
    cdef const TradeRecord* trade
    cdef const TradeSide* side
    cdef const PositionBefore* before
    cdef uint64_t match_id
    cdef uint32_t i
    for match_id in range(first, last + 1):
        trade = trade_find(state, match_id)
        if trade == NULL:
            continue
        each(
            take, hash_, trade.match_id, trade.price, trade.qty, trade.instrument_id,
            trade.is_busted,
        )
        if trade.has_price_before:
            each(take, hash_, trade.price_before, trade.is_from_call, trade.is_sale_first)
        for i in range(2):
            side = &trade.sides[i]
            each(
                take, hash_, side.order_id, side.fee, side.fee_account_id, side.account_id,
                side.user_ref_num, side.session_id, side.side | <uint32_t>side.is_measured << 16,
            )
            if trade.has_price_before:
                before = &state.positions_before[side_place(state, match_id, i)]
                each(take, hash_, before.qty, before.cost)
            before = day_before(state, match_id, i)
            if before != NULL:
                each(take, hash_, before.qty, before.cost)
            if link_of_fill(state, match_id, i) != NULL:
                take(hash_, link_of_fill(state, match_id, i).link_id)
            hash_order_sums(hash_, sums_at_fill(state, match_id, i))
            if side.name:
                take(hash_, side.name)
                hash_last_name(hash_, state, match_id, i)


cdef inline void hash_last_name(
    Hash* hash_, const State* state, uint64_t match_id, uint32_t which
) noexcept nogil:
    """Hash the last client order id of an order that has ended, if this was its last trade."""
    cdef const OrderName* root = ended_by(state, match_id, which)
    cdef size_t place
    cdef uint32_t i
    if root == NULL:
        return
    place = side_place(state, match_id, which)
    for i in range(8):
        take(hash_, state.ended_names[place].text[i])
    if root.said & NAME_HAD_ECHO:
        hash_echo(hash_, &state.order_names.last_echoes[root.root])


cdef inline void hash_fee_terms(Hash* hash_, const FeeTerms* terms) noexcept nogil:
    each(
        take, hash_, terms.maker_rate, terms.taker_rate, terms.fee_account_id, terms.carry,
        terms.held,
    )


cdef inline uint32_t key_count(const State* state) noexcept nogil:
    """Return the number of keys. One of the two tables is always empty."""
    return keyed_count(state) + state.payment_keys.count


cdef inline void hash_keys(
    Hash* hash_, const State* state, uint32_t first, uint32_t last
) noexcept nogil:
    """Hash the keys with those numbers, from 1. From rule version 11 on, the capacities follow."""
    cdef const KeptKey* kept
    cdef uint32_t number, table
    take(hash_, state.keys_taken + state.payment_keys.count)
    for number in range(first, last + 1):
        if state.keys_taken:
            hash_keyed(hash_, &state.keyed[number - 1])
        else:
            kept = key_at(&state.payment_keys, number - 1)
            hash_keyed(hash_, &kept.posting)
            take(hash_, <uint64_t>kept.time_ns)
    if state.numbers.has_genesis and state.numbers.rule_version >= RULES_GROWTH:
        for table in range(<uint32_t>TABLE_ORDERS, <uint32_t>TABLE_PAYMENT_KEYS + 1):
            take(hash_, size_of_table(state, table))
        each(take, hash_, state.currencies_max, state.next_trades_max)


cdef inline void hash_keyed(Hash* hash_, const KeyedPosting* posting) noexcept nogil:
    each(
        take, hash_, posting.key, posting.kind, posting.account_id, posting.instrument_id,
        posting.amount, posting.to_account_id, posting.cost, posting.currency_id,
    )
