"""The rate limits that the fault `rate-limit` has started and that have not expired yet.

`Retry-After` counts whole seconds, so a limit lasts for whole seconds. A client that waits for as
long as any of its responses asks is therefore served, and one that retries earlier is not.
"""

from collections.abc import Callable, Collection
from typing import Final, NamedTuple

from oms.testvenue.faults.kinds import FaultRequest, is_aimed_at

_NS: Final = 1_000_000_000
_NS_PER_MS: Final = 1_000_000


class RateLimit(NamedTuple):
    """A limit that is in force, and the fault that started it."""

    request: FaultRequest
    until_ns: int

    def retry_after_s(self, now_ns: int) -> int:
        return -((now_ns - self.until_ns) // _NS)


class RateLimits:
    """The limits at one gateway. `now_ns` is monotonic."""

    def __init__(self) -> None:
        self.active: list[RateLimit] = []

    def start(self, request: FaultRequest, now_ns: int) -> RateLimit:
        """Start the limit of a fault whose `ms` is a whole number of seconds."""
        self.active.append(RateLimit(request, now_ns + request.ms * _NS_PER_MS))
        return self.active[-1]

    def find(self, names: Collection[str], kind: str, now_ns: int) -> RateLimit | None:
        """The longest limit that applies to a request of this kind from one of these names."""
        self.active = [limit for limit in self.active if limit.until_ns > now_ns]
        applying = [
            limit
            for limit in self.active
            if limit.request.user in names and is_aimed_at(limit.request, kind)
        ]
        return max(applying, key=lambda limit: limit.until_ns, default=None)

    def end(self, is_meant: Callable[[FaultRequest], bool]) -> None:
        self.active = [limit for limit in self.active if not is_meant(limit.request)]
