"""What Alpaca's API does differently in `oms drill --stocks`: past bars, sizes and credit.

The endpoints and the market data stream call this module. On every other venue, its functions
change nothing (docs/reference/drill-venue.md, Stocks).
"""

import math
from decimal import Decimal
from itertools import islice
from typing import Final

from oms.gateways.api.calls import JsonObject
from oms.gateways.api.venue import Venue
from oms.gateways.dialects import history
from oms.gateways.dialects.alpaca.computed_bars import ComputedPast
from oms.gateways.dialects.history import Candle, Interval
from oms.gateways.dialects.table import DialectRequest

_SIZES: Final = ("s", "v", "as", "bs")


def is_active(venue: Venue) -> bool:
    drill = venue.drill()
    return drill is not None and drill.has_stocks


def credit(venue: Venue) -> Decimal:
    """The part of the account's cash that is reported as a loan."""
    drill = venue.drill()
    return Decimal(0 if drill is None else drill.credit)


def multiplier(venue: Venue) -> int:
    """The initial buying power, divided by the equity."""
    return 2 if is_active(venue) else 1


def with_whole_sizes(venue: Venue, row: JsonObject) -> JsonObject:
    """Round the sizes of a trade, quote or bar up, because Alpaca's Go SDK reads only integers."""
    if not is_active(venue):
        return row
    return row | {
        name: math.ceil(size) for name in _SIZES if isinstance(size := row.get(name), float)
    }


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
) -> list[Candle]:
    """Add the computed candles to the traded ones that the same query has found."""
    drill = venue.drill()
    if drill is None or not drill.has_stocks:
        return traded
    view = venue.instrument(symbol)
    price = Decimal(view.reference_price).scaleb(-view.price_scale)
    past = ComputedPast(symbol, price, began_ns=drill.began_ns, reset_ns=venue.reset_ns())
    by_start = {candle.start_ns: candle for candle in traded}
    for computed in islice(past.bars(interval, starts, newest_first=newest_first), limit):
        rest = by_start.get(computed.start_ns)
        by_start[computed.start_ns] = computed if rest is None else _joined(computed, rest)
    return sorted(by_start.values(), reverse=newest_first)[:limit]


def _joined(computed: Candle, traded: Candle) -> Candle:
    return traded._replace(
        open=computed.open,
        high=max(computed.high, traded.high),
        low=min(computed.low, traded.low),
        qty=computed.qty + traded.qty,
        value=computed.value + traded.value,
        trade_count=computed.trade_count + traded.trade_count,
    )
