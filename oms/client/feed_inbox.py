"""Turns a feed reader's responses and publications into one queue of frames and errors.

`feed.py` calls it. Positions and the history change only when `pop` hands an item to the program.
No frame enters the queue before a stored history is checked.
"""

from collections import deque
from collections.abc import Iterable, Mapping
from typing import Final

import msgspec

from oms.client.errors import ClientError, FeedLost, FeedRestored
from oms.client.feed_requests import FeedRequests, Obstacle
from oms.client.topic_stream import TopicStream
from oms.messages.link import FramesWithHistory
from oms.wire import frames
from oms.wire.frames import FrameKind

_PLACES: Final = 10**9  # A gateway's number is a date, two digits for the history, and a place.


class _TradesGap(msgspec.Struct):
    first_number: int = 0


_decode_gap = msgspec.msgpack.Decoder(_TradesGap).decode


class FeedInbox:
    """The streams of all topics. The methods that take frames raise ValueError."""

    def __init__(
        self, requests: FeedRequests, starts: Mapping[bytes, int], history: str | None
    ) -> None:
        self._requests = requests
        self.streams = {
            topic: TopicStream(topic, start, is_exact=history is not None)
            for topic, start in starts.items()
        }
        self.history = history
        self.is_checked = False  # A node has reported the history.
        self._other_history: str | None = None
        self._is_restored = False
        self._oldest_offered: dict[bytes, int] = {}  # The earliest end of a gap, by topic.
        self._items: deque[tuple[bytes, bytes | ClientError]] = deque()
        # For each queued item, this is the position that precedes it.
        self._positions: dict[bytes, deque[int]] = {topic: deque() for topic in starts}

    def has_items(self) -> bool:
        return bool(self._items) or self._is_restored

    def pop(self) -> bytes:
        """Return the next frame, or raise the next error."""
        if not self._items:
            self.history, self._other_history = self._other_history, None
            self._is_restored, self.is_checked = False, True
            self.streams = {topic: TopicStream(topic, 1) for topic in self.streams}
            self._oldest_offered.clear()
            self._requests.restart()
            raise FeedRestored
        topic, item = self._items.popleft()
        self._positions[topic].popleft()
        if isinstance(item, ClientError):
            raise item
        return item

    def next_seq(self, topic: bytes) -> int:
        positions = self._positions[topic]
        return positions[0] if positions else self.streams[topic].next_seq

    def add(self, topic: bytes, item: bytes | ClientError) -> None:
        """Queue an item at the stream's current position."""
        self._items.append((topic, item))
        self._positions[topic].append(self.streams[topic].next_seq)

    def _add_passed(self, stream: TopicStream, passed: list[bytes]) -> None:
        """Queue the frames that the stream has just moved past."""
        for number, frame in enumerate(passed, stream.next_seq - len(passed)):
            self._items.append((stream.topic, frame))
            self._positions[stream.topic].append(number)

    def take_publications(self, publications: Iterable[tuple[bytes, bytes]]) -> None:
        """Frames that are dropped before the history is checked are requested afterward."""
        is_trusted = (self.is_checked or self.history is None) and not self._is_restored
        for topic, frame in publications:
            stream = self.streams.get(topic)
            if stream is not None and (is_trusted or not stream.next_seq):
                self._add_passed(stream, stream.take(frame))

    def take_from_node(
        self, topic: bytes, found: FramesWithHistory, *, now: float, arrived_after: float
    ) -> None:
        if found.history is None:
            raise ValueError("the node does not report its history, so its release is too old")
        if self._is_restored or not self._check_history(topic, found.history, now):
            return
        stream = self.streams[topic]
        stream.hear_of(found.topic_seq)
        before = stream.next_seq
        for frame in found.frames:
            self._add_passed(stream, stream.take(frame))
        first = frames.unpack(found.frames[0])[0].number if found.frames else found.topic_seq + 1
        if first > before:
            first = self._oldest_offered[topic] = min(first, self._oldest_offered.get(topic, first))
            if not self._requests.decline(topic, Obstacle.EXPIRED, now):
                return
            self._skip(stream, first)
        elif stream.next_seq == before and found.topic_seq < max(before - 1, stream.last_seq):
            self._requests.decline(topic, Obstacle.BEHIND, now)
            return
        self._oldest_offered.pop(topic, None)
        self._requests.accept(topic, is_end=not stream.is_behind, arrived_after=arrived_after)

    def _check_history(self, topic: bytes, reported: str, now: float) -> bool:
        """Return whether the response can be used.

        A node that is still applying its log can report the history from before a restore.
        """
        if self.history in {None, reported}:
            self.history, self._other_history, self.is_checked = reported, None, True
            return True
        self._other_history = reported
        if self._requests.decline(topic, Obstacle.HISTORY, now):
            self._is_restored = self._requests.has_sound_server(topic, now)
        return False

    def _skip(self, stream: TopicStream, first: int) -> None:
        if first <= stream.next_seq:  # Publications have filled the gap in the meantime.
            return
        if first - 1 > (stream.past_seq or 0):
            self.add(stream.topic, FeedLost(stream.topic.decode(), stream.next_seq, first - 1))
        self._add_passed(stream, stream.skip_to(first))

    def take_from_gateway(
        self, topic: bytes, found: FramesWithHistory, *, arrived_after: float
    ) -> None:
        stream = self.streams[topic]
        for frame in found.frames:
            self._report_break(stream, frame, found.first_seq)
            self.add(topic, frame)
        stream.next_seq = found.topic_seq + 1
        stream.last_seq = found.topic_seq + (not found.is_end)
        self._requests.accept(topic, is_end=found.is_end, arrived_after=arrived_after)

    def _report_break(self, stream: TopicStream, frame: bytes, first: int) -> None:
        """Only events can be lost, because the other topics replace their whole state."""
        header, body = frames.unpack(frame)
        if stream.next_seq < _PLACES or header.kind not in {FrameKind.ITCH, FrameKind.TRADES}:
            return
        if stream.next_seq // _PLACES % 100 != header.number // _PLACES % 100:
            self.add(stream.topic, FeedRestored())
            stream.next_seq = header.number // _PLACES * _PLACES + 1
            return
        if header.kind == FrameKind.TRADES:
            first = _decode_gap(body).first_number
        if first:
            self.add(stream.topic, FeedLost(stream.topic.decode(), stream.next_seq, first - 1))
            stream.next_seq = first
