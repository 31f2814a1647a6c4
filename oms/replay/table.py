"""Named columns, from a text file or from a DataFrame, and the rules of their cells.

Called by the readers of price levels and of tables of orders. Pure. A table is read in blocks, so
that its text is never in memory at once. An invalid cell is refused with its place and its value.
"""

import re
import warnings
from collections import Counter
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from decimal import Decimal
from typing import Final

import numpy as np
import numpy.typing as npt

from oms.config import SettingsError
from oms.messages.decimals import in_own_context
from oms.replay.lobster import DAY_S, EPOCH_S, NS
from oms.replay.packets import Integers
from oms.replay.refusal import choose_symbol, of_other_symbols, printed, refusal

Column = npt.NDArray[np.generic]  # type: ignore[explicit-any]  # of any element type
Floats = npt.NDArray[np.float64]
Mask = npt.NDArray[np.bool_]

NUMBER_END: Final = 1e30
_EPOCH_END_S: Final = 4_102_444_800  # the year 2100
_TIME: Final = (
    "a date and time in ISO 8601, or a number of seconds, milliseconds, microseconds or "
    "nanoseconds since 1970 with all its digits"
)
_DECIMAL: Final = re.compile(r"\d{1,19}(\.\d{1,9})?", re.ASCII)
_MOMENT: Final = re.compile(
    r"(\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d)(?:[.,](\d{1,9}))? ?(Z|UTC|[+-]\d\d:?\d\d)?", re.ASCII
)
_MISSING: Final = ("", "nan", "none", "null", "<na>")


@dataclass(frozen=True, slots=True)
class Block:
    """Consecutive rows of a table. `places` has the number of each row, for error messages."""

    name: str
    columns: Mapping[str, Column]
    places: Integers
    place_word: str  # "line" or "row"

    def __len__(self) -> int:
        return len(self.places)

    def only(self, rows: Mask) -> "Block":
        columns = {name: column[rows] for name, column in self.columns.items()}
        return Block(self.name, columns, self.places[rows], self.place_word)

    def numbers(self, column: str) -> Floats:
        """The cells as floats, with NaN for an empty one. Raises: SettingsError."""
        cells = self.columns[column]
        if cells.dtype.kind in "iu" or cells.dtype == np.float64:
            return cells.astype(np.float64)
        texts = cells.astype(str)  # A short float means the decimal number that it prints as.
        try:
            return np.where(texts == "", "nan", texts).astype(np.float64)
        except ValueError:
            return np.array(self._each(column, _number, "a number"), np.float64)

    def amounts(self, column: str, *, may_be_zero: bool = False) -> Floats:
        """Prices or sizes, none of which is missing. Raises: SettingsError."""
        values = self.numbers(column)
        is_valid = ((values >= 0) if may_be_zero else (values > 0)) & (values < NUMBER_END)
        self.require(is_valid, column, "0 or more" if may_be_zero else "a number above 0")
        return values

    def words(self, column: str, meanings: Mapping[str, int], expected: str) -> Integers:
        """The meaning of each cell, whatever its case is. Raises: SettingsError."""
        cells = self.columns[column]
        distinct, places = np.unique(
            cells.astype(str) if cells.dtype == object else cells, return_inverse=True
        )
        words = [str(one).strip().lower().removesuffix(".0") for one in distinct.tolist()]
        self.require(np.array([word in meanings for word in words], bool)[places], column, expected)
        return np.array([meanings[word] for word in words], np.int64)[places]

    def times(self, column: str) -> Integers:
        """Nanoseconds since 1970, or after midnight. Raises: SettingsError."""
        cells = self.columns[column]
        if cells.dtype.kind in "iuf":
            times = _times_of_numbers(cells)
        elif cells.dtype.kind == "M":
            times = _times_of_moments(cells)
        elif (moments := _utc_moments(cells)) is not None:
            times = _times_of_moments(moments)
        else:
            times = np.array(self._each(column, _time_of_text, _TIME), np.int64)
        self.require(times >= 0, column, _TIME)
        return times

    def require(self, is_valid: Mask, column: str, expected: str) -> None:
        """Refuse the first row that is not valid. Raises: SettingsError."""
        if not is_valid.all():
            raise self._wrong(int(np.argmin(is_valid)), column, expected)

    def _each(self, column: str, read: Callable[[str], float], expected: str) -> list[float]:
        values = []
        for row, text in enumerate(self.columns[column].astype(str).tolist()):
            try:
                values.append(read(text.strip()))
            except ValueError as error:
                raise self._wrong(row, column, expected) from error
        return values

    def _wrong(self, row: int, column: str, expected: str) -> SettingsError:
        place = f"{self.place_word} {self.places[row]}, column {column}"
        why = f"{place} is {printed(str(self.columns[column][row]))}, not {expected}"
        return refusal(self.name, why, f"correct or remove the {self.place_word}")


@dataclass(frozen=True, slots=True)
class Table:
    """A table that can be read once. `blocks` takes the names of the columns to read."""

    name: str
    names: Sequence[str]  # of the columns, as `column_name` writes them
    blocks: Callable[[Sequence[str]], Iterator[Block]]

    def first_of(self, *names: str) -> str:
        """The first of these columns that the table has, or an empty string."""
        return next((name for name in names if name in self.names), "")

    def require(self, names: Collection[str], do: str) -> None:
        """Refuse a table that lacks one of these columns, or has it twice."""
        if missing := [name for name in names if name not in self.names]:
            raise refusal(self.name, f"these columns are missing: {', '.join(missing)}", do)
        if twice := [name for name in names if self.names.count(name) > 1]:
            why = f"there are several columns with the name {twice[0]}"
            raise refusal(self.name, why, "remove or rename all but one of them")


class OneSymbol:
    """Reads the rows of one instrument. Afterward, `symbol` is its name, if the table has one."""

    def __init__(self, table: Table, wanted: str | None) -> None:
        self._table = table
        self._wanted = wanted
        self._seen = Counter[str]()
        self.symbol: str | None = None

    def skipped(self, rows: str) -> dict[str, int]:
        """The count of the other instruments' rows, which have the name `rows` in the report."""
        return of_other_symbols(self._seen, [self.symbol], rows) if self.symbol else {}

    def blocks(self, names: Sequence[str]) -> Iterator[Block]:
        """The blocks that are not empty. Raises: SettingsError, which lists the symbols."""
        table = self._table
        column = table.first_of("symbol", "instrument_id")
        table.require(names, "add the columns")
        seen = self._seen
        for block in table.blocks([*names, column] if column else names):
            chosen = block
            if column:
                symbols = np.char.strip(block.columns[column].astype(str))
                if (symbols != "").any():
                    block.require(symbols != "", column, "the name of an instrument")
                distinct, counts = np.unique(symbols, return_counts=True)
                seen.update(dict(zip(distinct.tolist(), counts.tolist(), strict=True)))
                if len(seen) > 1 or (self._wanted and column == "symbol"):
                    chosen = block.only(symbols == self._wanted)
            if len(chosen):
                yield chosen
        if len(seen) > 1 or (seen and column == "symbol"):
            self.symbol = choose_symbol(seen, self._wanted, table.name)


def column_name(text: str) -> str:
    return re.sub(r"[\s-]+", "_", text.strip().lower())


def _number(text: str) -> float:
    return float("nan") if text.lower() in _MISSING else float(text)


def _times_of_numbers(cells: Column) -> Integers:
    """The size of a number shows its unit, because the possible years do not overlap. -1: none."""
    values = cells.astype(np.float64)
    times = np.full(len(cells), -1, np.int64)
    is_of_day = (values >= 0) & (values < 2 * DAY_S)
    times[is_of_day] = np.rint(values[is_of_day] * NS)
    for unit_ns in (NS, 1_000_000, 1_000, 1):
        rows = (values >= EPOCH_S * NS // unit_ns) & (values < _EPOCH_END_S * NS // unit_ns)
        times[rows] = cells[rows].astype(np.int64) * unit_ns
        if cells.dtype.kind == "f":  # A float holds such a time to the microsecond.
            times[rows] += np.rint(values[rows] % 1 * unit_ns / 1_000).astype(np.int64) * 1_000
    return times


def _times_of_moments(moments: Column) -> Integers:
    seconds = moments.astype("datetime64[s]").astype(np.int64)
    is_valid = (seconds >= EPOCH_S) & (seconds < _EPOCH_END_S)
    times = np.full(len(moments), -1, np.int64)
    times[is_valid] = moments[is_valid].astype("datetime64[ns]").astype(np.int64)
    return times


def _utc_moments(cells: Column) -> Column | None:
    """Parse texts such as 2024-10-21T11:54:29.2Z at once; None if one has another form."""
    texts = [text.removesuffix("Z").removesuffix("+00:00") for text in cells.astype(str).tolist()]
    if not all(text[:2] == "20" and text[4:5] == "-" and 19 <= len(text) <= 29 for text in texts):
        return None
    try:
        with warnings.catch_warnings():
            warnings.simplefilter("error")  # numpy warns about other time zones
            return np.array(texts, "datetime64[ns]")
    except (ValueError, Warning):
        return None


@in_own_context
def _time_of_text(text: str) -> int:
    if moment := _MOMENT.fullmatch(text):
        zone = "Z" if moment[3] in (None, "UTC") else moment[3]
        seconds = round(datetime.fromisoformat(moment[1] + zone).timestamp())
        if EPOCH_S <= seconds < _EPOCH_END_S:
            return seconds * NS + int((moment[2] or "").ljust(9, "0"))
    elif _DECIMAL.fullmatch(text):
        number = Decimal(text)
        if number < 2 * DAY_S:
            return int(number * NS)
        for unit_ns in (NS, 1_000_000, 1_000, 1):
            if EPOCH_S * NS <= number * unit_ns < _EPOCH_END_S * NS:
                return int(number * unit_ns)
    raise ValueError(text)
