"""The daily limits of accounts, and the data with which trading/day_limits.pxd counts their usage.

Fills are counted from the events after each command, so that matching is not slowed down. An event
does not contain the profit that its fill has realized. That profit is the change in the position's
realized profit since it was last counted.
"""

from oms._core.layout.types cimport *
from oms._core.state.ledger cimport Position, PositionPool, position_slots

cdef enum:
    # There are three daily limits: loss, value and fills. Limit i has the bit 1 << i of `DayLimit`.
    DAY_LIMITS = 3
    DAY_LIMITS_WORDS = 8

# An account's daily limits, its count of fills, and the limit that it has reached, if any. A limit
# of 0 means no limit. The day's loss and traded value are counted in the account's balances.
cdef struct DayLimits:
    int64_t most[DAY_LIMITS]
    # The `DayLimit` bits of the limits that are set for this account, instead of inherited from the
    # defaults.
    uint64_t own
    int64_t fills
    # The `DayLimit` that the account has reached, or 0. `tripped_used` and `tripped_limit` are the
    # usage and the limit at that moment.
    uint64_t tripped_by
    int64_t tripped_used
    int64_t tripped_limit

cdef struct DayUsage:
    # The daily limits by account ID, with the defaults at index 0. The other fields of this struct
    # are derived.
    DayLimits* limits
    # Each position's realized profit when it was last counted toward the daily loss, by slot.
    int64_t* counted
    # The IDs of the accounts whose daily usage or limits have changed since the last check.
    uint32_t* due
    uint8_t* is_due  # By account ID, whether the account is listed in `due`.
    # How many events of the current log entry have been counted toward the daily limits.
    uint64_t events_seen
    uint32_t due_count
    # The number of accounts with a daily limit, plus the number of accounts that measure their
    # daily loss from the previous close.
    uint32_t limited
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
    """Return whether an account has any daily limit, own setting or tripped limit to store."""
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
    """Exclude the profit that a position has realized so far from its account's daily loss.

    This function is called for every change of a position other than a trade.
    """
    if has_day_limit(&usage.limits[position.account_id]):
        usage.counted[position - <const Position*>pool.positions] = position.realised
