"""Snapshots that a market keeps while its log grows, so that any entry can be reached quickly.

Called by `venue.py`, which takes them, and by `why/log.py`, which starts from them. Their memory is
bounded: at the limit, every second snapshot is dropped and the distance between two is doubled.
"""

from bisect import bisect_left, insort
from compression import zstd
from typing import Final

import msgspec

from oms._core.engine import Engine

EVERY_BYTES: Final = 1 << 24  # of the log, between two snapshots: about 100,000 orders
KEPT_BYTES_MAX: Final = 1 << 28  # of all snapshots of a market, which are compressed
_ZSTANDARD: Final = bytes.fromhex("28b52ffd")  # A compressed snapshot begins with these bytes.


class Moment(msgspec.Struct, frozen=True, array_like=True):
    """The state after the first `end` bytes of the log."""

    end: int
    time_ns: int
    state: bytes

    def restore(self, engine: Engine) -> None:
        is_compressed = self.state.startswith(_ZSTANDARD)
        engine.restore(zstd.decompress(self.state) if is_compressed else self.state)


class KeptMoments:
    """The snapshots of one log, in the order of the log."""

    def __init__(self) -> None:
        self.found: list[Moment] = []
        self.every_bytes = EVERY_BYTES
        self.due_bytes = EVERY_BYTES  # the length of `Venue.log` at which the next one is taken

    def copy(self) -> KeptMoments:
        """A copy for a fork, which shares the snapshots themselves."""
        other = KeptMoments()
        other.found = self.found.copy()
        other.every_bytes, other.due_bytes = self.every_bytes, self.due_bytes
        return other

    def keep(self, engine: Engine, end: int) -> None:
        """Take a snapshot of an engine that has applied the first `end` bytes of the log."""
        moment = Moment(end, engine.last_timestamp_ns, zstd.compress(engine.snapshot(), 1))
        insort(self.found, moment, key=lambda one: one.end)
        while len(self.found) > 1 and sum(len(one.state) for one in self.found) > KEPT_BYTES_MAX:
            del self.found[-2::-2]
            self.every_bytes *= 2

    def last_before(self, time_ns: int) -> Moment | None:
        """The latest snapshot that contains no entry of this time or a later one."""
        count = bisect_left(self.found, time_ns, key=lambda one: one.time_ns)
        return self.found[count - 1] if count else None
