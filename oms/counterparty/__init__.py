"""Decide what happens to an order on a test venue or in an in-process market.

Start with `Counterparty`, which the fixture `venue_counterparty`, `LocalVenue.counterparty` and
`Market.counterparty` return. Each name is imported when it is first used.
"""

from typing import TYPE_CHECKING

from oms.runtime.lazy_names import lazy_names

if TYPE_CHECKING:
    from oms.testvenue.counterparty.interface import ControlledOrder, Counterparty
    from oms.testvenue.counterparty.results import Cause, CounterpartyRejected, Fill, OrderSnapshot

__all__ = [
    "Cause", "ControlledOrder", "Counterparty", "CounterpartyRejected", "Fill", "OrderSnapshot",
]  # fmt: skip

_NAMES_BY_MODULE = {
    "oms.testvenue.counterparty.interface": ("ControlledOrder", "Counterparty"),
    "oms.testvenue.counterparty.results": (
        "Cause",
        "CounterpartyRejected",
        "Fill",
        "OrderSnapshot",
    ),
}

__getattr__, __dir__ = lazy_names(__name__, _NAMES_BY_MODULE)
