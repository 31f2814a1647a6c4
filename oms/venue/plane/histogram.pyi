"""A histogram of durations, cheap enough to update for every log entry."""

from typing import Final, final

BOUNDS_NS: Final[tuple[int, ...]]

@final
class Histogram:
    """Counts durations by size. One thread writes, and any thread may read."""

    @property
    def counts(self) -> list[int]:
        """One count for each of `BOUNDS_NS` (inclusive), and one for longer durations."""

    @property
    def sum_ns(self) -> int: ...
    def note(self, took_ns: int) -> None:
        """Count a duration."""
