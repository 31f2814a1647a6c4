"""Requests to the nodes, asked again (elsewhere) until somebody gives a usable answer.

Called by `events.py`. Pure but for the wires it is handed. A node that is down, refuses or
lags is passed over. The first usable response is taken, however late, and no request is repeated
while its response may be arriving. Asking twice is harmless, because requests only read.
"""

from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Final, NamedTuple, Protocol

import msgspec

from oms.messages.large_reads import is_large
from oms.messages.link import ANSWER, GetStatus, Read, ReplayEvents, ReplaySession, Request, Status
from oms.venue.link.followers import Followers
from oms.wire.transport.requests import Reply, Requests, parse

ATTEMPT_NS: Final = 500_000_000  # no answer for so long: ask the next node
RETRY_NS: Final = 30_000_000  # refused, or not usable yet: ask again after so long
LATE_MAX: Final = 120  # So many overdue attempts can still be answered, which covers a minute.
UNAVAILABLE_NS: Final = 2_000_000_000  # After one node's rejection, the others have so long.
FOLLOWER_ATTEMPTS: Final = 2  # After these, a read for followers goes to the leader.
DETOUR_NS_MAX: Final = 3_000_000  # A gateway needs several times as long for a replay's response.


class Wires(Protocol):
    """The sockets to the nodes."""

    def push(self, node_id: str, frame: bytes) -> bool:
        """Send to a node's PULL. False: it would block."""

    def ask(self, node_id: str, request_id: bytes, body: bytes) -> bool:
        """Send to a node's ROUTER. False: it would block."""

    def unsubscribe(self, node_id: str) -> None:
        """Stop receiving the events that a node publishes for all gateways."""

    def subscribe(self, node_id: str) -> None:
        """Undo `unsubscribe`."""

    def receive_statuses(self, node_id: str, *, is_sparse: bool) -> None:
        """Receive only the sparse statuses of a node, or all of them again."""


@dataclass(slots=True, eq=False)
class Question:
    """One request until it is answered. `use` receives the body of a response, and returns False
    if the request must be repeated.
    """

    request: Request
    use: Callable[[bytes], bool]
    is_for_followers: bool
    min_seq: int
    attempts: int = 0
    rejections: int = 0  # Only those of the leader count.
    asked_ns: int = 0
    retry_ns: int = 0
    node_id: str = ""
    event_seq: int = 0  # The node's last event, as far as it was known at the attempt.
    is_retried: bool = True
    on_unavailable: Callable[[], None] | None = None
    rejected_ns: dict[str, int] = field(default_factory=dict)  # Each node's first rejection.
    tried: set[str] = field(default_factory=set)  # The nodes of this round of attempts.
    awaits_status: bool = False  # The open request is for the leader's status.


class _Attempt(NamedTuple):
    node_id: str
    request: Request
    event_seq: int  # The node is expected to have the events up to this one.
    is_for_status: bool = False


class Asker:
    """See the module's header."""

    def __init__(
        self,
        wires: Wires,
        node_ids: list[str],
        first_choice: Callable[[], str | None],
        event_seqs: dict[str, int],
        followers: Followers | None = None,
    ) -> None:
        self._wires = wires
        self.node_ids = node_ids
        self._first_choice = first_choice
        self._event_seqs = event_seqs
        self._followers = followers
        self._requests = Requests()
        self._open: dict[bytes, Question] = {}
        self._waiting: list[Question] = []
        self._late: dict[bytes, Question] = {}
        self.on_asked: Callable[[], None] = lambda: None
        # Whether bytes of a response have arrived from a node within so many nanoseconds.
        self.is_receiving: Callable[[str, int], bool] = lambda _node_id, _within_ns: False
        self.round_trip_ns: Callable[[str], int] = lambda _node_id: 0
        self._answered_ns: dict[str, int] = {}  # When each node's last answered request was sent.

    @property
    def is_waiting(self) -> bool:
        """Whether a question may have to be asked again."""
        return bool(self._waiting) or any(one.is_retried for one in self._open.values())

    def ask(
        self,
        request: Request,
        use: Callable[[bytes], bool],
        now_ns: int,
        *,
        is_for_followers: bool = False,
        min_seq: int = 0,
        on_unavailable: Callable[[], None] | None = None,
    ) -> Question:
        """Ask until answered or canceled. The leader is asked first, or last where the question is
        for followers: it has the most to do. Before them all comes who is known to have the event
        `min_seq`. A large read of the state instead waits at a follower for that event.

        With `on_unavailable`, the question also ends when every node has rejected it, or when the
        others have had UNAVAILABLE_NS to respond. Only nodes that have `min_seq` count.
        """
        question = Question(request, use, is_for_followers, min_seq, on_unavailable=on_unavailable)
        self._send(question, now_ns)
        self.on_asked()
        return question

    def ask_once(self, node_id: str, request: Request, use: Callable[[bytes], bool]) -> Question:
        """Ask one node, without retries. The question stays open until a reply or `cancel`."""
        question = Question(request, use, is_for_followers=False, min_seq=0, is_retried=False)
        request_id, body = self._requests.frames(request)
        if self._wires.ask(node_id, request_id, body):
            self._open[request_id] = question
        self.on_asked()
        return question

    def cancel(self, question: Question) -> None:
        """Nobody wants the answer any more."""
        self._open = {key: value for key, value in self._open.items() if value is not question}
        self._waiting = [waiting for waiting in self._waiting if waiting is not question]
        self._late = {key: late for key, late in self._late.items() if late is not question}

    def _send(self, question: Question, now_ns: int, leader: Status | None = None) -> None:
        """`leader` is a status that was requested for this question."""
        attempt = self._large_read(question, leader)
        if attempt is None:
            node_id = self._next_node(question)
            attempt = _Attempt(node_id, question.request, self._event_seqs.get(node_id, 0))
        if leader is None:
            question.attempts += 1
        question.asked_ns = now_ns
        question.node_id = attempt.node_id
        question.event_seq = attempt.event_seq
        question.awaits_status = attempt.is_for_status
        if not attempt.is_for_status:
            question.tried.add(attempt.node_id)
        request_id, body = self._requests.frames(attempt.request)
        if self._wires.ask(attempt.node_id, request_id, body):
            self._open[request_id] = question
        else:
            self._ask_later(question, now_ns)

    def _large_read(self, question: Question, requested: Status | None) -> _Attempt | None:
        """Plan a large read at a follower that is not yet known to have the event `min_seq`.

        A node can wait only for a log index. A status of the leader gives an index for the event.
        """
        request, followers = question.request, self._followers
        if followers is None or not question.is_for_followers:
            return None
        if not isinstance(request, Read) or not is_large(request):
            return None
        leader = requested or followers.leader
        if leader is None or (requested is None and question.attempts >= FOLLOWER_ATTEMPTS):
            return None
        nodes = [one for one in self.node_ids if one not in question.tried]
        nodes = list(filter(followers.is_available, nodes))
        if not nodes or any(self._event_seqs[one] >= question.min_seq for one in nodes):
            return None
        if leader.event_seq >= question.min_seq:
            min_index = max(request.min_index, leader.applied_index)
            waiting = msgspec.structs.replace(request, min_index=min_index)
            return _Attempt(nodes[0], waiting, leader.event_seq)
        if requested is None:
            return _Attempt(leader.node_id, GetStatus(), 0, is_for_status=True)
        return None

    def _next_node(self, question: Question) -> str:
        """Each attempt asks another one."""
        first, nodes, followers = self._first_choice(), self.node_ids, self._followers
        if first is not None:
            start = nodes.index(first) + question.is_for_followers
            nodes = nodes[start:] + nodes[:start]
            is_replay = isinstance(question.request, ReplaySession | ReplayEvents)
            if is_replay and question.is_for_followers:  # Each response costs a round trip.
                near_ns = self.round_trip_ns(first) * 5 // 4 + DETOUR_NS_MAX
                nodes.sort(key=lambda one: self.round_trip_ns(one) > near_ns)
        if question.is_for_followers and followers is not None:
            nodes = sorted(nodes, key=lambda one: one != first and not followers.is_available(one))
        known = self._event_seqs
        nodes = sorted(nodes, key=lambda node_id: known.get(node_id, 0) < question.min_seq)
        if not question.is_for_followers:
            return nodes[question.attempts % len(nodes)]
        # A failed attempt changes the order of the followers, so a position would skip nodes.
        if question.tried.issuperset(nodes):
            question.tried.clear()
        is_leader_next = len(question.tried) >= FOLLOWER_ATTEMPTS and first not in question.tried
        if first is not None and is_leader_next:
            return first
        return next(node_id for node_id in nodes if node_id not in question.tried)

    def _ask_later(self, question: Question, now_ns: int) -> None:
        question.retry_ns = now_ns + RETRY_NS
        self._waiting.append(question)

    def answered(self, frames: list[bytes], now_ns: int) -> None:
        """A reply from a node: request id, code, body."""
        reply = parse(frames)
        if reply and reply.request_id in self._late:
            overdue = self._late.pop(reply.request_id)
            if reply.code == ANSWER and overdue.use(reply.body):
                self.cancel(overdue)
            return
        question = self._open.pop(reply.request_id, None) if reply else None
        if reply is None or question is None:
            return
        self._answered_ns[question.node_id] = question.asked_ns
        if question.awaits_status:
            self._continue_with_status(question, reply, now_ns)
            return
        if reply.code != ANSWER and question.node_id == self._first_choice():
            question.rejections += 1
        if self._end_if_unavailable(question, now_ns, is_rejected=reply.code != ANSWER):
            return
        is_used = False
        try:
            is_used = reply.code == ANSWER and question.use(reply.body)
        finally:  # an unreadable answer raises: the caller logs it, another node is asked
            if not is_used and question.is_retried:
                self._ask_later(question, now_ns)
        if is_used and question.attempts > 1:
            self.cancel(question)

    def _continue_with_status(self, question: Question, reply: Reply, now_ns: int) -> None:
        status = None
        try:
            if reply.code == ANSWER:
                status = msgspec.msgpack.decode(reply.body, type=Status)
        finally:  # The caller logs an unreadable response, which counts as a failed attempt.
            self._send(question, now_ns, status)

    def _end_if_unavailable(self, question: Question, now_ns: int, *, is_rejected: bool) -> bool:
        """Count a reply, and return whether it has ended the question."""
        if question.on_unavailable is None or question.event_seq < question.min_seq:
            return False
        rejected_ns = question.rejected_ns
        if not is_rejected:  # This node has the data, although it may need more time.
            rejected_ns.clear()
            return False
        waited_ns = now_ns - rejected_ns.setdefault(question.node_id, now_ns)
        if len(rejected_ns) < len(self.node_ids) and waited_ns < UNAVAILABLE_NS:
            return False
        self.cancel(question)
        question.on_unavailable()
        return True

    def _may_be_arriving(self, question: Question) -> bool:
        """A node responds in order, so the response to a later request shows a loss."""
        is_overtaken = self._answered_ns.get(question.node_id, 0) > question.asked_ns
        return not is_overtaken and self.is_receiving(question.node_id, ATTEMPT_NS)

    def tick(self, now_ns: int) -> None:
        """Ask the next node for what has no answer."""
        late = now_ns - ATTEMPT_NS
        for request_id, question in list(self._open.items()):
            is_overdue = question.asked_ns <= late and question.is_retried
            if is_overdue and not self._may_be_arriving(question):
                del self._open[request_id]
                if self._followers is not None:
                    self._followers.avoid(question.node_id)
                if not question.awaits_status:
                    self._late[request_id] = question
                if len(self._late) > LATE_MAX:
                    del self._late[next(iter(self._late))]
                self._send(question, now_ns)
        due = [question for question in self._waiting if question.retry_ns <= now_ns]
        if due:
            self._waiting = [w for w in self._waiting if w.retry_ns > now_ns]
            for question in due:
                self._send(question, now_ns)
