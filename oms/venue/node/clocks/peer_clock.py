"""Bounds another node's clock from its statuses, whatever the delay of the network.

Called by `clock_watch.py`. Pure. A status was made before it arrived, and after the time that it
echoes from this node's own last status. The peer's clock therefore lies in an interval that is one
round trip wide. A clock is given as an offset, which is its time minus this node's monotonic time.
"""

from collections import deque
from typing import Final, NamedTuple

from oms.bounds import CLOCK_STEP_NS

FRAMES_KEPT: Final = 32
# This many statuses are needed to measure a peer's clock. Without a round trip time, a single
# status may have been delayed.
FRAMES_MIN: Final = 2
FRAME_AGE_MAX_NS: Final = 10_000_000_000
# This maximum network delay is assumed if the peer receives none of our statuses, so that no round
# trip can be measured.
DELAY_MAX_NS: Final = 1_000_000_000


class Interval(NamedTuple):
    """The offsets between which a peer's clock lies."""

    low_ns: int
    high_ns: int

    def distance_ns(self, offset_ns: int) -> int:
        """Return how far `offset_ns` is above (positive) or below (negative) this interval."""
        return offset_ns - min(max(offset_ns, self.low_ns), self.high_ns)


class PeerClock:
    """Estimates one peer's clock offset from its recent statuses."""

    def __init__(self) -> None:
        # Each entry has a status's monotonic time of arrival, a lower bound of the peer's clock
        # offset, and an upper bound if one is known.
        self._frames: deque[tuple[int, int, int | None]] = deque(maxlen=FRAMES_KEPT)
        self._sent_ns = 0  # This is the peer's monotonic time in its last status.
        # This is the peer's wall clock minus its monotonic time, so a change shows a clock step.
        self._setting_ns = 0

    def add(self, timestamp_ns: int, *, heard_ns: int, sent_ns: int, echo_ns: int | None) -> None:
        """Record the bounds that one status puts on the peer's clock, which showed `timestamp_ns`.

        `sent_ns` is on the peer's monotonic clock. `heard_ns`, the arrival, and `echo_ns`, the time
        that the peer has echoed back, are on this node's monotonic clock.
        """
        setting_ns = timestamp_ns - sent_ns
        if abs(setting_ns - self._setting_ns) > CLOCK_STEP_NS:
            self._frames.clear()
        self._sent_ns, self._setting_ns = sent_ns, setting_ns
        high_ns = None
        # An echoed time that lies in the future is ignored, because it dates from before this
        # host's reboot or suspension.
        if echo_ns is not None and echo_ns <= heard_ns + CLOCK_STEP_NS:
            high_ns = timestamp_ns - min(echo_ns, heard_ns)
        self._frames.append((heard_ns, timestamp_ns - heard_ns, high_ns))

    def forget_until(self, monotonic_ns: int) -> None:
        while self._frames and self._frames[0][0] <= monotonic_ns:
            self._frames.popleft()

    def echo_ns(self, monotonic_ns: int) -> int | None:
        """Return a time that the peer's monotonic clock has certainly reached."""
        if not self._frames:
            return None
        return self._sent_ns + monotonic_ns - self._frames[-1][0]

    def interval(self) -> Interval | None:
        """Return the range in which the peer's clock offset lies, or None if it is not known yet.

        The bounds of the statuses are intersected from the newest backward, until one contradicts
        them.
        """
        if not self._frames:
            return None
        _, low_ns, high_ns = self._frames[-1]
        for _, frame_low_ns, frame_high_ns in reversed(self._frames):
            if frame_low_ns > low_ns:
                if high_ns is not None and frame_low_ns > high_ns:
                    break
                low_ns = frame_low_ns
            if frame_high_ns is not None and (high_ns is None or frame_high_ns < high_ns):
                if frame_high_ns < low_ns:
                    break
                high_ns = frame_high_ns
        if high_ns is not None:
            return Interval(low_ns, high_ns)
        if len(self._frames) < FRAMES_MIN:
            return None
        return Interval(low_ns, low_ns + DELAY_MAX_NS)

    @property
    def is_measured(self) -> bool:
        """Whether the statuses so far bound the peer's clock about as well as possible."""
        if len(self._frames) < FRAMES_MIN:
            return False
        return self._frames[-1][2] is not None

    @property
    def is_falling_behind(self) -> bool:
        """Whether the peer's clock may have been set back, which only further statuses can show."""
        _, last_low_ns, last_high_ns = self._frames[-1]
        if last_high_ns is not None:
            return False
        return max(low_ns for _, low_ns, _ in self._frames) - last_low_ns > CLOCK_STEP_NS

    def has_sent_since(self, monotonic_ns: int) -> bool:
        """Return whether the peer has sent two statuses since this time, judged by round trips."""
        if len(self._frames) < FRAMES_MIN:
            return False
        heard_ns, low_ns, high_ns = self._frames[-FRAMES_MIN]
        round_trip_ns = 0 if high_ns is None else high_ns - low_ns
        return heard_ns - round_trip_ns > monotonic_ns
