"""The messages between nodes: the closed list of Raft messages, and nothing else.

Called by raft_transport.py (bytes to values and back), raft_rules.py. Anything that is not one of
these is refused when it is decoded: no forwarded commands, no pickle. Snapshots
travel as the bytes of a checked file.
"""

from typing import Annotated, Final

import msgspec
from msgspec import Meta

from oms import bounds
from oms.messages.link import Replaced
from oms.venue.plane.log import LinkError
from oms.venue.plane.log_constants import APPEND_ENTRIES_TAG, APPEND_REPLY_TAG, ROOM

_Index = Annotated[int, Meta(ge=0, le=(1 << 62))]
_Command = Annotated[bytes, Meta(min_length=1)]
_Chunk = Annotated[bytes, Meta(min_length=1, max_length=bounds.SNAPSHOT_CHUNK_BYTES)]
_Room = Annotated[int, Meta(ge=0, le=2)]


class _Message(msgspec.Struct, frozen=True, array_like=True, gc=False, forbid_unknown_fields=True):
    """One of the list."""


class RequestVote(_Message, frozen=True, tag=1):
    """A candidate asks for a vote in `term`."""

    term: _Index
    last_log_index: _Index
    last_log_term: _Index


class Vote(_Message, frozen=True, tag=2):
    """The vote in `term` is given, and on disk."""

    term: _Index


class AppendEntries(_Message, frozen=True, tag=APPEND_ENTRIES_TAG):
    """The leader's entries behind (`prev_index`, `prev_term`); none is a heartbeat."""

    term: _Index
    commit_index: _Index
    prev_index: _Index
    prev_term: _Index
    entries: list[tuple[_Index, _Command]]  # (term, command) of prev_index + 1, + 2, ...
    may_use_reserve: bool = False  # less than a majority has room: all live on their reserves


class AppendReply(_Message, frozen=True, tag=APPEND_REPLY_TAG):
    """What a follower holds, on disk, in agreement with the leader of `term`.

    matched: everything up to `index` agrees. Otherwise the entry at `prev_index` did not, and
    `index` is where the leader should try next.
    """

    term: _Index
    matched: bool
    index: _Index
    prev_index: _Index
    room: _Room = ROOM
    may_lead: bool = True  # it would take leadership over


class PreVote(_Message, frozen=True, tag=5):
    """Would you vote for me in `term`? Changes nothing at the one who is asked."""

    term: _Index
    last_log_index: _Index
    last_log_term: _Index


class PreVoteReply(_Message, frozen=True, tag=6):
    """The answer: `term` as it was asked, and the answering node's own term."""

    term: _Index
    granted: bool
    own_term: _Index


class InstallSnapshot(_Message, frozen=True, tag=7):
    """A piece of the leader's snapshot file; (`term`, `log_index`, `file_bytes`) names the file."""

    term: _Index
    log_index: _Index
    log_term: _Index  # of the entry at log_index
    file_bytes: _Index
    offset: _Index
    data: _Chunk


class InstallReply(_Message, frozen=True, tag=8):
    """Where the follower's copy ends; `is_done`: it holds everything up to `log_index`, on disk."""

    term: _Index
    log_index: _Index
    next_offset: _Index
    is_done: bool


class TimeoutNow(_Message, frozen=True, tag=9):
    """The leader of `term` hands over: campaign at once, without pre-votes."""

    term: _Index


class Current(_Message, frozen=True, tag=10):
    """What was sent came from an older term or date; this is the term, the frame has the date."""

    term: _Index


class Change(msgspec.Struct, frozen=True, array_like=True):
    """A membership entry, as it is sent in `Replacements` and stored in the file `members`."""

    log_index: int
    term: int
    is_done: bool  # The entry is known to be committed.
    before: bytes  # The hash of the member list that the entry changes.
    by: Replaced

    def follow(self, members: frozenset[str]) -> frozenset[str]:
        """The list of members after the change."""
        return members - {self.by.old} | {self.by.node_id}


class Replacements(_Message, frozen=True, tag=11):
    """The membership entries that the sender knows to be committed, the oldest first.

    It is sent only in a cluster of more than three nodes.
    """

    changes: list[Change]


class Lineage(msgspec.Struct, frozen=True, array_like=True):
    """The origin of a history, as it is sent in `Introduction` and stored in the file `lineage`."""

    founders: dict[str, bytes]  # The disk IDs by node name. A node that joined has an empty ID.
    has_unrecorded_members: bool = False  # A node without this record has taken part.


class Introduction(_Message, frozen=True, tag=12):
    """The first message on a link, which is repeated when the admission or the lineage changes."""

    is_admitted: bool
    has_term: bool  # The sender's term is not 0.
    lineage: Lineage


class AskState(_Message, frozen=True, tag=13):
    """A node that is not admitted requests a `PeerState`."""


class KeyList(msgspec.Struct, frozen=True, array_like=True):
    """The revision of a host's `cluster.toml`, and its public keys except those of nodes."""

    revision: int
    keys: list[bytes]


NO_KEYS: Final = KeyList(0, [])


class PeerState(_Message, frozen=True, tag=14):
    """The sender's state when it received `AskState`."""

    term: _Index
    is_joining: bool
    votes_in: bytes  # The hash of its member list. Empty without a vote, or during a replacement.
    connected: list[str]  # The nodes with which it has a link or an unfinished handshake.
    key_list: KeyList = NO_KEYS


Message = (
    RequestVote
    | Vote
    | AppendEntries
    | AppendReply
    | PreVote
    | PreVoteReply
    | InstallSnapshot
    | InstallReply
    | TimeoutNow
    | Current
    | Replacements
    | Introduction
    | AskState
    | PeerState
)

_ENCODER: Final = msgspec.msgpack.Encoder()
_DECODER: Final = msgspec.msgpack.Decoder(Message)


def encode(message: Message) -> bytes:
    """One message as MessagePack."""
    return _ENCODER.encode(message)


def decode(data: bytes | bytearray | memoryview) -> Message:
    """One message. Raises: msgspec.DecodeError, also for anything not in the list."""
    message: Message = _DECODER.decode(data)
    return message


def from_library(message: dict[str, str | int]) -> Message:
    """The two messages the library makes itself; anything else must not leave this node."""
    kind, term = message["type"], int(message["term"])
    if kind == "request_vote":
        last = int(message["last_log_index"]), int(message["last_log_term"])
        return RequestVote(term, *last)
    if kind == "response_vote":
        return Vote(term)
    raise LinkError(f"the library tried to send {kind!r}")
