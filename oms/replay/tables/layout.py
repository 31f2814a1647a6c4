"""Finds the layout of LOBSTER's files: separator, header, order of the columns.

Called by `table_file.py` with the first lines. Pure. It tries all layouts and takes the one under
which most lines are valid messages. If there is none, the error names what the file seems to be.
"""

import re
from collections import Counter
from collections.abc import Sequence
from typing import Final

import msgspec

from oms.config import SettingsError
from oms.replay.lobster import COLUMNS, WrongCell, parse_cells
from oms.replay.refusal import DO, printed, refusal
from oms.replay.tables.header import Header
from oms.replay.tables.instruments import IDENTIFIERS
from oms.replay.tables.table import column_name
from oms.runtime.datafiles.text import SEPARATORS, cells_of

EXTRA_COLUMNS_MAX: Final = 1  # after the six: the market participant
LEVEL_COLUMNS: Final = 4  # in LOBSTER's orderbook files: price and size of both sides
_LEVEL_NAMES: Final = ("ask_px", "ask_sz", "bid_px", "bid_sz")
_TITLE_CELLS_MAX: Final = 2
_WITH_MESSAGES: Final = (
    "use the matching message file, which has `message` in its name, and give this file with "
    "orderbook= or --orderbook"
)
_NUMBER: Final = re.compile(r"\s*[+-]?\d[\d.,]*(e[+-]?\d+)?\s*", re.ASCII | re.IGNORECASE)
# Usual names of the columns, in lower case letters alone.
_NAMES: Final = (
    {"time", "timestamp", "seconds", "times", "ts"},
    {"type", "eventtype", "event", "messagetype", "msgtype", "kind"},
    {"orderid", "id", "order", "orderreference", "orderref", "ordernumber", "oid"},
    {"size", "quantity", "qty", "volume", "shares", "vol"},
    {"price", "px"},
    {"direction", "dir", "side", "buysell", "buysellindicator", "tradedirection"},
)


class Layout(msgspec.Struct, frozen=True):
    """The places of a line's six cells, in the order of COLUMNS."""

    separator: str
    columns: tuple[int, ...]
    width: int  # cells of a line
    header_lines: int


PLAIN: Final = Layout(",", tuple(range(len(COLUMNS))), len(COLUMNS), 0)


def message_header(lines: Sequence[str], name: str) -> Header:
    """Name the columns of a message file that begins with these lines. Raises: SettingsError."""
    layout = find_layout(lines, name)
    written = _header([cells_of(line, layout.separator) for line in lines[: layout.header_lines]])
    width = max(layout.width, max(layout.columns) + 1)
    names = _renamed((written + [""] * width)[:width], layout.columns)
    return Header(layout.separator, names, layout.header_lines, is_numbered=True)


def message_names(names: Sequence[str]) -> list[str] | None:
    """Name the columns of a Parquet file if they are those of a message file.

    A table with a column `side` is a table of orders, whose prices are decimal numbers.
    """
    letters = _names(list(names))
    places = [[at for at, name in enumerate(letters) if name in known] for known in _NAMES]
    if all(len(place) == 1 for place in places) and "side" not in names:
        return _renamed(names, [place[0] for place in places])
    is_unnamed = set(letters) <= {"", "column", "f"}  # as in pandas, Polars and pyarrow
    if is_unnamed and 0 <= len(names) - len(COLUMNS) <= EXTRA_COLUMNS_MAX:
        return _renamed(names, range(len(COLUMNS)))
    return None


def _renamed(written: Sequence[str], places: Sequence[int]) -> list[str]:
    """Put COLUMNS at these places. Of the other names, keep those that identify an instrument."""
    names = [one if one in IDENTIFIERS else "" for one in map(column_name, written)]
    for column, place in zip(COLUMNS, places, strict=True):
        names[place] = column
    return names


def orderbook_header(lines: Sequence[str], name: str) -> Header:
    """Name the columns of an order book file, which may have a header. Raises: SettingsError."""
    for above, line in enumerate(lines):
        for separator in SEPARATORS:
            cells = cells_of(line, separator)
            while cells and not cells[-1].strip():
                cells.pop()
            numbers = sum(_NUMBER.fullmatch(cell) is not None for cell in cells)
            is_counted = [cell.strip() for cell in cells if cell] == [
                str(place) for place in range(sum(map(bool, cells)))
            ]
            if len(cells) >= LEVEL_COLUMNS and not is_counted and 2 * numbers >= len(cells):
                return Header(separator, orderbook_names(len(cells), name), above)
    why = "the order book file has no lines with an ask price, ask size, bid price and bid size"
    raise refusal(name, why, "use LOBSTER's file with `orderbook` in its name")


def orderbook_names(width: int, name: str) -> list[str]:
    """Name the columns by their places. The first may be an index. Raises: SettingsError."""
    depth, extra = divmod(width, LEVEL_COLUMNS)
    if extra > 1 or not depth:
        why = f"the order book file has {width} columns, not four for each level"
        raise refusal(name, why, "give the message file first, then the order book file")
    names = [f"{cell}_{level + 1}" for level in range(depth) for cell in _LEVEL_NAMES]
    return ["index"] * extra + names


def count_wrong(row: list[str], layout: Layout) -> str:
    """The error in the number of a line's cells; empty: none."""
    least = max(layout.columns) + 1
    if len(row) < least or any(cell.strip() for cell in row[layout.width :]):
        return f"has {len(row)} columns, not {layout.width}"
    return ""


def wrong_cell(error: WrongCell, layout: Layout, line: int) -> str:
    place = layout.columns[error.column] + 1
    where = f"line {line}, column {place} ({COLUMNS[error.column]})"
    return f"{where} is {printed(error.text)}, not {error.expected}"


def find_layout(lines: Sequence[str], name: str) -> Layout:
    """The layout under which most lines are messages. Raises: SettingsError without any."""
    found: list[tuple[int, Layout]] = []
    for separator in SEPARATORS:
        rows = [cells_of(line, separator) for line in lines]
        header_lines = _header_lines(rows)
        data = [row for row in rows[header_lines:] if row]
        width = Counter(len(row) for row in data).most_common(1)[0][0] if data else 0
        for columns in _candidates(_header(rows[:header_lines]), data, width):
            layout = Layout(separator, columns, width, header_lines)
            found.append((sum(_is_message(row, layout) for row in data), layout))
    count, layout = max(found, key=lambda one: one[0], default=(0, PLAIN))
    if not count:
        raise _what_it_is(lines, name)
    return layout


def _header_lines(rows: list[list[str]]) -> int:
    """How many lines precede the first with numbers. A row 0, 1, 2, ... counts as a header."""
    for number, row in enumerate(rows):
        cells = [cell.strip() for cell in row]
        named = cells[1:] if cells and not cells[0] else cells
        if named == [str(place) for place in range(len(named))] and len(named) >= len(COLUMNS):
            continue
        if sum(_NUMBER.fullmatch(cell) is not None for cell in cells) >= len(COLUMNS) // 2:
            return number
    return len(rows)


def _header(head: list[list[str]]) -> list[str]:
    """The last line before the numbers that can name the columns; []: none."""
    # A spreadsheet pads a title with empty cells.
    wide = [row for row in head if len(row) >= len(COLUMNS)]
    return next((row for row in reversed(wide) if sum(map(bool, row)) > _TITLE_CELLS_MAX), [])


def _names(header: list[str]) -> list[str]:
    """The names of the columns, in lower case letters alone."""
    return [re.sub(r"[\W\d_]", "", cell.lower()) for cell in header]


def _candidates(header: list[str], data: list[list[str]], width: int) -> list[tuple[int, ...]]:
    """Possible places of the six columns: those with the header's names, else LOBSTER's order,
    unless the header gives other names to more than one of them.
    """
    names = _names(header)
    places = [[at for at, name in enumerate(names) if name in known] for known in _NAMES]
    if all(len(place) == 1 for place in places):
        return [tuple(place[0] for place in places)]
    shifts = [0] if 0 <= width - len(COLUMNS) <= EXTRA_COLUMNS_MAX else []
    if 1 <= width - len(COLUMNS) <= 1 + EXTRA_COLUMNS_MAX and _has_index(header, data[0]):
        shifts.append(1)
    usual = [tuple(range(shift, shift + len(COLUMNS))) for shift in shifts]
    return [one for one in usual if not any(names) or len(_misnamed(names, one)) <= 1]


def _misnamed(names: list[str], columns: tuple[int, ...]) -> list[str]:
    """The COLUMNS for which the header has another name at these places."""
    named = zip(COLUMNS, _NAMES, columns, strict=True)
    return [column for column, known, at in named if at >= len(names) or names[at] not in known]


def _has_index(header: list[str], row: list[str]) -> bool:
    """Whether the first column has line numbers, or the whole seconds of a time."""
    is_counted = row[0].strip() in ("0", "1") or (bool(header) and not header[0].strip())
    return is_counted or any(point in row[1] for point in ".,")


def _is_message(row: list[str], layout: Layout) -> bool:
    if count_wrong(row, layout):
        return False
    try:
        parse_cells([row[place] for place in layout.columns])
    except WrongCell:
        return False
    return True


def _what_it_is(lines: Sequence[str], name: str) -> SettingsError:
    """The error that explains why no line is a message."""
    rows_of = [[cells_of(line, one) for line in lines] for one in SEPARATORS[:-1]]  # no blanks
    rows = max(rows_of, key=lambda rows: max((len(row) for row in rows), default=0))
    start = _header_lines(rows)
    line, row = next(
        ((at, row) for at, row in enumerate(rows[start:], start + 1) if row), (0, list[str]())
    )
    if not row:
        return refusal(name, f"the file has no lines with the columns {', '.join(COLUMNS)}")
    header = " ".join(rows[start - 1]).lower() if start else ""
    is_of_numbers = all(_NUMBER.fullmatch(cell) for cell in row)
    if ("bid" in header and "ask" in header) or (is_of_numbers and len(row) % LEVEL_COLUMNS == 0):
        why = f"the {len(row)} columns are price levels, as in a LOBSTER orderbook file, not orders"
        return refusal(name, why, _WITH_MESSAGES)
    names = set(_names(_header(rows[:start])))
    missing = [column for column, known in zip(COLUMNS, _NAMES, strict=True) if not known & names]
    if names and missing:
        why = f"the header does not identify the columns {', '.join(missing)}"
        return refusal(name, why, f"name the columns {', '.join(COLUMNS)}, in any order")
    if is_of_numbers and _is_message([".".join(row[:2]), *row[2:]], PLAIN):
        why = f"line {line} uses commas both between columns and as the decimal separator"
        return refusal(
            name, why, "save the file with `;` between the columns, or with decimal points"
        )
    if wrong := count_wrong(row, PLAIN):
        return refusal(name, f"line {line} {wrong}: {', '.join(COLUMNS)}", DO)
    try:
        parse_cells(row)
    except WrongCell as error:
        return refusal(name, wrong_cell(error, PLAIN, line), DO)
    return refusal(name, f"the columns of the file are not {', '.join(COLUMNS)}", DO)
