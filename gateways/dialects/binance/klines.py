"""Candles in Binance's form.

There is a candle for every interval from the first trade on. One without trades repeats the
previous closing price.
"""

from datetime import tzinfo
from decimal import Decimal
from itertools import groupby
from typing import Final, NamedTuple

from oms.gateways.dialects import history
from oms.gateways.dialects.binance import market, trades
from oms.gateways.dialects.history import Candle, Interval, PublicTrade
from oms.gateways.dialects.queries import plain
from oms.gateways.dialects.table import DialectRequest, ServiceRefusal
from oms.messages.words import NS_PER_MS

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
_ZERO: Final = Decimal(0)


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
    (symbol,) = market.symbols_asked_for(request)
    parameters = request.parameters
    zone = market.read_time_zone(parameters.get("timeZone", "0"))
    interval = read_interval(parameters["interval"], zone)
    since_ns, until_ns = trades.period_ns(request)
    candles = await read_klines(
        request,
        symbol,
        interval,
        limit=market.row_limit(request),
        since_ns=since_ns if "startTime" in parameters else None,
        until_ns=min(until_ns, request.call.venue.requests.log_ns()),
    )
    return [write_row(candle, interval) for candle in candles]


async def read_klines(
    request: DialectRequest,
    symbol: str,
    interval: KlineInterval,
    *,
    limit: int,
    since_ns: int | None = None,
    until_ns: int,
) -> list[Candle]:
    """The first candles that start within the bounds, or the last ones if there is no `since_ns`.

    The candles begin no earlier than the history does. Raises: Refusal.
    """
    if since_ns is not None and since_ns > until_ns:
        return []
    if since_ns is None:
        first_ns = interval.shift(until_ns, 1 - limit)
    else:
        first_ns = interval.shift(since_ns - 1, 1)
    before = None
    if first_ns > 0:
        before = await history.latest_trade(request, symbol, until_ns=first_ns - 1)
    if before is None:
        available_ns = await history.available_since(request, symbol)
        oldest = await history.trades(request, symbol, limit=1, since_ns=available_ns)
        if not oldest:
            return []
        first_ns = max(first_ns, interval.start_of(oldest[0].time_ns))
    starts = []
    while first_ns <= until_ns and len(starts) < limit:
        starts.append(first_ns)
        first_ns = interval.shift(first_ns, 1)
    if not starts:
        return []
    traded = await _traded_candles(request, symbol, interval, starts)
    candles, close = [], _ZERO if before is None else before.price
    for start_ns in starts:
        candles.append(traded.get(start_ns) or empty_candle(start_ns, close))
        close = candles[-1].close
    return candles


async def _traded_candles(
    request: DialectRequest, symbol: str, interval: KlineInterval, starts: list[int]
) -> dict[int, Candle]:
    """The candles that have trades, by their start. The history may begin within the first one."""
    since_ns = max(starts[0], await history.available_since(request, symbol))
    if interval.calendar is None:
        found = await trades.trades_between(request, symbol, since_ns, starts[-1] + _SECOND_NS - 1)
        groups = groupby(found, key=lambda trade: interval.start_of(trade.time_ns))
        return {start_ns: _candle_of(start_ns, list(group)) for start_ns, group in groups}
    candles = await history.candles(
        request,
        symbol,
        interval.calendar,
        limit=len(starts),
        since_ns=since_ns,
        until_ns=starts[-1],
    )
    by_start = {candle.start_ns: candle for candle in candles}
    if (start_ns := interval.start_of(since_ns)) < since_ns:
        end_ns = interval.shift(start_ns, 1) - 1
        if part := await history.summary(request, symbol, since_ns=since_ns, until_ns=end_ns):
            by_start[start_ns] = part._replace(start_ns=start_ns)
    return by_start


def _candle_of(start_ns: int, found: list[PublicTrade]) -> Candle:
    bought = [trade for trade in found if trade.taker_side == "BUY"]
    return Candle(
        start_ns=start_ns,
        open=found[0].price,
        high=max(trade.price for trade in found),
        low=min(trade.price for trade in found),
        close=found[-1].price,
        qty=sum((trade.qty for trade in found), _ZERO),
        value=sum((trade.value for trade in found), _ZERO),
        trade_count=len(found),
        first_id=found[0].trade_id,
        last_id=found[-1].trade_id,
        taker_buy_qty=sum((trade.qty for trade in bought), _ZERO),
        taker_buy_value=sum((trade.value for trade in bought), _ZERO),
    )


def empty_candle(start_ns: int, price: Decimal) -> Candle:
    """The candle of a period without trades."""
    return Candle(
        start_ns, price, price, price, price, _ZERO, _ZERO, 0, NO_TRADE, NO_TRADE, _ZERO, _ZERO
    )


def write_row(candle: Candle, interval: KlineInterval) -> list[object]:
    """A candle as the list that `klines` returns. Binance does not use its last place."""
    return [
        candle.start_ns // NS_PER_MS,
        plain(candle.open),
        plain(candle.high),
        plain(candle.low),
        plain(candle.close),
        plain(candle.qty),
        interval.shift(candle.start_ns, 1) // NS_PER_MS - 1,
        plain(candle.value),
        candle.trade_count,
        plain(candle.taker_buy_qty),
        plain(candle.taker_buy_value),
        "0",
    ]
