"""Computes a stock's bars from before a drill's present scenario, or before a paper venue.

A paper venue with a seed has the random walk of `random_past.py`. The drill and older paper venues
have waves, which are a function of the symbol and the time. The time that earlier scenarios have
taken appears as a pause some hours back. Both the bars of past dates and the most recent minutes
are therefore the same in every scenario.
"""

import math
import random
from abc import ABC, abstractmethod
from collections.abc import Iterator, Sequence
from datetime import datetime
from decimal import Decimal
from itertools import islice
from typing import Final

from oms.admin.trading_day import trading_day
from oms.datadir import paper_mark
from oms.gateways.api.following.trade_history import DIGITS
from oms.gateways.api.prices.adjusted_bars import Adjustment, combined
from oms.gateways.api.prices.candles import Candle, Interval
from oms.gateways.api.schema.text import NS
from oms.gateways.api.steps import in_steps
from oms.gateways.api.venue import Venue
from oms.venue.history.queries.minutes import DAY_MINUTES, DAY_NS, MINUTE_NS
lazy from oms.gateways.api.prices.random_past import random_walk

_LENGTH_NS: Final = 5 * 365 * DAY_NS
_RECENT_NS_MIN: Final = 60 * MINUTE_NS  # The pause ends at least this long before a scenario.
_DAILY_RISE: Final = (0.0003, 0.001)
_HEIGHTS_BY_DAYS: Final = {0.01: 0.001, 0.3: 0.004, 4.3: 0.008, 37: 0.02}  # These are the waves.
_STEPS_PER_BAR: Final = 4
_TRADES_PER_MINUTE: Final = 50
_SHARES_PER_TRADE: Final = 100
_FRIDAY: Final = 4


class Past(ABC):
    """The computed bars of one stock. `times` is their period, in nanoseconds."""

    def __init__(self, *, began_ns: int, reset_ns: int) -> None:
        self._began_ns = began_ns - began_ns % MINUTE_NS
        self._end_ns = max(reset_ns - reset_ns % MINUTE_NS, self._began_ns)
        self.times = range(self._began_ns - _LENGTH_NS, self._end_ns)

    def bars(self, interval: Interval, starts: range, *, newest_first: bool) -> Iterator[Candle]:
        """Yield the bars that start at these times. The newest bar can be incomplete."""
        since_ns = max(starts.start, self.times.start)
        until_ns = min(starts.stop, self._end_ns) - 1
        if since_ns > until_ns:
            return
        start_ns = (
            interval.start_of(until_ns) if newest_first else interval.next_start(since_ns - 1)
        )
        while since_ns <= start_ns <= until_ns:
            end_ns = interval.next_start(start_ns)
            if not self._is_omitted(interval, start_ns, end_ns):
                yield self._bar(start_ns, min(end_ns, self._end_ns))
            start_ns = interval.start_of(start_ns - 1) if newest_first else end_ns

    def _is_omitted(self, _interval: Interval, _start_ns: int, _end_ns: int, /) -> bool:
        return False

    @abstractmethod
    def _bar(self, start_ns: int, end_ns: int) -> Candle:
        """Return the bar between two times."""


class RandomPast(Past):
    """A random walk, which reaches the initial price in the minute of the venue's creation."""

    def __init__(self, symbol: str, *, seed: int, began_ns: int) -> None:
        super().__init__(began_ns=began_ns, reset_ns=0)
        self._walk = random_walk(seed, symbol, paper_mark.INITIAL_PRICE, self._end_ns)

    def _bar(self, start_ns: int, end_ns: int) -> Candle:
        return self._walk.bar(start_ns, end_ns)


class ComputedPast(Past):
    """Waves, which reach `price` in the minute of the last reset."""

    def __init__(self, symbol: str, price: Decimal, *, began_ns: int, reset_ns: int) -> None:
        super().__init__(began_ns=began_ns, reset_ns=reset_ns)
        draw = random.Random(symbol)  # noqa: S311 - the prices must be repeatable
        self._price = price
        self._rise = draw.uniform(*_DAILY_RISE)
        self._waves = [
            (math.tau / days * draw.uniform(0.8, 1.2), height * draw.choice((-1, 1)))
            for days, height in _HEIGHTS_BY_DAYS.items()
        ]
        # The pause must lie within today, so that it changes no daily bar of an earlier date.
        _, midnight_ns = trading_day(self._began_ns, paper_mark.TIME_ZONE)
        recent_ns = min(self._began_ns % DAY_NS // 2, self._began_ns - midnight_ns)
        self._recent_ns = max(recent_ns, _RECENT_NS_MIN)

    def _is_omitted(self, interval: Interval, start_ns: int, end_ns: int, /) -> bool:
        """Past weekends have no daily bars."""
        is_past_day = interval.minutes == DAY_MINUTES and end_ns <= self._end_ns
        weekday = datetime.fromtimestamp(start_ns // NS, interval.zone).weekday()
        return is_past_day and weekday > _FRIDAY

    def _bar(self, start_ns: int, end_ns: int) -> Candle:
        age_ns = self._age_ns(start_ns)
        length_ns = age_ns - self._age_ns(end_ns)
        prices = [
            self._price_at(age_ns - length_ns * step // _STEPS_PER_BAR)
            for step in range(_STEPS_PER_BAR + 1)
        ]
        trade_count = _TRADES_PER_MINUTE * max(length_ns // MINUTE_NS, 1)
        qty = Decimal(trade_count * _SHARES_PER_TRADE)
        return Candle(
            start_ns=start_ns,
            open=prices[0],
            high=max(prices),
            low=min(prices),
            close=prices[-1],
            qty=qty,
            value=qty * sum(prices) / len(prices),
            trade_count=trade_count,
            first_id=0,
            last_id=0,
            taker_buy_qty=Decimal(0),
            taker_buy_value=Decimal(0),
        )

    def _age_ns(self, time_ns: int) -> int:
        """The time until the scenario starts, without the pause."""
        return max(self._began_ns - time_ns, min(self._end_ns - time_ns, self._recent_ns))

    def _price_at(self, age_ns: int) -> Decimal:
        days = age_ns / DAY_NS
        swing = sum(height * math.sin(days * speed) for speed, height in self._waves)
        return round(self._price * Decimal(math.exp(swing - self._rise * days)), 2)


def with_past(
    venue: Venue,
    symbol: str,
    interval: Interval,
    traded: list[Candle],
    *,
    starts: range,
    limit: int,
    newest_first: bool,
    adjustments: Sequence[Adjustment] = (),
) -> list[Candle]:
    """Add the computed candles to the traded ones that the same query has found."""
    past = computed_past(venue, symbol)
    if past is None:
        return traded
    computed = islice(past.bars(interval, starts, newest_first=newest_first), limit)
    adjusted = [adjusted_candle(one, adjustments) for one in computed]
    return _merged(adjusted, traded, newest_first=newest_first)[:limit]


async def with_past_in_steps(
    venue: Venue,
    symbol: str,
    interval: Interval,
    traded: list[Candle],
    *,
    starts: range,
    limit: int,
    newest_first: bool,
    adjustments: Sequence[Adjustment],
) -> list[Candle]:
    """Return the result of `with_past`, but let the event loop serve orders during a long page."""
    past = computed_past(venue, symbol)
    if past is None:
        return traded
    computed = islice(past.bars(interval, starts, newest_first=newest_first), limit)
    adjusted = [adjusted_candle(one, adjustments) async for one in in_steps(computed)]
    return _merged(adjusted, traded, newest_first=newest_first)[:limit]


def _merged(computed: list[Candle], traded: list[Candle], *, newest_first: bool) -> list[Candle]:
    by_start = {candle.start_ns: candle for candle in traded}
    for candle in computed:
        rest = by_start.get(candle.start_ns)
        by_start[candle.start_ns] = candle if rest is None else _joined(candle, rest)
    return sorted(by_start.values(), reverse=newest_first)


def computed_past(venue: Venue, symbol: str) -> Past | None:
    """A paper venue's past is fixed, because its trades stay visible after a reset."""
    if venue.paper is not None and symbol in venue.paper.symbols:
        if venue.paper.past_seed:
            return RandomPast(symbol, seed=venue.paper.past_seed, began_ns=venue.paper.began_ns)
        price = Decimal(paper_mark.INITIAL_PRICE)
        return ComputedPast(symbol, price, began_ns=venue.paper.began_ns, reset_ns=0)
    drill = venue.drill()
    if drill is None or not drill.has_stocks:
        return None
    view = venue.instrument(symbol)
    price = Decimal(view.reference_price).scaleb(-view.price_scale)
    return ComputedPast(symbol, price, began_ns=drill.began_ns, reset_ns=venue.reset_ns())


def adjusted_candle(candle: Candle, later: Sequence[Adjustment]) -> Candle:
    if not later:
        return candle
    ratio, factor = (Decimal(one.numerator) / one.denominator for one in combined(later))
    return candle._replace(
        open=round(candle.open * factor / ratio, DIGITS),
        high=round(candle.high * factor / ratio, DIGITS),
        low=round(candle.low * factor / ratio, DIGITS),
        close=round(candle.close * factor / ratio, DIGITS),
        qty=candle.qty * ratio,
        value=candle.value * factor,
    )


def _joined(computed: Candle, traded: Candle) -> Candle:
    return traded._replace(
        open=computed.open,
        high=max(computed.high, traded.high),
        low=min(computed.low, traded.low),
        qty=computed.qty + traded.qty,
        value=computed.value + traded.value,
        trade_count=computed.trade_count + traded.trade_count,
    )
