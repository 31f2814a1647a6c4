"""Logs the damage that requests meet in the event log, at a limited rate.

Clients repeat a rejected request, so one damaged record could otherwise fill the log.
"""

from collections.abc import Callable
from typing import Final

from oms.runtime.process_log import Log
from oms.venue.node.rejections import EventsDamaged

LOG_EVERY_NS: Final = 60_000_000_000


class DamageLog:
    """Logs that the event log is damaged, at most once every LOG_EVERY_NS."""

    def __init__(self, monotonic_ns: Callable[[], int], log: Log) -> None:
        self._monotonic_ns = monotonic_ns
        self._log = log
        self._due_ns = 0

    def note(self, damage: EventsDamaged) -> None:
        if (now_ns := self._monotonic_ns()) >= self._due_ns:
            self._due_ns = now_ns + LOG_EVERY_NS
            self._log.error(
                "events_damaged",
                reason=f"the event log is damaged {damage.where}",
                hint="see docs/trouble.md, The event log of a node is lost or damaged",
            )
