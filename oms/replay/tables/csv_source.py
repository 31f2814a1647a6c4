"""Reads delimited text as a table, for every format.

Called by `table_file.py`. The text is cut into blocks of complete lines. pyarrow or numpy parses a
clean block at once, and any other block is split line by line. The blocks are the same for all
three parsers, and an error quotes the original line, so results and errors are the same too.
"""

import functools
import re
import sys
import warnings
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Final, TextIO

import numpy as np

from oms.replay.refusal import MEND, refusal
from oms.replay.tables import arrow_source
from oms.replay.tables.columns import CellType, CellTypes, Columns, Texts, encoded, texts_of
from oms.replay.tables.header import Header
from oms.replay.tables.table import Block, Table, column_name
from oms.runtime.datafiles.limits import LINE_CHARACTERS_MAX, BeyondLimit, read_line
from oms.runtime.datafiles.text import cells_of
from oms.runtime.memory_limit import is_near_limit

BLOCK_CHARACTERS: Final = LINE_CHARACTERS_MAX // 2  # No line that is too long fits into a block.
ARROW_CHARACTERS_MIN: Final = 3 << 20  # For less text, importing pyarrow costs more than it saves.
_HEAD_LINES: Final = 200
_CELL_CHARACTERS_MAX: Final = 160
# pyarrow reserves over 1 GB of addresses, and aborts the process if it cannot start a thread.
_ARROW_ADDRESS_BYTES: Final = 2 << 30
_TEXT_WIDTH: Final = 40  # numpy would cut off a longer cell.
_TEXT: Final = f"U{_TEXT_WIDTH}"
_DTYPES: Final = {CellType.INTEGER: "i8", CellType.UNSIGNED: "u8", CellType.FLOAT: "f8"}
# 1,234 could have a thousands separator, so it is no evidence of decimal commas.
_DECIMAL_COMMA: Final = re.compile(r"\d,(\d{1,2}|\d{4,})(?!\d)|((?<!\d)0|\d{4}),\d")
_SWAP_MARKS: Final = str.maketrans(",.", ".,")
_POINT_ZERO: Final = re.compile(r'(?<![^,;\t| "\n])([+-]?\d+)\.0(?=[,;\t| "\n])')


class CsvSource:
    """A text that is read once. `head` has its first lines, from which the caller finds a header.

    `size` is the size of the file in bytes, or 0 if that is unknown.
    """

    def __init__(self, file: TextIO, name: str, size: int = 0) -> None:
        self._file = file
        self._name = name
        self._size = size
        self.head: list[str] = []
        characters = 0
        while len(self.head) < _HEAD_LINES and characters <= LINE_CHARACTERS_MAX:
            if not (line := self._rest_of_line(len(self.head) + 1)):
                break
            self.head.append(line)
            characters += len(line)

    def _rest_of_line(self, number: int, characters_read: int = 0) -> str:
        """Raises: SettingsError."""
        try:
            return read_line(self._file, number, characters_read=characters_read)
        except BeyondLimit as error:
            do = "check that the file is a table with one row on each line"
            raise refusal(self._name, str(error), do) from None

    def table(self, header: Header) -> Table:
        return Table(self._name, header.names, functools.partial(self._blocks, header))

    def _blocks(self, header: Header, types: CellTypes) -> Iterator[Block]:
        first, characters, has_commas = header.lines + 1, 0, False
        for text in self._texts(header):
            if not characters and header.separator != "," and "," in text:
                has_commas = _DECIMAL_COMMA.search(text) is not None
            characters += len(text)
            is_large = max(characters, self._size) >= ARROW_CHARACTERS_MIN
            lines = _Lines(self._name, header, text, first, has_commas)
            yield lines.block(types, prefers_arrow=is_large or "pyarrow" in sys.modules)
            first += lines.count

    def _texts(self, header: Header) -> Iterator[str]:
        """The text below the header, in parts that end with a line feed."""
        start, number = "".join(self.head[header.lines :]), len(self.head) + 1
        while True:
            text, start = start[:BLOCK_CHARACTERS], start[BLOCK_CHARACTERS:]
            if start:
                end, _, start = start.partition("\n")
                text += end + "\n"
            else:
                block = self._file.read(BLOCK_CHARACTERS)
                number += block.count("\n")
                rest = self._rest_of_line(number, len(block) - block.rfind("\n") - 1)
                text, number = f"{text}{block}{rest}", number + 1
            if not text:
                return
            yield text if text.endswith("\n") else text + "\n"


@dataclass
class _Lines:
    """The text of one block. `first` is the number of its first line."""

    name: str
    header: Header
    text: str
    first: int
    has_decimal_commas: bool

    @functools.cached_property
    def count(self) -> int:
        return int(np.count_nonzero(np.frombuffer(self.text.encode(), np.uint8) == ord("\n")))

    def block(self, types: CellTypes, *, prefers_arrow: bool) -> Block:
        text = self.text.translate(_SWAP_MARKS) if self.has_decimal_commas else self.text
        columns = self._at_once(text, types, prefers_arrow=prefers_arrow)
        if columns is None:
            columns, numbers = self._line_by_line(text, list(types))
            places = np.array(numbers, np.int64)
        else:
            places = np.arange(self.first, self.first + self.count)
        for column, kind in types.items():
            if self.has_decimal_commas and kind is CellType.TEXT:  # BRK.B keeps its point.
                texts = texts_of(columns[column])
                original = [one.translate(_SWAP_MARKS) for one in texts.distinct]
                columns[column] = Texts(original, texts.codes)
        return Block(self.name, columns, places, "line", self)

    def cells(self, line: int) -> Mapping[str, str]:
        row = _split(self._lines[line - self.first], self.header.separator)
        return dict(zip(self.header.names, row, strict=False))

    def title(self, column: str) -> str:
        number = self.header.names.index(column) + 1
        return f"{number} ({column})" if self.header.is_numbered else column

    @functools.cached_property
    def _lines(self) -> list[str]:
        return self.text.split("\n")

    def _at_once(self, text: str, types: CellTypes, *, prefers_arrow: bool) -> Columns | None:
        """Parse all lines with pyarrow or numpy. None: a line is unusual."""
        names, separator = self.header.names, self.header.separator
        sample = _split(text[: text.index("\n")], separator)
        has_unusual_quotes = '"' in text and (' "' in text or text.count('"') % 2 == 1)
        if len(sample) < len(names) or has_unusual_quotes or "\0" in text:
            return None
        dtypes, moments = {}, []
        for column, kind in types.items():
            place = names.index(column)
            is_integer = kind is CellType.TIME and sample[place].isdigit()
            dtypes[place] = "i8" if is_integer else _DTYPES.get(kind, _TEXT)
            if kind is CellType.TIME and "-" in sample[place] and text.isascii():
                moments.append(place)
        columns = None
        if prefers_arrow and not is_near_limit(_ARROW_ADDRESS_BYTES):
            columns = arrow_source.parse_csv(text, self.header, dtypes, self.count, moments)
        columns = columns or _parse_with_numpy(text, self.header, dtypes)
        if columns is None and _TEXT not in dtypes.values():  # pandas may append .0 to integers.
            columns = _parse_with_numpy(_POINT_ZERO.sub(r"\1", text), self.header, dtypes)
        for cells in (columns or {}).values():
            if isinstance(cells, Texts) and cells.length_max > _CELL_CHARACTERS_MAX:
                return None
        return columns

    def _line_by_line(self, text: str, wanted: list[str]) -> tuple[Columns, list[int]]:
        """The columns as text, and the number of each row's line. Raises: SettingsError."""
        names = self.header.names
        places = [names.index(column) for column in wanted]
        width = max(place for place, column in enumerate(names) if column) + 1
        rows, numbers = [], []
        for number, line in enumerate(text.split("\n"), self.first):
            row = _split(line, self.header.separator)
            if not "".join(row).strip():
                continue
            if len(row) <= width and row[-1].endswith("\n"):
                raise refusal(self.name, f"line {number} has a quote that is never closed", MEND)
            if len(row) < width or "".join(row[len(names) :]).strip():
                expected = width if len(row) < width else len(names)
                why = f"line {number} has {len(row)} columns, not {expected}"
                raise refusal(self.name, why, MEND)
            cells = [row[place].rstrip("\0") for place in places]  # Some programs pad text so.
            if not cells[0][:1].isdigit() and column_name(cells[0].lstrip("\ufeff")) == wanted[0]:
                continue  # Files that were joined repeat their header.
            if max(map(len, cells)) > _CELL_CHARACTERS_MAX:
                raise refusal(self.name, f"line {number} has a value that is too long", MEND)
            rows.append(cells)
            numbers.append(number)
        return {one: encoded([row[at] for row in rows]) for at, one in enumerate(wanted)}, numbers


def _split(line: str, separator: str) -> list[str]:
    """The cells of a line. If a quote is never closed, the last cell ends with a line feed."""
    return cells_of(line + "\n", separator) if '"' in line else line.split(separator)


def _parse_with_numpy(text: str, header: Header, dtypes: Mapping[int, str]) -> Columns | None:
    lines = text.split("\n")[:-1]
    fields = [(str(place), dtypes.get(place, "U1")) for place in range(len(header.names))]
    try:
        with warnings.catch_warnings():
            warnings.simplefilter("error")  # NumPy only warns if all lines are empty.
            rows = np.loadtxt(
                lines, np.dtype(fields), delimiter=header.separator, comments=None, quotechar='"',
                ndmin=1,
            )  # fmt: skip
    except ValueError, Warning:
        return None
    if len(rows) != len(lines):  # A line is empty, or a quote spans several lines.
        return None
    columns: Columns = {}
    for place, dtype in dtypes.items():
        cells = rows[str(place)]
        if dtype == _TEXT:
            texts = columns[header.names[place]] = texts_of(cells)
            if texts.length_max == _TEXT_WIDTH:
                return None
        else:
            columns[header.names[place]] = cells.copy()
    return columns
