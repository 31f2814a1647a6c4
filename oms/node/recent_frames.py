"""Keeps the latest frames of followed market data topics, so that each frame is built once.

login_requests.py reads through it. The subscribers of a busy topic are all at different positions,
so they cannot share whole responses. The result always equals that of `Queries.replay_topic`.
"""

from dataclasses import dataclass
from typing import Final

from oms.messages import link
from oms.node.queries import Queries

FRAMES_MAX: Final = 512  # For each topic, about 100 KiB.
TOPICS_MAX: Final = 64


@dataclass(slots=True)
class _Tail:
    """Consecutive frames up to `last_seq`, which was the topic's end at `event_seq`."""

    frames: list[bytes]
    last_seq: int
    event_seq: int


class RecentFrames:
    """The caller has brought the event index up to date."""

    def __init__(self, queries: Queries) -> None:
        self._queries = queries
        self._tails: dict[str, _Tail] = {}
        self._reader_changes = -1  # It also changes when messages expire.

    def read(self, topic: str, from_seq: int, count: int) -> link.Frames:
        """Raises: CannotAnswer."""
        if self._reader_changes != self._queries.index.reader_changes:
            self._reader_changes = self._queries.index.reader_changes
            self._tails.clear()
        tail = self._tails.get(topic)
        if tail is not None and from_seq > tail.last_seq - len(tail.frames):
            if not self._extend(topic, tail, count):
                del self._tails[topic]
            elif 0 < (waiting := tail.last_seq + 1 - from_seq) <= len(tail.frames):
                return link.Frames(tail.frames[-waiting:][:count], tail.last_seq, waiting <= count)
        found = self._queries.replay_topic(topic, from_seq, count)
        if found.frames and found.is_end and topic.startswith("md."):
            self._tails[topic] = _Tail(list(found.frames), found.topic_seq, self._queries.event_seq)
            if len(self._tails) > TOPICS_MAX:
                del self._tails[next(iter(self._tails))]
        return found

    def _extend(self, topic: str, tail: _Tail, count: int) -> bool:
        """Add at most `count` frames. Return False if they do not reach the topic's end."""
        if tail.event_seq == self._queries.event_seq:
            return True
        found = self._queries.replay_topic(topic, tail.last_seq + 1, count)
        if tail.last_seq + len(found.frames) != found.topic_seq:
            return False
        tail.frames += found.frames
        del tail.frames[:-FRAMES_MAX]
        tail.last_seq, tail.event_seq = found.topic_seq, self._queries.event_seq
        return True
