"""Executions and market data of a market in memory, read as with `oms.client.FeedReader`."""

from bisect import bisect_right
from collections import deque
from collections.abc import Iterator, Mapping, Sequence
from operator import attrgetter
from typing import Final, Self

from oms.bounds import EVENT_BYTES
from oms.client.feed import FeedMessage, decode
from oms.client.feed_arguments import read_starts, read_topics
from oms.gateways.itch.days import TIME_AT, Days
from oms.gateways.itch.topics import answer
from oms.lab.venue import PLAYED_EACH, Venue
from oms.messages.link import Frames, FramesAfterGap
from oms.venue.node.serving.queries import FRAMES_MAX, CannotAnswer
from oms.wire.transport.topics import ITCH

PATIENCE_NS: Final = 3_600_000_000_000  # moved at once without a timeout
_NS: Final = 1_000_000_000
_TIME, _NUMBER = attrgetter("timestamp_ns"), attrgetter("event_seq")
_TOPIC_SEQ = attrgetter("topic_seq")


class Feed:
    """A reader of the market data and executions of an in-process market.

    Create it with `Market.feed`. It is used like `oms.client.FeedReader`: call `next`, or iterate
    over it. Messages arrive in the order in which the venue produced them, after the market's
    network delay.
    """

    def __init__(
        self,
        venue: Venue,
        topics: Sequence[str | bytes] | str | bytes,
        from_seq: int | Mapping[str, int] | Mapping[bytes, int] | None,
        back_ns: int,
    ) -> None:
        # `back_ns` is the delay of each message. An unknown topic raises ValueError.
        self._venue = venue
        self._back_ns = back_ns
        self._next_seqs = read_starts(from_seq, read_topics(topics))
        self._ready: deque[FeedMessage] = deque()
        self._seen_seq = 0  # of the venue's events
        for topic, next_seq in self._next_seqs.items():
            last_seq = self._ask_for_frames(topic, 1).topic_seq
            self._next_seqs[topic] = next_seq or last_seq + 1
        self._positions = dict(self._next_seqs)  # They follow the messages that were returned.
        self._ready_topics: deque[bytes] = deque()  # The topic of each numbered message.

    def next(self, timeout: float | None = None) -> FeedMessage | None:
        """Return the next message of any subscribed topic, advancing simulated time if necessary.

        Args:
            timeout: The maximum simulated time to wait, in seconds. None waits without a limit.

        Returns:
            The message, or None if the timeout expired.

        Raises:
            CommandRejected: The market has had no activity for six hours of simulated time.
        """
        until_ns = None if timeout is None else self._venue.now_ns + round(timeout * _NS)
        while not self.has_news:
            left_ns = PATIENCE_NS if until_ns is None else until_ns - self._venue.now_ns
            if left_ns <= 0:
                return None
            self._venue.wait(left_ns, self, stop_on=PLAYED_EACH)
        message = self._ready.popleft()
        if self._ready_topics:
            self._positions[self._ready_topics.popleft()] = _TOPIC_SEQ(message) + 1
        return message

    def __iter__(self) -> Iterator[FeedMessage]:
        while (message := self.next()) is not None:
            yield message

    def next_seq(self, topic: str | bytes) -> int:
        """Return the position of the reader in a topic.

        Args:
            topic: One of the subscribed topics.

        Returns:
            The position after the last returned message, from which `from_seq` resumes.

        Raises:
            KeyError: The topic is not subscribed.
        """
        return self._positions[topic.encode("ascii") if isinstance(topic, str) else topic]

    def close(self) -> None:
        """Do nothing. The method exists so that code written for `FeedReader` runs unchanged."""

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_error: object) -> None:
        self.close()

    @property
    def has_news(self) -> bool:
        """Whether `next` can return a message without waiting."""
        self._fetch_new_messages()
        arrived_ns = self._venue.now_ns - self._back_ns
        return bool(self._ready) and _TIME(self._ready[0]) <= arrived_ns

    def _fetch_new_messages(self) -> None:
        last_seq = self._venue.events.event_seq
        if last_seq == self._seen_seq:
            return
        self._seen_seq = last_seq
        found: list[tuple[FeedMessage, bytes]] = []
        for topic in self._next_seqs:
            is_end = False
            while not is_end:
                answer = self._ask_for_frames(topic, self._next_seqs[topic])
                if isinstance(answer, FramesAfterGap):
                    self._next_seqs[topic] = answer.first_seq
                self._next_seqs[topic] += len(answer.frames)
                found += [(decode(frame), topic) for frame in answer.frames]
                is_end = answer.is_end
        for message, topic in sorted(found, key=lambda pair: _NUMBER(pair[0])):
            self._ready.append(message)
            self._ready_topics.append(topic)

    def _ask_for_frames(self, topic: bytes, from_seq: int) -> Frames:
        name = topic.decode("ascii")
        try:
            return self._venue.queries.replay_topic(name, from_seq, FRAMES_MAX)
        except CannotAnswer as error:
            raise ValueError(f"{name}: {error}") from None


class ItchFeed(Feed):
    """The publishers' ITCH stream of the market."""

    def __init__(self, venue: Venue, back_ns: int) -> None:
        super().__init__(venue, (), None, back_ns)
        self._told = Days(lambda number: venue.directory.symbols[number])
        self._next = 1

    @property
    def is_current(self) -> bool:
        """Whether everything that has arrived was read."""
        return not self.has_news

    @property
    def has_news(self) -> bool:
        """Whether all events of an entry have arrived."""
        if self._ready:
            return True
        venue, seen = self._venue, self._seen_seq
        events = venue.events.read(seen + 1, venue.events.event_seq - seen)
        times = memoryview(events).cast("Q")[TIME_AT :: EVENT_BYTES // 8]
        arrived = bisect_right(times, venue.now_ns - self._back_ns)
        self._seen_seq += arrived
        self._told.take(events[: arrived * EVENT_BYTES])
        while self._told.days and (found := answer(self._told, ITCH, self._next)) is not None:
            self._next = found.topic_seq + 1
            self._ready += map(decode, found.frames)
        return bool(self._ready)
