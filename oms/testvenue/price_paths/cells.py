"""Reads the prices and times in the cells of a candle file.

Called by `candles.py`. The decimal separator and the order of day and month are decided once for
the whole file, from the values that can mean only one thing. Times serve only to sort the candles
and to find their interval, so a time without a zone is read as UTC.
"""

import contextlib
import re
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from decimal import Decimal
from typing import Final, NamedTuple

from oms.messages.decimals import in_own_context

_NS: Final = 10**9
_DAY_S: Final = 86_400
_EPOCH: Final = datetime(1970, 1, 1, tzinfo=UTC)
_SPREADSHEET_DAYS: Final = range(10_000, 100_000)  # Spreadsheets count days from 1899-12-30.
_SPREADSHEET_EPOCH: Final = 25_569
_UNIX_SECONDS: Final = range(10**8, 10**11)
_MONTHS: Final = "jan feb mar apr may jun jul aug sep oct nov dec".split()  # noqa: SIM905
_CENTURY_TURN: Final = 70  # A year with two digits is in the 1900s from this value on.
_NOON: Final = 12

_DECORATION: Final = re.compile(r"[$€£¥'\u2019\s]|^[A-Z]{3,4}\s|\s[A-Z]{3,4}$")
_EXPONENT: Final = r"(?:[eE][-+]?\d{1,2})?"
_PRICE_FORMS: Final = {
    ".": re.compile(rf"\+?(?:(?:\d+|[1-9]\d{{0,2}}(?:,\d{{3}})+)(?:\.\d*)?|\.\d+){_EXPONENT}"),
    ",": re.compile(rf"\+?(?:(?:\d+|[1-9]\d{{0,2}}(?:\.\d{{3}})+)(?:,\d*)?|,\d+){_EXPONENT}"),
}
_PRICE_LENGTH_MAX: Final = 40
_NUMERIC_TIME: Final = re.compile(r"\d{5,19}(?:[.,]\d{1,12})?")
_GROUPED_TIME: Final = re.compile(r"\d{1,3}(?:[,. ]\d{3}){3,6}")
_ROUNDED_TIME: Final = re.compile(r"\d[.,]\d+E\+?\d\d?", re.IGNORECASE)
_DATE_AND_TIME: Final = re.compile(
    r"(?:(?:mon|tue|wed|thu|fri|sat|sun)[a-z]*,? )?"
    r"(?P<first>\d{1,4}|[a-z]{3,9})[-/., ]+(?P<second>\d{1,2}|[a-z]{3,9})[-/., ]+(?P<third>\d{1,4})"
    r"(?:[t, ]+(?P<hour>\d{1,2}):(?P<minute>\d\d)(?::(?P<seconds>\d\d)(?:[.,]\d+)?)?"
    r" ?(?P<half>[ap]m)? ?(?:z|utc|gmt)? ?(?P<offset>[-+]\d\d:?\d\d)?)?"
)


class Cell(NamedTuple):
    """The text of a cell, and its line in the file."""

    line: int
    text: str


@dataclass(eq=False)
class CellError(Exception):
    """A file cannot be read. The caller adds the file's name."""

    why: str
    do: str


@in_own_context
def read_prices(cells: Sequence[Cell], *, has_comma_delimiter: bool) -> list[Decimal]:
    """Read prices that all have the same decimal separator. Raises: CellError."""
    texts = [_DECORATION.sub("", cell.text) for cell in cells]
    separators = list(_PRICE_FORMS)
    for cell, text in zip(cells, texts, strict=True):
        separators = [mark for mark in separators if _PRICE_FORMS[mark].fullmatch(text)]
        if not separators or len(text) > _PRICE_LENGTH_MAX:
            raise CellError(
                f"line {cell.line}: {cell.text!r} is not a price",
                "write positive numbers such as 1234.50, all with the same decimal separator",
            )
    if len(separators) > 1:
        # Only a file with another delimiter than the comma uses a point to group digits.
        doubtful = "," if has_comma_delimiter else ",."
        for cell in cells:
            if any(mark in cell.text for mark in doubtful):
                raise CellError(
                    f"line {cell.line}: {cell.text!r} can have three decimals or a thousands"
                    " separator",
                    "export the prices without thousands separators, and with four decimals",
                )
    grouping = "," if separators[0] == "." else "."
    return [Decimal(text.replace(grouping, "").replace(",", ".")) for text in texts]


def is_time(text: str) -> bool:
    return bool(_ROUNDED_TIME.fullmatch(text)) or any(
        _time_ns(text, is_day_first=is_day_first) is not None for is_day_first in (False, True)
    )


def read_times(cells: Sequence[Cell]) -> list[list[int]]:
    """Return the times in ns, once for each order of day and month that fits. Raises: CellError."""
    readings: dict[bool, list[int]] = {False: [], True: []}
    for cell in cells:
        for is_day_first in list(readings):
            time_ns = _time_ns(cell.text, is_day_first=is_day_first)
            if time_ns is None:
                del readings[is_day_first]
            else:
                readings[is_day_first].append(time_ns)
        if not readings:
            is_rounded = _ROUNDED_TIME.fullmatch(cell.text)
            problem = "was rounded by a spreadsheet" if is_rounded else "is not a time"
            raise CellError(
                f"line {cell.line}: {cell.text!r} {problem}",
                "write times as 2026-01-31 09:30, or as Unix times with all digits",
            )
    return list(readings.values())


@in_own_context
def _time_ns(text: str, *, is_day_first: bool) -> int | None:
    text = " ".join(text.lstrip("'").split())
    if _GROUPED_TIME.fullmatch(text):
        text = re.sub(r"\D", "", text)
    with contextlib.suppress(ValueError, OverflowError):
        if _NUMERIC_TIME.fullmatch(text) and not re.fullmatch(r"(19|20)\d{6}", text):
            return _numeric_time_ns(Decimal(text.replace(",", ".")))
        match = _DATE_AND_TIME.fullmatch(text.lower())
        moment = (
            _written_time(match, is_day_first=is_day_first)
            if match
            else datetime.fromisoformat(text)
        )
        return (moment.replace(tzinfo=moment.tzinfo or UTC) - _EPOCH) // timedelta(seconds=1) * _NS
    return None


def _numeric_time_ns(number: Decimal) -> int | None:
    """Read a spreadsheet's date, or a Unix time in seconds, ms, µs or ns."""
    if int(number) in _SPREADSHEET_DAYS:
        return round((number - _SPREADSHEET_EPOCH) * _DAY_S) * _NS
    for per_second in (1, 10**3, 10**6, 10**9):
        if int(number / per_second) in _UNIX_SECONDS:
            return int(number * _NS / per_second)
    return None


def _written_time(match: re.Match[str], *, is_day_first: bool) -> datetime:
    """Raises: ValueError."""
    first, second, third = match["first"], match["second"], match["third"]
    if first.isdigit() and len(first) > len("31"):
        year, month, day = first, second, third
    elif second.isalpha() or (is_day_first and first.isdigit()):
        day, month, year = first, second, third
    else:
        month, day, year = first, second, third
    full_year = int(year)
    if len(year) <= len("99"):
        full_year += 1900 if full_year >= _CENTURY_TURN else 2000
    hour = int(match["hour"] or 0)
    if match["half"]:
        hour = hour % _NOON + (_NOON if match["half"] == "pm" else 0)
    return datetime(
        full_year,
        _MONTHS.index(month[:3]) + 1 if month.isalpha() else int(month),
        int(day),
        hour,
        int(match["minute"] or 0),
        int(match["seconds"] or 0),
        tzinfo=datetime.strptime(match["offset"], "%z").tzinfo if match["offset"] else UTC,
    )
