"""Hashes a slice of the canonical state: `scrub_digest`.

Called by the engine class, at fixed log indexes. Promises: the same value on every replica for the
same log and step; a bounded number of words, however large the venue is; successive steps cover
every part of the state, in as many steps as the largest table needs.
"""

from oms._core.image.digest cimport (
    hash_acts, hash_counters, hash_instrument, hash_moving, hash_order, hash_tasks,
)
from oms._core.image.digest_money cimport (
    hash_currencies, hash_fees, hash_keys, hash_tick_tables, hash_trades, key_count,
)
from oms._core.image.digest_names cimport hash_name_counters, hash_names
from oms._core.image.digest_parties cimport (
    hash_account, hash_default_limits, hash_grants, hash_limits, hash_participant, hash_position,
    hash_session, hash_user,
)
from oms._core.image.movements_image cimport hash_movements
from oms._core.layout.types cimport *
from oms._core.state.hash cimport Hash, hash_end, hash_start, take
from oms._core.state.ledger cimport Position
from oms._core.state.state cimport State
from oms._core.state.trades cimport first_trade

cdef enum:
    SCRUB_SLOTS = 4096  # order slots in one step
    SCRUB_ENTITIES = 1024  # instruments, participants, accounts, client order ids
    SCRUB_HEAVY = 16  # users with their grants, sessions with their windows, limits with orders

cdef struct Window:
    uint32_t first  # ids first .. last
    uint32_t last


cdef inline Window window_at(uint64_t step, uint64_t count, uint64_t width) noexcept nogil:
    """The ids of a table of `count` that are in the slice."""
    cdef Window window
    cdef uint64_t windows = (count + width - 1) // width
    cdef uint64_t start = (step % windows) * width if windows else 0
    window.first = <uint32_t>(start + 1)
    window.last = <uint32_t>min(start + width, count)
    return window


cdef inline bint is_conserved(const State* state, uint32_t currency_id) noexcept nogil:
    """Whether the accounts' cash in a currency adds up to what was issued."""
    cdef wide total = 0
    cdef uint32_t i
    for i in range(1, state.numbers.account_count + 1):
        total += state.balances[currency_id][i].cash
    return total == state.currencies[currency_id].issued


cdef inline uint64_t scrub_digest(const State* state, uint64_t step) noexcept nogil:
    cdef Hash hash_
    cdef Window window
    cdef uint64_t first
    hash_start(&hash_)
    hash_counters(&hash_, state)
    hash_slots(&hash_, state, window_at(step, state.pool.highest, SCRUB_SLOTS))
    hash_directory(&hash_, state, step)
    hash_currencies(&hash_, state)
    if state.currency_count:  # checks one currency in each step, also in release builds
        INVARIANT(is_conserved(state, <uint32_t>(step % state.currency_count + 1)))
    take(&hash_, state.restating.up_to)
    take(&hash_, state.restating.last_number)
    hash_moving(&hash_, state)
    hash_tasks(&hash_, state)
    window = window_at(step, key_count(state), SCRUB_ENTITIES)
    hash_keys(&hash_, state, window.first, window.last)
    hash_fees(&hash_, state)
    hash_tick_tables(&hash_, state)
    take(&hash_, state.trades_max)
    take(&hash_, state.day_match_id)
    first = first_trade(state)
    window = window_at(step, state.numbers.match_id + 1 - first, SCRUB_ENTITIES)
    hash_trades(&hash_, state, first + window.first - 1, first + window.last - 1)
    window = window_at(step, state.movements.count, SCRUB_ENTITIES)
    hash_movements(&hash_, state, window.first, window.last)
    if state.numbers.has_genesis:
        hash_limits_of(&hash_, state, step)
    if state.order_names.highest:
        hash_name_counters(&hash_, state)
        window = window_at(step, state.order_names.highest, SCRUB_ENTITIES)
        hash_names(&hash_, state, window.first, window.last)
    hash_acts(&hash_, state)
    return hash_end(&hash_)


cdef inline void hash_limits_of(Hash* hash_, const State* state, uint64_t step) noexcept nogil:
    """Hash the defaults, and the limits of some accounts and sessions."""
    cdef Window window = window_at(step, state.numbers.account_count, SCRUB_HEAVY)
    cdef uint32_t i
    hash_default_limits(hash_, state)
    hash_limits(hash_, state, &state.account_limits[0], 0)
    for i in range(window.first, window.last + 1):
        hash_limits(hash_, state, &state.account_limits[i], i)
    window = window_at(step, state.numbers.session_count, SCRUB_HEAVY)
    hash_limits(hash_, state, &state.session_limits[0], 0)
    for i in range(window.first, window.last + 1):
        hash_limits(hash_, state, &state.session_limits[i], 0)


cdef inline void hash_slots(Hash* hash_, const State* state, Window window) noexcept nogil:
    """Hash orders and free slots, each with the next slot in its list."""
    cdef uint32_t slot
    for slot in range(window.first, window.last + 1):
        if state.pool.orders[slot].leaves:
            hash_order(hash_, state, slot)
        else:
            take(hash_, slot)
        take(hash_, state.pool.orders[slot].next)


cdef inline void hash_directory(Hash* hash_, const State* state, uint64_t step) noexcept nogil:
    cdef Window window
    cdef uint32_t i
    window = window_at(step, state.numbers.instrument_count, SCRUB_ENTITIES)
    for i in range(window.first, window.last + 1):
        hash_instrument(hash_, state, i)
    window = window_at(step, state.numbers.participant_count, SCRUB_ENTITIES)
    for i in range(window.first, window.last + 1):
        hash_participant(hash_, state, i)
    window = window_at(step, state.numbers.account_count, SCRUB_ENTITIES)
    for i in range(window.first, window.last + 1):
        hash_account(hash_, state, i)
    hash_positions_of(hash_, state, window)
    window = window_at(step, state.numbers.user_count, SCRUB_HEAVY)
    for i in range(window.first, window.last + 1):
        hash_user(hash_, state, i)
        hash_grants(hash_, state, i)
    window = window_at(step, state.numbers.session_count, SCRUB_HEAVY)
    for i in range(window.first, window.last + 1):
        hash_session(hash_, state, i)


cdef inline void hash_positions_of(Hash* hash_, const State* state, Window window) noexcept nogil:
    """Hash positions of accounts in the window: a sum, because their order is not defined."""
    cdef const Position* position
    cdef Hash single
    cdef uint64_t total = 0
    cdef uint32_t i
    for i in range(state.positions.count):
        position = &state.positions.positions[state.positions.made[i]]
        if window.first <= position.account_id <= window.last:
            hash_start(&single)
            hash_position(&single, state, position)
            total += hash_end(&single)
    take(hash_, total)
