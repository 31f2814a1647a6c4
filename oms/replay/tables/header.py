"""Finds the line of a text that names its columns, which may follow a title.

Called by `table_file.py` with the first lines. Pure. LOBSTER's files need no header, and
`layout.py` finds their columns.
"""

import re
from collections.abc import Collection, Sequence
from typing import Final, NamedTuple

from oms.replay.tables.table import column_name
from oms.runtime.datafiles.text import DELIMITERS, SEPARATORS, cells_of

HEAD_LINES: Final = 50  # The header and the first rows are among this many lines.
_NAME: Final = re.compile(r"[a-z_][\w.\[\]]*")
_NAMES_MIN: Final = 3


class Header(NamedTuple):
    """The names of a text's columns. A line may end after the last column that has a name."""

    separator: str
    names: list[str]
    lines: int  # before the data
    is_numbered: bool = False  # Error messages give the number of a column before its name.


def find_header(lines: Sequence[str]) -> Header | None:
    """The line with the most column names."""
    found, most = None, _NAMES_MIN - 1
    for number, line in enumerate(lines[:HEAD_LINES], 1):
        for separator in DELIMITERS:
            if line.count(separator) < most:
                continue
            names = [column_name(cell) for cell in cells_of(line, separator)]
            count = sum(_NAME.fullmatch(name) is not None for name in names)
            if count > most and count >= sum(map(bool, names)) - 1:
                found, most = Header(separator, names, number), count
    return found


def header_with(columns: Collection[str], lines: Sequence[str]) -> Header | None:
    """The first line that names all these columns, whatever else it contains."""
    word = min(columns).partition("_")[0]
    for number, line in enumerate(lines, 1):
        for separator in SEPARATORS if word in line.lower() else ():
            names = [column_name(cell) for cell in cells_of(line, separator)]
            if set(columns) <= set(names):
                return Header(separator, names, number, is_numbered=True)
    return None
