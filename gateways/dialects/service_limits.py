"""Applies the rate limits of the imitated service, on a test venue.

The gateway's own limits, which are normally higher, apply as well. A bucket refills continuously,
so it allows every burst that the service allows in one period.
"""

from collections.abc import Callable, Collection
from typing import NamedTuple

from oms.gateways.api.auth.limits import Allowance, Left, Limits


class Published(NamedTuple):
    """The rate limits that a service documents."""

    kind: str  # What the service counts, such as "orders".
    allowance: Allowance
    operations: Collection[str]  # The names of the operations that are counted.
    weight_per_minute: int | None = None


class ServiceLimits(Limits):
    """The service's bucket of each user, and its request weights. A reset clears both."""

    def __init__(self, own: Limits, service: Published, reset_ns: Callable[[], int]) -> None:
        super().__init__({}, own.weight_per_minute or service.weight_per_minute, reset_ns)
        if not self.weight_per_minute:
            self.weights = own.weights
        lower = min(service.allowance, own.allowances.get(service.kind, service.allowance))
        self.allowances = own.allowances | {service.kind: lower}
        self._reset_ns = reset_ns
        self._last_reset_ns = 0

    def take(self, user_id: int, kind: str, now_ns: int) -> tuple[bool, Left]:
        if (reset_ns := self._reset_ns()) != self._last_reset_ns:
            self._last_reset_ns = reset_ns
            self._buckets.clear()
        return super().take(user_id, kind, now_ns)
