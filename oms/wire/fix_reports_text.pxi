# Appends values to a message's text, whose buffer is large enough for all fields.


cdef inline void put_chars(Text* text, const char* more, size_t size) noexcept nogil:
    memcpy(text.at + text.size, more, size)
    text.size += size


cdef inline void put(Text* text, const char* more) noexcept nogil:
    put_chars(text, more, strlen(more))


cdef inline void put_bytes(Text* text, bytes more) noexcept:
    put_chars(text, PyBytes_AS_STRING(more), PyBytes_GET_SIZE(more))


cdef inline void put_char(Text* text, uint8_t one) noexcept nogil:
    text.at[text.size] = <char> one
    text.size += 1


cdef inline void write_digits(char* to, uint64_t number, size_t count) noexcept nogil:
    """Write the last `count` decimal digits of `number`, with leading zeros."""
    while count:
        count -= 1
        to[count] = <char> (c'0' + number % 10)
        number //= 10


cdef inline void put_number(Text* text, uint64_t number) noexcept nogil:
    cdef size_t count = 1
    cdef uint64_t rest = number // 10
    while rest:
        count += 1
        rest //= 10
    write_digits(text.at + text.size, number, count)
    text.size += count


cdef void put_decimal(Text* text, uint64_t units, int scale) noexcept nogil:
    """Append `units` times 10^-scale as a decimal without trailing zeros."""
    cdef uint64_t one = 1
    cdef int _place
    for _place in range(scale):
        one *= 10
    put_number(text, units // one)
    if not units % one:
        return
    put(text, b".")
    write_digits(text.at + text.size, units % one, scale)
    text.size += scale
    while text.at[text.size - 1] == c'0':
        text.size -= 1
