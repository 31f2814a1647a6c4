"""Reads of the state that wait: for a log index, or for proof that this node leads.

Called by requests. Promises: a read with `min_index` sees that index or is refused in words; a
linearizable read sees every command whose outcome had left the venue when it was asked, because an
entry of this leader's own term is proposed after it came and applied before it is answered. One
entry is enough for all reads that came since the one before.
"""

from collections.abc import Callable, Iterator
from dataclasses import dataclass

from oms.bounds import REQUEST_WAIT_NS
from oms.messages import link
from oms.venue.node.sequencer import Sequencer
from oms.venue.node.serving.queries import Queries
from oms.venue.node.serving.replies import Asker, Replies
from oms.wire.transport.keys import Role


@dataclass(frozen=True, slots=True)
class _Waiting:
    """A read that is not answered yet."""

    asker: Asker
    request: link.Read
    until_ns: int


@dataclass(eq=False)
class Reads:
    """The reads that cannot be answered at once; the caller bounds their number."""

    replies: Replies
    queries: Queries
    sequencer: Sequencer
    tokens: Iterator[int]  # shared with whoever else gives tokens to the sequencer
    not_leader: Callable[[], link.NotLeader]

    def __post_init__(self) -> None:
        self._for_index: list[_Waiting] = []
        self._for_proof: dict[int, list[_Waiting]] = {}  # token of the entry that proves

    def __len__(self) -> int:
        return len(self._for_index) + sum(map(len, self._for_proof.values()))

    @property
    def has_waiting(self) -> bool:
        return bool(self._for_index)

    def must_wait(self, request: link.Read) -> bool:
        return request.linearizable or request.min_index > self.queries.applied_index

    def take(self, asker: Asker, request: link.Read, now_ns: int, *, is_accepting: bool) -> None:
        """Let a read wait, or refuse it."""
        waiting = _Waiting(asker, request, now_ns + REQUEST_WAIT_NS)
        if not request.linearizable:
            self._for_index.append(waiting)
        elif asker.role is Role.FEED:  # it makes the leader write: not for everybody
            self.replies.refuse(asker, f"role {asker.role} may not request linearizable reads")
        elif not is_accepting:
            self.replies.not_leader(asker, self.not_leader())
        else:
            token = self.sequencer.proof_token
            if not token:
                token = next(self.tokens)
                self.sequencer.offer_proof(token)
            self._for_proof.setdefault(token, []).append(waiting)

    def on_applied(self, token: int) -> None:
        """Answer the reads of an entry that proves that this node led after they came."""
        for waiting in self._for_proof.pop(token, ()):
            if waiting.request.min_index <= self.queries.applied_index:
                self.replies.query_waiting(waiting.asker, waiting.request)
            else:
                self._for_index.append(waiting)

    def answer_waiting(self, now_ns: int) -> None:
        """Answer reads whose index is applied, refuse what has waited too long."""
        if self._for_index:
            all_waiting, self._for_index = self._for_index, []
            for waiting in all_waiting:
                index = waiting.request.min_index
                if index <= self.queries.applied_index:
                    self.replies.query_waiting(waiting.asker, waiting.request)
                elif now_ns > waiting.until_ns:
                    self.replies.refuse(waiting.asker, f"index {index} is not applied yet")
                else:
                    self._for_index.append(waiting)
        for token, unproven in list(self._for_proof.items()):
            for waiting in unproven:
                if now_ns > waiting.until_ns:
                    reason = "a majority did not confirm this node's leadership in time; try again"
                    self.replies.refuse(waiting.asker, reason)
            # An empty list stays until its token comes back or the leadership ends.
            self._for_proof[token] = [item for item in unproven if now_ns <= item.until_ns]

    def stop_accepting(self) -> None:
        """Refuse all that wait for proof: this node leads no more, what it knows may be old."""
        body = self.not_leader()
        for unproven in self._for_proof.values():
            for waiting in unproven:
                self.replies.not_leader(waiting.asker, body)
        self._for_proof.clear()
