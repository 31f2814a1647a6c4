"""Writes the fills, trades or orders of a log file to Parquet, without a reporting database."""

from pathlib import Path

from oms.cli.progress import progress
from oms.cli.report.interrupts import NOTHING_WRITTEN, interruptible
from oms.cli.report.output import output, require_pyarrow
from oms.cli.report.selection import Catalog, Filters, period_note, selection
from oms.cli.texts import say
from oms.venue.history.export.reading import read_log
from oms.venue.history.log_files import LogFile
from oms.venue.history.reading.described import changes_rows, described
from oms.venue.history.reading.reports import REPORTS
lazy from oms.venue.history.export.columns import Columns
lazy from oms.venue.history.reading.parquet import parquet_writer


class NeedsTablesError(Exception):
    """Only a database has the rows: for contract terms, or for a day that later events follow."""


def export_parquet(name: str, log: Path, filters: Filters, out: Path) -> None:
    """Write the report `name`. Temporary files go beside `out`.

    Raises: SettingsError, NeedsTablesError.
    """
    require_pyarrow()
    with interruptible(NOTHING_WRITTEN), output(out) as file:
        source = LogFile(log)
        if changes_rows(source.header.description):
            raise NeedsTablesError
        report = described(REPORTS[name], source.header.description)
        with progress("reading the log", "bytes") as on_progress:
            history = read_log(source, out.parent, on_progress)
        with history:
            catalog = Catalog(history.accounts, history.symbols, history.default_date)
            wanted, row_count = selection(catalog, name, filters), 0
            if history.is_later_than(wanted):
                raise NeedsTablesError
            with (
                progress(f"writing {name}", "blocks") as on_progress,
                parquet_writer(file.buffer, report) as write,
            ):
                found = Columns(
                    history, wanted, on_progress, is_scaled=bool(report.scaled_decimals)
                )
                for columns in found.of_report(name):
                    write(columns)
                    row_count += len(columns[0])
    if not row_count:
        dates = [date for date in history.dates if date]
        say(f"{name}: no rows{period_note(wanted, dates, 'log')}")
