"""Divides the reporting process's work into slices, so that it never keeps a core for long.

Niceness does not achieve this. Linux schedules each session or systemd unit as a group, and lets a
running process finish a time slice of several milliseconds while a node waits for the same core.
"""

import time
from collections.abc import Callable
from typing import Final

SLICE_S: Final = 0.000_25
REST_S: Final = 0.000_2
PACED_S: Final = 0.25  # A turn continues without rests after this time, which limits the lag.


class Pacer:
    """Sleeps briefly after each slice of work."""

    def __init__(
        self,
        now_s: Callable[[], float] = time.monotonic,
        sleep: Callable[[float], object] = time.sleep,
    ) -> None:
        self._now_s = now_s
        self._sleep = sleep
        self._slice_end_s = self._paced_until_s = 0.0

    def begin_turn(self) -> None:
        """Pace the next PACED_S. Do not call this while the reporting database is behind."""
        now_s = self._now_s()
        self._slice_end_s, self._paced_until_s = now_s + SLICE_S, now_s + PACED_S

    def rest_if_due(self) -> None:
        if self._slice_end_s <= self._now_s() < self._paced_until_s:
            self._sleep(REST_S)
            self._slice_end_s = self._now_s() + SLICE_S
