"""Values of FIX fields: times and decimals as whole numbers, never as floating point.

Called by the FIX gateway. Promises: a value is read exactly or refused, and a written value reads
back as the same number. Units: nanoseconds since 1970, UTC.
"""

from functools import lru_cache
from typing import Final

NS: Final = 1_000_000_000
_DAY_S: Final = 86_400
_FRACTION_DIGITS_MAX: Final = 12
_DECIMAL_BYTES_MAX: Final = 40
_TIMES_KEPT: Final = 64  # a time is in several fields, and in all messages of one moment
_YEAR_MAX: Final = 2261  # A later time does not fit 64 bits of nanoseconds.
_MONTH_DAYS: Final = (31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31)


@lru_cache(_TIMES_KEPT)
def read_time(text: bytes) -> int | None:
    """UTCTimestamp `YYYYMMDD-HH:MM:SS` with 0 to 12 decimals; None if it is invalid. Second 60 is
    second 0 of the next minute. Digits below a nanosecond are cut off.
    """
    whole, point, fraction = text.partition(b".")
    if len(whole) != 17 or whole[8:9] != b"-" or whole[11:12] != b":" or whole[14:15] != b":":
        return None
    digits = whole[:8] + whole[9:11] + whole[12:14] + whole[15:]
    if not digits.isdigit() or (point and not fraction.isdigit()):
        return None
    day = _day_number(int(digits[:4]), int(digits[4:6]), int(digits[6:8]))
    hour, minute, second = int(digits[8:10]), int(digits[10:12]), int(digits[12:])
    if day is None or hour > 23 or minute > 59 or second > 60:
        return None
    if len(fraction) > _FRACTION_DIGITS_MAX:
        return None
    seconds = day * _DAY_S + hour * 3600 + minute * 60 + second
    return seconds * NS + int(fraction[:9].ljust(9, b"0"))


def is_too_late(text: bytes) -> bool:
    """Whether `read_time` rejects a UTCTimestamp only because its year is too late."""
    year = text[:4]
    return year.isdigit() and int(year) > _YEAR_MAX and read_time(b"2000" + text[4:]) is not None


@lru_cache(_TIMES_KEPT)
def write_time(time_ns: int, digits: int = 3) -> bytes:
    """UTCTimestamp with 0, 3, 6 or 9 decimals; finer digits are cut off."""
    seconds, fraction = divmod(time_ns, NS)
    day, second = divmod(seconds, _DAY_S)
    hour, second = divmod(second, 3600)
    text = b"%b-%02d:%02d:%02d" % (write_date(day), hour, second // 60, second % 60)
    return text if not digits else b"%b.%b" % (text, (b"%09d" % fraction)[:digits])


def write_date(day: int) -> bytes:
    """`YYYYMMDD` of so many days since 1970."""
    # Years are counted from March, so that a leap day is the last day of its year.
    day += 719_468
    era, of_era = divmod(day, 146_097)
    year = (of_era - of_era // 1460 + of_era // 36_524 - of_era // 146_096) // 365
    of_year = of_era - (365 * year + year // 4 - year // 100)
    month = (5 * of_year + 2) // 153
    of_month = of_year - (153 * month + 2) // 5 + 1
    month = month + 3 if month < 10 else month - 9
    return b"%04d%02d%02d" % (era * 400 + year + (month <= 2), month, of_month)


def _day_number(year: int, month: int, day: int) -> int | None:
    if not 1970 <= year <= _YEAR_MAX or not 1 <= month <= 12:
        return None
    is_leap = year % 4 == 0 and (year % 100 != 0 or year % 400 == 0)
    if not 1 <= day <= _MONTH_DAYS[month - 1] + (is_leap and month == 2):
        return None
    before = sum(_MONTH_DAYS[: month - 1]) + (is_leap and month > 2)
    year -= 1
    return year * 365 + year // 4 - year // 100 + year // 400 + before + day - 719_163


def is_decimal(text: bytes) -> bool:
    """Whether it is a number in FIX's form: digits, perhaps a minus sign and one point."""
    digits = text[1:] if text[:1] == b"-" else text
    return len(text) <= _DECIMAL_BYTES_MAX and digits.replace(b".", b"", 1).isdigit()


def read_decimal(text: bytes, scale: int) -> int | None:
    """A decimal in units of 10^-scale; None if it is finer. `text` must be a decimal."""
    whole, _, fraction = text.partition(b".")
    fraction = fraction.rstrip(b"0")
    if len(fraction) > scale:
        return None
    return int(whole + fraction.ljust(scale, b"0") or b"0")


def write_decimal(units: int, scale: int) -> bytes:
    """The shortest decimal for so many units of 10^-scale."""
    if not scale:
        return b"%d" % units
    sign = b"-" if units < 0 else b""
    whole, fraction = divmod(abs(units), 10**scale)
    if not fraction:
        return b"%b%d" % (sign, whole)
    return b"%b%d.%b" % (sign, whole, (b"%0*d" % (scale, fraction)).rstrip(b"0"))
