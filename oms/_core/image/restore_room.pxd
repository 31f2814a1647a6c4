"""Checks that a snapshot's order slots and ID indexes fit the allocated tables.

The files that restore a state call these functions. If a slot does not fit, the snapshot is marked
as invalid, and `state.room` (state/room.pxd) has the table sizes with which the caller should read
it again.
"""

from oms._core.image.reader cimport Reader
from oms._core.layout.types cimport *
from oms._core.state.order_names cimport order_names_stretch
from oms._core.state.room cimport names_needed, orders_needed, room_for
from oms._core.state.state cimport State


cdef inline uint32_t reserved_slot(State* state, Reader* reader, uint64_t slot) noexcept nogil:
    """Return an order slot from a snapshot if it is within the allocated pool, and otherwise 0.

    In the second case, the read fails. If a larger pool would help, `state.room` gets its size.
    """
    if slot <= state.pool.orders_max:
        return <uint32_t>slot
    if reader.is_sound and slot <= state.capacities.orders_max:
        state.room.orders = room_for(orders_needed(<uint32_t>slot, 0))
        state.room.is_exceeded = True
    reader.is_sound = False
    return 0


cdef inline uint32_t reserved_place(State* state, Reader* reader, uint64_t place) noexcept nogil:
    """Return a snapshot's index of a client order ID if it fits the allocated table, or else 0.

    In the second case, the read fails. If a larger table would help, `state.room` gets its size.
    """
    if place <= state.order_names.names_max:
        return <uint32_t>place
    if reader.is_sound and place <= state.capacities.client_order_ids_max:
        state.room.names = room_for(names_needed(<uint32_t>place, 0))
        state.room.is_exceeded = True
    elif (
        reader.is_sound and state.numbers.rule_version >= RULES_YESTERDAYS_IDS
        and place <= reader.count  # A valid snapshot has at least one word for each index.
    ):
        # The client order IDs of earlier days can exceed the table's capacity, so enlarge the
        # table. The margin of one eighth avoids enlarging it again for each later index.
        order_names_stretch(&state.order_names, <uint32_t>(place + place // 8))
        return <uint32_t>place
    reader.is_sound = False
    return 0
