# The steady state of the log: Raft's common case, as a special case of raft_rules.py.
#
# SteadyLog is the base of RaftLog. While `RaftRules.steady_peers` finds nothing unusual, a follower
# expects entries of the current term directly after the end of its log, and a leader expects their
# confirmations. A message is checked completely before anything changes. Any other message ends the
# steady state and is then decoded and decided by the general rules.
#
# The steady state must behave exactly like the general rules: the same writes, syncs and messages,
# in the same order. tests/unit/venue/replication/test_steady_equivalence.py compares the two.

cimport cython
from libc.stdint cimport int64_t

from oms.venue.plane.steady_port cimport SteadyPort

from oms.bounds import BATCH_BYTES_MAX
from oms.venue.plane.log_constants import PERIOD_S, RAW

cdef Py_ssize_t entry_bytes_max = BATCH_BYTES_MAX
cdef double period_s = PERIOD_S
cdef bytes raw_prefix = RAW


@cython.final
cdef class Peer:
    cdef object node
    cdef int fd
    cdef LinkBase link
    cdef Progress progress

    def __init__(self, node not None, LinkBase link not None, Progress progress):
        self.node = node
        self.link = link
        self.progress = progress
        self.fd = link.sock.fileno()


cdef class SteadyLog(SteadyPort):
    cdef public CoreBase _core
    cdef public JournalBase _journal
    cdef public TransportBase _transport
    cdef public object _clock
    cdef public int _sync_fd  # The descriptor of the journal's sync thread, or -1.
    cdef readonly int64_t steady_entries
    # The following fields are valid only in the steady state, which is the log's fast path.
    cdef readonly list steady_fds
    # On a leader, these are its connected followers. On a follower, this is just the leader.
    cdef list peers
    # This is the leader's last appended command while it has not been sent to the followers.
    cdef bytes unsent
    cdef bint is_reply_due  # If this is true, the follower sends `reply` after its next sync.
    cdef ReplyFields reply

    def _begin_steady(self, list peers not None):
        self.steady_fds = [(<Peer?> peer).fd for peer in peers]
        self.peers = peers
        self.is_steady = True

    cpdef object end_steady(self):
        self.is_steady = False
        # The general Raft code will send the unsent entry, because `next_index` has not advanced.
        self.unsent = None
        if self.is_reply_due:
            self.is_reply_due = False
            self._core._confirm_after_sync(self.reply.index, self.reply.prev_index)

    # ---- proposals

    cpdef bint propose(self, bytes entry) except -1:
        cdef JournalBase journal = self._journal
        cdef bytes command
        if not 0 < len(entry) <= entry_bytes_max:
            raise ValueError(f"an entry of {len(entry)} bytes")
        command = raw_prefix + entry
        if self.is_steady and self._core.role == leader_role and self.unsent is None:
            if journal._writer.fits(record_bytes(len(command))):
                journal.add(command, journal.last_index + 1, self._core.term)
                self.unsent = command
                self.steady_entries += 1
                return True
        self.end_steady()
        return self._core.append(command)

    cpdef int64_t pending(self) except -1:
        if self._core.role != leader_role:
            return 0
        return self._journal.last_index - self._core.applied_index

    # ---- incoming messages

    cpdef bint read_steady(self, fd) except -1:
        cdef Peer peer
        if not self.is_steady:
            return False
        if <int> fd == self._sync_fd:
            self._journal._writer.finish_sync()
            if self._core.role == leader_role:
                self.apply_committed()
            return True
        for peer in self.peers:
            if peer.fd == <int> fd:
                self._transport.read(peer.link, self)
                if not self.is_steady:
                    self._core.count_replies()
                elif self._core.role == leader_role:
                    self.apply_committed()
                return True
        return False

    cdef bint take_message(self, node, bytes body) except -1:
        if not self.is_steady:
            return False
        if self._core.role == leader_role:
            return self.take_reply(node, body)
        return node is self._core.leader and self.take_entries(body)

    cdef bint take_entries(self, bytes body) except -1:
        """Append an AppendEntries that directly continues this follower's log, and return True.

        For any other message, change nothing and return False. This is the fast path of
        `RaftRules._on_append`.
        """
        cdef CoreBase core = self._core
        cdef JournalBase journal = self._journal
        cdef EntriesFields message
        cdef list commands = read_entries(body, &message)
        cdef int64_t size = 0
        cdef bytes command
        if commands is None or message.term != core.term:
            return False
        if message.prev_index != journal.last_index:
            return False
        if message.prev_term != journal._map.get_last_term():
            return False
        for command in commands:
            if not is_raw(command):
                return False
            size += record_bytes(len(command))
        if not journal._writer.fits(size):
            return False

        core._heard_leader_s = seconds_of(self._clock)
        core._restart_timeout()
        for command in commands:
            journal.add(command, journal.last_index + 1, core.term)
        self.steady_entries += len(commands)
        # The reply's `may_lead` is True, because only a node that may lead enters the steady state.
        self.reply = ReplyFields(core.term, journal.last_index, message.prev_index, True)
        self.is_reply_due = True
        core._note_committed(min(message.commit_index, journal.last_index))
        return True

    cdef bint take_reply(self, node, bytes body) except -1:
        """Record a follower's successful AppendReply of the current term, and return True.

        For any other message, change nothing and return False. This is the fast path of
        `RaftRules._on_append_reply`.
        """
        cdef CoreBase core = self._core
        cdef ReplyFields reply
        cdef Peer peer
        if not read_reply(body, &reply) or reply.term != core.term:
            return False
        for peer in self.peers:
            if peer.node is node and reply.index < peer.progress.next_index:
                core._responded_s[node] = seconds_of(self._clock)
                peer.progress.may_lead = reply.may_lead
                if reply.index > <int64_t> core._matched[node]:
                    core._matched[node] = reply.index
                return True
        return False

    # ---- ticks

    cpdef object tick_steady(self):
        if not self.is_steady:
            return
        if not self._journal._writer.is_healthy():
            self.end_steady()
        elif self._core.role == leader_role:
            self.tick_leader()
        else:
            self.tick_follower()

    cpdef double steady_deadline_s(self) except? -1:
        cdef CoreBase core = self._core
        if self._journal._writer.is_dirty or self.is_reply_due:
            return 0
        if core.role == leader_role:
            return min(core._heartbeat_at_s, core._notice_at_s)
        return core._election_at_s

    cpdef bint awaits_messages(self) except -1:
        return self._core.role != leader_role or self._core.applied_index < self._journal.last_index

    cdef object tick_follower(self):
        """Sync the journal, acknowledge new entries to the leader, and apply committed ones.

        This is the fast path of `RaftRules.step` for a follower.
        """
        if seconds_of(self._clock) >= self._core._election_at_s:
            self.end_steady()
            return
        self._journal._writer.sync()
        if self.is_reply_due:
            self.is_reply_due = False
            self._confirm(self.reply.index)
        if self.is_steady:
            self.apply_committed()

    cpdef object _confirm(self, int64_t log_index):
        cdef Peer leader = self.peers[0]
        self.reply.index = log_index
        if not self._transport._send_body(leader.link, write_reply(&self.reply)):
            self.end_steady()

    cdef object tick_leader(self):
        """Send the new entry, sync the journal, read replies, and commit and apply entries.

        This is the fast path of `RaftRules.step` for a leader.
        """
        cdef CoreBase core = self._core
        cdef double now = seconds_of(self._clock)
        cdef bint may_be_answered = self._journal._writer.is_dirty or now > core._heartbeat_at_s
        cdef Peer peer
        if self.unsent is not None:
            self.send_entry(now)
        self._journal._writer.start_sync()
        if may_be_answered:
            for peer in self.peers:
                if not peer.link.is_closed:
                    self._transport.read(peer.link, self)
            now = seconds_of(self._clock)
        if self.is_steady:
            self.apply_committed()
        if self.is_steady and now > min(core._heartbeat_at_s, core._notice_at_s):
            self.send_heartbeats(now)

    cdef object send_entry(self, double now):
        """Send the log's last entry to the followers, each of which lacks only that entry.

        This is the fast path of `Replicator.send_new`.
        """
        cdef CoreBase core = self._core
        # A leader enters the steady state only after an entry of its own term, so the previous
        # entry's term is the current term.
        cdef EntriesFields message = EntriesFields(
            core.term, core.commit_index, self._journal.last_index - 1, core.term
        )
        cdef bytes body = write_entries(&message, self.unsent)
        cdef Peer peer
        self.unsent = None
        for peer in self.peers:
            peer.progress.next_index += 1
            self.send_to(peer, body, now)
        core._notice_at_s = never

    cdef object send_heartbeats(self, double now):
        """Send an empty AppendEntries to each follower that needs a heartbeat or the commit index.

        This is the fast path of `RaftCore._library_tick` and `Replicator.send_heartbeats`.
        """
        cdef CoreBase core = self._core
        cdef EntriesFields message = EntriesFields(
            core.term, core.commit_index, self._journal.last_index, core.term
        )
        cdef Peer peer
        if now > core._heartbeat_at_s and not self.hears_majority(now):
            # Leave the fast path, so that the Raft library decides whether this node steps down.
            self.end_steady()
            return
        core._heartbeat_at_s = now + period_s
        core._notice_at_s = never
        for peer in self.peers:
            is_outdated = peer.progress.told_commit < core.commit_index
            if is_outdated or now - peer.progress.sent_at_s >= period_s / 2:
                self.send_to(peer, write_entries(&message, None), now)

    cdef bint hears_majority(self, double now) except -1:
        """Return whether a majority has responded within the election timeout.

        The Raft library's own rule for stepping down allows twice that time.
        """
        cdef Py_ssize_t heard = 1
        for responded_s in self._core._responded_s.values():
            heard += now - <double> responded_s < self._core._timeout_s
        return 2 * heard > len(self._core._matched) + 1

    cdef object send_to(self, Peer peer, bytes body, double now):
        peer.progress.sent_at_s = now
        peer.progress.told_commit = self._core.commit_index
        if not self._transport._send_body(peer.link, body):
            self.end_steady()

    cdef object apply_committed(self):
        """Apply the committed entries.

        End the steady state after a backlog, a no-op or a membership change, because these need the
        general Raft code.
        """
        cdef CoreBase core = self._core
        cdef int64_t own_entries = core.own_entries_applied
        core._hand_out_committed()
        is_backlog = core.applied_index < core.commit_index and not self._journal._writer.is_dirty
        if is_backlog or core.own_entries_applied != own_entries:
            self.end_steady()
