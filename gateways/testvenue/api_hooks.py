"""The hooks that the HTTP and gRPC gateways of a test venue share."""

from typing import Final

from oms.gateways.api.hooks import ApiHooks
from oms.gateways.api.schema.problems import CODES
from oms.gateways.api.venue_facts import Simulation
from oms.gateways.testvenue.hooks import FaultHooks

# A production venue's clients cannot use this remedy for an unknown symbol.
_ADVICE: Final = " (for other stocks, create a venue with `oms up --symbols TICKERS --data NEW`)"


class ApiFaultHooks(FaultHooks, ApiHooks):
    """A fault can reject a request with any of the API's error codes."""

    reasons = CODES

    def simulation(self) -> Simulation:
        facts = Simulation(symbol_advice=lambda: _ADVICE)
        return facts._replace(never_closes=self._close.never_closes) if self._is_paper else facts
