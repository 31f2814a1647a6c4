"""Reads the levels of a pandas index as columns, for every kind of table.

Called by `frames.py`, `arrow_source.py` and `table_file.py`. Pure. A level can identify the
instrument, so ignoring it could merge several books into one.
"""

import dataclasses
from collections.abc import Callable, Iterator, Sequence
from typing import Final, NamedTuple

import numpy as np

from oms.replay.refusal import printed, refusal
from oms.replay.tables.columns import CellType, CellTypes
from oms.replay.tables.instruments import IDENTIFIERS, NAMING_COLUMNS
from oms.replay.tables.table import Block, Table, column_name

_LEVEL: Final = "index level {}"  # `column_name` returns no name with a space.
UNNAMED: Final = "unnamed:_{}"  # `pandas.read_csv` gives such names to the columns of an index.
_SIDES: Final = frozenset({"bid", "ask", "bids", "asks", "buy", "sell"})


class Level(NamedTuple):
    """A level of an index. `name` is empty if the level has none."""

    name: str
    has_texts: bool


class IndexLevels:
    """Gives each level a name that no column has, and checks the levels while they are read.

    The first columns count as levels if their names are UNNAMED. `has_texts` takes the place of
    such a column.
    """

    def __init__(
        self, columns: Sequence[str], levels: Sequence[Level], has_texts: Callable[[int], bool]
    ) -> None:
        self.names: list[str] = []
        self._copies: dict[str, str] = {}  # the identifying column that a level repeats
        # The levels without a name that might identify instruments, with their titles in errors.
        self._keys = _unnamed_columns(columns, has_texts)
        for number, level in enumerate(levels):
            name = column_name(level.name)
            if name and name not in (*columns, *self.names):
                self.names.append(name)
                continue
            self.names.append(_LEVEL.format(number))
            if name in IDENTIFIERS:
                self._copies[self.names[-1]] = name
            elif not name and (level.has_texts or number < len(levels) - 1):
                self._keys[self.names[-1]] = self.names[-1]  # The last level usually numbers rows.
        if set(NAMING_COLUMNS) & {*columns, *self.names}:
            self._keys.clear()
        self._checked = [*self._copies, *self._copies.values(), *self._keys]
        self._hidden = {_LEVEL.format(number) for number in range(len(levels))}

    def is_read(self, name: str) -> bool:
        """Whether the level with this one of `names` can affect the result."""
        return name not in self._hidden or name in self._checked

    def checked(self, table: Table) -> Table:
        """The table without the levels that are not columns. Its blocks raise SettingsError."""

        def blocks(types: CellTypes) -> Iterator[Block]:
            runs: dict[str, list[str]] = {level: [] for level in self._keys}
            more = {name: CellType.TEXT for name in self._checked if name not in types}
            for block in table.blocks({**types, **more}):
                for level, column in self._copies.items():
                    _require_equal(block, level, column)
                for level, values in runs.items():
                    _require_consecutive(block, level, self._keys[level], values)
                yield block

        names = [name for name in table.names if name not in self._hidden]
        return dataclasses.replace(table, names=names, blocks=blocks)


def _unnamed_columns(columns: Sequence[str], has_texts: Callable[[int], bool]) -> dict[str, str]:
    count = 0
    while count < len(columns) and columns[count] == UNNAMED.format(count):
        count += 1
    if count and not has_texts(count - 1):
        count -= 1
    return {columns[place]: f"column {place + 1}" for place in range(count)}


def _require_equal(block: Block, level: str, column: str) -> None:
    """The two must divide the rows in the same way, whatever their spelling is."""
    in_level, in_column = block.texts(level).codes, block.texts(column).codes
    differs = (in_level[1:] != in_level[:-1]) & (in_column[1:] == in_column[:-1])
    if differs.any():
        why = (
            f"both a column and an index level have the name {column}, and only the level changes "
            f"in row {block.places[differs.argmax() + 1]}"
        )
        raise refusal(block.name, why, "remove or rename the one that is wrong")


def _require_consecutive(block: Block, level: str, title: str, runs: list[str]) -> None:
    """Keys that follow each other label the parts of one recording, but keys that alternate do not.

    `runs` has the keys of the earlier blocks in their order, and is extended. The two sides of one
    book may alternate.
    """
    texts, seen = block.texts(level), set(runs)
    for row in np.flatnonzero(np.diff(texts.codes, prepend=-1)).tolist():
        key = texts.distinct[texts.codes[row]]
        if runs[-1:] == [key]:
            continue
        if key in seen and not {key.lower(), runs[-1].lower()} <= _SIDES:
            why = (
                f"{title} has no name, and may identify several instruments: {printed(key)} "
                f"returns in {block.place_word} {block.places[row]} after {printed(runs[-1])}"
            )
            do = "name it `symbol`, or remove it, for example with `reset_index(drop=True)`"
            raise refusal(block.name, why, do)
        if key in seen:
            runs.remove(key)
        seen.add(key)
        runs.append(key)


def refuse_column_levels(count: int, name: str) -> None:
    """Refuse columns whose names have several levels. Raises: SettingsError."""
    if count > 1:
        why = f"the names of the columns are a MultiIndex with {count} levels"
        do = 'select the columns of one instrument, as in `frame["AAPL"]`, or give each one name'
        raise refusal(name, why, do)
