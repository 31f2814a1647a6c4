"""The remedy that a test venue appends to the error for an unknown symbol.

The hooks of the HTTP and gRPC gateways install it. A production venue's clients cannot use it.
"""

from typing import Final

from oms.gateways.api.venue import Venue

_ADVICE: Final = " (for other stocks, create a venue with `oms up --symbols TICKERS --data NEW`)"


def add_symbol_advice(venue: Venue) -> None:
    """A drill's venue appends nothing, because the drill prints a remedy of its own."""
    venue.names.symbol_advice = lambda: _ADVICE if venue.drill() is None else ""
