"""The faults of the group `engine` in dividends and delistings."""

from typing import Final

from tests.mutants.planting import Change

# fmt: off
CORPORATE_ACTIONS: Final = [
    Change(
        "dividend paid twice", "the key of a dividend or delisting is not kept",
        "corporate_actions.pxd", "reason = carry_out_action(state, record)",
        "return carry_out_action(state, record)",
    ),
    Change(
        "short receives a dividend", "a short position is paid instead of charged",
        "corporate_actions.pxd", "return size if position >= 0 else -size", "return size",
    ),
    Change(
        "reduction rounded down", "prices fall by less than the dividend", "corporate_actions.pxd",
        "dividend.fall = (record.amount + unit - 1) // unit",
        "dividend.fall = record.amount // unit",
    ),
    Change(
        "band ignores a dividend", "the center of the static band keeps its price",
        "corporate_actions.pxd", "call.band_reference = fallen(call.band_reference, fall)", "pass",
    ),
    Change(
        "dividend spares a reached stop", "a reached stop price is rounded past the market",
        "dividend_orders.pxd",
        "price = min(price_ceil(state, instrument, present - dividend.fall), present)", "pass",
    ),
    Change(
        "small dividend triggers a stop", "a dividend below 0.01 lowers no stop order",
        "dividend_orders.pxd", "not is_in_reach", "1", "if dividend.is_small and not is_in_reach:",
    ),
    Change(
        "bust after a dividend", "a trade can be busted after its shares were paid",
        "corporate_actions.pxd",
        "state.instruments[record.instrument_id].scaled_match_id = state.numbers.match_id", "pass",
    ),
    Change(
        "delisting ignores the cost", "the whole payment is realized", "corporate_actions.pxd",
        "position.realised = cut_to_money(<wide>position.realised + payment - position.cost)",
        "position.realised = cut_to_money(<wide>position.realised + payment)",
    ),
    Change(
        "delisted instrument opens", "a delisting only closes the instrument",
        "corporate_actions.pxd", "instrument.is_delisted = 1", "pass",
    ),
    Change(
        "dividend withdraws a trigger", "a buy stop at the closing price is not lowered",
        "dividend_orders.pxd",
        "is_reached = market >= stop.price", "is_reached = market > stop.price",
    ),
    Change(
        "collar ignores a dividend", "a market order keeps its protection price",
        "dividend_orders.pxd",
        "plan.is_changed = plan.limit < order.price", "pass",
    ),
    Change(
        "trailing leg ignores a dividend", "a reached trailing leg to buy keeps its given stop",
        "dividend_orders.pxd", "state.numbers.rule_version >= RULES_DERIVED_PRICES", "0",
        "stop.trail and state.numbers.rule_version >= RULES_DERIVED_PRICES",
    ),
]
# fmt: on
