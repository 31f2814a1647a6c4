"""Writes ORDER_TERMS before a refusal: the figures that the check measured, and the order's terms.

Called by the order commands after the refusal is written. Promises: nothing before rule version 6.
"""

from oms._core.checks.refusals cimport Refusal
from oms._core.events.order_terms cimport copy_terms, make_room
from oms._core.layout.types cimport *
from oms._core.state.state cimport State


cdef inline bint is_told(const State* state, const OrderRecord* record) noexcept nogil:
    """Whether a refusal has figures: not by older rules, nor if the gateway refused the order."""
    return state.numbers.rule_version >= RULES_MEASURE and record.refuse_reason == 0


cdef inline OrderTerms* lead_refusal(
    State* state, const Refusal* refusal, const OrderRecord* record
) noexcept nogil:
    """Insert figures before the last event, a refusal. Returns the terms beside them.

    `record` is the refused order, or NULL.
    """
    cdef EventRecord* event = &state.buffer.events[state.buffer.count - 1]
    cdef RefusedTermsRecord* figures
    if event.flags & FLAG_HAS_TERMS:  # the order's own terms
        event -= 1
        event.flags = 0
    else:
        event = make_room(state, state.buffer.count - 1, 1)
        event.kind = EVENT_ORDER_TERMS
        event[1].flags |= FLAG_HAS_TERMS
        if event[1].flags & FLAG_HAS_NAME:
            event[1].lead_count += 1
    figures = <RefusedTermsRecord*>event
    event.user_ref_num = event[1].user_ref_num
    if record != NULL:
        copy_terms(&(<TermsRecord*>event).terms, record)
    figures.needed = refusal.needed
    figures.had = refusal.had
    figures.limit = refusal.limit
    return &(<TermsRecord*>event).terms
