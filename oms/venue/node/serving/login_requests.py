"""Requests that come with a key from the log: topics for a feed key, the log for a backup key.

Called by requests (`take`) and by the loop each turn (`run`). Promises: whether a login may read a
topic is asked when the answer is made, not when the request comes; a topic has one answer for each
request, so that who does not read makes nothing wait here; and a turn of the loop looks at a
bounded number of topics and makes a bounded number of frames, however many follow.
"""

from collections.abc import Callable, Sequence
from functools import partial
from typing import Final

import msgspec

from oms.messages import link
from oms.messages.account_feed import AccountUpdate
from oms.venue.node.serving.account_feed import AccountFeed, SnapshotMustWait
from oms.venue.node.serving.feed_watch import FeedWatch
from oms.venue.node.serving.logins import NOT_ANY_MORE
from oms.venue.node.serving.queries import CannotAnswer, Queries
from oms.venue.node.serving.recent_frames import RecentFrames
from oms.venue.node.serving.replies import Asker, Replies
from oms.venue.node.serving.waiting_topics import NEWS_PERIOD_NS, Pending, WaitingTopics
from oms.wire.transport import topics
from oms.wire.transport.topics import FOLLOWED_TOPICS_MAX

FOLLOWERS_MAX: Final = 256  # connections that wait for news of topics; beyond: refused
FRAMES_PER_TURN: Final = 128  # The limit of one response. A turn ends once it has sent as many.
TOPICS_PER_TURN: Final = 32  # looked at in one turn
FOLLOW_WAIT_NS: Final = 5_000_000_000  # a topic without news is answered by then, with none
IDENTITY_BYTES_MIN: Final = 16
SNAPSHOT_PAUSE_NS_PER_ORDER: Final = 20_000  # Snapshots take about a tenth of the time at most.
_FROM_NOW_ON: Final = 1 << 64  # beyond every number

_Followed = link.FollowTopic | link.FollowAccount
_Response = link.Frames | AccountUpdate


class LoginRequests:
    """Topics that were asked for, each looked at in its turn."""

    def __init__(self, replies: Replies, queries: Queries) -> None:
        self._replies = replies
        self._queries = queries
        self._accounts = AccountFeed(queries)
        self._recent = RecentFrames(queries)
        self._asked: dict[bytes, dict[str, Pending]] = {}  # by identity and name
        self._waiting = WaitingTopics()
        self._snapshot_due_ns = 0
        self._feed_watch = FeedWatch()
        self._refusal = ""  # While it is set, no topic or account is served.
        queries.event_log.watch = self._waiting.watch

    def check_fitness(
        self, own: link.Status, peers: Sequence[link.Status], now_ns: int, *, has_applied_log: bool
    ) -> None:
        """Reject all subscribers, including the parked ones, while this node cannot keep up."""
        self._refusal = self._feed_watch.refusal(
            own, peers, now_ns, has_applied_log=has_applied_log
        )
        if self._refusal:
            self._waiting.unpark_all()

    def take(self, asker: Asker, key: bytes, request: link.Request, now_ns: int) -> None:
        """Answer a request, refuse it, or let it wait for news of its topic."""
        match request:
            case link.GetStatus() if self._queries.logins.name_of(key) is None:
                self._replies.forbid(asker, NOT_ANY_MORE)
            case link.GetStatus():
                self._replies.query(asker, request)
            case link.ReplayLog(from_index, is_short) if self._queries.logins.may_read_log(key):
                self._send_log(
                    asker, partial(self._queries.replay_log, from_index, is_short=is_short)
                )
            case link.ListStored() | link.ReadStored() if self._queries.logins.may_read_log(key):
                self._send_log(asker, partial(self._queries.stored, request))
            case link.ReplayTopic(topic, from_topic_seq, with_history=with_history):
                followed = link.FollowTopic(topic, from_topic_seq, with_history)
                self._enqueue(asker, key, followed, now_ns, 0)
            case link.FollowTopic(topic, 0, with_history):
                followed = link.FollowTopic(topic, _FROM_NOW_ON, with_history)
                self._enqueue(asker, key, followed, now_ns, 0)
            case link.FollowTopic() | link.FollowAccount():
                self._enqueue(asker, key, request, now_ns, FOLLOW_WAIT_NS)
            case _:
                self._replies.forbid(
                    asker, f"a user's feed key does not permit the request {type(request).__name__}"
                )

    def _send_log(self, asker: Asker, read: Callable[[], msgspec.Struct]) -> None:
        if self._has_private_identity(asker):
            found = self._replies.read(asker, read)
            if found is not None:
                self._replies.answer(asker, found)

    def _has_private_identity(self, asker: Asker) -> bool:
        """Refuse a short identity, or one that libzmq has assigned.

        A ROUTER sends to whichever peer has the identity at that time. Another peer could guess
        such an identity, and take it over when its owner disconnects.
        """
        if len(asker.identity) >= IDENTITY_BYTES_MIN:
            return True
        reason = f"ZMQ_ROUTING_ID must be set to at least {IDENTITY_BYTES_MIN} random bytes"
        self._replies.refuse(asker, reason)
        return False

    def _enqueue(
        self, asker: Asker, key: bytes, request: _Followed, now_ns: int, wait_ns: int
    ) -> None:
        if not self._has_private_identity(asker):
            return
        if isinstance(request, link.FollowTopic):
            name = request.topic
        else:
            name = f"account {request.account_id}"
        others = self._asked.get(asker.identity, {})
        former = others.get(name)
        if former is not None:
            self._replies.refuse(
                former.asker, f"a newer request for {name} has replaced this request"
            )
            former.asker, former.key = asker, key
            former.request, former.until_ns = request, now_ns + wait_ns
            self._waiting.unpark(former)
            return
        if len(others) >= FOLLOWED_TOPICS_MAX:
            self._replies.refuse(
                asker, f"the limit of {FOLLOWED_TOPICS_MAX} followed topics has been reached"
            )
            return
        if not others and len(self._asked) >= FOLLOWERS_MAX:
            self._replies.refuse(
                asker,
                f"this node has reached its limit of {FOLLOWERS_MAX} subscribers; use another node",
            )
            return
        pending = Pending(asker, key, name, request, now_ns + wait_ns)
        self._asked.setdefault(asker.identity, others)[name] = pending
        self._queries.logins.refresh()
        if self._why_not(pending) or not self._park_if_idle(pending, now_ns):
            self._waiting.defer(pending)

    # ---- news

    def wait_ns(self, now_ns: int) -> int:
        """How long there is nothing to do if nothing happens."""
        return self._waiting.wait_ns(now_ns)

    def run(self, now_ns: int) -> None:
        """Serve the requests that are due. Reading an account's state ends the turn."""
        self._waiting.advance(now_ns)
        due = self._waiting.due
        if not due:
            return
        self._queries.logins.refresh()
        frames, state_reads = FRAMES_PER_TURN, self._accounts.state_reads
        built: dict[_Followed, _Response] = {}  # Equal requests share a response.
        for _ in range(min(len(due), TOPICS_PER_TURN)):
            if frames <= 0 or self._accounts.state_reads != state_reads:
                return
            pending = due.popleft()
            if reason := self._why_not(pending):
                self._replies.forbid(pending.asker, reason)
                self._forget(pending)
            elif self._refusal:
                self._replies.refuse(pending.asker, self._refusal)
                self._forget(pending)
            elif pending.request in built:
                frames -= self._respond(pending, built[pending.request])
            elif not self._park_if_idle(pending, now_ns):
                request, began_ns = pending.request, self._replies.slow.monotonic_ns()
                found = self._build(pending, now_ns)
                if found is not None and (count := self._respond(pending, found)):
                    built[request] = found
                    frames -= count
                self._replies.slow.finished(type(request).__name__, began_ns)

    def _why_not(self, pending: Pending) -> str:
        logins, request = self._queries.logins, pending.request
        if isinstance(request, link.FollowTopic):
            return logins.why_not(pending.key, request.topic)
        return logins.why_not_account(pending.key, request.account_id)

    def _park_if_idle(self, pending: Pending, now_ns: int) -> bool:
        """Park a permitted request that has no news and may still wait."""
        request, symbols = pending.request, self._queries.symbols
        if now_ns >= pending.until_ns or self._refusal or self._queries.event_log.missing:
            return False
        if isinstance(request, link.FollowAccount):
            try:
                owner, has_news = request.account_id, self._accounts.has_news(request)
            except CannotAnswer:
                return False  # `_build` sends the reason.
        else:
            topic = topics.parse(request.topic.encode())
            if isinstance(topic, topics.Executions):
                owner = topic.account_id
                last = symbols.last_number(account_id=owner)
            else:
                owner = -symbols.instrument_id(topic.symbol)
                last = symbols.last_number(instrument_id=-owner)
            has_news = request.from_topic_seq <= last
        if not has_news:
            self._waiting.park(pending, owner)
        return not has_news

    def _build(self, pending: Pending, now_ns: int) -> _Response | None:
        """Return the response, or None if the request was rejected or waits again."""
        request = pending.request
        read = partial(self._read, request, now_ns=now_ns)
        try:
            found = self._replies.read(pending.asker, read)
        except SnapshotMustWait:
            self._waiting.defer(pending)
            return None
        if found is None:
            self._forget(pending)
        elif isinstance(found, AccountUpdate) and isinstance(request, link.FollowAccount):
            if found.snapshot is not None:
                orders = len(found.snapshot.orders or ())
                self._snapshot_due_ns = now_ns + NEWS_PERIOD_NS
                self._snapshot_due_ns += orders * SNAPSHOT_PAUSE_NS_PER_ORDER
            elif not (found.events or found.holdings) and now_ns < pending.until_ns:
                # The command has changed only other accounts, which a response would reveal.
                pending.request = link.FollowAccount(request.account_id, found.cursor)
                self._waiting.park(pending, request.account_id)
                return None
        return found

    def _read(self, request: _Followed, *, now_ns: int) -> _Response:
        if isinstance(request, link.FollowTopic):
            found = self._recent.read(request.topic, request.from_topic_seq, FRAMES_PER_TURN)
            return self._queries.add_history(found) if request.with_history else found
        may_snapshot = now_ns >= self._snapshot_due_ns
        return self._accounts.update(request, FRAMES_PER_TURN, may_snapshot=may_snapshot)

    def _respond(self, pending: Pending, found: _Response) -> int:
        """Send the response, and return the number of its messages."""
        self._replies.answer(pending.asker, found)
        self._forget(pending)
        return len(found.events if isinstance(found, AccountUpdate) else found.frames)

    def _forget(self, pending: Pending) -> None:
        others = self._asked[pending.asker.identity]
        del others[pending.name]
        if not others:
            del self._asked[pending.asker.identity]
