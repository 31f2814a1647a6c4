"""Writes a report as Parquet: decimals stay exact, times are in nanoseconds, dates have their type.

This module requires the optional package pyarrow, so it is imported only when it is needed.
"""

import contextlib
from collections.abc import Callable, Collection, Iterator, Sequence
from datetime import date
from functools import lru_cache
from itertools import batched
from typing import BinaryIO, Final

import pyarrow as pa
from pyarrow.parquet import ParquetWriter

from oms.history.cells import Holds, Value
from oms.history.contract_values import CONTRACT_DECIMALS
from oms.history.reports import Report
from oms.messages.decimals import SCALE

_PRECISION: Final = 19  # The digits of a 64-bit integer.
_WIDE_PRECISION: Final = 38  # Money that is valued by contract terms can exceed 64 bits.
_PART_ROWS: Final = 2_048
TYPES: Final = {
    Holds.WORD: pa.string(),
    Holds.TEXT: pa.string(),
    Holds.NUMBER: pa.int64(),
    Holds.AMOUNT: pa.decimal128(_PRECISION, 4),
    Holds.TIME: pa.timestamp("ns", "UTC"),
    Holds.DATE: pa.date32(),
}
# Readers can skip row groups by the statistics of these columns. The others fit a dictionary.
_RISING: Final = frozenset((Holds.DATE, Holds.TIME, Holds.NUMBER))


def columns_of(kinds: Collection[Holds], rows: Iterator[tuple[Value, ...]]) -> list[pa.Array]:
    """Convert rows in parts that fit the processor's cache. The result is empty without rows."""
    parts = [
        list(map(_column_of, kinds, zip(*part, strict=True), strict=True))
        for part in batched(rows, _PART_ROWS, strict=False)
    ]
    return list(map(_joined, zip(*parts, strict=True)))


def _joined(parts: Sequence[pa.Array]) -> pa.Array:
    if len({part.type for part in parts}) > 1:  # Only some of the amounts exceed 64 bits.
        parts = [part.view(pa.decimal128(_WIDE_PRECISION, 0)) for part in parts]
    return pa.concat_arrays(parts)


def _column_of(kind: Holds, values: Sequence[Value]) -> pa.Array:
    """Convert the values that a report's query returns."""
    if kind is Holds.AMOUNT:  # decimal128 has the same bytes as whole numbers of 0.0001
        try:
            whole = pa.array(values, pa.int64()).cast(pa.decimal128(_PRECISION, 0))
        except OverflowError:
            return pa.array(values, pa.decimal128(_WIDE_PRECISION, 0))
        return pa.Array.from_buffers(TYPES[kind], len(values), whole.buffers())
    if kind is Holds.DATE:
        return pa.array(map(date_of, values), TYPES[kind])
    return pa.array(values, TYPES[kind])


@lru_cache(maxsize=1_024)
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
