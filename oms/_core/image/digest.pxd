"""Hashes the canonical state, in the order of oms/reference/image/digest.py.

Called by the engine class (state) and, part by part, by the scrub. Promises: the same value on
every replica for the same log; no address and no arrangement of a table enters it.
"""

from oms._core.books.calls cimport Call, call_queue_at
from oms._core.books.link_table cimport Link, given_stop_of, link_of
from oms._core.books.order_pool cimport (
    ORDER_DORMANT, ORDER_HAS_ECHO, ORDER_HAS_FEES, ORDER_HAS_RESERVE, ORDER_HAS_SUMS,
    ORDER_HAS_TERMS, ORDER_LINKED, ORDER_MARKET, ORDER_MUST_CLOSE, ORDER_NAMED, ORDER_PEG,
    ORDER_STOP, Order, free_slots, public_id_of,
)
from oms._core.books.peg_list cimport Peg, PegList
from oms._core.books.timers cimport timer_due
from oms._core.books.triggers cimport Stop
from oms._core.checks.hidden cimport hides
from oms._core.checks.order_walk cimport PARTS, OrderWalk, first_order, next_order
from oms._core.image.digest_money cimport (
    hash_currencies, hash_fee_terms, hash_fees, hash_keys, hash_tick_tables, hash_trades, key_count,
)
from oms._core.image.digest_names cimport (
    hash_all_names, hash_echo, hash_name_in_force, hash_terms,
)
from oms._core.image.digest_parties cimport (
    hash_default_limits, hash_limits, hash_parties, hash_positions, hash_sessions, hash_users,
)
from oms._core.image.movements_image cimport hash_movements
from oms._core.image.scales_image cimport hash_earlier_scales
from oms._core.image.sums_image cimport hash_order_sums
from oms._core.layout.types cimport *
from oms._core.state.directory cimport Instrument
from oms._core.state.hash cimport Hash, hash_end, hash_start, take
from oms._core.state.state cimport State, acts_count
from oms._core.state.state_parts cimport ActOutcome, CancelTask
from oms._core.state.trades cimport first_trade


cdef inline uint64_t state_digest(const State* state) noexcept nogil:
    cdef Hash hash_
    cdef uint32_t i
    hash_start(&hash_)
    hash_numbers(&hash_, state)
    hash_instruments(&hash_, state)
    hash_parties(&hash_, state)
    hash_positions(&hash_, state)
    hash_users(&hash_, state)
    hash_sessions(&hash_, state)
    hash_orders(&hash_, state)
    hash_currencies(&hash_, state)
    take(&hash_, state.restating.up_to)
    take(&hash_, state.restating.last_number)
    hash_moving(&hash_, state)
    hash_tasks(&hash_, state)
    hash_keys(&hash_, state, 1, key_count(state))
    hash_fees(&hash_, state)
    hash_tick_tables(&hash_, state)
    take(&hash_, state.trades_max)
    take(&hash_, state.day_match_id)
    hash_trades(&hash_, state, first_trade(state), state.numbers.match_id)
    hash_movements(&hash_, state, 1, state.movements.count)
    if state.numbers.has_genesis:
        hash_default_limits(&hash_, state)
        for i in range(state.numbers.account_count + 1):
            hash_limits(&hash_, state, &state.account_limits[i], i)
        for i in range(state.numbers.session_count + 1):
            hash_limits(&hash_, state, &state.session_limits[i], 0)
    hash_all_names(&hash_, state)
    hash_acts(&hash_, state)
    return hash_end(&hash_)


cdef inline void hash_numbers(Hash* hash_, const State* state) noexcept nogil:
    cdef uint32_t slot = state.pool.free_head
    hash_counters(hash_, state)
    while slot:
        take(hash_, slot)
        slot = state.pool.orders[slot].next


cdef inline void hash_counters(Hash* hash_, const State* state) noexcept nogil:
    each(
        take, hash_, state.numbers.applied_index, state.numbers.last_timestamp,
        state.numbers.event_seq, state.numbers.order_id + 1, state.numbers.match_id + 1,
        state.numbers.trading_date, state.numbers.midnight_ns, state.numbers.is_day_open,
        state.numbers.sweep_slot, state.numbers.cluster_id, state.numbers.rule_version,
        state.numbers.genesis_left, state.numbers.is_killed, state.pool.highest,
        free_slots(&state.pool),
    )
    if state.numbers.names_forgotten:
        each(take, hash_, state.numbers.names_forgotten, state.numbers.name_date)
    if state.history.rules_9_since_ns:
        take(hash_, state.history.rules_9_since_ns)
    if state.rules_10_since_ns:
        take(hash_, state.rules_10_since_ns)
    if state.rules_12_since_ns:
        take(hash_, state.rules_12_since_ns)
    if state.rules_14_since_ns:
        take(hash_, state.rules_14_since_ns)
    if state.history.number:
        each(
            take, hash_, state.history.number, state.history.restored_ns,
            state.history.first_restored_ns,
        )


cdef inline void hash_acts(Hash* hash_, const State* state) noexcept nogil:
    """Hash the directory's version and the outcomes of acts; nothing before rule version 9."""
    cdef const ActOutcome* act
    cdef uint32_t i
    if state.directory_changes or state.acts_taken:
        each(take, hash_, state.directory_changes, state.acts_taken)
    for i in range(acts_count(state)):
        act = &state.acts[i]
        each(
            take, hash_, act.key, act.fingerprint, act.first_event, act.user_id, act.reason,
            act.applied,
        )


cdef inline void hash_moving(Hash* hash_, const State* state) noexcept nogil:
    """Hash an unfinished command for all instruments; nothing if there is none."""
    if state.moving.command == 0:
        return
    each(
        take, hash_, state.moving.command, state.moving.phase | state.moving.rank << 16,
        state.moving.next_id, state.moving.last_id, state.moving.ends_ns,
    )


cdef inline void hash_instruments(Hash* hash_, const State* state) noexcept nogil:
    cdef uint32_t i
    take(hash_, state.numbers.instrument_count)
    for i in range(1, state.numbers.instrument_count + 1):
        hash_instrument(hash_, state, i)


cdef inline void hash_instrument(Hash* hash_, const State* state, uint32_t i) noexcept nogil:
    cdef const Instrument* instrument = &state.instruments[i]
    each(
        take, hash_, i, instrument.symbol, instrument.lot_size, instrument.tick_size,
        instrument.reference_price, instrument.last_price, instrument.price_collar,
        instrument.market_collar, instrument.phase, instrument.price_scale, instrument.currency_id,
        instrument.shares_issued, instrument.topic_seq, instrument.is_killed,
        instrument.restriction, instrument.tick_table,
    )
    hash_call(hash_, state, i)
    if instrument.quantity_scale or instrument.scaled_match_id:
        each(take, hash_, instrument.quantity_scale, instrument.scaled_match_id)
    hash_earlier_scales(hash_, &state.earlier_scales[i])
    if state.isins[i].words[0]:
        each(take, hash_, state.isins[i].words[0], state.isins[i].words[1])
    if instrument.is_split:
        take(hash_, <uint64_t>instrument.new_shares << 32 | instrument.old_shares)
    if instrument.is_delisted or instrument.dividend_count:
        each(take, hash_, instrument.is_delisted, instrument.dividend_count)
    if state.dormant[i].released:
        take(hash_, state.dormant[i].released)
        take(hash_, state.links.links[state.dormant[i].first_released].link_id)
    take(hash_, state.triggers.watches[i].low)
    take(hash_, state.triggers.watches[i].high)
    take(hash_, state.triggers.watches[i].base)
    if state.pegs.lists[i].count:
        hash_peg_list(hash_, state, &state.pegs.lists[i])


cdef inline void hash_call(Hash* hash_, const State* state, uint32_t i) noexcept nogil:
    cdef const Call* call = &state.calls.calls[i]
    each(
        take, hash_, state.instruments[i].is_crossable, timer_due(&state.calls.timers, i),
        call.stage, call.next_phase, call.price, call.volume, call.said_price, call.said_volume,
        call.said_imbalance, call.static_bps, call.dynamic_bps, call.pause_ns, call.band_reference,
        call.is_extended, call.clamp,
    )
    if call.first_match_id:
        each(take, hash_, call.first_match_id, call.standing)
    if call.delayed_phase or call.halt_rank:
        each(take, hash_, call.delayed_phase, call.halt_rank)


cdef inline void hash_orders(Hash* hash_, const State* state) noexcept nogil:
    cdef OrderWalk walk
    cdef uint32_t slot, i, part
    take(hash_, state.pool.live)
    for part in range(<uint32_t>PARTS):
        for i in range(1, state.numbers.instrument_count + 1):
            slot = first_order(&walk, state, i, part)
            while slot:
                hash_order(hash_, state, slot)
                slot = next_order(&walk, slot)


cdef inline void hash_order(Hash* hash_, const State* state, uint32_t slot) noexcept nogil:
    cdef const Order* order = &state.pool.orders[slot]
    cdef const Stop* stop = &state.triggers.stops[slot]
    cdef const Link* link
    each(
        take, hash_, order.order_id, slot, order.session_id, order.user_ref_num, order.account_id,
        order.instrument_id, order.side, order.time_in_force, order.price, order.leaves, order.cum,
        order.capacity, order.cross_type, order.firm, timer_due(&state.timers, slot),
        state.pool.reserves[slot].qty if order.flags & ORDER_HAS_RESERVE else 0,
        state.pool.reserves[slot].peak if order.flags & ORDER_HAS_RESERVE else 0,
        public_id_of(&state.pool, order),
        order.flags & ORDER_MARKET != 0
        or (order.flags & ORDER_STOP != 0 and stop.ord_type == TYPE_MARKET),
        hides(state, slot),
    )
    if order.flags & ORDER_NAMED:
        hash_name_in_force(hash_, &state.order_names.in_force[slot])
    if order.flags & ORDER_HAS_ECHO:
        hash_echo(hash_, &state.order_names.echoes[slot])
    if order.flags & ORDER_HAS_FEES:
        hash_fee_terms(hash_, &state.pool.fees[slot])
    if order.flags & ORDER_HAS_TERMS:
        hash_terms(hash_, &state.pool.terms[slot])
    if order.flags & ORDER_STOP:
        each(
            take, hash_, stop.ord_type, stop.price, stop.trigger, stop.self_trade, stop.is_elected,
            stop.trail, stop.first,
        )
    if order.flags & ORDER_PEG:
        hash_peg(hash_, &state.pegs.pegs[slot])
    if order.flags & ORDER_LINKED:
        link = link_of(&state.links, &state.pool, order)
        each(take, hash_, link.link_id, link.closes)
        if state.numbers.rule_version >= RULES_GUARANTEES:
            each(take, hash_, link.opened, link.entry_price, given_stop_of(&state.links, slot)[0])
    if order.flags & ORDER_HAS_SUMS:
        hash_order_sums(hash_, &state.pool.sums[slot])
    if state.pool.valuations[slot]:
        each(take, hash_, 3, state.pool.valuations[slot])
    if order.flags & ORDER_MUST_CLOSE:
        take(hash_, 2)
    if order.flags & ORDER_DORMANT:
        take(hash_, 1)


cdef inline void hash_peg(Hash* hash_, const Peg* peg) noexcept nogil:
    each(take, hash_, peg.ord_type, peg.offset, peg.self_trade, peg.price)


cdef inline void hash_peg_list(Hash* hash_, const State* state, const PegList* its) noexcept nogil:
    """Hash the progress of an instrument's pass over its pegs."""
    take(hash_, its.bid)
    take(hash_, its.ask)
    take(hash_, state.pool.orders[its.next].order_id if its.next else 0)
    take(hash_, its.is_due_again)


cdef inline void hash_tasks(Hash* hash_, const State* state) noexcept nogil:
    """Hash unfinished mass cancels, oldest first, then queued uncrosses."""
    cdef const CancelTask* task
    cdef uint32_t word, i
    take(hash_, state.work.count)
    for i in range(state.work.count):
        task = &state.work.tasks[i]
        each(
            take, hash_, task.of_session_id, task.of_account_id, task.of_instrument_id, task.side,
            task.last_order_id, task.next_slot, task.last_slot, task.asked_by, task.conn_epoch,
            task.client_seq, task.user_ref_num, task.canceled, task.is_admin, task.is_disconnect,
            task.breach,
        )
        if task.is_question:
            for word in range(8):
                take(hash_, task.client_order_id[word])
    take(hash_, state.calls.count)
    for i in range(state.calls.count):
        take(hash_, call_queue_at(&state.calls, i))
