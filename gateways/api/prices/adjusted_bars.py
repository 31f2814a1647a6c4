"""Converts bars to the shares that exist after stock splits, and lowers them by dividends.

`bars.py` and the dialects call this module. Amounts are in units of 0.0001, to which adjusted
values are rounded. A minute that contains a split or a dividend is made again from its trades.
"""

import math
from collections.abc import AsyncIterator, Sequence
from fractions import Fraction
from operator import attrgetter
from typing import Final

from oms.gateways.api.following.trade_history import DIGITS, BarQuery, TradeHistory
from oms.messages.corporate_actions import price_fall
from oms.venue.history.queries.corporate_actions import Dividend, Split
from oms.venue.history.queries.minutes import MINUTE_NS, Bar, Trade, TradeRange, bar_of

_PAGE_TRADES: Final = 1_000

Adjustment = Split | Dividend


async def adjusted_day(
    history: TradeHistory, symbol: str, bars: Sequence[Bar], day: TradeRange
) -> list[Bar]:
    """Adjust minute bars for splits. `day` covers their trades, and no later day's splits.

    A minute can have several bars in the result, which the caller joins. Raises: Refusal.
    """
    splits = [one for one in await history.splits(symbol) if one.time_ns <= day.until_ns]
    return await _with_splits(history, symbol, bars, day, splits)


async def in_present_shares(history: TradeHistory, symbol: str, bars: Sequence[Bar]) -> list[Bar]:
    """Like `adjusted_day`, for consecutive bars and all known splits since the first one."""
    splits = await history.offered_splits(symbol, bars[0].start_ns) if bars else []
    if not splits:
        return list(bars)
    period = TradeRange(from_id=bars[0].first_id, to_id=bars[-1].last_id)
    return await _with_splits(history, symbol, bars, period, splits)


async def known_adjustments(
    history: TradeHistory, symbol: str, since_ns: int, *, only_for_trades: bool = True
) -> list[Adjustment]:
    """Return the known splits and dividends from a time on, oldest first."""
    found: list[Adjustment] = [
        *await history.known_splits(symbol, since_ns),
        *await history.dividends(
            symbol, since_ns, is_required=False, only_for_trades=only_for_trades
        ),
    ]
    return sorted(found, key=attrgetter("time_ns"))


async def _with_splits(
    history: TradeHistory, symbol: str, bars: Sequence[Bar], period: TradeRange, splits: list[Split]
) -> list[Bar]:
    async def each_bar() -> AsyncIterator[Bar]:
        for bar in bars:
            yield bar

    query = BarQuery(period)
    return [bar async for bar in adjusted_bars(history, symbol, each_bar(), query, splits)]


async def adjusted_bars(
    history: TradeHistory,
    symbol: str,
    bars: AsyncIterator[Bar],
    query: BarQuery,
    adjustments: Sequence[Adjustment],
) -> AsyncIterator[Bar]:
    """Adjust a query's bars. A step that contains an adjustment is taken apart. Raises: Refusal."""
    taken_apart_ns, period, step_ns = None, query.period, query.step_ns
    async for bar in bars:
        start_ns = bar.start_ns - bar.start_ns % step_ns
        if not any(start_ns <= one.time_ns < start_ns + step_ns for one in adjustments):
            yield _adjust(bar, adjustments, start_ns)
        elif start_ns != taken_apart_ns:
            taken_apart_ns = start_ns
            step = period._replace(
                since_ns=max(start_ns, period.since_ns),
                until_ns=min(start_ns + step_ns - 1, period.until_ns),
            )
            if step_ns > MINUTE_NS:
                by_minute = BarQuery(step, snapshot=query.snapshot)
                minutes = history.bars(symbol, by_minute)
                parts = adjusted_bars(history, symbol, minutes, by_minute, adjustments)
                async for part in parts:
                    yield part
            else:
                async for trade in _all_trades(history, symbol, step):
                    yield _adjust(bar_of(trade, start_ns), adjustments, trade.time_ns)


async def _all_trades(
    history: TradeHistory, symbol: str, wanted: TradeRange
) -> AsyncIterator[Trade]:
    while page := await history.trades(symbol, wanted, _PAGE_TRADES):
        for trade in page:
            yield trade
        wanted = wanted.after(page[-1].trade_id)


def adjusted_price(price: int, adjustments: Sequence[Adjustment], price_scale: int) -> int:
    """Change a price as the engine has changed the last price, with the same rounding."""
    unit = 10 ** (DIGITS - price_scale)
    for one in sorted(adjustments, key=attrgetter("time_ns")):
        if isinstance(one, Split):
            price = price // (one.ratio * unit) * unit
        else:
            price = max(price - price_fall(one.per_share, price_scale) * unit, unit)
    return price


def combined(adjustments: Sequence[Adjustment]) -> tuple[Fraction, Fraction]:
    """Return the ratio of all splits, and the price factor of all dividends."""
    ratio = math.prod(
        (one.ratio for one in adjustments if isinstance(one, Split)), start=Fraction(1)
    )
    factor = math.prod(
        (one.price_factor for one in adjustments if isinstance(one, Dividend)), start=Fraction(1)
    )
    return ratio, factor


def _adjust(bar: Bar, adjustments: Sequence[Adjustment], time_ns: int) -> Bar:
    """Apply the splits and dividends since that time."""
    later = [one for one in adjustments if one.time_ns >= time_ns]
    if not later:
        return bar
    ratio, factor = combined(later)
    return bar._replace(
        open=round(bar.open * factor / ratio),
        high=round(bar.high * factor / ratio),
        low=round(bar.low * factor / ratio),
        close=round(bar.close * factor / ratio),
        qty=round(bar.qty * ratio),
        value=round(bar.value * factor),
        taker_buy_qty=round(bar.taker_buy_qty * ratio),
        taker_buy_value=round(bar.taker_buy_value * factor),
    )
