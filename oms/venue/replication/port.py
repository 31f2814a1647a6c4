"""What the venue needs from any replicated log; the wall round the library behind it.

Called by the node's loop. Entries cross this border as bytes. The log calls back only from inside
`tick`, `on_ready` and their steady counterparts, on the caller's thread.
"""

from collections.abc import Callable, Collection
from dataclasses import dataclass
from pathlib import Path
from typing import Final, Protocol

import msgspec

from oms.messages.link import LostEntries, Replaced

ROOM_AMPLE: Final = "ample"  # this node has room for entries
ROOM_LOW: Final = "low"  # it has not, the others have: it is out of the quorum
ROOM_RESERVE: Final = "reserve"  # less than a majority has: all live on their reserves


class LogStatus(msgspec.Struct, frozen=True):
    """Where a replica of the log stands. `leader_id` is None while nobody is known to lead."""

    node_id: str
    role: str  # "leader", "follower" or "candidate"
    term: int
    leader_id: str | None
    is_accepting: bool  # leader, and an entry of its own term has been applied
    last_index: int
    commit_index: int
    applied_index: int
    journal_bytes: int
    base_index: int = 0  # entries up to it are in a snapshot, not in this node's journal
    stale_frames: int = 0  # claims of authority from an older term or date that were dropped
    room: str = ROOM_AMPLE  # or "low", or "reserve": then only what frees something may pass
    may_lead: bool = True  # False: `set_may_lead(False)`, or still joining
    is_joining: bool = False  # a new identity that has not caught up yet: it does not vote
    is_transferring: bool = False  # a leader that is handing over: it takes no proposals
    installing: int = 0  # log index of the snapshot that is being received, 0: none
    trading_date: int = 0  # the newest this node knows of, YYYYMMDD
    replaced: tuple[Replaced, ...] = ()  # members that entries of the log have changed
    unreachable: tuple[str, ...] = ()  # The peers to which this node has no working link.
    lost_entries: tuple[LostEntries, ...] = ()  # What this leader's followers have lost.
    has_lost_entries: bool = False  # This log is fenced, and its owner must close it at once.
    needs_admission: bool = False  # The node neither votes nor acknowledges. It is also joining.
    has_withdrawn_keys: bool = False  # The node is not admitted, and its owner must stop it.
    awaited: tuple[str, ...] = ()  # The members for which its admission waits.
    of_other_history: tuple[str, ...] = ()  # The members whose logs began separately from this one.
    founders: tuple[tuple[str, str], ...] = ()  # Their names, and their disks' IDs in hexadecimal.


@dataclass(frozen=True, slots=True)
class SnapshotOffer:
    """A whole snapshot file that may be sent to a follower; it may be removed meanwhile."""

    log_index: int
    path: Path
    file_bytes: int


class SnapshotSource(Protocol):
    """Where the log gets a snapshot from when a follower needs what is in no journal."""

    def newest(self) -> SnapshotOffer | None:
        """The newest durable snapshot of this node. Called from inside `tick`; must not block."""

    def on_refused(self, log_index: int) -> None:
        """A follower has received all of that snapshot, and has refused it."""


OnInstalled = Callable[[int, Path], None]
"""log_index, path: a snapshot from the leader is durable under `path`, and this node's journal
begins behind it. Called once, at the end of a `tick`; from then on the log does nothing until its
owner has closed it and starts itself anew from the snapshot.
"""

OnCommit = Callable[[int, int, bytes], None]  # log_index, term, entry; must not raise
OnSkip = Callable[[int], None]  # log_index of an entry that is the library's own (no-op)


class ReplicatedLog(Protocol):
    """A log of opaque entries agreed by a majority, each of which has it on disk."""

    def propose(self, entry: bytes) -> bool:
        """Append as leader. False: not accepting; the entry is nowhere. True promises nothing
        but a place in this leader's log: it has happened when `on_commit` is called.
        """

    def pending(self) -> int:
        """Entries proposed by this leader and not yet applied."""

    def tick(self) -> None:
        """Elections, heartbeats, sending, sync and commit; calls `on_commit` in log order."""

    def fds(self) -> list[tuple[int, bool, bool]]:
        """Descriptors to poll: (fd, want_read, want_write); the same list until it changes."""

    def on_ready(self, fd: int, *, readable: bool, writable: bool) -> None:
        """A descriptor of `fds()` is ready. Calls `on_commit` for what is committed by it."""

    def next_deadline_s(self) -> float:
        """Seconds until `tick` must run though nothing became readable."""

    @property
    def changes(self) -> int:
        """Rises with the `tick` that finds another role, term, leader or room, or proposals taken
        where they were not, or the reverse.
        """

    def begin_steady(self, wanted_s: float) -> float:
        """Enter the steady state (oms/venue/plane/README.md), directly after a `tick`.

        Return the seconds until `tick` is due again, at most `wanted_s`. Return 0 if the log is not
        steady, which is always a valid answer. Role, term and room do not change in the steady
        state. Any method that could change them ends it.
        """

    @property
    def is_steady(self) -> bool:
        """Whether the steady state lasts. When it has ended, `tick` must be called."""

    @property
    def steady_fds(self) -> list[int]:
        """The descriptors of the links that `read_steady` handles."""

    @property
    def steady_entries(self) -> int:
        """The number of entries that this process has appended in the steady state."""

    def read_steady(self, fd: int) -> bool:
        """The steady counterpart of `on_ready`. Return False if it does not handle `fd`."""

    def tick_steady(self) -> None:
        """The steady counterpart of `tick`."""

    def steady_deadline_s(self) -> float:
        """The monotonic time at which `tick_steady` is due if no message arrives."""

    def awaits_messages(self) -> bool:
        """Whether `steady_fds` must be polled. If not, the log reads them when it next sends."""

    def end_steady(self) -> None:
        """End the steady state, if it lasts."""

    def status(self) -> LogStatus:
        """Role, term and indexes."""

    def transfer(self, to: str | None) -> str:
        """Hand leadership to `to`, or to the most up-to-date follower. "" means that it has begun
        (no proposals are taken meanwhile; after an election time-out without success this leader
        goes on); anything else is the reason why not.
        """

    def replace(self, by: Replaced, voters: Collection[str] = ()) -> str:
        """Put another member in the place of one that is lost, by an entry of the log. "" means
        that it is in this leader's log, or was carried out before (then `status` has it in
        `replaced`); anything else is the reason why not. `voters` are known not to be joining.
        """

    def confirm_loss(self, lost: LostEntries, leader_term: int) -> bool:
        """Check a leader's report that this node lacks an entry which it has acknowledged.

        If the report is true, the log is permanently marked as fenced, and the result is True.
        """

    def note_peer_term(self, term: int) -> None:
        """Take the term of a member's status, while this node needs admission.

        Statuses also arrive from members that refuse a link because of an outdated member list.
        """

    def measure_sync(self) -> int:
        """Write to the log's disk, and return the nanoseconds that the sync takes."""

    def set_may_lead(self, may_lead: bool) -> None:  # noqa: FBT001  # a state, not an option
        """False: this node does not campaign, and hands over if it leads."""

    def set_signaled(self, names: frozenset[str]) -> None:
        """Apply the default timeouts to these peers, which a test has killed or suspended."""

    def set_storage_ok(self, is_ok: bool) -> None:  # noqa: FBT001  # a state, not an option
        """False: the owner's own files have no room either; the same as a journal without room."""

    def note_trading_date(self, trading_date: int) -> None:
        """The owner's applied state has this date (YYYYMMDD); an older one changes nothing."""

    def archive(self, folder: Path, up_to_index: int) -> list[Path]:
        """Move whole segments whose every entry is <= `up_to_index` to `folder`; a snapshot at or
        behind the next entry must be durable on this node. Returns where they are now.
        """

    @property
    def first_index(self) -> int:
        """The first entry that `read` has; older ones are in the archive."""

    def read(self, from_index: int, count: int) -> list[tuple[int, int, bytes]]:
        """Committed entries (log_index, term, entry) of the journal, but for the library's own."""

    def close(self) -> None:
        """Sync what must be synced and close every descriptor."""
