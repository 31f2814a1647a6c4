"""The daily limits of accounts, and the data with which trading/day_limits.pxd counts their usage.

Fills are counted from the events after each command, so that matching does not pay for it. An event
does not have the profit that its fill has realized. That is the change in the position's realized
profit since it was last counted.
"""

from oms._core.layout.types cimport *
from oms._core.state.ledger cimport Position, PositionPool, position_slots

cdef enum:
    DAY_LIMITS = 3  # The limit with the index i has the bit 1 << i of DayLimit.
    DAY_LIMITS_WORDS = 8

# An account's limits, where 0 is none, and its trip. Its balances count the money.
cdef struct DayLimits:
    int64_t most[DAY_LIMITS]
    uint64_t own  # The DayLimit bits that do not follow the default.
    int64_t fills
    uint64_t tripped_by  # A DayLimit, or 0. The next two are the figures at that moment.
    int64_t tripped_used
    int64_t tripped_limit

cdef struct DayUsage:
    DayLimits* limits  # By account id. Account 0 has the defaults. All else is derived.
    int64_t* counted  # By the slot of a position: its realized profit when it was last counted.
    uint32_t* due  # The accounts whose usage or limits have changed since the last check.
    uint8_t* is_due  # By account id.
    uint64_t events_seen  # The number of this entry's events that have been counted.
    uint32_t due_count
    uint32_t limited  # The number of accounts with any limit, plus those measured from the close.
    size_t accounts
    size_t positions


cdef inline void day_usage_open(
    DayUsage* usage, uint32_t accounts_max, const PositionPool* pool
) noexcept nogil:
    INVARIANT(sizeof(DayLimits) == DAY_LIMITS_WORDS * sizeof(uint64_t))
    usage.accounts = <size_t>accounts_max + 1
    usage.positions = position_slots(pool)
    usage.limits = <DayLimits*>take_pages(usage.accounts * sizeof(DayLimits))
    usage.counted = <int64_t*>take_pages(usage.positions * sizeof(int64_t))
    usage.due = <uint32_t*>take_pages(usage.accounts * sizeof(uint32_t))
    usage.is_due = <uint8_t*>take_pages(usage.accounts)


cdef inline void day_usage_close(DayUsage* usage) noexcept nogil:
    release_pages(usage.limits, usage.accounts * sizeof(DayLimits))
    release_pages(usage.counted, usage.positions * sizeof(int64_t))
    release_pages(usage.due, usage.accounts * sizeof(uint32_t))
    release_pages(usage.is_due, usage.accounts)


cdef inline bint has_day_limit(const DayLimits* limits) noexcept nogil:
    return (limits.most[0] | limits.most[1] | limits.most[2]) != 0


cdef inline bint has_day_state(const DayLimits* limits) noexcept nogil:
    """Whether any field is not 0."""
    return has_day_limit(limits) or (limits.own | limits.tripped_by) != 0


cdef inline void clear_trip(DayLimits* limits) noexcept nogil:
    limits.tripped_by = 0
    limits.tripped_used = 0
    limits.tripped_limit = 0


cdef inline void set_day_due(DayUsage* usage, uint32_t account_id) noexcept nogil:
    if not usage.is_due[account_id]:
        usage.is_due[account_id] = 1
        usage.due[usage.due_count] = account_id
        usage.due_count += 1


cdef inline void skip_realised(
    DayUsage* usage, const PositionPool* pool, const Position* position
) noexcept nogil:
    """Do not count what a position has realized so far. Called for every change but a trade."""
    if has_day_limit(&usage.limits[position.account_id]):
        usage.counted[position - <const Position*>pool.positions] = position.realised
