"""Walks every structure and checks its invariants.

Called after each command in a debug build, by tests, and at the end of a restore; checks that need
no walk run after every entry in every build. Promises: reads only; returns 0, or the number of the
first broken promise (the numbers are beside the checks).
"""

from oms._core.books.order_book cimport BOOK_ASKS, BOOK_BIDS
from oms._core.books.order_pool cimport free_slots
from oms._core.checks.gate cimport are_gates_right
from oms._core.image.walk_books cimport broken_book
from oms._core.image.walk_links cimport broken_links
from oms._core.image.walk_names cimport broken_names
from oms._core.image.walk_sums cimport Sums, place_of
from oms._core.layout.types cimport *
from oms._core.state.ledger cimport Account, Position, position_slots
from oms._core.state.state cimport State


cdef inline void walk_state(State* state) noexcept nogil:
    cdef int broken = broken_promise(state)
    INVARIANT(broken == 0)


cdef inline int broken_promise(State* state) noexcept nogil:
    cdef Sums sums
    cdef int broken
    if not state.numbers.has_genesis:
        return 0
    sums.holds = <int64_t*>take_scratch(
        place_of(state, state.currency_count + 1, 0), sizeof(int64_t)
    )
    sums.exposures = <wide*>take_scratch(place_of(state, state.currency_count + 1, 0), sizeof(wide))
    sums.live_of_accounts = <uint32_t*>take_scratch(
        <size_t>state.numbers.account_count + 1, sizeof(uint32_t)
    )
    sums.live_orders = <uint32_t*>take_scratch(
        <size_t>state.numbers.session_count + 1, sizeof(uint32_t)
    )
    sums.positions = <Position*>take_scratch(position_slots(&state.positions), sizeof(Position))
    sums.orders = 0
    sums.levels = 0
    sums.timers = 0
    sums.reserved = 0
    sums.for_call = 0
    sums.listed = 0
    sums.pegs = 0
    sums.linked = 0
    broken = 0 if are_gates_right(state) else 28
    if broken == 0:
        broken = broken_book(state, &sums)
    if broken == 0:
        broken = broken_links(state, &sums)
    if broken == 0:
        broken = broken_count(state, &sums)
    if broken == 0:
        broken = broken_ledger(state, &sums)
    if broken == 0:
        broken = broken_names(state)
    release_scratch(sums.holds)
    release_scratch(sums.live_orders)
    release_scratch(sums.exposures)
    release_scratch(sums.live_of_accounts)
    release_scratch(sums.positions)
    return broken


cdef inline bint are_counts_right(const State* state) noexcept nogil:
    """Whether the counters agree: cheap enough for every entry in every build."""
    return (
        state.pool.live == state.index.count
        and state.pool.live <= state.pool.highest
        and state.timers.count <= state.pool.live
        and state.pool.reserved <= state.pool.live
        and state.levels.count <= state.pool.live
        and state.positions.index.count <= state.positions.count
    )


cdef inline int broken_count(const State* state, const Sums* sums) noexcept nogil:
    """Check that counters agree with the orders and levels that the walk has found."""
    cdef uint32_t slot = state.pool.free_head
    cdef uint64_t found = 0
    cdef uint32_t i
    while slot:
        found += 1
        if found > free_slots(&state.pool) or state.pool.orders[slot].leaves != 0:
            return 20
        slot = state.pool.orders[slot].next
    if found != free_slots(&state.pool):
        return 21
    if sums.orders != state.pool.live or sums.orders != state.index.count:
        return 22
    if sums.orders + found != state.pool.highest:
        return 23
    if sums.levels != state.levels.count:
        return 24
    if sums.timers != state.timers.count:
        return 26
    if sums.reserved != state.pool.reserved:
        return 27
    if sums.listed != sums.for_call:
        return 43
    if sums.pegs != state.pegs.count:
        return 73
    for i in range(1, state.numbers.session_count + 1):
        if sums.live_orders[i] != state.sessions[i].live_orders:
            return 25
    for i in range(1, state.numbers.account_count + 1):
        if sums.live_of_accounts[i] != state.accounts[i].live_orders:
            return 29
    return 0


cdef inline int broken_currency(
    const State* state, const Sums* sums, uint32_t currency_id
) noexcept nogil:
    """Check that accounts have what was issued, and hold what their orders need."""
    cdef const Account* balance
    cdef int64_t cash = 0
    cdef size_t place
    cdef uint32_t i
    for i in range(1, state.numbers.account_count + 1):
        balance = &state.balances[currency_id][i]
        place = place_of(state, currency_id, i)
        cash += balance.cash
        if balance.exposure != sums.exposures[place]:
            return 38
        if balance.hold != sums.holds[place]:
            return 30
        if balance.cash < balance.hold and not state.accounts[i].may_owe:
            return 31
    return 0 if cash == state.currencies[currency_id].issued else 32


cdef inline int broken_ledger(const State* state, const Sums* sums) noexcept nogil:
    """Check all currencies, and that accounts have the shares that were deposited."""
    cdef const Position* position
    cdef const Position* summed
    cdef int64_t* shares
    cdef uint32_t i
    cdef int broken = 0
    for i in range(1, state.currency_count + 1):
        broken = broken_currency(state, sums, i)
        if broken:
            return broken
    for i in range(1, state.numbers.instrument_count + 1):
        if state.instruments[i].balances != state.balances[state.instruments[i].currency_id]:
            return 37
    shares = <int64_t*>take_scratch(<size_t>state.numbers.instrument_count + 1, sizeof(int64_t))
    for i in range(state.positions.count):
        position = &state.positions.positions[state.positions.made[i]]
        summed = &sums.positions[state.positions.made[i]]
        shares[position.instrument_id] += position.qty
        if (
            position.open_qty[BOOK_BIDS] != summed.open_qty[BOOK_BIDS]
            or position.open_qty[BOOK_ASKS] != summed.open_qty[BOOK_ASKS]
            or position.short_qty != summed.short_qty
        ):
            broken = 33
        if position.qty == 0 and position.cost != 0:
            broken = 35
        if (position.qty > 0 and position.cost < 0) or (position.qty < 0 and position.cost > 0):
            broken = 36
    for i in range(1, state.numbers.instrument_count + 1):
        if shares[i] != state.instruments[i].shares_issued:
            broken = 34
    release_scratch(shares)
    return broken
