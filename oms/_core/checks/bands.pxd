"""Price bands: how far continuous trading may go before it pauses.

Called by the administration, risk, the phases and the auction. Promises: nothing trades outside the
band that held when its command came; an order that would begins a volatility call. Orders of
instruments without a band skip this file: the gate sends none here.
"""

from oms._core.books.calls cimport Call
from oms._core.checks.gate cimport instrument_gate
from oms._core.checks.terms cimport collar_price
from oms._core.checks.ticks cimport price_ceil, price_floor
from oms._core.layout.types cimport *
from oms._core.state.directory cimport Instrument, reference_of
from oms._core.state.state cimport State, bad, has_instrument

cdef enum:
    CLAMP_NONE = 0
    CLAMP_HIGH = 1
    CLAMP_LOW = 2

# The lowest and the highest price that may trade; both are on the tick if a band sets them.
cdef struct Band:
    int64_t low
    int64_t high


cdef inline void narrow_band(
    const State* state, const Instrument* instrument, Band* band, int64_t reference, uint32_t bps
) noexcept nogil:
    cdef int64_t distance = reference * bps // BPS
    cdef int64_t high, low
    if reference == 0 or bps == 0:
        return
    high = price_floor(state, instrument, reference + distance)
    low = price_ceil(state, instrument, reference - distance)
    if high < band.high:
        band.high = high
    if low > band.low:
        band.low = low


cdef inline Band band_of(
    const State* state, const Instrument* instrument, uint32_t instrument_id
) noexcept nogil:
    """The band that holds now: the narrower of the static and the dynamic one at either end."""
    cdef const Call* call = &state.calls.calls[instrument_id]
    cdef Band band
    band.low = 0  # 0 rather than a tick: orders that a later tick leaves off the grid trade, too
    band.high = PRICE_MAX
    narrow_band(
        state, instrument, &band,
        call.band_reference if call.band_reference else instrument.reference_price,
        call.static_bps,
    )
    narrow_band(state, instrument, &band, instrument.last_price, call.dynamic_bps)
    return band


cdef inline int64_t market_reach(
    const State* state, const Instrument* instrument, bint is_buy
) noexcept nogil:
    """The worst price for a market order: its collar, or in a call the end of the band."""
    cdef Band band
    if instrument.is_crossable and instrument.has_bands:
        band = band_of(state, instrument, <uint32_t>(instrument - state.instruments))
        if band.low:  # else there is no reference price yet
            return band.high if is_buy else band.low
    return collar_price(state, instrument, is_buy, reference_of(instrument))


cdef inline uint8_t clamp_of(
    const State* state, const Instrument* instrument, uint32_t instrument_id, int64_t price
) noexcept nogil:
    """At which end of the band a call has to trade that would otherwise trade at `price`."""
    cdef bint is_for_all = state.numbers.rule_version >= RULES_AUCTION_BANDS
    cdef Band band
    if price == 0 or not (is_for_all or instrument.phase == PHASE_VOLATILITY_AUCTION):
        return CLAMP_NONE
    band = band_of(state, instrument, instrument_id)
    if price > band.high:
        return CLAMP_HIGH
    return CLAMP_LOW if price < band.low else CLAMP_NONE


cdef inline uint8_t apply_set_bands(State* state, const BandsRecord* record) noexcept nogil:
    cdef Instrument* instrument
    cdef Call* call
    if not has_instrument(state, record.instrument_id):
        return REJECT_UNKNOWN_ID
    if record.static_bps > BPS:
        return bad(state, &record.static_bps)
    if record.dynamic_bps > BPS:
        return bad(state, &record.dynamic_bps)
    if record.call_ns < 0 or record.call_ns > TIMESTAMP_MAX // 2:
        return bad(state, &record.call_ns)
    instrument = &state.instruments[record.instrument_id]
    call = &state.calls.calls[record.instrument_id]
    call.static_bps = record.static_bps
    call.dynamic_bps = record.dynamic_bps
    call.pause_ns = record.call_ns
    instrument.has_bands = (record.static_bps | record.dynamic_bps) != 0
    instrument.gate = instrument_gate(instrument)
    return REJECT_NONE
