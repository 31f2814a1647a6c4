"""`oms admin reopen`: ends the halt with which a restored venue starts.

oms/venue/timetable/reopening.py decides which commands are sent. The restore's record is removed
last, so an interrupted run is completed by the next one.
"""

import contextlib
from collections import defaultdict
from pathlib import Path
from typing import Annotated, Final

import typer

from oms.admin import halt_notes
from oms.admin.instruments import UNSIGNED
from oms.admin.session import AdminSession
from oms.cli.admin import timetable
from oms.cli.admin.administrator import administrator
from oms.cli.options import Data
from oms.config import load
from oms.errors import CommandRejected, VenueUnavailable
from oms.local.venue import LocalVenue
from oms.messages.admin_commands import EndDay
from oms.messages.views import Directory, InstrumentView
from oms.venue.timetable import reopening
from oms.venue.timetable.keeper import LookAgain, read_venue_day
from oms.venue.timetable.kept_phases import KeptPhases, own_phase
from oms.venue.timetable.reopening import FormerPhase, Reopening
from oms.venue.timetable.timetable import Timetable
from oms.venue.timetable.timetable_file import read_timetable, suspension

_READ: Final = "docs/backup.md, Restore a backup"

app = typer.Typer()


@app.command()
def reopen(
    data: Data,
    *,
    has_manual_days: Annotated[
        bool,
        typer.Option(
            "--manual-days",
            help="Confirm that the venue has no trading schedule. A backup of a venue on several"
            " hosts does not show that.",
        ),
    ] = False,
) -> None:
    """Open the market of a venue that was restored from a backup.

    Each instrument returns to the phase that it had in the backup, unless you have set its phase
    since the restore. The trading schedule resumes, unless it was suspended in the backup, and its
    overdue changes are applied immediately. If the schedule has passed the end of the backup's day,
    that day ends without further trading. A repeated command changes nothing.

    Example: oms admin reopen
    """
    with contextlib.closing(LocalVenue.open(data)) as venue:
        file = venue.folder.path / reopening.FILE
        if not file.exists():
            _report_nothing_to_do(data, file)
            return
        record, schedule = load(file, Reopening), None
        _require_right_schedule(record, venue.timetable, has_manual_days=has_manual_days)
        if record.resumes_schedule and venue.timetable.exists():
            timetable.require_process(venue, "the market was not reopened")
            schedule = read_timetable(venue.timetable, venue.folder.venue.time_zone)
    with administrator(data) as session:
        returned = _return_phases(session, record, schedule, KeptPhases(venue.timetable))
        _print_phases(session.directory(None, linearizable=True), returned)
    if schedule is not None:
        timetable.resume(data)
    elif record.resumes_schedule:
        suspension(venue.timetable).unlink(missing_ok=True)
    file.unlink()


def _require_right_schedule(record: Reopening, schedule: Path, *, has_manual_days: bool) -> None:
    """Without its schedule, a venue would trade in the phases of a day that may be over."""
    if has_manual_days and schedule.exists():
        raise CommandRejected(
            what="the market was not reopened",
            why=f"the venue has a trading schedule in {schedule}",
            do="leave out --manual-days",
            read=_READ,
        )
    if record.is_schedule_unknown and not (has_manual_days or schedule.exists()):
        raise CommandRejected(
            what="the market was not reopened",
            why="the backup lacks the operator's trading schedule, so days and phases would not"
            " change",
            do="run `oms admin timetable set FILE` with timetable.toml from the former operator's"
            " directory, or add --manual-days if the venue had no schedule",
            read="docs/reference/backups.md, Reopening the market",
        )


def _return_phases(
    session: AdminSession, record: Reopening, schedule: Timetable | None, kept: KeptPhases
) -> list[FormerPhase]:
    now_ns = session.log_time_ns()  # The login voids the commands of an interrupted run.
    directory = session.directory(None, linearizable=True)
    try:
        day = read_venue_day(session, directory)
    except LookAgain as error:
        raise VenueUnavailable(
            what="the market was not reopened",
            why=str(error),
            do="run the command again",
            read=_READ,
        ) from error
    halted = reopening.still_halted(record, directory, day)
    if schedule is not None and reopening.is_day_over(directory, schedule.latest(now_ns)):
        if schedule.keeps_phases:
            kept.save(reopening.next_days_phases(directory, halted), schedule.next_date(now_ns))
        session.execute(EndDay(*UNSIGNED))
        print("the backup's trading day is over, so it was ended; the schedule starts the next one")
        return []
    session.execute_independent(reopening.returning_commands(halted))
    if schedule is not None:
        overdue = reopening.overdue_commands(record, halted, schedule.due(now_ns, day.symbols))
        session.execute_independent(overdue)
    return halted


def _print_phases(directory: Directory, returned: list[FormerPhase]) -> None:
    print("the restore's halt has ended; the phases are:")
    print_by_phase([one for one in directory.instruments if not one.is_delisted])
    for note in halt_notes.still_killed(directory):
        print(note)
    untimed = {one.instrument_id: one.phase for one in returned if one.has_lost_end}
    if found := [it for it in directory.instruments if untimed.get(it.instrument_id) == it.phase]:
        print(
            f"the auction of {halt_notes.symbols_of(found)} has lost its end time; end it with"
            " `oms admin phase`"
        )


def print_by_phase(instruments: list[InstrumentView]) -> None:
    by_phase = defaultdict(list)
    for instrument in instruments:
        by_phase[own_phase(instrument)].append(instrument)
    for phase, found in sorted(by_phase.items()):
        print(f"  {phase.name}: {halt_notes.symbols_of(found)}")


def _report_nothing_to_do(data: Path, file: Path) -> None:
    """Raises: CommandRejected if the venue has never been restored."""
    with administrator(data) as session:
        directory = session.directory(None, linearizable=True)
    if not directory.history:
        raise CommandRejected(
            what="the market was not reopened",
            why="the venue was not restored from a backup",
            do="set the phase of an instrument with `oms admin phase`",
            read=_READ,
        )
    print(f"nothing was changed, because the venue has been reopened ({file} does not exist)")
    for note in halt_notes.still_halted(directory):
        print(note)
