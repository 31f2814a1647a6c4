"""Finds the one price at which collected orders trade.

Called by the auction. Both sides are walked from their best prices towards each other, as if they
traded: where they stop, the quantities left over decide the price. Whole parts of the ladders are
skipped by their sums; near the end the walk goes level by level. Promises: every open share counts,
also reserves and hidden orders.
"""

from oms._core.books.ladder cimport Ladder
from oms._core.books.level_walk cimport (
    LevelWalk, level_next, level_start, level_start_at, level_start_below,
)
from oms._core.books.order_book cimport BOOK_ASKS, BOOK_BIDS, Book
from oms._core.checks.hidden cimport better_level, is_crossed, ladder_at
from oms._core.checks.ticks cimport price_ceil, price_floor
from oms._core.layout.types cimport *
from oms._core.state.directory cimport Instrument, reference_of
from oms._core.state.state cimport State
from oms._core.trading.open_sums cimport open_of_level, part_count, part_low, part_sum, part_worst

cdef struct CallPrice:
    int64_t price  # 0: nothing would trade
    uint64_t volume
    int64_t imbalance  # below zero: a surplus of sales

# The walk over one side.
cdef struct CallSide:
    LevelWalk walks[2]  # displayed, hidden
    uint32_t levels[2]  # the next level of each; 0: none
    uint32_t book_side
    uint32_t part  # the present part of the displayed ladder, counted from 1; 0: all have traded
    uint64_t part_open  # open shares of that part
    uint64_t part_left  # of these, not traded yet
    uint64_t left  # open shares at `price`, not traded yet
    uint64_t limit_qty  # The shares of limit orders at `price`, including those that have traded.
    int64_t price  # beyond the last level, a price that no order has


cdef inline void side_start(
    State* state, CallSide* side, uint32_t instrument_id, uint32_t book_side
) noexcept nogil:
    cdef uint32_t i
    side.book_side = book_side
    for i in range(2):
        level_start(
            &side.walks[i], &state.levels, ladder_at(state, instrument_id, book_side + 2 * i)
        )
        side.levels[i] = level_next(&side.walks[i])
    side_take(state, side)


cdef inline void side_take(State* state, CallSide* side) noexcept nogil:
    """Go to the next price and add up all that is open there."""
    cdef uint32_t best = better_level(state, side.book_side, side.levels[0], side.levels[1])
    cdef uint64_t market = 0
    cdef uint32_t i
    side.left = 0
    side.limit_qty = 0
    side.price = state.levels.levels[best].price
    if best == 0:
        side.price = 2 * <int64_t>PRICE_MAX if side.book_side == BOOK_ASKS else 0
        return
    for i in range(2):
        if side.levels[i] and state.levels.levels[side.levels[i]].price == side.price:
            side.left += open_of_level(state, side.levels[i])
            market += state.levels.market[side.levels[i]]
            side.levels[i] = level_next(&side.walks[i])
    side.limit_qty = side.left - market


cdef inline void part_start(
    State* state, CallSide* side, uint32_t instrument_id, uint32_t part
) noexcept nogil:
    """Go to the start of a part."""
    side.part = part
    side.part_open = 0
    if part:
        side.part_open = part_sum(state, instrument_id, side.book_side, part - 1)
    side.part_left = side.part_open


cdef inline void part_trade(
    State* state, CallSide* side, uint32_t instrument_id, bint is_by_level, uint64_t qty
) noexcept nogil:
    """Subtract traded shares, at most those left in the level or part."""
    side.part_left -= qty
    if is_by_level:
        side.left -= qty
        if side.left == 0:
            side_take(state, side)
    if side.part_left == 0:
        part_start(state, side, instrument_id, side.part - 1)


cdef inline void side_enter(State* state, CallSide* side, uint32_t instrument_id) noexcept nogil:
    """Find the level of a side that matches what its part has traded."""
    cdef const Ladder* ladder = ladder_at(state, instrument_id, side.book_side)
    cdef const Ladder* hidden = ladder_at(state, instrument_id, side.book_side + 2)
    cdef uint64_t traded = side.part_open - side.part_left
    cdef uint64_t qty
    if side.part == 0:
        return  # all parts have traded
    level_start_below(&side.walks[0], &state.levels, ladder, side.part)
    if side.part < part_count(ladder):
        level_start_at(&side.walks[1], &state.levels, hidden, part_low(ladder, side.part) - 1)
    else:
        level_start(&side.walks[1], &state.levels, hidden)
    side.levels[0] = level_next(&side.walks[0])
    side.levels[1] = level_next(&side.walks[1])
    side_take(state, side)
    while traded:
        qty = side.left if side.left < traded else traded
        traded -= qty
        side.left -= qty
        if side.left == 0:
            side_take(state, side)


cdef inline int64_t bound_of(
    State* state, const CallSide* side, uint32_t instrument_id, bint is_by_level
) noexcept nogil:
    """A price that no order in the level or part is worse than."""
    if is_by_level:
        return side.price
    return part_worst(state, instrument_id, side.book_side, side.part - 1)


cdef inline uint64_t trade_parts(
    State* state, uint32_t instrument_id, CallSide* bids, bint are_bids_by_level, CallSide* asks,
    bint are_asks_by_level,
) noexcept nogil:
    """Trade whole levels or parts while all of one crosses all of the other; the volume."""
    cdef uint64_t volume = 0
    cdef uint64_t bid, ask
    while bids.part_left and asks.part_left and (
        bound_of(state, bids, instrument_id, are_bids_by_level)
        >= bound_of(state, asks, instrument_id, are_asks_by_level)
    ):
        bid = bids.left if are_bids_by_level else bids.part_left
        ask = asks.left if are_asks_by_level else asks.part_left
        if ask < bid:
            bid = ask
        part_trade(state, bids, instrument_id, are_bids_by_level, bid)
        part_trade(state, asks, instrument_id, are_asks_by_level, bid)
        volume += bid
    return volume


cdef inline void part_undo(State* state, CallSide* side, uint32_t instrument_id) noexcept nogil:
    """Take back the last traded share."""
    if side.part_left == side.part_open:
        part_start(state, side, instrument_id, side.part + 1)
        side.part_left = 0
    side.part_left += 1


cdef inline uint64_t skip_parts(
    State* state, uint32_t instrument_id, CallSide* bids, CallSide* asks
) noexcept nogil:
    """Trade parts as a whole, as far as possible. Returns the volume, with both sides at the levels
    reached.

    Parts with parts, then levels of one side with parts of the other: after that at most one part
    of either side is left to be walked level by level. The last share is left to that walk, which
    needs the prices that traded last.
    """
    cdef const Book* book = &state.instruments[instrument_id].book
    cdef uint32_t bid_parts = part_count(&book.ladders[BOOK_BIDS])
    cdef uint32_t ask_parts = part_count(&book.ladders[BOOK_ASKS])
    cdef uint64_t volume = 0
    bids.book_side = BOOK_BIDS
    asks.book_side = BOOK_ASKS
    if bid_parts == 0 or ask_parts == 0:
        side_start(state, bids, instrument_id, BOOK_BIDS)
        side_start(state, asks, instrument_id, BOOK_ASKS)
        return 0
    part_start(state, bids, instrument_id, bid_parts)
    part_start(state, asks, instrument_id, ask_parts)
    volume += trade_parts(state, instrument_id, bids, False, asks, False)
    side_enter(state, bids, instrument_id)
    volume += trade_parts(state, instrument_id, bids, True, asks, False)
    side_enter(state, asks, instrument_id)
    volume += trade_parts(state, instrument_id, bids, False, asks, True)
    if volume:
        volume -= 1
        part_undo(state, bids, instrument_id)
        part_undo(state, asks, instrument_id)
    side_enter(state, bids, instrument_id)
    side_enter(state, asks, instrument_id)
    return volume


cdef inline int64_t nearest(
    const State* state, const Instrument* instrument, int64_t first, int64_t last,
    const int64_t* named, uint32_t named_count,
) noexcept nogil:
    """Of the prices from `first` to `last` that are valid, or `named` as prices of orders, the one
    nearest to the reference, of two the higher; without a reference the highest. 0: none.
    """
    cdef int64_t reference = reference_of(instrument)
    cdef int64_t found = 0
    cdef uint32_t i
    if reference == 0 or reference > last:
        reference = last
    found = nearer(found, price_floor(state, instrument, reference), first, last, reference)
    found = nearer(found, price_ceil(state, instrument, reference), first, last, reference)
    found = nearer(found, price_ceil(state, instrument, first), first, last, reference)
    for i in range(named_count):
        found = nearer(found, named[i], first, last, reference)
    return found


cdef inline int64_t nearer(
    int64_t found, int64_t price, int64_t first, int64_t last, int64_t reference
) noexcept nogil:
    cdef int64_t here = price - reference if price > reference else reference - price
    cdef int64_t there = found - reference if found > reference else reference - found
    if price < first or price > last:
        return found
    return price if found == 0 or here < there or (here == there and price > found) else found


cdef inline CallPrice find_call_price(State* state, uint32_t instrument_id) noexcept nogil:
    cdef const Instrument* instrument = &state.instruments[instrument_id]
    cdef bint needs_limit = state.numbers.rule_version >= RULES_AUCTION_PRICES
    cdef CallPrice found
    cdef CallSide bids, asks
    cdef int64_t named[2]
    cdef int64_t low = 0
    cdef int64_t high = 0
    cdef uint64_t qty
    found.price = 0
    found.imbalance = 0
    found.volume = 0
    if not is_crossed(state, instrument_id):
        return found
    found.volume = skip_parts(state, instrument_id, &bids, &asks)
    while bids.price >= asks.price:
        high = bids.price
        low = asks.price
        qty = bids.left if bids.left < asks.left else asks.left
        found.volume += qty
        bids.left -= qty
        asks.left -= qty
        if bids.left == 0:
            side_take(state, &bids)
        if asks.left == 0:
            side_take(state, &asks)
    if found.volume == 0:
        return found
    if not needs_limit and settle_market_orders(state, instrument_id, &found):
        return found
    # From `low` to `high` the volume is the same. Strictly between the remaining bids and asks
    # there is no surplus.
    named[0] = low
    named[1] = high
    found.price = nearest(
        state, instrument, max(low, bids.price + 1), min(high, asks.price - 1), named, 2
    )
    if found.price:
        return found
    if asks.price > high or (bids.price >= low and bids.left < asks.left):
        found.price = bids.price
        found.imbalance = <int64_t>bids.left
        if needs_limit and bids.limit_qty == 0:
            found.price = settle_market_surplus(state, instrument, &bids, low)
    elif bids.price < low or asks.left < bids.left:
        found.price = asks.price
        found.imbalance = -<int64_t>asks.left
        if needs_limit and asks.limit_qty == 0:
            found.price = settle_market_surplus(state, instrument, &asks, high)
    else:
        settle_tie(state, instrument, &bids, &asks, low, high, &found)
    return found


cdef inline int64_t settle_market_surplus(
    State* state, const Instrument* instrument, CallSide* side, int64_t opposite
) noexcept nogil:
    """Choose the price if the surplus is at a level that has only market orders.

    The volume and the surplus are the same from that level to `opposite`, which is the last price
    of the other side that trades, or to just before this side's next level.
    """
    cdef int64_t protection = side.price
    cdef int64_t named[2]
    named[0] = protection
    named[1] = opposite
    side_take(state, side)
    if side.book_side == BOOK_BIDS:
        return nearest(state, instrument, max(opposite, side.price + 1), protection, named, 2)
    return nearest(state, instrument, protection, min(opposite, side.price - 1), named, 2)


cdef inline bint settle_market_orders(
    State* state, uint32_t instrument_id, CallPrice* found
) noexcept nogil:
    """Choose the price if only market orders would trade; False: some have a limit.

    From RULES_AUCTION_PRICES on, the general rule covers this case.
    """
    cdef const Instrument* instrument = &state.instruments[instrument_id]
    cdef CallSide bids, asks
    cdef int64_t named[2]
    cdef int64_t bid, ask
    side_start(state, &bids, instrument_id, BOOK_BIDS)
    side_start(state, &asks, instrument_id, BOOK_ASKS)
    if bids.limit_qty or asks.limit_qty:
        return False
    bid = bids.price
    ask = asks.price
    found.imbalance = <int64_t>bids.left - <int64_t>asks.left
    side_take(state, &bids)
    side_take(state, &asks)
    if bids.price >= ask or asks.price <= bid:
        found.imbalance = 0
        return False
    named[0] = ask
    named[1] = bid
    found.price = nearest(state, instrument, ask, bid, named, 2)
    return True


cdef inline void settle_tie(
    State* state, const Instrument* instrument, CallSide* bids, CallSide* asks,
    int64_t low, int64_t high, CallPrice* found,
) noexcept nogil:
    """Choose the price where both sides have the same surplus: the prices of both are possible."""
    cdef int64_t named[4]
    cdef int64_t top_bid = bids.price
    cdef int64_t left = <int64_t>bids.left
    named[0] = low
    named[1] = high
    named[2] = bids.price
    named[3] = asks.price
    side_take(state, bids)
    side_take(state, asks)
    found.price = nearest(
        state, instrument, max(low, bids.price + 1), min(high, asks.price - 1), named, 4
    )
    found.imbalance = left if found.price <= top_bid else -left
