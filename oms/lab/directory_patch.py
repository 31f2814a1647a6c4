"""Updates an in-process market's directory after a command, without reading all of its rows.

Called by `venue.py`. The market's readers take the instruments' phases, kill switches and last
prices from the directory, although these change without a DIRECTORY_CHANGED event. An instrument is
therefore also read again if the command, or any event since the last update, has named it.
"""

from typing import Final

from msgspec.structs import replace

from oms._core.engine import Engine
from oms.bounds import EVENT_BYTES
from oms.messages.admin_commands import SetKill, SetPhase
from oms.messages.commands import Command
from oms.messages.directory_changes import changed_rows, changes_in
from oms.messages.directory_parts import Also
from oms.messages.enums import EventKind, KillScope
from oms.messages.event_records import place_of
from oms.messages.rule_versions import RULES_ACTS
from oms.venue.link.directory import DirectoryIndex

EVENTS_PER_INSTRUMENT: Final = 16  # Reading an instrument costs more than scanning so many events.
_ID_BYTES: Final = 4
_INSTRUMENT_IDS: Final = slice(
    place_of("instrument_id") // _ID_BYTES, None, EVENT_BYTES // _ID_BYTES
)


def patched_after(
    command: Command, index: DirectoryIndex, engine: Engine, *, events: bytes, earlier: bytes | None
) -> DirectoryIndex | None:
    """Return the index after a command's events, or None if the whole directory must be read.

    `earlier` has the events between the last update and the command. It is None if unknown.
    """
    changes, before = list(changes_in(events)), index.views
    wanted = changed_rows(changes)
    if wanted is None or before.rule_version < RULES_ACTS:  # Older rules do not count the changes.
        return None
    # A halt's rank and the phase behind a kill switch can change without an event.
    is_for_all = isinstance(command, SetPhase) and command.instrument_id == 0
    if earlier is None or is_for_all or _may_change_any_instrument(earlier=earlier, events=events):
        wanted = replace(wanted, also=Also.ALL_INSTRUMENTS)
    else:
        in_events = memoryview(earlier + events).cast("I")[_INSTRUMENT_IDS]
        named = {*wanted.instrument_ids, *in_events, _instrument_of(command)}
        wanted = replace(wanted, instrument_ids=tuple(sorted(named)))
    part = engine.directory_part(wanted)
    # A recording can have changed rows too, and a new day restarts the numbers of all sessions.
    is_complete = part.version == before.version + len(changes)
    return index.patched(part) if is_complete and part.trading_date == before.trading_date else None


def _may_change_any_instrument(*, earlier: bytes, events: bytes) -> bool:
    """Whether a day has ended, or an unknown administrative command was applied."""
    earlier_kinds, kinds = earlier[::EVENT_BYTES], events[::EVENT_BYTES]
    return (
        EventKind.ADMIN_APPLIED in earlier_kinds
        or kinds.count(EventKind.ADMIN_APPLIED) > 1
        or EventKind.DAY_ENDED in earlier_kinds + kinds
    )


def _instrument_of(command: Command) -> int:
    if isinstance(command, SetKill):
        return command.scope_id if command.scope == KillScope.INSTRUMENT else 0
    return getattr(command, "instrument_id", 0)
