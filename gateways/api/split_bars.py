"""Converts bars to the shares that exist after stock splits.

`bars.py` and the dialects call this module. Amounts are in units of 0.0001, to which adjusted
values are rounded. A minute that contains a split is made again from its trades.
"""

import math
from collections.abc import AsyncIterator, Sequence
from fractions import Fraction
from typing import Final

from oms.gateways.api.minutes import MINUTE_NS, Bar, Trade, TradeRange, bar_of
from oms.gateways.api.stored_trades import Split
from oms.gateways.api.trade_history import BarQuery, TradeHistory

_PAGE_TRADES: Final = 1_000


async def adjusted_day(
    history: TradeHistory, symbol: str, bars: Sequence[Bar], day: TradeRange
) -> list[Bar]:
    """Adjust bars of one minute each. `day` covers their trades, and no later day's splits.

    A minute can have several bars in the result, which the caller joins. Raises: Refusal.
    """

    async def each_bar() -> AsyncIterator[Bar]:
        for bar in bars:
            yield bar

    splits = [one for one in await history.splits(symbol) if one.time_ns <= day.until_ns]
    return [bar async for bar in adjusted_bars(history, symbol, each_bar(), BarQuery(day), splits)]


async def adjusted_bars(
    history: TradeHistory,
    symbol: str,
    bars: AsyncIterator[Bar],
    query: BarQuery,
    splits: Sequence[Split],
) -> AsyncIterator[Bar]:
    """Adjust the bars of a query. A step that contains a split is taken apart. Raises: Refusal."""
    taken_apart_ns, period, step_ns = None, query.period, query.step_ns
    async for bar in bars:
        start_ns = bar.start_ns - bar.start_ns % step_ns
        if not any(start_ns <= split.time_ns < start_ns + step_ns for split in splits):
            yield _adjust(bar, splits, start_ns)
        elif start_ns != taken_apart_ns:
            taken_apart_ns = start_ns
            step = period._replace(
                since_ns=max(start_ns, period.since_ns),
                until_ns=min(start_ns + step_ns - 1, period.until_ns),
            )
            if step_ns > MINUTE_NS:
                minutes = history.bars(symbol, BarQuery(step))
                async for part in adjusted_bars(history, symbol, minutes, BarQuery(step), splits):
                    yield part
            else:
                async for trade in _all_trades(history, symbol, step):
                    yield _adjust(bar_of(trade, start_ns), splits, trade.time_ns)


async def _all_trades(
    history: TradeHistory, symbol: str, wanted: TradeRange
) -> AsyncIterator[Trade]:
    while page := await history.trades(symbol, wanted, _PAGE_TRADES):
        for trade in page:
            yield trade
        wanted = wanted.after(page[-1].trade_id)


def ratio_since(splits: Sequence[Split], time_ns: int) -> Fraction:
    """How many shares one share of that time has become through these splits."""
    return math.prod((one.ratio for one in splits if one.time_ns >= time_ns), start=Fraction(1))


def _adjust(bar: Bar, splits: Sequence[Split], time_ns: int) -> Bar:
    """Apply the splits since that time."""
    if not splits:
        return bar
    ratio = ratio_since(splits, time_ns)
    return bar._replace(
        open=round(bar.open / ratio),
        high=round(bar.high / ratio),
        low=round(bar.low / ratio),
        close=round(bar.close / ratio),
        qty=round(bar.qty * ratio),
        taker_buy_qty=round(bar.taker_buy_qty * ratio),
    )
