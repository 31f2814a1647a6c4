"""Prefetches the memory that the next commands' client order IDs will touch.

The dispatcher calls this for each record of a named command. The IDs of a day are spread over more
memory than the caches hold, so a look-up would otherwise wait for its chain, for the chain's first
entry and for that entry's root. This file decides nothing, and its fields are no part of the state.
"""

from oms._core.events.known_names cimport half_key_of
from oms._core.layout.types cimport *
from oms._core.state.order_names cimport OrderNames, name_chain, prefetch_name
from oms._core.state.state cimport State
from oms._core.state.state_parts cimport CHAINS_AHEAD

cdef enum:
    NAMES_LOOK_AHEAD_FROM = 4096  # Fewer IDs stay in the caches.
    # How many records ahead each stage works. All are below CHAINS_AHEAD.
    CHAIN_DISTANCE = 12
    ENTRY_DISTANCE = 7
    ROOT_DISTANCE = 2


cdef inline void look_ahead_names(State* state, const CommandRecord* command) noexcept nogil:
    """Run each of the three stages for the ID at its distance from this record."""
    cdef const OrderNames* names = &state.order_names
    cdef const OrderNameRecord* record = <const OrderNameRecord*>command
    cdef size_t at = <size_t>(<const OrderRecord*>command - state.first_command)
    cdef size_t left = record_count(state) - at
    cdef uint32_t chain
    if names.index.count < NAMES_LOOK_AHEAD_FROM:
        return
    if left > CHAIN_DISTANCE and is_looked_up(&record[CHAIN_DISTANCE]):
        chain = name_chain(names, half_key_of(record[CHAIN_DISTANCE].client_order_id, 0))
        state.names_ahead.chains[(at + CHAIN_DISTANCE) % CHAINS_AHEAD] = chain
        prefetch(&names.index.heads[chain])
    if left > ENTRY_DISTANCE and is_looked_up(&record[ENTRY_DISTANCE]):
        prefetch_name(names, first_in_chain(state, at + ENTRY_DISTANCE))
    if left > ROOT_DISTANCE and is_looked_up(&record[ROOT_DISTANCE]):
        prefetch_name(names, names.names[first_in_chain(state, at + ROOT_DISTANCE)].root)


cdef inline uint32_t record_count(const State* state) noexcept nogil:
    """Return the number of records in this entry, whose header precedes the first of them."""
    return (<const BatchHeader*>(<const uint8_t*>state.first_command - BATCH_HEADER_BYTES)).count


cdef inline uint32_t first_in_chain(const State* state, size_t at) noexcept nogil:
    """The first place in the chain of a record's ID.

    A record that the first stage has skipped gets an earlier ID's chain, which does no harm.
    """
    return state.order_names.index.heads[state.names_ahead.chains[at % CHAINS_AHEAD]]


cdef inline bint is_looked_up(const OrderNameRecord* record) noexcept nogil:
    return record.kind == COMMAND_ORDER_NAME and (
        record.role == NAME_ROLE_OWN or record.role == NAME_ROLE_MEANT
    )
