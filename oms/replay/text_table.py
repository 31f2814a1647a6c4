"""Reads delimited text as a table of named columns.

Called by `conversions.py` and `lobster_book.py`. numpy parses a block of lines at once. If that
fails, the lines are split one by one, and `table.py` accepts more forms or names the invalid cell.
"""

import csv
import functools
import re
import warnings
from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple, TextIO

import numpy as np

from oms.replay.layout import SEPARATORS, cells_of
from oms.replay.refusal import MEND, refusal
from oms.replay.table import Block, Column, Table, column_name

BLOCK_CHARACTERS: Final = 1 << 21
HEAD_LINES: Final = 50  # among which the header is
_TEXT_WIDTH: Final = 40  # A block with a longer cell is split line by line.
_NUMBERS: Final = re.compile(r"price|size|amount|(bid|ask)_(px|sz)_\d+")
_TIMES: Final = re.compile(r"time|(local_)?timestamp|ts_event|ts_recv")
_NAME: Final = re.compile(r"[a-z_][\w.\[\]]*")
_NAMES_MIN: Final = 3
_DECIMAL_COMMA: Final = re.compile(r"\d,(\d{1,2}|\d{4,})(?!\d)|(?<!\d)0,\d")


class Header(NamedTuple):
    """The names of a text's columns. `lines` is the number of lines before the data."""

    separator: str
    names: list[str]
    lines: int


def find_header(lines: Sequence[str]) -> Header | None:
    """The line with the most column names above the data, which may follow a title."""
    found, most = None, _NAMES_MIN - 1
    for number, line in enumerate(lines[:HEAD_LINES], 1):
        for separator in SEPARATORS[:-1]:
            names = [column_name(cell) for cell in cells_of(line, separator)]
            count = sum(_NAME.fullmatch(name) is not None for name in names)
            if count > most and count >= sum(map(bool, names)) - 1:
                found, most = Header(separator, names, number), count
    return found


def text_table(head: list[str], file: TextIO, header: Header, name: str) -> Table:
    """The table of a text, whose first lines, `head`, have already been read from `file`."""
    return Table(name, header.names, functools.partial(_blocks, head, file, header, name))


def _blocks(
    head: list[str], file: TextIO, header: Header, name: str, wanted: Sequence[str]
) -> Iterator[Block]:
    first = header.lines + 1
    lines = head[header.lines :] + file.readlines(BLOCK_CHARACTERS)
    # 1,234 alone could have a thousands separator, so it is no evidence of decimal commas.
    has_commas = header.separator != "," and any(map(_DECIMAL_COMMA.search, lines))
    while lines:
        if has_commas:
            lines = [line.translate({ord(","): ".", ord("."): ","}) for line in lines]
        if (columns := _at_once(lines, header, wanted)) is not None:
            yield Block(name, columns, np.arange(first, first + len(lines)), "line")
        else:
            yield _line_by_line(lines, header, wanted, name, first)
        first += len(lines)
        lines = file.readlines(BLOCK_CHARACTERS)


def _at_once(lines: list[str], header: Header, wanted: Sequence[str]) -> dict[str, Column] | None:
    """Parse all lines with numpy; None if a line is unusual."""
    fields = [(str(place), "U1") for place in range(len(header.names))]
    sample = cells_of(lines[0], header.separator)
    if len(sample) != len(fields):
        return None
    for name in wanted:
        place = header.names.index(name)
        kind = f"U{_TEXT_WIDTH}"
        if _NUMBERS.fullmatch(name):
            kind = "f8"
        elif _TIMES.fullmatch(name) and sample[place].isdigit():
            kind = "i8"
        fields[place] = (str(place), kind)
    try:
        with warnings.catch_warnings():
            warnings.simplefilter("error")  # Older versions of numpy only warn about 1.5e15 as i8.
            rows = np.loadtxt(
                lines, np.dtype(fields), delimiter=header.separator, comments=None, quotechar='"',
                ndmin=1,
            )  # fmt: skip
    except (ValueError, Warning):
        return None
    columns = {name: rows[str(header.names.index(name))] for name in wanted}
    for name, column in columns.items():
        if column.dtype.kind == "U":
            width = int(np.char.str_len(column).max(initial=1))
            if width == _TEXT_WIDTH:
                return None
            columns[name] = column.astype(f"U{width}")
    return columns if len(rows) == len(lines) else None  # An unclosed quote swallows lines.


def _line_by_line(
    lines: list[str], header: Header, wanted: Sequence[str], name: str, first: int
) -> Block:
    places = [header.names.index(column) for column in wanted]
    width = max(place for place, column in enumerate(header.names) if column) + 1
    reader = csv.reader(lines, delimiter=header.separator, skipinitialspace=True)
    rows, numbers = [], []
    for line in range(first, first + len(lines)):
        try:
            row = next(reader)
        except csv.Error as error:
            raise refusal(name, f"line {line} cannot be read: {error}", MEND) from error
        if first + reader.line_num - 1 != line:
            raise refusal(name, f"line {line} has a quote that is never closed", MEND)
        if not "".join(row).strip():
            continue
        if len(row) < width or "".join(row[len(header.names) :]).strip():
            raise refusal(name, f"line {line} has {len(row)} columns, not {width}", MEND)
        cells = [row[place] for place in places]
        if column_name(cells[0]) == wanted[0]:
            continue  # Files that were joined repeat their header.
        if max(map(len, cells)) > 4 * _TEXT_WIDTH:
            raise refusal(name, f"line {line} has a value that is too long", MEND)
        rows.append(cells)
        numbers.append(line)
    columns = {column: np.array([row[at] for row in rows], str) for at, column in enumerate(wanted)}
    return Block(name, columns, np.array(numbers, np.int64), "line")
