"""PySyncObj's state machine behind clean names: every private seam of the library is in this file.

Extended by raft_rules.py, which decides what a node sends and does; nothing else touches it. The
library keeps states, terms, votes and the step-down. Promises: an entry is handed out once, in
order; a callback that raises ends the process; the parts of the library that were found unsafe
(oms/venue/replication/README.md) are replaced, here or by the hooks, or are never reached.
"""

import random
from abc import ABC, abstractmethod
from collections.abc import Callable
from dataclasses import dataclass
from operator import attrgetter
from pathlib import Path
from typing import Final, NoReturn

from oms.venue.plane.log import CoreBase
from oms.venue.plane.log_constants import (
    FOLLOWER,
    LEADER,
    MESSAGE_BYTES,
    NEVER,
    PERIOD_S,
    TIMEOUT_MIN_S,
)
from oms.venue.replication.frame_stamps import FrameStamps
from oms.venue.replication.journal import DiskJournal, Entry
from oms.venue.replication.library import SyncObj, SyncObjConf, syncobj, version
from oms.venue.replication.library_check import check_library
from oms.venue.replication.members import CHANGE, Members
from oms.venue.replication.port import OnCommit, OnSkip
from oms.venue.replication.raft_messages import KeyList, Lineage, Message
from oms.venue.replication.raft_transport import RaftTransport, RankedNode
from oms.venue.replication.replicator import MESSAGE_ENTRIES

OnFatal = Callable[[str, str], NoReturn]

ROLES: Final = ("follower", "candidate", "leader")
NO_OP: Final = b"\x01"  # the library's own entry at a leader's start
_FOREVER: Final = 10**9


def prepare_library(clock: Callable[[], float]) -> None:
    """Check that the library is the reviewed one, and give it our clock (all logs of one process
    share it). Raises: LibraryChangedError.
    """
    check_library(Path(str(syncobj.__file__)), version.VERSION)
    syncobj.monotonicTime = clock


class _NoPoller:
    """The node's loop polls; the library's own polling at the end of a tick does nothing."""

    def poll(self, timeout: float) -> None:
        """Return at once."""


@dataclass(frozen=True, slots=True)
class RaftParts:
    """What a replica is made of and whom it tells.

    Entries up to `start_index` are in the owner's snapshot; `seed` None: time-outs at random.
    """

    own: RankedNode
    peers: list[RankedNode]
    transport: RaftTransport
    journal: DiskJournal
    members: Members
    stamps: FrameStamps
    clock: Callable[[], float]
    seed: int | None
    start_index: int
    on_commit: OnCommit
    on_skip: OnSkip
    on_fatal: OnFatal
    election_timeout_s: float
    lineage: Lineage
    read_keys: Callable[[], KeyList]


def _alias(name: str) -> property:
    """What the library keeps in a private attribute lies in `name`: it seldom looks, the log does
    a hundred times an entry, and a plain attribute costs a tenth of a property.
    """
    return property(attrgetter(name), lambda core, value: setattr(core, name, value))


class RaftCore(CoreBase, SyncObj, ABC):  # type: ignore[misc]  # the library has no types
    """The library's state machine, with its unsafe parts replaced.

    Names that begin with `_SyncObj__` are the library's private ones; the hash of its source is
    checked before they are relied upon.
    """

    leader: RankedNode | None
    _journal: DiskJournal
    _matched: dict[RankedNode, int]
    _responded_s: dict[RankedNode, float]

    _SyncObj__raftState = _alias("role")
    _SyncObj__raftCurrentTerm = _alias("term")
    _SyncObj__raftCommitIndex = _alias("commit_index")
    _SyncObj__raftLastApplied = _alias("applied_index")
    _SyncObj__raftLeader = _alias("leader")
    _SyncObj__raftElectionDeadline = _alias("_election_at_s")
    _SyncObj__newAppendEntriesTime = _alias("_heartbeat_at_s")
    _SyncObj__raftMatchIndex = _alias("_matched")
    _SyncObj__lastResponseTime = _alias("_responded_s")
    _SyncObj__votedForNodeId: str | None
    _SyncObj__raftLog: DiskJournal
    _SyncObj__otherNodes: set[RankedNode]
    _SyncObj__noopIDx: int | None
    _is_counted = False

    def __init__(self, parts: RaftParts) -> None:
        journal, stamps = parts.journal, parts.stamps
        self._own = parts.own
        self._peers = parts.peers
        self._transport = parts.transport
        self._journal = journal
        self._stamps = stamps
        self._clock = parts.clock
        self._timeout_s = parts.election_timeout_s
        self.signaled: frozenset[str] = frozenset()  # These peers get the default timeout.
        self._draw = random.Random(parts.seed).random  # noqa: S311  # spreads timeouts, no secret
        self._on_commit, self._on_skip = parts.on_commit, parts.on_skip
        self._on_fatal = parts.on_fatal
        if not journal.last_index:
            journal.add(NO_OP, 1, 0)
            journal.sync()
        super().__init__(
            parts.own, parts.peers, _settings(self._timeout_s), transport=parts.transport
        )
        self._poller = _NoPoller()
        # The library began with a memory journal: give it ours, and what ours remembers.
        self._SyncObj__raftLog = journal
        self.term = stamps.term = max(journal.getCurrentTerm(), journal.end.term)
        self._SyncObj__votedForNodeId = journal.getVotedForNodeId()
        self.commit_index = max(1, parts.start_index)
        self.applied_index = parts.start_index

    # --- the library's state, by clean names ---

    @property
    def vote(self) -> tuple[int, str | None]:
        """The current term, and whom this node voted for in it."""
        return self.term, self._SyncObj__votedForNodeId

    @property
    def has_applied_own_term(self) -> bool:
        """Leader, and an entry of its own term has been applied: the state is up to date."""
        if self.role != LEADER:
            return False
        first = self._SyncObj__noopIDx
        return first is not None and self.applied_index >= first

    def sync_applied(self) -> None:
        """Wait until this node's own disk has every applied entry."""
        if self._journal.synced_index() < self.applied_index:
            self._journal.sync()
            self._notice_at_s = 0.0  # The sync may have completed a majority, which a tick counts.

    def _note_response(self, node: RankedNode, at_s: float) -> None:
        """`node` follows this leader: it counts against the step-down."""
        self._responded_s[node] = at_s

    def _is_heard(self, node: RankedNode) -> bool:
        """Whether `node` answered this leader a moment ago."""
        return self._clock() - self._responded_s[node] < self._timeout_of(node)

    def _timeout_of(self, node: RankedNode) -> float:
        """Return the seconds of silence after which a peer is presumed to have failed."""
        return TIMEOUT_MIN_S if node.node_id in self.signaled else self._timeout_s

    def _forgive_silence(self, at_s: float) -> None:
        """Nobody is judged silent for longer than since `at_s`."""
        heard = self._responded_s
        for node, heard_at_s in heard.items():
            heard[node] = max(heard_at_s, at_s)

    def _replace_peer(self, old: RankedNode, new: RankedNode) -> None:
        """Nothing is known of the new one yet."""
        self._peers[self._peers.index(old)] = new
        self._SyncObj__otherNodes.remove(old)
        self._SyncObj__otherNodes.add(new)
        self._matched.pop(old, None)
        self._matched[new] = 0
        self._responded_s.pop(old, None)
        self._note_response(new, self._clock())

    def _follow(self) -> None:
        """Be a follower, whatever it was."""
        self._SyncObj__setState(FOLLOWER)

    def _enter_term(self, term: int) -> None:
        """A follower in a higher term, without a vote and a leader; on disk when this returns."""
        if self.role == LEADER:
            self._restart_timeout()
        self._SyncObj__setCurrentTerm(term, None)
        self._follow()
        self.leader = None

    def _library_tick(self) -> None:
        """Start an election that was decided on, step down, send heartbeats.

        Most turns of the loop have nothing of this. How long its followers were silent a leader
        judges when it speaks; not when it tells of a commit, for then a majority has just answered.
        """
        is_leading, now = self.role == LEADER, self._clock()
        if now <= (self._heartbeat_at_s if is_leading else self._election_at_s):
            if is_leading and now > self._notice_at_s:
                self._SyncObj__sendAppendEntries()
            return
        self._is_counted = is_leading
        try:
            self._onTick(0.0)
        finally:
            self._is_counted = False

    def _SyncObj__getCurrentLogIndex(self) -> int:  # noqa: N802
        """Hide uncommitted entries from the library's count, which ignores the leader's disk."""
        return self.commit_index if self._is_counted else self._journal.last_index

    def _library_vote(self, node: RankedNode, term: int, last_index: int, last_term: int) -> None:
        """A request for a vote of this node."""
        super()._SyncObj__onMessageReceived(
            node,
            {
                "type": "request_vote", "term": term,
                "last_log_index": last_index, "last_log_term": last_term,
            },
        )  # fmt: skip

    def _library_count(self, node: RankedNode, term: int) -> None:
        """A vote for this node, the first of `node` in `term`."""
        super()._SyncObj__onMessageReceived(node, {"type": "response_vote", "term": term})

    # --- hooks: what raft_rules.py decides ---

    @abstractmethod
    def _takes_campaign(self) -> bool:
        """Whether an election is to begin now; asked once an attempt."""

    @abstractmethod
    def _before_leading(self) -> None:
        """Elected; the first entry of the term is not added yet."""

    @abstractmethod
    def _on_connected(self, node: RankedNode) -> None:
        """There is a link to `node`."""

    @abstractmethod
    def _on_disconnected(self, node: RankedNode) -> None:
        """The link to `node` is gone."""

    @abstractmethod
    def _on_message(self, node: RankedNode, message: Message) -> None:
        """Take a message from `node`."""

    @abstractmethod
    def _send_heartbeats(self) -> None:
        """The library calls for them when its period is over."""

    @abstractmethod
    def _change_members(self, log_index: int) -> None:
        """The entry there changes them, and is committed."""

    # --- overrides: elections and messages ---

    def _SyncObj__generateRaftTimeout(self) -> float:  # noqa: N802
        return self._draw_timeout_s()

    def _SyncObj__connectedToAnyone(self) -> bool:  # noqa: N802
        """The library asks this only before it campaigns."""
        return self._takes_campaign()

    def _SyncObj__setCurrentTerm(  # noqa: N802
        self,
        term: int,
        votedForNodeId: str | None,  # noqa: N803
    ) -> None:
        super()._SyncObj__setCurrentTerm(term, votedForNodeId)
        self._stamps.term = term

    def _SyncObj__onBecomeLeader(self) -> None:  # noqa: N802
        self._before_leading()
        super()._SyncObj__onBecomeLeader()
        self._journal.sync()  # the no-op is sent by now; it counts when it is on disk

    def _SyncObj__onNodeConnected(self, node: RankedNode) -> None:  # noqa: N802
        super()._SyncObj__onNodeConnected(node)
        self._on_connected(node)

    def _SyncObj__onNodeDisconnected(self, node: RankedNode) -> None:  # noqa: N802
        super()._SyncObj__onNodeDisconnected(node)
        self._on_disconnected(node)

    def _SyncObj__onMessageReceived(self, node: RankedNode, message: Message) -> None:  # noqa: N802
        self._on_message(node, message)

    def _SyncObj__sendAppendEntries(self) -> None:  # noqa: N802
        self._heartbeat_at_s = self._clock() + PERIOD_S
        self._notice_at_s = NEVER
        self._send_heartbeats()

    # --- overrides: the log ---

    def _SyncObj__getCurrentLogTerm(self) -> int:  # noqa: N802
        return self._journal.end.term

    def _SyncObj__getEntries(  # noqa: N802
        self,
        fromIDx: int,  # noqa: N803
        count: int | None = None,
        maxSizeBytes: int | None = None,  # noqa: N803
    ) -> list[Entry]:
        """The library's would take the whole rest of the log into memory to send a part."""
        count = MESSAGE_ENTRIES if count is None else count
        return self._journal.entries(fromIDx, count, maxSizeBytes or MESSAGE_BYTES)

    # --- overrides: applying ---

    def _SyncObj__applyLogEntries(self) -> bool:  # noqa: N802
        """False: no extra heartbeat is wanted."""
        self._apply_committed()
        return False

    def _apply_own_entry(self, command: bytes, log_index: int) -> None:
        """Apply a no-op or a membership change."""
        if command[:1] == CHANGE:
            self._change_members(log_index)
        self._on_skip(log_index)

    def _SyncObj__doApplyCommand(self, command: bytes) -> None:  # noqa: N802
        """Never reached (applying is replaced); the library's would unpickle."""
        self._on_fatal("library_misuse", f"the library applies {command[:1]!r}")

    def _SyncObj__tryLogCompaction(self) -> None:  # noqa: N802
        """The day's log is kept; snapshots are the node's."""

    def _SyncObj__loadDumpFile(self, clearJournal: bool) -> None:  # noqa: N802, N803, FBT001
        """Never reached; the library's would discard the journal."""
        self._on_fatal("library_misuse", f"the library loads a dump ({clearJournal})")

    def _checkCommandsToApply(self) -> None:  # noqa: N802
        """Nothing: `append` writes to the log itself, and commands are never forwarded."""


def _settings(election_timeout_s: float) -> SyncObjConf:
    """The library's settings (its own batching is off the path: `RaftRules.step` sends at once;
    the flag stays on because without it the library opens a pipe nobody reads).
    """
    return SyncObjConf(
        autoTick=False,
        appendEntriesUseBatch=True,
        appendEntriesPeriod=PERIOD_S,
        raftMinTimeout=election_timeout_s,
        raftMaxTimeout=2 * election_timeout_s,
        leaderFallbackTimeout=2 * election_timeout_s,
        connectionTimeout=max(2, 2 * election_timeout_s),
        connectionRetryTime=0.1,
        commandsWaitLeader=False,
        appendEntriesBatchSizeBytes=MESSAGE_BYTES,
        logCompactionMinEntries=_FOREVER,
        logCompactionMinTime=_FOREVER,
        dynamicMembershipChange=False,
        useFork=False,
    )
