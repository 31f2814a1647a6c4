"""Decides when one disk is slow beside another. The leader and the health check share this rule."""

from typing import Final

SLOWER_TIMES: Final = 4
SLOWER_BY_NS: Final = 20_000_000


def is_much_slower(sync_ns: int, other_sync_ns: int) -> bool:
    return sync_ns >= max(SLOWER_TIMES * other_sync_ns, other_sync_ns + SLOWER_BY_NS)
