"""Reads the levels of a pandas index as columns, for DataFrames, Arrow tables and Parquet files.

Called by `frames.py` and `arrow_source.py`. Pure. A level can identify the instrument, so ignoring
it could merge several books into one.
"""

import dataclasses
from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple

import numpy as np

from oms.replay.columns import CellType, CellTypes
from oms.replay.instruments import IDENTIFIERS, NAMING_COLUMNS
from oms.replay.refusal import printed, refusal
from oms.replay.table import Block, Table, column_name

_LEVEL: Final = "index level {}"  # `column_name` returns no name with a space.


class Level(NamedTuple):
    """A level of an index. `name` is empty if the level has none."""

    name: str
    has_texts: bool


class IndexLevels:
    """Gives each level a name that no column has, and checks the levels while they are read."""

    def __init__(self, columns: Sequence[str], levels: Sequence[Level]) -> None:
        self.names: list[str] = []
        self._copies: dict[str, str] = {}  # the identifying column that a level repeats
        self._keys: list[str] = []  # levels without a name that might identify instruments
        for number, level in enumerate(levels):
            name = column_name(level.name)
            if name and name not in (*columns, *self.names):
                self.names.append(name)
                continue
            self.names.append(_LEVEL.format(number))
            if name in IDENTIFIERS:
                self._copies[self.names[-1]] = name
            elif not name and (level.has_texts or number < len(levels) - 1):
                self._keys.append(self.names[-1])  # The last level usually numbers the rows.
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
            for block in table.blocks({**dict.fromkeys(self._checked, CellType.TEXT), **types}):
                for level, column in self._copies.items():
                    _require_equal(block, level, column)
                for level, values in runs.items():
                    _require_consecutive(block, level, values)
                yield block

        names = [name for name in table.names if name not in self._hidden]
        return dataclasses.replace(table, names=names, blocks=blocks)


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


def _require_consecutive(block: Block, level: str, runs: list[str]) -> None:
    """Keys that follow each other label the parts of one recording, but keys that alternate do not.

    `runs` has the keys of the earlier blocks in their order, and is extended.
    """
    texts, seen = block.texts(level), set(runs)
    for row in np.flatnonzero(np.diff(texts.codes, prepend=-1)).tolist():
        key = texts.distinct[texts.codes[row]]
        if runs[-1:] == [key]:
            continue
        if key in seen:
            why = (
                f"{level} has no name, and may identify several instruments: {printed(key)} "
                f"returns in row {block.places[row]} after {printed(runs[-1])}"
            )
            do = "name the level `symbol`, or remove it with `reset_index(drop=True)`"
            raise refusal(block.name, why, do)
        seen.add(key)
        runs.append(key)


def refuse_column_levels(count: int, name: str) -> None:
    """Refuse columns whose names have several levels. Raises: SettingsError."""
    if count > 1:
        why = f"the names of the columns are a MultiIndex with {count} levels"
        do = 'select the columns of one instrument, as in `frame["AAPL"]`, or give each one name'
        raise refusal(name, why, do)
