"""Computes a stock's bars from before a drill's present scenario, or before a paper venue. Pure.

The price is a function of the symbol and the time, so the opens and closes of all timeframes agree.
The time that earlier scenarios have taken appears as a pause some hours back. Both the bars of past
dates and the most recent minutes are therefore the same in every scenario.
"""

import math
import random
from collections.abc import Iterator
from datetime import datetime
from decimal import Decimal
from typing import Final

from oms.gateways.api.minutes import DAY_MINUTES, DAY_NS, MINUTE_NS
from oms.gateways.api.text import NS
from oms.gateways.dialects.history import Candle, Interval

_LENGTH_NS: Final = 5 * 365 * DAY_NS
_RECENT_NS_MIN: Final = 60 * MINUTE_NS  # The pause ends at least this long before a scenario.
_DAILY_RISE: Final = (0.0003, 0.001)
_HEIGHTS_BY_DAYS: Final = {0.01: 0.001, 0.3: 0.004, 4.3: 0.008, 37: 0.02}  # These are the waves.
_STEPS_PER_BAR: Final = 4
_TRADES_PER_MINUTE: Final = 50
_SHARES_PER_TRADE: Final = 100
_FRIDAY: Final = 4


class ComputedPast:
    """The prices of one stock, which reach `price` in the minute of the last reset."""

    def __init__(self, symbol: str, price: Decimal, *, began_ns: int, reset_ns: int) -> None:
        draw = random.Random(symbol)  # noqa: S311 - the prices must be repeatable
        self._price = price
        self._rise = draw.uniform(*_DAILY_RISE)
        self._waves = [
            (math.tau / days * draw.uniform(0.8, 1.2), height * draw.choice((-1, 1)))
            for days, height in _HEIGHTS_BY_DAYS.items()
        ]
        self._began_ns = began_ns - began_ns % MINUTE_NS
        self._end_ns = max(reset_ns - reset_ns % MINUTE_NS, self._began_ns)
        self._recent_ns = max(self._began_ns % DAY_NS // 2, _RECENT_NS_MIN)

    def bars(self, interval: Interval, starts: range, *, newest_first: bool) -> Iterator[Candle]:
        """Yield the bars that start at these times. The newest bar can be incomplete."""
        since_ns = max(starts.start, self._began_ns - _LENGTH_NS)
        until_ns = min(starts.stop, self._end_ns) - 1
        if since_ns > until_ns:
            return
        start_ns = (
            interval.start_of(until_ns) if newest_first else interval.next_start(since_ns - 1)
        )
        while since_ns <= start_ns <= until_ns:
            end_ns = interval.next_start(start_ns)
            is_past_day = interval.minutes == DAY_MINUTES and end_ns <= self._end_ns
            weekday = datetime.fromtimestamp(start_ns // NS, interval.zone).weekday()
            if weekday <= _FRIDAY or not is_past_day:
                yield self._bar(start_ns, min(end_ns, self._end_ns))
            start_ns = interval.start_of(start_ns - 1) if newest_first else end_ns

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
