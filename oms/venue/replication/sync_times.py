"""Decides when one disk is much slower than another, for the leader and for the health check."""

from typing import Final

SLOWER_TIMES: Final = 4
SLOWER_BY_NS: Final = 20_000_000


def is_much_slower(sync_ns: int, other_sync_ns: int) -> bool:
    return sync_ns >= max(SLOWER_TIMES * other_sync_ns, other_sync_ns + SLOWER_BY_NS)
