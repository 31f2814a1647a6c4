"""Messages between processes besides commands and events: push, status, requests, answers.

Called by nodes, gateways, the client's feed reader and the command line. Plain data, msgspec,
array-like, fields only appended.
"""

from typing import Annotated, Final

import msgspec

from oms.messages.admin_commands import AdminCommand, SetCapacity
from oms.messages.commands import Command, Login, NewOrder
from oms.messages.directory_parts import RowSelection
from oms.messages.node_status import LostEntries as LostEntries  # noqa: PLC0414
from oms.messages.node_status import Replaced as Replaced  # noqa: PLC0414
from oms.messages.node_status import Status as Status  # noqa: PLC0414
from oms.messages.signed import U32, U64
from oms.messages.views import OrderView, SessionView, TableUsage

# The kind of a reply; it follows the request's number.
ANSWER: Final = b"1"
REFUSAL: Final = b"0"
NOT_LEADER: Final = b"L"
FORBIDDEN: Final = b"F"

# The reasons for which a `SubmitOrder` is refused before it reaches the log.
BOOK_CHANGED: Final = "the instrument may have changed since that event"
LEADER_BUSY: Final = "other commands are waiting or in flight"
NO_TEST_VENUE: Final = "only a test venue accepts orders from an administrator"


class Push(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """A frame of commands from a gateway to the leader; an empty one only renews its lease."""

    gateway_id: U64
    commands: list[Command]


def log_time_ns(status: Status) -> int:
    """The log's time at the time of a status."""
    return status.timestamp_ns + status.log_ahead_ns


def by_name(status: Status) -> dict[str, object]:
    """Convert a status for JSON output: in messages its fields have no names."""
    replaced = [msgspec.structs.asdict(one) for one in status.replaced]
    lost = [msgspec.structs.asdict(one) for one in status.lost_entries]
    return msgspec.structs.asdict(status) | {"replaced": replaced, "lost_entries": lost}


class NotLeader(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """A follower's answer to a submit."""

    term: int
    leader_id: str | None


# ---- requests to a node's ROUTER (DEALER: [request_id, body]); `->`: answered by
#
# Fields of all reads: `min_index`: answered once that log index is applied (read your writes).
# `linearizable`: answered by the leader only (else NotLeader), after it has applied an entry of its
# term that it proposed after the request came.


class GetStatus(msgspec.Struct, frozen=True, array_like=True, gc=False, tag=1):
    """-> Status."""


class GetDirectory(msgspec.Struct, frozen=True, array_like=True, gc=False, tag=2):
    """-> Directory, with the applied index it was read at (at least `min_index`).

    With `wanted`, the response is a part. With `changed_after_seq` instead, it has at least the
    rows that changed after that event, or is whole.
    """

    min_index: int = 0
    linearizable: bool = False
    wanted: RowSelection | None = None
    changed_after_seq: int | None = None


class ReplayEvents(msgspec.Struct, frozen=True, array_like=True, gc=False, tag=3):
    """-> Records of all events from `from_event_seq` on, at most REPLAY_BYTES_MAX of them."""

    from_event_seq: int


class ReplaySession(msgspec.Struct, frozen=True, array_like=True, gc=False, tag=4):
    """-> Records of a session's stream, from `from_out_seq` on.

    Refused where the current day is not `trading_date` (0: any): a node that is behind may still be
    in the previous day, whose stream has the same numbers. Also refused where the stream did not
    begin at `began_ns`: SESSION_LOGGED_IN has that time for sessions that number logins.

    Without `began_ns`, the date can also be the previous trading day's. Only a node that has left
    that day sets `day_seq`, so only then is `is_end` final. An empty response without `is_end`
    means that the node is still indexing the previous day.

    `with_copies` allows the node to replace COPIES events with the events that they stand for.
    """

    session_id: int
    from_out_seq: int
    trading_date: int = 0
    began_ns: int = 0
    with_copies: bool = False


class ReplayTopic(msgspec.Struct, frozen=True, array_like=True, gc=False, tag=5):
    """-> Frames of a PUB topic from `from_topic_seq` on, just as they were published; or with
    `as_records`: -> Records, each event after the names and terms that belong to it.
    """

    topic: str
    from_topic_seq: int
    as_records: bool = False
    with_history: bool = False  # It is the same option as in FollowTopic.


class GetAccount(msgspec.Struct, frozen=True, array_like=True, gc=False, tag=6):
    """-> AccountView."""

    account_id: int
    min_index: int = 0
    linearizable: bool = False
    # Only the positions in these instruments are needed.
    instrument_ids: tuple[U32, ...] | None = None


class GetOpenOrders(msgspec.Struct, frozen=True, array_like=True, gc=False, tag=7):
    """-> Orders: a session's live orders, by order_id."""

    session_id: int
    min_index: int = 0
    linearizable: bool = False
    with_session: bool = False
    with_ahead: bool = False


class GetBook(msgspec.Struct, frozen=True, array_like=True, gc=False, tag=8):
    """-> BookView: the best `depth` levels of each side."""

    instrument_id: int
    depth: int
    min_index: int = 0
    linearizable: bool = False


class Submit(msgspec.Struct, frozen=True, array_like=True, gc=False, tag=9):
    """-> Outcome after the commit, or NotLeader. For administrators."""

    command: Login | AdminCommand


class GetTotals(msgspec.Struct, frozen=True, array_like=True, gc=False, tag=10):
    """-> Totals, which show that no money and no shares are lost.

    With `issued_of`, the response has only `cash_issued` and these instruments' `shares_issued`,
    and the node does not add up the accounts.
    """

    min_index: int = 0
    linearizable: bool = False
    issued_of: tuple[U32, ...] | None = None


class CreateSnapshot(msgspec.Struct, frozen=True, array_like=True, gc=False, tag=11):
    """-> SnapshotMade, once a snapshot of the present or a later state is durable. Admin only."""


class GetDigest(msgspec.Struct, frozen=True, array_like=True, gc=False, tag=12):
    """-> DigestAt: this node's digest at a log index that it has applied lately."""

    log_index: int


class TransferLeadership(msgspec.Struct, frozen=True, array_like=True, gc=False, tag=13):
    """-> LeadershipTransferred, once another node leads, or NotLeader. Admin only.

    `to`: a node; None: the one that has most of the log.
    """

    to: str | None = None


class FollowTopic(msgspec.Struct, frozen=True, array_like=True, gc=False, tag=14):
    """-> Frames of a numbered topic from `from_topic_seq` on, as soon as there are any; none after
    some seconds. Number 0: answered at once without frames, `topic_seq` is the topic's last.

    Only for logins' keys (all others have the feed): each answer holds what the login may read
    then.
    """

    topic: str
    from_topic_seq: int
    with_history: bool = False  # A node then returns FramesWithHistory.


class ReplayLog(msgspec.Struct, frozen=True, array_like=True, gc=False, tag=15):
    """-> Entries: committed and applied ones from `from_index` on, at most REPLAY_BYTES_MAX of
    them. They contain password hashes, so a feed key is not sufficient.
    """

    from_index: int
    is_short: bool = False  # The response is limited so that it does not delay the node's orders.


class ReplaceNode(msgspec.Struct, frozen=True, array_like=True, gc=False, tag=16):
    """-> Status, once the change is in the leader's log, or NotLeader. Admin only. Asked again, it
    changes nothing; it is done when the leader's Status has it in `replaced`.
    """

    by: Replaced


class AcceptClock(msgspec.Struct, frozen=True, array_like=True, gc=False, tag=17):
    """-> Status, once the node follows its host's clock again. Admin only."""


class MeasureSync(msgspec.Struct, frozen=True, array_like=True, gc=False, tag=18):
    """-> SyncTime of one small write to the journal's disk. Admin only."""


class GetResources(msgspec.Struct, frozen=True, array_like=True, gc=False, tag=62):
    """-> Resources. Admin only."""


class AnnounceGateway(msgspec.Struct, frozen=True, array_like=True, gc=False, tag=20):
    """-> Announced. Only for gateways, which send it to every node once a second."""

    gateway_id: U64
    name: Annotated[str, msgspec.Meta(max_length=255)]
    release: Annotated[str, msgspec.Meta(max_length=255)]
    rules_known: int  # the highest rule version that its release supports
    is_connected: bool = True  # It also has its connections for this node's commands and events.
    takes_orders: bool = True  # A market data gateway sends False.
    key_name: str = ""  # The node names the sender's key here.
    is_history_failing: bool = False  # The gateway's child cannot update the reporting database.


class GetGateways(msgspec.Struct, frozen=True, array_like=True, gc=False, tag=21):
    """-> Gateways. Admin only."""


class SubmitOrder(msgspec.Struct, frozen=True, array_like=True, gc=False, tag=22):
    """-> Outcome after the commit, or NotLeader. Only for administrators of a test venue.

    The order is refused unless it is the next command in the log, and its instrument has had no
    event after `event_seq`.
    """

    command: NewOrder
    event_seq: int


class Interests(msgspec.Struct, frozen=True, array_like=True):
    """The sessions, accounts and instruments whose events a gateway's clients are waiting for."""

    session_ids: tuple[U32, ...] = ()
    account_ids: tuple[U32, ...] = ()
    instrument_ids: tuple[U32, ...] = ()

    @property
    def count(self) -> int:
        return len(self.session_ids) + len(self.account_ids) + len(self.instrument_ids)


class HoldEvents(msgspec.Struct, frozen=True, array_like=True, tag=23):
    """-> LastEvent, or NotLeader. Only for gateways.

    The leader publishes all later events in batches on the gateway's own topic.
    """

    gateway_id: U64
    interests: Interests


class ReleaseEvents(msgspec.Struct, frozen=True, array_like=True, gc=False, tag=24):
    """-> LastEvent, or NotLeader. Only for gateways. The leader publishes what it holds."""

    gateway_id: U64


class GetUsage(msgspec.Struct, frozen=True, array_like=True, gc=False, tag=60):
    """-> Usage of the engine's tables."""

    min_index: int = 0
    linearizable: bool = False


class RehearseCapacity(msgspec.Struct, frozen=True, array_like=True, gc=False, tag=61):
    """-> Rehearsal. Admin only. A repeat with the same `nonce` returns the progress."""

    command: SetCapacity
    nonce: U64


class ListStored(msgspec.Struct, frozen=True, array_like=True, gc=False, tag=30):
    """-> StoredNames in ".", "journal", "snapshots", "archive" or "archive/YYYYMMDD"."""

    directory: Annotated[str, msgspec.Meta(max_length=255)]


class ReadStored(msgspec.Struct, frozen=True, array_like=True, gc=False, tag=31):
    """-> StoredPiece of a file that `ListStored` names. The files contain password hashes."""

    name: Annotated[str, msgspec.Meta(max_length=255)]  # It is relative to the node's directory.
    offset: Annotated[int, msgspec.Meta(ge=0, le=1 << 62)] = 0
    is_header: bool = False  # The response is the uncompressed header of a segment instead.


class FollowAccount(msgspec.Struct, frozen=True, array_like=True, gc=False, tag=40):
    """-> AccountUpdate with the changes since `cursor`, or with a snapshot. Only for feed keys."""

    account_id: U32
    cursor: Annotated[bytes, msgspec.Meta(max_length=255)] | None = None


Read = GetDirectory | GetAccount | GetOpenOrders | GetBook | GetTotals | GetUsage

Request = (
    GetStatus
    | GetDirectory
    | ReplayEvents
    | ReplaySession
    | ReplayTopic
    | GetAccount
    | GetOpenOrders
    | GetBook
    | Submit
    | GetTotals
    | CreateSnapshot
    | GetDigest
    | TransferLeadership
    | FollowTopic
    | ReplayLog
    | ReplaceNode
    | AcceptClock
    | MeasureSync
    | GetResources
    | AnnounceGateway
    | GetGateways
    | SubmitOrder
    | HoldEvents
    | ReleaseEvents
    | GetUsage
    | RehearseCapacity
    | ListStored
    | ReadStored
    | FollowAccount
)


# ---- answers: what the engine's state looks like from outside


class Records(msgspec.Struct, frozen=True, array_like=True):
    """Raw event records; `is_end`: there are no more at `applied_index`."""

    data: bytes
    applied_index: int
    event_seq: int  # the node's last event, which shows a reader how far behind it is
    is_end: bool
    day_seq: int = 0  # of a topic: event_seq of the day's DAY_STARTED; 0: not known
    expired_seq: int = 0  # The last requested number that is no longer kept, or 0.
    midnight_ns: int = 0  # It is set for a session's stream of the previous trading day.
    last_out_seq: int = 0  # It is the length of that stream.


class LastEvent(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """The leader's last event at the time of a request."""

    event_seq: int


class Frames(msgspec.Struct, frozen=True, array_like=True):
    """PUB frames (header and body) of one topic."""

    frames: list[bytes]
    topic_seq: int  # the topic's last
    is_end: bool


class FramesAfterGap(Frames, frozen=True, array_like=True):
    """The response if the requested frames before `first_seq` have expired on this node."""

    first_seq: int


class FramesWithHistory(Frames, frozen=True, array_like=True):
    """The response to a request with `with_history`. It can also decode the other two forms."""

    first_seq: int = 0  # It is 0 unless frames have expired.
    history: str | None = None  # It differs between venues, and changes with each restore.


class Orders(msgspec.Struct, frozen=True, array_like=True):
    """Live orders at `applied_index`."""

    applied_index: int
    orders: list[OrderView]
    session: SessionView | None = None  # if it was requested
    # The quantity that has priority over each order, likewise. None stands for no place in a book.
    ahead: list[int | None] | None = None
    event_seq: int = 0  # This is the last event that the list includes.


class Entry(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """One entry of the log; `batch` is empty where an operator had it left out."""

    log_index: int
    batch: bytes


class Entries(msgspec.Struct, frozen=True, array_like=True):
    """Commands' entries of the log. Those before `first_index` are in the archive."""

    entries: list[Entry]
    first_index: int  # the first that this node has
    applied_index: int  # no entry between the last one here and this index is missing
    is_end: bool = False  # The node has applied no later entry.
    is_from_leader: bool = False


class StoredNames(msgspec.Struct, frozen=True, array_like=True):
    """The sorted names in one directory of a node."""

    names: list[str]


class StoredPiece(msgspec.Struct, frozen=True, array_like=True):
    """A part of a node's file, which is empty at the end of the file."""

    data: bytes


class Outcome(msgspec.Struct, frozen=True, array_like=True):
    """The event record that answers a submitted command."""

    record: bytes


class SnapshotMade(msgspec.Struct, frozen=True, array_like=True):
    """The answering node has written a durable snapshot to `file` in its folder."""

    log_index: int
    event_seq: int
    digest: str  # as in Status
    state_bytes: int
    file: str


class DigestAt(msgspec.Struct, frozen=True, array_like=True):
    """The chain digest at `log_index`, as in Status."""

    log_index: int
    digest: str


class LeadershipTransferred(msgspec.Struct, frozen=True, array_like=True):
    """Another node leads."""

    leader_id: str
    term: int


class Resources(msgspec.Struct, frozen=True, array_like=True):
    """The disk of a node's directory, and the node's memory."""

    disk_free_bytes: int
    disk_size_bytes: int
    memory_used_bytes: int = 0  # This is the resident memory that no file backs.
    memory_limit_bytes: int = 0  # This includes what the host and the control groups have left.


class SyncTime(msgspec.Struct, frozen=True, array_like=True):
    """How long a sync took, and the node's election timeout, which it must stay well below."""

    sync_ns: int
    election_timeout_ms: int


class Usage(msgspec.Struct, frozen=True, array_like=True):
    """How full the engine's tables are at `applied_index`."""

    applied_index: int
    tables: list[TableUsage]
    is_rejecting: bool = False  # A full table has rejected an order in the last five minutes.
    event_seq: int = 0  # This is the last event at `applied_index`.
    is_rate_limiting: bool = False  # An order was rejected with RATE_LIMIT in that time.


class Rehearsal(msgspec.Struct, frozen=True, array_like=True):
    """Whether the node can apply a SetCapacity. It can if it is done and has no obstacle."""

    is_done: bool
    obstacle: str = ""  # It completes a sentence that begins with the node's name.


class Announced(msgspec.Struct, frozen=True, array_like=True):
    """The node has recorded a gateway's announcement."""

    lacks_pushes: bool = False  # The node leads, but has received no recent push from the gateway.
    lease_ns: int = 0  # The node's gateway lease.


class Gateways(msgspec.Struct, frozen=True, array_like=True):
    """The gateways from which a node has received something in the last few seconds."""

    announced: list[AnnounceGateway]  # the latest announcement last
    unused: int = 0  # Release 0.39.0 cannot decode the message without a second field.


class Refusal(msgspec.Struct, frozen=True, array_like=True):
    """The request could not be answered: the reason, as a sentence."""

    reason: str
