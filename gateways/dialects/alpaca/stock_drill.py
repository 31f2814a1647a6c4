"""What Alpaca's API does differently in `oms drill --stocks` and after `oms up --symbols`.

The endpoints and the market data stream call this module for past bars, sizes and credit. On every
other venue, its functions change nothing (docs/reference/drill-venue.md, Stocks).
"""

import math
from collections.abc import Sequence
from decimal import Decimal
from itertools import islice
from typing import Final

from oms.datadir import paper_mark
from oms.gateways.api.adjusted_bars import Adjustment, combined, known_adjustments
from oms.gateways.api.calls import JsonObject
from oms.gateways.api.minutes import DAY_MINUTES, DAY_NS
from oms.gateways.api.trade_history import DIGITS
from oms.gateways.api.venue import Venue
from oms.gateways.dialects import history
from oms.gateways.dialects.alpaca.computed_bars import ComputedPast
from oms.gateways.dialects.history import Candle, Interval
from oms.gateways.dialects.table import DialectRequest

_SIZES: Final = ("s", "v", "as", "bs")


def is_active(venue: Venue) -> bool:
    drill = venue.drill()
    return venue.paper is not None or (drill is not None and drill.has_stocks)


def credit(venue: Venue, account_id: int) -> Decimal:
    """The part of the account's cash that is reported as a loan."""
    if venue.paper is not None and account_id == venue.paper.account_id:
        return Decimal(paper_mark.CREDIT)
    drill = venue.drill()
    return Decimal(0 if drill is None else drill.credit)


def multiplier(venue: Venue, account_id: int | None = None) -> int:
    """The initial buying power, divided by the equity. The default is the bot's account."""
    if venue.paper is not None and account_id not in {None, venue.paper.account_id}:
        return 1
    return 2 if is_active(venue) else 1


def with_whole_sizes(venue: Venue, row: JsonObject) -> JsonObject:
    """Round the sizes of a trade, quote or bar up, because Alpaca's Go SDK reads only integers."""
    if not is_active(venue):
        return row
    return row | {
        name: math.ceil(size) for name in _SIZES if isinstance(size := row.get(name), float)
    }


async def previous_close(request: DialectRequest, symbol: str) -> Decimal | None:
    """The close of the previous day, whether traded or computed. Raises: Refusal."""
    venue = request.call.venue
    if computed_past(venue, symbol) is None:
        return await history.previous_close(request, symbol)
    if venue.paper is not None and (traded := await history.previous_close(request, symbol)):
        return traded
    day = (await latest_candles(request, symbol, Interval(DAY_MINUTES), limit=2))[-1]
    if venue.paper is not None:
        day = _adjusted(day, await known_adjustments(venue.history, symbol, day.start_ns + DAY_NS))
    return day.close


async def latest_candles(
    request: DialectRequest,
    symbol: str,
    interval: Interval,
    *,
    limit: int,
    until_ns: int = history.FOREVER,
) -> list[Candle]:
    """The newest candles, whether traded or computed, newest first. Raises: Refusal."""
    traded = await history.candles(
        request, symbol, interval, limit=limit, until_ns=until_ns, newest_first=True
    )
    return with_past(
        request.call.venue,
        symbol,
        interval,
        traded,
        starts=range(until_ns + 1),
        limit=limit,
        newest_first=True,
    )


def with_past(
    venue: Venue,
    symbol: str,
    interval: Interval,
    traded: list[Candle],
    *,
    starts: range,
    limit: int,
    newest_first: bool,
    adjustments: Sequence[Adjustment] = (),
) -> list[Candle]:
    """Add the computed candles to the traded ones that the same query has found."""
    past = computed_past(venue, symbol)
    if past is None:
        return traded
    by_start = {candle.start_ns: candle for candle in traded}
    for raw in islice(past.bars(interval, starts, newest_first=newest_first), limit):
        computed = _adjusted(raw, adjustments)
        rest = by_start.get(computed.start_ns)
        by_start[computed.start_ns] = computed if rest is None else _joined(computed, rest)
    return sorted(by_start.values(), reverse=newest_first)[:limit]


def computed_past(venue: Venue, symbol: str) -> ComputedPast | None:
    """A paper venue's past is fixed, because its trades stay visible after a reset."""
    if venue.paper is not None and symbol in venue.paper.symbols:
        price = Decimal(paper_mark.INITIAL_PRICE)
        return ComputedPast(symbol, price, began_ns=venue.paper.began_ns, reset_ns=0)
    drill = venue.drill()
    if drill is None or not drill.has_stocks:
        return None
    view = venue.instrument(symbol)
    price = Decimal(view.reference_price).scaleb(-view.price_scale)
    return ComputedPast(symbol, price, began_ns=drill.began_ns, reset_ns=venue.reset_ns())


def _adjusted(candle: Candle, later: Sequence[Adjustment]) -> Candle:
    if not later:
        return candle
    ratio, factor = (Decimal(one.numerator) / one.denominator for one in combined(later))
    return candle._replace(
        open=round(candle.open * factor / ratio, DIGITS),
        high=round(candle.high * factor / ratio, DIGITS),
        low=round(candle.low * factor / ratio, DIGITS),
        close=round(candle.close * factor / ratio, DIGITS),
        qty=candle.qty * ratio,
        value=candle.value * factor,
    )


def _joined(computed: Candle, traded: Candle) -> Candle:
    return traded._replace(
        open=computed.open,
        high=max(computed.high, traded.high),
        low=min(computed.low, traded.low),
        qty=computed.qty + traded.qty,
        value=computed.value + traded.value,
        trade_count=computed.trade_count + traded.trade_count,
    )
