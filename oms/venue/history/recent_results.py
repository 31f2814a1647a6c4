"""A cache for a function that is called for every cell or field of a long listing.

Called by `cells.py` and `oms fix log`. A hit is cheaper than one of `lru_cache`. Pure.
"""

from collections.abc import Callable
from typing import Final

_KEPT_MAX: Final = 4_096


class RecentResults[K, V](dict[K, V]):
    """Computes the value of a missing key. It forgets all values when it is full."""

    __slots__ = ("_compute",)

    def __init__(self, compute: Callable[[K], V]) -> None:
        self._compute = compute

    def __missing__(self, key: K) -> V:
        if len(self) >= _KEPT_MAX:
            self.clear()
        value = self[key] = self._compute(key)
        return value
