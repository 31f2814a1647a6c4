"""Finds an unadjusted stock split, or a change of the price unit, in a candle file. Pure.

Called by `candles.py`. A path would play such a split as a crash or a rally, because it converts no
position. Columns can prove a split. Without them, only the size of a gap suggests one.
"""

from collections.abc import Sequence
from decimal import Decimal
from fractions import Fraction
from itertools import pairwise
from typing import Final

from oms.messages.decimals import in_own_context
from oms.testvenue.price_paths.cells import CellError
from oms.testvenue.price_paths.repairs import Period

_ADJUSTMENT_MIN: Final = Decimal("1.15")  # A smaller change of the adjustment is a dividend.
_SMALL_SPLITS: Final = (Decimal("1.5"), Decimal(2), Decimal("2.5"))
_LARGE_SPLIT_MIN: Final = Decimal("2.8")  # Every larger gap resembles some split.
_NIGHT_MOVE: Final = Decimal("1.06")  # A price can also move by this factor on a split's date.
_UNIT_CHANGE_MIN: Final = 15  # The largest true jump in yfinance's samples has the factor 13.
_NOTE_ROWS_MAX: Final = 30  # Yahoo can begin a wrong adjustment some rows from the split's date.
_ADJUST: Final = (
    "use prices that are adjusted for splits, or only the rows before or from that date"
)


@in_own_context
def check_splits(periods: Sequence[Period], *, lists_splits: bool, has_real_gaps: bool) -> None:
    """Raises: CellError for the first split. The periods are repaired, and the oldest is first.

    `lists_splits` tells whether the file has a column of splits.
    """
    for index, (before, period) in enumerate(pairwise(periods), 1):
        place = f"line {period.line}: on {period.time}"
        if period.split_ratio not in {0, 1} and _is_in_prices(period.split_ratio, before, period):
            why = f"{place}, the prices are not adjusted for a split of"
            raise CellError(f"{why} {_written(period.split_ratio)}", _ADJUST)
        if has_real_gaps:
            continue
        doubt = _doubt(before, period, lists_splits=lists_splits)
        gap = before.prices.close / period.prices.open
        if lists_splits and (doubt or _size(gap) * _NIGHT_MOVE >= _ADJUSTMENT_MIN):
            near = periods[max(index - _NOTE_ROWS_MAX, 0) : index + _NOTE_ROWS_MAX]
            noted = [one.noted_split for one in near if one.noted_split not in {0, 1}]
            doubt = (doubt or _noted_jump(before, period, noted)) if noted else ""
        if doubt:
            do = f'{_ADJUST}; if there was no split, end the step with "with gaps"'
            raise CellError(f"{place}, {doubt}", do)
    if not has_real_gaps:
        _check_units(periods)


def _check_units(periods: Sequence[Period]) -> None:
    """Reject a move that is too large to be true, whatever the other columns state."""
    closing = periods[0].prices.open
    for period in periods:
        prices = period.prices
        for start, end in ((closing, prices.open), (prices.high, prices.low)):
            if _size(start / end) >= _UNIT_CHANGE_MIN:
                raise CellError(
                    f"line {period.line}: on {period.time}, the prices {start} and {end} differ by"
                    f" a factor of {_size(start / end):.0f}, as after a change of their unit or"
                    " an unadjusted split",
                    "correct the prices, or use only the rows before or after that date; if the"
                    ' price did move so far, end the step with "with gaps"',
                )
        closing = prices.close


def _noted_jump(before: Period, period: Period, noted: Sequence[Decimal]) -> str:
    """Describe a gap that has the ratio of a listed split, or return an empty text."""
    closing, opening = before.prices.close, period.prices.open
    for ratio in noted:
        if _size(ratio) >= _ADJUSTMENT_MIN and _size(closing / opening / ratio) <= _NIGHT_MOVE:
            jump = f"the price jumps from {closing} to {opening}"
            return f"{jump}, as in the listed split of {_written(ratio)}"
    return ""


def _doubt(before: Period, period: Period, *, lists_splits: bool) -> str:
    """Return what suggests a split between two periods, or an empty text."""
    closing, opening = before.prices.close, period.prices.open
    if before.adjusted_close and period.adjusted_close:
        ratio = closing / period.prices.close * period.adjusted_close / before.adjusted_close
        if _size(ratio) >= _ADJUSTMENT_MIN and _is_in_prices(ratio, before, period):
            return f"the adjusted close shows a split of {_written(ratio)}, or as large a dividend"
        if not lists_splits:  # A list of splits can still contradict the adjusted close.
            return ""
    if resembled := _resembled_ratio(closing / opening):
        return (
            f"the price jumps from {closing} to {opening}, as in a split of {_written(resembled)}"
        )
    return ""


def _is_in_prices(ratio: Decimal, before: Period, period: Period) -> bool:
    """Whether the prices jump by a split. An ordinary move can hide a small one, which counts."""
    fall = before.prices.close / period.prices.close
    return _size(ratio) < _ADJUSTMENT_MIN or _size(fall / ratio) < _size(fall)


def _resembled_ratio(gap: Decimal) -> Decimal | None:
    size = _size(gap)
    if size >= _LARGE_SPLIT_MIN:
        ratio = Decimal(round(size))
    elif near := [one for one in _SMALL_SPLITS if _size(size / one) <= _NIGHT_MOVE]:
        ratio = near[0]
    else:
        return None
    return ratio if gap > 1 else 1 / ratio


def _size(ratio: Decimal) -> Decimal:
    return max(ratio, 1 / ratio)


def _written(ratio: Decimal) -> str:
    """Write a ratio as the simplest fraction that is within 1% of it."""
    size = Fraction(_size(ratio))
    fractions = (size.limit_denominator(limit) for limit in range(1, 101))
    more, fewer = next(one for one in fractions if abs(one / size - 1) * 100 < 1).as_integer_ratio()
    return f"{more}:{fewer}" if ratio > 1 else f"{fewer}:{more}"
