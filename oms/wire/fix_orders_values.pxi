# Finds the end of a FIX message, and reads numbers and times in their usual forms.
#
# These are special cases of oms/wire/fix.py and fix_values.py, which handle every other form.

from cpython.bytes cimport PyBytes_FromStringAndSize
from libc.stdint cimport int64_t, uint8_t, uint32_t
from libc.string cimport memcmp, memcpy

from oms.wire.fix_values import read_time

cdef enum:
    SOH = 1
    MESSAGE_BYTES_MAX = 1024  # Longer messages are left to the Python code.
    LENGTH_DIGITS_MAX = 4
    TRAILER_BYTES = 7  # The trailer is "10=ddd" and an SOH.
    DIGITS_MAX = 18  # A number with at most this many digits fits into 64 bits.
    # The FIX dictionary rejects a number with more bytes than this, even if it ends with zeros.
    DECIMAL_BYTES_MAX = 40
    DATE_BYTES = 8
    TIME_BYTES = 17  # This is the length of YYYYMMDD-HH:MM:SS.
    FRACTION_DIGITS_MAX = 9
    NS = 1_000_000_000
    NO_NUMBER = -1

cdef struct Value:
    const char* at
    Py_ssize_t size  # The size is 0 if the message has no such field.

# This caches the last date that was parsed, because the next timestamp probably has that date too.
cdef struct Date:
    char text[DATE_BYTES]
    int64_t begin_ns  # This is the date's midnight, or NO_NUMBER before the first date.


cdef Py_ssize_t message_size(const char* at, Py_ssize_t left) noexcept nogil:
    """Return the size of the FIX message at `at`, or 0 unless it is complete and valid."""
    cdef Py_ssize_t place = 2, body_bytes = 0, digits = 0
    cdef uint32_t total = 0
    while place < left and place < MESSAGE_BYTES_MAX and at[place] != SOH:
        place += 1
    if left - place < 3 or memcmp(at, b"8=", 2) or memcmp(at + place, b"\x019=", 3):
        return 0
    place += 3
    while place < left and is_digit(at[place]) and digits < LENGTH_DIGITS_MAX:
        body_bytes = body_bytes * 10 + at[place] - c'0'
        place += 1
        digits += 1
    if not digits or place == left or at[place] != SOH:
        return 0
    body_bytes += place + 1  # From here on, `body_bytes` also includes BeginString and BodyLength.
    if body_bytes + TRAILER_BYTES > min(left, MESSAGE_BYTES_MAX):
        return 0
    for place in range(body_bytes):
        total += <uint8_t> at[place]
    at += body_bytes
    if memcmp(at - 1, b"\x0110=", 4) or at[6] != SOH or not (
        is_digit(at[3]) and two_digits(at + 4) == <int> (total & 0xFF) % 100
        and at[3] - c'0' == <int> (total & 0xFF) // 100
    ):
        return 0
    return body_bytes + TRAILER_BYTES


cdef int64_t time_of(const Value* value, Date* date) except? NO_NUMBER:
    """Parse a UTCTimestamp into ns. Return NO_NUMBER if it is invalid or has an unusual form."""
    cdef const char* at = value.at
    cdef int64_t seconds, fraction = 0
    cdef Py_ssize_t place
    cdef int hour, minute, second
    if value.size < TIME_BYTES or value.size > TIME_BYTES + 1 + FRACTION_DIGITS_MAX:
        return NO_NUMBER
    if date.begin_ns < 0 or memcmp(at, date.text, DATE_BYTES):
        begin_ns = read_time(PyBytes_FromStringAndSize(at, DATE_BYTES) + b"-00:00:00")
        if begin_ns is None:
            return NO_NUMBER
        memcpy(date.text, at, DATE_BYTES)
        date.begin_ns = begin_ns
    hour, minute, second = two_digits(at + 9), two_digits(at + 12), two_digits(at + 15)
    if (
        at[8] != c'-' or at[11] != c':' or at[14] != c':' or hour < 0 or hour > 23
        or minute < 0 or minute > 59 or second < 0 or second > 59
    ):
        return NO_NUMBER
    if value.size > TIME_BYTES:
        if at[TIME_BYTES] != c'.' or value.size == TIME_BYTES + 1:
            return NO_NUMBER
        for place in range(FRACTION_DIGITS_MAX):
            fraction *= 10
            if TIME_BYTES + 1 + place < value.size:
                if not is_digit(at[TIME_BYTES + 1 + place]):
                    return NO_NUMBER
                fraction += at[TIME_BYTES + 1 + place] - c'0'
    seconds = hour * 3600 + minute * 60 + second
    return date.begin_ns + seconds * NS + fraction


cdef int64_t units_of(const Value* value, int scale) noexcept nogil:
    """Parse a decimal into units of 10^-scale.

    Return NO_NUMBER if it is invalid, has too many decimal places, or has an unusual form.
    """
    cdef int64_t units = 0
    cdef Py_ssize_t place
    cdef int digits = 0, behind = NO_NUMBER
    if value.size > DECIMAL_BYTES_MAX:
        return NO_NUMBER
    for place in range(value.size):
        if is_digit(value.at[place]) and digits < DIGITS_MAX:
            if behind >= scale:
                if value.at[place] != c'0':
                    return NO_NUMBER
                continue
            units = units * 10 + value.at[place] - c'0'
            digits += 1
            if behind >= 0:
                behind += 1
        elif value.at[place] == c'.' and behind < 0 and digits:
            behind = 0
        else:
            return NO_NUMBER
    if not digits:
        return NO_NUMBER
    behind = max(behind, 0)
    if digits + scale - behind > DIGITS_MAX:
        return NO_NUMBER
    while behind < scale:
        units *= 10
        behind += 1
    return units


cdef bint is_decimal(const Value* value) noexcept nogil:
    """Whether the value is a number without a sign, with any number of decimals."""
    cdef Py_ssize_t place, points = 0
    for place in range(value.size):
        if value.at[place] == c'.':
            points += 1
        elif not is_digit(value.at[place]):
            return False
    return points <= 1 and points < value.size <= DECIMAL_BYTES_MAX


cdef bint has_only_digits(const Value* value) noexcept nogil:
    cdef Py_ssize_t place
    for place in range(value.size):
        if not is_digit(value.at[place]):
            return False
    return True


cdef inline int64_t number_of(const Value* value) noexcept nogil:
    """Parse an unsigned integer, or return NO_NUMBER."""
    return units_of(value, 0) if has_only_digits(value) else NO_NUMBER


cdef bint is_zero(const Value* value) noexcept nogil:
    """Whether a valid number is zero."""
    cdef Py_ssize_t place
    for place in range(value.size):
        if value.at[place] != c'0' and value.at[place] != c'.':
            return False
    return True


cdef inline bint is_digit(char one) noexcept nogil:
    return c'0' <= one <= c'9'


cdef inline int two_digits(const char* at) noexcept nogil:
    if not is_digit(at[0]) or not is_digit(at[1]):
        return NO_NUMBER
    return (at[0] - c'0') * 10 + at[1] - c'0'


cdef inline bytes text_of(const Value* value):
    """Return the field's value as bytes, or b"" if the message has no such field."""
    return PyBytes_FromStringAndSize(value.at, value.size)
