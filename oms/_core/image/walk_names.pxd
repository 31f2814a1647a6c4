"""Checks the table of client order ids.

Called by the walk over the state. Promises: reads only; returns 0, or the number of the first
broken promise.
"""

from oms._core.books.order_pool cimport ORDER_HAS_ECHO, ORDER_NAMED
from oms._core.events.known_names cimport has_id
from oms._core.layout.types cimport *
from oms._core.state.order_names cimport Echo, OrderName, OrderNames, is_name_counted, name_link
from oms._core.state.state cimport State


cdef inline int broken_names(const State* state) noexcept nogil:
    """Check that each id is found by its key, and that live orders and ids fit together."""
    cdef const OrderNames* names = &state.order_names
    cdef uint32_t* held = <uint32_t*>take_scratch(<size_t>names.users_max + 1, sizeof(uint32_t))
    cdef uint32_t place = names.free_head
    cdef uint32_t count = 0
    cdef uint32_t living = 0
    cdef uint32_t i
    cdef int broken = 0
    while place and count <= names.highest and names.names[place].owner == 0:
        count += 1
        place = names.names[place].chain
    if place or count + names.index.count != names.highest:
        broken = 80
    for i in range(1, names.highest + 1):
        if names.names[i].owner:
            held[names.names[i].owner] += is_name_counted(names, &names.names[i])
            living += names.names[i].slot != 0
            if is_name_broken(names, i):
                broken = 81
    for i in range(names.users_max + 1):
        if held[i] != names.held[i]:
            broken = 82
    for i in range(1, state.pool.highest + 1):
        if state.pool.orders[i].leaves and state.pool.orders[i].flags & ORDER_NAMED:
            living -= 1
            if is_order_misnamed(names, i):
                broken = 83
        if state.pool.orders[i].leaves and state.pool.orders[i].flags & ORDER_HAS_ECHO and (
            not state.pool.orders[i].flags & ORDER_NAMED or is_silent(&names.echoes[i])
        ):
            broken = 85
    release_scratch(held)
    return broken if broken or living == 0 else 84


cdef inline bint is_silent(const Echo* echo) noexcept nogil:
    """Whether a text to echo is empty, which it never should be."""
    return not has_id(echo.text) and not has_id(&echo.text[8])


cdef inline bint is_name_broken(const OrderNames* names, uint32_t place) noexcept nogil:
    """Whether an id is not found by its key, or refers to a live order without being its first."""
    cdef const OrderName* name = &names.names[place]
    return (
        name_link(names, name.owner, name.key)[0] != place
        or (name.slot != 0 and name.root != place)
    )


cdef inline bint is_order_misnamed(const OrderNames* names, uint32_t slot) noexcept nogil:
    """Whether the ids of a live order refer to something else."""
    cdef uint32_t root = names.in_force[slot].root
    cdef uint32_t place = names.in_force[slot].name
    return (
        root == 0 or names.names[root].slot != slot or names.names[root].owner == 0
        or place == 0 or names.names[place].root != root or names.names[place].owner == 0
    )
