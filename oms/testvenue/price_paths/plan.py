"""Turns the steps of a path into the prices and times of one instrument. Pure.

Called by the simulated traders and by `--past`, which therefore produce the same prices. A path
that the instrument's price range or price collar would stop is rejected here, before any order.
"""

from collections.abc import Iterator, Sequence
from decimal import Decimal
from typing import Final, NamedTuple

from oms.bounds import PRICE_MAX
from oms.messages.decimals import in_own_context
from oms.testvenue.price_paths.prices import PriceRules
from oms.testvenue.price_paths.results import PathCause, rejected
from oms.testvenue.price_paths.steps import Candles, Dry, Gap, Hold, Move, Step, Target

QUOTE_LEVELS: Final = 3  # The traders quote this many ticks on each side of the price.
ANY_RANGE: Final = (0, PRICE_MAX)
TRADE_EVERY_NS_MIN: Final = 100_000_000
_FINE_STRIDE_BPS: Final = 10  # A move trades this often, if it has the time.
_STRIDE_BPS_MAX: Final = 100  # A move trades this often, even if that makes it late.
_BPS: Final = 10_000
# These are the percentages of a candle's period at which its four prices are reached. The rest of
# the period is a reserve for delays.
_CANDLE_PERCENTS: Final = (0, 25, 50, 75)


class Segment(NamedTuple):
    """A part of a step, which reaches `price` at `end_ns` after the step has begun."""

    price: int
    end_ns: int
    is_jump: bool = False
    deadline_ns: int = 0  # For the close of a candle, this is the end of the candle's period.
    candle_range: tuple[int, int] = ANY_RANGE  # The open of a candle has its low and its high.


class PlannedStep(NamedTuple):
    """A step with its prices."""

    step: Step
    segments: list[Segment]


def plan_path(steps: Sequence[Step], rules: PriceRules, price: int) -> list[PlannedStep]:
    """Plan a path that begins at `price`. Raises: PathRejected."""
    _check_range(rules, price, "the current price")
    planned = []
    for number, step in enumerate(steps, 1):
        place = f"step {number}"
        segments = list(_segments(step, rules, price, place))
        for segment in segments:
            _check_range(rules, segment.price, f"the price of {place}")
            _check_collar(rules, price, segment, place)
            price = segment.price
        planned.append(PlannedStep(step, segments))
    return planned


def begin_ns(step: Step, now_ns: int) -> int:
    """Return when a step begins. Candles wait for the next period, to match the venue's candles."""
    if isinstance(step, Candles):
        return now_ns - now_ns % step.period_ns + step.period_ns
    return now_ns


def duration_ns(step: Step) -> int:
    if isinstance(step, Candles):
        return step.period_ns * len(step.candles)
    return 0 if isinstance(step, Gap) else step.duration_ns


def end_ns(steps: Sequence[Step], now_ns: int) -> int:
    """Return when steps end that are started now."""
    for step in steps:
        now_ns = begin_ns(step, now_ns) + duration_ns(step)
    return now_ns


def trade_interval_ns(first_price: int, last_price: int, span_ns: int) -> int:
    """Return the time between the trades of a move."""
    strides = abs(last_price - first_price) * _BPS // (first_price * _FINE_STRIDE_BPS)
    return max(TRADE_EVERY_NS_MIN, -(-span_ns // max(strides, 1)))


@in_own_context
def price_on_line(
    rules: PriceRules, first_price: int, last_price: int, elapsed_ns: int, span_ns: int
) -> int:
    if elapsed_ns >= span_ns:
        return last_price
    return rules.nearest(first_price + Decimal(last_price - first_price) * elapsed_ns / span_ns)


def stride(rules: PriceRules, price: int, wanted: int) -> int:
    """Return the next price on the way to `wanted`, so that a fast move does not become a gap."""
    distance = price * _STRIDE_BPS_MAX // _BPS
    if (collar := rules.collar_at(price)) is not None:
        distance = min(distance, collar // 2)
    if wanted > price:
        return min(wanted, max(rules.nearest(price + distance), rules.next_price(price, 1)))
    return max(wanted, min(rules.nearest(price - distance), rules.next_price(price, -1)))


def _segments(step: Step, rules: PriceRules, price: int, place: str) -> Iterator[Segment]:
    match step:
        case Move():
            yield Segment(_target_price(step.target, rules, price, place), step.duration_ns)
        case Gap():
            yield Segment(_target_price(step.target, rules, price, place), 0, is_jump=True)
        case Hold() | Dry():
            yield Segment(price, step.duration_ns)
        case Candles():
            yield from _candle_segments(step, rules, price)


@in_own_context
def _target_price(target: Target, rules: PriceRules, price: int, place: str) -> int:
    amount = price * target.amount / 100 if target.is_percent else rules.to_units(target.amount)
    if target.direction == "to":
        if rules.nearest(amount) != amount:
            tick = rules.to_decimal(rules.tick_at(int(amount))).normalize()
            why = f"the price {target.amount} of {place} is not a multiple of the tick {tick:f}"
            raise rejected(PathCause.PRICE_RANGE, why)
        return int(amount)
    reached = rules.nearest(price + amount if target.direction == "up" else price - amount)
    if reached == price:
        raise rejected(PathCause.PRICE_RANGE, f"{place} changes the price by less than a tick")
    return reached


@in_own_context
def _candle_segments(step: Candles, rules: PriceRules, price: int) -> list[Segment]:
    """A rising candle reaches its low before its high, and a falling one its high first."""
    factor = price / rules.to_units(step.candles[0].open) if step.is_scaled else Decimal(1)
    segments: list[Segment] = []
    for index, candle in enumerate(step.candles):
        is_rising = candle.close >= candle.open
        extremes = (candle.low, candle.high) if is_rising else (candle.high, candle.low)
        opening, first, second, closing = (
            Segment(
                rules.nearest(rules.to_units(value) * factor),
                step.period_ns * index + step.period_ns * percent // 100,
            )
            for value, percent in zip(
                (candle.open, *extremes, candle.close), _CANDLE_PERCENTS, strict=True
            )
        )
        closing = closing._replace(deadline_ns=step.period_ns * (index + 1))
        low, high = sorted((first.price, second.price))
        opening = opening._replace(is_jump=True, candle_range=(low, high))
        segments += (opening, first, second, closing)
    return segments


def _check_range(rules: PriceRules, price: int, what: str) -> None:
    """The traders must be able to quote on both sides of every price."""
    lowest = (QUOTE_LEVELS + 1) * rules.tick_at(0)
    highest = rules.nearest(PRICE_MAX - (QUOTE_LEVELS + 1) * rules.tick_at(PRICE_MAX))
    if not lowest <= price <= highest:
        raise rejected(
            PathCause.PRICE_RANGE,
            f"{what} must be between {rules.to_decimal(lowest)} and {rules.to_decimal(highest)}"
            f" in {rules.symbol}, but is {'lower' if price < lowest else 'higher'}",
        )


def _check_collar(rules: PriceRules, price: int, segment: Segment, place: str) -> None:
    distance = abs(segment.price - price)
    if segment.is_jump:
        collar, kind = rules.collar_at(price), "jumps"
    else:  # A move needs room for one tick, and has the least room at its lower end.
        lower = min(price, segment.price)
        collar, kind = rules.collar_at(lower), "moves"
        distance = min(distance, rules.tick_at(lower))
    if collar is not None and distance > collar:
        raise rejected(
            PathCause.PRICE_COLLAR,
            f"{place} {kind} from {rules.to_decimal(price)} to {rules.to_decimal(segment.price)},"
            f" but the price collar of {rules.symbol} allows only {rules.to_decimal(collar)}"
            " between two trades",
        )
