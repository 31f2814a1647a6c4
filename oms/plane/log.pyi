"""The compiled base classes of oms/replication.

A subclass sets the fields in its constructor. A field whose type belongs to oms/replication is
declared in the subclass.
"""

from array import array
from collections.abc import Callable
from socket import socket
from typing import Final, NoReturn, TypeAlias, final

from oms.plane.histogram import Histogram
from oms.plane.steady_port import SteadyPort

_OnFatal: TypeAlias = Callable[[str, str], NoReturn]
_Entry: TypeAlias = tuple[bytes, int, int]

HAS_SODIUM: Final[bool]
SYNCS: Final[Histogram]  # The duration of each sync. A process has one journal.

# ---- log_system.pxi and log_sync_thread.pxi

def is_sync_native() -> bool:
    """Whether the system has `fdatasync`, and no test has replaced it."""

def serve_syncs(channel: int) -> None:
    """Perform the syncs that are requested on a socket, until its other end is shut down."""

def take_longest_sync_ns() -> int:
    """Return the duration of the journal's longest sync since the last call, or 0."""

# ---- log_records.pxi

def record_bytes(length: int) -> int:
    """The size of a record with a payload of `length` bytes."""

def pack_record(
    previous_chain: int, payload: bytes, log_index: int, term: int, synced_records: int, kind: int
) -> bytes:
    """Return a record with its header and padding."""

def pack_position(number: int, offset: int) -> int:
    """Combine a segment's number and an offset in it."""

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
    is_dirty: bool  # Records were written after the last call of `sync` or `start_sync`.
    _syncing_records: int
    def write(self, payload: bytes, log_index: int, term: int, kind: int) -> int:
        """Append a record and return its offset in segment `number`. Raises: JournalFullError."""

    def sync(self) -> None:
        """Put all records on disk, and then write the mark."""

    def start_sync(self) -> None:
        """Like `sync`, but leave the wait to the sync thread if the disk was recently slow."""

    def _note_synced(self, records: int, took_ns: int) -> None: ...
    def _write_mark(self) -> None: ...

class MapBase:
    base_index: int
    _positions: array[int]
    _run_starts: list[int]
    _run_terms: list[int]
    @property
    def last_term(self) -> int:
        """The term of the last entry, or of the base."""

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
        """The last entry on disk. The result is too low while a truncation is unsynced."""

    def add(self, command: bytes, idx: int, term: int) -> None:
        """Append one entry. It is durable only after `sync`. Raises: JournalFullError."""

# ---- log_links.pxi

class LinkError(Exception):
    """The peer broke the protocol or failed to authenticate. The link must be closed."""

class RankedBase:
    """Compares by name and hashes by rank, independently of the process's hash seed."""

    node_id: str
    rank: int

class StampsBase:
    term: int
    trading_date: int
    def heard(self, node_id: str, trading_date: int) -> None:
        """Record the trading date in a peer's frame."""

class SessionBase:
    peer_id: str | None
    frame_bytes_max: int
    def seal(self, body: bytes, term: int, trading_date: int) -> bytes:
        """Return the next frame."""

    def open(self, frame: bytes) -> tuple[bytes, int]:
        """Return a frame's body and its sender's trading date. Raises: LinkError."""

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
        """Seal and send a message. Return False if it had to be passed to `_put`."""

# ---- log_core.pxi

@final
class Progress:
    """What a follower has, lacks and was sent."""

    next_index: int
    is_probing: bool
    is_probe_out: bool
    probe_entries: int
    sent_at_s: float
    told_commit: int
    room: int
    may_lead: bool | None  # None until the follower has replied.
    def __init__(self, next_index: int, *, room: int = ...) -> None: ...

class CoreBase:
    role: int  # FOLLOWER, CANDIDATE or LEADER
    term: int
    commit_index: int  # The last entry that is known to be committed.
    applied_index: int  # The last entry that was passed to a callback.
    _timeout_s: float  # The election timeout. Each wait is between one and two times as long.
    _election_at_s: float  # A follower that hears no leader until then asks for pre-votes.
    _heartbeat_at_s: float  # When a leader sends its next heartbeat.
    _notice_at_s: float  # When a leader sends a commit index that no entry has carried.
    _heard_leader_s: float
    _clock: Callable[[], float]
    _draw: Callable[[], float]  # Uniform between 0 and 1.
    _on_commit: Callable[[int, int, bytes], None]
    _on_fatal: _OnFatal
    def _draw_timeout_s(self) -> float: ...
    def _restart_timeout(self) -> None: ...
    def _note_committed(self, log_index: int) -> None: ...
    def _hand_out_committed(self) -> None:
        """Count confirmations if this node leads, and apply what is committed.

        Nothing happens while the journal is dirty, so that new entries are sent and synced first.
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
    """A node at the other end of a steady link. A follower's leader has no progress."""

    def __init__(self, node: RankedBase, link: LinkBase, progress: Progress | None) -> None: ...

class SteadyLog(SteadyPort):
    """oms/replication/port.py describes the public methods."""

    _clock: Callable[[], float]
    @property
    def steady_entries(self) -> int: ...
    @property
    def steady_fds(self) -> list[int]: ...
    def propose(self, entry: bytes) -> bool: ...
    def _begin_steady(self, peers: list[Peer]) -> None: ...
    def _confirm(self, log_index: int) -> None:
        """Send a follower's confirmation of the entries up to `log_index`."""
