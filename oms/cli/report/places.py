"""Options of `oms report` that name a log and the folder of its tables, and errors about them."""

import contextlib
from collections.abc import Iterable
from pathlib import Path
from typing import Annotated, Final, NamedTuple

import typer

from oms.admin.suggestions import there_are
from oms.cli.options import VENUE
from oms.cli.texts import say
from oms.config import SettingsError
from oms.datadir.folder import VENUE_FILE, open_unchecked, read_venue
from oms.errors import InvalidArgument, StorageError
from oms.venue.history import damage_mark, gaps
from oms.venue.history.gaps import MissingDays
from oms.venue.history.log_header import Description
from oms.venue.history.reading.reports import Report
from oms.venue.history.safe_text import date_text
from oms.venue.history.store import FILE, tables_of

_READ: Final = "docs/reports.md"


Data = Annotated[Path | None, VENUE]
Where = Annotated[
    Path | None,
    typer.Option(
        "--store",
        help="The directory of the reporting database (default: history in the data directory).",
    ),
]
File = Annotated[
    Path | None,
    typer.Option(
        "--file",
        help="Read this file from `Market.save` or `oms log export --raw`, not a venue's log.",
    ),
]
Partial = Annotated[
    bool,
    typer.Option(
        "--partial",
        help="Accept a result that may be incomplete, because nodes or trading days are missing.",
    ),
]


class ReportPaths(NamedTuple):
    """Shape: a venue's folder, a folder for the tables, a log's file; None: not given."""

    data: Path | None
    store: Path | None
    file: Path | None
    is_partial: bool = False  # The user accepts a result that may be incomplete.


def path_of(places: ReportPaths) -> Path:
    if places.store is not None:
        return places.store / FILE
    if places.data is not None:
        return tables_of(places.data)
    if places.file is not None:
        do = "add --store DIR, or write fills, trades or orders with --out FILE.parquet"
        raise wrong("--file requires a directory for the reporting database", do)
    raise wrong(
        "no venue was specified",
        "add --data DIR, set OMS_DATA, or add --file FILE with --store DIR",
    )


def in_venue_zone(report: Report, places: ReportPaths) -> Report:
    """The report with the zone of the venue whose log or database it reads.

    A log file has its own zone. A venue's database has none, so a copy elsewhere stays in UTC.
    """
    if places.file is not None:
        return report
    if places.data is not None:
        return report._replace(time_zone=open_unchecked(places.data).venue.time_zone)
    path = path_of(places).resolve()
    data = path.parent.parent
    if tables_of(data) == path:
        with contextlib.suppress(SettingsError):  # The reader may have access only to the database.
            return report._replace(time_zone=read_venue(data / VENUE_FILE).time_zone)
    return report


def wrong(why: str, do: str, kind: type[SettingsError] = InvalidArgument) -> SettingsError:
    return kind(what="cannot create the report", why=why, do=do, read=_READ)


def warn_of(missing: Iterable[MissingDays]) -> None:
    for days in missing:
        say(f"warning: {days.sentence()}; see {gaps.READ}")


def require_days(missing: Iterable[MissingDays], *, is_partial: bool) -> None:
    """Raises: StorageError, unless no day is missing or the user accepts a partial result."""
    for days in missing:
        do = "choose other dates, or move the archived days back and run `oms report rebuild`"
        doubt(days.sentence(), do, is_partial=is_partial)


def doubt(why: str, do: str, *, is_partial: bool) -> None:
    """Warn of a partial result that the user has accepted. Otherwise, raises: StorageError."""
    if not is_partial:
        raise StorageError(
            what="the result may be incomplete",
            why=why,
            do=f"{do}; to accept an incomplete result, add --partial",
            read=gaps.READ,
        )
    say(f"warning: {why}, so the result may be incomplete")


def refuse_damaged(database: Path) -> None:
    """Raises: StorageError if the daily check has found damage."""
    if damage_mark.exists(database):
        why = f"the reporting database is damaged: {damage_mark.WHY}"
        raise wrong(why, damage_mark.REMEDY, StorageError)


def refuse_scaled(description: Description) -> None:
    """Raises: SettingsError for a scaled log, in a report that has only a venue's units."""
    if description.units is not None:
        raise wrong(
            f"the log has {description.units}, which this report cannot represent",
            "use one of the reports fills, orders, order, trades, statement, market and book",
        )


def no_day(day: int, days: list[int]) -> SettingsError:
    """The error for a day that the log does not have; it lists the others."""
    known = there_are(map(date_text, days), "")
    return wrong(
        f"the log has no trading day {date_text(day)}".rstrip(), f"choose another --date; {known}"
    )
