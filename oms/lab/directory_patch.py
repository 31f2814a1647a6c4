"""Updates an in-process market's directory after a command, without reading all traders.

Called by `venue.py`. All instruments are read again, because the market's readers take their
phases, kill switches and last prices from the directory, and these change without an event of it.
"""

from msgspec.structs import replace

from oms._core.engine import Engine
from oms.link.directory import DirectoryIndex
from oms.messages.directory_changes import changed_rows, changes_in
from oms.messages.directory_parts import Also
from oms.messages.rule_versions import RULES_ACTS


def patched_after(events: bytes, index: DirectoryIndex, engine: Engine) -> DirectoryIndex | None:
    """Return the index after a command's events, or None if the whole directory must be read."""
    changes, before = list(changes_in(events)), index.views
    wanted = changed_rows(changes)
    if wanted is None or before.rule_version < RULES_ACTS:  # Older rules do not count the changes.
        return None
    part = engine.directory_part(replace(wanted, also=Also.ALL_INSTRUMENTS))
    # A recording can have changed rows too, and a new day restarts the numbers of all sessions.
    is_complete = part.version == before.version + len(changes)
    return index.patched(part) if is_complete and part.trading_date == before.trading_date else None
