"""Hands over leadership for a slow disk or for missing gateways, and chooses among successors.

Called by the loop. The decisions are in `disk_watch.py` and `gateway_watch.py`. The log itself
hands over for a wrong clock or a full disk. No handover here goes to a node that would hand back.
"""

from collections.abc import Sequence
from typing import Final

from oms.messages.link import Status
from oms.venue.node.monitors.gateway_watch import GatewayWatch, with_gateways
from oms.venue.node.parts import NodeParts
from oms.venue.node.peer import Peer, recent_statuses

_NS_PER_MS: Final = 1_000_000


class Succession:
    """Transfers leadership when the leader's disk is slow or no order gateway reaches it.

    `peers` is the node loop's own list, which grows when a node is replaced.
    """

    def __init__(self, parts: NodeParts, peers: Sequence[Peer]) -> None:
        self._parts = parts
        self._peers = peers
        self._gateway_watch = GatewayWatch(parts.leases.lease_ns)

    def run(self, now_ns: int, *, is_leading: bool) -> None:
        """Count the order gateways for the node's next status, and transfer leadership if due."""
        parts, gateways = self._parts, self._parts.requests.gateways
        if is_leading:
            gateways.trust_pushing(now_ns)
        count = gateways.pushing_count(now_ns) if is_leading else gateways.connected_count(now_ns)
        parts.status.loop_state.order_gateways = count
        followers = self._followers(now_ns) if is_leading else []
        for to in self._gateway_watch.successors(count, followers, now_ns):
            if not parts.log.transfer(to.node_id):
                self._gateway_watch.note_handover(now_ns)
                gateways.distrust_connected(now_ns)
                parts.say.warning("no_gateways", successor=to.node_id)
                return
        if parts.disk_watch.sample():
            self._check_disk(followers, now_ns)

    def preferred(self, now_ns: int) -> list[str]:
        """Return the IDs of the followers to try first as the next leader, by most gateways.

        The list is empty if equally many order gateways reach every follower.
        """
        followers = self._followers(now_ns)
        if len({one.order_gateways for one in followers}) <= 1:
            return []
        return [one.node_id for one in with_gateways(followers)]

    def _followers(self, now_ns: int) -> list[Status]:
        own_id = self._parts.status.node_id
        return [one for one in recent_statuses(self._peers, now_ns) if one.leader_id == own_id]

    def _check_disk(self, followers: list[Status], now_ns: int) -> None:
        """Transfer leadership to a follower with a much faster disk, if all gateways reach it."""
        parts, watch = self._parts, self._parts.disk_watch
        needed = parts.requests.gateways.connected_count(now_ns)
        reached = [one for one in followers if one.order_gateways >= needed]
        to = watch.successor(reached, now_ns)
        if to is not None and not parts.log.transfer(to.node_id):
            watch.note_handover(now_ns)
            parts.say.warning(
                "slow_disk",
                sync_ms=watch.sync_ns / _NS_PER_MS,
                successor=to.node_id,
                successor_sync_ms=to.sync_ns / _NS_PER_MS,
            )
