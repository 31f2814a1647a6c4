"""The leader's watch over gateways: which have been silent for too long.

Called by ingress (a push arrived), by the loop (ten times a second). Pure: time is an argument.
A new leader gives every gateway a whole lease, and so does one that was itself asleep, for then
the heartbeats are waiting unread in its own socket.
"""

from collections.abc import Collection, Iterable

from oms.bounds import GATEWAY_HEARTBEAT_NS, GATEWAY_LEASE_NS
from oms.venue.plane.node import LeasesBase

STALL_NS = GATEWAY_LEASE_NS // 4  # between two looks: this node slept, not the gateways


class Leases(LeasesBase):
    """Last sign of life of each gateway, monotonic time."""

    def __init__(self, lease_ns: int = GATEWAY_LEASE_NS) -> None:
        self.lease_ns = lease_ns
        self._heard: dict[int, int] = {}
        self._looked_ns = 0

    @property
    def count(self) -> int:
        return len(self._heard)

    def heard_since(self, since_ns: int) -> list[int]:
        """Return the gateways whose lease was granted or renewed since then."""
        return [gateway_id for gateway_id, at_ns in self._heard.items() if at_ns >= since_ns]

    def is_silent(self, gateway_id: int, now_ns: int) -> bool:
        """Whether a gateway has no lease, or several of its heartbeats are missing."""
        heard_ns = self._heard.get(gateway_id)
        return heard_ns is None or now_ns - heard_ns > 3 * GATEWAY_HEARTBEAT_NS

    def restart(self, gateway_ids: Iterable[int], now_ns: int) -> None:
        """Give every gateway a whole lease."""
        self._heard = dict.fromkeys(gateway_ids, now_ns)
        self._looked_ns = now_ns

    def expired(self, now_ns: int, *, is_reading: bool, failed: Collection[int] = ()) -> list[int]:
        """Gateways whose lease ran out, in order; their leases are gone.

        `is_reading` is False while PULL is not read: then no lease runs out. The gateways in
        `failed` are known to have been stopped, and get only the default lease.
        """
        if not is_reading or now_ns - self._looked_ns > STALL_NS:
            self.restart(self._heard, now_ns)
            return []
        self._looked_ns = now_ns
        lost = sorted(
            gateway_id
            for gateway_id, heard_ns in self._heard.items()
            if now_ns - heard_ns > (GATEWAY_LEASE_NS if gateway_id in failed else self.lease_ns)
        )
        for gateway_id in lost:
            del self._heard[gateway_id]
        return lost
