"""Slicing of bytes without the slice object and the integers that Cython would create."""

from cpython.bytes cimport PyBytes_AS_STRING, PyBytes_FromStringAndSize


cdef inline bytes part(bytes data, Py_ssize_t start, Py_ssize_t end):
    """Return `data[start:end]`. Raises: IndexError, unless the range lies within the data."""
    if not 0 <= start <= end <= len(data):
        raise IndexError(f"bytes {start} to {end} of {len(data)}")
    if end - start == len(data):
        return data
    return PyBytes_FromStringAndSize(PyBytes_AS_STRING(data) + start, end - start)


cdef inline bytes rest(bytes data, Py_ssize_t start):
    """Return `data[start:]`. Raises: IndexError, unless the start lies within the data."""
    return part(data, start, len(data))
