"""Reports the state of the process to systemd, by the protocol of sd_notify(3).

Called by the loops and the `main` of nodes and gateways. A message is a datagram to the socket in
the environment; without one nothing is sent. Promises: `turned` never waits, and repeats what could
not be sent; the loop's own thread feeds the watchdog, so a hung loop is noticed.
"""

import os
import socket
from collections.abc import Mapping
from typing import Final

FEEDS_A_PERIOD: Final = 4
_NS_PER_US: Final = 1_000
_US_PER_S: Final = 1_000_000
_BUSY_WAIT_S: Final = 1.0  # for messages that are sent once
_PERIOD_MAX_NS: Final = 2_500_000_000  # Nearly all of a long timeout remains for a stalled disk.
_PROGRESS_S: Final = 90  # after so long without progress a start has failed


class Supervisor:
    """The connection to systemd, which waits for the start and ends a hung process."""

    def __init__(self, environment: Mapping[str, str] = os.environ) -> None:
        self._address = environment.get("NOTIFY_SOCKET", "")
        is_watched = environment.get("WATCHDOG_PID", "") in {"", str(os.getpid())}
        self._watchdog_us = int(environment.get("WATCHDOG_USEC", "0")) if is_watched else 0
        period_us = self._watchdog_us or _US_PER_S
        self._period_ns = min(period_us * _NS_PER_US // FEEDS_A_PERIOD, _PERIOD_MAX_NS)
        self._has_turned = False
        self._is_ready = False
        self._due_ns = 0
        self._status = ""

    def busy(self, doing: str, at_most_s: int) -> None:
        """A long task begins in this thread: systemd has to wait for so many seconds."""
        patience_us = at_most_s * _US_PER_S
        lines = [f"STATUS={doing}", f"EXTEND_TIMEOUT_USEC={patience_us}"]
        if self._watchdog_us:
            lines.append(f"WATCHDOG_USEC={patience_us}")
        self._send_to_systemd(*lines, wait_s=_BUSY_WAIT_S)

    def turned(self, now_ns: int, status: str, *, is_ready: bool = True) -> None:
        """The loop has turned, with this `status`. The first call with `is_ready` ends a start."""
        is_ready = is_ready or self._is_ready
        is_due = now_ns >= self._due_ns
        lines = [] if status == self._status else [f"STATUS={status}"]
        if not self._has_turned and self._watchdog_us:
            lines.append(f"WATCHDOG_USEC={self._watchdog_us}")  # `busy` may have changed it
        if is_ready and not self._is_ready:
            lines.append("READY=1")
        if is_due and self._watchdog_us:
            lines.append("WATCHDOG=1")
        if is_due and not is_ready:
            lines.append(f"EXTEND_TIMEOUT_USEC={_PROGRESS_S * _US_PER_S}")
        if not lines or not self._send_to_systemd(*lines):
            return
        self._status, self._has_turned, self._is_ready = status, True, is_ready
        if is_due:
            self._due_ns = now_ns + self._period_ns

    def _send_to_systemd(self, *lines: str, wait_s: float = 0) -> bool:
        if not self._address:
            return True
        address = self._address.replace("@", "\0", 1) if self._address[0] == "@" else self._address
        try:
            with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as door:
                door.settimeout(wait_s)
                door.sendto("\n".join(lines).encode(), address)
        except OSError:  # systemd is busy or gone
            return False
        return True
