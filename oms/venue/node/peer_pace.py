"""Decides whether a node receives every status of a peer, or only the sparse (low-rate) ones.

Called by the loop. Pure: the time is an argument. While no entry is applied and no clock is set, a
status repeats the previous one, so an idle node needs few of them. A peer publishes the end of its
idleness and a step of its clock as sparse statuses, so digests and clocks are compared no later.
"""

from oms.bounds import IDLE_AFTER_NS, SPARSE_OVERDUE_NS
from oms.messages.link import Status
from oms.venue.node.peer import Peer


class PeerPace:
    """Decides from this node's own statuses whether it is idle, and needs fewer from its peers."""

    def __init__(self) -> None:
        self._state: tuple[object, ...] = ()
        self._idle_from_ns = 0

    def observe(self, own: Status, clock_offset_ns: int, now_ns: int) -> None:
        state = (own.term, own.leader_id, own.applied_index, clock_offset_ns)
        is_settled = own.leader_id is not None and own.may_lead and not own.is_joining
        if state != self._state or not is_settled:
            self._state = state
            self.wake(now_ns)

    def wake(self, now_ns: int) -> None:
        self._idle_from_ns = now_ns + IDLE_AFTER_NS

    def is_idle(self, now_ns: int) -> bool:
        return now_ns >= self._idle_from_ns

    def is_sparse_enough(self, peer: Peer, now_ns: int) -> bool:
        """Return whether this node is idle, and can do with the peer's sparse (low-rate) statuses.

        The peer must have sent one recently, so that a silent peer is noticed with its first status
        when it returns.
        """
        heard_ns = peer.sparse_heard_ns
        has_sparse = heard_ns is not None and now_ns - heard_ns < SPARSE_OVERDUE_NS
        return has_sparse and self.is_idle(now_ns)
