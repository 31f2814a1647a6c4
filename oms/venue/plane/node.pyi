"""The compiled base classes of oms/venue/node, the poller and the steady loop.

A subclass sets the fields in its constructor. A field whose type belongs to oms/venue/node is
declared in the subclass.
"""

from collections.abc import Callable, Mapping
from typing import Final, TypeAlias, final

import zmq

from oms.messages.commands import Command
from oms.messages.link import Interests
from oms.venue.plane.histogram import Histogram

_Source: TypeAlias = zmq.Socket[bytes] | int
_Ready: TypeAlias = list[tuple[_Source, int]]

SENDERS_EVERY: Final[int]

def pack_entry(timestamp_ns: int, commands: list[Command]) -> bytes:
    """Pack commands into a log entry, with the same result as `pack_batch`.

    Orders, replaces and cancels are packed in compiled code, and other commands in Python.
    """

def may_start_day(entry: bytes) -> bool:
    """Whether a command of the entry requests a new day. The engine decides if it starts."""

class SequencerBase:
    _must_drain: bool
    def _note_commit(self, took_ns: int) -> None:
        """Record the time from an entry's proposal to its events, which paces later proposals."""

    def _wait_ns(self, pending: int, now_ns: int) -> int:
        """Return how long the next proposal must wait, unless a pending entry commits first."""

    def _propose_batch(self, log: object, now_ns: int) -> bool:
        """Propose up to a full batch of the queue, or an empty entry if the queue is empty."""

class LeasesBase:
    def heard(self, gateway_id: int, now_ns: int) -> bool:
        """Renew a gateway's lease. Return False if GATEWAYS_MAX other gateways already have one."""

class IngressBase:
    def drain(self, now_ns: int) -> bool:
        """Queue the gateways' commands while there is room. Return whether the socket is empty."""

@final
class TopicWatch:
    """Collects the topics that have new events and for which feed subscribers are waiting.

    Such an event ends the node's fast loop, `SteadyLoop`.

    A topic is identified by its account's ID, or by its instrument's negated ID.
    """

    has_admin_news: bool

    def __init__(self, awaited: Mapping[int, object]) -> None: ...
    @property
    def awaited(self) -> Mapping[int, object]: ...
    @property
    def news(self) -> set[int]: ...
    def has_news(self) -> bool: ...

class EventChecksums:
    """Checksums of the event records after `base`, each computed when it is first read."""

    def __init__(self, base: int) -> None: ...
    def count_intact(self, data: bytes, first_seq: int) -> int:
        """Return how many records precede the first one with a wrong event number or checksum.

        A record that directly follows those with known checksums has its checksum stored.
        """
    def count_intact_at(self, data: bytes, positions: bytes) -> int:
        """Return how many records precede the first one with a wrong event number or checksum.

        `positions` has each record's zero-based position in the file as a 64-bit integer.
        """

class EventLogBase:
    watch: TopicWatch | None

    def append(self, data: bytes) -> None:
        """Add records. Raises: ValueError if they do not follow the last one."""

class FeedBase:
    has_readers: bool
    sent_count: int

    def send_run(self, data: bytes, offset: int, budget: int) -> tuple[int, int]:
        """Publish the events from `offset` on that have subscribers, until `budget` is used up.

        Return the next offset and the remaining budget.
        """

    def send(self, topic: bytes, frame: bytes) -> None: ...

@final
class HeldEvents:
    """The events that the leader holds back for one gateway on standby."""

    # This is 0 until the gateway leaves standby, and then the time at which this object is removed.
    # Once it is set, no event is held back.
    ends_ns: int

    def __init__(self, topic: bytes, interests: Interests) -> None: ...
    @property
    def topic(self) -> bytes: ...

class EgressBase:
    # These are the events held back for each gateway on standby, by gateway ID.
    held: dict[int, HeldEvents]
    term: int
    is_leading: bool
    def add(self, data: bytes, timestamp_ns: int) -> None:
        """Queue the events of one entry for publication, if this node leads."""

    def publish_held(self, held: HeldEvents, timestamp_ns: int) -> None:
        """Publish the events that were held back for one gateway on standby, if there are any."""

    def publish_events(self, timestamp_ns: int) -> None:
        """Publish the queued events to the gateways, and pass them to the feed.

        An entry may have more events than a frame may hold, and a longer frame would disconnect a
        subscriber permanently. An event is always in the same frame as the preceding records that
        belong to it.
        """

@final
class Tally:
    """Counts orders, executions and rejections since the process started.

    Entries with an earlier timestamp are not counted, because a restart applies the end of the log
    again.
    """

    on_trip: Callable[[bytes], None] | None  # This callback receives each ACCOUNT_TRIPPED record.

    def __init__(self, now_ns: int) -> None: ...
    @property
    def orders(self) -> int: ...
    @property
    def executions(self) -> int:
        """The number of executions, of which each trade has two."""

    @property
    def rejects(self) -> list[int]:
        """The number of rejected orders, indexed by reason code."""

    @property
    def commits(self) -> Histogram:
        """On the leader, the times from an entry's timestamp until its events were produced."""

    def note(self, data: bytes, now_ns: int, is_leading: bool) -> None:
        """Count the events of one entry."""

class DigestsBase:
    def note(self, log_index: int, digest: int) -> None:
        """Record the digest of the engine's state after the entry `log_index` was applied."""

class ApplyNoteBase:
    suspect: int
    applied_index: int
    def begin(self, log_index: int) -> None:
        """Record on file that the entry is about to be applied, so that a crash can be traced."""

    def end(self, log_index: int) -> None:
        """Record that the entry has been applied."""

class ReplicaBase:
    tally: Tally
    def _prepare(self) -> None:
        """Finish construction after all fields are set."""

    def correct_clock(self, correction_ns: int) -> None:
        """Add `correction_ns` to the host's clock from now on, also for entries' timestamps."""

    def on_commit(self, log_index: int, term: int, entry: bytes) -> None:
        """Apply one committed entry. An index that was already applied is logged and ignored."""

    def _note_digests(self, log_index: int) -> None: ...

@final
class Poller:
    """Like `zmq.Poller`, with the same flags. ZeroMQ sockets are polled only for reading."""

    def __contains__(self, source: _Source) -> bool: ...
    def register(self, source: _Source, flags: int) -> None:
        """Poll a socket or descriptor, or change the flags of a descriptor."""

    def unregister(self, source: _Source) -> None: ...
    def sent(self) -> None:
        """Record a send on a socket that is also read, so the next poll checks all such sockets."""

    def drained(self, socket: zmq.Socket[bytes]) -> None:
        """Report that a socket was read to the end."""

    def poll(self, timeout_ms: int) -> _Ready:
        """Wait until a source is ready. Descriptors are listed before sockets."""

@final
class SteadyLoop:
    """The node's fast event loop, which runs while nothing happens except orders."""

    def __init__(
        self, log: object, ingress: IngressBase, replica: ReplicaBase, poller: Poller
    ) -> None: ...
    @property
    def is_active(self) -> bool: ...
    def remove_side_handler(self, source: object) -> None: ...
    def handle_aside(self, source: _Source, handler: Callable[[int], None]) -> None:
        """Call `handler` for this source without ending the loop.

        The handler must end the log's steady state if it needs an iteration of the general loop.
        """

    def begin(
        self,
        *,
        is_leading: bool,
        until_ns: int,
        clock_offset_ns: int,
        event_seq_max: int,
        has_waiting_readers: bool,
    ) -> None:
        """Activate the loop. The log must be in its steady state.

        Args:
            is_leading: Whether this node is the leader.
            until_ns: The monotonic time at which the loop ends.
            clock_offset_ns: Wall time minus monotonic time. A different offset ends the loop.
            event_seq_max: The loop ends when the event log reaches this number.
            has_waiting_readers: If true, the loop ends after the next applied entry.
        """

    def run(self) -> _Ready:
        """Run the loop until it ends, and return the ready sources that it did not handle."""

    def turn(self) -> _Ready | None:
        """Run one iteration. Return None if the loop continues, or else the unhandled sources."""

    def sleep_ms(self) -> int:
        """Return the timeout for the next poll."""
