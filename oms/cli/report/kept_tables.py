"""Opens the reporting database for reading, once the process `history` has reached the log's end.

A report tries this first, because updating the database itself means restoring the whole engine.
If `history` is not running, is stuck or follows another log, the result is None. The report then
updates the database (`tables.py`), which also explains any mismatch.
"""

import contextlib
import time
from pathlib import Path
from typing import Final

from oms.cli.progress import progress
from oms.local.companions.log_source import VenueLog
from oms.venue.history.keeper_presence import is_kept
from oms.venue.history.store import LAYOUT, Store, is_older, layout_of
from oms.venue.history.writing.older_rows import awaits_replay

STUCK_S: Final = 3.0  # `history` commits the balances about once a second.
_POLL_S: Final = 0.02


def kept_tables(data: Path, path: Path) -> Store | None:
    """Return the database with everything that the venue has applied. Raises: SettingsError."""
    if not is_kept(path.parent) or layout_of(path) != LAYOUT or is_older(path):
        return None
    with contextlib.closing(VenueLog(data)) as log, contextlib.ExitStack() as unless_returned:
        wanted = log.leader_index()
        if wanted is None:
            return None
        store = unless_returned.enter_context(contextlib.closing(Store(path, is_read_only=True)))
        if awaits_replay(store.db):
            return None
        reached = store.progress() if _awaits(store, wanted) else None
        if reached is None or not log.confirms(reached.log_index, reached.digest):
            return None
        unless_returned.pop_all()
        return store


def _awaits(store: Store, wanted: int) -> bool:
    """Wait for the balances after an entry, for as long as the database advances toward it."""
    highest, deadline_s = -1, 0.0
    with progress("history", "entries") as on_progress:
        while store.balanced_index < wanted:
            reached = store.progress()
            log_index = min(wanted, reached.log_index if reached else 0)
            if log_index > highest:
                highest, deadline_s = log_index, time.monotonic() + STUCK_S
                on_progress(log_index, wanted)
            if time.monotonic() >= deadline_s or not is_kept(store.path.parent):
                return False
            time.sleep(_POLL_S)
    return True
