"""The replicated log of port.py on top of PySyncObj, a disk journal and authenticated links.

Called by the node's loop: poll `fds`, `on_ready`, `tick`. Promises: an entry is handed to
`on_commit` once, in order, after a majority has it on disk; nothing that
promises durability leaves before the fdatasync that makes it true; a library other than the
reviewed one is not started. Decisions are made in raft_rules.py, the library's seams are in
raft_core.py (oms/venue/protocol.md).
"""

import time
from collections.abc import Callable, Collection
from pathlib import Path
from typing import Final

from oms import bounds
from oms.messages.link import LostEntries, Replaced
from oms.venue.plane.log import SteadyLog
from oms.venue.plane.log_constants import RAW, TIMEOUT_MAX_S, TIMEOUT_MIN_S
from oms.venue.replication import lineage
from oms.venue.replication.errors import Report, die
from oms.venue.replication.frame_stamps import FrameStamps
from oms.venue.replication.journal import DiskJournal
from oms.venue.replication.members import Members
from oms.venue.replication.port import LogStatus, OnCommit, OnInstalled, OnSkip, SnapshotSource
from oms.venue.replication.raft_core import ROLES, OnFatal, RaftParts, prepare_library
from oms.venue.replication.raft_messages import NO_KEYS, KeyList
from oms.venue.replication.raft_rules import STALL_S, RaftRules
from oms.venue.replication.raft_transport import RaftTransport, RankedNode
from oms.venue.replication.snapshot_receiver import SnapshotReceiver, finish, intended

OnRoleChange = Callable[[LogStatus], None]

FILE_CHECK_S: Final = 0.05  # A deleted journal is noticed at the first tick after this time.
_FOREVER: Final = 10**9


class RaftLog(SteadyLog):
    """One node's replica of the log (port.ReplicatedLog).

    Every method that runs a general rule first ends the steady state.
    """

    _core: RaftRules
    _journal: DiskJournal
    _transport: RaftTransport

    def __init__(
        self,
        node_id: str,
        addresses: dict[str, str],
        cluster_id: int,
        key: bytes,
        folder: Path,
        *,
        on_commit: OnCommit,
        on_skip: OnSkip,
        on_role_change: OnRoleChange | None = None,
        start_index: int = 0,
        clock: Callable[[], float] = time.monotonic,
        segment_bytes: int = bounds.JOURNAL_SEGMENT_BYTES,
        memory_bytes_max: int = bounds.JOURNAL_MEMORY_BYTES_MAX,
        election_timeout_s: float = TIMEOUT_MIN_S,
        seed: int | None = None,
        on_fatal: OnFatal = die,
        report: Report = lambda _event, _values: None,
        snapshot_source: SnapshotSource | None = None,
        snapshot_folder: Path | None = None,
        on_installed: OnInstalled | None = None,
        read_keys: Callable[[], KeyList] = lambda: NO_KEYS,
    ) -> None:
        """Open (or, the first time, make) the journal in `folder`, and listen.

        `addresses` are all members, this one included; entries up to `start_index` are in the
        caller's snapshot and not handed out again. Snapshots for followers come from
        `snapshot_source`; one from the leader is put into `snapshot_folder`.
        Raises: SettingsError, JournalDamagedError, LibraryChangedError.
        """
        prepare_library(clock)
        self._clock = clock
        self._node_id = node_id
        self._on_role_change = on_role_change
        self._on_installed = on_installed
        self._stamps = FrameStamps()
        self._folder = folder
        self._journal = _open_journal(
            folder, cluster_id=cluster_id, node_id=node_id, start_index=start_index,
            segment_bytes=segment_bytes, memory_bytes_max=memory_bytes_max, on_fatal=on_fatal,
        )  # fmt: skip
        try:
            members = Members(self._journal, folder, addresses, start_index, on_fatal)
            origin = lineage.read(folder)
            addresses = members.addresses
            nodes = [RankedNode(name, rank) for rank, name in enumerate(sorted(addresses))]
            own = next(node for node in nodes if node.node_id == node_id)
            peers = [node for node in nodes if node.node_id != node_id]
            self._transport = RaftTransport(
                own, peers, addresses, cluster_id=cluster_id, key=key, clock=clock,
                report=report, stamps=self._stamps, election_timeout_s=election_timeout_s,
            )  # fmt: skip
        except BaseException:
            self._journal.close()
            raise
        receiver = None
        if snapshot_folder is not None and on_installed is not None:
            receiver = SnapshotReceiver(
                snapshot_folder, self._journal, folder, cluster_id=cluster_id, report=report,
                on_fatal=on_fatal,
            )  # fmt: skip
        parts = RaftParts(
            own, peers, self._transport, self._journal, members, self._stamps, clock, seed,
            start_index, on_commit, on_skip, on_fatal, election_timeout_s, origin, read_keys,
        )  # fmt: skip
        self._members = members
        self._core = RaftRules(parts, report=report, source=snapshot_source, receiver=receiver)
        self._ticked_s = clock()
        self._due_s = self._ticked_s  # when the next tick has to come, by `next_deadline_s`
        self._file_check_s = self._ticked_s
        self._reported = self._core.reported
        self.changes = 0
        self._sync_fd = -1
        self._link_fds: list[tuple[int, bool, bool]] = []
        self._fds = self._link_fds

    def start_sync_thread(self) -> None:
        """Let this node lead without waiting for its own disk. Call it before the first tick."""
        if len(self._members.addresses) > 1:
            self._sync_fd = self._journal.start_sync_thread(self._clock)

    def sync_applied(self) -> None:
        """Wait until this node's own disk has every applied entry. `on_commit` may call it."""
        self._core.sync_applied()

    def tick(self) -> None:
        """Elections, heartbeats, sending, sync and commit; calls `on_commit` in log order."""
        self.end_steady()
        now = self._clock()
        if now > self._due_s + STALL_S:
            self._transport.drain()
            self._core.resume(now)
        if now >= self._file_check_s:
            self._file_check_s = now + FILE_CHECK_S
            self._journal.check_still_linked()
        if now >= self._transport.next_deadline_s():
            self._transport.tick()
        self._core.step(now)
        reported = self._core.reported
        if reported != self._reported:
            self._reported = reported
            self.changes += 1
            if self._on_role_change is not None:
                self._on_role_change(self.status())
        self._ticked_s = self._due_s = now  # unless the caller asks how long it may wait
        installed = self._core.installed
        if installed is not None and self._on_installed is not None:
            on_installed, self._on_installed = self._on_installed, None
            on_installed(*installed)

    def begin_steady(self, wanted_s: float) -> float:
        """Enter the steady state. Return the seconds until `tick` is due, or 0 if it is refused."""
        now = self._clock()
        # With a longer time, `tick` could not tell a stalled process from a silent peer.
        granted_s = min(wanted_s, STALL_S, self._transport.next_deadline_s() - now)
        peers = self._core.steady_peers() if granted_s > 0 else None
        if not peers:
            return 0.0
        self._begin_steady(peers)
        self._due_s = now + granted_s
        return granted_s

    def fds(self) -> list[tuple[int, bool, bool]]:
        """Descriptors to poll: (fd, want_read, want_write)."""
        link_fds = self._transport.fds(is_patient=self._core.is_at_rest)
        if self._sync_fd < 0:
            return link_fds
        if link_fds is not self._link_fds:
            self._link_fds, self._fds = link_fds, [*link_fds, (self._sync_fd, True, False)]
        return self._fds

    def on_ready(self, fd: int, *, readable: bool, writable: bool) -> None:
        """A descriptor of `fds()` is ready. Calls `on_commit` when a majority has confirmed."""
        self.end_steady()
        if fd == self._sync_fd:
            self._journal.finish_sync()
        else:
            self._transport.on_ready(fd, readable=readable, writable=writable)
        self._core.count_replies()

    def next_deadline_s(self) -> float:
        """Seconds until `tick` must run though nothing became readable."""
        at = min(self._core.next_deadline_s(), self._transport.next_deadline_s())
        ticked_s = self._ticked_s
        self._due_s = min(max(ticked_s, at), ticked_s + TIMEOUT_MAX_S)
        return min(max(0.0, at - self._clock()), TIMEOUT_MAX_S)

    def status(self) -> LogStatus:
        """Role, term and indexes."""
        core = self._core
        return LogStatus(
            node_id=self._node_id,
            role=ROLES[core.role],
            term=core.term,
            leader_id=core.leader_id,
            is_accepting=core.is_accepting,
            last_index=self._journal.last_index,
            commit_index=core.commit_index,
            applied_index=core.applied_index,
            journal_bytes=self._journal.bytes_used,
            base_index=self._journal.base_index,
            stale_frames=core.stale_frames,
            room=core.room_name,
            may_lead=core.may_lead,
            is_joining=core.is_joining,
            is_transferring=core.is_transferring,
            installing=core.installing,
            trading_date=self._stamps.trading_date,
            replaced=self._members.done,
            unreachable=core.unreachable(),
            lost_entries=core.lost_entries(),
            has_lost_entries=self._journal.is_fenced,
            needs_admission=not core.is_admitted,
            has_withdrawn_keys=core.has_withdrawn_keys,
            awaited=core.awaited(),
            of_other_history=core.of_other_history(),
            founders=core.founders(),
        )

    def transfer(self, to: str | None) -> str:
        """Hand leadership over; "" means begun, anything else is the reason why not."""
        self.end_steady()
        return self._core.transfer(to)

    def replace(self, by: Replaced, voters: Collection[str] = ()) -> str:
        """Put another member in a lost one's place; "": its entry is in this log; else why not."""
        self.end_steady()
        return self._core.replace(by, voters)

    def confirm_loss(self, lost: LostEntries, leader_term: int) -> bool:
        """If this log lacks what it has acknowledged, record that on disk and return True."""
        self.end_steady()
        if not self._core.lacks(lost, leader_term):
            return False
        self._journal.fence()
        return True

    def note_peer_term(self, term: int) -> None:
        """Prevent a node that needs admission from founding a venue that has already begun."""
        self._core.note_peer_term(term)

    def measure_sync(self) -> int:
        """Write to the journal's disk, and return the nanoseconds that the sync takes."""
        return self._journal.measure_sync()

    def set_may_lead(self, may_lead: bool) -> None:  # noqa: FBT001  # a state, not an option
        """False: this node does not campaign, and hands over if it leads."""
        self.end_steady()
        self._core.set_may_lead(may_lead=may_lead)

    def set_signaled(self, names: frozenset[str]) -> None:
        """Apply the default timeouts to these peers, which a test has killed or suspended."""
        self.end_steady()
        self._core.signaled = names

    def set_storage_ok(self, is_ok: bool) -> None:  # noqa: FBT001  # a state, not an option
        """False: the owner's own files have no room: as if the journal had none."""
        self.end_steady()
        self._core.is_storage_ok = is_ok
        self._core.look_at_room()

    def note_trading_date(self, trading_date: int) -> None:
        """The owner's applied state has this date."""
        self._stamps.note_date(trading_date)

    def archive(self, folder: Path, up_to_index: int) -> list[Path]:
        """Move whole segments to `folder`; call again until none moves."""
        self.end_steady()
        if self._core.installed is not None or not self._members.save():
            return []
        return self._journal.archive(folder, min(up_to_index, self._core.applied_index))

    @property
    def first_index(self) -> int:
        """The first entry that `read` has."""
        return self._journal.first_index

    def read(self, from_index: int, count: int) -> list[tuple[int, int, bytes]]:
        """Committed entries (log_index, term, entry) from the journal, the library's own left
        out; what is before its base is in no journal of this node.
        """
        first = max(from_index, self._journal.first_index)
        count = min(from_index + count, self._core.commit_index + 1) - first
        entries = self._journal.entries(first, max(0, count), _FOREVER)
        return [(index, term, raw[1:]) for raw, index, term in entries if raw[:1] == RAW]

    def close(self, *, clean: bool = True) -> None:
        """Sync what must be synced and close every descriptor. `clean=False` leaves the files as
        a killed process would (tests).
        """
        self.end_steady()
        self._transport.destroy()
        self._core.close()
        self._journal.close(clean=clean)


def _open_journal(
    folder: Path,
    *,
    cluster_id: int,
    node_id: str,
    start_index: int,
    segment_bytes: int,
    memory_bytes_max: int,
    on_fatal: OnFatal,
) -> DiskJournal:
    """The journal, behind the snapshot whose installation a crash may have interrupted.

    Raises: as DiskJournal.open.
    """
    intent = intended(folder, cluster_id)
    if intent is not None:
        journal = DiskJournal(
            folder, cluster_id=cluster_id, node_id=node_id, segment_bytes=segment_bytes,
            memory_bytes_max=memory_bytes_max, on_fatal=on_fatal,
        )  # fmt: skip
        finish(journal, folder, start_index, cluster_id)
        journal.close()
    return DiskJournal.open(
        folder, cluster_id=cluster_id, node_id=node_id, start_index=start_index,
        segment_bytes=segment_bytes, memory_bytes_max=memory_bytes_max, on_fatal=on_fatal,
    )  # fmt: skip
