"""Messages between processes besides commands and events: push, status, requests, answers.

Called by nodes, gateways, the client's feed reader and the command line. Plain data, msgspec,
array-like, fields only appended.
"""

from typing import Annotated, Final

import msgspec

from oms.messages.admin_commands import AdminCommand
from oms.messages.commands import Command, Login
from oms.messages.signed import U64
from oms.messages.views import OrderView

# The kind of a reply; it follows the request's number.
ANSWER: Final = b"1"
REFUSAL: Final = b"0"
NOT_LEADER: Final = b"L"
FORBIDDEN: Final = b"F"


class Push(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """A frame of commands from a gateway to the leader; an empty one only renews its lease."""

    gateway_id: U64
    commands: list[Command]


class Replaced(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """A new node in the place of a lost one (`old`), added while the others ran: its addresses."""

    old: str
    node_id: str
    raft: str
    pull: str
    pub: str
    feed: str
    router: str
    key: str  # its public one, in Z85


class Status(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """A node's state: published on `status|`, and the answer to GetStatus."""

    node_id: str
    role: str  # leader, follower, candidate, fenced
    term: int
    leader_id: str | None
    accepting: bool  # it leads and has applied an entry of its own term
    commit_index: int
    applied_index: int
    event_seq: int
    digest: str  # chain digest at applied_index, 16 hex digits
    timestamp_ns: int
    trading_date: int
    durability: str  # "disk"
    journal_bytes: int
    pid: int
    cluster_id: int
    scrub_index: int = 0  # log index of the last scrub since the node's start; 0: none yet
    scrub_digest: str = ""  # hash of a slice of the state there, 16 hex digits
    skip_orders: int = 0  # log entries that this node leaves out by an operator's order
    clock_skew_ns: int = 0  # this clock minus the nearest of the others; 0: not known
    may_lead: bool = True  # False: its clock differs from a majority's, so it does not lead
    is_joining: bool = False  # still fetches what was committed before it joined: no vote yet
    room: str = "ample"  # on the log's disk; or low (left the quorum), reserve (orders refused)
    base_index: int = 0  # the journal begins after this log index
    events_base: int = 0  # the kept events begin after this one
    outputs_missing: int = 0  # events after it that are still to be fetched from other nodes
    stale_frames: int = 0  # dropped: of an older day or term
    lines_dropped: int = 0  # log lines that could not be written
    rules_known: int = 4  # the highest rule version that its engine applies; 4: or not known
    release: str = ""  # of its program, as `oms version` prints it; "": unknown, older
    replaced: tuple[Replaced, ...] | None = None  # by entries of the log; None: it knows of none


def by_name(status: Status) -> dict[str, object]:
    """Convert a status for JSON output: in messages its fields have no names."""
    replaced = [msgspec.structs.asdict(one) for one in status.replaced or ()]
    return msgspec.structs.asdict(status) | {"replaced": replaced}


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
    """-> Directory, with the applied index it was read at (at least `min_index`)."""

    min_index: int = 0
    linearizable: bool = False


class ReplayEvents(msgspec.Struct, frozen=True, array_like=True, gc=False, tag=3):
    """-> Records of all events from `from_event_seq` on, at most REPLAY_BYTES_MAX of them."""

    from_event_seq: int


class ReplaySession(msgspec.Struct, frozen=True, array_like=True, gc=False, tag=4):
    """-> Records of a session's stream of the current day, from `from_out_seq` on.

    Refused where the current day is not `trading_date` (0: any): a node that is behind may still be
    in the previous day, whose stream has the same numbers. Also refused where the stream did not
    begin at `began_ns`: SESSION_LOGGED_IN has that time for sessions that number logins.
    """

    session_id: int
    from_out_seq: int
    trading_date: int = 0
    began_ns: int = 0


class ReplayTopic(msgspec.Struct, frozen=True, array_like=True, gc=False, tag=5):
    """-> Frames of a PUB topic from `from_topic_seq` on, just as they were published; or with
    `as_records`: -> Records, each event after the names and terms that belong to it.
    """

    topic: str
    from_topic_seq: int
    as_records: bool = False


class GetAccount(msgspec.Struct, frozen=True, array_like=True, gc=False, tag=6):
    """-> AccountView."""

    account_id: int
    min_index: int = 0
    linearizable: bool = False


class GetOpenOrders(msgspec.Struct, frozen=True, array_like=True, gc=False, tag=7):
    """-> Orders: a session's live orders, by order_id."""

    session_id: int
    min_index: int = 0
    linearizable: bool = False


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
    """-> Totals, which show that no money and no shares are lost."""

    min_index: int = 0
    linearizable: bool = False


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


class ReplayLog(msgspec.Struct, frozen=True, array_like=True, gc=False, tag=15):
    """-> Entries: committed and applied ones from `from_index` on, at most REPLAY_BYTES_MAX of
    them. They contain password hashes, so the admin key or a backup key is required.
    """

    from_index: int


class ReplaceNode(msgspec.Struct, frozen=True, array_like=True, gc=False, tag=16):
    """-> Status, once the change is in the leader's log, or NotLeader. Admin only. Asked again, it
    changes nothing; it is done when the leader's Status has it in `replaced`.
    """

    by: Replaced


class AnnounceGateway(msgspec.Struct, frozen=True, array_like=True, gc=False, tag=20):
    """-> Announced. Only for gateways, which send it to every node once a second."""

    gateway_id: U64
    name: Annotated[str, msgspec.Meta(max_length=255)]
    release: Annotated[str, msgspec.Meta(max_length=255)]
    rules_known: int  # the highest rule version that its release supports


class GetGateways(msgspec.Struct, frozen=True, array_like=True, gc=False, tag=21):
    """-> Gateways. Admin only."""


Read = GetDirectory | GetAccount | GetOpenOrders | GetBook | GetTotals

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
    | AnnounceGateway
    | GetGateways
)


# ---- answers: what the engine's state looks like from outside


class Records(msgspec.Struct, frozen=True, array_like=True):
    """Raw event records; `is_end`: there are no more at `applied_index`."""

    data: bytes
    applied_index: int
    event_seq: int  # the node's last event, which shows a reader how far behind it is
    is_end: bool
    day_seq: int = 0  # of a topic: event_seq of the day's DAY_STARTED; 0: not known


class Frames(msgspec.Struct, frozen=True, array_like=True):
    """PUB frames (header and body) of one topic."""

    frames: list[bytes]
    topic_seq: int  # the topic's last
    is_end: bool


class Orders(msgspec.Struct, frozen=True, array_like=True):
    """Live orders at `applied_index`."""

    applied_index: int
    orders: list[OrderView]


class Entry(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """One entry of the log; `batch` is empty where an operator had it left out."""

    log_index: int
    batch: bytes


class Entries(msgspec.Struct, frozen=True, array_like=True):
    """Commands' entries of the log. Those before `first_index` are in the archive."""

    entries: list[Entry]
    first_index: int  # the first that this node has
    applied_index: int  # no entry between the last one here and this index is missing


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


class Announced(msgspec.Struct, frozen=True, array_like=True):
    """The node has recorded a gateway's announcement."""


class Gateways(msgspec.Struct, frozen=True, array_like=True):
    """The gateways from which a node has received something in the last few seconds."""

    announced: list[AnnounceGateway]  # the latest announcement last
    unannounced: int  # gateways with a lease but no announcement; only the leader counts them


class Refusal(msgspec.Struct, frozen=True, array_like=True):
    """The request could not be answered: the reason, as a sentence."""

    reason: str
