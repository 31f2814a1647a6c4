"""Turns the imperfect rows of a candle file into candles. Pure.

Called by `candles.py`. Data vendors leave out prices, and take the open and the close from other
sources than the range. A row that only wrong columns or units can explain is rejected.
"""

from collections.abc import Sequence
from decimal import Decimal
from typing import Final, NamedTuple

import msgspec

from oms.messages.decimals import in_own_context
from oms.testvenue.price_paths.cells import CellError

_ROUNDING: Final = Decimal("1.000001")  # Two prices within this factor are the same price.
_WIDENING_MAX: Final = 2  # An open or a close can lie outside the range by less than this factor.
_WIDENED_PERCENT_MAX: Final = 80  # Nearly half the rows of a rarely traded share can need it.
_FEW_ROWS: Final = 3


class Candle(msgspec.Struct, frozen=True, array_like=True):
    """The four prices of one period."""

    open: Decimal
    high: Decimal
    low: Decimal
    close: Decimal


class Period(NamedTuple):
    """A row of a file. A number that the row lacks is 0."""

    line: int
    time: str
    prices: Candle
    adjusted_close: Decimal
    split_ratio: Decimal  # A split has changed the prices from this row on.
    noted_split: Decimal  # The vendor claims to have adjusted the prices for this split.


@in_own_context
def repair(periods: Sequence[Period]) -> tuple[list[Period], int]:
    """Return the repaired periods, and how many were changed or left out. Raises: CellError."""
    kept: list[Period] = []
    widened: list[Period] = []
    count = 0
    for period in periods:
        given = period.prices
        if not given.close:
            count += 1
            continue
        high = given.high or max(given.open, given.low, given.close)
        low = given.low or min(given.open or given.close, high, given.close)
        previous = kept[-1].prices.close if kept else given.close
        opening = given.open or min(max(previous, low), high)
        prices = (opening, high, low, given.close)
        excess = max(max(prices) / high, low / min(prices))
        if low > high * _ROUNDING or excess >= _WIDENING_MAX:
            raise _no_candle(period, "correct or remove that line")
        if excess > _ROUNDING:
            widened.append(period)
        count += excess > _ROUNDING or not (given.open and given.high and given.low)
        kept.append(period._replace(prices=Candle(opening, max(prices), min(prices), given.close)))
    if len(widened) > max(len(kept) * _WIDENED_PERCENT_MAX // 100, _FEW_ROWS):
        do = "most lines are like that one, so name the columns, and adjust all prices or none"
        raise _no_candle(widened[0], do)
    if not kept:
        raise CellError("no row has a closing price", "download the file again")
    return kept, count


def _no_candle(period: Period, do: str) -> CellError:
    given = period.prices
    return CellError(
        f"line {period.line}: open {given.open}, high {given.high}, low {given.low} and close"
        f" {given.close} are not a candle",
        do,
    )
