"""Decide what happens to an order on a test venue or in an in-process market.

Start with `Counterparty`, which the fixture `venue_counterparty`, `LocalVenue.counterparty` and
`Market.counterparty` return. Each name is imported when it is first used.
"""

lazy from oms.testvenue.counterparty.interface import ControlledOrder, Counterparty
lazy from oms.testvenue.counterparty.results import Cause, CounterpartyRejected, Fill, OrderSnapshot

__all__ = [
    "Cause", "ControlledOrder", "Counterparty", "CounterpartyRejected", "Fill", "OrderSnapshot",
]  # fmt: skip
