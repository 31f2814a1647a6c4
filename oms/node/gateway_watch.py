"""Finds the nodes to which a leader that no order gateway reaches hands over.

Called by `succession.py` in each status period. Pure: the time is an argument. A leader that even
one order gateway reaches stays, and a successor must have one. Leadership therefore comes to rest
wherever the links are broken, and does not move if the gateways are down.
"""

from collections.abc import Iterable
from typing import Final

from oms.messages.link import Status
from oms.node.disk_watch import PAUSE_NS
from oms.replication.port import ROOM_AMPLE

# The nodes notice the start or the end of a gateway at different times, but within this time.
WAIT_MIN_NS: Final = 2_000_000_000


class GatewayWatch:
    """Measures for how long only followers have had order gateways."""

    def __init__(self, lease_ns: int) -> None:
        self._wait_ns = max(WAIT_MIN_NS, lease_ns * 2 // 5)  # This is two election timeouts.
        self._since_ns: int | None = None
        self._paused_until_ns = 0

    def successors(self, own_count: int, followers: Iterable[Status], now_ns: int) -> list[Status]:
        """Return the nodes to hand over to now, with the best one first."""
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
    return sorted(able, key=lambda one: (-(one.order_gateways or 0), one.sync_ns or 0, one.node_id))
