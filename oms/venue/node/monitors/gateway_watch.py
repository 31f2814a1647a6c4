"""Chooses a new leader when no order gateway can reach the current one.

Called by `succession.py` in each status period. Pure: the time is an argument. A leader stays if
even one order gateway reaches it, and a successor must be reached by one. Leadership therefore
settles whichever network links are broken, and does not move if the gateways are down.
"""

from collections.abc import Iterable
from typing import Final

from oms.messages.link import Status
from oms.venue.node.monitors.disk_watch import PAUSE_NS
from oms.venue.replication.port import ROOM_AMPLE

# A leader without gateways waits at least this long before it hands over, because the nodes notice
# a gateway's start or exit at different times within this span.
WAIT_MIN_NS: Final = 2_000_000_000


class GatewayWatch:
    """Measures for how long order gateways have reached only followers, and not the leader."""

    def __init__(self, lease_ns: int) -> None:
        # Two fifths of the gateway lease are two election timeouts.
        self._wait_ns = max(WAIT_MIN_NS, lease_ns * 2 // 5)
        self._since_ns: int | None = None
        self._paused_until_ns = 0

    def successors(self, own_count: int, followers: Iterable[Status], now_ns: int) -> list[Status]:
        """Return the followers that should take over leadership now, with the best one first.

        The list is empty if `own_count`, the number of order gateways that reach this node, is not
        0.
        """
        able = [] if own_count else with_gateways(followers)
        if not able:
            self._since_ns = None
            return []
        if self._since_ns is None:
            self._since_ns = now_ns
        return able if now_ns >= max(self._since_ns + self._wait_ns, self._paused_until_ns) else []

    def note_handover(self, now_ns: int) -> None:
        self._since_ns = None
        self._paused_until_ns = now_ns + PAUSE_NS


def with_gateways(followers: Iterable[Status]) -> list[Status]:
    """Return the followers that could accept orders, by most gateways and then by fastest disk."""
    able = [
        one for one in followers if one.order_gateways and one.may_lead and one.room == ROOM_AMPLE
    ]
    return sorted(able, key=lambda one: (-one.order_gateways, one.sync_ns, one.node_id))
