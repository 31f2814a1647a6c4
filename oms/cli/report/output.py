"""Writes reports as a table, CSV, JSON or Parquet.

Called by `reports.py`. Promises: existing files are never overwritten, and no incomplete one is
left; texts of users are no formula in a spreadsheet and no command to a terminal.
"""

import contextlib
import csv
import io
import os
import sys
from collections.abc import Iterator
from datetime import datetime
from itertools import islice
from pathlib import Path
from typing import BinaryIO, Final, TextIO, cast

import msgspec

from oms.admin.trading_day import zone
from oms.cli.report.places import wrong
from oms.cli.texts import say
from oms.runtime.output_files import new_file
from oms.venue.history.reading.cells import Holds, Value, formatter
from oms.venue.history.reading.reports import Report
from oms.venue.history.safe_text import inert, plain

TABLE_ROWS_MAX: Final = 10_000  # a table is aligned in memory; longer reports: csv or json
ROWS_AT_ONCE: Final = 65_536  # in a batch of Parquet
_PLACES_MIN: Final = 2  # decimals of a column that has any
_EMPTY: Final = frozenset(("", "0"))
_DAY, _MILLISECOND = 10, 23  # their ends in a time's text
_OPEN_FILES: Final = Path("/proc/self/fd")

Rows = Iterator[tuple[Value, ...]]


def _write_csv(file: TextIO, asked: Report, found: Rows) -> None:
    texts = formatter(asked.columns.values(), inert, asked.decimals, empty="")
    rows, commas = csv.writer(file, lineterminator="\n"), len(asked.columns) - 1
    rows.writerow(asked.columns)
    for cells in map(texts, found):
        line = ",".join(cast("list[str]", cells))
        # The csv module is slow, and only quotes need it. `inert` has escaped all line breaks.
        if line and line.count(",") == commas and '"' not in line:
            file.write(f"{line}\n")
        else:
            rows.writerow(cells)


def _write_json(file: TextIO, asked: Report, found: Rows) -> None:
    """A line for each row; amounts and ids are text, so that no digit is lost."""
    names, texts = list(asked.columns), formatter(asked.columns.values(), str, asked.decimals)
    encode = msgspec.json.Encoder().encode
    for row in found:
        line = dict(zip(names, texts(row), strict=True))
        file.write(f"{encode(line).decode()}\n")


def _print_table(_: TextIO, asked: Report, found: Rows) -> None:
    """Without columns that are wide, empty, or one date in all rows: a terminal is narrow."""
    from oms.cli.tables import print_tables, table

    texts = formatter(asked.columns.values(), plain, asked.decimals)
    cells: list[list[str]] = []
    for row in found:
        if len(cells) >= TABLE_ROWS_MAX:
            why = f"the report has more than {TABLE_ROWS_MAX:,} rows, which is too many for a table"
            raise wrong(why, "use --format csv, or write a file with --out FILE")
        cells.append([text or "" for text in texts(row)])
    if not cells:
        return
    names, kinds = list(asked.columns), list(asked.columns.values())
    used = [at for at in range(len(names)) if any(row[at] not in _EMPTY for row in cells)]
    used = [at for at in used if names[at] not in asked.wide or _dates_differ(kinds[at], at, cells)]
    times = [at for at in used if kinds[at] is Holds.TIME]
    _shorten_times(cells, times, asked.time_zone)
    amounts = [at for at in used if kinds[at] is Holds.AMOUNT]
    places = {at: max(len(row[at].partition(".")[2]) for row in cells) for at in amounts}
    for row_cells in cells:
        for at in amounts:
            row_cells[at] = _align_point(row_cells[at], places[at])
    made = table("", ())
    for at in used:
        is_number = kinds[at] in {Holds.AMOUNT, Holds.NUMBER}
        made.add_column(names[at], justify="right" if is_number else "left", no_wrap=True)
    for row_cells in cells:
        made.add_row(*(row_cells[at] for at in used))
    print_tables(made)
    if times:
        say(f"the times are in {asked.time_zone}")


def _shorten_times(cells: list[list[str]], columns: list[int], time_zone: str) -> None:
    """Convert times to a zone. The date and the UTC offset are kept only if there are several."""
    try:
        there = zone(time_zone)
    except ValueError as error:
        raise wrong(str(error), "use --format csv, whose times are in UTC") from error
    places = [(row, at) for row in cells for at in columns if row[at]]
    for row, at in places:
        row[at] = datetime.fromisoformat(row[at]).astimezone(there).isoformat("T", "milliseconds")
    start = 0 if len({row[at][:_DAY] for row, at in places}) > 1 else _DAY + 1
    end = None if len({row[at][_MILLISECOND:] for row, at in places}) > 1 else _MILLISECOND
    for row, at in places:
        row[at] = row[at][start:end]


def _dates_differ(kind: Holds, at: int, cells: list[list[str]]) -> bool:
    return kind is Holds.DATE and len({row[at] for row in cells if row[at]}) > 1


def _align_point(amount: str, places: int) -> str:
    if not amount or not places:
        return amount
    whole, _, rest = amount.partition(".")
    return f"{whole}.{rest:0<{max(places, _PLACES_MIN)}}"


def require_pyarrow() -> None:
    """Raises: SettingsError if Parquet files cannot be written."""
    try:
        import pyarrow.parquet  # noqa: F401
    except ImportError as error:
        do = "run `pip install pyarrow`, or use --format csv"
        raise wrong("the Parquet format requires pyarrow, which is not installed", do) from error


def _write_parquet(file: TextIO, asked: Report, found: Rows) -> None:
    require_pyarrow()
    from oms.venue.history.reading.parquet import columns_of, parquet_writer

    with parquet_writer(file.buffer, asked) as write:
        while columns := columns_of(asked.columns.values(), islice(found, ROWS_AT_ONCE)):
            write(columns)


FORMS: Final = {
    "table": _print_table, "csv": _write_csv, "json": _write_json, "parquet": _write_parquet,
}  # fmt: skip


@contextlib.contextmanager
def output(out: Path | None) -> Iterator[TextIO]:
    """The terminal, or a new file that gets its name when it is complete. Raises: SettingsError."""
    if out is None:
        yield sys.stdout
        return
    try:
        with _unnamed_until_complete(out) as file:
            text = io.TextIOWrapper(file, encoding="utf-8", newline="")
            yield text
            text.detach()  # This flushes the text, and leaves the file open.
    except FileExistsError as error:
        do = "name a new file with --out, or remove the existing one first"
        raise wrong(f"{out} already exists", do) from error
    except OSError as error:
        raise wrong(f"{out}: {error.strerror or error}", "name another file with --out") from error


@contextlib.contextmanager
def _unnamed_until_complete(out: Path) -> Iterator[BinaryIO]:
    """Like `new_file`, but not even a killed process leaves a temporary file.

    That requires Linux and a file system that has unnamed files. Raises: OSError.
    """
    descriptor = None
    if hasattr(os, "O_TMPFILE") and _OPEN_FILES.is_dir() and not os.path.lexists(out):
        with contextlib.suppress(OSError):
            descriptor = os.open(out.parent, os.O_TMPFILE | os.O_WRONLY, 0o600)
    if descriptor is None:
        with new_file(out) as file:
            yield file
        return
    with os.fdopen(descriptor, "wb") as file:
        yield file
        file.flush()
        os.fsync(descriptor)
        # Python follows the symbolic link only with `src_dir_fd`, which is otherwise unused.
        os.link(_OPEN_FILES / str(descriptor), out, src_dir_fd=descriptor)
