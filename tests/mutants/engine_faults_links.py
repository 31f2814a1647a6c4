"""The faults of the group `engine`: linked orders, orders for a later call and daily limits."""

from typing import Final

from tests.mutants.planting import Change

# fmt: off
LINKS: Final = [
    Change(
        "replace leaves the auction", "an OUCH replace makes a day order of an order for a call",
        "changes.pxd", "amended.time_in_force = order.time_in_force", "pass",
    ),
    Change(
        "both legs held", "a link holds for both of its legs", "link_holds.pxd",
        "correction_of(state, link)", "Holds(0, 0, 0, 0, 0)",
        "cdef Holds correction = correction_of(state, link)",
    ),
    Change(
        "shares held too early", "a bracket holds shares that its entry has yet to buy",
        "link_holds.pxd", "link.closes", "0", "if link.closes else 0",
    ),
    Change(
        "one rounding for two fees", "two purchases hold one rounded fee", "link_holds.pxd",
        "buys > 1 and fee > 0", "0", "(buys > 1 and fee > 0)",
    ),
    Change(
        "fill does not reduce", "a leg keeps what the other leg has traded", "links.pxd",
        "pass_on_fills(state, link)", "pass",
    ),
    Change(
        "fill always reduces", "a fill does not cancel the other leg", "links.pxd",
        "link.shape & POLICY_LINK_REDUCES", "1",
        "by_other if link.shape & POLICY_LINK_REDUCES else WHOLE",
    ),
    Change(
        "legs always protect", "legs outlive an entry that ends partly filled", "links.pxd",
        "link.shape & POLICY_LINK_PROTECTS", "1", "protects = link.shape & POLICY_LINK_PROTECTS",
    ),
    Change(
        "owner cancels one leg", "the other leg survives its owner's cancel",
        "links.pxd", "change.is_by_owner", "0", "is_ended = change.is_by_owner",
    ),
    Change(
        "entry without its leg", "an entry goes on after a leg was canceled", "links.pxd",
        "change.is_leg_canceled", "0", "if entry and change.is_leg_canceled:",
    ),
    Change(
        "legs keep a busted fill", "a bust of the entry does not reduce the legs",
        "links.pxd", "change.busted", "0", "else 0) - change.busted",
    ),
    Change(
        "both legs in the book", "a triggered leg leaves the other leg open", "stops.pxd",
        "cancel_other_leg(state, slot)", "pass",
    ),
    Change(
        "cheap linked fills", "a linked fill counts as one match", "link_events.pxd",
        "spend_matches(state, LINKED_MATCH_COST)", "pass",
    ),
    Change(
        "released stop overlooked", "a released stop leg waits although it is reached",
        "release.pxd", "is_reached(state, instrument, id, is_buy, stop.trigger, stop.price)", "0",
        "if is_reached(state, instrument, id, is_buy, stop.trigger, stop.price):",
    ),
    Change(
        "released stop does not trail", "a trailing leg ignores the market at its release",
        "release.pxd", "stop.trail and start", "0", "if stop.trail and start:",
    ),
    Change(
        "released leg takes", "a released post-only leg trades", "release.pxd",
        "best and record.post_only", "0", "if best and record.post_only and not (",
    ),
    Change(
        "old collar for the call", "a released market order keeps its old collar",
        "late_checks.pxd", "return auction_price(state, order)", "return order.price",
    ),
    Change(
        "collar without cash", "a released purchase gets a collar that it cannot pay",
        "late_checks.pxd", "can_pay(state, order, price)", "1",
        "not can_pay(state, order, price) or",
    ),
    Change(
        "swapped legs", "a take-profit may be below its stop-loss", "link_checks.pxd",
        "are_legs_swapped(link)", "0", "if are_legs_swapped(link) else 0",
    ),
    Change(
        "two limit legs", "a link needs no stop leg", "link_checks.pxd",
        "return has_fault(&link.refusal, LINK_FAULT_NO_STOP)", "pass",
    ),
    Change(
        "linked order grows", "a replace may raise a linked order", "link_checks.pxd",
        "return has_fault(refusal, LINK_FAULT_GROWS)", "pass",
    ),
    Change(
        "leg measured today", "a dormant leg is checked against the present market",
        "link_checks.pxd", "last = price", "pass",
    ),
    Change(
        "dormant stops take no room", "dormant legs are not counted as stop orders",
        "stop_terms.pxd", "state.dormant[instrument_id].stops", "0",
        "+ state.dormant[instrument_id].stops",
    ),
    Change(
        "link entered twice", "a repeated link is not recognized", "named_links.pxd",
        "known |= asked.places[place]", "pass",
    ),
    Change(
        "close order trades early", "an order for the close does not wait", "phases.pxd",
        "not is_call_for(time_in_force, state.instruments[instrument_id].phase)", "0",
        "        not is_call_for(time_in_force, state.instruments[instrument_id].phase)",
    ),
    Change(
        "open order expires", "an order for the next open ends with the day", "day.pxd",
        "order.time_in_force == TIF_AT_THE_OPEN", "0",
        "ORDER_DORMANT and order.time_in_force == TIF_AT_THE_OPEN",
    ),
    Change(
        "uncross leaves orders out", "an uncross does not wait for dormant orders",
        "phase_change.pxd", "due_in(&state.dormant[instrument_id], present)", "0",
        "or due_in(&state.dormant[instrument_id], present)",
    ),
    Change(
        "mistake cancels a stop", "an invalid replace cancels a triggered stop", "changes.pxd",
        "is_triggered_stop(state, slot)", "0", "or is_triggered_stop(state, slot)",
    ),
    Change(
        "fees are no loss", "fees do not count toward the daily loss", "day_limits.pxd",
        "<int64_t>event.cl_ord_id[1]", "0", "fee = <int64_t>event.cl_ord_id[1]",
    ),
    Change(
        "trip above the limit", "an account at exactly its limit is not tripped", "day_limits.pxd",
        "used[which]", "used[which] - 1", "<= used[which]:",
    ),
    Change(
        "trip cancels nothing", "orders that enlarge a position survive a trip", "day_limits.pxd",
        "search_all(state, BREACH_OF_TRIP)", "pass",
    ),
    Change(
        "trip cancels a stop leg", "a trip treats legs like other orders",
        "close_only.pxd", "is_leg(&state.links, &state.pool, order)", "0",
        "is_leg(&state.links, &state.pool, order)",
    ),
    Change(
        "trip lets orders in", "a tripped account is not close-only", "restriction.pxd",
        "REJECT_DAY_LIMIT", "REJECT_NONE", "return REJECT_DAY_LIMIT if",
    ),
    Change(
        "usage survives the day", "a new day keeps the usage and the trip", "day.pxd",
        "clear_day_usage(state)", "pass",
    ),
    Change(
        "trip survives the operator", "lifting the kill switch keeps the trip", "kill.pxd",
        "clear_trip(&state.day_usage.limits[id])", "pass",
    ),
]
