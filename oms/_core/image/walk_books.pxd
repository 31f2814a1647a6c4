"""Checks the books: ladders, levels, queues, and the lists and sums of calls.

Called by the walk. Promises: changes only the sums; returns 0, or the number of the first broken
promise.
"""

from oms._core.books.calls cimport Call
from oms._core.books.ladder cimport Chunk, Ladder, NEAR, Near, chunk_key, far_best
from oms._core.books.level_walk cimport LevelWalk, level_next, level_start
from oms._core.books.levels cimport Level, mirrored, near_below, place_of_key
from oms._core.books.order_book cimport side_of
from oms._core.books.order_index cimport is_indexed
from oms._core.books.order_pool cimport (
    ORDER_FOR_CALL, ORDER_HAS_PUBLIC_ID, ORDER_HAS_RESERVE, ORDER_HIDDEN, ORDER_MARKET,
    ORDER_ON_AUCTION, ORDER_PEG, Order, has_time, public_id_of,
)
from oms._core.checks.hidden cimport LADDERS, is_crossed, ladder_at
from oms._core.checks.phases cimport collects
from oms._core.image.walk_followers cimport broken_pegs, broken_watch, stands_at
from oms._core.image.walk_sums cimport Sums, add_to_sums, broken_timer
from oms._core.layout.types cimport *
from oms._core.state.directory cimport price_key
from oms._core.state.state cimport State
from oms._core.trading.open_sums cimport are_sums_wrong
from oms._core.trading.reserve cimport shown_of


cdef inline int broken_book(State* state, Sums* sums) noexcept nogil:
    cdef LevelWalk walk
    cdef uint32_t i, which
    cdef uint64_t hidden
    cdef uint32_t level, last_key, key, found
    cdef Ladder* ladder
    cdef int broken
    for i in range(1, state.numbers.instrument_count + 1):
        hidden = sums.orders
        for which in range(<uint32_t>LADDERS):
            if which == 2:
                hidden = sums.orders
            ladder = ladder_at(state, i, which)
            broken = broken_ladder(state, ladder)
            if broken:
                return broken
            found = 0
            last_key = 0
            level_start(&walk, &state.levels, ladder)
            level = level_next(&walk)
            if level != ladder.best or state.levels.levels[level].far_key != ladder.best_key:
                return 1
            while level:
                key = mirrored(which & 1, state.levels.levels[level].price)
                if found and key >= last_key:
                    return 2
                last_key = key
                found += 1
                broken = broken_level(state, sums, i, which, level)
                if broken:
                    return broken
                level = level_next(&walk)
            sums.levels += found
        if sums.orders - hidden != state.instruments[i].hidden_orders:
            return 29
        if not state.instruments[i].is_crossable and (
            is_crossed(state, i) or state.calls.calls[i].first
        ):
            return 4
        if broken_call_list(state, sums, i):
            return 41
        if state.instruments[i].is_crossable and (state.instruments[i].phase == PHASE_CONTINUOUS):
            return 44
        if collects(state.instruments[i].phase) and (not state.instruments[i].is_crossable):
            return 45
        if state.instruments[i].is_crossable and are_sums_wrong(<State*>state, i):
            return 51
        broken = broken_watch(state, sums, i)
        if broken == 0:
            broken = broken_pegs(state, sums, i)
        if broken:
            return broken
    return 0


cdef inline bint is_near_broken(const State* state, const Ladder* ladder) noexcept nogil:
    """Whether places and marks disagree, or near levels are not the best ones."""
    cdef const Near* near = ladder.near
    cdef const Level* level
    cdef uint32_t far = far_best(ladder, &state.levels.chunks)
    cdef uint32_t place
    if ladder.first == 0:
        return False
    if far and (state.levels.levels[far].key >= ladder.first or near_below(near, 0) == 0):
        return True
    for place in range(NEAR):
        level = &state.levels.levels[near.levels[place]]
        if (near.marks[place >> 6] >> (place & 63) & 1) != (near.levels[place] != 0) or (
            near.levels[place]
            and level.key != ladder.first + place_of_key(place - ladder.first)
        ):
            return True
    return False


cdef inline int broken_ladder(const State* state, const Ladder* ladder) noexcept nogil:
    cdef const Chunk* chunk
    cdef uint32_t part, key, i
    if is_near_broken(state, ladder):
        return 3
    for part in range(ladder.part_count):
        chunk = &state.levels.chunks.chunks[ladder.parts[part].chunk]
        if part == 0 and ladder.parts[part].low != 0:
            return 5
        if part and ladder.parts[part].low <= ladder.parts[part - 1].low:
            return 6
        if chunk.count == 0 and ladder.part_count > 1:
            return 7
        for i in range(chunk.count):
            key = chunk_key(chunk, i)
            if key < ladder.parts[part].low:
                return 8
            if key != state.levels.levels[chunk.levels[i]].far_key:
                return 11
            if part + 1 < ladder.part_count and key >= ladder.parts[part + 1].low:
                return 9
    return 0


cdef inline int broken_level(
    State* state, Sums* sums, uint32_t instrument_id, uint32_t which, uint32_t level_slot
) noexcept nogil:
    cdef const Level* level = &state.levels.levels[level_slot]
    cdef const Order* order
    cdef uint32_t slot = level.head
    cdef uint32_t before = 0
    cdef uint64_t qty = 0
    cdef uint64_t arrived = 0
    cdef uint64_t reserve = 0
    cdef uint64_t market = 0
    if slot == 0:
        return 10
    if level.far_key != mirrored(which & 1, level.price) or level.key != mirrored(
        which & 1, price_key(&state.instruments[instrument_id], level.price)
    ):
        return 12
    while slot:
        order = &state.pool.orders[slot]
        if (
            order.prev != before or order.level != level_slot or order.leaves == 0
            or stands_at(state, order, slot) != level.price or order.instrument_id != instrument_id
            or side_of(order.side) != which & 1
            or (order.flags & ORDER_HIDDEN != 0) != (which >= 2)
        ):
            return 13
        if not is_indexed(&state.index, state.pool.orders, slot):
            return 14
        sums.orders += 1
        if sums.orders > state.pool.live:
            return 15
        if broken_timer(state, order, slot):
            return 18
        sums.timers += has_time(order.time_in_force)
        sums.for_call += (order.flags & ORDER_FOR_CALL) != 0
        reserve += order.leaves - shown_of(state, slot)
        market += order.leaves if order.flags & ORDER_MARKET else 0
        add_to_sums(state, sums, order)
        qty += shown_of(state, slot)
        sums.reserved += order.flags & ORDER_HAS_RESERVE
        if order.flags & ORDER_HAS_RESERVE and shown_of(state, slot) == 0:
            return 19
        if order.flags & ORDER_HAS_PUBLIC_ID and (
            public_id_of(&state.pool, order) <= order.order_id
            or public_id_of(&state.pool, order) > state.numbers.order_id
        ):
            return 29
        if has_arrival_number(order):
            # An order that joins the end of a level has the highest public number there.
            if arrival_of(state, order) <= arrived and (
                arrived <= state.restating.up_to
                or arrival_of(state, order) > state.restating.up_to
            ):
                return 50
            arrived = arrival_of(state, order)
        before = slot
        slot = order.next
    if before != level.tail:
        return 16
    if reserve != state.levels.reserves[level_slot]:
        return 42
    if market != state.levels.market[level_slot]:
        return 46
    return 0 if qty == level.qty else 17


cdef inline bint has_arrival_number(const Order* order) noexcept nogil:
    """A hidden peg that has moved, or a hidden order that was released, has kept its order_id."""
    return not (order.flags & ORDER_HIDDEN and order.flags & (ORDER_PEG | ORDER_ON_AUCTION))


cdef inline uint64_t arrival_of(const State* state, const Order* order) noexcept nogil:
    """An order's number in public data, which rises in the order of arrival at its level."""
    cdef uint64_t public_id = public_id_of(&state.pool, order)
    return public_id if public_id else order.order_id


cdef inline bint broken_call_list(
    const State* state, Sums* sums, uint32_t instrument_id
) noexcept nogil:
    """Whether the list of orders for a call has wrong ones, or is out of order."""
    cdef const Call* call = &state.calls.calls[instrument_id]
    cdef const Order* order
    cdef uint64_t order_id = 0
    cdef uint32_t before = 0
    cdef uint32_t slot = call.first
    while slot:
        order = &state.pool.orders[slot]
        if (
            order.leaves == 0 or order.instrument_id != instrument_id
            or (order.flags & ORDER_FOR_CALL) == 0 or state.calls.links[slot].prev != before
            or (order.order_id <= order_id and state.numbers.rule_version < RULES_LINKS)
        ):
            return True
        sums.listed += 1
        order_id = order.order_id
        before = slot
        slot = state.calls.links[slot].next
    return before != call.last
