"""Decides when to connect again, and when to leave a login to another client.

Called by `aio.py` and `blocking.py`. Pure. Two clients of one login log each other out. A client
stops for good when it has found the other's requests in the stream several times in a row and loses
the login again soon after, so one of the two continues. A single login of another client does no
harm.

Time is an argument: `now_ns`, monotonic.
"""

from typing import Final

from oms.bounds import CLIENT_RETRY_MAX_NS, CLIENT_RETRY_MIN_NS

TAKEOVERS_MAX: Final = 2  # so often in a row another client was there in between
SOON_NS: Final = 2 * CLIENT_RETRY_MAX_NS  # within this time the other client logs in again


class Retrying:
    """The attempts of one client, for its whole life."""

    def __init__(self, address_count: int) -> None:
        """The client tries every address within CLIENT_RETRY_MAX_NS, however many are down."""
        self._delay_max_ns = max(CLIENT_RETRY_MIN_NS, CLIENT_RETRY_MAX_NS // address_count)
        self.is_thrown_out = False  # for good: another client uses the login
        self.has_been_live = False
        self._takeovers = 0  # in a row, each followed by an early loss of the login
        self._delay_ns = CLIENT_RETRY_MIN_NS
        self._live_since_ns = 0  # when this connection's login succeeded; 0: it has not

    def went_live(self, now_ns: int, *, is_taken_over: bool) -> None:
        """A login succeeded. `is_taken_over`: another client was logged in since the last one."""
        self.has_been_live = True
        self._live_since_ns = now_ns
        self._takeovers = self._takeovers + 1 if is_taken_over else 0

    def lost(self, now_ns: int) -> int:
        """The connection is lost. Returns the pause before the next attempt."""
        live_ns = now_ns - self._live_since_ns if self._live_since_ns else 0
        self._live_since_ns = 0
        if live_ns >= SOON_NS:
            self._takeovers = 0
        self.is_thrown_out = live_ns > 0 and self._takeovers >= TAKEOVERS_MAX
        if live_ns > CLIENT_RETRY_MAX_NS:
            self._delay_ns = CLIENT_RETRY_MIN_NS
        delay_ns = self._delay_ns
        self._delay_ns = min(2 * delay_ns, self._delay_max_ns)
        return delay_ns
