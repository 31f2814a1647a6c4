"""Converts numpy columns to the Arrow arrays of a report. This module is pure."""

from collections.abc import Mapping, Sequence

import numpy as np
import numpy.typing as npt
import pyarrow as pa

from oms.history.cells import Holds
from oms.history.parquet import TYPES
from oms.messages import words

Integers = npt.NDArray[np.int64]
Mask = npt.NDArray[np.bool_]

_ASCII_END = 128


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


def _array(kind: Holds, values: Integers, is_present: Mask | None) -> pa.Array:
    bits = None if is_present is None else pa.py_buffer(np.packbits(is_present, bitorder="little"))
    return pa.Array.from_buffers(TYPES[kind], len(values), [bits, pa.py_buffer(values)])


def texts(fields: npt.NDArray[np.bytes_]) -> pa.Array:
    """Apply `words.text` to fields of fixed length."""
    data = np.ascontiguousarray(fields).view(np.uint8).reshape(len(fields), fields.itemsize)
    largest = data.max(axis=0)
    if largest.max() >= _ASCII_END:
        return pa.array([words.text(field) for field in fields.tolist()], pa.string())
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
        self._texts = pa.array(map(by_code.get, range(self._unknown + 1)), pa.string())

    def __call__(self, codes: Integers | Mask) -> pa.Array:
        return self._texts.take(np.minimum(codes, self._unknown, dtype=np.int64))
