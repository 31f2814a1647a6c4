"""Guarantee 6: an order for the open or the close trades only in that auction.

An auction's fills precede the event that announces the next phase.
"""

from oms.messages.enums import Liquidity, Phase, TimeInForce
from tests.guarantees.checker.record import Violation

AUCTIONS = {
    TimeInForce.AT_THE_OPEN: ("open", Liquidity.OPENING, (Phase.PRE_OPEN, Phase.OPENING_AUCTION)),
    TimeInForce.AT_THE_CLOSE: ("close", Liquidity.CLOSING, (Phase.CLOSING_AUCTION,)),
}


def executed(record, order, event):
    if order.time_in_force not in AUCTIONS:
        return
    name, liquidity, phases = AUCTIONS[order.time_in_force]
    if event.reason != liquidity or record.market.phase not in phases:
        yield Violation(
            f"6: an order for the {name} trades elsewhere",
            f"{order}: {Liquidity(event.reason).name} in {Phase(record.market.phase).name}",
        )
