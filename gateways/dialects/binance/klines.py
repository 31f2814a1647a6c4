"""Candles in Binance's form.

There is a candle for every interval from the first trade on. One without trades repeats the
previous closing price.
"""

from bisect import bisect_left
from datetime import tzinfo
from functools import lru_cache
from typing import Final, NamedTuple

from oms.gateways.api.following.trade_history import BarQuery
from oms.gateways.api.prices.candles import Interval
from oms.gateways.api.steps import in_steps
from oms.gateways.dialects import history, incomplete
from oms.gateways.dialects.binance import market, trades
from oms.gateways.dialects.binance.amounts import write_units
from oms.gateways.dialects.table import DialectRequest, ServiceRefusal
from oms.messages.words import NS_PER_MS
from oms.venue.history.queries.minutes import Bar, TradeRange, bar_of, join_all

NO_TRADE: Final = -1  # Binance's trade ID for a period without trades.
_SECOND_NS: Final = 1_000_000_000
_MINUTES: Final = {
    "1m": 1,
    "3m": 3,
    "5m": 5,
    "15m": 15,
    "30m": 30,
    "1h": 60,
    "2h": 120,
    "4h": 240,
    "6h": 360,
    "8h": 480,
    "12h": 720,
    "1d": 1_440,
    "3d": 4_320,
    "1w": 10_080,
}
INTERVALS: Final = ("1s", *_MINUTES, "1M")
_DIGITS: Final = 4  # The history's integers count units of 0.0001.
_TRADES_PAGE: Final = 1_000
_ROWS_KEPT: Final = 16_384  # Bots ask for the same candles again and again.


class KlineInterval(NamedTuple):
    """Divides time into candles. Fixed lengths are calculated without the slower calendar."""

    calendar: Interval | None  # It is None for one second, which the history has no candles for.
    length_ns: int  # It is 0 for a month.
    origin_ns: int = 0  # The start of any one interval.

    def start_of(self, time_ns: int) -> int:
        return self.shift(time_ns, 0)

    def shift(self, time_ns: int, count: int) -> int:
        """The start of the interval that lies `count` intervals after the one of this time."""
        if self.length_ns or self.calendar is None:
            return time_ns - (time_ns - self.origin_ns) % self.length_ns + count * self.length_ns
        start_ns = self.calendar.start_of(time_ns)
        for _ in range(count):
            start_ns = self.calendar.next_start(start_ns)
        for _ in range(-count):
            start_ns = self.calendar.start_of(start_ns - 1)
        return start_ns

    def starts(self, first_ns: int, until_ns: int, limit: int) -> list[int]:
        """The starts of at most `limit` consecutive intervals, from `first_ns` to `until_ns`."""
        if self.length_ns:
            return list(range(first_ns, until_ns + 1, self.length_ns)[:limit])
        found: list[int] = []
        while first_ns <= until_ns and len(found) < limit:
            found.append(first_ns)
            first_ns = self.shift(first_ns, 1)
        return found


def read_interval(name: str, zone: tzinfo) -> KlineInterval:
    """The interval with Binance's name. Raises: Refusal."""
    if name == "1s":
        return KlineInterval(None, _SECOND_NS)
    if name == "1M":
        return KlineInterval(Interval(months=1, zone=zone), 0)
    if name not in _MINUTES:
        detail = f"interval must be one of {', '.join(INTERVALS)}, not {name!r}"
        raise ServiceRefusal("MALFORMED", detail, number=-1120, text="Invalid interval.")
    calendar = Interval(minutes=_MINUTES[name], zone=zone)
    return KlineInterval(calendar, calendar.minutes * 60 * _SECOND_NS, calendar.start_of(0))


async def list_klines(request: DialectRequest) -> object:
    (symbol,) = await market.symbols_asked_for(request)
    parameters = request.parameters
    zone = market.read_time_zone(parameters.get("timeZone", "0"))
    interval = read_interval(parameters["interval"], zone)
    since_ns, until_ns = trades.period_ns(request)
    limit, until_ns = market.row_limit(request), min(until_ns, request.call.venue.requests.log_ns())
    candles = await read_klines(
        request,
        symbol,
        interval,
        limit=limit,
        since_ns=since_ns if "startTime" in parameters else None,
        until_ns=until_ns,
    )
    rows = [write_row(candle, interval) async for candle in in_steps(candles)]
    if "startTime" not in parameters:
        since_ns = interval.shift(until_ns, 1 - limit)
    if since_ns > interval.start_of(until_ns):
        return rows
    # If the first candle is missing, it might have repeated the price of any earlier trade.
    has_first = bool(candles) and candles[0].start_ns == interval.shift(since_ns - 1, 1)
    first_ns = candles[0].start_ns if has_first else 0
    return await incomplete.market_data(request, symbol, rows, since_ns=first_ns)


async def read_klines(
    request: DialectRequest,
    symbol: str,
    interval: KlineInterval,
    *,
    limit: int,
    since_ns: int | None = None,
    until_ns: int,
) -> list[Bar]:
    """The first candles that start within the bounds, or the last ones if there is no `since_ns`.

    The candles begin no earlier than the history does. Raises: Refusal.
    """
    if since_ns is None:
        first_ns = interval.shift(until_ns, 1 - limit)
    elif since_ns <= until_ns:
        first_ns = interval.shift(since_ns - 1, 1)
    else:
        return []
    starts = interval.starts(first_ns, until_ns, limit)
    traded = await _traded_candles(request, symbol, interval, starts)
    close = 0
    if starts and first_ns not in traded:
        before = await _last_price_before(request, symbol, first_ns)
        if before is not None:
            close = before
        elif traded and since_ns is None:
            starts = starts[starts.index(min(traded)) :]
        else:
            starts = await _first_starts(request, symbol, interval, until_ns, limit)
            traded = await _traded_candles(request, symbol, interval, starts)
    candles = []
    for start_ns in starts:
        candle = traded.get(start_ns) or _empty_candle(start_ns, close)
        candles.append(candle)
        close = candle.close
    return candles


async def _last_price_before(request: DialectRequest, symbol: str, time_ns: int) -> int | None:
    trade = await history.latest_trade(request, symbol, until_ns=max(0, time_ns - 1))
    return None if trade is None else int(trade.price.scaleb(_DIGITS))


async def _first_starts(
    request: DialectRequest, symbol: str, interval: KlineInterval, until_ns: int, limit: int
) -> list[int]:
    """The starts of the candles from the oldest available trade on."""
    available_ns = await history.available_since(request, symbol)
    oldest = await history.trades(request, symbol, limit=1, since_ns=available_ns)
    return interval.starts(interval.start_of(oldest[0].time_ns), until_ns, limit) if oldest else []


async def _traded_candles(
    request: DialectRequest, symbol: str, interval: KlineInterval, starts: list[int]
) -> dict[int, Bar]:
    """The candles that have trades, by their start. The history may begin within the first one."""
    if not starts:
        return {}
    source = request.call.venue.history
    since_ns = max(starts[0], await source.available_since(symbol))
    period = TradeRange(since_ns, interval.shift(starts[-1], 1) - 1)
    if period.until_ns < since_ns:
        return {}
    if interval.calendar is None:
        parts = []
        while page := await source.trades(symbol, period, _TRADES_PAGE):
            parts += [bar_of(trade, trade.time_ns) for trade in page]
            period = period.after(page[-1].trade_id)
    else:
        query = BarQuery(period, interval.calendar.step_ns)
        parts = [bar async for bar in source.bars(symbol, query)]
    return _join_by_interval(parts, interval)


def _join_by_interval(parts: list[Bar], interval: KlineInterval) -> dict[int, Bar]:
    times = [part.start_ns for part in parts]
    candles, first = {}, 0
    while first < len(parts):
        start_ns = interval.start_of(times[first])
        end = bisect_left(times, interval.shift(start_ns, 1), first)
        is_whole = end == first + 1 and times[first] == start_ns
        candles[start_ns] = parts[first] if is_whole else join_all(parts[first:end], start_ns)
        first = end
    return candles


def _empty_candle(start_ns: int, price: int) -> Bar:
    return Bar(start_ns, price, price, price, price, 0, first_id=NO_TRADE, last_id=NO_TRADE)


@lru_cache(maxsize=_ROWS_KEPT)
def write_row(candle: Bar, interval: KlineInterval) -> tuple[object, ...]:
    """A candle as the list that `klines` returns. Binance does not use its last place."""
    prices = (candle.open, candle.high, candle.low, candle.close)
    return (
        candle.start_ns // NS_PER_MS,
        *(write_units(price, _DIGITS) for price in prices),
        write_units(candle.qty, _DIGITS),
        interval.shift(candle.start_ns, 1) // NS_PER_MS - 1,
        write_units(candle.value, _DIGITS),
        candle.trade_count,
        write_units(candle.taker_buy_qty, _DIGITS),
        write_units(candle.taker_buy_value, _DIGITS),
        "0",
    )
