"""Daily limits on an account's loss, traded value and number of fills.

After a command and all the work that it causes, the new fills and busts are counted. An account
that has reached a limit is *tripped*, which makes it close-only.
oms/reference/trading/day_limits.py has the rule.
"""

from libc.stdlib cimport qsort

from oms._core.checks.breach cimport BREACH_OF_TRIP
from oms._core.checks.gate cimport account_gate
from oms._core.checks.officer_limits cimport default_for, forget_officer
from oms._core.layout.types cimport *
from oms._core.state.day_usage cimport (
    DAY_LIMITS, DayLimits, DayUsage, clear_trip, has_day_limit, has_day_state, set_day_due,
    skip_realised,
)
from oms._core.state.ledger cimport Account, position_find
from oms._core.state.state cimport State, add_event, bad
from oms._core.trading.auction cimport compare_ids
from oms._core.trading.day_basis cimport begin_position, book_day_fill, mark_all, update_basis
from oms._core.trading.mass_cancel cimport search_all

# ---- setting the limits


cdef inline uint8_t apply_set_day_limits(
    State* state, const DayLimitsRecord* record
) noexcept nogil:
    # The record's three limits (loss, value and fills) are adjacent, so they are read as an array.
    cdef const int64_t* values = &record.max_day_loss
    cdef uint32_t id = record.account_id
    cdef uint32_t known = known_day_fields(state)
    cdef DayLimits* limits
    cdef uint32_t i
    if id > state.numbers.account_count:
        return REJECT_UNKNOWN_ID
    if record.fields & ~known:
        return bad(state, &record.fields)
    if record.defaults & (~known | record.fields) or (record.defaults and id == 0):
        return bad(state, &record.defaults)
    for i in range(<uint32_t>DAY_LIMITS):
        if values[i] < 0:
            return bad(state, &values[i])
    if record.fields & DAY_SETTING_LOSS_FROM_CLOSE:
        if record.day_loss_from_close > 1:
            return bad(state, &record.day_loss_from_close)
        state.day_basis.accounts[id].is_from_close = record.day_loss_from_close
    state.day_basis.changes += 1
    if state.numbers.rule_version >= RULES_GUARANTEES:
        for i in range(id or 1, (id or state.numbers.account_count) + 1):
            if not has_day_limit(&state.day_usage.limits[i]):
                state.day_basis.accounts[i].counted_from = state.numbers.match_id
    limits = &state.day_usage.limits[id]
    if id:
        state.day_usage.limited -= has_day_limit(limits)
        copy_day_limits(limits, record.fields, values)
        state.day_usage.limited += has_day_limit(limits)
        limits.own = (limits.own | record.fields) & ~<uint64_t>record.defaults
        forget_officer(state, id, <uint64_t>(record.fields | record.defaults) << DAY_SHIFT)
        follow_day_defaults(state, id, record.defaults)
        count_account_from_now(state, id)
    else:
        copy_day_limits(limits, record.fields, values)
        pass_on_defaults(state, record.fields)
    return REJECT_NONE


cdef inline void pass_on_defaults(State* state, uint64_t fields) noexcept nogil:
    """Copy changed default daily limits to the accounts that inherit them.

    The positions are visited only if an account gets its first daily limit or changes how its loss
    is measured.
    """
    cdef bint has_begun = False
    cdef bint had_limit, was_active
    cdef uint32_t i
    for i in range(1, state.numbers.account_count + 1):
        had_limit = has_day_limit(&state.day_usage.limits[i])
        was_active = state.day_basis.accounts[i].is_active
        follow_day_defaults(state, i, fields & ~state.day_usage.limits[i].own)
        if not had_limit and has_day_limit(&state.day_usage.limits[i]):
            has_begun = True
        if was_active != state.day_basis.accounts[i].is_active:
            has_begun = True
    if has_begun:
        count_from_now(state)


cdef inline uint32_t known_day_fields(const State* state) noexcept nogil:
    if state.numbers.rule_version < RULES_GUARANTEES:
        return DAY_LIMIT_ALL
    return DAY_LIMIT_ALL | DAY_SETTING_LOSS_FROM_CLOSE


cdef inline void copy_day_limits(
    DayLimits* target, uint64_t fields, const int64_t* values
) noexcept nogil:
    cdef uint32_t i
    for i in range(<uint32_t>DAY_LIMITS):
        if fields >> i & 1:
            target.most[i] = values[i]


cdef inline void follow_day_defaults(
    State* state, uint32_t account_id, uint64_t fields
) noexcept nogil:
    """Set the account's daily limits in the bit mask `fields` to their default values.

    If the account then has a daily limit, it is queued for a check against its usage. Otherwise,
    its usage is cleared.
    """
    cdef DayUsage* usage = &state.day_usage
    cdef DayLimits* limits = &usage.limits[account_id]
    cdef uint32_t i
    usage.limited -= has_day_limit(limits)
    for i in range(<uint32_t>DAY_LIMITS):
        if fields >> i & 1:
            limits.most[i] = default_for(
                &state.officers[account_id], AT_MAX_DAY_LOSS + i, usage.limits[0].most[i]
            )
    usage.limited += has_day_limit(limits)
    if fields & DAY_SETTING_LOSS_FROM_CLOSE:
        state.day_basis.accounts[account_id].is_from_close = (
            state.day_basis.accounts[0].is_from_close
        )
    update_basis(state, account_id)
    # The fills among the earlier events have already been counted, where a limit required it.
    usage.events_seen = state.buffer.count
    if has_day_limit(limits):
        set_day_due(usage, account_id)
    else:
        clear_counts(state, account_id)


cdef inline void count_account_from_now(State* state, uint32_t account_id) noexcept nogil:
    cdef uint32_t slot, i
    for i in range(1, state.numbers.instrument_count + 1):
        slot = position_find(&state.positions, account_id, i)
        if slot:
            skip_realised(&state.day_usage, &state.positions, &state.positions.positions[slot])
            begin_position(state, &state.positions.positions[slot])


cdef inline void count_from_now(State* state) noexcept nogil:
    cdef uint32_t slot, i
    for i in range(state.positions.count):
        slot = state.positions.made[i]
        skip_realised(&state.day_usage, &state.positions, &state.positions.positions[slot])
        begin_position(state, &state.positions.positions[slot])


cdef inline void clear_counts(State* state, uint32_t account_id) noexcept nogil:
    cdef uint32_t i
    state.day_usage.limits[account_id].fills = 0
    for i in range(1, state.currency_count + 1):
        state.balances[i][account_id].day_loss = 0
        state.balances[i][account_id].day_value = 0


cdef inline void clear_day_usage(State* state) noexcept nogil:
    """Reset every account's daily usage, and lift the close-only state of tripped daily limits."""
    cdef uint32_t i
    if state.day_usage.limited:
        mark_all(state)
    for i in range(1, state.numbers.account_count + 1):
        if has_day_state(&state.day_usage.limits[i]):
            clear_counts(state, i)
            clear_trip(&state.day_usage.limits[i])
            state.accounts[i].gate = account_gate(state, i)


# ---- counting fills and busts


cdef inline void count_fills(State* state) noexcept nogil:
    """Count the fills and busts among the events that have not been counted yet."""
    cdef DayUsage* usage = &state.day_usage
    cdef const EventRecord* event
    cdef uint32_t slot
    while usage.events_seen < state.buffer.count:
        event = &state.buffer.events[usage.events_seen]
        usage.events_seen += 1
        if (event.kind == EVENT_ORDER_EXECUTED or event.kind == EVENT_TRADE_BUSTED) and (
            has_day_limit(&usage.limits[event.account_id])
        ):
            count_fill(state, event, 1 if event.kind == EVENT_ORDER_EXECUTED else -1)
        elif event.kind == EVENT_ORDER_EXECUTED and (
            state.day_basis.accounts[event.account_id].is_active
        ):
            # The account has no daily limit, but one that is set later in the day will need the
            # position's cost basis.
            slot = position_find(&state.positions, event.account_id, event.instrument_id)
            book_day_fill(state, &state.positions.positions[slot], event)


cdef inline void count_fill(State* state, const EventRecord* event, int64_t sign) noexcept nogil:
    cdef DayUsage* usage = &state.day_usage
    cdef DayLimits* limits = &usage.limits[event.account_id]
    cdef Account* balance = &state.instruments[event.instrument_id].balances[event.account_id]
    cdef uint32_t slot = position_find(&state.positions, event.account_id, event.instrument_id)
    cdef int64_t realised = state.positions.positions[slot].realised
    # In a bust's event, the fee is negative because it is refunded.
    cdef int64_t fee = <int64_t>event.cl_ord_id[1]
    if sign < 0 and event.cl_ord_id[0] <= state.day_basis.accounts[event.account_id].counted_from:
        # The busted trade is older than the account's daily limits. Before RULES_BUST_REPLAY, all
        # realized profit so far is marked as counted, which also skips the profit of a fill that
        # the bust has triggered.
        if state.numbers.rule_version < RULES_BUST_REPLAY:
            usage.counted[slot] = realised
        return
    if LIKELY(not state.day_basis.accounts[event.account_id].is_active):
        balance.day_loss += <wide>usage.counted[slot] - realised + fee
    else:
        balance.day_loss += fee
        # Only a fill is booked here, because a bust has already corrected the daily loss.
        if sign > 0:
            balance.day_loss += book_day_fill(state, &state.positions.positions[slot], event)
    usage.counted[slot] = realised
    # The usage is kept at 0 or above, because before rule version 10 a bust can subtract a trade
    # that was made before counting began.
    balance.day_value = max(balance.day_value + sign * event.price * event.qty, <wide>0)
    limits.fills = max(limits.fills + sign, 0)
    set_day_due(usage, event.account_id)


cdef inline void day_used(const State* state, uint32_t account_id, int64_t* used) noexcept nogil:
    """Write the account's daily loss, traded value and number of fills to `used[0..2]`.

    Money is converted to the venue's first currency.
    """
    cdef wide loss = 0
    cdef wide value = 0
    cdef uint32_t i
    for i in range(1, state.currency_count + 1):
        loss += in_first_currency(state.balances[i][account_id].day_loss, state.currencies[i].rate)
        value += in_first_currency(
            state.balances[i][account_id].day_value, state.currencies[i].rate
        )
    used[0] = within_64_bits(loss)
    used[1] = within_64_bits(value)
    used[2] = state.day_usage.limits[account_id].fills


cdef inline int64_t within_64_bits(wide amount) noexcept nogil:
    return <int64_t>max(min(amount, <wide>INT64_MAX), -<wide>INT64_MAX)


cdef inline wide in_first_currency(wide amount, int64_t rate) noexcept nogil:
    """Convert an amount to the venue's first currency at `rate`, rounded away from zero."""
    cdef int64_t bounded = within_64_bits(amount)
    return converted(bounded, rate) if bounded >= 0 else -converted(-bounded, rate)


# ---- making accounts close-only when they reach a limit


cdef inline bint trip_accounts(State* state) noexcept nogil:
    """Make each account close-only that has reached a daily limit since the last call.

    Returns whether any account was tripped in this way.
    """
    cdef DayUsage* usage = &state.day_usage
    cdef bint has_tripped = False
    cdef uint32_t i
    count_fills(state)
    if usage.due_count > 1:
        qsort(usage.due, usage.due_count, sizeof(uint32_t), compare_ids)
    for i in range(usage.due_count):
        usage.is_due[usage.due[i]] = 0
        has_tripped |= trip_if_reached(state, usage.due[i])
    usage.due_count = 0
    return has_tripped


cdef inline bint trip_if_reached(State* state, uint32_t account_id) noexcept nogil:
    cdef DayLimits* limits = &state.day_usage.limits[account_id]
    cdef int64_t used[DAY_LIMITS]
    cdef EventRecord* event
    cdef uint32_t which = 0
    if limits.tripped_by:
        return False
    day_used(state, account_id, used)
    while not 0 < limits.most[which] <= used[which]:
        which += 1
        if which == DAY_LIMITS:
            return False
    limits.tripped_by = <uint64_t>1 << which
    limits.tripped_used = used[which]
    limits.tripped_limit = limits.most[which]
    state.accounts[account_id].gate = account_gate(state, account_id)
    event = add_event(state, EVENT_ACCOUNT_TRIPPED)
    event.reason = <uint8_t>limits.tripped_by
    event.account_id = account_id
    event.order_id = <uint64_t>limits.tripped_limit
    event.price = limits.tripped_used
    if state.accounts[account_id].live_orders:
        search_all(state, BREACH_OF_TRIP)
    return True
