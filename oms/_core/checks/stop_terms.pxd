"""Checks the terms of stop orders and pegs, and computes how far a stop order trades.

Called by risk, apart from the path of plain orders. Promises: changes nothing but `terms`. `stop`:
the stop terms of the original of a replace, else NULL.
"""

from oms._core.books.order_pool cimport Order, is_lasting
from oms._core.books.triggers cimport Stop, Watch, waits_for_rise
from oms._core.checks.hidden cimport is_hiding
from oms._core.checks.terms cimport Terms, collar_distance, collar_price
from oms._core.checks.ticks cimport is_on_tick, price_ceil, price_floor
from oms._core.layout.types cimport *
from oms._core.state.directory cimport Instrument, is_above, price_key, reference_of
from oms._core.state.ledger cimport Account
from oms._core.state.state cimport State

cdef enum:
    PHASE_EXPECTED = 0  # The market that a dormant leg expects. Its last price is its only price.


cdef inline bint is_trailing(uint8_t ord_type) noexcept nogil:
    return ord_type == TYPE_TRAILING_STOP or ord_type == TYPE_TRAILING_STOP_LIMIT


cdef inline bint is_stop(uint8_t ord_type) noexcept nogil:
    return ord_type == TYPE_STOP or ord_type == TYPE_STOP_LIMIT or is_trailing(ord_type)


cdef inline bint has_limit(uint8_t ord_type) noexcept nogil:
    """Whether a stop order of this type has a limit price."""
    return ord_type == TYPE_STOP_LIMIT or ord_type == TYPE_TRAILING_STOP_LIMIT


cdef inline bint follows_trigger(
    const State* state, const Order* order, const Stop* stop
) noexcept nogil:
    """Whether an elected order's protection price is measured from the price that triggered it."""
    return (
        stop.is_elected and order.side != SIDE_BUY and not has_limit(stop.ord_type)
        and state.numbers.rule_version >= RULES_PROTECT_STOPS
    )


cdef inline bint is_peg(uint8_t ord_type) noexcept nogil:
    return <uint8_t>(ord_type - TYPE_PEG_PRIMARY) <= TYPE_PEG_MIDPOINT - TYPE_PEG_PRIMARY


cdef inline bint is_peg_bad(const OrderRecord* record) noexcept nogil:
    cdef int64_t offset = record.peg_offset
    rare()
    return (
        not is_lasting(record.time_in_force) or record.time_in_force >= TIF_AT_THE_OPEN
        or record.min_qty != 0
        or offset > PRICE_MAX or offset < -<int64_t>PRICE_MAX
    )


cdef inline bint has_bad_fields(
    const State* state, const OrderRecord* record, uint8_t ord_type, const Stop* stop
) noexcept nogil:
    """Whether a field is set that this type of order does not have, or not like this."""
    if (record.trail and not is_trailing(ord_type)) or (record.peg_offset and not is_peg(ord_type)):
        return True
    if not is_stop(ord_type):
        return record.stop_price != 0 or record.trigger != 0
    if stop != NULL and record.trigger and record.trigger != stop.trigger:
        return True
    if record.trigger == TRIGGER_IF_TOUCHED and (
        is_trailing(ord_type) or state.numbers.rule_version < RULES_IF_TOUCHED
    ):
        return True
    return (
        not is_lasting(record.time_in_force) or record.time_in_force >= TIF_AT_THE_OPEN
        or record.min_qty != 0
        or record.trigger > TRIGGER_IF_TOUCHED
    )


cdef inline bint is_beyond_limit(
    uint8_t ord_type, bint is_buy, uint8_t trigger, int64_t stop_price, int64_t limit
) noexcept nogil:
    """Whether the limit is on the wrong side of the stop price. IF_TOUCHED allows both sides."""
    return has_limit(ord_type) and trigger != TRIGGER_IF_TOUCHED and (
        limit < stop_price if is_buy else limit > stop_price
    )


cdef inline uint32_t best_to_trade_with(
    const State* state, const Instrument* instrument, bint is_buy
) noexcept nogil:
    """The best price of the other side; 0: none, or orders are being collected."""
    if instrument.phase == PHASE_EXPECTED:
        return <uint32_t>instrument.last_price
    if instrument.phase != PHASE_CONTINUOUS:
        return 0
    return state.levels.levels[instrument.book.ladders[is_buy].best].price


cdef inline const Watch* prints_of(const State* state, uint32_t instrument_id) noexcept nogil:
    """The watch with the trades that stop orders have not been compared with. Watch 0 has none."""
    cdef bint is_expected = state.instruments[instrument_id].phase == PHASE_EXPECTED
    return &state.triggers.watches[0 if is_expected else instrument_id]


cdef inline bint is_reached(
    const State* state, const Instrument* instrument, uint32_t instrument_id, bint is_buy,
    uint8_t trigger, int64_t price,
) noexcept nogil:
    """Whether the market has reached a stop price."""
    cdef const Watch* watch = prints_of(state, instrument_id)
    cdef int64_t best
    if trigger == TRIGGER_BEST_PRICE:
        best = best_to_trade_with(state, instrument, is_buy)
        return best != 0 and (best >= price if is_buy else best <= price)
    if waits_for_rise(is_buy, trigger):
        return instrument.last_price >= price or watch.high >= price
    return (instrument.last_price != 0 and instrument.last_price <= price) or (
        watch.low != 0 and watch.low <= price
    )


cdef inline int64_t ratio_of(uint32_t trail) noexcept nogil:
    """The ratio in millionths, or 0 if the trail is not a ratio."""
    cdef int64_t ratio = <int64_t>trail - TRAIL_RATIO_BASE
    return ratio if 0 < ratio < TRAIL_RATIO_ONE else 0


cdef inline bint is_valid_trail(const State* state, uint32_t trail) noexcept nogil:
    if ratio_of(trail):
        return state.numbers.rule_version >= RULES_TRAIL_RATIOS
    return 0 < trail <= PRICE_MAX


cdef inline int64_t distance_at(uint32_t trail, int64_t price) noexcept nogil:
    """The distance that a trail keeps from a market price. A ratio is rounded up."""
    cdef int64_t ratio = ratio_of(trail)
    if ratio:
        return (price * ratio + TRAIL_RATIO_ONE - 1) // TRAIL_RATIO_ONE
    return trail


cdef inline int64_t distant(
    const State* state, const Instrument* instrument, bint is_buy, int64_t price, int64_t distance
) noexcept nogil:
    """The stop price at a distance from a market price; may be out of bounds, or 0: none."""
    if is_buy:
        return price_ceil(state, instrument, price + distance)
    return price_floor(state, instrument, price - distance)


cdef inline uint32_t trailed(
    const State* state, const Instrument* instrument, bint is_buy, uint32_t stop_price,
    uint32_t to, uint32_t trail,
) noexcept nogil:
    """A trailing stop price after the market was at `to`: it moves if that brings it nearer."""
    cdef int64_t distance = distance_at(trail, to)
    cdef int64_t at
    if (to + distance >= stop_price) if is_buy else (to <= stop_price + distance):
        return stop_price
    at = distant(state, instrument, is_buy, to, distance)
    return <uint32_t>at if (at < stop_price if is_buy else at > stop_price) else stop_price


cdef inline int64_t start_of(
    const State* state, const Instrument* instrument, uint32_t instrument_id, bint is_buy,
    uint8_t trigger,
) noexcept nogil:
    """The market price from which a new trailing stop measures its distance; 0: there is none."""
    cdef const Watch* watch = prints_of(state, instrument_id)
    cdef int64_t start = reference_of(instrument)
    cdef int64_t printed = watch.low if is_buy else watch.high
    if trigger == TRIGGER_BEST_PRICE:
        printed = best_to_trade_with(state, instrument, is_buy)
        return printed if printed else start
    if printed and (start == 0 or (printed < start if is_buy else printed > start)):
        return printed
    return start


cdef inline bint is_valid_price(
    const State* state, const Instrument* instrument, int64_t price
) noexcept nogil:
    return 0 < price <= PRICE_MAX and is_on_tick(state, instrument, price)


cdef inline int64_t nearer_stop(
    const State* state, const Instrument* instrument, uint32_t instrument_id, bint is_buy,
    uint8_t trigger, int64_t price, uint32_t trail,
) noexcept nogil:
    """The first price of a trailing stop: as given, or at its distance if that is nearer."""
    cdef int64_t start = start_of(state, instrument, instrument_id, is_buy, trigger)
    cdef int64_t at
    if start == 0:
        return price
    at = distant(state, instrument, is_buy, start, distance_at(trail, start))
    if price and (price <= at if is_buy else price >= at):
        return price
    return at if at else -1  # 0 would mean none; this one is invalid


cdef inline bint is_stop_bad(
    const State* state, const Instrument* instrument, uint32_t instrument_id,
    const OrderRecord* record, uint8_t ord_type, bint is_buy, const Stop* stop, Terms* terms,
) noexcept nogil:
    """Whether the stop price or the trail is invalid. Leaves both in `terms`."""
    cdef int64_t said = record.stop_price
    cdef uint8_t trigger = record.trigger
    rare()
    terms.trail = record.trail
    terms.first_stop = 0
    terms.worst = record.price
    if stop != NULL:
        trigger = stop.trigger
        if record.trail == 0:
            terms.trail = stop.trail
        if said == 0:
            said = stop.first if stop.first else stop.price
    if is_trailing(ord_type) and not is_valid_trail(state, terms.trail):
        return True
    if not is_valid_price(state, instrument, said) and (said or ord_type != TYPE_TRAILING_STOP):
        return True
    if is_beyond_limit(ord_type, is_buy, trigger, said, record.price):
        return True
    terms.stop_price = said
    if is_trailing(ord_type):
        terms.first_stop = said
        if stop != NULL and record.stop_price == 0:
            terms.stop_price = stop.price
        if stop == NULL or record.stop_price or terms.trail != stop.trail:
            terms.stop_price = nearer_stop(
                state, instrument, instrument_id, is_buy, trigger, terms.stop_price, terms.trail
            )
        if stop == NULL or record.stop_price:
            terms.worst += terms.stop_price - said
            terms.first_stop = terms.stop_price
        if terms.stop_price == 0:
            return False  # refused later, as NO_REFERENCE_PRICE
    if not is_valid_price(state, instrument, terms.stop_price):
        return True
    if stop != NULL:
        if stop.is_elected and terms.trail != stop.trail:
            return True
        if terms.stop_price == stop.price:
            return False
        if stop.is_elected:
            return True
    return is_reached(state, instrument, instrument_id, is_buy, trigger, terms.stop_price)


cdef inline uint8_t check_stop_terms(
    const State* state, const Account* account, const Instrument* instrument, uint8_t ord_type,
    bint is_buy, const OrderRecord* record, int64_t kept, Terms* terms,
) noexcept nogil:
    """Check quantity, limit and collar; the collar is measured from the stop price.

    `kept`: the worst price that a trailing or elected order keeps when it is replaced; else 0.
    """
    cdef int64_t reference = terms.first_stop if terms.first_stop else terms.stop_price
    cdef int64_t distance = collar_distance(state, instrument, instrument.price_collar, reference)
    rare()
    if is_above(instrument, record.order_qty, account.max_order_qty):
        return REJECT_QUANTITY_ABOVE_MAX
    if reference == 0:
        return REJECT_NO_REFERENCE_PRICE
    if not has_limit(ord_type):
        terms.worst = kept if kept else collar_price(state, instrument, is_buy, reference)
    elif not is_valid_price(state, instrument, terms.worst):
        return REJECT_BAD_PRICE
    elif instrument.price_collar and (
        terms.worst > reference + distance if is_buy else terms.worst < reference - distance
    ):
        return REJECT_PRICE_COLLAR
    terms.price_key = price_key(instrument, terms.stop_price)
    return REJECT_NONE


cdef inline uint32_t stops_in(const State* state, uint32_t instrument_id) noexcept nogil:
    """The places taken by stop orders. Dormant legs have theirs already."""
    return state.triggers.watches[instrument_id].count + state.dormant[instrument_id].stops


cdef inline uint32_t trailing_in(const State* state, uint32_t instrument_id) noexcept nogil:
    """The places taken by trailing stop orders, likewise."""
    return (
        state.triggers.watches[instrument_id].trailing_count + state.dormant[instrument_id].trailing
    )


cdef inline bint is_watch_full(
    const State* state, uint32_t instrument_id, uint8_t ord_type
) noexcept nogil:
    """Whether the instrument can take no more stop orders of this type."""
    return stops_in(state, instrument_id) >= state.capacities.stops_max or (
        is_trailing(ord_type)
        and trailing_in(state, instrument_id) >= state.capacities.trailing_stops_max
    )


cdef inline bint is_full_of_shown(
    const State* state, uint32_t instrument_id, const OrderRecord* record
) noexcept nogil:
    """Whether the peg is a displayed one, and the instrument can take no more of those."""
    return not is_hiding(record) and (
        state.pegs.lists[instrument_id].shown >= state.capacities.shown_pegs_max
    )
