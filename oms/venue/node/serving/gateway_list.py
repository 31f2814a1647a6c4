"""The gateways that have recently announced their release to this node.

Called by `requests.py`. Pure: the time is an argument. The list is not replicated, because every
gateway repeats its announcement to every node. It holds at most GATEWAYS_MAX gateways.
"""

from collections.abc import Collection
from typing import Final

from msgspec.structs import replace

from oms.bounds import GATEWAY_LEASE_NS, GATEWAYS_MAX
from oms.messages.link import AnnounceGateway, Gateways
from oms.venue.node.leases import Leases

# A gateway counts as connected for this long after an announcement, which it sends once a second.
CONNECTED_NS: Final = 3_000_000_000
DISTRUST_NS: Final = 600_000_000_000


class GatewayList:
    """Records the gateways' announcements, and counts the order gateways that reach this node."""

    def __init__(self, leases: Leases) -> None:
        self._leases = leases
        # This maps a gateway ID to its last announcement and arrival time, with the oldest first.
        self._latest: dict[int, tuple[int, AnnounceGateway]] = {}
        # This maps a gateway ID to the time until which its reported connection is not counted.
        self._distrusted_until_ns: dict[int, int] = {}

    def add(self, gateway: AnnounceGateway, now_ns: int) -> None:
        self._latest.pop(gateway.gateway_id, None)
        self._latest[gateway.gateway_id] = now_ns, gateway
        if len(self._latest) > GATEWAYS_MAX:
            del self._latest[next(iter(self._latest))]
        if not gateway.is_connected:
            self._distrusted_until_ns.pop(gateway.gateway_id, None)

    def pushing_count(self, now_ns: int) -> int:
        """Count the order gateways that send commands to this leader and receive its events."""
        count = 0
        for gateway_id in self._leases.heard_since(now_ns - CONNECTED_NS):
            _, one = self._latest.get(gateway_id, (0, None))
            count += one is None or (one.takes_orders and one.is_connected)
        return count

    def connected_count(self, now_ns: int) -> int:
        """Count the order gateways that could send commands to this node if it were the leader."""
        connected, until_ns = self._connected(now_ns), self._distrusted_until_ns
        return len({one.name for one in connected if now_ns >= until_ns.get(one.gateway_id, 0)})

    def distrust_connected(self, now_ns: int) -> None:
        """Stop counting the gateways that report a connection, but whose commands did not arrive.

        Leadership would otherwise circle among the nodes. A gateway counts again after it
        reconnects, or after DISTRUST_NS.
        """
        gateway_ids = [one.gateway_id for one in self._connected(now_ns)]
        self._distrusted_until_ns = dict.fromkeys(gateway_ids, now_ns + DISTRUST_NS)

    def trust_pushing(self, now_ns: int) -> None:
        """Count gateways as connected again once their messages reach this leader."""
        for gateway_id in list(self._distrusted_until_ns):
            if not self._leases.is_silent(gateway_id, now_ns):
                del self._distrusted_until_ns[gateway_id]

    def _connected(self, now_ns: int) -> list[AnnounceGateway]:
        return [
            one
            for at_ns, one in self._latest.values()
            if now_ns - at_ns <= CONNECTED_NS and one.is_connected and one.takes_orders
        ]

    def failed(self, signaled: Collection[str]) -> set[int]:
        """Return the IDs of the gateways named in `signaled`, or replaced by a new process."""
        newest = {one.name: one.gateway_id for _, one in self._latest.values()}
        running = {gateway_id for name, gateway_id in newest.items() if name not in signaled}
        return self._latest.keys() - running

    def current(self, now_ns: int) -> Gateways:
        """Return the gateways with unexpired announcements."""
        # An announcement stays valid for longer than the lease, so that a gateway is listed for as
        # long as it may have sessions.
        valid_ns = self._leases.lease_ns + GATEWAY_LEASE_NS
        valid = [
            one if now_ns - at_ns <= CONNECTED_NS else replace(one, is_connected=False)
            for at_ns, one in self._latest.values()
            if now_ns - at_ns <= valid_ns
        ]
        return Gateways(valid)
