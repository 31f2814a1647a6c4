"""Which node leads, as a gateway learns it from the status frames of all nodes.

Called by `events.py`. Pure. A lower term than the highest seen is ignored: a node
that has just woken up still believes in an old leader.
"""

from collections import deque
from typing import Final

from oms.messages.link import Status

CHANGES_MAX: Final = 50


class LeaderView:
    """See the module's header. `leader_id` is None while nobody is known to accept commands."""

    def __init__(self) -> None:
        self.term = 0
        self.leader_id: str | None = None
        self.event_seqs: dict[str, int] = {}
        self.statuses: dict[str, Status] = {}  # each node's last
        # Of each change of leader: wall clock, node id, term; the newest last.
        self.changes: deque[tuple[int, str, int]] = deque(maxlen=CHANGES_MAX)

    def observe(self, status: Status) -> bool:
        """Take in a status frame. True: the leader, or its term, is another than before."""
        self.event_seqs[status.node_id] = status.event_seq
        self.statuses[status.node_id] = status
        if status.term < self.term:
            return False
        before = (self.leader_id, self.term if self.leader_id else 0)
        if status.term > self.term:
            self.term = status.term
            self.leader_id = None
        if status.role == "leader" and status.accepting:
            self.leader_id = status.node_id
            if not self.changes or self.changes[-1][1:] != (status.node_id, status.term):
                self.changes.append((status.timestamp_ns, status.node_id, status.term))
        elif self.leader_id == status.node_id:
            self.leader_id = None
        return before != (self.leader_id, self.term if self.leader_id else 0)

    @property
    def event_seq(self) -> int:
        """The last event any node has announced."""
        return max(self.event_seqs.values(), default=0)
