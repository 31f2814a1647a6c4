"""Records the units of orders that finished before their instrument's decimal places changed.

oms/messages/scale_marks.py defines the mark, and oms/reference/client_order_ids.py has the rule.
"""

from oms._core.layout.types cimport *
from oms._core.state.order_names cimport NAME_SCALE_SHIFT, OrderName, OrderNames


cdef inline uint8_t scale_mark_of(const OrderName* name) noexcept nogil:
    return name.said >> NAME_SCALE_SHIFT


cdef inline void mark_scale(
    OrderNames* names, uint32_t instrument_id, uint8_t quantity_scale
) noexcept nogil:
    """Record the old `quantity_scale` in the ClOrdID entries of an instrument's finished orders.

    The instrument must have no open order. Entries with a mark keep it. This scans every entry.
    """
    cdef OrderName* name
    cdef uint32_t place
    for place in range(1, names.highest + 1):
        name = &names.names[place]
        if name.owner and name.instrument_id == instrument_id and not scale_mark_of(name):
            name.said |= (quantity_scale + 1) << NAME_SCALE_SHIFT


cdef inline bint has_other_units(const OrderName* name, uint32_t instrument_id) noexcept nogil:
    """Return whether a ClOrdID's order is in this instrument and predates a change of its scales.

    A new order's quantity and price then cannot be compared with that order's.
    """
    return scale_mark_of(name) != 0 and name.instrument_id == instrument_id
