"""Reads a DataFrame, an Arrow table or a dictionary of arrays as a table of named columns.

Called by `conversions.py`. It imports no library that the caller has not used, and never changes
the caller's data.
"""

import contextlib
import functools
from collections.abc import Iterable, Iterator, Mapping, Sequence, Sized
from typing import Final, Protocol, TypeGuard, cast

import numpy as np

from oms.replay.lobster import NS
from oms.replay.refusal import refusal
from oms.replay.sending.packets import Integers
from oms.replay.tables.arrow_source import arrow_table
from oms.replay.tables.columns import CellTypes, Column, Texts, encoded
from oms.replay.tables.index_levels import IndexLevels, Level, refuse_column_levels
from oms.replay.tables.table import TIME_COLUMNS, Block, Table, column_name
from oms.replay.tables.zones import zone_of_time

BLOCK: Final = 1 << 16  # rows
# The methods that load the data of pyarrow's datasets, scanners and readers.
_LOADERS: Final = ("to_table", "read_all", "read")


class DataFrame(Protocol):
    """What the DataFrames of pandas and Polars and the tables of pyarrow have in common."""

    @property
    def columns(self) -> object: ...

    def __getitem__(self, name: str, /) -> object: ...


Frame = DataFrame | Mapping[str, object]


def is_frame(source: object) -> TypeGuard[Frame]:
    """Whether this is a table, unlike a path or a dictionary of recordings by symbol."""
    if isinstance(source, Mapping):
        return any(map(_is_column, source.values()))
    return hasattr(type(source), "columns") or bool(_loader_of(source))


def frame_table(frame: Frame, name: str) -> Table:
    """The table of a frame. A named level of a pandas index is a column. Raises: SettingsError."""
    _refuse_lazy(frame, name)
    if _is_of_arrow(frame):
        return arrow_table(frame, name)
    refuse_column_levels(getattr(getattr(frame, "columns", None), "nlevels", 1), name)
    named = [(column_name(str(key)), values) for key, values in _columns(frame)]
    index, levels = _index(frame, named)
    named += levels
    names = [column for column, _ in named]
    columns = dict(named)
    times = next((columns[one] for one in TIME_COLUMNS if one in columns), ())
    first, rows = None, 0
    if isinstance(times, Iterable) and isinstance(times, Sized) and _is_column(times):
        with contextlib.suppress(TypeError):  # A scalar array is reported when it is read.
            first, rows = next(iter(times), None), len(times)
    blocks = functools.partial(_blocks, columns, name)
    return index.checked(Table(name, names, blocks, zone_of_time(first), rows))


def frame_content(frame: Frame, name: str) -> list[tuple[object, object]]:
    """All that `frame_table` may read, as named columns. Raises: SettingsError."""
    _refuse_lazy(frame, name)
    if _is_of_arrow(frame):
        schema = getattr(frame, "schema")  # noqa: B009 - only Arrow's frames have one
        described = [*map(str, schema.types), schema.pandas_metadata]
        columns = zip(schema.names, getattr(frame, "columns", ()), strict=True)
        return [*columns, ("schema", described)]
    named = _columns(frame)
    return [*named, *_index(frame, named)[1]]


def _columns(frame: Frame) -> list[tuple[object, object]]:
    keys = list(frame if isinstance(frame, Mapping) else getattr(frame, "columns", ()))
    return [(key, frame[key]) for key in keys]


def _index(
    frame: Frame, columns: Sequence[tuple[object, object]]
) -> tuple[IndexLevels, list[tuple[str, object]]]:
    """The levels of a pandas index, and the values of those that are read."""
    index = getattr(frame, "index", None)
    parts = [index] if hasattr(index, "name") else []
    if index is not None and hasattr(index, "levels"):
        parts = [index.get_level_values(number) for number in range(len(index.levels))]
    names = [column_name(str(key)) for key, _ in columns]
    found = IndexLevels(names, list(map(_level_of, parts)), lambda at: _has_texts(columns[at][1]))
    return found, [one for one in zip(found.names, parts, strict=True) if found.is_read(one[0])]


def _level_of(values: object) -> Level:
    name = getattr(values, "name", None)
    return Level(name if isinstance(name, str) else "", _has_texts(values))


def _has_texts(values: object) -> bool:
    return isinstance(values, Iterable) and isinstance(next(iter(values), None), str)


def _is_of_arrow(value: object) -> bool:
    return type(value).__module__.partition(".")[0] == "pyarrow"


def _loader_of(source: object) -> str:
    """The method that loads a table whose data is not in memory, or else an empty string."""
    if _is_of_arrow(source) and not hasattr(source, "seek"):
        return next((one for one in _LOADERS if hasattr(type(source), one)), "")
    return (
        "collect" if hasattr(type(source), "columns") and hasattr(type(source), "collect") else ""
    )


def _refuse_lazy(frame: Frame, name: str) -> None:
    if loader := _loader_of(frame):
        why = f"the {type(frame).__name__} is lazy, so it has no data yet"
        raise refusal(name, why, f"pass `frame.{loader}()`")


def _is_column(value: object) -> bool:
    if _is_of_arrow(value):
        return hasattr(value, "null_count")
    return isinstance(value, list | tuple | range) or getattr(value, "shape", (0, 0))[1:] == ()


def _blocks(columns: Mapping[str, object], name: str, wanted: CellTypes) -> Iterator[Block]:
    arrays = {column: _array(columns[column], column, name) for column in wanted}
    lengths = {column: len(array) for column, array in arrays.items()}
    if len(set(lengths.values())) > 1:
        listed = ", ".join(f"{column} has {length:,}" for column, length in lengths.items())
        why = f"the columns have different numbers of rows: {listed}"
        raise refusal(name, why, "give every column one value for each row")
    count = max(lengths.values())
    zoned = [column for column in wanted if _has_zone(columns[column])]
    for start in range(0, count, BLOCK):
        yield Block(
            name=name,
            columns={column: array[start : start + BLOCK] for column, array in arrays.items()},
            places=np.arange(start, min(start + BLOCK, count)),
            place_word="row",
            read_labels=functools.partial(_labels, columns),
            zoned=zoned,
        )


def _labels(
    columns: Mapping[str, object], names: Sequence[str], places: Integers
) -> dict[str, Texts]:
    """The texts of some rows. Columns of times, and those that lack a row, are left out."""
    labels = {}
    for name in names:
        values = cast("Sequence[object]", columns[name])
        is_time = getattr(getattr(values, "dtype", None), "kind", "") in ("M", "m")
        if _is_column(values) and getattr(values, "shape", None) != () and not is_time:
            with contextlib.suppress(IndexError):
                take = getattr(values, "take", None) or getattr(values, "gather", None)
                cells = take(places) if take else [values[row] for row in places.tolist()]
                listed = cells.tolist() if hasattr(cells, "tolist") else cells
                labels[name] = encoded([str(cell) for cell in listed])
    return labels


def _has_zone(values: object) -> bool:
    """Whether this is a column of pandas, Polars or pyarrow whose type has a time zone."""
    kind = getattr(values, "type" if _is_of_arrow(values) else "dtype", None)
    kind = getattr(kind, "pyarrow_dtype", kind)
    return bool(getattr(kind, "tz", None) or getattr(kind, "time_zone", None))


def _array(values: object, column: str, name: str) -> Column:
    # pandas would convert times with a zone to objects. With this type, it converts them to UTC.
    has_zone = getattr(getattr(values, "dtype", None), "tz", None) is not None
    why, do = f"the column {column} is not a list or array of values", "give one value for each row"
    try:
        array: Column = np.asarray(values, "datetime64[ns]" if has_zone else None)
    except ValueError as error:
        raise refusal(name, why, do) from error
    if array.ndim != 1:
        raise refusal(name, why, do)
    if isinstance(values, np.ndarray) and np.any(is_masked := getattr(values, "mask", False)):
        why = f"row {np.argmax(is_masked)}, column {column} is masked"
        raise refusal(name, why, "fill the masked values, or remove their rows")
    if array.dtype.kind == "m":  # the time since midnight
        return np.asarray(array.astype("timedelta64[ns]").astype(np.int64) / NS)
    return array.astype(str) if array.dtype.kind == "S" else array
