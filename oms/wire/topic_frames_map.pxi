# Writes one MessagePack map, with each value in its shortest form.
#
# A map that cannot be written here is marked as declined. Keys have fewer than 32 bytes.

from cpython.unicode cimport PyUnicode_AsUTF8AndSize

cdef enum:
    MAP_BYTES_MAX = 2_048
    TEXT_BYTES_MAX = 255
    FIELD_BYTES_MAX = 32 + 2 + TEXT_BYTES_MAX

# These are MessagePack's type bytes. Those of wider integers follow UINT_8 and INT_8 consecutively.
cdef enum:
    FIXMAP = 0x80
    FIXSTR = 0xA0
    FALSE = 0xC2
    TRUE = 0xC3
    UINT_8 = 0xCC
    INT_8 = 0xD0
    STR_8 = 0xD9
    MAP_16 = 0xDE

cdef struct Map:
    size_t size
    uint8_t field_count
    bint omits_defaults  # While this is true, a field that is 0, false or empty is not written.
    bint is_declined
    uint8_t fields[MAP_BYTES_MAX]


cdef inline void begin_map(Map* body) noexcept:
    body.size = body.field_count = 0
    body.omits_defaults = body.is_declined = False


cdef bytes end_map(const Map* body, const void* prefix, size_t prefix_size, bint is_long):
    """Return `prefix` and the MessagePack map. Only with `is_long` may it have over 15 fields."""
    cdef size_t head_size = 3 if is_long else 1
    cdef bytes result = PyBytes_FromStringAndSize(NULL, prefix_size + head_size + body.size)
    cdef uint8_t* head = <uint8_t*> PyBytes_AS_STRING(result) + prefix_size
    memcpy(PyBytes_AS_STRING(result), prefix, prefix_size)
    if is_long:
        head[0], head[1], head[2] = MAP_16, 0, body.field_count
    else:
        head[0] = FIXMAP | body.field_count
    memcpy(head + head_size, body.fields, body.size)
    return result


cdef inline void put_unsigned(Map* body, const char* key, uint64_t value) noexcept:
    if put_key(body, key, is_default=value == 0):
        write_unsigned(body, value)


cdef inline void put_signed(Map* body, const char* key, int64_t value) noexcept:
    if put_key(body, key, is_default=value == 0):
        if value >= 0:
            write_unsigned(body, value)
        else:
            write_negative(body, value)


cdef inline void put_flag(Map* body, const char* key, bint value) noexcept:
    if put_key(body, key, is_default=not value):
        write_byte(body, TRUE if value else FALSE)


cdef inline int put_text(Map* body, const char* key, str text) except -1:
    cdef Py_ssize_t size = 0
    cdef const char* encoded = PyUnicode_AsUTF8AndSize(text, &size)
    if put_key(body, key, is_default=size == 0):
        write_text(body, encoded, size)
    return 0


cdef void put_padded(Map* body, const char* key, const void* field, size_t size) noexcept:
    """Write a record's text without its trailing zeros and spaces."""
    cdef const uint8_t* text = <const uint8_t*> field
    cdef size_t at
    while size and text[size - 1] in (0, 0x20):
        size -= 1
    for at in range(size):
        body.is_declined |= text[at] >= 0x80
    if put_key(body, key, is_default=size == 0):
        write_text(body, text, size)


cdef inline bint put_key(Map* body, const char* key, bint is_default) noexcept:
    """Write a map key, unless the field is omitted or the map is full. Return whether it was.

    After a key was written, there is room for any value.
    """
    if is_default and body.omits_defaults:
        return False
    if body.size > MAP_BYTES_MAX - FIELD_BYTES_MAX:
        body.is_declined = True
        return False
    body.field_count += 1
    write_text(body, key, strlen(key))
    return True


cdef inline void write_text(Map* body, const void* text, size_t size) noexcept:
    if size > TEXT_BYTES_MAX:
        body.is_declined = True
        return
    if size < 32:
        write_byte(body, FIXSTR | size)
    else:
        write_byte(body, STR_8)
        write_byte(body, size)
    memcpy(&body.fields[body.size], text, size)
    body.size += size


cdef void write_unsigned(Map* body, uint64_t value) noexcept:
    if value < 0x80:
        write_byte(body, value)
    else:
        write_integer(body, UINT_8, value, magnitude=value)


cdef void write_negative(Map* body, int64_t value) noexcept:
    if value >= -32:
        write_byte(body, <uint8_t> value)
    else:
        write_integer(body, INT_8, <uint64_t> value, magnitude=(~<uint64_t> value) << 1)


cdef void write_integer(Map* body, uint8_t code, uint64_t value, uint64_t magnitude) noexcept:
    """Write the value in big-endian order, in the first width that has room for `magnitude`."""
    cdef int bits = 8
    while bits < 64 and magnitude >> bits:
        bits *= 2
        code += 1
    write_byte(body, code)
    while bits:
        bits -= 8
        write_byte(body, <uint8_t> (value >> bits))


cdef inline void write_byte(Map* body, uint8_t value) noexcept:
    body.fields[body.size] = value
    body.size += 1
