"""The gateways for which this leader holds events back.

oms/venue/link/README.md explains the protocol.

The list is not replicated. A gateway leaves standby when the leader changes.
"""

from typing import Final

from oms.messages.link import HoldEvents
from oms.venue.node.clocks.venue_clock import VenueClock
from oms.venue.node.egress import Egress
from oms.venue.node.leases import Leases
from oms.venue.plane.node import HeldEvents
from oms.wire.transport import topics

# After a gateway leaves standby, the leader keeps publishing every event on that gateway's own
# topic for this long, until the gateway's normal subscription has arrived.
OVERLAP_NS: Final = 200_000_000


class StandbyGateways:
    """Manages `Egress.held`, the gateways on standby for which the leader holds events back."""

    def __init__(self, egress: Egress, leases: Leases, clock: VenueClock) -> None:
        self._egress = egress
        self._leases = leases
        self._clock = clock

    def hold(self, request: HoldEvents, now_ns: int) -> bool:
        """Begin to hold back a gateway's events, or return False if it has no current lease.

        Requiring a lease also limits the number of gateways on standby.
        """
        gateway_id = request.gateway_id
        if self._leases.is_silent(gateway_id, now_ns):
            return False
        self.release(gateway_id, now_ns)
        self._egress.held[gateway_id] = HeldEvents(topics.held(gateway_id), request.interests)
        return True

    def release(self, gateway_id: int, now_ns: int) -> None:
        held = self._egress.held.get(gateway_id)
        if held is not None:
            held.ends_ns = now_ns + OVERLAP_NS
            self._egress.publish_held(held, self._clock.log_ns())

    def expire(self, now_ns: int) -> None:
        """End the standby of silent gateways, and remove those released over OVERLAP_NS ago."""
        for gateway_id, held in list(self._egress.held.items()):
            if 0 < held.ends_ns <= now_ns:
                del self._egress.held[gateway_id]
            elif not held.ends_ns and self._leases.is_silent(gateway_id, now_ns):
                self.release(gateway_id, now_ns)
