"""Administrators' requests that another node lead, or take a lost one's place, up to the answer.

Called by requests (`take`) and by the loop (`run`, every turn while there are any). Promises: each
is answered once: with the new leader, with NotLeader, or with the reason why this node still leads.
"""

import re
import struct
from collections.abc import Collection, Sequence
from dataclasses import dataclass
from typing import Final, Protocol

from zmq.utils import z85

from oms.bounds import REQUEST_WAIT_NS
from oms.messages import link
from oms.venue.node.serving.replies import Asker, Replies
from oms.venue.replication.journal_format import NODE_ID_BYTES_MAX
from oms.venue.replication.port import LogStatus
from oms.wire.transport.published_keys import Z85_KEY_BYTES

_PLACE: Final = re.compile(r"(\[[0-9a-f:]+\]|[A-Za-z0-9][A-Za-z0-9.-]*):([0-9]{1,5})")
_NAME: Final = re.compile(rf"[a-z][a-z0-9]{{0,{NODE_ID_BYTES_MAX - 1}}}")
_PORT_MAX: Final = 65_535

Wish = link.TransferLeadership | link.ReplaceNode


class Transferable(Protocol):
    """The verbs of `ReplicatedLog` that are used here."""

    def transfer(self, to: str | None) -> str: ...

    def replace(self, by: link.Replaced, voters: Collection[str]) -> str: ...


@dataclass(frozen=True, slots=True)
class _Begun:
    """A transfer on its way."""

    asker: Asker
    term: int
    until_ns: int


class Transfers:
    """The transfers that were asked for and are not answered yet."""

    def __init__(self, replies: Replies) -> None:
        self._replies = replies
        self._wanted: list[tuple[Asker, Wish]] = []
        self._begun: list[_Begun] = []
        self.voters: Collection[str] = ()  # The peers whose last status shows that they can vote.
        self.preferred: Sequence[str] = ()  # These are tried first if a request names no node.

    def __len__(self) -> int:
        return len(self._wanted) + len(self._begun)

    def take(self, asker: Asker, wish: Wish) -> None:
        """Add a request; `run` begins it."""
        self._wanted.append((asker, wish))

    def run(self, log: Transferable, status: LogStatus, now_ns: int) -> None:
        """Answer what is over, then begin what is wanted. `status` is from before it began."""
        begun, wanted = self._begun, self._wanted
        self._begun, self._wanted = [], []
        for item in begun:
            if not self._is_answered(item, status, now_ns):
                self._begun.append(item)
        for asker, wish in wanted:
            self._begin(log, status, asker, wish, now_ns)

    def _begin(
        self, log: Transferable, status: LogStatus, asker: Asker, wish: Wish, now_ns: int
    ) -> None:
        if status.role != "leader":
            self._replies.not_leader(asker, link.NotLeader(status.term, status.leader_id))
            return
        if isinstance(wish, link.ReplaceNode):
            if refusal := unusable(wish.by) or log.replace(wish.by, self.voters):
                self._replies.refuse(asker, refusal)
            else:
                self._replies.query(asker, link.GetStatus())
            return
        to = wish.to
        if to == status.node_id:
            self._replies.refuse(asker, f"{to} is already the leader")
            return
        refusal = transfer_to_any(log, self.preferred) if to is None else log.transfer(to)
        if refusal:
            self._replies.refuse(asker, refusal)
        else:
            self._begun.append(_Begun(asker, status.term, now_ns + REQUEST_WAIT_NS))

    def _is_answered(self, item: _Begun, status: LogStatus, now_ns: int) -> bool:
        if status.role != "leader" and status.leader_id and status.term > item.term:
            answer = link.LeadershipTransferred(status.leader_id, status.term)
            self._replies.answer(item.asker, answer)
        elif status.role == "leader" and status.term == item.term and not status.is_transferring:
            self._replies.refuse(
                item.asker, "the transfer was abandoned because no other node took over in time"
            )
        elif now_ns > item.until_ns:
            self._replies.refuse(
                item.asker, "this node is no longer the leader, and the new leader is unknown"
            )
        else:
            return False
        return True

    def refuse_all(self, reason: str) -> None:
        for asker in [asker for asker, _ in self._wanted] + [item.asker for item in self._begun]:
            self._replies.refuse(asker, reason)
        self._wanted.clear()
        self._begun.clear()


def transfer_to_any(log: Transferable, preferred: Sequence[str]) -> str:
    """Begin a handover, if possible to a preferred node. Return the obstacle, or "" for none."""
    for node_id in preferred:
        if not log.transfer(node_id):
            return ""
    return log.transfer(None)


def unusable(by: link.Replaced) -> str:
    """Why no node could follow this change, which is for all of them; empty: they can."""
    if not _NAME.fullmatch(by.node_id):
        return f"{by.node_id!r} is not a valid node name"
    for place in (by.raft, by.pull, by.pub, by.feed, by.router):
        found = _PLACE.fullmatch(place)
        if found is None or not 0 < int(found[2]) <= _PORT_MAX:
            return f"{place!r} is not a valid address"
    try:
        is_key = len(by.key) == Z85_KEY_BYTES and bool(z85.decode(by.key))
    except (ValueError, KeyError, struct.error):
        is_key = False
    return "" if is_key else f"the key of {by.node_id} is invalid"
