"""Joins an instrument's public trades to candles of any interval and period.

`bar_pages.py` and the dialects call this module. The data comes from `trade_history.py`. Times are
in nanoseconds, all bounds are inclusive, and busted trades are left out. A request is rejected if
the start of its period is not available, unless it has no start and asks for the newest candles.
"""

import math
from datetime import UTC, datetime, timedelta, tzinfo
from decimal import Decimal
from typing import Final, NamedTuple

from oms.gateways.api.following.trade_history import DIGITS, BarQuery, TapeSnapshot
from oms.gateways.api.prices.adjusted_bars import Adjustment, adjusted_bars
from oms.gateways.api.steps import in_steps
from oms.gateways.api.venue import Venue
from oms.venue.history.queries.minutes import DAY_MINUTES, FOREVER, MINUTE_NS, Bar, TradeRange, join

WEEK_MINUTES: Final = 7 * DAY_MINUTES
_SECOND_NS: Final = 1_000_000_000
_EPOCH: Final = datetime(1970, 1, 1, tzinfo=UTC).replace(tzinfo=None)
_FIRST_MONDAY: Final = _EPOCH + timedelta(days=4)
_ZONE_STEP_MINUTES: Final = 15  # The offset of every named time zone is a multiple of it.


class Candle(NamedTuple):
    """The trades of an interval. `value` is the sum of price times quantity."""

    start_ns: int
    open: Decimal
    high: Decimal
    low: Decimal
    close: Decimal
    qty: Decimal
    value: Decimal
    trade_count: int
    first_id: int
    last_id: int
    taker_buy_qty: Decimal
    taker_buy_value: Decimal


class Interval(NamedTuple):
    """The length of a candle, in minutes or in months, on the clock of a time zone.

    Weeks start on Monday, and all other intervals are counted from the start of 1970. For intervals
    shorter than a day, the zone must have a fixed offset.
    """

    minutes: int = 0
    months: int = 0
    zone: tzinfo = UTC

    def start_of(self, time_ns: int) -> int:
        """The start of the interval that contains this time."""
        return self._start(time_ns, 0)

    def next_start(self, start_ns: int) -> int:
        """The start of the interval after the one that contains this time."""
        return self._start(start_ns, 1)

    def _start(self, time_ns: int, later: int) -> int:
        local = datetime.fromtimestamp(time_ns // _SECOND_NS, self.zone).replace(tzinfo=None)
        if self.months:
            number = ((local.year - _EPOCH.year) * 12 + local.month - 1) // self.months + later
            years, month = divmod(number * self.months, 12)
            start = _EPOCH.replace(year=_EPOCH.year + years, month=month + 1)
        else:
            origin = _EPOCH if self.minutes % WEEK_MINUTES else _FIRST_MONDAY
            length = timedelta(minutes=self.minutes)
            start = origin + ((local - origin) // length + later) * length
        return int(start.replace(tzinfo=self.zone).timestamp()) * _SECOND_NS

    @property
    def step_ns(self) -> int:
        """The longest part of a UTC day that never extends over two intervals."""
        offset = self.zone.utcoffset(None)
        shift = _ZONE_STEP_MINUTES if offset is None else offset // timedelta(minutes=1)
        return math.gcd(self.minutes, shift, DAY_MINUTES) * MINUTE_NS


async def candles(
    venue: Venue,
    symbol: str,
    interval: Interval,
    *,
    limit: int,
    since_ns: int = 0,
    until_ns: int = FOREVER,
    newest_first: bool = False,
    for_splits: bool = False,
    for_dividends: bool = False,
    snapshot: TapeSnapshot | None = None,
) -> list[Candle]:
    """The first `limit` candles that have trades and start within the bounds.

    With `for_splits`, prices and quantities from before a split are converted to today's shares.
    With `for_dividends`, earlier prices fall by the same fraction as the last price did.
    With `snapshot`, the trades that have followed it are left out.
    """
    until_ns = min(until_ns, venue.requests.log_ns() + MINUTE_NS)
    if since_ns > until_ns or until_ns < 0:
        return []
    first_ns = interval.next_start(since_ns - 1) if since_ns > 0 else 0
    wanted = TradeRange(first_ns, interval.next_start(until_ns) - 1, newest_first=newest_first)
    if snapshot is not None and snapshot.bars:
        wanted = wanted._replace(to_id=snapshot.bars[-1].last_id)
    adjustments = await wanted_adjustments(
        venue, symbol, first_ns, for_splits=for_splits, for_dividends=for_dividends
    )
    found: list[Bar] = []
    start_ns = end_ns = 0

    def is_needed(time_ns: int) -> bool:
        return len(found) < limit or start_ns <= time_ns < end_ns

    query = BarQuery(wanted, interval.step_ns, is_needed, snapshot)
    bars = venue.history.bars(symbol, query)
    async for bar in adjusted_bars(venue.history, symbol, bars, query, adjustments):
        if start_ns <= bar.start_ns < end_ns:
            found[-1] = join(found[-1], bar)
        elif len(found) < limit:
            start_ns, end_ns = interval.start_of(bar.start_ns), interval.next_start(bar.start_ns)
            found.append(bar._replace(start_ns=start_ns))
        else:
            break
    return [candle_of(bar) async for bar in in_steps(found)]


async def wanted_adjustments(
    venue: Venue, symbol: str, first_ns: int, *, for_splits: bool, for_dividends: bool
) -> list[Adjustment]:
    """The splits and dividends that can apply to candles from a time on. Raises: Refusal."""
    adjustments: list[Adjustment] = []
    if for_splits:
        adjustments += await venue.history.splits(symbol)
    if for_dividends:
        adjustments += await venue.history.dividends(symbol, first_ns, is_required=True)
    return adjustments


def candle_of(bar: Bar) -> Candle:
    return Candle(
        start_ns=bar.start_ns,
        open=amount_of(bar.open),
        high=amount_of(bar.high),
        low=amount_of(bar.low),
        close=amount_of(bar.close),
        qty=amount_of(bar.qty),
        value=amount_of(bar.value),
        trade_count=bar.trade_count,
        first_id=bar.first_id,
        last_id=bar.last_id,
        taker_buy_qty=amount_of(bar.taker_buy_qty),
        taker_buy_value=amount_of(bar.taker_buy_value),
    )


def amount_of(units: int) -> Decimal:
    return Decimal(units).scaleb(-DIGITS)
