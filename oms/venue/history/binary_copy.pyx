"""Encodes rows in the binary format of PostgreSQL's COPY. `binary_copy.pyi` is the contract.

The driver would need a `Decimal` or `datetime` for each value, and the text format must be printed
and parsed. Either costs more than reading the rows. All numbers of the format are big-endian.
"""

cimport cython
from cpython.dict cimport PyDict_GetItem
from cpython.mem cimport PyMem_Free, PyMem_Realloc
from cpython.object cimport PyObject
from cpython.unicode cimport PyUnicode_AsUTF8AndSize
from libc.stdint cimport int32_t, int64_t, uint64_t
from libc.string cimport memchr, memcpy

cdef enum:
    BIGINT, INTEGER, DATE, TIMESTAMPTZ, NUMERIC, NUMERIC_E6, TEXT

cdef dict TYPES = {
    "bigint": BIGINT, "integer": INTEGER, "date": DATE, "timestamptz": TIMESTAMPTZ,
    "numeric": NUMERIC, "numeric_e6": NUMERIC_E6, "text": TEXT,
}
cdef bytes HEADER = b"PGCOPY\n\xff\r\n\0" + bytes(8)  # It has no flags and no extension.
cdef int64_t EPOCH_DAYS = 10_957  # PostgreSQL counts from 2000-01-01.
cdef int64_t EPOCH_US = EPOCH_DAYS * 86_400 * 1_000_000


def encode(rows, columns):
    cdef list prepared = [Column(*one) for one in columns]
    cdef Output output = Output()
    cdef Column column
    cdef tuple row
    memcpy(output.extend(len(HEADER)), <const char*> HEADER, len(HEADER))
    for row in rows:
        output.number(len(prepared), 2)
        for column in prepared:
            if not 0 <= column.place < len(row):
                raise IndexError(f"a row has no value at place {column.place}")
            value = row[column.place]
            output.field(column.kind, value if column.mapping is None else column.mapped(value))
    output.number(-1, 2)
    return output.data[:output.size]


@cython.final
cdef class Column:
    cdef int kind
    cdef Py_ssize_t place
    cdef object mapping

    def __init__(self, str name, Py_ssize_t place, mapping):
        self.kind, self.place, self.mapping = TYPES[name], place, mapping

    cdef inline object mapped(self, key):
        """A subscript of a subclass of dict is a slow method call, so only a miss uses one."""
        cdef PyObject* found = PyDict_GetItem(self.mapping, key)
        return self.mapping[key] if found == NULL else <object> found


@cython.final
cdef class Output:
    cdef char* data
    cdef Py_ssize_t size, capacity  # In bytes.

    def __dealloc__(self):
        PyMem_Free(self.data)

    cdef int field(self, int kind, value) except -1:
        if value is None:
            return self.number(-1, 4)
        if kind == BIGINT:
            return self.sized(value, 8)
        if kind == INTEGER:
            return self.sized(<int32_t> value, 4)
        if kind == DATE:
            return self.sized(<int32_t> value - EPOCH_DAYS, 4)
        if kind == TIMESTAMPTZ:
            return self.sized(<int64_t> value // 1_000 - EPOCH_US, 8)
        if kind == NUMERIC:
            return self.numeric(value, False)
        if kind == NUMERIC_E6:
            return self.numeric(value, True)
        return self.text(value)

    cdef int numeric(self, int64_t units, bint has_six_places) except -1:
        """The digits have the base 10,000, so each has four decimal places."""
        cdef uint64_t rest = -<uint64_t> units if units < 0 else <uint64_t> units
        cdef int digits[6]
        cdef int count = 0
        if has_six_places and rest:
            digits[0] = <int> (rest % 100) * 100
            rest //= 100
            count = 1
        while rest:
            digits[count] = <int> (rest % 10_000)
            rest //= 10_000
            count += 1
        self.number(8 + 2 * count, 4)
        self.number(count, 2)
        self.number(count - 2 - has_six_places if count else 0, 2)  # The first digit's power.
        self.number(0x4000 if units < 0 else 0, 2)  # The sign.
        self.number(6 if has_six_places else 4, 2)  # The decimal places to display.
        while count:
            count -= 1
            self.number(digits[count], 2)
        return 0

    cdef int text(self, str value) except -1:
        cdef Py_ssize_t size
        cdef const char* encoded = PyUnicode_AsUTF8AndSize(value, &size)
        if memchr(encoded, 0, size):
            return self.text(value.replace("\0", "\ufffd"))
        self.number(size, 4)
        memcpy(self.extend(size), encoded, size)
        return 0

    cdef inline int sized(self, int64_t value, int size) except -1:
        self.number(size, 4)
        return self.number(value, size)

    cdef inline int number(self, int64_t value, int size) except -1:
        cdef char* target = self.extend(size)
        cdef int place
        for place in range(size):
            target[place] = <char> (<uint64_t> value >> 8 * (size - 1 - place))
        return 0

    cdef inline char* extend(self, Py_ssize_t size) except NULL:
        """Return the address of so many new bytes at the end."""
        cdef char* larger
        if self.size + size > self.capacity:
            larger = <char*> PyMem_Realloc(self.data, 2 * (self.size + size))
            if larger == NULL:
                raise MemoryError
            self.data, self.capacity = larger, 2 * (self.size + size)
        self.size += size
        return self.data + self.size - size
