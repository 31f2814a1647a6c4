"""LOBSTER's message format, to which every recording is converted, and the rules of its cells.

Called by all readers of this folder. Pure. A line is `time,type,order id,size,price,direction`:
seconds after midnight; 1 new, 2 reduction, 3 deletion, 4 visible execution, 5 hidden execution, 6
auction, 7 halt; price in 10^-4; direction of the resting order (1 buy, -1 sell). The rules are
written twice: in Python for one line, with exact errors, and in numpy for a million at once.
"""

import re
from collections.abc import Sequence
from decimal import Decimal
from enum import IntEnum, unique
from typing import Final

import numpy as np
import numpy.typing as npt

from oms.messages.decimals import in_own_context


@unique
class Kind(IntEnum):
    """Type of a line."""

    NEW = 1
    REDUCE = 2
    DELETE = 3
    EXECUTE = 4
    EXECUTE_HIDDEN = 5
    AUCTION = 6
    HALT = 7


MESSAGE: Final = np.dtype(
    [
        ("time_ns", "<i8"),  # after midnight
        ("kind", "u1"),
        ("direction", "i1"),
        ("size", "<u4"),
        ("order_id", "<i8"),
        ("price", "<i8"),
    ]
)
Messages = npt.NDArray[np.void]  # of MESSAGE
Row = tuple[int, int, int, int, int, int]  # one of them
QUOTE: Final = np.dtype(  # the best prices and sizes from a time on; 0 for an empty side
    [(name, "<i8") for name in ("time_ns", "bid", "bid_size", "ask", "ask_size")]
)
UNKNOWN_QUOTE: Final = (-1, 0, -1, 0)  # between a trade and the next update of price levels
Quotes = npt.NDArray[np.void]  # of QUOTE
COLUMNS: Final = ("time", "type", "order id", "size", "price", "direction")  # of a file

HALTED: Final = -1  # the price of a message that halts trading
RESUMED: Final = 1  # and of one that resumes it
QUOTING: Final = 0  # and of one that resumes only the entry of orders
NS: Final = 1_000_000_000
DOLLAR: Final = 10_000  # 10^-4
DAY_S: Final = 86_400
EPOCH_S: Final = 1_000_000_000  # larger times count from 1970, which is valid, too
_TIME_END_S: Final = 9_000_000_000
_SIZE_MAX: Final = (1 << 32) - 1
_PRICE_MAX: Final = (1 << 63) - 1
_BYTE: Final = range(-128, 128)
_TIME: Final = re.compile(r"[+-]?(\d+([.,]\d*)?|[.,]\d+)(e[+-]?\d{1,3})?", re.ASCII | re.IGNORECASE)
_CLOCK: Final = re.compile(r"(?:\d{4}-\d\d-\d\d[ T])?(\d\d?):(\d\d):(\d\d(?:[.,]\d*)?)", re.ASCII)
# pandas appends `.0` to whole numbers; `.00` would be dollars, `.000` a thousands separator.
_WHOLE: Final = re.compile(r"([+-]?\d+)([.,]0)?", re.ASCII)
_SCIENTIFIC: Final = re.compile(r"[+-]?\d[.,](\d+)e([+-]?\d+)", re.ASCII | re.IGNORECASE)


class WrongCell(ValueError):
    """A cell has an invalid value; `column` is its index in COLUMNS."""

    def __init__(self, column: int, text: str, expected: str) -> None:
        super().__init__(f"{COLUMNS[column]} is {text!r}, not {expected}")
        self.column = column
        self.text = text
        self.expected = expected


def parse_cells(cells: Sequence[str]) -> Row:
    """Parse one line, with its six cells in the order of COLUMNS. Raises: WrongCell."""
    time_ns = _time_ns(cells[0])
    kind = _integer(cells, 1, range(1, len(Kind) + 1), "1 to 7")
    is_of_book = kind <= Kind.EXECUTE
    id_range = range(-(1 << 63), 1 << 63)
    order_id = _integer(cells, 2, id_range, "a whole number of at most 18 digits")
    size = _integer(cells, 3, range(_SIZE_MAX + 1), "a whole number of shares")
    price_range = range(1, _PRICE_MAX + 1) if is_of_book else id_range
    price = _integer(cells, 4, price_range, "a price in units of 0.0001 (585.33 is 5853300)")
    if kind == Kind.HALT and price not in (HALTED, QUOTING, RESUMED):
        raise WrongCell(4, cells[4], "-1 (halt), 0 (quoting) or 1 (trading), as type 7 requires")
    direction = _integer(cells, 5, _BYTE, "1 (buy) or -1 (sell)")
    if is_of_book and direction not in (1, -1):
        raise WrongCell(5, cells[5], "1 (buy) or -1 (sell)")
    return time_ns, kind, direction, size, order_id, price


def from_cells(
    time_s: npt.NDArray[np.float64], others: Sequence[npt.NDArray[np.int64]]
) -> Messages | None:
    """Convert many lines, given as COLUMNS; None when one is invalid, or might lose digits."""
    kind, _, size, price, direction = others
    is_of_book = kind <= Kind.EXECUTE
    is_right = (
        (time_s >= 0) & (time_s < 2 * DAY_S)  # floats below this hold nanoseconds
        & (kind >= 1) & (kind <= len(Kind))
        & (size >= 0) & (size <= _SIZE_MAX)
        & (~is_of_book | (price > 0))
        & ((kind != Kind.HALT) | ((price >= HALTED) & (price <= RESUMED)))
        & (direction >= _BYTE.start) & (direction < _BYTE.stop)
        & (~is_of_book | (direction == 1) | (direction == -1))
    )  # fmt: skip
    if not is_right.all():
        return None
    messages = np.empty(len(time_s), MESSAGE)
    messages["time_ns"] = np.rint(time_s * NS)
    for name, cells in zip(("kind", "order_id", "size", "price", "direction"), others, strict=True):
        messages[name] = cells
    return messages


@in_own_context
def _time_ns(text: str) -> int:
    text = text.strip()
    if clock := _CLOCK.fullmatch(text):
        time_s = int(clock[1]) * 3_600 + int(clock[2]) * 60 + Decimal(clock[3].replace(",", "."))
    elif _TIME.fullmatch(text):
        time_s = Decimal(text.replace(",", "."))
    else:
        time_s = Decimal(-1)
    if not (0 <= time_s < 2 * DAY_S or EPOCH_S <= time_s < _TIME_END_S):
        raise WrongCell(0, text, "seconds after midnight, such as 34200.017459617")
    return int((time_s * NS).to_integral_value())


@in_own_context
def _integer(cells: Sequence[str], column: int, allowed: range, expected: str) -> int:
    text = cells[column].strip()
    if match := _WHOLE.fullmatch(text):
        value = int(match[1])
    elif (match := _SCIENTIFIC.fullmatch(text)) and 0 <= int(match[2]) <= len(match[1]):
        exact = Decimal(text.replace(",", "."))  # no digit was rounded away
        value = int(exact) if exact == exact.to_integral_value() else allowed.stop
    else:
        raise WrongCell(column, cells[column], expected)
    if value not in allowed:
        raise WrongCell(column, cells[column], expected)
    return value
