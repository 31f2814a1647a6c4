"""Checks that the slots which a snapshot uses lie within the reserved tables (state/room.pxd).

Called by the files that restore a state. If they do not, the snapshot counts as unsound, and the
room has the sizes with which the caller should read it again.
"""

from oms._core.image.reader cimport Reader
from oms._core.layout.types cimport *
from oms._core.state.order_names cimport order_names_stretch
from oms._core.state.room cimport names_needed, orders_needed, room_for
from oms._core.state.state cimport State


cdef inline uint32_t reserved_slot(State* state, Reader* reader, uint64_t slot) noexcept nogil:
    """Return the slot of an order if it is reserved, and otherwise 0."""
    if slot <= state.pool.orders_max:
        return <uint32_t>slot
    if reader.is_sound and slot <= state.capacities.orders_max:
        state.room.orders = room_for(orders_needed(<uint32_t>slot, 0))
        state.room.is_exceeded = True
    reader.is_sound = False
    return 0


cdef inline uint32_t reserved_place(State* state, Reader* reader, uint64_t place) noexcept nogil:
    """Return the place of a client order ID if it is reserved, and otherwise 0."""
    if place <= state.order_names.names_max:
        return <uint32_t>place
    if reader.is_sound and place <= state.capacities.client_order_ids_max:
        state.room.names = room_for(names_needed(<uint32_t>place, 0))
        state.room.is_exceeded = True
    elif (
        reader.is_sound and state.numbers.rule_version >= RULES_YESTERDAYS_IDS
        and place <= reader.count  # Each place has at least a word in the snapshot.
    ):
        # Earlier days' IDs can exceed the capacity. The margin spares later places another step.
        order_names_stretch(&state.order_names, <uint32_t>(place + place // 8))
        return <uint32_t>place
    reader.is_sound = False
    return 0
