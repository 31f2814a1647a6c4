"""Checks a new trading schedule against the venue, and returns the market to its phases.

The schedule's process sets the due phases, so that they are also set if the venue starts later.
"""

import time
from pathlib import Path
from typing import Final

from oms.admin import halt_notes
from oms.admin.names import BLANKS
from oms.cli import up_service
from oms.cli.admin.administrator import administrator
from oms.cli.log.directory import directory_of
from oms.config import SettingsError
from oms.errors import CommandRejected, VenueUnavailable
from oms.local.node_folders import present_nodes
from oms.local.venue import LocalVenue
from oms.messages.directory_parts import Also, RowSelection
from oms.messages.enums import HaltRank
from oms.messages.rule_versions import RULES_LASTING_HALTS
from oms.messages.views import Directory
from oms.runtime.atomic_files import write_whole
from oms.venue.timetable.missing_commands import cuts_day_short, resuming
from oms.venue.timetable.timetable import Timetable
from oms.venue.timetable.timetable_file import (
    READ,
    change_mark,
    followed,
    read_timetable,
    suspension,
    unusable,
)

_APPLIED_S: Final = 60.0
_POLL_S: Final = 0.05


def check_groups(venue: LocalVenue, file: Path, timetable: Timetable) -> None:
    """A misspelled symbol would let its share trade all day. Raises: SettingsError."""
    if not timetable.groups:
        return
    data = venue.folder.path
    if venue.folder.is_operators or venue.is_running:
        directory = _instruments(venue)
    else:
        directory = directory_of(data, present_nodes(data)[0])
    if not halt_notes.are_lasting(directory):  # A process of the previous release cannot read them.
        raise unusable(file, f"groups require `oms admin rules {RULES_LASTING_HALTS}`")
    if why := timetable.unknown_symbols([it.symbol.strip(BLANKS) for it in directory.instruments]):
        raise unusable(file, why)


def check_open_day(venue: LocalVenue, timetable: Timetable) -> None:
    """A mistyped time must not end a day, which cannot be reopened. Raises: SettingsError."""
    if venue.leader(0) is None:
        return
    try:
        old = followed(venue.timetable, venue.folder.venue.time_zone)
    except SettingsError:  # An unusable schedule can always be replaced.
        return
    with administrator(venue.folder.path) as session:
        directory, now_ns = session.directory(RowSelection()), session.log_time_ns()
    if old is not None and directory.is_day_open and cuts_day_short(old, timetable, now_ns):
        raise CommandRejected(
            what="the trading schedule was not changed",
            why="its END has already passed today, so it would end the open trading day for good",
            do="correct the file, or first end the day with `oms admin day end`",
            read=READ,
        )


def end_halt(venue: LocalVenue) -> None:
    """Give each instrument that `phase all` has halted its due phase. Raises: SettingsError."""
    timetable = read_timetable(venue.timetable, venue.folder.venue.time_zone)
    with administrator(venue.folder.path) as session:
        now_ns = session.log_time_ns()
        directory = session.directory(RowSelection(also=Also.ALL_INSTRUMENTS), linearizable=True)
        is_halted = any(one.halt_rank != HaltRank.NAMED for one in halt_notes.halted(directory))
        if is_halted and (timetable.keeps_phases or not halt_notes.are_lasting(directory)):
            raise CommandRejected(
                what="the halt was not ended",
                why="--end-halt needs a schedule with trading hours, and the newest rule version",
                do="run `oms admin phase all CONTINUOUS`",
                read=READ,
            )
        for command in resuming(timetable, now_ns, directory):
            session.execute(command)
    _print_stopped(venue)


def mark(venue: LocalVenue) -> None:
    write_whole(change_mark(venue.timetable), "")
    up_service.own(venue.folder.path)


def print_outcome(venue: LocalVenue) -> None:
    """Wait for the due phases, and name the instruments that stay halted. Raises: SettingsError."""
    if suspension(venue.timetable).exists() or venue.leader(0) is None:
        return
    deadline = time.monotonic() + _APPLIED_S
    while change_mark(venue.timetable).exists():
        if time.monotonic() > deadline:
            raise VenueUnavailable(
                what="the trading schedule is installed, but its due phases have not been set",
                why=f"the process `timetable` has not set them within {_APPLIED_S:.0f} seconds",
                do="run `oms cluster health`; the process sets them as soon as it can",
                read=READ,
            )
        time.sleep(_POLL_S)
    _print_stopped(venue)


def _print_stopped(venue: LocalVenue) -> None:
    directory = _instruments(venue)
    for note in halt_notes.still_halted(directory) + halt_notes.still_killed(directory):
        print(note)


def _instruments(venue: LocalVenue) -> Directory:
    with administrator(venue.folder.path) as session:
        return session.directory(RowSelection(also=Also.ALL_INSTRUMENTS), linearizable=True)
