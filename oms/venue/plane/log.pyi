"""The compiled base classes of oms/venue/replication.

A subclass sets the fields in its constructor. A field whose type belongs to oms/venue/replication
is declared in the subclass.
"""

from array import array
from collections.abc import Callable
from socket import socket
from typing import Final, NoReturn, TypeAlias, final

from oms.venue.plane.histogram import Histogram
from oms.venue.plane.steady_port import SteadyPort

_OnFatal: TypeAlias = Callable[[str, str], NoReturn]
_Entry: TypeAlias = tuple[bytes, int, int]

HAS_SODIUM: Final[bool]
# This has the duration of each journal sync. It is global, because a process has one journal.
SYNCS: Final[Histogram]

# ---- log_system.pxi and log_sync_thread.pxi

def is_sync_native() -> bool:
    """Whether the system has `fdatasync`, and no test has replaced it."""

def serve_syncs(channel: int) -> None:
    """Perform the syncs that are requested on a socket, until its other end is shut down."""

def take_longest_sync_ns() -> int:
    """Return the duration of the journal's longest sync since the last call, or 0."""

# ---- log_records.pxi

def record_bytes(length: int) -> int:
    """Return the size of a journal record with `length` bytes of payload, header and padding."""

def pack_record(
    previous_chain: int, payload: bytes, log_index: int, term: int, synced_records: int, kind: int
) -> bytes:
    """Return a record with its header and padding."""

def pack_position(number: int, offset: int) -> int:
    """Return a position in the journal, which combines a segment's number and an offset in it."""

# ---- log_journal.pxi

class MakerBase:
    fault: str | None
    broken: str | None

class WriterBase:
    fd: int
    number: int
    offset: int
    capacity: int
    chain: int
    records: int
    # This is true if records were written after the last call of `sync` or `start_sync`.
    is_dirty: bool
    _syncing_records: int
    def write(self, payload: bytes, log_index: int, term: int, kind: int) -> int:
        """Append a record and return its offset in segment `number`. Raises: JournalFullError."""

    def sync(self) -> None:
        """Sync all records to disk, and then store their number in the journal's mark file."""

    def start_sync(self) -> None:
        """Sync the records to disk, but on the sync thread if the disk was recently slow."""

    def _note_synced(self, records: int, took_ns: int) -> None: ...
    def _write_mark(self) -> None: ...

class MapBase:
    base_index: int
    _positions: array[int]
    _run_starts: list[int]
    _run_terms: list[int]
    @property
    def last_term(self) -> int:
        """The term of the log's last entry, or of its compacted base if it has no entries."""

    def append(self, position: int, term: int) -> None: ...

class CacheBase:
    def put(self, entry: _Entry) -> None:
        """Cache the newest entry, and evict the oldest ones if the cache is too large."""

    def _cached(self, log_index: int) -> _Entry: ...
    def _drop_from_memory(self, log_index: int) -> None: ...

class JournalBase:
    last_index: int
    base_index: int
    def synced_index(self) -> int:
        """Return the index of the last entry that is synced to disk.

        The result is too low while a truncation is unsynced.
        """

    def add(self, command: bytes, idx: int, term: int) -> None:
        """Append one entry. It is durable only after `sync`. Raises: JournalFullError."""

# ---- log_links.pxi

class LinkError(Exception):
    """The peer broke the protocol or failed to authenticate. The link must be closed."""

class RankedBase:
    """A Raft node's identity, which compares by name and hashes by rank.

    The hash therefore does not depend on the process's hash seed.
    """

    node_id: str
    rank: int

class StampsBase:
    term: int
    trading_date: int
    def heard(self, node_id: str, trading_date: int) -> None:
        """Record the trading date that a frame from this peer has stated."""

class SessionBase:
    peer_id: str | None
    frame_bytes_max: int
    def seal(self, body: bytes, term: int, trading_date: int) -> bytes:
        """Encrypt and authenticate `body`, and return it as the connection's next frame."""

    def open(self, frame: bytes) -> tuple[bytes, int]:
        """Decrypt a frame, and return its body and its sender's trading date.

        Raises: LinkError.
        """

    def _use_keys(self, sealing: bytes, opening: bytes) -> None: ...

class LinkBase:
    sock: socket
    buffer: bytearray
    unsent_bytes: int
    is_closed: bool
    def _close_socket(self) -> None: ...

class TransportBase:
    def _read(self, link: LinkBase) -> None:
        """Pass each frame that has arrived to `_shake_hands` or `_on_body`."""

    def _send_body(self, link: LinkBase, body: bytes) -> bool:
        """Encrypt and send a message. Return False if the socket did not take all of it.

        The rest is then passed to `_put`, which buffers it or closes the link.
        """

# ---- log_core.pxi

@final
class Progress:
    """The leader's record of what a follower has, what it lacks, and what it was sent."""

    next_index: int
    is_probing: bool
    is_probe_out: bool
    probe_entries: int
    sent_at_s: float
    told_commit: int
    room: int
    # This is whether the follower is fit to lead, or None until it has replied.
    may_lead: bool | None
    def __init__(self, next_index: int, *, room: int = ...) -> None: ...

class CoreBase:
    role: int  # The role is FOLLOWER, CANDIDATE or LEADER.
    term: int
    commit_index: int  # The last entry that is known to be committed.
    applied_index: int  # The last entry that was passed to a callback.
    _timeout_s: float  # The election timeout. Each wait is between one and two times as long.
    # A follower that has received nothing from a leader by this time requests pre-votes.
    _election_at_s: float
    _heartbeat_at_s: float  # When a leader sends its next heartbeat.
    # This is when a leader sends a new commit index on its own, if no entry has carried it.
    _notice_at_s: float
    _heard_leader_s: float
    _clock: Callable[[], float]
    _draw: Callable[[], float]  # This function returns a uniform random number between 0 and 1.
    _on_commit: Callable[[int, int, bytes], None]
    _on_fatal: _OnFatal
    def _draw_timeout_s(self) -> float: ...
    def _restart_timeout(self) -> None: ...
    def _note_committed(self, log_index: int) -> None: ...
    def _hand_out_committed(self) -> None:
        """Advance the commit index if this node leads, and apply the committed entries.

        Nothing happens while the journal has new, unsynced records, so that new entries are sent
        and synced first.
        """

    def _count(self) -> None:
        """Commit the highest entry that a majority has synced, if it is of the current term.

        This replaces the library's loop, which reads every entry after the commit index. After a
        restart that is the whole log, and takes seconds without a heartbeat.
        """

    def _apply_committed(self) -> None:
        """Apply committed entries for at most APPLY_SLICE_S."""

# ---- log_steady.pxi

@final
class Peer:
    """A connected Raft peer, as the log's fast path (its steady state) sees it.

    `progress` is None if the peer is this follower's leader.
    """

    def __init__(self, node: RankedBase, link: LinkBase, progress: Progress | None) -> None: ...

class SteadyLog(SteadyPort):
    """The Raft log's compiled fast path.

    oms/venue/replication/port.py describes the public methods.
    """

    _clock: Callable[[], float]
    @property
    def steady_entries(self) -> int: ...
    @property
    def steady_fds(self) -> list[int]: ...
    def propose(self, entry: bytes) -> bool: ...
    def _begin_steady(self, peers: list[Peer]) -> None: ...
    def _confirm(self, log_index: int) -> None:
        """Send a follower's confirmation of the entries up to `log_index`."""
