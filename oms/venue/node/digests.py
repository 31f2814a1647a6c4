"""Compares this replica's digests with those of the other nodes at the same log index.

Called by the replica (after each entry) and by the loop (a peer's status came in). A digest is a
chain: two replicas that differ once differ for ever. A node that differs from a majority of the
cluster must fence itself; one peer alone that differs is the peer's own trouble.
"""

from typing import Final

from oms.bounds import SCRUB_EVERY_ENTRIES
from oms.messages.link import Status
from oms.venue.node.engine import Engine
from oms.venue.plane.node import DigestsBase

KEPT: Final = 1 << 13  # entries remembered: several status periods at full load
STATES_KEPT: Final = 64  # scrubs remembered: what a peer tells of is a status period old


class DigestWatch(DigestsBase):
    """A ring of (log_index, digest) of this node, its last scrubs, and who disagreed."""

    def __init__(self, node_count: int) -> None:
        self._majority = node_count // 2 + 1
        self._indexes = [-1] * KEPT
        self._digests = [0] * KEPT
        self._states: dict[int, int] = {}  # log index of a scrub -> state digest
        # peer -> what differed first ("digest" or "state"), and the log index it was seen at
        self._differing: dict[str, tuple[str, int]] = {}

    def at(self, log_index: int) -> int | None:
        """This node's digest at `log_index`; None when that is not remembered (any more)."""
        slot = log_index % KEPT
        return self._digests[slot] if self._indexes[slot] == log_index else None

    def note_state(self, log_index: int, state_digest: int) -> None:
        """This node's state was hashed at `log_index`."""
        self._states[log_index] = state_digest
        while len(self._states) > STATES_KEPT:
            del self._states[min(self._states)]

    def compare(self, peer: Status) -> bool:
        """Take in a peer's status. True: this one is new and differs from ours."""
        if peer.node_id in self._differing:
            return False
        digest, state = self.at(peer.applied_index), self._states.get(peer.scrub_index)
        if digest is not None and int(peer.digest, 16) != digest:
            self._differing[peer.node_id] = ("digest", peer.applied_index)
            return True
        if state is not None and int(peer.scrub_digest, 16) != state:
            self._differing[peer.node_id] = ("state", peer.scrub_index)
            return True
        return False

    def forget(self, node_id: str) -> None:
        """A node that has been replaced must not count towards a majority against this one."""
        self._differing.pop(node_id, None)

    def difference(self, node_id: str) -> tuple[str, int]:
        """What a peer that differs differed in first, and the log index it was seen at."""
        return self._differing[node_id]

    @property
    def differing_count(self) -> int:
        """How many other nodes have another state than this one."""
        return len(self._differing)

    @property
    def must_fence(self) -> bool:
        """A majority of the cluster has another state than this node."""
        return len(self._differing) >= self._majority


class Scrub:
    """Hashes the state itself, slice by slice, and remembers the last one. The chain of digests
    covers outcomes: a bit that flipped in memory, or a snapshot that was restored wrongly, changes
    it only once it changes an outcome. Promises: the same slices at the same indexes on every
    node; bounded work each time, however large the venue is; every part comes round again.
    """

    def __init__(self, engine: Engine, digests: DigestWatch) -> None:
        self._engine = engine
        self._digests = digests
        self.log_index = 0  # of the last one; 0: none since the start
        self.state_digest = 0

    def run(self, log_index: int) -> None:
        """Hash the slice that is due at `log_index`."""
        self.log_index = log_index
        self.state_digest = self._engine.scrub_digest(log_index // SCRUB_EVERY_ENTRIES)
        self._digests.note_state(log_index, self.state_digest)
