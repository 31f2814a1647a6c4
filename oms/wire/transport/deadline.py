"""Extends the timeout of a request by the time that the network needs.

A caller's timeout allows for the node's own work. The lookup of a name, the round trips and the
transmission of a large response are added as they are observed. On loopback they take no time, so
a stopped or suspended process is reported after the caller's timeout.
"""

import time
from ipaddress import ip_address
from typing import Final

from oms.wire.transport import names
from oms.wire.transport.dialing import Dial

# A DNS lookup gets this long, because the C library tries the second name server after five
# seconds.
LOOKUP_S: Final = 6.0
# Connecting gets this long, which allows for one lost SYN at the longest supported round trip.
CONNECT_S: Final = 1.5
# A timeout is extended by this many round trips. A handshake needs five, and TCP needs several to
# repair a loss.
ROUND_TRIPS: Final = 8


class Deadline:
    """The deadline of one wait for a connection or a response, extended for network delays."""

    def __init__(self, timeout_s: float) -> None:
        self._timeout_s = timeout_s
        self._end_s = time.monotonic() + timeout_s
        # This is the number of the newest connection that may extend the deadline. Later ones do
        # not count, because a wrong key causes many reconnections.
        self._newest = 0

    @property
    def left_s(self) -> float:
        """The seconds that remain of the caller's own timeout, without any extension."""
        return max(0.0, self._end_s - time.monotonic())

    def has_passed(self, dial: Dial) -> bool:
        now_s = time.monotonic()
        if now_s < self._end_s:
            return False
        if dial.address is None:
            is_coming = names.is_awaited(dial.host) or names.look_up(dial.host) is not None
            return not is_coming or now_s >= dial.began_s + LOOKUP_S
        is_local = ip_address(dial.address).is_loopback
        connect_s = min(self._timeout_s, CONNECT_S) if is_local else CONNECT_S
        # Allow time to connect, but with an upper limit, in case the host's address keeps changing.
        if now_s < min(dial.began_s, self._end_s + LOOKUP_S) + connect_s:
            return False
        readings = dial.traffic.readings() if dial.traffic is not None else {}
        self._newest = self._newest or max(readings, default=0)
        for number, reading in readings.items():
            overdue_s = now_s - self._end_s
            if reading.received_bytes:
                overdue_s = min(overdue_s, reading.quiet_s - self._timeout_s)
            if number <= self._newest and overdue_s < ROUND_TRIPS * reading.round_trip_s:
                return False
        return True
