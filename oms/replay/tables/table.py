"""Named columns from any source, and the rules of their cells.

Called by the reader of each format. Pure. A table is read in blocks, so that its text is never in
memory at once. An invalid cell is refused with its place and its value.
"""

import re
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from decimal import Decimal
from typing import Final, Protocol

import numpy as np
import numpy.typing as npt

from oms.config import SettingsError
from oms.messages.decimals import in_own_context
from oms.replay.lobster import DAY_S, EPOCH_S, NS
from oms.replay.refusal import printed, refusal
from oms.replay.sending.packets import Integers
from oms.replay.tables.columns import CellTypes, Column, Mask, Texts, encoded, packed, texts_of
from oms.replay.tables.zones import UNDEFINED, utc_offsets
lazy from oms.replay.moments import Form, read_moments

__all__ = [
    "MISSING",
    "NUMBER_END",
    "TIME_COLUMNS",
    "Block",
    "Column",
    "Floats",
    "Mask",
    "Table",
    "column_name",
]

Floats = npt.NDArray[np.float64]

NUMBER_END: Final = 1e30
TIME_COLUMNS: Final = ("time", "timestamp", "ts_event")
_UNITS_NS: Final = (NS, 1_000_000, 1_000, 1)
_EPOCH_END_S: Final = 4_102_444_800  # the year 2100
_TIME: Final = (
    "a date and time in ISO 8601, or a number of seconds, milliseconds, microseconds or "
    "nanoseconds since 1970 with all its digits"
)
_PLAUSIBLE: Final = "a plausible time, which lies between 9 September 2001 and the end of 2099"
_DECIMAL: Final = re.compile(r"\+?\d{1,19}(\.\d{1,9})?", re.ASCII)
MISSING: Final = ("", "nan", "none", "null", "<na>")


# Returns those of the named columns that can identify something, for the rows at some places.
LabelReader = Callable[[Sequence[str], Integers], Mapping[str, Texts]]


class Origin(Protocol):
    """The lines from which a block was parsed."""

    def cells(self, line: int) -> Mapping[str, str]:
        """The cells of a line as they are written, by column."""

    def title(self, column: str) -> str:
        """The name of a column in an error message."""


@dataclass(frozen=True, slots=True)
class Block:
    """Consecutive rows of a table. `places` has the number of each row, for error messages.

    A time without a zone is in `local_zone`. A `datetime64` has no zone of its own, so `zoned` has
    the columns whose times the source has converted to UTC.
    """

    name: str
    columns: Mapping[str, Column | Texts]
    places: Integers
    place_word: str  # "line", "row" or "record"
    origin: Origin | None = None
    read_labels: LabelReader | None = None  # A source of text has `origin` instead.
    zoned: Collection[str] = ()
    local_zone: str = "UTC"

    def __len__(self) -> int:
        return len(self.places)

    def only(self, rows: Mask | Integers) -> Block:
        columns = {name: column[rows] for name, column in self.columns.items()}
        return replace(self, columns=columns, places=self.places[rows])

    def cells(self, column: str) -> Column:
        """The cells as the source has them: numbers, times or texts."""
        cells = self.columns[column]
        return np.array(cells.distinct, str)[cells.codes] if isinstance(cells, Texts) else cells

    def texts(self, column: str) -> Texts:
        return texts_of(self.columns[column])

    def labels(self, columns: Sequence[str]) -> Mapping[str, Texts]:
        """Read further columns of the table as text. This is slow, so it suits only a few rows."""
        if self.origin is None:
            return self.read_labels(columns, self.places) if self.read_labels else {}
        rows = [self.origin.cells(line) for line in self.places.tolist()]
        return {one: encoded([row.get(one, "").strip() for row in rows]) for one in columns}

    def written(self, row: int, columns: Sequence[str]) -> list[str]:
        """Some cells of one row, as the user sees them."""
        if self.origin is not None:
            cells = self.origin.cells(int(self.places[row]))
            return [cells[column] for column in columns]
        return [
            one.distinct[one.codes[row]] if isinstance(one, Texts) else str(one[row])
            for one in map(self.columns.__getitem__, columns)
        ]

    def numbers(self, column: str) -> Floats:
        """The cells as floats, with NaN for an empty one. Raises: SettingsError."""
        cells = self.columns[column]
        if not isinstance(cells, Texts) and (cells.dtype.kind in "iu" or cells.dtype == np.float64):
            return cells.astype(np.float64)
        # A short float means the decimal number that it prints as.
        return self._each(column, _number, "a number", np.float64)

    def unsigned(
        self, column: str, end: int, expected: str = "a whole number"
    ) -> npt.NDArray[np.uint64]:
        """Integers from 0 to `end` - 1, with 0 for an empty cell. Raises: SettingsError."""
        cells = self.columns[column]
        if isinstance(cells, Texts) or cells.dtype.kind not in "iuf":
            return self._each(column, lambda text: _unsigned(text, end), expected, np.uint64)
        numbers = np.nan_to_num(cells.astype(np.float64))
        if cells.dtype.kind == "f":
            is_exact = numbers < 2.0 ** (np.finfo(cells.dtype.name).nmant + 1)
            self.require(is_exact, column, "an integer (a float may have lost digits)")
            cells = numbers
        self.require((numbers >= 0) & (numbers == np.rint(numbers)), column, expected)
        values = cells.astype(np.uint64)
        self.require(values <= np.uint64(end - 1), column, expected)
        return values

    def amounts(self, column: str, *, may_be_zero: bool = False) -> Floats:
        """Prices or sizes, none of which is missing. Raises: SettingsError."""
        values = self.numbers(column)
        is_valid = ((values >= 0) if may_be_zero else (values > 0)) & (values < NUMBER_END)
        self.require(is_valid, column, "0 or more" if may_be_zero else "a number above 0")
        return values

    def words(self, column: str, meanings: Mapping[str, int], expected: str) -> Integers:
        """The meaning of each cell, whatever its case is. Raises: SettingsError."""

        def meaning(text: str) -> int:
            return meanings[text.lower().removesuffix(".0")]

        return self._each(column, meaning, expected, np.int64)

    def times(self, column: str, expected: str = _TIME) -> Integers:
        """Nanoseconds since 1970, or after midnight. Raises: SettingsError."""
        cells = self.columns[column]
        is_local = np.zeros(len(self), bool)  # These times need a correction from UTC.
        has_local_zone = self.local_zone != "UTC"
        if isinstance(cells, Texts) or cells.dtype.kind not in "iufM":
            times, forms = _read_moments(texts_of(cells))
            is_moment, is_local = forms != Form.OTHER, (forms == Form.LOCAL) & has_local_zone
            if not is_moment.all():
                others = self.only(~is_moment)
                times[~is_moment] = Block._each(others, column, _time_of_number, expected, np.int64)
        elif cells.dtype.kind == "M":
            times = _times_of_moments(cells)
            is_local[:] = has_local_zone and column not in self.zoned
        else:
            times = _times_of_numbers(cells)
        if (times < 0).any():
            row = int(np.argmax(times < 0))
            _, forms = _read_moments(encoded(self.written(row, [column])))
            raise self.wrong(row, column, expected if forms[0] == Form.OTHER else _PLAUSIBLE)
        return self._from_local(column, times, is_local) if is_local.any() else times

    def _from_local(self, column: str, times_ns: Integers, is_local: Mask) -> Integers:
        """Correct the times without a zone, which were read as UTC. Raises: SettingsError."""
        offsets_ns = np.where(is_local, utc_offsets(times_ns, self.local_zone), 0)
        if (offsets_ns == UNDEFINED).any():
            row = int(np.argmax(offsets_ns == UNDEFINED))
            why = (
                f"{self.place_word} {self.places[row]}, column {column} is "
                f"{printed(self.written(row, [column])[0].strip())}, which the clocks in "
                f"{self.local_zone} skip or repeat"
            )
            raise refusal(self.name, why, "give the times a zone, for example with `tz_localize`")
        return times_ns - offsets_ns

    def require(self, is_valid: Mask, column: str, expected: str) -> None:
        """Refuse the first row that is not valid. Raises: SettingsError."""
        if not is_valid.all():
            raise self.wrong(int(np.argmin(is_valid)), column, expected)

    def wrong(self, row: int, column: str, expected: str) -> SettingsError:
        """The error for an invalid cell."""
        title = self.origin.title(column) if self.origin else column
        place = f"{self.place_word} {self.places[row]}, column {title}"
        text = self.written(row, [column])[0].strip(" ")
        do = f"correct or remove the {self.place_word}"
        if re.fullmatch(r"\d[.,]\d{1,5}E\+1\d", text):
            do = "use the original file, because a spreadsheet has rounded this column"
        return refusal(self.name, f"{place} is {printed(text)}, not {expected}", do)

    def _each[Number: (np.float64, np.int64, np.uint64)](
        self, column: str, read: Callable[[str], float], expected: str, dtype: type[Number]
    ) -> npt.NDArray[Number]:
        """Interpret each distinct text once."""
        texts = self.texts(column)
        values, is_valid = np.zeros(len(texts.distinct), dtype), np.ones(len(texts.distinct), bool)
        for code in np.flatnonzero(np.bincount(texts.codes)).tolist():
            try:
                values[code] = read(texts.distinct[code].strip())
            except KeyError, ValueError:
                is_valid[code] = False
        if not is_valid.all():
            self.require(is_valid[texts.codes], column, expected)
        return values[texts.codes]


@dataclass(frozen=True, slots=True)
class Table:
    """A table that can be read once. `blocks` takes the columns to read, with their types."""

    name: str
    names: Sequence[str]  # of the columns, as `column_name` writes them
    blocks: Callable[[CellTypes], Iterator[Block]]
    time_zone: str = "UTC"  # in which the table states its times
    rows: int = 0  # 0: unknown

    def renamed(self, names: Sequence[str]) -> Table:
        """The same table with other names for its columns. Raises: SettingsError."""
        self.require(self.names, "")
        old = dict(zip(names, self.names, strict=True))

        def blocks(types: CellTypes) -> Iterator[Block]:
            for block in self.blocks({old[name]: kind for name, kind in types.items()}):
                yield replace(block, columns={name: block.columns[old[name]] for name in types})

        return replace(self, names=names, blocks=blocks)

    def in_zone(self, local_zone: str) -> Table:
        """The same table, whose times without a zone are in `local_zone`."""

        def blocks(types: CellTypes) -> Iterator[Block]:
            return (replace(block, local_zone=local_zone) for block in self.blocks(types))

        return replace(self, blocks=blocks)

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


def column_name(text: str) -> str:
    return re.sub(r"[\s-]+", "_", text.strip().lower())


def _number(text: str) -> float:
    return float("nan") if text.lower() in MISSING else float(text)


def _unsigned(text: str, end: int) -> int:
    number = int(text.removesuffix(".0") or 0)  # pandas may append .0 to integers.
    if not 0 <= number < end:
        raise ValueError(text)
    return number


def _times_of_numbers(cells: Column) -> Integers:
    """The size of a number shows its unit, because the possible years do not overlap. -1: none."""
    if cells.dtype.kind != "f" and len(cells):
        lowest, highest = int(cells.min()), int(cells.max())
        for unit_ns in _UNITS_NS:
            if lowest * unit_ns >= EPOCH_S * NS and highest * unit_ns < _EPOCH_END_S * NS:
                return cells.astype(np.int64, copy=False) * unit_ns
    values = cells.astype(np.float64)
    times = np.full(len(cells), -1, np.int64)
    is_of_day = (values >= 0) & (values < 2 * DAY_S)
    times[is_of_day] = np.rint(values[is_of_day] * NS)
    for unit_ns in _UNITS_NS:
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


def _read_moments(texts: Texts) -> tuple[Integers, npt.NDArray[np.uint8]]:
    """The time and the `Form` of each row."""
    distinct = packed(texts.distinct)
    times, forms = read_moments(distinct.data, distinct.bounds, _EPOCH_END_S)
    return times[texts.codes], forms[texts.codes]


@in_own_context
def _time_of_number(text: str) -> int:
    """Raises: ValueError."""
    if _DECIMAL.fullmatch(text):
        number = Decimal(text)
        if number < 2 * DAY_S:
            return int(number * NS)
        for unit_ns in _UNITS_NS:
            if EPOCH_S * NS <= number * unit_ns < _EPOCH_END_S * NS:
                return int(number * unit_ns)
    raise ValueError(text)
