"""What a replica of the log does at each message and each tick: replication, replies, handing over.

Called by raft_log.py; elections are in raft_voter.py. Promises: nothing that promises durability
leaves before the sync that makes it true; a reply is of the term it was made in; a claim of
authority from an older term or trading date is answered, counted and not followed; a snapshot moves
neither commit index nor log until it is installed whole, and then nothing more is done here. What
cannot be is fatal, never repaired in silence.
"""

from collections.abc import Collection
from pathlib import Path
from typing import Final

from oms.messages.link import LostEntries, Replaced
from oms.venue.plane.log import Peer
from oms.venue.plane.log_constants import (
    FOLLOWER,
    LEADER,
    NEVER,
    NO_RESERVE,
    NO_ROOM,
    PERIOD_S,
    ROOM,
)
from oms.venue.replication import room
from oms.venue.replication.agreement import mismatch, take_entries
from oms.venue.replication.errors import Report
from oms.venue.replication.handover import Handover, Successor, choose, most_up_to_date
from oms.venue.replication.members import CHANGE, obstacle_among
from oms.venue.replication.port import SnapshotSource
from oms.venue.replication.raft_core import RaftParts
from oms.venue.replication.raft_gate import RaftGate
from oms.venue.replication.raft_messages import (
    AppendEntries,
    AppendReply,
    Change,
    Current,
    InstallReply,
    InstallSnapshot,
    Message,
    PreVote,
    PreVoteReply,
    Replacements,
    RequestVote,
    TimeoutNow,
    Vote,
)
from oms.venue.replication.raft_transport import RankedNode
from oms.venue.replication.replicator import Replicator
from oms.venue.replication.snapshot_receiver import SnapshotReceiver, holds
from oms.venue.replication.snapshot_sender import SnapshotSender

STALL_S: Final = 0.1  # a tick so late: read the sockets before judging silence
SILENCE_S: Final = 1.0  # A follower is reported as unreachable after at least this much silence.
_COUNTED: Final = (AppendReply, InstallReply, PreVoteReply, Vote)  # what majorities are made of


class RaftRules(RaftGate):
    """One replica."""

    def __init__(
        self,
        parts: RaftParts,
        *,
        report: Report,
        source: SnapshotSource | None,
        receiver: SnapshotReceiver | None,
    ) -> None:
        self._receiver = receiver
        self._reply: tuple[RankedNode, AppendReply] | None = None  # waits for the next sync
        self._is_caught_up = False  # a joining node, once what it took in is on disk
        self._handover = Handover(parts.election_timeout_s)
        self._uncounted = parts.members.uncounted
        self._uses_reserve = False
        self.is_storage_ok = True
        self.stale_frames = 0
        self.installed: tuple[int, Path] | None = None  # then nothing more is done
        super().__init__(parts, report)
        sender = SnapshotSender(
            parts.transport, parts.journal, source, report=report, on_fatal=parts.on_fatal
        )
        self._replicator = Replicator(
            parts.peers, parts.transport, parts.journal, self._matched, sender
        )
        self._look_at_members()

    # --- what RaftLog asks ---

    @property
    def leader_id(self) -> str | None:
        """The leader, as far as this node knows."""
        return self.leader.node_id if self.leader is not None else None

    @property
    def is_transferring(self) -> bool:
        """A leader that is handing over."""
        return self._handover.is_under_way

    @property
    def is_accepting(self) -> bool:
        """Whether `append` may succeed."""
        return self.has_applied_own_term and self._handover.target is None

    @property
    def reported(self) -> tuple[object, ...]:
        """What `on_role_change` is called for when it changes."""
        is_accepting = self.is_accepting
        return (
            self.role, self.term, self.leader, is_accepting, self.room_level, self._uses_reserve,
            self._members.done, self.is_admitted, len(self._of_other_history),
        )  # fmt: skip

    @property
    def room_name(self) -> str:
        """`LogStatus.room`."""
        return room.name(self.room_level, squeezed=self._uses_reserve)

    @property
    def installing(self) -> int:
        """Log index of the snapshot that is being received, 0: none."""
        return self._receiver.log_index if self._receiver is not None else 0

    def lost_entries(self) -> tuple[LostEntries, ...]:
        return tuple(self._replicator.lost.values())

    def unreachable(self) -> tuple[str, ...]:
        """The peers without a link, and the followers that do not respond to this leader."""
        heard_from_s = self._clock() - max(SILENCE_S, 2 * self._timeout_s)
        return tuple(
            peer.node_id
            for peer in self._peers
            if not self._transport.is_working(peer)
            or peer.node_id not in self._introductions
            or (self.role == LEADER and self._responded_s[peer] < heard_from_s)
        )

    def lacks(self, lost: LostEntries, leader_term: int) -> bool:
        """Check a leader's report. Only a later term can remove an acknowledged entry."""
        journal = self._journal
        has_entry = lost.log_index < journal.base_index or holds(
            journal, lost.log_index, lost.log_term
        )
        return self.is_admitted and self.term <= leader_term and not has_entry

    @property
    def is_at_rest(self) -> bool:
        """A leader whose followers need nothing and can tell it nothing that will not wait until it
        speaks again: everything is committed.
        """
        return (
            self.role == LEADER
            and self.applied_index == self._journal.last_index
            and self._handover.target is None
            and self._replicator.is_steady
        )

    def steady_peers(self) -> list[Peer] | None:
        """The nodes whose messages the steady state may handle, or None if anything is unusual."""
        has_work = (
            self._reply is not None
            or self._journal.is_dirty
            or self.applied_index != self.commit_index
        )
        is_changing = self.installed is not None or self.installing or self._uncounted
        has_room = self.room_level == ROOM and not self._uses_reserve
        if has_work or is_changing or not has_room or not self.may_lead or self._may_campaign:
            return None
        if self.role == LEADER:
            return self._replicator.steady_peers() if self.is_accepting else None
        if self.role != FOLLOWER or self.leader is None or not self._election.is_settled:
            return None
        link = self._transport.steady_link(self.leader)
        return None if link is None else [Peer(self.leader, link, None)]

    def _confirm_after_sync(self, index: int, prev_index: int) -> None:
        """Take over a follower's reply when the steady state ends before the sync."""
        assert self.leader is not None, "a follower is steady only while it has a leader"
        reply = AppendReply(self.term, True, index, prev_index, ROOM, self.may_lead)
        self._reply = (self.leader, reply)

    def append(self, command: bytes) -> bool:
        """Put a command into this leader's log."""
        if not self.is_accepting or not self._has_room(len(command)):
            return False
        self._journal.add(command, self._journal.last_index + 1, self.term)
        return True

    def transfer(self, to: str | None) -> str:
        """Begin to hand over; "" or why not."""
        if self.role != LEADER:
            return (
                f"{self._own.node_id} is not the leader (current leader: "
                f"{self.leader_id or 'none'})"
            )
        if to == self._own.node_id:
            return f"{to} is already the leader"
        if self._handover.is_under_way:
            target = self._handover.target
            return "" if to in {None, target} else f"{target} is already taking over"
        target, obstacle = choose(to, self._replicator.successors(self._is_heard))
        if not obstacle:
            self._handover.begin(target, self._clock())
        return obstacle

    def replace(self, by: Replaced, voters: Collection[str]) -> str:
        """Put the change into this leader's log; "" or why not."""
        if by in self._members.done:
            return ""
        if not self.is_accepting:
            return (
                f"{self._own.node_id} is not the leader (current leader: "
                f"{self.leader_id or 'none'})"
            )
        followers = self._replicator.successors(self._is_heard)
        if obstacle := self._members.obstacle(by) or obstacle_among(followers, by.old, voters):
            return obstacle
        entry, log_index = (self.term, self._members.entry(by)), self._journal.last_index + 1
        if not self._has_room(len(entry[1])) or not self._members.take(log_index, [entry]):
            return f"the disk of {self._own.node_id} is full"
        self._journal.add(entry[1], log_index, self.term)
        self._look_at_members()
        return ""

    def _look_at_members(self) -> None:
        """Entries that change them came, or went."""
        self._members.look()
        self._uncounted = self._members.uncounted
        self._replicator.untold = self._uncounted | self._excluded
        self._replicator.last_change = self._members.last_done
        self._transport.follow(self._members.reached, self._members.lists)

    def _change_members(self, log_index: int) -> None:
        if change := self._members.pending_at(log_index):
            self.sync_applied()
            self._apply_change(change)

    def _apply_change(self, change: Change) -> None:
        by = change.by
        self._members.commit(change)
        self._look_at_members()
        old = next(peer for peer in self._peers if peer.node_id == by.old)
        new = self._transport.peer(by.node_id)
        self._replace_peer(old, new)
        self._replicator.replace(old, new)
        self._report("member_replaced", {"reason": f"{by.node_id} replaces {by.old}"})
        for name in sorted(self._members.reached.keys() - {self._own.node_id}):
            self._announce_changes(self._transport.peer(name))

    def _announce_changes(self, node: RankedNode) -> None:
        """Send the committed changes, so that they precede any snapshot on this link."""
        if changes := self._members.announced:
            self._transport.send(node, Replacements(changes))

    def _on_replacements(self, m: Replacements) -> None:
        while change := self._members.next_missed(m.changes):
            if self.role != FOLLOWER:
                # Responses that were counted under the old list must not count under the new.
                self._step_down()
            self._apply_change(change)

    def resume(self, now: float) -> None:
        """This process stood still, and perhaps the others with it: nobody is judged silent
        before there was time to hear from them.
        """
        if not self._may_campaign:
            self._election_at_s = max(self._election_at_s, now + STALL_S)
        self._forgive_silence(now - 2 * self._timeout_s + STALL_S)

    def count_replies(self) -> None:
        """Followers may have confirmed an entry: hand it out at once, and not behind the next one,
        which has to be sent and synced first.
        """
        if self.role == LEADER and self.installed is None:
            self._hand_out_committed()

    def step(self, now: float) -> None:
        """One tick: send, then sync, then count and hand out. The own disk works while the
        entries travel and the followers' disks work.
        """
        if self.installed is not None:
            return
        self.look_at_room()
        if now >= self._gate_due_s:
            self._step_gate(now)
        if self.signaled:
            self._check_signaled(now)
        if self.role == LEADER:
            if self._journal.syncing_s() > self._timeout_s:
                self._on_stalled_sync(now)
            if now < self._heartbeat_at_s and now < self._notice_at_s and self.is_at_rest:
                return
            self._judge_room()
            self._hand_over(now)
            if self._replicator.send_new(now, term=self.term, commit_index=self.commit_index):
                self._notice_at_s = NEVER  # everybody knows what is committed
        elif not self._may_campaign:
            self._consider_election(now)  # may take messages in: before the sync
        # An answer that comes during the sync needs no turn of its own; a leader at rest reads when
        # it speaks.
        may_be_answered = self._journal.is_dirty or now > self._heartbeat_at_s
        if self.role == LEADER and self._peers:
            self._journal.start_sync()
        else:
            self._journal.sync()
        if self._is_caught_up:
            self._end_joining()
        if self._reply is not None:
            self._flush_reply()
        if may_be_answered and self.role == LEADER:
            self._transport.drain()
        self._hand_out_committed()
        was_leader = self.role == LEADER
        self._library_tick()
        if self.role != LEADER and was_leader:
            self._leave_office()  # it reached no majority

    def next_deadline_s(self) -> float:
        """When `step` has something to do."""
        if self.installed is not None:
            return float("inf")
        if self._journal.is_dirty or self.applied_index < self.commit_index or self._reply:
            return 0.0
        if self.role == LEADER:
            return min(self._heartbeat_at_s, self._notice_at_s, self._gate_due_s)
        early = self._election.attempt_at_s
        deadline = 0.0 if self._may_campaign else min(self._election_at_s, self._gate_due_s)
        return deadline if early is None else min(early, deadline)

    def close(self) -> None:
        """Give descriptors back."""
        self._replicator.stop()
        if self._receiver is not None:
            self._receiver.drop()

    # --- hooks of the parts below ---

    def _before_leading(self) -> None:
        self._election.settle()
        self._may_campaign = False  # Pre-votes for the next term can arrive before the last vote.
        self._reply = None
        self._use_reserve(allowed=False)
        if self._receiver is not None:
            self._receiver.drop()
        self._replicator.lead()

    def _leave_office(self) -> None:
        self._reply = None
        self._handover.end()
        self._replicator.stop()

    def _forget_progress(self, node: RankedNode) -> None:
        self._replicator.untold = self._uncounted | self._excluded
        if node in self._peers:
            self._replicator.forget(node)
        if self.leader == node:
            self._lose_leader()

    def _on_connected(self, node: RankedNode) -> None:
        self._greet(node)
        if self.role == LEADER and node in self._peers:
            self._replicator.reconnected(node)
            self._heartbeat_at_s = 0.0  # a heartbeat in the next tick
        elif self.leader is None and self._election.attempt_at_s is None:
            self._election.leader_lost(self._clock(), place=self._own.rank)
        self._announce_changes(node)

    def _on_disconnected(self, node: RankedNode) -> None:
        self._part_from(node)
        if self._reply is not None and self._reply[0] == node:
            self._reply = None
        self._replicator.disconnected(node)
        if self.leader == node:
            self._lose_leader()

    def _send_heartbeats(self) -> None:
        self._replicator.send_heartbeats(
            self._clock(), term=self.term, commit_index=self.commit_index, period_s=PERIOD_S
        )

    # --- room ---

    def look_at_room(self) -> None:
        """Once a step: it is asked for many times."""
        if self.is_storage_ok and not self._journal.is_low:
            self.room_level = ROOM
        else:
            self.room_level = NO_ROOM if self._journal.has_reserve else NO_RESERVE

    def _has_room(self, length: int) -> bool:
        if not self._uses_reserve and self.room_level != ROOM:
            return False
        return self._journal.has_room(length)

    def _use_reserve(self, *, allowed: bool) -> None:
        self._uses_reserve = allowed
        self._journal.allow_reserve(allowed)

    def _judge_room(self) -> None:
        """A leader without room that nobody can relieve lives on its reserve too."""
        own_room = self.room_level
        if own_room == ROOM and self._replicator.has_everybody_room:
            squeezed = False
        else:
            levels = [own_room, *self._replicator.rooms(self._is_heard)]
            squeezed = room.is_squeezed(levels, len(self._peers) + 1) or (
                own_room != ROOM
                and not self._handover.is_under_way
                and self._roomier(own_room) is None
            )
        if squeezed != self._uses_reserve:
            self._use_reserve(allowed=squeezed)
        self._replicator.may_use_reserve = squeezed

    # --- handing over ---

    def _roomier(self, room_level: int) -> Successor | None:
        """A follower that could take over and has more room than that."""
        best = most_up_to_date(self._replicator.successors(self._is_heard))
        return best if best is not None and best.room < room_level else None

    def _on_stalled_sync(self, now: float) -> None:
        """Keep this leader's heartbeats from hiding a disk that does not respond."""
        if sum(map(self._is_heard, self._peers)) < self._election.majority:
            self._journal.sync()
            self.resume(self._clock())  # The followers may have waited for the same disk.
        elif self._journal.syncing_s() > 2 * self._timeout_s:
            best = self._roomier(self.room_level + 1)
            if best is not None and self._handover.may_begin_unasked(now):
                self._handover.begin(best.node_id, now)
                self._report("slow_disk", {"reason": f"a sync hangs, so {best.node_id} takes over"})

    def _hand_over(self, now: float) -> None:
        own_room = self.room_level
        wants_to = own_room != ROOM or not self.may_lead
        if not wants_to and self._handover.target is None:
            return
        self._handover.expire(now)
        if wants_to and self._handover.may_begin_unasked(now):
            best = self._roomier(own_room if self.may_lead else NO_RESERVE + 1)
            if best is not None:
                self._handover.begin(best.node_id, now)
        if not self._handover.is_under_way or self._handover.is_told:
            return
        target = next(peer for peer in self._peers if peer.node_id == self._handover.target)
        if self._matched[target] == self._journal.last_index:
            self._handover.is_told = self._transport.send(target, TimeoutNow(self.term))

    # --- messages ---

    def _on_message(self, node: RankedNode, message: Message) -> None:
        if self.installed is not None or not self._passes(node, message):
            return
        if node.node_id in self._uncounted and isinstance(message, _COUNTED):
            return
        match message:
            case AppendEntries() if not self._is_stale(node, message):
                self._on_append(node, message)
            case AppendReply():
                self._on_append_reply(node, message)
            case InstallReply():
                self._on_install_reply(node, message)
            case PreVoteReply():
                self._on_pre_vote_reply(node, message)
            case Vote():
                self._on_vote(node, message)
            case Current():
                self._on_current(message)
            case Replacements():
                self._on_replacements(message)
            case AppendEntries() | InstallSnapshot() | PreVote() | RequestVote() | TimeoutNow() if (
                self._is_stale(node, message)
            ):
                self.stale_frames += 1
                if isinstance(message, AppendEntries):
                    self._answer(node, self.term, matched=False, index=0, m=message)
                else:
                    self._transport.send(node, Current(self.term))
            case InstallSnapshot():
                self._on_install(node, message)
            case PreVote():
                self._on_pre_vote(node, message)
            case RequestVote():
                self._on_request_vote(node, message)
            case TimeoutNow():
                self._on_timeout_now(node, message)

    def _is_stale(
        self,
        node: RankedNode,
        message: AppendEntries | InstallSnapshot | PreVote | RequestVote | TimeoutNow,
    ) -> bool:
        """Whether it claims authority that is over."""
        term = message.term - 1 if isinstance(message, PreVote) else message.term
        return term < self.term or self._stamps.is_behind(node.node_id)

    # --- replication, follower's side ---

    def _hear_leader(self, node: RankedNode, term: int) -> None:
        super()._hear_leader(node, term)
        # A new node leads only after its change was committed. This log may have an earlier attempt
        # at that change, so the commit index does not move.
        while self._uncounted and (change := self._members.next_towards(node.node_id)):
            self._apply_change(change)

    def _on_append(self, node: RankedNode, m: AppendEntries) -> None:
        self._hear_leader(node, m.term)
        if m.may_use_reserve != self._uses_reserve:
            self._use_reserve(allowed=m.may_use_reserve)
        retry_from = mismatch(self._journal, self.commit_index, m, self._on_fatal)
        if retry_from:
            self._answer(node, m.term, matched=False, index=retry_from, m=m)
            return
        is_change = self._uncounted or any(command[:1] == CHANGE for _, command in m.entries)
        if is_change and not self._members.take(m.prev_index + 1, m.entries):
            return  # the leader sends it again
        matched = take_entries(
            self._journal, self.commit_index, m, self._on_fatal, has_room=self._has_room
        )
        if is_change:
            self._look_at_members()
        reply = AppendReply(m.term, True, matched, m.prev_index, self.room_level, self.may_lead)
        self._reply = (node, reply)
        self._note_committed(min(m.commit_index, matched))
        if self._receiver is not None and 0 < self._receiver.log_index <= self.commit_index:
            self._receiver.drop()  # what it is for came as entries
        if self.is_joining and self._journal.base_index <= m.commit_index <= matched:
            # Committed in the leader's own term: then everything committed before is known to it.
            self._is_caught_up = self._journal.term_at(m.commit_index) == m.term

    def _answer(
        self, node: RankedNode, term: int, *, matched: bool, index: int, m: AppendEntries
    ) -> None:
        """At once: it promises nothing."""
        self._transport.send(
            node, AppendReply(term, matched, index, m.prev_index, self.room_level, self.may_lead)
        )

    def _flush_reply(self) -> None:
        """One reply for all that arrived since the last sync; never of a term that is over."""
        if self._reply is not None:
            node, reply = self._reply
            self._reply = None
            if reply.term == self.term:
                self._transport.send(node, reply)

    def _end_joining(self) -> None:
        """Called when everything taken in is on disk."""
        if self._is_caught_up and self.is_joining:
            self._journal.end_joining()
            self.is_joining = False
            self._report("joined", {"reason": f"caught up to {self._journal.last_index}"})

    def _on_install(self, node: RankedNode, m: InstallSnapshot) -> None:
        self._hear_leader(node, m.term)
        if m.log_index <= self.commit_index or holds(self._journal, m.log_index, m.log_term):
            self._journal.sync()  # it may have come in just now
            self._transport.send(node, InstallReply(m.term, m.log_index, m.file_bytes, True))
            if self._receiver is not None:
                self._receiver.drop()
            return
        receiver = self._receiver
        pending = self._members.lists.coming
        if any(self._members.index_by(name) <= self.commit_index for name in pending):
            return  # a change that is committed comes first: its entry will be in no journal
        if receiver is None or not self._members.save():
            return
        path = None
        try:
            receiver.take(m)
            if receiver.is_complete and self._journal.has_room(0):
                path = receiver.install(m.log_term)
        except OSError as error:
            self._report("snapshot_refused", {"reason": str(error)})
            return  # the leader asks again
        next_offset = m.file_bytes if path is not None else receiver.next_offset
        if path is not None:
            self.installed = (m.log_index, path)
            self._reply = None
        self._transport.send(node, InstallReply(m.term, m.log_index, next_offset, path is not None))

    # --- replication, leader's side ---

    def _on_append_reply(self, node: RankedNode, m: AppendReply) -> None:
        if m.term > self.term:
            self._adopt_term(m.term)
        elif m.term == self.term and self.role == LEADER:  # else it is of a term that is over
            self._note_response(node, self._clock())
            if not self._replicator.on_reply(node, m):
                self._on_fatal("raft_safety", f"{node.id} holds {m.index}, beyond this leader")

    def _on_install_reply(self, node: RankedNode, m: InstallReply) -> None:
        if m.term == self.term and self.role == LEADER:
            now = self._clock()
            self._note_response(node, now)
            if not self._replicator.on_install_reply(node, m, now):
                self._on_fatal("raft_safety", f"{node.id} holds {m.log_index}, beyond this leader")
