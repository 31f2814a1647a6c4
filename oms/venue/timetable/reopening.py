"""Records what a restore has halted, and computes the commands of `oms admin reopen`.

The record is a file in the data directory, or in the operator's directory. It exists until the
venue is reopened. The log decides which commands are missing, so that a repeated call changes
nothing, and a phase that an administrator has set since the restore stays.
"""

from collections.abc import Mapping
from typing import Final

import msgspec

from oms.admin.halt_notes import HALTS
from oms.messages.admin_commands import SetPhase
from oms.messages.enums import CommandKind, Phase
from oms.messages.views import Directory, InstrumentView
from oms.venue.timetable.kept_phases import lasting_phase, lasting_phases, own_phase
from oms.venue.timetable.missing_commands import VenueDay, scheduled
from oms.venue.timetable.timetable import Change

FILE: Final = "reopen.toml"


class FormerPhase(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The phase that an instrument had in the backup."""

    instrument_id: int
    phase: Phase
    call_ns: int = 0  # The duration of a volatility auction that ends by itself.
    has_lost_end: bool = False  # An auction had an end time, which a view does not contain.


class Reopening(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The fields of `reopen.toml`."""

    trading_date: int
    last_entry_ns: int  # The time of the backup's last entry.
    resumes_schedule: bool  # The schedule was suspended by the restore, and not before it.
    is_schedule_unknown: bool = False  # The backup is of a host that lacks the operator's schedule.
    instruments: list[FormerPhase] = []  # A restore leaves the closed instruments as they are.


def former_phases(directory: Directory) -> list[FormerPhase]:
    return [_former(one) for one in directory.instruments if one.phase != Phase.CLOSED]


def _former(instrument: InstrumentView) -> FormerPhase:
    is_timed, phase = instrument.has_auction_end, own_phase(instrument)
    is_pause = is_timed and phase is Phase.VOLATILITY_AUCTION
    call_ns = instrument.volatility_auction_ns if is_pause else 0
    return FormerPhase(instrument.instrument_id, phase, call_ns, is_timed and not call_ns)


def still_halted(reopening: Reopening, directory: Directory, day: VenueDay) -> list[FormerPhase]:
    """Return the instruments whose phase is still the one that the restore has set."""
    set_since = {
        one.concerned
        for one in day.given
        if one.kind == CommandKind.SET_PHASE and one.timestamp_ns > directory.restored_ns
    }
    if 0 in set_since or directory.trading_date != reopening.trading_date:
        return []
    halted = {one.instrument_id for one in directory.instruments if one.phase == Phase.HALTED}
    halted -= set_since
    return [one for one in reopening.instruments if one.instrument_id in halted]


def returning_commands(instruments: list[FormerPhase]) -> list[SetPhase]:
    """An instrument that was halted gets a command too, so that the schedule leaves it halted."""
    return [scheduled(one.instrument_id, one.phase, one.call_ns) for one in instruments]


def is_day_over(directory: Directory, latest: Change | None) -> bool:
    """Whether the schedule has passed the end of the restored day, which must not trade again."""
    if latest is None or not directory.is_day_open:
        return False
    date = directory.trading_date
    return latest.trading_date > date or (latest.trading_date == date and latest.phase is None)


def next_days_phases(directory: Directory, instruments: list[FormerPhase]) -> dict[int, Phase]:
    """Return the phases that a schedule with UNCHANGED keeps, as if there had been no restore."""
    return lasting_phases(directory) | {
        one.instrument_id: lasting_phase(one.phase, is_timed=bool(one.call_ns or one.has_lost_end))
        for one in instruments
    }


def overdue_commands(
    reopening: Reopening, instruments: list[FormerPhase], due: Mapping[int, Change]
) -> list[SetPhase]:
    """Return the commands for a scheduled phase that has begun on the same day since the backup.

    The schedule would omit that change, because it follows no instrument that was set by hand.
    """
    moved = {one.instrument_id for one in instruments if one.phase not in HALTS}
    return [
        scheduled(number, change.phase)
        for number, change in due.items()
        if number in moved
        and change.phase is not None
        and change.trading_date == reopening.trading_date
        and change.at_ns > reopening.last_entry_ns
        and not change.keeps_phases
    ]
