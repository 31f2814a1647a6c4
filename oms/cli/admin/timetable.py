"""`oms admin timetable`: sets and shows the timetable by which days and phases change."""

import contextlib
import json
import shlex
import time
from collections.abc import Sequence
from datetime import UTC, datetime
from itertools import islice
from operator import attrgetter
from pathlib import Path
from typing import Annotated, Final

import typer

from oms.admin.requests import NoAnswer, RequestRefused
from oms.admin.trading_day import NS, date_of, trading_day, zone
from oms.cli import up_metrics, up_service
from oms.cli.admin import schedule_change
from oms.cli.admin.administrator import administrator
from oms.cli.cluster import script
from oms.cli.cluster.copies import copies_of_schedule
from oms.cli.dates import trading_date
from oms.cli.options import Data, Json
from oms.cli.tables import print_tables, table
from oms.cli.up_service import services_files
from oms.datadir.cluster_file import read_cluster
from oms.datadir.processes import TIMETABLE
from oms.errors import CommandRejected
from oms.local.venue import LocalVenue
from oms.messages.directory_parts import RowSelection
from oms.messages.link import GetDirectory, Status, log_time_ns
from oms.messages.views import Directory
from oms.runtime.atomic_files import atomic_file, write_whole
from oms.service import installed
from oms.venue.timetable.timetable import Change, Timetable
from oms.venue.timetable.timetable_file import END, READ, UNCHANGED, read_timetable, suspension

_SHOWN: Final = 8  # changes: those of a day, and the next day's first ones
_ANSWER_S: Final = 5.0

app = typer.Typer(help="Set, show, suspend or resume the trading schedule.", no_args_is_help=True)


@app.command("set")
def set_timetable(
    data: Data,
    file: Annotated[
        Path,
        typer.Argument(
            help="The trading schedule, as a TOML file (docs/trading-days.md, Trading schedule)."
        ),
    ],
) -> None:
    """Install a trading schedule from a file.

    The day and the phases that are due are applied immediately. Halted instruments stay halted.

    Example: oms admin timetable set week.toml
    """
    with contextlib.closing(LocalVenue.open(data)) as venue, services_files(data):
        timetable = read_timetable(file, venue.folder.venue.time_zone)
        require_process(venue, "the trading schedule was not changed")
        schedule_change.check_groups(venue, file, timetable)
        schedule_change.check_open_day(venue, timetable)
        with atomic_file(venue.timetable) as installed:
            installed.write(file.read_bytes())
            up_service.own(venue.folder.path)  # The process must be able to read the new file.
        _void_commands_under_way(venue)
        schedule_change.mark(venue)
        up_metrics.keep(venue)
        _start_process(venue)
        schedule_change.print_outcome(venue)
    show(data)
    _print_copies(venue)


@app.command()
def show(
    data: Data,
    date: Annotated[
        str | None,
        typer.Option(
            help="Show the changes on this date, such as 2026-12-24 (default: the next changes)."
        ),
    ] = None,
    *,
    as_json: Json = False,
) -> None:
    """Show the next scheduled changes, in local time and UTC."""
    with contextlib.closing(_open_with_timetable(data)) as venue:
        timetable = read_timetable(venue.timetable, venue.folder.venue.time_zone)
        is_suspended = suspension(venue.timetable).exists()
        pid = venue.pids()[TIMETABLE]
        statuses = [status for status in venue.statuses().values() if status is not None]
        venues, is_day_open = _current_day(venue, statuses)
    now_ns = max((log_time_ns(one) for one in statuses if one.accepting), default=time.time_ns())
    if date is None:
        coming = timetable.coming_for(now_ns, venues, is_day_open=is_day_open)
        changes = list(islice(coming, _SHOWN))
    else:
        changes = timetable.changes_of(date_of(trading_date(date)))
    if as_json:
        found = {
            "time_zone": timetable.time_zone,
            "is_suspended": is_suspended,
            "pid": pid,
            "changes": [_as_json(change, timetable) for change in changes],
        }
        print(json.dumps(found, indent=2))
        return
    if is_suspended:
        print("the trading schedule is suspended; resume it with `oms admin timetable resume`")
    elif pid is None:
        # With several machines its process runs beside the operator's folder.
        starts = "start it with `oms admin timetable resume`"
        if not venue.folder.is_operators:
            starts = "start it with `oms up`"
        print(f"the timetable process is not running on this host; {starts}")
    if date is not None and not changes:
        name = timetable.holidays.get(date_of(trading_date(date)), "not a trading weekday")
        print(f"{date}: no trading ({name})")
        return
    _print_changes(changes, timetable)
    if ended := timetable.holidays_warning(now_ns):
        print(f"{ended}, so the venue opens on every trading weekday")
    today, _ = trading_day(now_ns, timetable.time_zone)
    if not venues:
        print("no node responds, so the list may include changes of a day that has already ended")
    elif not is_day_open and venues >= today:
        print(f"the trading day {venues} has ended, so no change is applied before the next one")
    elif venues > today:
        print(
            f"the venue's trading date is already {venues}, so no change is applied before"
            " that date"
        )


@app.command()
def suspend(data: Data) -> None:
    """Suspend the trading schedule until it is resumed."""
    with contextlib.closing(_open_with_timetable(data)) as venue:
        write_whole(suspension(venue.timetable), "")
        _void_commands_under_way(venue)
    print("the trading schedule is suspended, so days and phases only change manually")
    print("resume it with `oms admin timetable resume`")
    _print_copies(venue)


@app.command()
def resume(
    data: Data,
    *,
    end_halt: Annotated[
        bool,
        typer.Option(
            "--end-halt",
            help="End a halt of the market, and give each instrument its scheduled phase."
            " Instruments that you have halted by symbol stay halted.",
        ),
    ] = False,
) -> None:
    """Resume the trading schedule.

    Overdue changes of day and phase are applied immediately.
    """
    with contextlib.closing(_open_with_timetable(data)) as venue:
        require_process(venue, "the trading schedule was not resumed")
        if end_halt:
            schedule_change.end_halt(venue)
        suspension(venue.timetable).unlink(missing_ok=True)
        _start_process(venue)
    show(data)
    _print_copies(venue)


def _current_day(venue: LocalVenue, statuses: Sequence[Status]) -> tuple[int, bool]:
    """The trading date, and whether that day is open, from the most advanced node that responds.

    The date is 0 if no node responds.
    """
    request = GetDirectory(wanted=RowSelection())
    for status in sorted(statuses, key=attrgetter("applied_index"), reverse=True):
        with contextlib.suppress(NoAnswer, RequestRefused):
            found = venue.requests().ask(status.node_id, request, Directory, _ANSWER_S)
            return found.trading_date, found.is_day_open
    return 0, False


def _print_copies(venue: LocalVenue) -> None:
    if not venue.folder.is_operators:
        return
    path, is_suspended = venue.folder.path, suspension(venue.timetable).exists()
    if lines := copies_of_schedule(path, read_cluster(path), is_suspended=is_suspended):
        script.comment("the HTTP and gRPC gateways need the schedule for their calendar")
        script.print_commands(lines)


def require_process(venue: LocalVenue, what: str) -> None:
    """Raises: SettingsError if `_start_process` would lack the permission to start the unit."""
    if venue.folder.is_operators or venue.is_running:
        up_service.require_started(venue, TIMETABLE, what)


def _start_process(venue: LocalVenue) -> None:
    """Start the timetable's process: beside an operator's folder, or if the venue runs."""
    if venue.folder.is_operators or venue.leader(0) is not None:
        up_service.start(venue, [TIMETABLE])
    if venue.folder.is_operators and not installed.is_service(venue.folder.path):
        install = script.oms(f"install-systemd --data {shlex.quote(str(venue.folder.path))} --now")
        print("the timetable process runs until this host shuts down; to start it at boot, run:")
        print(f"  {script.as_root(install)}")


def _print_changes(changes: Sequence[Change], timetable: Timetable) -> None:
    made = table("", ("next", "date", timetable.time_zone, "UTC"), left=4)
    for change in changes:
        here, utc = _local_and_utc(change, timetable)
        made.add_row(
            change_name(change), f"{here:%a %Y-%m-%d}", f"{here:%H:%M:%S}", f"{utc:%a %H:%M:%S}"
        )
    print_tables(made)


def _as_json(change: Change, timetable: Timetable) -> dict[str, str | int]:
    here, utc = _local_and_utc(change, timetable)
    return {
        "trading_date": change.trading_date,
        "change": change_name(change._replace(group="")),
        "group": change.group,
        "local": here.isoformat(),
        "utc": utc.isoformat(),
    }


def _local_and_utc(change: Change, timetable: Timetable) -> tuple[datetime, datetime]:
    seconds = change.at_ns // NS
    there = datetime.fromtimestamp(seconds, zone(timetable.time_zone))
    return there, datetime.fromtimestamp(seconds, UTC)


def change_name(change: Change) -> str:
    if change.phase is None:
        return END
    if change.keeps_phases:
        return UNCHANGED
    return f"{change.phase.name} for {change.group}" if change.group else change.phase.name


def _open_with_timetable(data: Path) -> LocalVenue:
    venue = LocalVenue.open(data)
    if venue.timetable.exists():
        return venue
    raise CommandRejected(
        what=f"the venue in {venue.folder.path} has no trading schedule",
        why="its days and phases are only changed manually",
        do="write a schedule file, and install it with `oms admin timetable set FILE`",
        read=READ,
    )


def _void_commands_under_way(venue: LocalVenue) -> None:
    if venue.leader(0) is not None:
        with administrator(venue.folder.path) as session:
            session.login()
