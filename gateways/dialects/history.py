"""Public trades and candles of any period, for the market data of both dialects.

The data comes from `gateways/api/trade_history.py`. Times are in nanoseconds, all bounds are
inclusive, and busted trades are left out. Each function raises a Refusal if the start of its period
is not available. A request for the newest rows that has no start returns the rows that exist.
"""

import math
from datetime import UTC, datetime, timedelta, tzinfo
from decimal import Decimal
from typing import Final, NamedTuple

from oms.gateways.api import minutes
from oms.gateways.api.adjusted_bars import (
    Adjustment,
    adjusted_bars,
    adjusted_price,
    in_present_shares,
)
from oms.gateways.api.minutes import DAY_MINUTES, MINUTE_NS, Bar, TradeRange, join
from oms.gateways.api.steps import in_steps
from oms.gateways.api.trade_history import DIGITS, BarQuery
from oms.gateways.dialects.table import DialectRequest

FOREVER: Final = minutes.FOREVER
WEEK_MINUTES: Final = 7 * DAY_MINUTES
_SECOND_NS: Final = 1_000_000_000
_EPOCH: Final = datetime(1970, 1, 1, tzinfo=UTC).replace(tzinfo=None)
_FIRST_MONDAY: Final = _EPOCH + timedelta(days=4)
_ZONE_STEP_MINUTES: Final = 15  # The offset of every named time zone is a multiple of it.


class PublicTrade(NamedTuple):
    """A trade. An auction is one trade with its total, and has no taker."""

    trade_id: int
    time_ns: int
    price: Decimal
    qty: Decimal
    taker_side: str | None  # BUY or SELL

    @property
    def value(self) -> Decimal:
        return self.price * self.qty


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


async def available_since(request: DialectRequest, symbol: str) -> int:
    """The earliest `since_ns` that is not rejected, for periods that the client did not choose."""
    return await request.call.venue.history.available_since(symbol)


async def trades(
    request: DialectRequest,
    symbol: str,
    *,
    limit: int,
    since_ns: int = 0,
    until_ns: int = FOREVER,
    from_id: int = 0,
    to_id: int = FOREVER,
    newest_first: bool = False,
) -> list[PublicTrade]:
    """The first `limit` trades within the bounds, in the order that is asked for."""
    bounds = (max(0, min(one, FOREVER)) for one in (since_ns, until_ns, from_id, to_id))
    first_ns, last_ns, first_id, last_id = bounds
    wanted = TradeRange(first_ns, last_ns, first_id, last_id, newest_first)
    found = await request.call.venue.history.trades(symbol, wanted, limit)
    return [
        PublicTrade(one.trade_id, one.time_ns, _amount(one.price), _amount(one.qty), one.taker_side)
        async for one in in_steps(found)
    ]


async def latest_trade(
    request: DialectRequest, symbol: str, *, until_ns: int = FOREVER
) -> PublicTrade | None:
    """The last trade up to that time, on whichever trading day it was."""
    found = await trades(request, symbol, limit=1, until_ns=until_ns, newest_first=True)
    return found[0] if found else None


async def quoted_at(request: DialectRequest, symbol: str) -> int:
    """When the best prices last changed, or the current time if the nodes keep no change."""
    venue = request.call.venue
    return (await venue.history.tape(symbol)).quoted_ns or venue.requests.log_ns()


async def previous_close(request: DialectRequest, symbol: str) -> Decimal | None:
    """The price of the last trade before this trading day, adjusted for splits and dividends.

    Returns None if there was no such trade since the last reset, or if it takes a reporting
    database to find it or to adjust it for splits and the gateway has none.
    """
    venue = request.call.venue
    trade = await venue.history.last_trade_before_today(symbol)
    if trade is None or trade.time_ns <= venue.reset_ns():
        return None
    splits = await venue.history.offered_splits(symbol, trade.time_ns)
    if splits is None:
        return None
    adjustments: list[Adjustment] = [*splits]
    adjustments += await venue.history.dividends(symbol, trade.time_ns, is_required=False)
    return _amount(adjusted_price(trade.price, adjustments, venue.instrument(symbol).price_scale))


async def price_in_present_shares(
    request: DialectRequest, symbol: str, trade: PublicTrade
) -> Decimal:
    """The price of a trade, adjusted for the known splits that have followed it."""
    splits = await request.call.venue.history.offered_splits(symbol, trade.time_ns) or []
    return _amount(adjusted_price(int(trade.price.scaleb(DIGITS)), splits, DIGITS))


async def candles(
    request: DialectRequest,
    symbol: str,
    interval: Interval,
    *,
    limit: int,
    since_ns: int = 0,
    until_ns: int = FOREVER,
    newest_first: bool = False,
    for_splits: bool = False,
    for_dividends: bool = False,
) -> list[Candle]:
    """The first `limit` candles that have trades and start within the bounds.

    With `for_splits`, prices and quantities from before a split are converted to today's shares.
    With `for_dividends`, earlier prices fall by the same fraction as the last price did.
    """
    venue = request.call.venue
    until_ns = min(until_ns, venue.requests.log_ns() + MINUTE_NS)
    if since_ns > until_ns or until_ns < 0:
        return []
    first_ns = interval.next_start(since_ns - 1) if since_ns > 0 else 0
    wanted = TradeRange(first_ns, interval.next_start(until_ns) - 1, newest_first=newest_first)
    adjustments = await wanted_adjustments(
        request, symbol, first_ns, for_splits=for_splits, for_dividends=for_dividends
    )
    found: list[Bar] = []
    start_ns = end_ns = 0

    def is_needed(time_ns: int) -> bool:
        return len(found) < limit or start_ns <= time_ns < end_ns

    query = BarQuery(wanted, interval.step_ns, is_needed)
    bars = venue.history.bars(symbol, query)
    async for bar in adjusted_bars(venue.history, symbol, bars, query, adjustments):
        if start_ns <= bar.start_ns < end_ns:
            found[-1] = join(found[-1], bar)
        elif len(found) < limit:
            start_ns, end_ns = interval.start_of(bar.start_ns), interval.next_start(bar.start_ns)
            found.append(bar._replace(start_ns=start_ns))
        else:
            break
    return [_candle(bar) async for bar in in_steps(found)]


async def wanted_adjustments(
    request: DialectRequest, symbol: str, first_ns: int, *, for_splits: bool, for_dividends: bool
) -> list[Adjustment]:
    """The splits and dividends that can apply to candles from a time on. Raises: Refusal."""
    venue = request.call.venue
    adjustments: list[Adjustment] = []
    if for_splits:
        adjustments += await venue.history.splits(symbol)
    if for_dividends:
        adjustments += await venue.history.dividends(symbol, first_ns, is_required=True)
    return adjustments


async def summary(
    request: DialectRequest, symbol: str, *, since_ns: int, until_ns: int = FOREVER
) -> Candle | None:
    """One candle for all minutes that start within the bounds, or None if they have no trade.

    `since_ns` is the start of a minute, or else `available_since`.
    """
    wanted = TradeRange(max(0, since_ns), until_ns)
    bars = [bar async for bar in request.call.venue.history.bars(symbol, BarQuery(wanted))]
    bars = await in_present_shares(request.call.venue.history, symbol, bars)
    return _candle(minutes.join_all(bars, bars[0].start_ns)) if bars else None


def _candle(bar: Bar) -> Candle:
    return Candle(
        start_ns=bar.start_ns,
        open=_amount(bar.open),
        high=_amount(bar.high),
        low=_amount(bar.low),
        close=_amount(bar.close),
        qty=_amount(bar.qty),
        value=_amount(bar.value),
        trade_count=bar.trade_count,
        first_id=bar.first_id,
        last_id=bar.last_id,
        taker_buy_qty=_amount(bar.taker_buy_qty),
        taker_buy_value=_amount(bar.taker_buy_value),
    )


def _amount(units: int) -> Decimal:
    return Decimal(units).scaleb(-DIGITS)
