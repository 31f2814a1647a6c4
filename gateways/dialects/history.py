"""Public trades and summaries of any period, for the market data of both dialects.

The data comes from `gateways/api/following/trade_history.py`. Times are in nanoseconds, all bounds
are inclusive, and busted trades are left out. Each function raises a Refusal if the start of its
period is not available. A request for the newest rows that has no start returns the rows that
exist.
"""

from decimal import Decimal
from typing import Final, NamedTuple

from oms.gateways.api.following.trade_history import DIGITS, BarQuery
from oms.gateways.api.prices.adjusted_bars import adjusted_price, in_present_shares
from oms.gateways.api.prices.candles import Candle, amount_of, candle_of
from oms.gateways.api.steps import in_steps
from oms.gateways.dialects.table import DialectRequest
from oms.venue.history.queries import minutes
from oms.venue.history.queries.minutes import TradeRange

FOREVER: Final = minutes.FOREVER


class PublicTrade(NamedTuple):
    """A trade. An auction is one trade with its total, and has no taker."""

    trade_id: int
    time_ns: int
    price: Decimal
    qty: Decimal
    taker_side: str | None  # BUY or SELL

    @property
    def value(self) -> Decimal:
        return self.price * self.qty


async def available_since(request: DialectRequest, symbol: str) -> int:
    """The earliest `since_ns` that is not rejected, for periods that the client did not choose."""
    return await request.call.venue.history.available_since(symbol)


async def trades(
    request: DialectRequest,
    symbol: str,
    *,
    limit: int,
    since_ns: int = 0,
    until_ns: int = FOREVER,
    from_id: int = 0,
    to_id: int = FOREVER,
    newest_first: bool = False,
) -> list[PublicTrade]:
    """The first `limit` trades within the bounds, in the order that is asked for."""
    bounds = (max(0, min(one, FOREVER)) for one in (since_ns, until_ns, from_id, to_id))
    first_ns, last_ns, first_id, last_id = bounds
    wanted = TradeRange(first_ns, last_ns, first_id, last_id, newest_first)
    found = await request.call.venue.history.trades(symbol, wanted, limit)
    return [
        PublicTrade(
            one.trade_id, one.time_ns, amount_of(one.price), amount_of(one.qty), one.taker_side
        )
        async for one in in_steps(found)
    ]


async def latest_trade(
    request: DialectRequest, symbol: str, *, until_ns: int = FOREVER
) -> PublicTrade | None:
    """The last trade up to that time, on whichever trading day it was."""
    found = await trades(request, symbol, limit=1, until_ns=until_ns, newest_first=True)
    return found[0] if found else None


async def quoted_at(request: DialectRequest, symbol: str) -> int:
    """When the best prices last changed, or the current time if the nodes keep no change."""
    venue = request.call.venue
    return (await venue.history.tape(symbol)).quoted_ns or venue.requests.log_ns()


async def price_in_present_shares(
    request: DialectRequest, symbol: str, trade: PublicTrade
) -> Decimal:
    """The price of a trade, adjusted for the known splits that have followed it."""
    splits = await request.call.venue.history.offered_splits(symbol, trade.time_ns) or []
    return amount_of(adjusted_price(int(trade.price.scaleb(DIGITS)), splits, DIGITS))


async def summary(
    request: DialectRequest, symbol: str, *, since_ns: int, until_ns: int = FOREVER
) -> Candle | None:
    """One candle for all minutes that start within the bounds, or None if they have no trade.

    `since_ns` is the start of a minute, or else `available_since`.
    """
    wanted = TradeRange(max(0, since_ns), until_ns)
    bars = [bar async for bar in request.call.venue.history.bars(symbol, BarQuery(wanted))]
    bars = await in_present_shares(request.call.venue.history, symbol, bars)
    return candle_of(minutes.join_all(bars, bars[0].start_ns)) if bars else None
