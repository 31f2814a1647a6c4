"""Computes the figures of a refusal, and replaces a broad reason by an exact one: from rule version
6 on.

Called after an order, a replace or a cancel was refused, so that the checks themselves do not pay
for it. Promises: changes nothing; `terms` is as the checks have left it
(oms/reference/checks/refusals.py).
"""

from oms._core.books.order_book cimport BOOK_ASKS, BOOK_BIDS
from oms._core.books.order_pool cimport (
    ORDER_HAS_FEES, ORDER_STOP, Order, counted_price, fees_of, is_lasting,
)
from oms._core.books.triggers cimport Stop, Watch, waits_for_rise
from oms._core.checks.collateral cimport Shortfall, order_lacks_power
from oms._core.checks.fees cimport fee_asked
from oms._core.checks.hidden cimport is_hiding
from oms._core.checks.limit_checks cimport exposure_of
from oms._core.checks.order_value cimport valued_at
from oms._core.checks.phases cimport is_for_phase
from oms._core.checks.replace_type cimport type_after
from oms._core.checks.restriction cimport is_side_restricted
from oms._core.checks.risk_replace cimport slot_of
from oms._core.checks.stop_terms cimport (
    best_to_trade_with, distance_at, is_beyond_limit, is_stop, is_trailing, is_valid_price,
    is_valid_trail, prints_of, start_of, stops_in,
)
from oms._core.checks.terms cimport Terms, collar_distance
from oms._core.checks.ticks cimport price_ceil, price_floor, tick_at
from oms._core.layout.types cimport *
from oms._core.state.day_usage cimport DayLimits
from oms._core.state.directory cimport Instrument, in_shares, reference_of
from oms._core.state.ledger cimport Account, Position, held_qty, position_find
from oms._core.state.limits cimport bucket_of
from oms._core.state.sessions cimport Session
from oms._core.state.state cimport State, size_of_table, table_code

cdef struct Refusal:
    int64_t needed  # these three in the unit of the reason; 0: no such figure
    int64_t had
    int64_t limit
    uint8_t reason

# The refused request and all that its figures are computed from.
cdef struct Case:
    const Session* session
    const OrderRecord* record
    const Order* original  # the order to be replaced or canceled; NULL: a new order was refused
    const Stop* stop  # stop terms of the original; NULL: it is no stop order
    const Terms* terms
    const Account* account
    const Instrument* instrument
    const Position* position
    uint32_t account_id
    uint32_t instrument_id
    int64_t qty  # the quantity that would be open
    int64_t freed  # the quantity that the original releases
    uint8_t side
    uint8_t ord_type
    bint is_buy


cdef inline void measure(
    State* state, const Session* session, const OrderRecord* record, const Order* original,
    const Terms* terms, Refusal* refusal,
) noexcept nogil:
    """Compute the figures for the reason in `refusal`, and make the reason more exact."""
    cdef uint8_t reason = refusal.reason
    cdef Case case
    rare()
    refusal.needed = refusal.had = refusal.limit = 0
    if reason == REJECT_BAD_EXPIRE_TIME:
        if record.time_in_force != TIF_GTD and record.time_in_force != TIF_GTT:
            refusal.reason = REJECT_EXPIRE_TIME_NOT_TAKEN
        return
    if not is_measured(reason):
        return
    case.session = session
    case.record = record
    case.original = original
    case.terms = terms
    fill_case(state, &case)
    if reason == REJECT_BAD_STOP:
        measure_stop(state, &case, refusal)
    elif lacks_shares_first(state, &case, reason):
        refusal.reason = REJECT_INSUFFICIENT_SHARES
        refusal.needed = case.qty
        refusal.had = max(free_shares(&case), 0)
    else:
        measure_terms(state, &case, refusal)
        measure_limits(state, &case, refusal)


cdef inline bint is_measured(uint8_t reason) noexcept nogil:
    """Whether a reason has figures or more exact forms; then account and instrument are known."""
    return (
        reason == REJECT_BAD_ORDER_TYPE or reason == REJECT_BAD_QUANTITY
        or reason == REJECT_QUANTITY_ABOVE_MAX or reason == REJECT_BAD_PRICE
        or REJECT_PRICE_COLLAR <= reason <= REJECT_CAPACITY
        or reason == REJECT_BAD_MIN_QTY or REJECT_ENTRY_OFF <= reason <= REJECT_RESTRICTED
        or REJECT_RATE_LIMIT <= reason <= REJECT_EXPOSURE_LIMIT or reason == REJECT_DAY_LIMIT
        or place_of_reason(reason) != LIMIT_VALUES
    )


cdef inline void fill_case(const State* state, Case* case) noexcept nogil:
    """Fill in what all measures need: account, instrument, position, type and side."""
    cdef const OrderRecord* record = case.record
    cdef const Order* original = case.original
    case.stop = NULL
    case.account_id = record.account_id
    case.instrument_id = record.instrument_id
    case.side = record.side
    case.ord_type = record.ord_type
    case.qty = record.order_qty
    case.freed = 0
    if original != NULL:
        case.account_id = original.account_id
        case.instrument_id = original.instrument_id
        case.side = original.side
        case.ord_type = type_after(state, original, record)
        case.qty = max(case.qty - original.cum, 0)
        case.freed = original.leaves
        if original.flags & ORDER_STOP:
            case.stop = &state.triggers.stops[slot_of(state, original)]
    case.is_buy = case.side == SIDE_BUY
    case.account = &state.accounts[case.account_id]
    case.instrument = &state.instruments[case.instrument_id]
    case.position = &state.positions.positions[
        position_find(&state.positions, case.account_id, case.instrument_id)
    ]


# ---- terms


cdef inline void measure_terms(
    const State* state, const Case* case, Refusal* refusal
) noexcept nogil:
    cdef const OrderRecord* record = case.record
    cdef const Instrument* instrument = case.instrument
    cdef uint8_t reason = refusal.reason
    cdef int64_t reference, distance
    if reason == REJECT_BAD_ORDER_TYPE:
        if (
            TYPE_MARKET <= case.ord_type <= TYPE_PEG_MIDPOINT
            and TIF_DAY <= record.time_in_force <= TIF_AT_THE_CLOSE
            and (case.original == NULL or record.time_in_force != TIF_FOK)
            and not is_for_phase(state, instrument, record, case.ord_type)
        ):
            refusal.reason = REJECT_NOT_IN_PHASE
    elif reason == REJECT_BAD_QUANTITY:
        refusal.needed = record.order_qty
        refusal.limit = ORDER_QTY_MAX
        if 0 < record.order_qty <= ORDER_QTY_MAX:
            refusal.reason = REJECT_QUANTITY_OFF_LOT
            refusal.limit = instrument.lot_size
    elif reason == REJECT_BAD_MIN_QTY:
        refusal.needed = record.min_qty
        refusal.limit = record.order_qty
        if record.min_qty <= record.order_qty:
            refusal.reason = REJECT_MIN_QTY_OFF_LOT
            refusal.limit = instrument.lot_size
    elif reason == REJECT_BAD_DISPLAY:
        measure_display(case, refusal)
    elif reason == REJECT_BAD_PRICE:
        wrong_price(
            state, instrument, case.terms.worst if is_stop(case.ord_type) else record.price,
            REJECT_PRICE_OFF_TICK, refusal,
        )
    elif reason == REJECT_PRICE_COLLAR:
        reference = reference_of(instrument)
        if is_stop(case.ord_type):
            reference = case.terms.first_stop if case.terms.first_stop else case.terms.stop_price
        distance = collar_distance(state, instrument, instrument.price_collar, reference)
        refusal.needed = case.terms.worst if is_stop(case.ord_type) else record.price
        refusal.had = reference
        refusal.limit = reference + distance if case.is_buy else reference - distance
        if state.numbers.rule_version >= RULES_PLAIN_REFUSALS:
            refusal.had = -reference if is_stop(case.ord_type) else reference
            refusal.limit = (
                price_floor(state, instrument, refusal.limit) if case.is_buy
                else price_ceil(state, instrument, refusal.limit)
            )
    elif reason == REJECT_BAD_PEG:
        if (
            is_lasting(record.time_in_force) and record.time_in_force < TIF_AT_THE_OPEN
            and record.min_qty == 0
        ):
            refusal.reason = REJECT_BAD_PEG_OFFSET
            refusal.needed = record.peg_offset
            if refusal.needed < 0:
                refusal.needed = -refusal.needed
            refusal.limit = PRICE_MAX


cdef inline void measure_display(const Case* case, Refusal* refusal) noexcept nogil:
    cdef const OrderRecord* record = case.record
    if record.display_qty == 0:
        refusal.reason = REJECT_STOP_HIDDEN
        return
    if is_hiding(record) or case.ord_type != TYPE_LIMIT or not is_lasting(record.time_in_force):
        refusal.reason = REJECT_DISPLAY_NOT_TAKEN
        return
    refusal.needed = record.display_qty
    refusal.limit = record.order_qty
    if refusal.needed <= record.order_qty <= refusal.needed * DISPLAY_PART:
        refusal.reason = REJECT_DISPLAY_OFF_LOT
        refusal.limit = case.instrument.lot_size


cdef inline void wrong_price(
    const State* state, const Instrument* instrument, int64_t price, uint8_t off_tick,
    Refusal* refusal,
) noexcept nogil:
    """Figures of a price that is out of range, or off the tick, which has a reason of its own."""
    refusal.needed = price
    refusal.limit = PRICE_MAX
    if 0 < price <= PRICE_MAX:
        refusal.reason = off_tick
        refusal.limit = tick_at(state, instrument, price)


cdef inline void measure_stop(
    const State* state, const Case* case, Refusal* refusal
) noexcept nogil:
    """Figures of a wrong stop price, in the order of the checks in `is_stop_bad`."""
    cdef const OrderRecord* record = case.record
    cdef const Instrument* instrument = case.instrument
    cdef const Stop* stop = case.stop
    cdef int64_t said = record.stop_price
    cdef int64_t stop_price, start
    cdef uint8_t trigger = record.trigger if stop == NULL else stop.trigger
    if is_trailing(case.ord_type) and not is_valid_trail(state, case.terms.trail):
        refusal.reason = REJECT_BAD_TRAIL
        refusal.needed = case.terms.trail
        refusal.limit = PRICE_MAX
        return
    if stop != NULL and said == 0:
        said = stop.first if stop.first else stop.price
    if not is_valid_price(state, instrument, said) and (
        said or case.ord_type != TYPE_TRAILING_STOP
    ):
        wrong_price(state, instrument, said, REJECT_STOP_OFF_TICK, refusal)
        return
    if is_beyond_limit(case.ord_type, case.is_buy, trigger, said, record.price):
        refusal.reason = REJECT_STOP_BEYOND_LIMIT
        refusal.needed = said
        refusal.limit = record.price
        return
    stop_price = case.terms.stop_price
    if not 0 < stop_price <= PRICE_MAX:
        start = start_of(state, instrument, case.instrument_id, case.is_buy, trigger)
        refusal.reason = REJECT_BAD_TRAIL
        refusal.needed = distance_at(case.terms.trail, start)
        if case.is_buy:
            refusal.limit = price_floor(state, instrument, PRICE_MAX) - start
        else:
            refusal.limit = start - price_ceil(state, instrument, 1)
        refusal.limit = max(refusal.limit, 0)
        return
    if not is_valid_price(state, instrument, stop_price):
        wrong_price(state, instrument, stop_price, REJECT_STOP_OFF_TICK, refusal)
        return
    refusal.reason = REJECT_STOP_REACHED
    refusal.needed = stop.price if stop != NULL and stop.is_elected else stop_price
    refusal.had = market_at(state, instrument, case.instrument_id, case.is_buy, trigger)


cdef inline int64_t market_at(
    const State* state, const Instrument* instrument, uint32_t instrument_id, bint is_buy,
    uint8_t trigger,
) noexcept nogil:
    """The price that would trigger a stop order first; 0: none."""
    cdef const Watch* watch = prints_of(state, instrument_id)
    cdef int64_t last = instrument.last_price
    if trigger == TRIGGER_BEST_PRICE:
        return best_to_trade_with(state, instrument, is_buy)
    if waits_for_rise(is_buy, trigger):
        return max(last, <int64_t>watch.high)
    if watch.low and (last == 0 or watch.low < last):
        return watch.low
    return last


# ---- limits


cdef inline int64_t valued_price(const State* state, const Case* case) noexcept nogil:
    return valued_at(state, case.instrument_id, case.is_buy, case.ord_type, case.record, case.terms)


cdef inline int64_t free_shares(const Case* case) noexcept nogil:
    """The shares that a long sale may offer."""
    return case.position.qty - held_qty(case.position) + case.freed


cdef inline bint lacks_shares_first(
    const State* state, const Case* case, uint8_t reason
) noexcept nogil:
    """Whether a long sale lacks shares, which takes precedence over the limits checked before."""
    return (
        state.numbers.rule_version >= RULES_PLAIN_REFUSALS and case.side == SIDE_SELL
        and (
            reason == REJECT_POSITION_LIMIT or reason == REJECT_EXPOSURE_LIMIT
            or reason == REJECT_INSUFFICIENT_SHARES
        )
        and case.qty > free_shares(case)
    )


cdef inline void measure_limits(State* state, const Case* case, Refusal* refusal) noexcept nogil:
    cdef const Position* position = case.position
    cdef const Account* account = case.account
    cdef const DayLimits* day = &state.day_usage.limits[case.account_id]
    cdef uint8_t reason = refusal.reason
    if reason == REJECT_ENTRY_OFF:
        if not (
            state.numbers.is_killed or case.session.is_killed or account.is_killed
            or case.instrument.is_killed or state.users[case.session.user_id].is_disabled
        ):
            refusal.reason = REJECT_ENTRY_DISABLED
    elif reason == REJECT_RESTRICTED:
        if not is_side_restricted(case.instrument.restriction | position.restriction, case.side):
            refusal.reason = REJECT_CLOSE_ONLY
            refusal.needed = case.qty
            refusal.had = max(-position.qty if case.is_buy else position.qty, 0)
            refusal.had += case.freed - position.open_qty[BOOK_BIDS if case.is_buy else BOOK_ASKS]
            refusal.had = max(refusal.had, 0)
    elif reason == REJECT_DAY_LIMIT:
        refusal.needed = <int64_t>day.tripped_by
        refusal.had = day.tripped_used
        refusal.limit = day.tripped_limit
    elif reason == REJECT_QUANTITY_ABOVE_MAX:
        refusal.needed = case.record.order_qty
        refusal.limit = in_shares(case.instrument, account.max_order_qty)
    elif reason == REJECT_VALUE_ABOVE_MAX:
        refusal.needed = valued_price(state, case) * case.record.order_qty
        refusal.limit = account.max_order_value
    elif reason == REJECT_RATE_LIMIT:
        measure_rate(state, case, refusal)
    elif reason == REJECT_OPEN_ORDERS_LIMIT:
        refusal.had = account.live_orders
        refusal.limit = state.account_limits[case.account_id].max_open_orders
        if refusal.limit == 0 or refusal.had < refusal.limit:
            refusal.had = case.session.live_orders
            refusal.limit = state.session_limits[case.record.session_id].max_open_orders
    elif reason == REJECT_POSITION_LIMIT:
        if case.is_buy:
            refusal.needed = position.qty + position.open_qty[BOOK_BIDS] + case.qty - case.freed
            refusal.limit = in_shares(case.instrument, account.long_limit)
        else:
            refusal.needed = position.qty - position.open_qty[BOOK_ASKS] - case.qty + case.freed
            refusal.limit = -in_shares(case.instrument, account.short_limit)
    elif reason == REJECT_INSUFFICIENT_SHARES:
        refusal.needed = case.qty
        refusal.had = free_shares(case)
    elif reason == REJECT_EXPOSURE_LIMIT or reason == REJECT_INSUFFICIENT_CASH:
        measure_money(state, case, refusal)
    elif reason == REJECT_CAPACITY:
        refusal.needed = table_code(state, full_table(state, case))
        refusal.limit = size_of_table(state, full_table(state, case))
    elif place_of_reason(reason) != LIMIT_VALUES:
        refusal.limit = declared_limit(state, case, place_of_reason(reason))


cdef inline int64_t declared_limit(
    const State* state, const Case* case, uint32_t place
) noexcept nogil:
    """Return the account's value of a limit whose row names a reject reason."""
    cdef int64_t values[LIMIT_VALUES]
    values_from_limits(values, &state.account_limits[case.account_id])
    if bit_of_value(place) & LIMITS_OF_QUANTITIES:
        return in_shares(case.instrument, values[place])
    return values[place]


cdef inline void measure_rate(State* state, const Case* case, Refusal* refusal) noexcept nogil:
    """The limit that was reached: of recent orders kept, or of commands in a window."""
    cdef Limits* own = &state.account_limits[case.account_id]
    cdef Limits* its = &state.session_limits[case.record.session_id]
    cdef uint8_t kind = case.record.kind
    cdef bint is_cancel = kind == COMMAND_CANCEL_ORDER or kind == COMMAND_NAMED_CANCEL_ORDER
    if (
        case.original == NULL and own.duplicate_window_ns
        and own.count >= state.capacities.duplicates_max
    ):
        refusal.needed = table_code(state, TABLE_DUPLICATES)
        refusal.limit = state.capacities.duplicates_max
        return
    if its.order_rate and bucket_of(its, is_cancel) == NULL:
        own = its
    refusal.limit = own.order_rate
    if not is_cancel:
        refusal.limit -= own.cancel_reserve


cdef inline void measure_money(
    const State* state, const Case* case, Refusal* refusal
) noexcept nogil:
    cdef const Account* balance = &case.instrument.balances[case.account_id]
    cdef const Order* original = case.original
    cdef int64_t value = case.terms.worst * case.qty
    cdef int64_t freed = 0
    cdef uint32_t carry = 0
    cdef wide exposure
    cdef Shortfall shortfall
    if original != NULL:
        freed = counted_price(&state.pool, original) * original.leaves
    if refusal.reason == REJECT_EXPOSURE_LIMIT:
        value = valued_price(state, case) * case.qty
        exposure = exposure_of(state, case.account_id, case.instrument.currency_id, value - freed)
        refusal.needed = INT64_MAX if exposure > INT64_MAX else <int64_t>exposure
        refusal.limit = state.account_limits[case.account_id].max_exposure
        return
    if case.account.has_collateral and order_lacks_power(
        state, case.account_id, case.instrument_id, case.side, case.qty, valued_price(state, case),
        original, &shortfall,
    ):
        refusal.needed = shortfall.needed
        refusal.had = shortfall.had
        return
    if original != NULL and original.flags & ORDER_HAS_FEES:
        freed += fees_of(&state.pool, original).held
        carry = fees_of(&state.pool, original).carry
    refusal.needed = value + fee_asked(state, case.account, case.side, value, carry)
    refusal.had = balance.cash - balance.hold + freed


cdef inline uint32_t full_table(const State* state, const Case* case) noexcept nogil:
    """The first table that is full, in the order of `check_new`."""
    if case.original != NULL:
        return TABLE_SHOWN_PEGS
    if state.pool.live >= state.pool.orders_max:
        return TABLE_ORDERS
    if (
        position_find(&state.positions, case.account_id, case.instrument_id) == 0
        and state.positions.count >= state.positions.positions_max
    ):
        return TABLE_POSITIONS
    if is_stop(case.ord_type):
        if stops_in(state, case.instrument_id) >= state.capacities.stops_max:
            return TABLE_STOPS
        return TABLE_TRAILING_STOPS
    if state.pegs.count >= state.capacities.pegs_max:
        return TABLE_PEGS
    return TABLE_SHOWN_PEGS
