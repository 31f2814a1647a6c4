"""The leader's side of replication: what each follower has, lacks, and was sent.

Called by raft_rules.py. Promises: a follower's next index never moves back because of a success; a
new or doubtful follower is probed with one message at a time until the logs agree, then entries
are sent as they come; no more waits unsent for one follower than its window (the rest stays in
the journal and is read from there). A follower without room is sent heartbeats only; one that needs
what the journal no longer has is sent a snapshot (snapshot_sender.py). A follower that has lost
entries which it acknowledged is never brought up to date, because it has forgotten its votes too.
"""

from collections.abc import Callable
from typing import Final

from oms.messages.link import LostEntries
from oms.venue.plane.log import Peer, Progress
from oms.venue.plane.log_constants import MESSAGE_BYTES, NO_ROOM, ROOM
from oms.venue.replication.handover import Successor
from oms.venue.replication.journal import DiskJournal
from oms.venue.replication.raft_messages import AppendEntries, AppendReply, InstallReply
from oms.venue.replication.raft_transport import RaftTransport, RankedNode
from oms.venue.replication.snapshot_sender import SnapshotSender

MESSAGE_ENTRIES: Final = 1024
WINDOW_BYTES: Final = 4 << 20  # unsent to one follower
TURN_BYTES: Final = 8 << 20  # to one follower in one tick


class Replicator:
    """Sends a leader's log to its followers."""

    def __init__(
        self,
        peers: list[RankedNode],
        transport: RaftTransport,
        journal: DiskJournal,
        matched: dict[RankedNode, int],
        snapshots: SnapshotSender,
    ) -> None:
        """`matched` is the library's own table, which its commit rule reads."""
        self._peers = peers
        self._transport = transport
        self._journal = journal
        self._matched = matched
        self._snapshots = snapshots
        self._progress = {peer: Progress(2) for peer in peers}
        self.lost: dict[RankedNode, LostEntries] = {}
        self._unchecked: set[RankedNode] = set()  # These have not yet replied on their new link.
        self._first_own_index = 0  # The index of this leader's first entry in its term.
        self.may_use_reserve = False  # as every message has it
        self.untold: frozenset[str] = frozenset()  # Nothing is sent to these peers.
        self.last_change = (0, 0)  # of the members: index and term of its entry
        self._made_for = (0, 0, 0, 0, 0, False)
        self._made = AppendEntries(0, 0, 0, 0, [])  # the last message, and what it was made for

    def lead(self) -> None:
        """This node becomes leader (before its first entry is added): nothing is known."""
        for peer in self._peers:
            self._progress[peer] = Progress(self._journal.last_index + 1)
        self._first_own_index = self._journal.last_index + 1
        self.lost.clear()
        self._unchecked.clear()
        self._snapshots.close()

    def stop(self) -> None:
        """This node leads no more."""
        self.lost.clear()
        self._snapshots.close()

    def reconnected(self, peer: RankedNode) -> None:
        """What was under way to `peer` is lost: start behind what it has confirmed, or, if that is
        nothing, where it was being asked.
        """
        self.lost.pop(peer, None)  # If it still lacks the entries, its next reply shows that.
        if self._matched[peer]:
            self._unchecked.add(peer)
        before = self._progress[peer]
        next_index = max(2, self._matched[peer] + 1 if self._matched[peer] else before.next_index)
        if next_index <= self._journal.base_index < before.next_index:
            next_index = self._journal.base_index + 1  # asked for before a snapshot is sent
        # A follower restarts after it installs a snapshot, so its confirmation may have been lost.
        if (sent_index := self._snapshots.unfinished_index(peer)) >= self._journal.base_index:
            next_index = max(next_index, sent_index + 1)
        self._progress[peer] = Progress(next_index, room=before.room)

    def forget(self, peer: RankedNode) -> None:
        """Discard a peer's acknowledgments, which may have come from an earlier disk."""
        self._matched[peer] = 0
        self._unchecked.discard(peer)
        self.replace(peer, peer)

    def replace(self, old: RankedNode, new: RankedNode) -> None:
        """Nothing is known of the new one."""
        self._snapshots.drop(old)
        self.lost.pop(old, None)
        del self._progress[old]
        self._progress[new] = Progress(self._journal.last_index + 1)

    def disconnected(self, peer: RankedNode) -> None:
        """Nothing is kept open for one that may never come back."""
        self._snapshots.drop(peer)

    @property
    def is_steady(self) -> bool:
        """Every follower that is there takes entries as they come, and was sent them all."""
        last_index = self._journal.last_index
        for peer, progress in self._progress.items():
            is_behind = progress.is_probing or progress.next_index <= last_index
            if is_behind and self._transport.is_connected(peer):
                return False
        return True

    def steady_peers(self) -> list[Peer] | None:
        """The connected followers, or None unless each has room and was sent every entry."""
        peers, next_index = [], self._journal.last_index + 1
        for node, progress in self._progress.items():
            if self._transport.is_connected(node):
                link = self._transport.steady_link(node)
                if link is None or progress.is_probing or progress.next_index != next_index:
                    return None
                peers.append(Peer(node, link, progress))
            if progress.room != ROOM:
                return None
        return peers

    @property
    def has_everybody_room(self) -> bool:
        """No follower's last word was that it has none; silence counts as room."""
        for progress in self._progress.values():  # noqa: SIM110  # asked at every turn
            if progress.room != ROOM:
                return False
        return True

    def rooms(self, is_heard: Callable[[RankedNode], bool]) -> list[int]:
        """The room of each follower that is connected and answers, from its last reply."""
        is_connected = self._transport.is_connected
        return [
            progress.room
            for peer, progress in self._progress.items()
            if is_connected(peer) and is_heard(peer)
        ]

    def successors(self, is_heard: Callable[[RankedNode], bool]) -> list[Successor]:
        """The followers, as they could take over."""
        return [
            Successor(
                peer.node_id,
                self._matched[peer],
                self._transport.is_connected(peer),
                is_heard(peer),
                progress.may_lead and peer not in self.lost,
                progress.room,
            )
            for peer, progress in self._progress.items()
        ]

    def send_new(self, now: float, *, term: int, commit_index: int) -> bool:
        """To every follower what it lacks. Whether all that are there know what is committed."""
        last_index, is_told = self._journal.last_index, True
        for peer, progress in self._progress.items():
            if progress.next_index <= last_index:
                self._send(peer, now, term=term, commit_index=commit_index, at_least_one=False)
            if progress.told_commit < commit_index and self._transport.is_connected(peer):
                is_told = False
        return is_told

    def send_heartbeats(self, now: float, *, term: int, commit_index: int, period_s: float) -> None:
        """One message to every follower, except those that got this commit index a moment ago."""
        for peer, progress in self._progress.items():
            if progress.told_commit < commit_index or now - progress.sent_at_s >= period_s / 2:
                self._send(peer, now, term=term, commit_index=commit_index, at_least_one=True)

    def on_reply(self, peer: RankedNode, reply: AppendReply) -> bool:
        """A reply of this term. False: it claims more than this leader has ever sent."""
        progress = self._progress[peer]
        progress.room, progress.may_lead = reply.room, reply.may_lead
        if reply.index:
            self._unchecked.discard(peer)
        if reply.matched:
            return self._advance(peer, reply.index)
        if self._proves_loss(self._matched[peer], reply):
            self._note_loss(peer, reply.term)
        elif reply.prev_index > self._matched[peer] and (
            not progress.is_probing or reply.prev_index == progress.next_index - 1
        ):  # else it was overtaken by a success, or answers a probe that is over
            base = self._journal.base_index
            next_index = min(reply.index, reply.prev_index)
            if next_index <= base < reply.prev_index:
                next_index = base + 1  # a whole term back is too far: the base is asked for first
            progress.next_index = max(2, self._matched[peer] + 1, next_index)
            progress.is_probing, progress.is_probe_out = True, False
        return True

    def _proves_loss(self, matched: int, rejection: AppendReply) -> bool:
        """Whether a follower that has acknowledged `matched` in this term now lacks that entry.

        Replies arrive in order, so a rejection is never older than an earlier acknowledgment. Index
        0 rejects an outdated message. A follower can also point before `matched` in order to skip a
        conflicting tail, but only while it has no entry of this term.
        """
        may_have_tail = rejection.prev_index > matched and matched < self._first_own_index
        return 0 < rejection.index <= matched and not may_have_tail

    def _note_loss(self, peer: RankedNode, term: int) -> None:
        """From now on the follower receives only probes that it rejects, and no snapshot."""
        matched, journal, progress = self._matched[peer], self._journal, self._progress[peer]
        log_term = journal.term_at(matched) if matched >= journal.base_index else term
        self.lost[peer] = LostEntries(peer.node_id, matched, log_term)
        self._snapshots.drop(peer)
        progress.next_index = max(matched, journal.base_index) + 1
        progress.is_probing = progress.is_probe_out = True

    def on_install_reply(self, peer: RankedNode, reply: InstallReply, now: float) -> bool:
        """Where the follower's copy of a snapshot ends. False: it claims too much."""
        self._snapshots.on_reply(peer, reply, now)
        return not reply.is_done or self._advance(peer, reply.log_index)

    def _advance(self, peer: RankedNode, log_index: int) -> bool:
        """`peer` has everything up to `log_index` on disk."""
        if log_index > self._journal.last_index:
            return False
        progress = self._progress[peer]
        if peer in self.lost:
            if log_index < self._matched[peer]:
                return True  # The follower still lacks the entries, so the probes continue.
            del self.lost[peer]
        self._matched[peer] = max(self._matched[peer], log_index)
        if progress.is_probing and progress.probe_entries and log_index < progress.next_index:
            return True  # the one entry was not taken: again with the next heartbeat
        progress.next_index = max(progress.next_index, log_index + 1)
        progress.is_probing = progress.is_probe_out = False
        if not self._takes_entries(progress):
            progress.next_index, progress.is_probing = self._matched[peer] + 1, True
        if progress.next_index > self._journal.base_index:
            self._snapshots.drop(peer)
        return True

    def _takes_entries(self, progress: Progress) -> bool:
        """Sending what will not be taken would be sending it again and again."""
        return progress.room == ROOM or (progress.room == NO_ROOM and self.may_use_reserve)

    def _send(
        self, peer: RankedNode, now: float, *, term: int, commit_index: int, at_least_one: bool
    ) -> None:
        progress, last_index = self._progress[peer], self._journal.last_index
        if not self._transport.is_connected(peer) or peer.node_id in self.untold:
            return
        needs_snapshot = progress.next_index <= self._journal.base_index
        # A snapshot would hide a loss of entries, which only the reply to a probe can show.
        if needs_snapshot and peer not in self.lost and peer not in self._unchecked:
            self._tell_change(peer, term)
            self._snapshots.send(peer, now, term=term)
        budget = TURN_BYTES
        while progress.next_index <= last_index or at_least_one:
            is_repeat = progress.is_probing and progress.is_probe_out
            if is_repeat and not at_least_one:
                return
            if budget <= 0 or self._transport.unsent_bytes(peer) >= WINDOW_BYTES:
                return
            # A repeated probe has no entry, because the copies would fill a slow link.
            is_bare = is_repeat or needs_snapshot or not self._takes_entries(progress)
            if is_bare and not at_least_one:
                return
            next_index = max(progress.next_index, self._journal.base_index + 1)
            count = 1 if progress.is_probing else MESSAGE_ENTRIES
            message = self._message(next_index, 0 if is_bare else count, term, commit_index)
            if not self._transport.send(peer, message):
                return
            entries = message.entries
            progress.sent_at_s, progress.told_commit = now, commit_index
            if progress.is_probing:
                progress.is_probe_out, progress.probe_entries = True, len(entries)
                return
            progress.next_index += len(entries)
            if is_bare or progress.next_index > last_index:
                return
            at_least_one = False
            budget -= sum(len(command) for _, command in entries)

    def _tell_change(self, peer: RankedNode, term: int) -> None:
        """That it is committed, before a snapshot takes its entry out of the follower's journal."""
        log_index, log_term = self.last_change
        if log_index:
            told = AppendEntries(term, log_index, log_index, log_term, [], self.may_use_reserve)
            self._transport.send(peer, told)

    def _message(self, next_index: int, count: int, term: int, commit_index: int) -> AppendEntries:
        """Entries from `next_index` on, at most `count`: mostly all followers get the same."""
        journal = self._journal
        made_for = (next_index, count, term, commit_index, journal.last_index, self.may_use_reserve)
        if made_for != self._made_for:
            previous = next_index - 1
            entries = journal.entries(next_index, count, MESSAGE_BYTES) if count else []
            self._made_for = made_for
            self._made = AppendEntries(
                term, commit_index, previous, journal.term_at(previous),
                [(entry[2], entry[0]) for entry in entries], self.may_use_reserve,
            )  # fmt: skip
        return self._made
