"""The verbs of `oms report` that read the tables; what needs an engine is imported late."""

import contextlib
import inspect
import sqlite3
import sys
import tempfile
from collections.abc import Iterator
from itertools import chain, islice
from pathlib import Path
from typing import Annotated, Final, NamedTuple

import typer

from oms.cli.options import declare_parameters
from oms.cli.report.command import ReportCommand
from oms.cli.report.member_files import new_folder, write_members
from oms.cli.report.output import FORMS, TABLE_ROWS_MAX, Rows, output
from oms.cli.report.places import (
    Data,
    File,
    Partial,
    ReportPaths,
    Where,
    doubt,
    in_venue_zone,
    path_of,
    refuse_damaged,
    refuse_scaled,
    require_days,
    wrong,
)
from oms.cli.report.selection import Filters, catalog_of, period_note, selection
from oms.cli.report.spool import spooled_output
from oms.cli.texts import say
from oms.errors import StorageError
from oms.venue.history.checks import AS_WRITTEN, CHECKS, damaged, faults
from oms.venue.history.gaps import missing_days
from oms.venue.history.queries.progress import covered_dates
from oms.venue.history.reading.cells import Value
from oms.venue.history.reading.described import described, stored_description
from oms.venue.history.reading.reports import (
    REPORTS,
    STATEMENT,
    Report,
    missing,
    order_selection,
    rows,
)
from oms.venue.history.safe_text import date_text
from oms.venue.history.store import DamagedStateError, Store, is_older

FAULTS_SHOWN: Final = 5
# These reports need no database to be written from a log file to Parquet.
EXPORTED: Final = ("fills", "trades", "orders")
_ENDINGS: Final = {
    ".csv": "csv", ".json": "json", ".jsonl": "json", ".ndjson": "json", ".parquet": "parquet",
    ".pq": "parquet",
}  # fmt: skip
# Endings of formats that are not written here: programs would take such a file for damaged.
_OTHER_FORMS: Final = frozenset((
    ".xlsx", ".xlsm", ".xlsb", ".xls", ".ods", ".numbers", ".feather", ".arrow",
    ".ipc", ".orc", ".avro", ".h5", ".hdf", ".hdf5", ".nc", ".npy", ".npz", ".pkl", ".pickle",
    ".mat", ".dta", ".sav", ".rds", ".tsv", ".tab", ".xml", ".html", ".htm", ".md", ".yaml", ".yml",
    ".toml", ".pdf", ".docx", ".db", ".sqlite", ".sqlite3", ".duckdb", ".sql", ".gz", ".bz2", ".xz",
    ".zst", ".lz4", ".zip", ".7z", ".tar", ".tgz",
))  # fmt: skip
_MORE_HELP: Final = {
    "statement": "\n\nWithout --account, --out names a new directory, which gets the statements and"
    " the fees of all members.\n\nExample: oms report statement --date 2026-12-22 --out DIR"
}

app = typer.Typer()

Day = Annotated[
    str | None,
    typer.Option(
        "--date",
        help="The trading date, such as 2026-12-22 (default: the current or last trading day).",
    ),
]
From = Annotated[str | None, typer.Option("--from", help="The first trading date of a range.")]
To = Annotated[str | None, typer.Option("--to", help="The last trading date of a range.")]
Account = Annotated[str | None, typer.Option(help="Include only this account.")]
Symbol = Annotated[str | None, typer.Option(help="Include only this instrument.")]
Form = Annotated[
    str | None,
    typer.Option(
        "--format",
        help="The output format: table, csv, json or parquet (default: chosen by the extension"
        " of --out; otherwise a table on a terminal and CSV in a pipe).",
    ),
]
Out = Annotated[
    Path | None, typer.Option(help="Write to this new file instead of standard output.")
]


class Asked(NamedTuple):
    """All options of reports, as Typer reads them; each verb has those that it can use."""

    data: Data = None
    store: Where = None
    file: File = None
    date: Day = None
    from_: From = None
    to: To = None
    account: Account = None
    symbol: Symbol = None
    form: Form = None
    out: Out = None
    partial: Partial = False


def _add(name: str, *lacks: str) -> None:
    """Add the verb for the report `name`. `lacks`: other options than filters that it lacks."""
    report = REPORTS[name]
    lacks += tuple(option for option in ("account", "symbol") if option not in report.filters)

    def verb(**given: str | Path | bool | None) -> None:
        _write_report(name, Asked(**given))  # type: ignore[arg-type]  # Typer has converted them

    options = inspect.signature(Asked).parameters.values()
    declare_parameters(verb, [option for option in options if option.name not in lacks])
    app.command(name, cls=ReportCommand, help=report.summary + _MORE_HELP.get(name, ""))(verb)


for _name in REPORTS:
    if _name != "order":  # The report `order` also has an argument.
        _add(_name, *(("file",) if _name == "processes" else ()))


@app.command(cls=ReportCommand)
def order(
    name: Annotated[
        str | None, typer.Argument(help="Any order ID or client order ID that the order has had.")
    ] = None,
    data: Data = None, store: Where = None, file: File = None, date: Day = None,
    from_: From = None, to: To = None, symbol: Symbol = None, form: Form = None,
    out: Out = None, *, partial: Partial = False,
) -> None:  # fmt: skip
    """Show the complete history of one order, or the order events of an instrument's day.

    The history of a linked order includes the other orders of its link. A rejected order has no
    order ID, so specify its client order ID. With --symbol instead of an ID, the report lists the
    day's events of all orders in that instrument, order by order.

    Example: oms report order 4711
    """
    if name and (date or from_ or to or symbol):
        raise wrong(
            "an order's ID cannot be combined with a date or --symbol",
            "omit the ID to list the events of all selected orders",
        )
    if not name and not symbol:
        raise wrong("an order's ID or --symbol is required", "add one of them")
    asked = Asked(data, store, file, date, from_, to, None, symbol, form, out, partial)
    _write_report("order", asked, name or "")


@app.command(cls=ReportCommand)
def check(
    data: Data = None, store: Where = None, file: File = None, *, partial: Partial = False
) -> None:
    """Check that the reporting database is intact and reconciles.

    If a check fails, the command prints where, and exits with code 1.
    """
    places, is_right = ReportPaths(data, store, file, partial), True
    try:
        tables = _current_tables(places)
    except (sqlite3.DatabaseError, DamagedStateError):  # The check names the damaged tables.
        tables = Store(path_of(places), is_read_only=True)
    with tables.last_read():
        for name in (AS_WRITTEN, *CHECKS):
            found = (
                damaged(tables.db) if name == AS_WRITTEN else faults(tables.db, name, FAULTS_SHOWN)
            )
            print(f"{'no ' if found else 'yes'}  {name}{': ' if found else ''}{', '.join(found)}")
            is_right = is_right and not found
        if is_right:
            require_days(missing_days(tables.db), is_partial=partial)
    if not is_right:
        raise typer.Exit(1)


def _write_report(name: str, asked: Asked, order: str = "") -> None:
    form = form_for(asked.form, asked.out)
    places = ReportPaths(asked.data, asked.store, asked.file, asked.partial)
    filters = Filters(asked.date, asked.from_, asked.to, asked.account, asked.symbol)
    is_directory = asked.out is not None and asked.out.suffix.lower() not in _ENDINGS
    if name == "statement" and asked.account is None and asked.out and is_directory:
        _write_statements(places, filters, asked.out, form)
        return
    if name in EXPORTED and form == "parquet" and asked.out and asked.file and not asked.store:
        from oms.cli.report.export import NeedsTablesError, export_parquet

        with contextlib.suppress(NeedsTablesError):
            export_parquet(name, asked.file, filters, asked.out)
            return
        with tempfile.TemporaryDirectory(prefix="quorate-report-") as directory:
            _write_report(name, asked._replace(store=Path(directory)))
        return
    with output(asked.out) as file, _open_tables(places, name) as store:
        if places.data is None and places.file is None:
            _require_complete(store, is_partial=asked.partial)
        table: list[tuple[Value, ...]] = []
        selected = _selected_rows(store.db, name, filters, order, is_partial=asked.partial)
        with spooled_output(), store.last_read(), selected as (report, found):
            if form == "table":  # A table depends on the terminal, so it is not spooled.
                table += islice(found, TABLE_ROWS_MAX + 1)
            else:
                FORMS[form](file if asked.out else sys.stdout, report, found)
        if form == "table":
            FORMS[form](file, in_venue_zone(report, places), iter(table))


def _write_statements(places: ReportPaths, filters: Filters, out: Path, form: str) -> None:
    """Write the statements and the fees of all members into a new directory."""
    with new_folder(out) as folder, _open_tables(places, "statement") as store:
        if places.data is None and places.file is None:
            _require_complete(store, is_partial=places.is_partial)
        with store.last_read():
            db = store.db
            period = selection(catalog_of(db, STATEMENT), "all statements", filters)
            require_days(missing(db, STATEMENT, period), is_partial=places.is_partial)
            report = described(STATEMENT, stored_description(db))
            count = write_members(db, report, period, folder, form)
            if not count:
                why = f"there is no statement{period_note(period, covered_dates(db))}"
                raise wrong(why, "choose the date of a trading day")
    print(f"{out}: {count:,} statement{'s' * (count > 1)}")


@contextlib.contextmanager
def _selected_rows(
    db: sqlite3.Connection, name: str, filters: Filters, order: str, *, is_partial: bool
) -> Iterator[tuple[Report, Rows]]:
    description = stored_description(db)
    if name == "admin":
        refuse_scaled(description)
    report = described(REPORTS[name], description)
    catalog = catalog_of(db, REPORTS[name])
    wanted = order_selection(order) if order else selection(catalog, name, filters)
    require_days(missing(db, REPORTS[name], wanted), is_partial=is_partial)
    with contextlib.closing(rows(db, report, wanted)) as found:
        first = next(found, None)
        if first is None and order:
            raise wrong(f"there is no order {order}", "list the orders with `oms report orders`")
        if first is None:
            say(f"{name}: no rows{period_note(wanted, covered_dates(db))}")
        yield report, chain(() if first is None else (first,), found)


def _require_complete(store: Store, *, is_partial: bool) -> None:
    """Every complete update ends by storing the current balances."""
    reached = store.progress()
    if reached is not None and store.balanced_index >= reached.log_index:
        return
    end = "is empty"
    if reached is not None:
        day = f" on {date_text(reached.trading_date)}" if reached.trading_date else ""
        end = f"ends at log index {reached.log_index:,}{day}"
    why = f"the reporting database {end}, and its last update is not complete"
    doubt(why, "add --data DIR or --file LOG to complete it", is_partial=is_partial)


def form_for(form: str | None, out: Path | None) -> str:
    """The given format, or the file ending's; else a table, and CSV for a program."""
    if form is not None and form not in FORMS:
        raise wrong(f"{form!r} is not a supported format", f"use one of {', '.join(FORMS)}")
    if form == "parquet" and out is None:
        raise wrong("Parquet is a binary format and cannot be printed", "name a file with --out")
    if form == "table" and out is not None:
        raise wrong(
            "the table format cannot be written to a file", "use --format csv or json with --out"
        )
    if form is not None:
        if out is not None and _ENDINGS.get(out.suffix.lower(), form) != form:
            say(f"{out} is written in the format {form}, although its extension is {out.suffix}")
        return form
    if out is None:
        return "table" if sys.stdout.isatty() else "csv"
    ending = out.suffix.lower()
    if ending in _OTHER_FORMS:
        cure = (
            "use the extension .csv, .json or .parquet, which spreadsheets, pandas and"
            " databases can import"
        )
        raise wrong(f"the file format {out.suffix} is not supported", cure)
    return _ENDINGS.get(ending, "csv")


@contextlib.contextmanager
def _open_tables(places: ReportPaths, name: str) -> Iterator[Store]:
    try:
        with contextlib.closing(_current_tables(places, name)) as store:
            refuse_damaged(store.path)
            yield store
    except sqlite3.DatabaseError as error:
        do = "find the damaged tables with `oms report check`, or run `oms report rebuild`"
        raise wrong(f"cannot read the reporting database: {error}", do, StorageError) from error


def _current_tables(places: ReportPaths, name: str = "") -> Store:
    """The tables, brought up to the log; without a log they are read as they are."""
    path = path_of(places)
    if places.data is None and places.file is None and not is_older(path):
        return Store(path, is_read_only=True)
    from oms.cli.report.tables import for_reading

    return for_reading(places, with_process_logs=name == "processes")
