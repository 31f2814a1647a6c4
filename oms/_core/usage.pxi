# The capacities of the engine's tables and their usage. engine.pyx includes this file.

from oms._core.checks.stop_terms cimport stops_in, trailing_in
from oms._core.state.key_table cimport recent_keys
from oms._core.state.order_names cimport is_name_counted, is_name_over
from oms._core.state.state cimport date_of_names, ring_of, size_of_table
from oms._core.state.trades cimport first_trade

from oms.messages.capacities import key_of as _capacity_key
from oms.messages.enums import Table
from oms.messages.views import TableUsage

cdef dict _CAPACITY_KEYS = {int(table): _capacity_key(table) for table in Table}


cdef dict _capacities(const State* state):
    if not state.numbers.has_genesis:
        return {}
    return {key: size_of_table(state, table) for table, key in _CAPACITY_KEYS.items()}


cdef list _usage(State* state):
    cdef uint32_t table
    if not state.numbers.has_genesis:
        return []
    return [
        TableUsage(
            table, _used(state, table), size_of_table(state, table),
            state.next_trades_max if table == TABLE_TRADES else 0,
        )
        for table in range(<uint32_t>TABLE_ORDERS, <uint32_t>TABLE_CURRENCIES + 1)
        if table != TABLE_PAYMENT_KEYS or state.payment_keys.capacity
    ]


cdef int64_t _used(State* state, uint32_t table) except? -1:
    if table == TABLE_ORDERS:
        return state.pool.live
    if table == TABLE_INSTRUMENTS:
        return state.numbers.instrument_count
    if table == TABLE_PARTICIPANTS:
        return state.numbers.participant_count
    if table == TABLE_ACCOUNTS:
        return state.numbers.account_count
    if table == TABLE_USERS:
        return state.numbers.user_count
    if table == TABLE_SESSIONS:
        return state.numbers.session_count
    if table == TABLE_POSITIONS:
        return state.positions.count
    if table == TABLE_DUPLICATES:
        return _most_recent_orders(state)
    if table == TABLE_PEGS:
        return state.pegs.count
    if table == TABLE_CLIENT_ORDER_IDS:
        return _used_ids(state)
    if table == TABLE_PAYMENT_KEYS:
        return recent_keys(&state.payment_keys, state.numbers.last_timestamp)
    if table == TABLE_TRADES:
        return state.numbers.match_id + 1 - first_trade(state)
    if table == TABLE_CURRENCIES:
        return state.currency_count
    return _most_in_an_instrument(state, table)


cdef uint32_t _most_in_an_instrument(const State* state, uint32_t table) noexcept nogil:
    cdef uint32_t most = 0
    cdef uint32_t i
    for i in range(1, state.numbers.instrument_count + 1):
        if table == TABLE_STOPS:
            most = max(most, stops_in(state, i))
        elif table == TABLE_TRAILING_STOPS:
            most = max(most, trailing_in(state, i))
        else:
            most = max(most, state.pegs.lists[i].shown)
    return most


cdef uint32_t _most_recent_orders(const State* state) noexcept nogil:
    """Return the most orders that any account has within its window for duplicates."""
    cdef const Limits* limits
    cdef uint32_t most = 0
    cdef uint32_t old, i
    for i in range(1, state.numbers.account_count + 1):
        limits = &state.account_limits[i]
        old = 0
        while limits.count - old > most and (
            state.numbers.last_timestamp
            - ring_of(state, i)[(limits.first + old) % state.capacities.duplicates_max].at_ns
            >= limits.duplicate_window_ns
        ):
            old += 1
        most = max(most, limits.count - old)
    return most


cdef int64_t _used_ids(State* state) except? -1:
    """Estimate from a sample how much of the table of client order IDs is in use.

    Only IDs that have not expired count, because expired ones are removed gradually. The result is
    at least twice the count of the largest owner, and at most the table's capacity.
    """
    cdef uint32_t stride = state.order_names.highest // USAGE_SAMPLE + 1
    cdef uint32_t* by_owner = <uint32_t*>calloc(state.numbers.user_count + 1, sizeof(uint32_t))
    cdef uint64_t total = 0
    cdef uint64_t most = 0
    cdef uint32_t place = 1
    cdef uint32_t owner
    cdef bint is_counted
    if by_owner == NULL:
        raise MemoryError
    while place <= state.order_names.highest:
        owner = state.order_names.names[place].owner
        is_counted = is_name_counted(&state.order_names, &state.order_names.names[place])
        if owner and is_counted and not is_name_over(
            &state.order_names, place, date_of_names(state), state.numbers.last_timestamp
        ):
            total += 1
            by_owner[owner] += 1
            most = max(most, <uint64_t>by_owner[owner])
        place += stride
    free(by_owner)
    return min(stride * max(total, 2 * most), <uint64_t>state.capacities.client_order_ids_max)
