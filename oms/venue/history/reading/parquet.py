"""Writes a report as Parquet: decimals stay exact, times are in nanoseconds, dates have their type.

This module requires the optional package pyarrow, so it is imported only when it is needed.
"""

import contextlib
from collections.abc import Callable, Collection, Iterable, Iterator
from datetime import date
from functools import lru_cache
from typing import BinaryIO, Final

import pyarrow as pa
from pyarrow.parquet import ParquetWriter

from oms.messages.decimals import SCALE
from oms.venue.history.arrow_buffers import Column, add_rows
from oms.venue.history.contract_values import CONTRACT_DECIMALS
from oms.venue.history.reading.cells import Holds, Value
from oms.venue.history.reading.reports import Report

_PRECISION: Final = 19  # The digits of a 64-bit integer.
_WIDE_PRECISION: Final = 38  # Money that is valued by contract terms can exceed 64 bits.
TYPES: Final = {
    Holds.WORD: pa.string(),
    Holds.TEXT: pa.string(),
    Holds.NUMBER: pa.int64(),
    Holds.AMOUNT: pa.decimal128(_PRECISION, 4),
    Holds.TIME: pa.timestamp("ns", "UTC"),
    Holds.DATE: pa.date32(),
}
_LAYOUTS: Final = {
    Holds.WORD: "string", Holds.TEXT: "string", Holds.NUMBER: "int64", Holds.AMOUNT: "decimal128",
    Holds.TIME: "int64", Holds.DATE: "int32",
}  # fmt: skip
# Readers can skip row groups by the statistics of these columns. The others fit a dictionary.
_RISING: Final = frozenset((Holds.DATE, Holds.TIME, Holds.NUMBER))


def columns_of(kinds: Collection[Holds], rows: Iterable[tuple[Value, ...]]) -> list[pa.Array]:
    """Convert the rows of a report. The result is empty if there are none."""
    columns = [Column(_LAYOUTS[kind], _days_of if kind is Holds.DATE else None) for kind in kinds]
    add_rows(columns, rows)
    return list(map(_array_of, kinds, columns, strict=True)) if columns[0].length else []


def _array_of(kind: Holds, column: Column) -> pa.Array:
    stored = pa.decimal128(_WIDE_PRECISION, 0) if column.exceeds_64_bits else TYPES[kind]
    return pa.Array.from_buffers(stored, column.length, list(map(pa.py_buffer, column.buffers())))


@lru_cache(maxsize=1_024)
def _days_of(value: Value) -> int | None:
    day = date_of(value)
    return None if day is None else (day - date(1970, 1, 1)).days


def date_of(value: Value) -> date | None:
    """The engine accepts any rising number as a trading date. One that is no date is empty."""
    try:
        return date.fromisoformat(str(value))
    except ValueError:
        return None


@contextlib.contextmanager
def parquet_writer(file: BinaryIO, report: Report) -> Iterator[Callable[[list[pa.Array]], None]]:
    """Yield a function that appends rows, which it takes as one array for each column."""
    types = map(_type_of, report.columns.values(), report.decimals, strict=True)
    schema = pa.schema(zip(report.columns, types, strict=True))
    rising = [name for name, kind in report.columns.items() if kind in _RISING]
    repeating = [name for name in report.columns if name not in {*rising, "client_order_id"}]
    with ParquetWriter(file, schema, use_dictionary=repeating, write_statistics=rising) as writer:

        def write(columns: list[pa.Array]) -> None:
            if set(report.decimals) != {SCALE}:
                columns = list(map(_with_decimals, columns, report.decimals, strict=True))
            writer.write_batch(pa.record_batch(columns, schema=schema))

        yield write


def _type_of(kind: Holds, decimals: int) -> pa.DataType:
    """Parquet requires a decimal's scale to be between 0 and its precision."""
    if kind is not Holds.AMOUNT:
        return TYPES[kind]
    if decimals >= CONTRACT_DECIMALS:
        return pa.decimal128(_WIDE_PRECISION, decimals)
    return pa.decimal128(max(_PRECISION, _PRECISION - decimals), max(decimals, 0))


def _with_decimals(column: pa.Array, decimals: int) -> pa.Array:
    """Place the decimal point in the integers of amounts."""
    if not pa.types.is_decimal(column.type):
        return column
    return column.view(pa.decimal128(column.type.precision, decimals)).cast(
        _type_of(Holds.AMOUNT, decimals)
    )
