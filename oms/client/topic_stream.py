"""Puts the frames of one topic in order, without gaps or repeats; no IO."""

from oms.bounds import FEED_PENDING_FRAMES_MAX
from oms.wire import frames
from oms.wire.frames import FrameKind


class TopicStream:
    """The numbers of one topic, and frames that arrived too early."""

    def __init__(self, topic: bytes, from_seq: int | None, *, is_exact: bool = False) -> None:
        """With `is_exact`, the number 1 is a stored position instead of the oldest message."""
        self.topic = topic
        self.next_seq = from_seq or 0  # 0: the first frame or heartbeat decides
        self.last_seq = 0  # the highest number known to exist
        # When everything kept was requested: the last number at the start; None: not known yet.
        self.past_seq = None if from_seq == 1 and not is_exact else 0
        self._is_heard = False
        self._pending: dict[int, bytes] = {}

    @property
    def is_behind(self) -> bool:
        return 0 < self.next_seq <= self.last_seq

    @property
    def is_at_end(self) -> bool:
        return self._is_heard and self.next_seq == self.last_seq + 1

    def hear_of(self, last_seq: int) -> None:
        self._is_heard = True
        if self.past_seq is None:
            self.past_seq = last_seq
        self.last_seq = max(self.last_seq, last_seq)
        if not self.next_seq:
            self.next_seq = last_seq + 1

    def take(self, frame: bytes) -> list[bytes]:
        """Add a frame. Returns the frames that are now in order. Raises: ValueError."""
        header, _ = frames.unpack(frame)
        number = header.number
        if header.kind == FrameKind.HEARTBEAT:
            self.hear_of(number)
            return []
        self.hear_of(number - 1)
        self.last_seq = max(self.last_seq, number)
        if number < self.next_seq:
            return []
        if number > self.next_seq:
            # Beyond the bound it is dropped, and requested again because of `last_seq`.
            if len(self._pending) < FEED_PENDING_FRAMES_MAX:
                self._pending[number] = frame
            return []
        ready = [frame]
        self.next_seq += 1
        while self._pending:
            held = self._pending.pop(self.next_seq, None)
            if held is None:
                break
            ready.append(held)
            self.next_seq += 1
        return ready

    def skip_to(self, number: int) -> list[bytes]:
        """Skip the missing frames before `number`. Returns the frames in order from there."""
        self.next_seq = number
        for early in [held for held in self._pending if held < number]:
            del self._pending[early]
        frame = self._pending.pop(number, None)
        return [] if frame is None else self.take(frame)
