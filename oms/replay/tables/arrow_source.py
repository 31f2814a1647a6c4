"""Reads Parquet files, Arrow tables and clean CSV with the optional pyarrow, one block at a time.

Called by `table_file.py`, `frames.py` and `csv_source.py`. pyarrow is imported on first use. Arrays
are taken from its buffers, because `to_numpy` imports pandas, which takes longer than reading most
files.
"""

import contextlib
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from typing import Final

import numpy as np
lazy import pyarrow as pa

from oms.replay.lobster import NS
from oms.replay.refusal import refusal
from oms.replay.sending.packets import Integers
from oms.replay.tables.columns import CellTypes, Column, Columns, Mask, PackedTexts, Texts, encoded
from oms.replay.tables.header import Header
from oms.replay.tables.index_levels import IndexLevels, refuse_column_levels
from oms.replay.tables.pandas_metadata import has_texts, stored_index, without_index
from oms.replay.tables.table import TIME_COLUMNS, Block, Table, column_name
from oms.replay.tables.zones import zone_of_time
from oms.runtime.datafiles.unpacking import OpenedFile, load

BLOCK: Final = 1 << 16  # rows of a Parquet file
_BUFFER_BYTES: Final = 1 << 18  # for each column, so that no row group is in memory at once
_CSV_BYTES_MAX: Final = 1 << 30
# pyarrow has its own rules for quotes, and accepts 0x10 and nan(1) as numbers.
_UNUSUAL: Final = ('"', "0x", "0X", "n(", "N(", "\ufeff")
_PER_SECOND: Final = {"s": 1, "ms": 1_000, "us": 1_000_000, "ns": NS}

# Yields the rows of the fields with these names, in batches of at most this many rows.
_Batches = Callable[[list[str], int], Iterator["pa.RecordBatch"]]


def parse_csv(
    text: str, header: Header, dtypes: Mapping[int, str], lines: int, unique: Collection[int]
) -> Columns | None:
    """Parse the columns at these places. None: pyarrow is missing, or a line is unusual.

    The columns at the places in `unique` have ASCII texts that rarely repeat.
    """
    try:
        from pyarrow import csv  # noqa: PLC0415 - optional
    except ImportError:
        return None
    # Searching for a single character is many times faster.
    if any(sign[-1] in text and sign in text for sign in _UNUSUAL):
        return None
    words = pa.dictionary(pa.int32(), pa.string())
    types = {
        str(place): words if dtype.startswith("U") else pa.from_numpy_dtype(np.dtype(dtype))
        for place, dtype in dtypes.items()
    }
    types |= {str(place): pa.large_binary() for place in unique}
    # pyarrow gets a copy, so that its I/O thread never has to release an object of Python.
    content = pa.BufferOutputStream()
    content.write(text.encode())
    names = [str(place) for place in range(len(header.names))]
    try:
        table = csv.read_csv(
            content.getvalue(),
            csv.ReadOptions(use_threads=False, block_size=_CSV_BYTES_MAX, column_names=names),
            csv.ParseOptions(delimiter=header.separator, quote_char=False),
            csv.ConvertOptions(column_types=types, include_columns=list(types), null_values=[""]),
        )
    except pa.ArrowInvalid:
        return None
    numbers = (table[str(place)] for place, dtype in dtypes.items() if not dtype.startswith("U"))
    may_have_empty_row = all(one.null_count for one in numbers)
    if len(table) != lines or may_have_empty_row:
        return None
    (batch,) = table.combine_chunks().to_batches()
    return {
        header.names[place]: (_packed if place in unique else _column)(batch[str(place)])
        for place in dtypes
    }


def _packed(array: pa.Array) -> Texts:
    _, bounds, data = array.buffers()
    bounds = np.frombuffer(bounds, np.int64, len(array) + 1, 8 * array.offset)
    return Texts(PackedTexts(data.to_pybytes(), bounds), np.arange(len(array)))


def parquet_table(file: OpenedFile, name: str, *, has_index: bool = True) -> Table:
    """The table of a Parquet file, by default with its index. Raises: SettingsError."""
    try:
        from pyarrow import parquet  # noqa: PLC0415 - optional
    except ImportError as error:
        why = "the file is a Parquet file, and pyarrow is not installed"
        raise refusal(name, why, "run `pip install pyarrow`, or save the data as CSV") from error
    stream = file.stream if file.is_seekable else load(file.stream, "Parquet file")
    with _refusing_damage(name, "Parquet file"):
        source = parquet.ParquetFile(
            stream, buffer_size=_BUFFER_BYTES, pre_buffer=False, page_checksum_verification=True
        )
        schema, rows = source.schema_arrow, source.metadata.num_rows

    if not has_index:
        schema = without_index(schema)

    def batches(fields: list[str], size: int) -> Iterator[pa.RecordBatch]:
        yield from source.iter_batches(size, columns=fields, use_threads=False)

    return _table(schema, rows, batches, name, "Parquet file")


def arrow_table(data: pa.Table | pa.RecordBatch, name: str) -> Table:
    """The table of Arrow data, which is read like a Parquet file. Raises: SettingsError."""
    table = pa.Table.from_batches([data]) if isinstance(data, pa.RecordBatch) else data

    def batches(fields: list[str], size: int) -> Iterator[pa.RecordBatch]:
        chosen = table.select(fields)
        for start in range(0, len(chosen), size):
            yield from chosen.slice(start, size).combine_chunks().to_batches()

    return _table(table.schema, len(table), batches, name, "Arrow table")


def _table(schema: pa.Schema, rows: int, batches: _Batches, name: str, form: str) -> Table:
    stored = stored_index(schema, rows)
    refuse_column_levels(stored.column_levels, name)
    own = [field for field in schema.names if field not in stored.sources]
    names = list(map(column_name, own))
    index = IndexLevels(names, stored.levels, lambda place: has_texts(schema, own[place]))
    names += index.names
    sources = dict(zip(names, [*own, *stored.sources], strict=True))

    fields = {column: one for column, one in sources.items() if isinstance(one, str)}
    kinds = {one.name: one.type for one in schema}
    zoned = [column for column, field in fields.items() if getattr(kinds[field], "tz", None)]

    def read_labels(columns: Sequence[str], places: Integers) -> dict[str, Texts]:
        chosen = {
            one: fields[one] for one in columns if one in fields and _is_label(kinds[fields[one]])
        }
        with _refusing_damage(name, form):
            return _labels(batches, chosen, places) if chosen else {}

    def blocks(wanted: CellTypes) -> Iterator[Block]:
        first, chosen = 0, {column: sources[column] for column in wanted}
        with _refusing_damage(name, form):
            for batch in batches([one for one in chosen.values() if isinstance(one, str)], BLOCK):
                places = np.arange(first, first + len(batch))
                columns = {
                    column: _column(batch[one])
                    if isinstance(one, str)
                    else one.start + one.step * places
                    for column, one in chosen.items()
                }
                yield Block(name, columns, places, "row", read_labels=read_labels, zoned=zoned)
                first += len(batch)
            if first != rows:
                raise OSError(f"it states {rows:,} rows, but has {first:,}")

    time = next((sources[one] for one in TIME_COLUMNS if names.count(one) == 1), None)
    with _refusing_damage(name, form):
        time_zone = _zone(schema, batches, time) if isinstance(time, str) else "UTC"
    return index.checked(Table(name, names, blocks, time_zone, rows))


def _is_label(kind: pa.DataType) -> bool:
    return not (pa.types.is_nested(kind) or pa.types.is_temporal(kind))


def _labels(batches: _Batches, fields: Mapping[str, str], places: Integers) -> dict[str, Texts]:
    """The texts of some fields in the rows at these ascending places, by column."""
    cells: dict[str, list[str]] = {column: [] for column in fields}
    first = 0
    for batch in batches(list(fields.values()), BLOCK):
        rows = places[(places >= first) & (places < first + len(batch))] - first
        for column, field in fields.items() if len(rows) else ():
            values = batch[field][rows[0] : rows[-1] + 1].to_pylist()
            cells[column] += [str(values[row]) for row in (rows - rows[0]).tolist()]
        first += len(batch)
        if first > places[-1]:
            break
    return {column: encoded(texts) for column, texts in cells.items()}


def _zone(schema: pa.Schema, batches: _Batches, field: str) -> str:
    """The time zone of a field's type, or else that of its first text."""
    if zone := getattr(schema.field(field).type, "tz", None):
        return zone_of_time(f"2024-01-01 00:00:00{zone}") if zone[0] in "+-" else str(zone)
    batch = next(batches([field], 1), None)
    first = None if batch is None else _column(batch[field])
    return zone_of_time(first.distinct[first.codes[0]] if isinstance(first, Texts) else None)


@contextlib.contextmanager
def _refusing_damage(name: str, form: str) -> Iterator[None]:
    try:
        yield
    except MemoryError:  # pyarrow's own is also an ArrowException.
        raise
    except (pa.ArrowException, OSError, UnicodeError) as error:
        why = f"the {form} cannot be read: {' '.join(str(error).split())}"
        do = "check that the data is complete, and that its columns contain numbers, times or text"
        raise refusal(name, why, do) from error


def _column(array: pa.Array) -> Column | Texts:
    """Convert an array. A null becomes NaN, NaT or an empty text."""
    kind = array.type
    if pa.types.is_floating(kind):
        return _values(array, f"f{kind.byte_width}", np.nan)
    if pa.types.is_timestamp(kind):
        return _values(array, f"datetime64[{kind.unit}]", "NaT")
    if pa.types.is_integer(kind) and not array.null_count:
        return _values(array, str(kind), 0)
    if (pa.types.is_duration(kind) or pa.types.is_time(kind)) and not array.null_count:
        counts = _values(array, f"i{kind.byte_width}", 0).astype(np.float64)
        return counts / _PER_SECOND[kind.unit]  # seconds after midnight
    if not (pa.types.is_dictionary(kind) and pa.types.is_string(kind.value_type)):
        array = array.cast("string").dictionary_encode()
    distinct = array.dictionary.to_pylist()
    if array.dictionary.null_count:
        distinct = [one or "" for one in distinct]
    codes = _values(array.indices, str(array.indices.type), 0).astype(np.intp)
    if array.null_count:
        codes[_nulls(array)] = len(distinct)
        distinct.append("")
    if len(codes) and not 0 <= codes.min() <= codes.max() < len(distinct):
        raise OSError("a value is not in the dictionary of its column")
    return Texts(distinct, codes)


def _values(array: pa.Array, dtype: str, null: float | str) -> Column:
    values = np.frombuffer(array.buffers()[1], dtype, array.offset + len(array))[array.offset :]
    if array.null_count:
        values = values.copy()
        values[_nulls(array)] = null
    return values


def _nulls(array: pa.Array) -> Mask:
    bits = np.unpackbits(np.frombuffer(array.buffers()[0], np.uint8), bitorder="little")
    return ~bits[array.offset :][: len(array)].astype(bool)
