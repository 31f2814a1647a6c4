"""Decides how many connections a gateway accepts, and logs and counts those that it refuses.

The servers of all protocols use it. The limit grows with the venue's users and sessions. It stays
below the process's limit of open files, because the event loop drops a connection without notice
when no file is left, and because the gateway must still reach the nodes and read its keys.
"""

import math
from typing import Final

from oms.messages.views import Directory
from oms.runtime.process_log import Log
from oms.venue.link.events import Clock
from oms.venue.metrics.sheet import Sheet
from oms.wire.transport.process_start import open_files_max

USERS_PER_STEP: Final = 1_024  # These two are the default capacities.
SESSIONS_PER_STEP: Final = 4_096
RESERVED_FILES: Final = 256
LOG_PERIOD_NS: Final = 10_000_000_000


class ConnectionLimit:
    """Allows `step` connections for a venue of the default size, and a multiple for larger ones."""

    def __init__(self, step: int, clock: Clock, log: Log) -> None:
        self.connections_max = 0
        self.refused_count = 0
        self._step = step
        self._clock = clock
        self._log = log
        self._wanted = 0
        self._logged_count = 0
        self._last_peer = ""
        self._next_line_ns = 0

    def use_directory(self, directory: Directory) -> None:
        users, sessions = len(directory.users), len(directory.sessions)
        steps = math.ceil(max(1, users / USERS_PER_STEP, sessions / SESSIONS_PER_STEP))
        if steps * self._step != self._wanted:
            self._wanted = steps * self._step
            self.connections_max = within_open_files(self._wanted, self._log)

    def note_refusal(self, peer: object) -> None:
        self.refused_count += 1
        self._last_peer = str(peer)
        self.tick()

    def tick(self) -> None:
        """Log the refusals since the previous line, unless that line is too recent."""
        count = self.refused_count - self._logged_count
        if count and (now_ns := self._clock.monotonic_ns()) >= self._next_line_ns:
            self._logged_count, self._next_line_ns = self.refused_count, now_ns + LOG_PERIOD_NS
            self._log.warning(
                "connection_refused",
                peer=self._last_peer,
                reason="connection limit reached",
                limit=self.connections_max,
                count=count,
            )

    def describe(self, sheet: Sheet) -> None:
        describe_limit(sheet, self.connections_max)
        means = "Connections that were closed because the gateway was at its limit."
        sheet.counter("quorate_gateway_connections_refused_total", means, self.refused_count)


def describe_limit(sheet: Sheet, connections_max: int) -> None:
    means = "The number of connections that the gateway accepts."
    sheet.gauge("quorate_gateway_connections_max", means, connections_max)


def within_open_files(wanted: int, log: Log) -> int:
    """Return how many of the wanted connections the process can open, and log any shortfall."""
    files = open_files_max()
    possible = max(files - RESERVED_FILES, files // 2)
    if possible < wanted:
        log.warning(
            "connection_limit_lowered",
            limit=possible,
            open_files=files,
            hint=f"allow {wanted + RESERVED_FILES} open files for {wanted} connections",
        )
    return min(wanted, possible)
