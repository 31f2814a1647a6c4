"""Reads dates with times in ISO 8601, such as 2024-10-21T11:54:29.2Z, a column at a time. Pure.

Called by `table.py`. The date is followed by T or a space, and the time has seconds and up to nine
decimals. The optional zone is Z, UTC or an offset such as -05:00 or -0500, and may follow a space.
"""

from libc.stdint cimport int64_t, uint8_t
from libc.string cimport memcmp

import numpy as np

from oms.replay.lobster import EPOCH_S

cpdef enum Form:
    OTHER = 0  # The text is not a valid date with a time.
    ZONED = 1
    LOCAL = 2  # The text has no zone, and was read as UTC.

cdef enum:
    SECONDS_END = 19  # This is the length of 2024-10-21T11:54:29.
    DAY_S = 86_400
    NO_OFFSET = DAY_S

cdef int[13] DAYS_BEFORE_MONTH = [0, 31, 59, 90, 120, 151, 181, 212, 243, 273, 304, 334, 365]


def read_moments(const uint8_t[::1] data, const int64_t[::1] bounds, int64_t end_s):
    cdef Py_ssize_t count = bounds.shape[0] - 1, place
    times, forms = np.full(count, -1, np.int64), np.zeros(count, np.uint8)
    cdef int64_t[::1] times_ns = times
    cdef uint8_t[::1] found = forms
    cdef int64_t start, end, seconds = 0, fraction_ns = 0, first_s = EPOCH_S
    for place in range(count):
        start, end = bounds[place], bounds[place + 1]
        if not 0 <= start <= end <= data.shape[0]:
            raise ValueError(f"text {place} lies outside the data")
        while start < end and is_space(data[start]):
            start += 1
        while start < end and is_space(data[end - 1]):
            end -= 1
        if end - start >= SECONDS_END:
            found[place] = read_moment(&data[start], end - start, &seconds, &fraction_ns)
            if found[place] != OTHER and first_s <= seconds < end_s:
                times_ns[place] = seconds * 1_000_000_000 + fraction_ns
    return times, forms


cdef Form read_moment(
    const uint8_t* text, int64_t size, int64_t* seconds, int64_t* fraction_ns
) noexcept:
    if not read_seconds(text, seconds):
        return OTHER
    cdef int64_t at = SECONDS_END, unit_ns = 1_000_000_000
    fraction_ns[0] = 0
    if at < size and text[at] in b".,":
        at += 1
        while at < size and unit_ns > 1 and c"0" <= text[at] <= c"9":
            unit_ns //= 10
            fraction_ns[0] += (text[at] - c"0") * unit_ns
            at += 1
    if at == size:
        return LOCAL
    if text[at] == c" ":
        at += 1
    cdef int offset_s = read_offset(text + at, size - at)
    seconds[0] -= offset_s
    return OTHER if offset_s == NO_OFFSET else ZONED


cdef bint read_seconds(const uint8_t* text, int64_t* seconds) noexcept:
    """Read the first SECONDS_END characters as seconds since 1970, if they are valid."""
    if not (text[4] == text[7] == c"-" and text[10] in b"T " and text[13] == text[16] == c":"):
        return False
    cdef int century = pair(text), year = pair(text + 2), month = pair(text + 5)
    cdef int day = pair(text + 8), hour = pair(text + 11), minute = pair(text + 14)
    cdef int second = pair(text + 17)
    if min(century, year, hour, minute, second) < 0 or max(minute, second) > 59:
        return False
    year += 100 * century
    cdef int time_s = (hour * 60 + minute) * 60 + second
    if not (year and 1 <= month <= 12 and time_s <= DAY_S):  # 24:00:00 is the next midnight.
        return False
    cdef bint is_leap = year % 4 == 0 and (year % 100 != 0 or year % 400 == 0)
    cdef int before = DAYS_BEFORE_MONTH[month - 1] + (is_leap and month > 2)
    if day < 1 or before + day > DAYS_BEFORE_MONTH[month] + (is_leap and month >= 2):
        return False
    seconds[0] = (days_before(year) - days_before(1970) + before + day - 1) * DAY_S + time_s
    return True


cdef int read_offset(const uint8_t* text, int64_t size) noexcept:
    """Return a zone's seconds ahead of UTC, or NO_OFFSET if the text is no zone."""
    if (size == 1 and text[0] == c"Z") or (size == 3 and memcmp(text, b"UTC", 3) == 0):
        return 0
    if not ((size == 5 or (size == 6 and text[3] == c":")) and text[0] in b"+-"):
        return NO_OFFSET
    cdef int hours = pair(text + 1), minutes = pair(text + size - 2)
    if not (0 <= hours <= 23 and 0 <= minutes <= 59):
        return NO_OFFSET
    return (hours * 60 + minutes) * (60 if text[0] == c"+" else -60)


cdef inline int64_t days_before(int64_t year) noexcept:
    year -= 1
    return 365 * year + year // 4 - year // 100 + year // 400


cdef inline int pair(const uint8_t* text) noexcept:
    """Return the value of two digits, or -1 for any other characters."""
    if c"0" <= text[0] <= c"9" and c"0" <= text[1] <= c"9":
        return (text[0] - c"0") * 10 + text[1] - c"0"
    return -1


cdef inline bint is_space(uint8_t character) noexcept:
    """These are the ASCII characters that `str.strip` removes."""
    return 9 <= character <= 13 or 28 <= character <= 32
