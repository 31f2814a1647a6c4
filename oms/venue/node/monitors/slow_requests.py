"""Counts and logs the requests that block the node's loop for more than SLOW_REQUEST_NS.

Each kind of request is logged at most once in LOG_EVERY_NS. The next line counts those that were
left out. The duration is elapsed time, so it includes the time that the process waited for a CPU.
"""

from collections import Counter
from collections.abc import Callable
from typing import Final, get_args

from oms.bounds import BATCH_HEADER_BYTES, COMMAND_BYTES, SLOW_REQUEST_NS
from oms.messages import link
from oms.messages.enums import CommandKind, LaterKind
from oms.runtime.process_log import Log, Value

LOG_EVERY_NS: Final = 10_000_000_000
# Orders and administrative commands are counted under this kind of request, because they run when
# their log entry is applied.
LOG_ENTRY: Final = "LogEntry"
INVALID: Final = "Invalid"
_KINDS: Final = (*(kind.__name__ for kind in get_args(link.Request)), LOG_ENTRY, INVALID)
_COMMAND_NAMES: Final = {int(kind): kind.name for kind in (*CommandKind, *LaterKind)}
_NS_PER_MS: Final = 1_000_000


class SlowRequests:
    """Counts and logs the requests that block the node's loop for too long.

    `counts` has a key for every kind from the start, so another thread may read it.
    """

    def __init__(self, monotonic_ns: Callable[[], int], say: Log) -> None:
        self.monotonic_ns = monotonic_ns
        self.counts = dict.fromkeys(_KINDS, 0)
        self._say = say
        self._logged_ns: dict[str, int] = {}
        self._unlogged: Counter[str] = Counter()

    def finished(self, kind: str, began_ns: int) -> None:
        """Count and log a request that has run from `began_ns` until now, if that was too long."""
        took_ns = self.monotonic_ns() - began_ns
        if took_ns > SLOW_REQUEST_NS and self._count(kind):
            self._log(kind, took_ns)

    def note_entry(self, log_index: int, entry: bytes, took_ns: int) -> None:
        """Report an entry that took too long to apply."""
        if self._count(LOG_ENTRY):
            kinds = sorted(set(entry[BATCH_HEADER_BYTES::COMMAND_BYTES]))
            commands = ",".join(_COMMAND_NAMES.get(kind, str(kind)) for kind in kinds)
            self._log(LOG_ENTRY, took_ns, log_index=log_index, commands=commands)

    def _count(self, kind: str) -> bool:
        """Count a slow request, and return whether the rate limit allows logging it."""
        self.counts[kind] += 1
        now_ns, logged_ns = self.monotonic_ns(), self._logged_ns.get(kind)
        if logged_ns is not None and now_ns - logged_ns < LOG_EVERY_NS:
            self._unlogged[kind] += 1
            return False
        self._logged_ns[kind] = now_ns
        return True

    def _log(self, kind: str, took_ns: int, **details: Value) -> None:
        took_ms, not_logged = round(took_ns / _NS_PER_MS, 1), self._unlogged.pop(kind, 0)
        self._say.warning(
            "slow_request", kind=kind, took_ms=took_ms, not_logged=not_logged, **details
        )
