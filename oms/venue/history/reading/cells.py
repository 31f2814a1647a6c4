"""The types of a report's columns, and the text of their values.

`oms report` and the REST API both format their rows here. Pure.
"""

from collections.abc import Callable, Iterable
from enum import Enum
from functools import partial
from itertools import repeat
from typing import Final

from oms.messages import decimals
from oms.venue.history.recent_results import RecentResults
from oms.venue.history.safe_text import date_text, utc_text

Value = int | str | None
_DIGITS: Final = 4
_STRICT: Final = "the tables have no other type there"


class Holds(Enum):
    """A column's type."""

    WORD = "word"  # one of the venue's fixed words
    TEXT = "text"  # a name or text by a user
    NUMBER = "number"  # an id or a count
    AMOUNT = "amount"  # in units of 0.0001
    TIME = "time"  # nanoseconds since 1970
    DATE = "date"  # yyyymmdd


def decimal_text(units: int, digits: int = _DIGITS) -> str:
    """Write a number of units of 10^-digits exactly, without trailing zeros."""
    return decimals.decimal_text(units, digits)


_OF_INTEGERS: Final[dict[Holds, Callable[[int], str]]] = {
    Holds.TIME: utc_text,
    Holds.DATE: date_text,
}


def formatter(
    kinds: Iterable[Holds],
    escape: Callable[[str], str],
    digits: Iterable[int] = (),
    empty: str | None = None,
) -> Callable[[Iterable[Value]], list[str | None]]:
    """Return a function that turns a row into texts, with `empty` for each value that is None.

    `escape` is applied to every column that is not a number. That includes the words, because a
    currency code or an event name of a process also comes from outside the log's fixed lists.
    `digits` has the decimal places of each column's amounts, which are four by default.
    """

    def column(kind: Holds, places: int) -> RecentResults[Value, str | None]:
        of_integer = _OF_INTEGERS.get(kind)
        if kind is Holds.AMOUNT:
            of_integer = partial(decimal_text, digits=places)

        def convert(value: Value) -> str | None:
            if value is None:
                return empty
            if of_integer is None:
                return str(value) if kind is Holds.NUMBER else escape(str(value))
            assert isinstance(value, int), _STRICT
            return of_integer(value)

        return RecentResults(convert)

    # Most values repeat, and then need no Python code.
    columns = list(map(column, kinds, digits or repeat(_DIGITS), strict=False))
    look_up = RecentResults.__getitem__
    return lambda row: list(map(look_up, columns, row, strict=True))
