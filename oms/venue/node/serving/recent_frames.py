"""Keeps the latest frames of followed market data topics, so that each frame is built once.

login_requests.py reads through `RecentFrames`. The subscribers of a busy topic are all at different
positions, so they cannot share whole responses. The result always equals that of
`Queries.replay_topic`.
"""

from dataclasses import dataclass
from typing import Final

from oms.messages import link
from oms.venue.node.serving.queries import Queries

FRAMES_MAX: Final = 512  # This many frames are kept for each topic, which takes about 100 KiB.
TOPICS_MAX: Final = 64


@dataclass(slots=True)
class _Tail:
    """A topic's latest frames, up to its message `last_seq`.

    That was the topic's last message when the venue's last event was `event_seq`.
    """

    frames: list[bytes]
    last_seq: int
    event_seq: int


class RecentFrames:
    """A cache of the latest frames of market data topics.

    The caller must bring the event index up to date before each read.
    """

    def __init__(self, queries: Queries) -> None:
        self._queries = queries
        self._tails: dict[str, _Tail] = {}
        # The cache is cleared when the index's counter differs from this copy. That counter also
        # changes when messages expire.
        self._reader_changes = -1

    def read(self, topic: str, from_seq: int, count: int) -> link.Frames:
        """Return up to `count` frames of the topic, from `from_seq` on. Raises: CannotAnswer."""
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
        """Add up to `count` new frames to `tail`. Return False if the topic has more than that."""
        if tail.event_seq == self._queries.event_seq:
            return True
        found = self._queries.replay_topic(topic, tail.last_seq + 1, count)
        if tail.last_seq + len(found.frames) != found.topic_seq:
            return False
        tail.frames += found.frames
        del tail.frames[:-FRAMES_MAX]
        tail.last_seq, tail.event_seq = found.topic_seq, self._queries.event_seq
        return True
