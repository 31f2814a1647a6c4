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
            adjusted.append(adjust(bar, splits, first_ns))
            continue
        minute = day._replace(
            since_ns=max(first_ns, day.since_ns), until_ns=min(last_ns, day.until_ns)
        )
        trades = all_trades(history, symbol, minute)
        adjusted += [adjust(bar_of(one, first_ns), splits, one.time_ns) async for one in trades]
    return adjusted


async def all_trades(
    history: TradeHistory, symbol: str, wanted: TradeRange
) -> AsyncIterator[Trade]:
    while page := await history.trades(symbol, wanted, _PAGE_TRADES):
        for trade in page:
            yield trade
        wanted = wanted.after(page[-1].trade_id)


def ratio_since(splits: Sequence[Split], time_ns: int) -> Fraction:
    """How many shares one share of that time has become through these splits."""
    return math.prod((one.ratio for one in splits if one.time_ns >= time_ns), start=Fraction(1))


def adjust(bar: Bar, splits: Sequence[Split], time_ns: int) -> Bar:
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
