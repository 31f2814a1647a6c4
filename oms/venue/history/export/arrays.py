"""Converts numpy columns to the Arrow arrays of a report. This module is pure.

The arrays are made from buffers, because `pyarrow.array` imports pandas if it is installed.
"""

from collections.abc import Mapping, Sequence
from datetime import date
from typing import Final

import numpy as np
import numpy.typing as npt
import pyarrow as pa

from oms.messages import words
from oms.venue.history.reading.cells import Holds
from oms.venue.history.reading.parquet import TYPES, date_of

Integers = npt.NDArray[np.int64]
Mask = npt.NDArray[np.bool_]

_ASCII_END: Final = 128
_EPOCH: Final = date(1970, 1, 1)


def numbers(values: Integers, is_present: Mask | None = None) -> pa.Array:
    return _array(Holds.NUMBER, np.ascontiguousarray(values), is_present)


def times(values: Integers) -> pa.Array:
    return _array(Holds.TIME, np.ascontiguousarray(values), None)


def amounts(values: Integers, is_present: Mask | None = None) -> pa.Array:
    """A decimal is a number of 128 bits, whose upper half repeats the sign."""
    halves = np.empty((len(values), 2), np.int64)
    halves[:, 0] = values
    halves[:, 1] = halves[:, 0] >> 63
    return _array(Holds.AMOUNT, halves, is_present)


def optional_amounts(values: Integers) -> pa.Array:
    """Amounts in which 0 means that there is none."""
    return amounts(values, values != 0)


def dates(by_day: list[int], days: Integers) -> pa.Array:
    """The trading dates of some days. `by_day` has them as numbers of the form yyyymmdd."""
    known = [date_of(number) for number in by_day]
    since_epoch = np.array([(one - _EPOCH).days if one else 0 for one in known], np.int32)
    return _array(Holds.DATE, since_epoch[days], np.array([bool(one) for one in known])[days])


def _bitmap(is_present: Mask) -> pa.Buffer:
    return pa.py_buffer(np.packbits(is_present, bitorder="little"))


def _strings(values: list[str | None]) -> pa.Array:
    encoded = [(value or "").encode() for value in values]
    offsets = pa.py_buffer(np.cumsum([0, *map(len, encoded)], dtype=np.int32))
    bits = _bitmap(np.array([value is not None for value in values]))
    return pa.StringArray.from_buffers(len(values), offsets, pa.py_buffer(b"".join(encoded)), bits)


def _array(
    kind: Holds, values: Integers | npt.NDArray[np.int32], is_present: Mask | None
) -> pa.Array:
    bits = None if is_present is None else _bitmap(is_present)
    return pa.Array.from_buffers(TYPES[kind], len(values), [bits, pa.py_buffer(values)])


def texts(fields: npt.NDArray[np.bytes_]) -> pa.Array:
    """Apply `words.text` to fields of fixed length."""
    data = np.ascontiguousarray(fields).view(np.uint8).reshape(len(fields), fields.itemsize)
    largest = data.max(axis=0)
    if largest.max() >= _ASCII_END:
        return _strings([words.text(field) for field in fields.tolist()])
    width = int(np.flatnonzero(largest).max(initial=0)) + 1
    data, lengths = np.ascontiguousarray(data[:, :width].T), np.zeros(len(fields), np.int32)
    for length, characters in enumerate(data, 1):
        lengths[(characters != 0) & (characters != ord(" "))] = length
    offsets = np.append(np.int32(0), np.cumsum(lengths, dtype=np.int32))
    kept = data.T[np.arange(width) < lengths[:, None]]
    return pa.StringArray.from_buffers(len(fields), pa.py_buffer(offsets), pa.py_buffer(kept))


class Lookup:
    """Converts codes or IDs to their texts. An unknown one becomes null."""

    def __init__(self, known: Mapping[int, str] | Sequence[str]) -> None:
        by_code = known if isinstance(known, Mapping) else dict(enumerate(known))
        self._unknown = max(by_code, default=0) + 1
        self._texts = _strings([by_code.get(code) for code in range(self._unknown + 1)])

    def __call__(self, codes: Integers | Mask) -> pa.Array:
        return self._texts.take(numbers(np.minimum(codes, self._unknown, dtype=np.int64)))
