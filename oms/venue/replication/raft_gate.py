"""Blocks Raft messages to and from nodes that are not admitted yet, or have an unrelated log.

This layer extends raft_voter.py, and raft_rules.py passes every message through it. The decisions
are in admission.py and lineage.py. A node that is not admitted neither votes nor acknowledges, and
stays in its first term. A node handles a peer's Raft messages only after it has stored that peer's
lineage, which names the disks on which its log began (oms/venue/replication/README.md, Admitting an
empty node).
"""

import functools
import itertools
from abc import abstractmethod
from typing import Final

from oms.venue.plane.log_constants import NEVER
from oms.venue.replication import lineage
from oms.venue.replication.admission import Admission, Decision
from oms.venue.replication.errors import PASSING, Report
from oms.venue.replication.raft_core import RaftParts
from oms.venue.replication.raft_messages import (
    AskState,
    Introduction,
    Lineage,
    Message,
    PeerState,
    Replacements,
)
from oms.venue.replication.raft_session import members_hash
from oms.venue.replication.raft_transport import RankedNode
from oms.venue.replication.raft_voter import RaftVoter

# A node waits this long before it queries its peers again, or retries a write to a full disk.
RETRY_S: Final = 0.05


class RaftGate(RaftVoter):
    """Decides when this node may take part in Raft, and which peers it must exclude."""

    def __init__(self, parts: RaftParts, report: Report) -> None:
        self._report = report
        self._members = parts.members
        self._lineage = parts.lineage
        self._read_keys = parts.read_keys
        # This has the introduction message of each connected peer.
        self._introductions: dict[str, Introduction] = {}
        self._excluded: frozenset[str] = frozenset()  # These connected peers take no part in Raft.
        # These peers have an unrelated log. A peer stays in this set while it is disconnected.
        self._of_other_history: set[str] = set()
        self._gate_due_s = NEVER
        self._admission: Admission | None = None
        super().__init__(parts)
        if self._journal.needs_admission:
            self._admission = Admission(self._own.node_id, self.term, self._read_keys())
            self._lineage = lineage.UNRECORDED
            self.is_joining = True
            self._gate_due_s = 0.0

    @property
    def is_admitted(self) -> bool:
        """Whether this node takes part in Raft."""
        return self._admission is None

    @property
    def has_withdrawn_keys(self) -> bool:
        """Whether this process can never join Raft, because its list of keys is outdated."""
        return self._admission is not None and self._admission.has_withdrawn_keys

    def note_peer_term(self, term: int) -> None:
        """Conclude from a member's higher term that the venue is not new, if not yet admitted.

        The term comes from outside Raft, because a Raft link to that member may be impossible.
        """
        if not self.is_admitted and not self._journal.is_joining and term > self.term:
            self._note_begun()

    def awaited(self) -> tuple[str, ...]:
        """Return the members for which this node waits before it may take part in Raft."""
        if self._admission is None:
            return ()
        return self._admission.awaited(self._member_ids, has_begun=self._journal.is_joining)

    def founders(self) -> tuple[tuple[str, str], ...]:
        return tuple((name, disk.hex()) for name, disk in self._lineage.founders.items() if disk)

    def of_other_history(self) -> tuple[str, ...]:
        """Return the members that had an unrelated log when they were last connected."""
        return tuple(sorted(self._of_other_history & self._member_ids))

    @property
    def _member_ids(self) -> frozenset[str]:
        return frozenset(self._members.addresses)

    @abstractmethod
    def _forget_progress(self, node: RankedNode) -> None:
        """Discard what a peer has acknowledged, because it has entered or left `_excluded`."""

    # --- links and messages ---

    def _greet(self, node: RankedNode) -> None:
        """Send this node's introduction on a new link, before any other message."""
        self._transport.send(node, self._introduction())

    def _part_from(self, node: RankedNode) -> None:
        self._introductions.pop(node.node_id, None)
        if self._admission is not None:
            self._admission.disconnected(node.node_id)

    def _passes(self, node: RankedNode, message: Message) -> bool:
        """Handle admission messages, and return whether `message` goes on to the Raft code."""
        match message:
            case Introduction():
                self._on_introduction(node, message)
            case AskState():
                self._transport.send(node, self._state())
            case Replacements():
                return node.node_id not in self._of_other_history
            case PeerState():
                self._on_state(node, message)
            case _ if self._admission is None:
                return node.node_id not in self._excluded
        return False

    def _step_gate(self, now: float) -> None:
        """Query the peers again if this node is not admitted, or else retry storing the lineage."""
        if self._admission is None:
            self._sort_peers()
            return
        self._gate_due_s = now + RETRY_S
        for name in list(self._introductions):
            self._ask(self._transport.peer(name), self._admission)
        self._decide(self._admission)

    # --- this node's admission ---

    def _ask(self, node: RankedNode, admission: Admission) -> None:
        if self._transport.is_connected(node) and admission.ask(node.node_id):
            self._transport.send(node, AskState())

    def _state(self) -> PeerState:
        is_voter = not self.is_joining and not self._members.uncounted
        return PeerState(
            term=self.term,
            is_joining=self._journal.is_joining,
            votes_in=members_hash(self._member_ids) if is_voter else b"",
            connected=self._transport.connected_names(),
            key_list=self._read_keys(),
        )

    def _on_state(self, node: RankedNode, state: PeerState) -> None:
        if self._admission is not None:
            self._admission.take(node.node_id, state)
            self._decide(self._admission)

    def _decide(self, admission: Admission) -> None:
        own_id, has_begun = self._own.node_id, self._journal.is_joining
        admitted = [one for one in self._introductions.values() if one.is_admitted]
        known = [one.lineage for one in admitted]
        decision = admission.decide(self._member_ids, has_begun=has_begun)
        had_another_disk = any(own_id in one.founders for one in known)
        if not has_begun and (decision is Decision.NOTE_BEGUN or had_another_disk):
            self._note_begun()
        elif any(itertools.starmap(lineage.differ, itertools.combinations(admitted, 2))):
            # Two peers have unrelated logs, so the operator must first decide which log continues.
            return
        elif decision is Decision.FOUND:
            founded = functools.reduce(lineage.merged, known, lineage.founded_by(own_id))
            self._admit(founded, self.term)
        elif decision is Decision.JOIN:
            joined = lineage.joined_by(own_id, functools.reduce(lineage.merged, known))
            self._admit(joined, admission.highest_term)

    def _note_begun(self) -> None:
        self._journal.begin_joining()
        self._report("awaiting_admission", {"reason": "the venue has begun without this disk"})

    def _admit(self, origin: Lineage, term: int) -> None:
        """Admit this node to Raft.

        The log's origin and the term are stored first, so that a crash only repeats the admission.
        """
        if not self._store(origin):
            return
        if term > self.term:
            self._adopt_term(term)
        self._journal.admit()
        self._admission = None
        self.is_joining = self._journal.is_joining
        if self.is_joining:
            self._report("admitted", {"reason": f"a majority has confirmed term {term}"})
        else:
            self._election.leader_lost(self._clock(), place=self._own.rank)
        self._introduce_again()
        self._sort_peers()

    # --- the peers' admission and history ---

    def _introduction(self) -> Introduction:
        return Introduction(self.is_admitted, self.term > 0, self._lineage)

    def _introduce_again(self) -> None:
        for name in self._transport.connected_names():
            if name in self._members.reached:
                self._transport.send(self._transport.peer(name), self._introduction())

    def _on_introduction(self, node: RankedNode, introduction: Introduction) -> None:
        self._introductions[node.node_id] = introduction
        if self._admission is None:
            self._sort_peers()
        else:
            self._ask(node, self._admission)

    def _sort_peers(self) -> None:
        """Store the founders that peers with the same log know of, and exclude all other peers."""
        self._gate_due_s, before = NEVER, self._lineage
        for name, introduction in list(self._introductions.items()):
            is_excluded = not self._accepts(name, introduction)
            if is_excluded != (name in self._excluded):
                self._excluded ^= {name}
                self._forget_progress(self._transport.peer(name))
        if self._lineage != before:
            self._introduce_again()
            # Check the peers again, because a newly known founder can reveal an unrelated log.
            self._sort_peers()

    def _accepts(self, name: str, introduction: Introduction) -> bool:
        if lineage.differ(self._introduction(), introduction):
            if name not in self._of_other_history:
                self._of_other_history.add(name)
                reason = "the logs began separately, after a majority of the nodes was emptied"
                self._report("other_history", {"peer": name, "reason": reason})
            return False
        self._of_other_history.discard(name)
        if not introduction.is_admitted:
            return False
        together = lineage.merged(self._lineage, introduction.lineage)
        return together == self._lineage or self._store(together)

    def _store(self, new: Lineage) -> bool:
        """Store and adopt a new record of the log's founders. Return False if that must wait.

        The write is retried after a temporary error, such as a full disk.
        """
        try:
            lineage.write(self._journal.folder, new)
        except OSError as error:
            if error.errno not in PASSING:
                self._on_fatal("vote_io_error", str(error))
            self._gate_due_s = self._clock() + RETRY_S
            return False
        self._lineage = new
        return True
