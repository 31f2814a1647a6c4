"""Writes a report as Parquet: decimals stay exact, times are in nanoseconds, dates have their type.

This module requires the optional package pyarrow, so it is imported only when it is needed.
"""

import contextlib
from collections.abc import Callable, Iterator, Sequence
from datetime import date
from typing import BinaryIO, Final

import pyarrow as pa
from pyarrow.parquet import ParquetWriter

from oms.history.cells import Holds, Value
from oms.history.reports import Report

TYPES: Final = {
    Holds.WORD: pa.string(),
    Holds.TEXT: pa.string(),
    Holds.NUMBER: pa.int64(),
    Holds.AMOUNT: pa.decimal128(19, 4),
    Holds.TIME: pa.timestamp("ns", "UTC"),
    Holds.DATE: pa.date32(),
}
# Readers can skip row groups by the statistics of these columns. The others fit a dictionary.
_RISING: Final = frozenset((Holds.DATE, Holds.TIME, Holds.NUMBER))


def column_of(kind: Holds, values: Sequence[Value]) -> pa.Array:
    """Convert the values that a report's query returns."""
    if kind is Holds.AMOUNT:  # decimal128 has the same bytes as whole numbers of 0.0001
        whole = pa.array(values, pa.int64()).cast(pa.decimal128(19, 0))
        return pa.Array.from_buffers(TYPES[kind], len(values), whole.buffers())
    if kind is Holds.DATE:
        return pa.array(map(date_of, values), TYPES[kind])
    return pa.array(values, TYPES[kind])


def date_of(value: Value) -> date | None:
    """The engine accepts any rising number as a trading date. One that is no date is empty."""
    try:
        return date.fromisoformat(str(value))
    except ValueError:
        return None


@contextlib.contextmanager
def parquet_writer(file: BinaryIO, report: Report) -> Iterator[Callable[[list[pa.Array]], None]]:
    """Yield a function that appends rows, which it takes as one array for each column."""
    schema = pa.schema([(name, TYPES[kind]) for name, kind in report.columns.items()])
    rising = [name for name, kind in report.columns.items() if kind in _RISING]
    repeating = [name for name in report.columns if name not in {*rising, "client_order_id"}]
    with ParquetWriter(file, schema, use_dictionary=repeating, write_statistics=rising) as writer:
        yield lambda columns: writer.write_batch(pa.record_batch(columns, schema=schema))
