"""Replays what exists of a log, for the readers that do not use the reporting database.

Called by `oms why` and by the reports `book`, `itch` and `lobster`. At a gap in the log, the
caller's engine is restored from the next snapshot, and the missing days are recorded.
"""

from collections.abc import Callable, Iterator

from oms._core.engine import Engine
from oms.messages.directory_parts import SETTINGS
from oms.venue.history.gaps import LogGapError, MissingDays


def existing_entries(
    engine: Engine, entries: Callable[[int], Iterator[tuple[int, bytes]]],
    missing: list[MissingDays],
) -> Iterator[tuple[int, bytes]]:  # fmt: skip
    """Yield the entries that the caller must apply to a new engine. Appends to `missing`."""
    while True:
        try:
            yield from entries(engine.applied_index + 1)
        except LogGapError as gap:
            from_date = engine.directory_part(SETTINGS).trading_date if engine.has_genesis else 0
            engine.restore(gap.snapshot)
            missing.append(MissingDays(from_date, engine.directory_part(SETTINGS).trading_date))
        else:
            return
