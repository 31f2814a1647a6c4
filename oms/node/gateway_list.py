"""The gateways that have recently announced their release to this node.

Called by `requests.py`. Pure: the time is an argument. The list is not replicated, because every
gateway repeats its announcement to every node. It holds at most GATEWAYS_MAX gateways.
"""

from typing import Final

from oms.bounds import GATEWAY_LEASE_NS, GATEWAYS_MAX
from oms.messages.link import AnnounceGateway, Gateways
from oms.node.leases import Leases

# An announcement outlasts the lease, so that a gateway that has exited does not appear unannounced.
VALID_NS: Final = 2 * GATEWAY_LEASE_NS


class GatewayList:
    """Records announcements, and compares them with the leader's leases."""

    def __init__(self, leases: Leases) -> None:
        self._leases = leases
        self._latest: dict[int, tuple[int, AnnounceGateway]] = {}  # by gateway_id, oldest first

    def add(self, gateway: AnnounceGateway, now_ns: int) -> None:
        self._latest.pop(gateway.gateway_id, None)
        self._latest[gateway.gateway_id] = now_ns, gateway
        if len(self._latest) > GATEWAYS_MAX:
            del self._latest[next(iter(self._latest))]

    def current(self, now_ns: int, *, is_leader: bool) -> Gateways:
        """Return the valid announcements. Only the leader's leases are up to date."""
        valid = [one for at_ns, one in self._latest.values() if now_ns - at_ns <= VALID_NS]
        unannounced = self._leases.gateway_ids - {one.gateway_id for one in valid}
        return Gateways(valid, len(unannounced) if is_leader else 0)
