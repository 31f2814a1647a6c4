"""What Alpaca's API does differently in `oms drill --stocks` and after `oms up --symbols`.

The endpoints and the market data stream call this module for past bars, sizes and credit. On every
other venue, its functions change nothing (docs/reference/drill-venue.md, Stocks).
"""

import math
from decimal import Decimal
from typing import Final

from oms.datadir import paper_mark
from oms.gateways.api.calls import JsonObject
from oms.gateways.api.hours import imitates_stock_broker
from oms.gateways.api.prices.candles import Candle, Interval, candles
from oms.gateways.api.prices.computed_bars import with_past
from oms.gateways.api.venue import Venue
from oms.gateways.dialects import history
from oms.gateways.dialects.table import DialectRequest

_SIZES: Final = ("s", "v", "as", "bs")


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
    return 2 if imitates_stock_broker(venue) else 1


def with_whole_sizes(venue: Venue, row: JsonObject) -> JsonObject:
    """Round the sizes of a trade, quote or bar up, because Alpaca's Go SDK reads only integers."""
    if not imitates_stock_broker(venue):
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
    traded = await candles(
        request.call.venue, symbol, interval, limit=limit, until_ns=until_ns, newest_first=True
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
