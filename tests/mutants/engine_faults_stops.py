"""The faults of the group `engine`: stop orders and trailing stops."""

from typing import Final

from tests.mutants.planting import Change

# fmt: off
STOPS: Final = [
    Change(
        "stop off by one", "a stop price that a print just reaches elects nothing", "stops.pxd",
        "level.price < reached", "level.price <= reached",
        "if (level.price > reached) if is_rise else (level.price < reached):",
    ),
    Change(
        "stop reached already", "a buy is let in to wait for the last price", "stop_terms.pxd",
        "instrument.last_price >= price", "instrument.last_price > price",
        "return instrument.last_price >= price or watch.high >= price",
    ),
    Change(
        "election by age alone", "elected orders enter by age, not by distance", "stops.pxd",
        "a.distance != b.distance", "0", "if a.distance != b.distance:",
    ),
    Change(
        "election backwards", "the stop price that is furthest away enters first", "stops.pxd",
        "a.distance < b.distance", "a.distance > b.distance",
        "return -1 if a.distance < b.distance else 1",
    ),
    Change(
        "election in a call", "prints before a call elect while it goes on", "stops.pxd",
        "instrument.phase == PHASE_CONTINUOUS", "1",
        "return instrument.phase == PHASE_CONTINUOUS and state.numbers.is_day_open",
    ),
    Change(
        "stop hold kept", "a stop order that enters does not give back what it held", "removal.pxd",
        "-<int64_t>order.leaves", "(0 if order.flags & ORDER_STOP else -<int64_t>order.leaves)",
        "positions[order.position],\n        &state.pool, order, -<int64_t>order.leaves,",
    ),
    Change(
        "cascade without end", "an entry lets in as many stop orders as are elected", "stops.pxd",
        "id and triggers.steps_left", "id", "if id and triggers.steps_left and",
    ),
    Change(
        "stop enters though killed", "an elected order enters where new orders are stopped",
        "late_entry.pxd", "return REJECT_ENTRY_OFF", "pass",
    ),
    Change(
        "trail away from the market", "a trailing sale's stop price falls with the market",
        "trailing.pxd",
        "before", "0", "trailed(state, instrument, False, before, high, stops[slot].trail)",
    ),
    Change(
        "trail from the wrong end", "a trailing buy follows the highest print", "trailing.pxd",
        "low", "high", "trailed(state, instrument, True, before, low, stops[slot].trail)",
    ),
    Change(
        "elected on its way up", "a print on the way to the new stop price elects", "trailing.pxd",
        "last <= after", "low <= after", "is_reached = low <= before or last <= after",
    ),
    Change(
        "quiet too long", "a trailing sale is not looked at until the print is beyond its stop",
        "trailing.pxd",
        "stop.price + 1", "stop.price", "low = stop.price + 1",
    ),
    Change(
        "ratio rounded down", "a stop price is nearer to the market than its ratio allows",
        "stop_terms.pxd", "price * ratio + TRAIL_RATIO_ONE - 1", "price * ratio",
        "return (price * ratio + TRAIL_RATIO_ONE - 1) // TRAIL_RATIO_ONE",
    ),
    Change(
        "ratio quiet too long", "a sale with a ratio misses the first price that moves it",
        "trailing.pxd", "next_stop * TRAIL_RATIO_ONE - 1", "next_stop * TRAIL_RATIO_ONE",
        "highest = (next_stop * TRAIL_RATIO_ONE - 1) // (TRAIL_RATIO_ONE - ratio)",
    ),
    Change(
        "limit stays behind", "a trailing stop enters with the limit it had at first",
        "trailing.pxd", "stop.price - stop.first", "0",
        "cdef int64_t price = <int64_t>order.price + stop.price - stop.first",
    ),
    Change(
        "one trailing stop more", "more trailing stops wait than may", "stop_terms.pxd",
        "trailing_in(state, instrument_id) >= state.capacities.trailing_stops_max",
        "trailing_in(state, instrument_id) > state.capacities.trailing_stops_max",
        "and trailing_in(state, instrument_id) >= state.capacities.trailing_stops_max",
    ),
    Change(
        "matches without end", "an order for very many makes way for nobody", "state.pxd",
        "state.numbers.match_id < state.match_end", "1",
        "return state.numbers.match_id < state.match_end",
    ),
    Change(
        "changed on its way", "an order that makes way is replaced like a stop order",
        "changes.pxd", "waits_for_slice(state, slot)", "0", "or waits_for_slice(state, slot):",
    ),
    Change(
        "old number", "who has made way comes to rest under the number it had", "late_entry.pxd",
        "was_here", "0", "if was_here:\n            show_anew",
    ),
    Change(
        "rests against its will", "an IOC order that has made way rests", "late_entry.pxd",
        "is_lasting(order.time_in_force)", "1",
        "elif order.leaves and is_limit and is_lasting(order.time_in_force):",
    ),
    Change(
        "there for ever", "an IOC order that makes way outlives the day", "day.pxd",
        "order.time_in_force == TIF_IOC", "0", "or order.time_in_force == TIF_IOC",
    ),
    Change(
        "cheap prevention", "own orders that go are no work",
        "matcher.pxd", "1", "0", "spend_matches(state, 1)  # it counts",
    ),
]
