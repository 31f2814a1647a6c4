"""Sets the ISIN of an instrument (oms/reference/admin/isins.py).

Called by the administration and by a restore. No two listed instruments have the same ISIN.
"""

from libc.string cimport memcpy, memset

from oms._core.layout.types cimport *
from oms._core.state.state cimport State, bad, has_instrument
from oms._core.state.state_parts cimport Isin


cdef inline uint8_t apply_set_isin(State* state, const IsinRecord* record) noexcept nogil:
    cdef Isin isin
    if not has_instrument(state, record.instrument_id):
        return REJECT_UNKNOWN_ID
    if state.instruments[record.instrument_id].is_delisted:
        return REJECT_DELISTED
    memcpy(&isin, record.isin, sizeof(Isin))
    if not is_isin_or_none(&isin):
        return bad(state, record.isin)
    if is_isin_taken(state, &isin, record.instrument_id):
        return REJECT_DUPLICATE_ID
    state.isins[record.instrument_id] = isin
    return REJECT_NONE


cdef inline void forget_taken_isin(State* state, uint32_t instrument_id) noexcept nogil:
    """Remove a relisted instrument's ISIN if another instrument has been given the same one."""
    if is_isin_taken(state, &state.isins[instrument_id], instrument_id):
        memset(&state.isins[instrument_id], 0, sizeof(Isin))


cdef inline bint is_isin_taken(
    const State* state, const Isin* isin, uint32_t instrument_id
) noexcept nogil:
    """Return whether a listed instrument other than `instrument_id` has this ISIN."""
    cdef uint32_t i
    if isin.words[0] == 0:
        return False
    for i in range(1, state.numbers.instrument_count + 1):
        if state.isins[i].words[0] == isin.words[0] and state.isins[i].words[1] == isin.words[1]:
            if i != instrument_id and not state.instruments[i].is_delisted:
                return True
    return False


cdef inline bint is_isin_or_none(const Isin* isin) noexcept nogil:
    """Check the form and the check digit, as oms/messages/isin.py does."""
    cdef const uint8_t* text = <const uint8_t*>isin
    cdef uint32_t total = 0
    cdef uint32_t place = 0  # Digits are counted from the right, and the check digit has place 0.
    cdef uint32_t i, number
    if isin.words[0] == 0 and isin.words[1] == 0:
        return True
    for i in reversed(range(<uint32_t>ISIN_BYTES)):
        if i >= 2 and c'0' <= text[i] <= c'9':
            total += luhn_term(text[i] - c'0', place)
            place += 1
        elif i < ISIN_BYTES - 1 and c'A' <= text[i] <= c'Z':
            number = text[i] - c'A' + 10
            total += luhn_term(number % 10, place) + luhn_term(number // 10, place + 1)
            place += 2
        else:
            return False
    return total % 10 == 0 and isin.words[1] >> 32 == 0


cdef inline uint32_t luhn_term(uint32_t digit, uint32_t place) noexcept nogil:
    cdef uint32_t product = digit << (place & 1)
    return product // 10 + product % 10
