"""The faults of the group `engine`: protected stop orders, busts, splits and odd lots."""

from typing import Final

from tests.mutants.planting import Change

# fmt: off
CORRECTIONS: Final = [
    Change(
        "bust as a trade", "a bust is booked as an opposite trade", "bust.pxd",
        "is_exact or is_replayable(state, trade)", "0",
        "is_replayed = is_exact or is_replayable(state, trade)",
    ),
    Change(
        "second bust forgets the first", "later trades keep the positions from before a bust",
        "bust_replay.pxd", "before[0] = PositionBefore(account.now.qty, account.now.cost)", "pass",
    ),
    Change(
        "type ignored", "a replace with another order type is confirmed", "replace_type.pxd",
        "same_as(record.ord_type) == same_as(kept)", "1",
        "kept if same_as(record.ord_type) == same_as(kept) else 0",
    ),
    Change(
        "trip removes the stop", "a trip cancels a stop order that exceeds the position",
        "breach.pxd", "is_protective(state, order)", "0", "if is_protective(state, order) else 0",
    ),
    Change(
        "stop rest canceled", "the rest of a triggered stop order leaves the book",
        "late_entry.pxd", "state.numbers.rule_version >= RULES_PROTECT_STOPS", "0",
        "and state.numbers.rule_version >= RULES_PROTECT_STOPS",
    ),
    Change(
        "collar from the stop price", "a sale's collar ignores the price that triggered it",
        "late_entry.pxd", "triggered_by", "stop.price",
        "collar_price(state, instrument, False, triggered_by)",
    ),
    Change(
        "busted price kept", "a bust leaves the last price as it is", "last_price.pxd",
        "state.instruments[instrument_id].last_price = price", "pass",
    ),
    Change(
        "price before not passed on", "a later bust restores a price that was busted earlier",
        "last_price.pxd", "following.price_before = before", "pass",
    ),
    Change(
        "bust overrules the operator", "a bust replaces a last price that was set by hand",
        "last_price.pxd", "state.instruments[trade.instrument_id].last_price != trade.price", "0",
        "if state.instruments[trade.instrument_id].last_price != trade.price:",
    ),
    Change(
        "busted auction keeps the band", "the static band stays around a busted auction",
        "last_price.pxd", "call.standing -= 1", "pass",
    ),
    Change(
        "split keeps a busted order", "an order whose only fill was busted survives a split",
        "split.pxd", "order.flags & ORDER_NAMED != 0", "0",
        "order.flags & ORDER_NAMED != 0 and state.order_names",
    ),
    Change(
        "split spends cash twice", "two stop orders count on the same free cash", "split.pxd",
        "added > balance.cash - balance.hold", "added > balance.cash",
        "(added and added > balance.cash - balance.hold)",
    ),
    Change(
        "split triggers a stop", "a stop price is rounded onto the market price", "split_stops.pxd",
        "valid_in(state, its, market, not is_rise) == rounded", "0",
        "valid_in(state, its, market, not is_rise) == rounded",
    ),
    Change(
        "collar in old ticks", "a split converts a collar without regard to the tick table",
        "split.pxd", "new_tick = tick_at(state, instrument, reference_of(instrument))", "pass",
    ),
    Change(
        "any odd quantity closes", "an order may leave another odd part of the position",
        "lots.pxd", "(closable - qty) % state.instruments[instrument_id].lot_size == 0", "1",
        "and (closable - qty) % state.instruments[instrument_id].lot_size == 0",
    ),
    Change(
        "any replace keeps its quantity", "a replace may lower a quantity to an odd one",
        "lots.pxd", "order_qty == order.cum + order.leaves",
        "order_qty <= order.cum + order.leaves",
        "RULES_OWN_QUANTITY and order_qty == order.cum + order.leaves",
    ),
    Change(
        "reduction off the lot", "a reduction may leave any quantity", "changes.pxd",
        "state.numbers.rule_version >= RULES_ODD_LOTS", "0",
        "and state.numbers.rule_version >= RULES_ODD_LOTS",
    ),
]
# fmt: on
