"""Times the heartbeats of a FIX session, and notices a silent client.

Called by the FIX session. Pure. Promises: a heartbeat is due after an interval without sending;
each silence has one TestRequest; a heartbeat that the log lacks is due again later.
"""

from enum import IntEnum, unique
from typing import Final

_NS: Final = 1_000_000_000
_TEST_AFTER: Final = 12  # tenths of an interval without a message of the client
_OVER_AFTER: Final = 24
_USUAL_INTERVAL_S: Final = 30  # It applies to confirmations and returns without heartbeats.


@unique
class Due(IntEnum):
    """What the session has to do now."""

    NOTHING = 0
    HEARTBEAT = 1
    TEST_REQUEST = 2
    END = 3


class Pulse:
    """`interval_s`: HeartBtInt (108); 0: nothing is ever due."""

    def __init__(self, interval_s: int, now_ns: int) -> None:
        self._interval_ns = interval_s * _NS
        self._heard_ns = self._spoke_ns = now_ns
        self._period_ns = (interval_s or _USUAL_INTERVAL_S) * _NS
        self._confirmation_ns = now_ns
        self._is_tested = False
        self._is_paused = False

    def hear(self, now_ns: int) -> None:
        """The client has sent something."""
        self._heard_ns = now_ns
        self._is_tested = False

    def speak(self, now_ns: int) -> None:
        """Something was sent to the client, or is on its way through the log."""
        self._spoke_ns = now_ns

    def pause(self, now_ns: int, *, is_paused: bool) -> None:
        """The gateway stops or resumes reading; meanwhile the client does not count as silent."""
        self._is_paused = is_paused
        self._heard_ns = now_ns

    def is_heard(self, now_ns: int) -> bool:
        """Whether the client has sent something lately; never without heartbeats."""
        return self._silence(now_ns) < self._interval_ns * _TEST_AFTER

    def due(self, now_ns: int) -> Due:
        """What has to be done now. The next call does not return it again."""
        if not self._interval_ns:
            return Due.NOTHING
        silence = self._silence(now_ns)
        if silence >= self._interval_ns * _OVER_AFTER:
            return Due.END
        if silence >= self._interval_ns * _TEST_AFTER and not self._is_tested:
            self._is_tested = True
            self._spoke_ns = now_ns
            return Due.TEST_REQUEST
        if now_ns - self._spoke_ns >= self._interval_ns:
            self._spoke_ns = now_ns
            return Due.HEARTBEAT
        return Due.NOTHING

    @property
    def patience_ns(self) -> int:
        """How long a client may stay away after the venue's daily logout."""
        return self._period_ns * _OVER_AFTER // 10

    def take_confirmation_turn(self, now_ns: int, *, is_rare: bool = False) -> bool:
        """Return whether the client may be asked for a confirmation, which is once per interval.

        With `is_rare`, the usual interval applies, and there is no turn without heartbeats.
        """
        period_ns = _USUAL_INTERVAL_S * _NS if is_rare else self._period_ns
        if now_ns - self._confirmation_ns < period_ns or (is_rare and not self._interval_ns):
            return False
        self._confirmation_ns = now_ns
        return True

    def _silence(self, now_ns: int) -> int:
        """The client's silence in tenths of a nanosecond: limits are tenths of an interval."""
        return 0 if self._is_paused else (now_ns - self._heard_ns) * 10
