"""Stores rows in the buffers of Arrow's columnar format. `arrow_buffers.pyi` is the contract.

`pyarrow.array` would need the rows as columns, and imports pandas if that is installed. Together,
these cost as much as reading the rows. All numbers are little-endian.
"""

cimport cython
from cpython.bytearray cimport PyByteArray_AS_STRING, PyByteArray_GET_SIZE, PyByteArray_Resize
from cpython.long cimport PyLong_AsLongLongAndOverflow
from cpython.unicode cimport PyUnicode_AsUTF8AndSize
from libc.stdint cimport INT32_MAX, int32_t, int64_t
from libc.string cimport memcpy

cdef enum:
    INT32, INT64, DECIMAL128, STRING

cdef dict LAYOUTS = {"int32": INT32, "int64": INT64, "decimal128": DECIMAL128, "string": STRING}


def add_rows(list columns not None, rows):
    cdef tuple row
    cdef Column column
    for row in rows:
        if len(row) != len(columns):
            raise ValueError(f"a row has {len(row)} values for {len(columns)} columns")
        for place in range(len(row)):
            column = <Column?> columns[place]
            column.add(row[place])


@cython.final
cdef class Column:
    cdef int layout
    cdef object convert
    cdef bytearray validity, values, text  # The values of a string are its offsets in `text`.
    cdef readonly Py_ssize_t length
    cdef readonly bint exceeds_64_bits

    def __init__(self, str layout, convert=None):
        self.layout, self.convert = LAYOUTS[layout], convert
        self.validity, self.text = bytearray(), bytearray()
        self.values = bytearray(sizeof(int32_t) if self.layout == STRING else 0)

    def buffers(self):
        return [self.validity, self.values, self.text][: 3 if self.layout == STRING else 2]

    cdef int add(self, value) except -1:
        cdef int32_t narrow
        cdef int64_t wide
        if self.convert is not None:
            value = self.convert(value)
        if self.length % 8 == 0:
            self.validity.append(0)
        if value is not None:
            PyByteArray_AS_STRING(self.validity)[self.length // 8] |= 1 << self.length % 8
        self.length += 1
        if self.layout == STRING:
            return self.add_string("" if value is None else value)
        if value is None:
            value = 0
        if self.layout == DECIMAL128:
            return self.add_decimal(value)
        if self.layout == INT32:
            narrow = value
            return append(self.values, &narrow, sizeof(narrow))
        wide = value
        return append(self.values, &wide, sizeof(wide))

    cdef int add_string(self, str value) except -1:
        cdef Py_ssize_t size
        cdef const char* text = PyUnicode_AsUTF8AndSize(value, &size)
        if size > INT32_MAX - len(self.text):
            raise OverflowError("the strings of a column exceed 2 GiB")
        append(self.text, text, size)
        cdef int32_t end = <int32_t> len(self.text)
        return append(self.values, &end, sizeof(end))

    cdef int add_decimal(self, value) except -1:
        cdef int overflow
        cdef int64_t[2] halves
        halves[0] = PyLong_AsLongLongAndOverflow(value, &overflow)
        if overflow:
            self.exceeds_64_bits = True
            self.values += value.to_bytes(sizeof(halves), "little", signed=True)
            return 0
        halves[1] = -1 if halves[0] < 0 else 0
        return append(self.values, halves, sizeof(halves))


cdef inline int append(bytearray buffer, const void* data, Py_ssize_t size) except -1:
    cdef Py_ssize_t start = PyByteArray_GET_SIZE(buffer)
    if PyByteArray_Resize(buffer, start + size) < 0:
        raise MemoryError
    memcpy(PyByteArray_AS_STRING(buffer) + start, data, size)
    return 0
