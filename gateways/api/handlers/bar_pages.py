"""Finds the newest bars before a time, across trading days, for the route in `bars.py`.

The bars are those of the dialects, including a computed past. A page searches a period whose length
depends only on the request, so an old venue or a quiet instrument cannot make it read more days.
"""

from datetime import UTC
from decimal import Decimal
from typing import Final

from oms.gateways.api.calls import Call
from oms.gateways.api.following.trade_history import DIGITS
from oms.gateways.api.hours import time_zone
from oms.gateways.api.prices.candles import Candle, Interval, candles
from oms.gateways.api.prices.computed_bars import computed_past, with_past
from oms.gateways.api.schema import contract as c
from oms.gateways.api.schema.text import write_decimal, write_time
from oms.gateways.api.steps import in_steps
from oms.gateways.api.stream_numbers import write_seq
from oms.venue.history.queries.minutes import DAY_MINUTES, DAY_NS, MINUTE_NS

PAGE_BARS_MAX: Final = 1_000
SEARCHED_DAYS_MIN: Final = 31
_SEARCHED_INTERVALS_PER_BAR: Final = 2  # Daily bars fill a page despite weekends and holidays.


async def bar_page(
    call: Call, *, minutes: int, limit: int, before_ns: int, is_adjusted: bool
) -> c.Bars:
    """Return up to `limit` bars that start before a time. Raises: Refusal."""
    venue, symbol = call.venue, call.path["symbol"]
    interval = Interval(minutes, zone=await time_zone(venue) if minutes == DAY_MINUTES else UTC)
    snapshot = await venue.history.snapshot(symbol)
    before_ns = max(1, min(before_ns, venue.requests.log_ns() + MINUTE_NS))
    length_ns = _SEARCHED_INTERVALS_PER_BAR * limit * minutes * MINUTE_NS
    since_ns = max(0, interval.start_of(before_ns - max(length_ns, SEARCHED_DAYS_MIN * DAY_NS)))
    available_ns = await venue.history.available_since(symbol)
    traded = await candles(
        venue,
        symbol,
        interval,
        limit=limit,
        since_ns=since_ns if since_ns >= available_ns else 0,  # 0 accepts an incomplete history.
        until_ns=before_ns - 1,
        newest_first=True,
        for_splits=is_adjusted,
        snapshot=snapshot,
    )
    is_past_adjusted = is_adjusted and venue.paper is not None
    found = with_past(
        venue,
        symbol,
        interval,
        traded,
        starts=range(since_ns, before_ns),
        limit=limit,
        newest_first=True,
        adjustments=await venue.history.splits(symbol) if is_past_adjusted else (),
    )
    past = computed_past(venue, symbol)
    simulated = range(0) if past is None else past.times
    is_full = len(found) == limit
    next_ns = found[-1].start_ns if is_full else since_ns
    has_more = (
        is_full
        or (past is not None and simulated.start < next_ns)
        or await venue.history.has_trades_before(symbol, next_ns)
    )
    return c.Bars(
        [_describe(one, simulated) async for one in in_steps(reversed(found))],
        write_seq(snapshot.seq, venue.names.directory),
        next_before=write_time(next_ns) if has_more else None,
        complete_since=write_time(available_ns) if available_ns else None,
        time_zone=str(interval.zone) if minutes == DAY_MINUTES else None,
    )


def _describe(candle: Candle, simulated: range) -> c.Bar:
    return c.Bar(
        time=write_time(candle.start_ns),
        open=_write(candle.open),
        high=_write(candle.high),
        low=_write(candle.low),
        close=_write(candle.close),
        qty=_write(candle.qty),
        is_simulated=candle.start_ns in simulated,
    )


def _write(amount: Decimal) -> str:
    return write_decimal(round(amount.scaleb(DIGITS)), DIGITS)
