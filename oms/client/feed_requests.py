"""The requests of a feed reader: which server receives each one, and when.

`feed.py` calls it, and accepts or declines each response. A topic has at most one open request, and
a late response to an abandoned request is ignored. A server that cannot serve a topic is passed
over until all others have been tried. No single server can cause an error while others may serve.
"""

import enum
import math
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from typing import Final

import msgspec

from oms.client.errors import FeedForbidden
from oms.client.feed_links import LOOK_S, PAUSE_S, FeedLinks
from oms.client.topic_stream import TopicStream
from oms.messages.link import (
    ANSWER,
    FORBIDDEN,
    FollowTopic,
    FramesWithHistory,
    Refusal,
    ReplayTopic,
)
from oms.wire.transport import dialing, requests
from oms.wire.transport.sockets import Socket

ANSWER_S: Final = 2.0  # A request without a response is then sent to the next server.
FOLLOWED_ANSWER_S: Final = 7.0  # The same with long polls, where a server waits 5 s for news.
CONNECT_S: Final = 0.02  # The interval at which a request checks for a first connection.
RETURN_S: Final = 2.0  # After this time, a topic can return to a better server that has failed.
# A server that keeps failing for this long no longer holds back the others' verdict.
SOUND_PATIENCE_S: Final = 60.0
UNSOUND_PATIENCE_S: Final = 5.0
FRESH_S: Final = 0.05  # An older response no longer shows that a topic has no further messages.
CATCH_UP_S: Final = 0.5  # A call waits this long for a response that needs no news.
# A gateway has only long polls. After a pause, its silence shows that it has no news if the
# silence lasts for this share of the pause, in addition to the network's delay.
SILENCE_SHARE: Final = 0.05
SILENCE_MAX_S: Final = 0.2
_FRAMES: Final = msgspec.msgpack.Decoder(FramesWithHistory)
_REFUSAL: Final = msgspec.msgpack.Decoder(Refusal)


class Obstacle(enum.Enum):
    """The reason why a server has not served a request."""

    BUSY = enum.auto()  # It has sent code 0 or no response, and may have the messages.
    BEHIND = enum.auto()
    EXPIRED = enum.auto()
    FORBIDDEN = enum.auto()
    HISTORY = enum.auto()  # It has not confirmed the reader's history.


@dataclass(slots=True, eq=False)
class _Request:
    """The state of a topic's requests."""

    request_id: bytes = b""  # It is empty if no request is open.
    server: int = 0
    dealer: Socket | None = None
    sent_at: float = 0.0
    due_at: float = 0.0  # The time at which the open request is abandoned, or a pause ends.
    awaited_until: float = 0.0  # See `FeedRequests.awaited_until`.
    settled_at: float = math.inf  # From this time on, the lack of a response means no news.
    is_long_poll: bool = False
    is_replay: bool = True  # The topic has not reached its end yet, or has fallen behind.
    ended_at: float | None = None  # The time at which `server` had no further messages.
    is_stuck: bool = False  # Every server has failed since the last useful response.
    failed_at: float = 0.0
    tried: set[int] = field(default_factory=set)
    obstacles: dict[int, Obstacle] = field(default_factory=dict)
    # For each server with an obstacle, the observed duration of its failures, and the last time.
    failing: dict[int, tuple[float, float]] = field(default_factory=dict)


class FeedRequests:
    """The requests of all topics. With `follows`, a topic at its end has a long poll open."""

    def __init__(self, links: FeedLinks, topics: Sequence[bytes], *, follows: bool) -> None:
        self._links = links
        self._follows = follows
        self._numbered = requests.Requests()
        self._requests = {topic: _Request() for topic in topics}
        self._topic_of_request: dict[bytes, bytes] = {}

    def restart(self) -> None:
        """Abandon all requests, because the topics have new positions."""
        self._requests = {topic: _Request() for topic in self._requests}
        self._topic_of_request.clear()

    def run(self, streams: Iterable[TopicStream], now: float) -> float:
        """Send the requests that are due. Return how long nothing else is due, in seconds."""
        wait_s = LOOK_S
        by_kind = {one: self._links.ranks(now, is_replay=one) for one in (False, True)}
        for stream in streams:
            request = self._requests[stream.topic]
            ranks = by_kind[request.is_replay]
            if not request.obstacles and now - request.failed_at > RETURN_S:
                request.tried.clear()
            if request.request_id:
                self._review(request, ranks, now)
            if not request.request_id and now >= request.due_at:
                self._send(stream, request, ranks, now)
            wait_s = min(wait_s, request.due_at - now)
        return max(wait_s, 0.0)

    def _review(self, request: _Request, ranks: dict[int, int], now: float) -> None:
        """Abandon an open request that is lost or overdue, or that has a better server."""
        link = self._links.all[request.server]
        is_waiting = request.is_long_poll and now - request.sent_at > ANSWER_S
        if link.dealer is not request.dealer:
            self._fail(request, Obstacle.BUSY, now)
        elif now >= request.due_at and link.may_be_arriving(now):
            request.due_at = now + LOOK_S
        elif now >= request.due_at:
            self._fail(request, Obstacle.BUSY, now)
            if self._follows:
                self._links.redial(request.server)
        elif _best(request, ranks) != request.server:
            self._close(request)
        elif is_waiting and self._links.has_old_status(request.server, now):
            self._close(request)  # The next request needs a response even without news.

    def _send(
        self, stream: TopicStream, request: _Request, ranks: dict[int, int], now: float
    ) -> None:
        ranks = {one: rank for one, rank in ranks.items() if self._links.all[one].is_connected}
        server = _best(request, ranks)
        if server != request.server:
            request.ended_at = None
        if server is None:
            request.is_stuck |= bool(ranks)
            request.tried.clear()
            request.due_at = now + (LOOK_S if ranks else CONNECT_S)
            if not ranks:  # The connections may have ended during a pause, and be back soon.
                request.awaited_until = self._links.resumed_at + CATCH_UP_S
            return
        dealer, has_nodes = self._links.all[server].dealer, self._links.has_nodes
        request.server, request.dealer, request.sent_at = server, dealer, now
        is_fresh = request.ended_at is not None and now - request.ended_at <= FRESH_S
        request.is_long_poll = not has_nodes or (self._follows and is_fresh)
        kind = FollowTopic if request.is_long_poll or not stream.next_seq else ReplayTopic
        body = kind(stream.topic.decode("ascii"), stream.next_seq, with_history=True)
        frames = self._numbered.frames(body)
        if not requests.send(dealer, frames):
            self._fail(request, Obstacle.BUSY, now)
            return
        request.request_id = frames[0]
        self._topic_of_request[frames[0]] = stream.topic
        request.due_at = now + (FOLLOWED_ANSWER_S if self._follows else ANSWER_S)
        request.settled_at = now + _settling_s(request, dealer, now)
        if not request.is_stuck:
            request.awaited_until = min(request.settled_at, now + CATCH_UP_S)

    def read(
        self, dealer: Socket, now: float, unread_s: float = 0.0
    ) -> Iterator[tuple[bytes, FramesWithHistory | FeedForbidden]]:
        """Yield topics with their responses, which need `accept` or `decline`, or with an error.

        Raises: ValueError.
        """
        for reply in self._links.read(dealer, now, unread_s):
            topic = self._topic_of_request.get(reply.request_id)
            if topic is None:
                continue
            request = self._requests[topic]
            if reply.code == ANSWER:
                yield topic, _FRAMES.decode(reply.body)
            elif reply.code != FORBIDDEN:
                self._fail(request, Obstacle.BUSY, now)
            elif self.decline(topic, Obstacle.FORBIDDEN, now):
                request.obstacles.clear()
                reason = _REFUSAL.decode(reply.body).reason
                yield topic, FeedForbidden(topic.decode("ascii"), reason)

    def accept(self, topic: bytes, *, is_end: bool, arrived_after: float) -> None:
        """Continue at once after a useful response."""
        request = self._requests[topic]
        self._close(request)
        if Obstacle.BUSY not in request.obstacles.values() and request.obstacles:
            request.tried.clear()  # The other obstacles concerned only the previous position.
        request.obstacles.clear()
        request.tried.discard(request.server)
        request.is_stuck, request.is_replay = False, not is_end
        request.ended_at = max(arrived_after, request.sent_at) if is_end else None

    def decline(self, topic: bytes, obstacle: Obstacle, now: float) -> bool:
        """Continue at the next server. Return whether no server can do better."""
        request = self._requests[topic]
        self._fail(request, obstacle, now)
        return all(
            request.obstacles.get(one) is obstacle or self._is_given_up(request, one, now)
            for one in range(len(self._links.all))
        )

    def _is_given_up(self, request: _Request, server: int, now: float) -> bool:
        """Whether a server has had its chance to contradict the one that has just responded."""
        links, obstacle = self._links, request.obstacles.get(server)
        is_sound = links.is_sound(server, now)
        if links.is_absent(server) or (obstacle is Obstacle.BEHIND and not is_sound):
            return True
        if obstacle is None or not links.is_sound(request.server, now):
            return False
        failing_s, _ = request.failing[server]
        return failing_s > (SOUND_PATIENCE_S if is_sound else UNSOUND_PATIENCE_S)

    def _fail(self, request: _Request, obstacle: Obstacle, now: float) -> None:
        self._close(request)
        former = request.obstacles.get(request.server)
        is_new = former is None or (former is Obstacle.BEHIND and obstacle is not former)
        failing_s, last_at = (0.0, now) if is_new else request.failing[request.server]
        has_paused = last_at < self._links.resumed_at or now - last_at > 2 * FOLLOWED_ANSWER_S
        step_s = min(now - last_at, PAUSE_S) if has_paused else now - last_at
        request.failing[request.server] = failing_s + step_s, now
        request.obstacles[request.server] = obstacle
        request.tried.add(request.server)
        request.failed_at, request.ended_at = now, None

    def _close(self, request: _Request) -> None:
        self._topic_of_request.pop(request.request_id, None)
        request.request_id, request.due_at, request.awaited_until = b"", 0.0, 0.0

    @property
    def awaited_until(self) -> float:
        """Until this time, a response may arrive with messages that existed before its request."""
        return max((one.awaited_until for one in self._requests.values()), default=0.0)

    def has_sound_server(self, topic: bytes, now: float) -> bool:
        return self._links.is_sound(self._requests[topic].server, now)

    def is_at_end(self, topic: bytes, now: float) -> bool:
        """Whether a sound server has just reported the topic's end, or has had no news since."""
        request = self._requests[topic]
        if not self.has_sound_server(topic, now):
            return False
        if request.request_id and request.settled_at <= now:
            return True
        return request.ended_at is not None and now - request.ended_at <= FRESH_S


def _settling_s(request: _Request, dealer: Socket, now: float) -> float:
    """Return how long a new request must have no response to show that there is no news."""
    if request.is_replay or not request.is_long_poll:
        return math.inf
    pause_s = math.inf if request.ended_at is None else now - request.ended_at
    if pause_s <= FRESH_S:
        return -math.inf
    return min(SILENCE_SHARE * pause_s, SILENCE_MAX_S) + 1.5 * dialing.round_trip_ns(dealer) / 1e9


def _best(request: _Request, ranks: dict[int, int]) -> int | None:
    """Return the best server that has not failed. The current one wins among equals."""
    untried = ranks.keys() - request.tried
    return min(untried, key=lambda one: (ranks[one], one != request.server, one), default=None)
