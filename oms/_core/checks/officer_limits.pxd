"""Stores the limits that a risk officer has set for an account, from rule version 10 on.

They are kept apart from the default limits. oms/reference/checks/officer_limits.py has the rule.
"""

from libc.string cimport memcpy

from oms._core.layout.types cimport *
from oms._core.state.day_usage cimport DAY_LIMITS
from oms._core.state.ledger cimport Account
from oms._core.state.officer_values cimport *
from oms._core.state.state cimport State


cdef inline int64_t default_for(
    const OfficerValues* officer, uint32_t place, int64_t value
) noexcept nogil:
    """Return the tighter of the default limit `value` and the risk officer's value, if any.

    `place` is the limit's index in `officer.values`.
    """
    if officer.mask & bit_of_value(place):
        return tighter_value(place, value, officer.values[place])
    return value


cdef inline void defaults_for(
    const State* state, uint32_t account_id, Limits* limits, Account* sizes
) noexcept nogil:
    """Write an account's default risk limits to `limits` and `sizes`.

    Where a risk officer has set a tighter value for the account, that value replaces the default.
    """
    cdef int64_t values[LIMIT_VALUES]
    cdef uint32_t i
    present_values(state, 0, values)
    for i in range(<uint32_t>LIMIT_VALUES if state.officers[account_id].mask else 0):
        values[i] = default_for(&state.officers[account_id], i, values[i])
    sizes.max_order_qty = values[0]
    sizes.max_order_value = values[1]
    sizes.long_limit = values[2]
    sizes.short_limit = values[3]
    limits_from_values(limits, values)
    limits.cancel_reserve = limits.order_rate - <uint32_t>values[<int>AT_RATE_FOR_ORDERS]


cdef inline void remember_officer(State* state, uint32_t account_id, uint64_t mask) noexcept nogil:
    """Store the account's present values of the limits in `mask` as set by a risk officer."""
    cdef int64_t values[LIMIT_VALUES]
    cdef uint32_t i
    if mask == 0:
        return
    present_values(state, account_id, values)
    for i in range(<uint32_t>LIMIT_VALUES):
        if mask & bit_of_value(i):
            state.officers[account_id].mask |= bit_of_value(i)
            state.officers[account_id].values[i] = values[i]


cdef inline void forget_officer(State* state, uint32_t account_id, uint64_t mask) noexcept nogil:
    state.officers[account_id].mask &= ~mask


cdef inline void adopt_officer_limits(State* state) noexcept nogil:
    """Store the limits that risk officers set under rule version 9, on the upgrade to version 10.

    Such a limit is recognized by being marked as inherited and yet differing from the default.
    """
    cdef uint32_t i
    for i in range(1, state.numbers.account_count + 1):
        remember_officer(state, i, deviating_mask(state, i))


cdef inline uint64_t own_mask(const State* state, uint32_t id) noexcept nogil:
    return state.account_limits[id].own | state.day_usage.limits[id].own << DAY_SHIFT


cdef inline uint64_t officer_mask(const State* state, uint32_t account_id) noexcept nogil:
    """Return the mask of an account's limits that a risk officer has set, in any rule version."""
    if state.numbers.rule_version < RULES_GUARANTEES:
        return deviating_mask(state, account_id)
    return state.officers[account_id].mask


cdef inline uint64_t deviating_mask(const State* state, uint32_t account_id) noexcept nogil:
    """Return the mask of an account's limits that are inherited but differ from the defaults."""
    cdef int64_t present[LIMIT_VALUES]
    cdef int64_t defaults[LIMIT_VALUES]
    cdef uint64_t mask = 0
    cdef uint32_t i
    present_values(state, account_id, present)
    present_values(state, 0, defaults)
    for i in range(<uint32_t>LIMIT_VALUES):
        if present[i] != defaults[i]:
            mask |= bit_of_value(i)
    return mask & ~own_mask(state, account_id)


cdef inline void present_values(const State* state, uint32_t id, int64_t* values) noexcept nogil:
    cdef const Limits* limits = &state.account_limits[id]
    values_from_limits(values, limits)
    values[0] = state.accounts[id].max_order_qty
    values[1] = state.accounts[id].max_order_value
    values[2] = state.accounts[id].long_limit
    values[3] = state.accounts[id].short_limit
    values[<int>AT_RATE_FOR_ORDERS] = limits.order_rate - limits.cancel_reserve
    memcpy(
        &values[<int>AT_MAX_DAY_LOSS], state.day_usage.limits[id].most, DAY_LIMITS * sizeof(int64_t)
    )
