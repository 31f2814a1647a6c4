"""Writes the API's responses in protobuf's format, without creating protobuf objects.

The fields come from the message's descriptor, so a new field needs no change here.
"""

cimport cython
from cpython.bytearray cimport PyByteArray_AS_STRING, PyByteArray_Resize
from cpython.unicode cimport PyUnicode_AsUTF8AndSize
from libc.stdint cimport int64_t, uint64_t
from libc.string cimport memcpy

from msgspec.structs import astuple

cdef enum:
    LENGTH_DELIMITED = 2
    # A field's tag and its number or length are two varints of at most 10 bytes each.
    HEAD_BYTES_MAX = 20


@cython.final
cdef class Field:
    cdef uint64_t tag
    cdef bint has_presence, is_text
    cdef dict numbers  # The values of an enumeration, by name.
    cdef Writer writer

    def __init__(self, field, omitted):
        supported = field.TYPE_STRING, field.TYPE_BOOL, field.TYPE_ENUM, field.TYPE_MESSAGE
        is_repeated = field.default_value == []
        if is_repeated or field.type not in supported:
            raise TypeError(f"the type of {field.full_name} is not supported")
        self.is_text = field.type == field.TYPE_STRING
        self.tag = field.number << 3
        self.has_presence = field.has_presence
        if field.enum_type is not None:
            self.numbers = {value.name: value.number for value in field.enum_type.values}
        elif field.message_type is not None:
            self.writer = Writer(field.message_type, omitted)


@cython.final
cdef class Writer:
    """Writes structs of one class, whose fields are strings, booleans or other structs."""

    cdef object descriptor, omitted, kind
    cdef list fields

    def __init__(self, descriptor, omitted=()):
        self.descriptor = descriptor
        self.omitted = omitted

    cpdef bytes write(self, struct):
        cdef bytearray out = bytearray(1024)
        cdef Py_ssize_t end = 0, size, place
        cdef const char* text
        cdef Field field
        cdef tuple values = astuple(struct)
        if type(struct) is not self.kind:
            self.learn(type(struct))
        for place in range(len(values)):
            field, value = self.fields[place], values[place]
            if value is None or field is None:
                continue
            if field.writer is not None:
                value = field.writer.write(value)
            elif field.numbers is not None:
                value = field.numbers[value]
            if not (field.has_presence or value):
                continue
            if field.is_text:
                text = PyUnicode_AsUTF8AndSize(value, &size)
                end = put(out, end, field.tag | LENGTH_DELIMITED, size, text, size)
            elif field.writer is not None:
                end = put(out, end, field.tag | LENGTH_DELIMITED, len(value), value, len(value))
            else:
                end = put(out, end, field.tag, <int64_t> value, b"", 0)
        return PyByteArray_AS_STRING(out)[:end]

    cdef object learn(self, kind):
        by_name = self.descriptor.fields_by_name
        self.fields = [
            None if name in self.omitted else Field(by_name[name], self.omitted)
            for name in kind.__struct_fields__
        ]
        self.kind = kind


def repeated(uint64_t number, list messages not None):
    cdef bytearray out = bytearray()
    cdef Py_ssize_t end = 0
    cdef bytes one
    for one in messages:
        end = put(out, end, number << 3 | LENGTH_DELIMITED, len(one), one, len(one))
    return PyByteArray_AS_STRING(out)[:end]


cdef Py_ssize_t put(
    bytearray out, Py_ssize_t end, uint64_t tag, uint64_t number, const char* text, Py_ssize_t size
) except -1:
    if end + HEAD_BYTES_MAX + size > len(out):
        PyByteArray_Resize(out, 2 * (end + HEAD_BYTES_MAX + size))
    cdef char* start = PyByteArray_AS_STRING(out)
    cdef char* at = varint(varint(start + end, tag), number)
    memcpy(at, text, size)
    return at + size - start


cdef inline char* varint(char* at, uint64_t number) noexcept:
    while number > 127:
        at[0] = <char> (number | 128)
        at += 1
        number >>= 7
    at[0] = <char> number
    return at + 1
