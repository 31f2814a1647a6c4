"""Converts the bars of one trading day to the shares that exist after its stock splits.

Called by `bars.py`. Amounts are in units of 0.0001, to which adjusted values are rounded. A minute
that contains a split is made again from its trades.
"""

import math
from collections.abc import AsyncIterator, Sequence
from typing import Final

from oms.gateways.api.minutes import MINUTE_NS, Bar, Trade, TradeRange, bar_of
from oms.gateways.api.stored_trades import Split
from oms.gateways.api.trade_history import TradeHistory

_PAGE_TRADES: Final = 1_000


async def adjusted_bars(
    history: TradeHistory, symbol: str, bars: Sequence[Bar], day: TradeRange
) -> list[Bar]:
    """Adjust bars of one minute each. `day` covers their trades, and no later day's splits.

    A minute can have several bars in the result, which the caller joins. Raises: Refusal.
    """
    splits = [one for one in await history.splits(symbol) if one.time_ns <= day.until_ns]
    adjusted = []
    for bar in bars:
        first_ns, last_ns = bar.start_ns, bar.start_ns + MINUTE_NS - 1
        if not any(first_ns <= one.time_ns <= last_ns for one in splits):
            adjusted.append(_adjust(bar, splits, first_ns))
            continue
        minute = day._replace(
            since_ns=max(first_ns, day.since_ns), until_ns=min(last_ns, day.until_ns)
        )
        trades = _all_trades(history, symbol, minute)
        adjusted += [_adjust(bar_of(one, first_ns), splits, one.time_ns) async for one in trades]
    return adjusted


async def _all_trades(
    history: TradeHistory, symbol: str, wanted: TradeRange
) -> AsyncIterator[Trade]:
    while page := await history.trades(symbol, wanted, _PAGE_TRADES):
        for trade in page:
            yield trade
        wanted = wanted.after(page[-1].trade_id)


def _adjust(bar: Bar, splits: Sequence[Split], time_ns: int) -> Bar:
    """Apply the splits since that time. The result has only prices and a quantity."""
    ratio = math.prod(one.ratio for one in splits if one.time_ns >= time_ns)
    if ratio == 1:
        return Bar(*bar[:6])
    open_, high, low, close = (round(price / ratio) for price in bar[1:5])
    return Bar(bar.start_ns, open_, high, low, close, round(bar.qty * ratio))
