"""Chooses the units in which the engine holds decimal prices and sizes.

Called by all readers of decimal data. Pure. A venue's usual units are kept where the data fits
them. Otherwise both are scaled, and the report states the units. Resting prices near the
market are always exact. Sizes are exact unless a lot is stated or they have too many digits.
"""

from collections.abc import Iterator
from decimal import Decimal, InvalidOperation
from fractions import Fraction
from typing import Final, NamedTuple

import numpy as np
from msgspec.structs import replace

from oms.bounds import ORDER_QTY_MAX, PRICE_MAX
from oms.config import SettingsError
from oms.errors import InvalidArgument
from oms.messages.decimals import in_own_context
from oms.replay.refusal import refusal
from oms.replay.sending.packets import Integers
from oms.replay.tables.table import Floats, Mask
from oms.replay.units import USUAL_DECIMALS, Units, decimal_text, price_unit

DECIMALS: Final = range(-18, 23)  # Floats hold these powers of ten exactly.
FLOAT_ERROR: Final = 2.0**-50  # relative; a few units in the last binary place
FAR_PRICES: Final = "far from the market, at prices that the engine cannot hold"
BLOCK: Final = 1 << 16  # rows
_FAR: Final = 1.5  # A price is far from the market if it differs by more than this factor.
_DIGITS_FOR_FAR_SIZES: Final = 2  # the most that an inferred lot gives up to hold such sizes
_STEP_MIN, _STEP_MAX = Decimal("1e-14"), Decimal("1e18")
_STEP_DIGITS: Final = 9
_SAMPLE: Final = 512  # values


class Increments(NamedTuple):
    """The stated steps of an instrument's prices and sizes. None: infer the step from the data."""

    tick: Decimal | None = None
    lot: Decimal | None = None

    @property
    def are_stated(self) -> bool:
        """If both are stated, no row may change how an earlier row is replayed."""
        return self.tick is not None and self.lot is not None


INFERRED: Final = Increments()


class PriceRange(NamedTuple):
    """The lowest and the highest price of the market during a recording."""

    low: float
    high: float

    def is_near(self, prices: Floats) -> Mask:
        return (prices >= self.low / _FAR) & (prices <= self.high * _FAR)


class Scale(NamedTuple):
    """The units of an instrument, with its lot and its stated tick in those units."""

    units: Units
    tick: int | None
    lot: int
    remarks: tuple[str, ...]
    stated_units: Units | None  # those that a stated tick and lot need, which can be coarser


class Digits(NamedTuple):
    """The decimal places that some numbers need."""

    decimals: int
    finest: float  # a number that needs them
    inexact: int  # distinct numbers with the error of a binary float
    are_binary: bool = True  # whether all are binary fractions, such as 102 + 1/256


NO_DIGITS: Final = Digits(DECIMALS.start, 0.0, 0)


def stated_increments(*, tick: object = None, lot: object = None) -> Increments:
    """Parse a user's tick and lot. Raises: InvalidArgument."""
    return Increments(_step("tick", tick, "0.25"), _step("lot", lot, "0.001"))


@in_own_context
def _step(name: str, value: object, example: str) -> Decimal | None:
    if value is None:
        return None
    try:
        step = Decimal(f"{value:.15g}" if isinstance(value, float) else str(value))
    except InvalidOperation:
        step = Decimal(0)
    is_in_range = step.is_finite() and _STEP_MIN <= step <= _STEP_MAX
    if is_in_range and in_units(step, decimals_of(step)) < 10**_STEP_DIGITS:
        return step
    raise InvalidArgument(
        what=f"cannot use the {name} {value!r}",
        why=f"a {name} must be a number from 1e-14 to 1e18 with at most nine significant digits",
        do=f"give the {name} in the units of the data, for example {example}",
        read="docs/market-data-files.md, Tick and lot",
    )


def choose_scale(
    prices: Floats, sizes: Floats, increments: Increments, name: str, *, is_resting: Mask,
    is_near: Mask, size_max: int,
) -> Scale:  # fmt: skip
    """Find units that hold all rows near the market. Raises: SettingsError."""
    tick, lot = increments
    size_digits, price_digits = digits_of(sizes), digits_of(prices)
    size_decimals = _size_decimals(sizes, is_near, size_digits.decimals, lot, size_max)
    largest = float(sizes.max(initial=0, where=is_near))
    if lot is not None and size_decimals > decimals_to_hold(largest, size_max):
        raise lot_refusal(name, lot, largest, size_max)
    needed = float(prices.max(initial=0, where=is_near))
    most = decimals_to_hold(needed, PRICE_MAX)
    if price_digits.decimals > most:
        price_digits = digits_of(prices[is_near & is_resting])
        if price_digits.decimals < min(most, digits_of(prices[is_near]).decimals):
            # One more place holds the trades at a midpoint. With stated terms, the trades that fit
            # must stay exact, because a later row must not change them.
            decimals = most if increments.are_stated else price_digits.decimals + 1
            price_digits = price_digits._replace(decimals=decimals)
    # With stated terms, a later ask at an absurd price must not change the units.
    highest = needed if increments.are_stated else float(prices.max(initial=0))
    usual = USUAL_DECIMALS - size_decimals
    if not 0 <= usual <= min(USUAL_DECIMALS, decimals_to_hold(highest, PRICE_MAX)):
        usual = DECIMALS.start
    coarsest = Units(usual, size_decimals)
    units = price_units(price_digits, needed, tick, name, coarsest)
    stated = price_units(NO_DIGITS, needed, tick, name, coarsest) if increments.are_stated else None
    remarks = []
    if inexact := price_digits.inexact + size_digits.inexact:
        remarks.append(
            f"distinct numbers with a floating-point error in the 16th digit: {inexact:,}; they "
            "were read without the error"
        )
    return Scale(
        units,
        None if tick is None else in_price_units(tick, units),
        1 if lot is None else in_units(lot, size_decimals),
        tuple(remarks),
        stated,
    )


def price_units(
    digits: Digits, needed: float, tick: Decimal | None, name: str, coarsest: Units
) -> Units:
    """Refine the price unit of `coarsest` as far as the prices and the tick require.

    Raises: SettingsError if the engine then cannot hold the price `needed`.
    """
    if tick is not None and 0 < needed < float(tick):
        why = f"the tick {tick:f} is above the market's highest price, {needed!r}"
        raise refusal(name, why, 'give the tick as a price, for example tick="0.25"')
    decimals = digits.decimals if tick is None else max(digits.decimals, decimals_of(tick))
    most = decimals_to_hold(needed, PRICE_MAX)
    if decimals <= most:
        return replace(coarsest, price_decimals=max(decimals, coarsest.price_decimals))
    if digits.are_binary and Fraction(tick or 1).denominator.bit_count() == 1:
        # The usual unit is halved until it holds these prices and their midpoints.
        halvings = max(decimals + 1 - USUAL_DECIMALS, 0)
        units = Units(USUAL_DECIMALS + halvings, coarsest.quantity_decimals, 5**halvings)
        if needed <= units.price(float(PRICE_MAX)):
            return units
    limit = f"more digits together than the engine has, which counts up to {PRICE_MAX:,} units"
    if digits.decimals > most:
        why = f"the prices {digits.finest!r} and {needed!r} need {limit}"
        do = "round the prices to the tick size, or divide them by it and state a multiplier"
        raise refusal(name, why, do)
    why = f"the tick {tick:f} and the price {needed!r} need {limit}"
    raise refusal(name, why, f"give a tick that is a multiple of {_unit_text(most)}")


def _size_decimals(
    sizes: Floats, is_near: Mask, exact: int, lot: Decimal | None, size_max: int
) -> int:
    largest, largest_near = float(sizes.max(initial=0)), float(sizes.max(initial=0, where=is_near))
    if lot is not None:
        is_large = largest_near + float(lot) > ORDER_QTY_MAX
        return decimals_of(lot) if is_large else max(decimals_of(lot), 0)
    for_all = decimals_to_hold(largest, size_max)
    if exact <= for_all:
        return exact if largest > ORDER_QTY_MAX else max(exact, 0)
    # Sizes must be rounded. One order should be able to take any level near the market.
    for_near = decimals_to_hold(largest_near, ORDER_QTY_MAX)
    return min(exact, for_near, max(for_all, for_near - _DIGITS_FOR_FAR_SIZES))


def lot_refusal(name: str, lot: Decimal, largest: float, size_max: int) -> SettingsError:
    why = (
        f"the lot {lot:f} and the size {largest!r} need more digits together than the engine has, "
        f"which counts up to {size_max:,} units here"
    )
    usable = _unit_text(decimals_to_hold(largest, size_max))
    return refusal(name, why, f"give a multiple of {usable} with lot= or --lot, or omit the lot")


def whole_prices(prices: Floats, target: Units) -> tuple[Integers, Mask]:
    """The nearest prices in units, with 0 for one that is too high, and which of them are exact."""
    units = shifted(prices, target.price_decimals) / target.price_factor
    nearest = np.rint(units)
    nearest[nearest > PRICE_MAX] = 0
    return nearest.astype(np.int64), np.abs(nearest - units) <= units * (2 * FLOAT_ERROR)


def digits_of(values: Floats) -> Digits:
    """Only a sample is sorted, together with the values that need more places than the sample."""
    sample = values[:: len(values) // _SAMPLE + 1]
    guess = _digits_of_all(sample).decimals if sample.any() else DECIMALS.start
    parts = [sample]
    for rows in blocks_of(len(values)):
        part = values[rows]
        parts.append(part[_rounded(part, guess) != part])
    digits = _digits_of_all(np.concatenate(parts))
    # A binary fraction has as many binary places as decimal places.
    doubled = (values[rows] * 2.0 ** max(digits.decimals, 0) for rows in blocks_of(len(values)))
    are_binary = all((np.abs(np.rint(part) - part) <= part * FLOAT_ERROR).all() for part in doubled)
    return digits._replace(are_binary=are_binary)


def _digits_of_all(values: Floats) -> Digits:
    left = np.unique(values[values > 0])
    if not len(left):
        return Digits(0, 0.0, 0)
    inexact = 0
    for decimals in DECIMALS:
        finest, nearest = float(left[0]), _rounded(left, decimals)
        fits = np.abs(nearest - left) <= left * FLOAT_ERROR
        inexact += int(np.count_nonzero(fits & (nearest != left)))
        left = left[~fits]
        if not len(left):
            return Digits(decimals, finest, inexact)
    return Digits(DECIMALS.stop, float(left[0]), inexact)


def decimals_to_hold(value: float, limit: int) -> int:
    """The most decimal places with which the value has at most `limit` units."""
    decimals = DECIMALS[-1]
    while value * 10.0**decimals > limit + 0.5:
        decimals -= 1
    return decimals


@in_own_context
def decimals_of(step: Decimal) -> int:
    """The decimal places of a tick or lot: 2 for 0.25, and -2 for 500."""
    return -int(step.normalize().as_tuple().exponent)


@in_own_context
def in_units(step: Decimal, decimals: int) -> int:
    return int(step.scaleb(decimals))


def in_price_units(tick: Decimal, units: Units) -> int:
    return int(Fraction(tick) / price_unit(units))


def shifted(values: Floats, decimals: int) -> Floats:
    return values * 10.0**decimals if decimals >= 0 else values / 10.0**-decimals


def blocks_of(count: int) -> Iterator[slice[int, int, None]]:
    """Slices that keep the temporary arrays of a calculation small."""
    return (slice(start, start + BLOCK) for start in range(0, count, BLOCK))


def _rounded(values: Floats, decimals: int) -> Floats:
    return shifted(np.rint(shifted(values, decimals)), -decimals)


def _unit_text(decimals: int) -> str:
    return decimal_text(1, decimals).replace(",", "")
