"""The points at which a test venue changes the API that HTTP and gRPC share.

The methods here are the defaults, which change nothing. `gateways/testvenue` overrides them.
"""

from oms.gateways.api.calls import Route
from oms.gateways.api.service import ApiService
from oms.gateways.api.venue_facts import NO_SIMULATION, Simulation
from oms.gateways.hooks import Hooks


class ApiHooks(Hooks):
    """The hooks of an HTTP or gRPC gateway."""

    def simulation(self) -> Simulation:
        """Return the facts of a test venue, with which the API is constructed."""
        return NO_SIMULATION

    def use_api(self, service: ApiService) -> None:
        """Receive the API before any hook for its routes or requests is called."""

    def wrap_route(self, route: Route) -> Route:
        return route
