"""Checks the capacities of the tables, and records the new sizes that SET_CAPACITY requests.

image/rebuild.pxd applies the new sizes at the end of the log entry. oms/reference/image/growth.py
has the rule.
"""

from oms._core.layout.types cimport *
from oms._core.state.order_names cimport names_raise
from oms._core.state.state cimport Capacities, State, bad, size_of_table


cdef inline uint32_t ceiling_of(uint32_t table, uint32_t rule_version) noexcept nogil:
    cdef bint can_grow = rule_version >= RULES_GROWTH
    cdef uint32_t ceilings[TABLE_CURRENCIES + 1]
    ceilings[TABLE_ORDERS] = HARD_ORDERS_MAX
    ceilings[TABLE_INSTRUMENTS] = INSTRUMENTS_MAX * IDENTITY_FACTOR
    ceilings[TABLE_PARTICIPANTS] = PARTICIPANTS_MAX * IDENTITY_FACTOR
    ceilings[TABLE_ACCOUNTS] = ACCOUNTS_MAX * IDENTITY_FACTOR
    ceilings[TABLE_USERS] = USERS_MAX * IDENTITY_FACTOR
    ceilings[TABLE_SESSIONS] = SESSIONS_MAX * IDENTITY_FACTOR
    ceilings[TABLE_POSITIONS] = HARD_POSITIONS_MAX if can_grow else POSITIONS_MAX * IDENTITY_FACTOR
    ceilings[TABLE_DUPLICATES] = DUPLICATES_MAX * IDENTITY_FACTOR
    ceilings[TABLE_STOPS] = HARD_STOPS_MAX
    ceilings[TABLE_TRAILING_STOPS] = HARD_TRAILING_STOPS_MAX
    ceilings[TABLE_PEGS] = HARD_PEGS_MAX
    ceilings[TABLE_SHOWN_PEGS] = HARD_SHOWN_PEGS_MAX
    ceilings[TABLE_CLIENT_ORDER_IDS] = CLIENT_ORDER_IDS_MAX * IDENTITY_FACTOR
    ceilings[TABLE_PAYMENT_KEYS] = HARD_PAYMENT_KEYS_MAX
    ceilings[TABLE_TRADES] = TRADES_MAX
    ceilings[TABLE_CURRENCIES] = CURRENCIES_MAX
    return ceilings[table]


cdef inline bint are_capacities_good(
    const Capacities* capacities, uint32_t rule_version
) noexcept nogil:
    cdef const uint32_t* sizes = <const uint32_t*>capacities
    cdef uint32_t table
    for table in range(<uint32_t>TABLE_ORDERS, <uint32_t>TABLE_PAYMENT_KEYS):
        if not 1 <= sizes[table - 1] <= ceiling_of(table, rule_version):
            return False
    return capacities.payment_keys_max <= ceiling_of(TABLE_PAYMENT_KEYS, rule_version)


cdef inline uint32_t table_at(uint32_t field) noexcept nogil:
    """Return the table whose capacity is the size field number `field` of SET_CAPACITY.

    Field 0 is for the table of client order IDs, and the other tables follow in their order.
    """
    if field == 0:
        return TABLE_CLIENT_ORDER_IDS
    return field if field < TABLE_CLIENT_ORDER_IDS else field + 1


cdef inline uint32_t* raised_size(State* state, uint32_t table) noexcept nogil:
    """Return a pointer to a table's requested capacity, which has not taken effect yet."""
    if table == TABLE_TRADES:
        return &state.next_trades_max
    if table == TABLE_CURRENCIES:
        return &state.raised_currencies_max
    return &(<uint32_t*>&state.raised)[table - 1]


cdef inline uint8_t apply_set_capacity(State* state, const CapacityRecord* record) noexcept nogil:
    """Raise the table capacities in a SET_CAPACITY command, and return the reject reason or NONE.

    The command is rejected if it would lower a capacity or exceed the maximum for a table.
    """
    cdef const uint32_t* asked = &record.client_order_ids_max
    cdef uint32_t version = state.numbers.rule_version
    cdef uint32_t fields = TABLE_CURRENCIES if version >= RULES_GROWTH else 1
    cdef uint32_t any_size = 0
    cdef uint32_t field, table, least
    for field in range(fields):
        table = table_at(field)
        least = max(size_of_table(state, table), raised_size(state, table)[0])
        if asked[field] and not least <= asked[field] <= ceiling_of(table, version):
            return bad(state, &asked[field])
        any_size |= asked[field]
    if any_size == 0:
        return bad(state, asked)
    if asked[0]:
        names_raise(&state.order_names, asked[0])
        state.capacities.client_order_ids_max = asked[0]
    for field in range(1, fields):
        table = table_at(field)
        if asked[field] > size_of_table(state, table):
            raised_size(state, table)[0] = asked[field]
            state.is_raised |= table != TABLE_TRADES
    return REJECT_NONE
