"""Changes the units of an instrument's prices and quantities (oms/reference/admin/scale_admin.py).

Called by the administration. Promises: money never changes, because the two scales always add up to
that of money; a change that cannot be exact is refused. Goes through all accounts: an instrument's
positions are in no list.
"""

from oms._core.admin.tick_admin cimport has_orders, settle_grid
from oms._core.books.calls cimport Call
from oms._core.layout.types cimport *
from oms._core.state.directory cimport Instrument
from oms._core.state.earlier_scales cimport note_scale
from oms._core.state.ledger cimport Position, position_find
from oms._core.state.scale_marks cimport mark_scale
from oms._core.state.state cimport State, bad, has_instrument
from oms._core.trading.day_basis cimport follow_units


cdef inline bint are_scales_good(uint8_t price_scale, uint8_t quantity_scale) noexcept nogil:
    return <uint32_t>price_scale + quantity_scale == MONEY_SCALE


cdef inline bint is_shut(const State* state, uint32_t instrument_id) noexcept nogil:
    """Whether the instrument takes no orders and no uncross is under way."""
    cdef uint8_t phase = state.instruments[instrument_id].phase
    return not state.calls.calls[instrument_id].stage and (
        not state.numbers.is_day_open or phase == PHASE_HALTED or phase == PHASE_CANCEL_ONLY
        or phase == PHASE_CLOSED
    )


cdef inline bint is_exact(int64_t value, int64_t more, int64_t less, int64_t most) noexcept nogil:
    """Whether `value` x more / less is a whole number within its bound; one of the two is 1."""
    return value % less == 0 and -(most // more) <= value // less <= most // more


cdef inline Position* position_of(
    const State* state, uint32_t account_id, uint32_t instrument_id
) noexcept nogil:
    """An account's position; NULL: it has none."""
    cdef uint32_t slot = position_find(&state.positions, account_id, instrument_id)
    return &state.positions.positions[slot] if slot else NULL


cdef inline uint8_t apply_set_scales(State* state, const ScalesRecord* record) noexcept nogil:
    cdef Instrument* instrument
    cdef Call* call
    cdef Position* position
    cdef int64_t finer = 1  # so many new units of quantity are one old unit
    cdef int64_t coarser = 1  # or one new unit so many old ones
    cdef uint32_t i, _i
    if not has_instrument(state, record.instrument_id):
        return REJECT_UNKNOWN_ID
    instrument = &state.instruments[record.instrument_id]
    call = &state.calls.calls[record.instrument_id]
    if not are_scales_good(record.price_scale, record.quantity_scale):
        return bad(state, &record.quantity_scale)
    if (
        instrument.tick_table or not is_shut(state, record.instrument_id)
        or has_orders(state, record.instrument_id)
    ):
        return bad(state, &record.instrument_id)
    if record.quantity_scale == instrument.quantity_scale:
        return REJECT_NONE
    for _i in range(instrument.quantity_scale, record.quantity_scale):
        finer *= 10
    for _i in range(record.quantity_scale, instrument.quantity_scale):
        coarser *= 10
    if not (
        is_exact(instrument.tick_size, coarser, finer, PRICE_MAX)
        and is_exact(instrument.reference_price, coarser, finer, PRICE_MAX)
        and is_exact(instrument.last_price, coarser, finer, PRICE_MAX)
        and is_exact(call.band_reference, coarser, finer, PRICE_MAX)
        and is_exact(instrument.lot_size, finer, coarser, ORDER_QTY_MAX)
        and is_exact(instrument.shares_issued, finer, coarser, MONEY_MAX)
    ):
        return bad(state, &record.quantity_scale)
    for i in range(1, state.numbers.account_count + 1):
        position = position_of(state, i, record.instrument_id)
        if position != NULL and not is_exact(position.qty, finer, coarser, MONEY_MAX):
            return bad(state, &record.quantity_scale)
    for i in range(1, state.numbers.account_count + 1):
        position = position_of(state, i, record.instrument_id)
        if position != NULL:
            position.qty = position.qty * finer // coarser
            follow_units(state, position, 0, 1)
    instrument.tick_size = instrument.tick_size * coarser // finer
    instrument.reference_price = instrument.reference_price * coarser // finer
    instrument.last_price = instrument.last_price * coarser // finer
    call.band_reference = call.band_reference * coarser // finer
    instrument.lot_size = <uint32_t>(instrument.lot_size * finer // coarser)
    instrument.shares_issued = instrument.shares_issued * finer // coarser
    if state.numbers.rule_version >= RULES_GUARANTEES:
        note_scale(
            &state.earlier_scales[record.instrument_id], state.numbers.last_timestamp,
            instrument.quantity_scale,
        )
    if state.numbers.rule_version >= RULES_YESTERDAYS_IDS:
        mark_scale(&state.order_names, record.instrument_id, instrument.quantity_scale)
    instrument.price_scale = record.price_scale
    instrument.quantity_scale = record.quantity_scale
    instrument.scaled_match_id = state.numbers.match_id
    settle_grid(state, record.instrument_id)
    return REJECT_NONE
