"""Logs the journal's slow syncs, so that a stalled disk leaves a trace after it has recovered.

Called in each status period. The rate of lines is limited, but the longest sync is never omitted.
"""

from collections.abc import Callable
from typing import Final

from oms.runtime.process_log import Log
from oms.venue.node.monitors.slow_requests import LOG_EVERY_NS

LIMIT_MAX_NS: Final = 1_000_000_000
_NS_PER_MS: Final = 1_000_000


class SlowSyncs:
    """Logs a warning when a sync of the journal has taken too long.

    `take_longest_ns` returns the duration of the longest sync since its last call.
    """

    def __init__(
        self, take_longest_ns: Callable[[], int], election_timeout_ms: int, log: Log
    ) -> None:
        self._take_longest_ns = take_longest_ns
        self._limit_ns = min(election_timeout_ms * _NS_PER_MS // 2, LIMIT_MAX_NS)
        self._log = log
        self._due_ns = 0

    def check(self, now_ns: int) -> None:
        if now_ns >= self._due_ns and (took_ns := self._take_longest_ns()) > self._limit_ns:
            self._due_ns = now_ns + LOG_EVERY_NS
            self._log.warning(
                "slow_sync",
                took_ms=round(took_ns / _NS_PER_MS, 1),
                hint="check whether the disk is failing, or another program writes to it",
            )
