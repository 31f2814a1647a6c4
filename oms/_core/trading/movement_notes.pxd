"""Records what changes a position or its valuation without a trade, from rule version 11 on.

Only administrative commands call this file, so it does not slow down orders and fills.
oms/reference/state/movements.py has the rule.
"""

from libc.string cimport memset

from oms._core.layout.types cimport *
from oms._core.state.movements cimport Movement, movements_add
from oms._core.state.state cimport State


cdef inline void note_price(State* state, uint32_t instrument_id, int64_t price) noexcept nogil:
    """Record that an operator has set the last price."""
    cdef Movement* movement = new_movement(state, instrument_id)
    if movement != NULL:
        movement.amount = price


cdef inline void note_measurement(State* state, uint32_t account_id) noexcept nogil:
    """Record that an account's daily loss is measured from the market price from now on."""
    cdef Movement* movement = new_movement(state, 0)
    if movement != NULL:
        movement.recipient.account_id = account_id


cdef inline Movement* new_movement(State* state, uint32_t instrument_id) noexcept nogil:
    """Append a zeroed record of a change other than a trade, for a later bust to replay.

    Returns NULL if no bust can need the record.
    """
    cdef Movement* movement
    if state.numbers.rule_version < RULES_BUST_REPLAY:
        return NULL
    if state.trades_max == 0 or state.numbers.match_id <= state.day_match_id:
        return NULL
    movement = movements_add(&state.movements)
    memset(movement, 0, sizeof(Movement))
    movement.match_id = state.numbers.match_id
    movement.instrument_id = instrument_id
    return movement
