"""The faults of the group `engine`: pegs."""

from typing import Final

from tests.mutants.planting import Change

# fmt: off
PEGS: Final = [
    Change(
        "peg beyond its cap", "a buy follows the market past its cap", "peg_book.pxd",
        "min(price, <int64_t>order.price)", "price",
        "price = min(price, <int64_t>order.price)",
    ),
    Change(
        "peg takes", "a buy may stand at the other side's best price", "peg_book.pxd",
        "price_down(state, instrument, opposite)", "opposite",
        "price = min(price, price_down(state, instrument, opposite))",
    ),
    Change(
        "sell rounded down", "a sell between two ticks is rounded to the worse one", "peg_book.pxd",
        "price_ceil(state, instrument, twice)", "price_floor(state, instrument, twice)",
        "price = twice if is_middle else price_ceil(state, instrument, twice)",
    ),
    Change(
        "offset the other way", "a sell's offset makes it less aggressive", "peg_book.pxd",
        "2 * <int64_t>peg.offset", "-2 * <int64_t>peg.offset",
        "twice -= 2 * <int64_t>peg.offset",
    ),
    Change(
        "pegs in calls", "pegs stay in the book when a call begins", "phase_change.pxd",
        "phase != PHASE_CONTINUOUS", "0",
        "if UNLIKELY(instrument.followers & FOLLOWED_BY_PEGS) and phase != PHASE_CONTINUOUS:",
    ),
    Change(
        "second pass forgotten", "prices that change within a pass are not looked at again",
        "pegs.pxd",
        "not is_noted(its, &followed)", "0",
        "elif not is_noted(its, &followed):",
    ),
    Change(
        "peg's mode forgotten", "a peg that moves does not say its self-trade mode", "pegs.pxd",
        "record.self_trade = peg.self_trade", "pass",
    ),
    Change(
        "filled peg listed", "a resting peg that is filled stays in the list", "matcher.pxd",
        "leave_peg_list(state, slot)", "pass",
    ),
    Change(
        "offset not saved", "a snapshot forgets what a peg keeps away", "snapshot.pxd",
        "<uint32_t>peg.offset", "0",
        "put(writer, <uint64_t>peg.price << 32 | <uint32_t>peg.offset)",
    ),
    Change(
        "pegs follow pegs", "a displayed peg is a reference like any order", "peg_book.pxd",
        "price_behind_pegs(state, &instrument.book.ladders[book_side])",
        "state.levels.levels[best].price",
        "return price_behind_pegs(state, &instrument.book.ladders[book_side])",
    ),
    Change(
        "peg behind pegs", "who stands behind displayed pegs of one price is overlooked",
        "peg_book.pxd",
        "slot = state.pool.orders[slot].next", "slot = 0",
    ),
    Change(
        "displayed between ticks", "a displayed midpoint peg may stand between two ticks",
        "peg_book.pxd",
        "not peg.shows", "1",
        "peg.ord_type == TYPE_PEG_MIDPOINT and peg.offset == 0 and not peg.shows",
    ),
    Change(
        "place not said", "a displayed peg that moves keeps its public number", "peg_book.pxd",
        "publish_place(state, slot, price, stood_as)", "pass",
    ),
    Change(
        "in two places", "a displayed peg that trades on its way is not taken out first",
        "pegs.pxd",
        "not is_straight", "0",
        "peg_suspend(state, slot, not is_straight)",
    ),
    Change(
        "displayed in a halt", "best prices are not said when displayed pegs leave",
        "phase_change.pxd",
        "not collects(phase)", "0",
        "if not collects(phase):",
    ),
    Change(
        "hidden comes to show", "a replace makes more pegs show than may", "risk_replace.pxd",
        "return REJECT_CAPACITY", "pass",
    ),
]
