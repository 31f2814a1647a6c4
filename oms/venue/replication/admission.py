"""Decides when an empty node, formatted from a directory issued for its host, may join Raft.

Such a node cannot tell whether an earlier disk under its name has voted or acknowledged entries.
The node therefore queries its peers until their responses make that irrelevant. raft_gate.py sends
the queries and acts on the decision, and this module does no I/O. The safety argument is in
oms/venue/replication/README.md, Admitting an empty node.
"""

from collections.abc import Collection
from enum import Enum, auto
from typing import NamedTuple

from oms.venue.replication.raft_messages import NO_KEYS, KeyList, PeerState
from oms.venue.replication.raft_session import members_hash


class Decision(Enum):
    """The next step of an empty node that may not take part in Raft yet."""

    WAIT = auto()
    # No member has ever held an election, so the node takes part in founding a new venue.
    FOUND = auto()
    # The venue is not new. The node must store that fact, and keep querying its peers.
    NOTE_BEGUN = auto()
    JOIN = auto()  # The node may acknowledge entries, and votes once it has caught up.


class _Answer(NamedTuple):
    state: PeerState
    # These nodes are connected to the peer, but had not responded to this node when it queried the
    # peer.
    unheard: frozenset[str]


class Admission:
    """Collects the peers' responses from which an empty node decides whether it may join Raft.

    At most one query to each peer is pending.
    """

    def __init__(self, node_id: str, first_term: int, key_list: KeyList = NO_KEYS) -> None:
        """`first_term` is the term in which the node was formatted, restored or added."""
        self._node_id = node_id
        self._first_term = first_term
        self._key_list = key_list
        # This is true if a peer's newer list of keys lacks a key that this node accepts. That key's
        # holder may be connected, so the process must exit.
        self.has_withdrawn_keys = False
        self.highest_term = first_term
        self._heard = {node_id}
        self._heard_when_asked: dict[str, frozenset[str]] = {}
        self._answers: dict[str, _Answer] = {}

    def ask(self, peer: str) -> bool:
        """Record that a query is sent to a peer. Return False if the previous one is pending."""
        if peer in self._heard_when_asked:
            return False
        self._heard_when_asked[peer] = frozenset(self._heard)
        return True

    def take(self, peer: str, state: PeerState) -> None:
        """Record a peer's response to the pending query about its state."""
        heard = self._heard_when_asked.pop(peer, None)
        if heard is None:
            return
        self._heard.add(peer)
        own, other = self._key_list, state.key_list
        if other.revision > own.revision and not set(own.keys) <= set(other.keys):
            self.has_withdrawn_keys = True
        self.highest_term = max(self.highest_term, state.term)
        self._answers[peer] = _Answer(state, frozenset(state.connected) - heard)

    def disconnected(self, peer: str) -> None:
        """Discard a peer's response and pending query. `highest_term` keeps the peer's term."""
        self._heard_when_asked.pop(peer, None)
        self._answers.pop(peer, None)

    def decide(self, members: frozenset[str], *, has_begun: bool) -> Decision:
        """Return whether the node must wait, may found a new venue, or may join an existing one.

        Args:
            members: All members, including this node.
            has_begun: Whether this node has stored that the venue is not new.
        """
        if self.has_withdrawn_keys:
            return Decision.WAIT
        majority = len(members) // 2 + 1
        if has_begun:
            return Decision.JOIN if len(self._witnesses(members)) >= majority else Decision.WAIT
        # A peer whose term is below `first_term` has lost the log of a cluster resize, so its
        # response proves nothing and is not counted.
        answers = self._answers.values()
        states = [one.state for one in answers if one.state.term == self._first_term]
        if self.highest_term > self._first_term or any(one.is_joining for one in states):
            return Decision.NOTE_BEGUN
        # A member that has not responded may have the venue's only remaining log.
        if self.awaited(members, has_begun=False):
            return Decision.WAIT
        return Decision.FOUND if 1 + len(states) >= majority else Decision.WAIT

    def awaited(self, members: frozenset[str], *, has_begun: bool) -> tuple[str, ...]:
        """Return the members whose response, or whose becoming a voter, could admit this node."""
        helping = self._voters(members) if has_begun else self._answers.keys()
        return tuple(sorted(members - {self._node_id, *helping}))

    def _voters(self, members: frozenset[str]) -> Collection[str]:
        own_list = members_hash(members)
        return [
            peer
            for peer, answer in self._answers.items()
            if peer in members and answer.state.votes_in == own_list
        ]

    def _witnesses(self, members: frozenset[str]) -> list[str]:
        """Return the voters that are connected only to nodes that have responded to this node.

        No vote request of a candidate that this node has not heard from can still reach such a
        voter.
        """
        return [peer for peer in self._voters(members) if not self._answers[peer].unheard]
