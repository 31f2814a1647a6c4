"""How a replica takes part in elections: campaigning, encouraging, voting, being asked to lead.

Extended by raft_rules.py; on top of the library's state machine (raft_core.py), with the wish to
lead in elections.py. Promises: nobody campaigns without pre-votes of a majority, unless the leader
itself hands over; a node that is joining neither votes, nor pre-votes, nor campaigns; one that may
not lead does not campaign; one without room gives the others time to.
"""

from abc import abstractmethod
from typing import Final

from oms.venue.plane.log_constants import FOLLOWER, LEADER, ROOM, TIMEOUT_MAX_S
from oms.venue.replication.elections import Election, LogEnd
from oms.venue.replication.raft_core import RaftCore, RaftParts
from oms.venue.replication.raft_messages import (
    Current,
    PreVote,
    PreVoteReply,
    RequestVote,
    TimeoutNow,
    Vote,
)
from oms.venue.replication.raft_transport import RankedNode

PATIENCE_S: Final = 2.0  # a node without room campaigns only if nobody else did for so long


class RaftVoter(RaftCore):
    """One replica's elections."""

    is_joining: bool  # a new identity that has not caught up yet
    room_level: int  # ROOM, NO_ROOM or NO_RESERVE, as it was at the last step

    def __init__(self, parts: RaftParts) -> None:
        self._election = Election(
            parts.own.node_id, (len(parts.peers) + 1) // 2 + 1, parts.election_timeout_s
        )
        self._may_campaign = False
        self._ordered_term = 0  # the leader of this term handed over to this node
        self._told_to_lead = True
        self._heard_leader_s = parts.clock() - 2 * parts.election_timeout_s
        self._votes_from: set[tuple[int, str]] = set()
        self.is_joining = parts.journal.is_joining
        self.room_level = ROOM
        super().__init__(parts)

    @property
    def may_lead(self) -> bool:
        return self._told_to_lead and not self.is_joining

    def set_may_lead(self, *, may_lead: bool) -> None:
        """Allow or forbid this node to lead; its owner decides."""
        if may_lead and not self._told_to_lead and self.leader is None:
            # A venue's first election need not wait for the timeout.
            self._election.leader_lost(self._clock(), place=self._own.rank)
        self._told_to_lead = may_lead

    def _check_signaled(self, now: float) -> None:
        """Act on the silence of signaled peers, for which the library's timers are too long."""
        if self.role == LEADER:
            responding = sum(
                now - self._responded_s[peer] < 2 * self._timeout_of(peer) for peer in self._peers
            )
            if 1 + responding < self._election.majority:
                self._step_down()
                self._election.leader_lost(now, place=0)
        elif self.leader is not None and not self._hears_leader(now):
            self._lose_leader()

    def _lose_leader(self) -> None:
        """Plan an election without waiting for the timeout."""
        survivors = sorted(one.rank for one in [*self._peers, self._own] if one != self.leader)
        self.leader = None
        self._election.leader_lost(self._clock(), place=survivors.index(self._own.rank))

    # --- hooks ---

    @abstractmethod
    def _leave_office(self) -> None:
        """End what a leader does: a higher term exists, and old replies are not sent."""

    # --- the wish to lead ---

    def _hears_leader(self, now: float) -> bool:
        if self.role == LEADER:
            return True
        return self.leader is not None and now - self._heard_leader_s < self._timeout_of(
            self.leader
        )

    def _would_campaign(self, now: float) -> bool:
        """Whether this node may campaign; without room late, as only it may have all entries."""
        if self.role == LEADER or not self.may_lead:
            return False
        patience_s = PATIENCE_S + 2 * self._timeout_s - TIMEOUT_MAX_S
        return self.room_level == ROOM or now - self._heard_leader_s >= patience_s

    def _consider_election(self, now: float) -> None:
        if not self._election.is_due(now, self._election_at_s):
            return
        if now >= self._election_at_s:
            self._transport.drain()  # the leader's word may have arrived while we were busy
            if not self._election.is_due(now, self._election_at_s):
                return
            self._restart_timeout()
        if self.leader is not None and not self._hears_leader(now):
            self.leader = None
        if not self._would_campaign(now):
            self._election.settle()
            return
        if self._election.ask(now, self.term + 1):
            self._campaign()
            return
        end = self._journal.end
        for peer in self._peers:
            self._transport.send(peer, PreVote(self.term + 1, end.log_index, end.term))

    def _campaign(self) -> None:
        """Let the library's next tick start the election."""
        self._may_campaign = True
        self._election_at_s = 0.0

    def _takes_campaign(self) -> bool:
        """Whether pre-votes or the leader decided that this node campaigns; True only once."""
        granted, self._may_campaign = self._may_campaign, False
        return granted

    def _on_timeout_now(self, node: RankedNode, m: TimeoutNow) -> None:
        """Campaign: the leader hands over, and its heartbeats of that term do not call this off."""
        if m.term == self.term and node == self.leader and self.may_lead:
            self._ordered_term = m.term
            self._campaign()

    def _hear_leader(self, node: RankedNode, term: int) -> None:
        """Follow a node that leads in `term`, which is not over."""
        if term > self.term:
            self._adopt_term(term)
        elif self.role == LEADER:
            self._on_fatal("raft_safety", f"two leaders in term {term}: this node and {node.id}")
        if self.role != FOLLOWER:
            self._follow()
        self.leader = node
        self._heard_leader_s = self._clock()
        self._election.settle()
        if self._ordered_term != term or not self._may_campaign:
            self._may_campaign = False
            self._restart_timeout()

    # --- the others' wishes ---

    def _on_pre_vote(self, node: RankedNode, m: PreVote) -> None:
        now = self._clock()
        if node == self.leader and m.term > self.term:
            self._lose_leader()  # Only a node that has stepped down requests pre-votes.
        elif self.signaled and self.role != LEADER:
            # Plan our own attempt first, so that granting this request postpones it.
            self._check_signaled(now)
        granted = (
            m.term > self.term
            and not self.is_joining
            and not self._hears_leader(now)
            and self._election.grants(
                now,
                asker=node.node_id,
                asker_end=LogEnd(m.last_log_term, m.last_log_index),
                own_end=self._journal.end,
            )
        )
        self._transport.send(node, PreVoteReply(m.term, granted, self.term))

    def _on_pre_vote_reply(self, node: RankedNode, m: PreVoteReply) -> None:
        if m.own_term > self.term:
            self._adopt_term(m.own_term)
        elif (
            m.granted
            and m.term == self.term + 1
            and self._would_campaign(self._clock())
            and self._election.granted(node.node_id, m.term)
        ):
            self._campaign()

    def _on_request_vote(self, node: RankedNode, m: RequestVote) -> None:
        before = self.vote
        if m.term > self.term:
            self._adopt_term(m.term)
        if not self.is_joining:
            self._library_vote(node, m.term, m.last_log_index, m.last_log_term)
        if self.vote != before:
            self._may_campaign = False
            self._election.settle()

    def _on_vote(self, node: RankedNode, m: Vote) -> None:
        if (m.term, node.node_id) not in self._votes_from:
            self._votes_from = {v for v in self._votes_from if v[0] == m.term}
            self._votes_from.add((m.term, node.node_id))
            self._library_count(node, m.term)

    def _on_current(self, m: Current) -> None:
        """Learn from a peer that this node's term is over."""
        if m.term > self.term:
            self._adopt_term(m.term)

    def _step_down(self) -> None:
        """Stop leading or campaigning, and remain in the current term."""
        self._leave_office()
        self._may_campaign = False
        self._follow()
        self.leader = None
        self._restart_timeout()

    def _adopt_term(self, term: int) -> None:
        """Follow in a higher term, whatever this node was."""
        self._leave_office()
        self._may_campaign = False
        self._enter_term(term)
