"""Public trades in Binance's form, singly and aggregated."""

from collections.abc import Iterable
from itertools import groupby
from typing import Final

from oms.gateways.api.steps import in_steps
from oms.gateways.dialects import history, incomplete
from oms.gateways.dialects.binance import market, paging
from oms.gateways.dialects.binance.amounts import write_amount
from oms.gateways.dialects.connection import JsonMessage
from oms.gateways.dialects.history import PublicTrade
from oms.gateways.dialects.table import DialectRequest, number
from oms.messages.words import NS_PER_MS

_US: Final = 1_000  # A microsecond in nanoseconds.
_PAGE: Final = 1_000  # The number of trades that are read at a time.


def period_ns(request: DialectRequest) -> tuple[int, int]:
    """The inclusive bounds that `startTime` and `endTime` give. Raises: Refusal."""
    parameters = request.parameters
    since_ns, until_ns = paging.microseconds(parameters, "startTime") * _US, history.FOREVER
    if "endTime" in parameters:
        end_us = paging.microseconds(parameters, "endTime")
        is_in_ms = end_us != number(parameters, "endTime")
        until_ns = end_us * _US + (NS_PER_MS if is_in_ms else _US) - 1
    return min(since_ns, history.FOREVER), min(until_ns, history.FOREVER)


def is_buyer_maker(trade: PublicTrade) -> bool:
    """An auction has no taker, so its buyers count as makers."""
    return trade.taker_side != "BUY"


async def _start_ns(request: DialectRequest, symbol: str) -> int:
    """The earliest time of a list. `fromId=0` asks for the oldest trades that are available."""
    if _asks_for_oldest(request):
        return await history.available_since(request, symbol)
    return period_ns(request)[0]


def _asks_for_oldest(request: DialectRequest) -> bool:
    return "startTime" not in request.parameters and number(request.parameters, "fromId", 1) == 0


async def _respond(
    request: DialectRequest, symbol: str, rows: list[JsonMessage], *, is_latest: bool
) -> object:
    """Mark a list that reaches back to the oldest available trade, if there may be older ones."""
    if _asks_for_oldest(request) or (is_latest and len(rows) < market.row_limit(request)):
        return await incomplete.market_data(request, symbol, rows)
    return rows


async def list_trades(request: DialectRequest) -> object:
    """The trades from `fromId` on, or else the latest ones."""
    (symbol,) = await market.symbols_asked_for(request)
    is_latest = "fromId" not in request.parameters
    found = await history.trades(
        request,
        symbol,
        limit=market.row_limit(request),
        since_ns=await _start_ns(request, symbol),
        from_id=number(request.parameters, "fromId"),
        newest_first=is_latest,
    )
    rows: list[JsonMessage] = [
        {
            "id": trade.trade_id,
            "price": write_amount(trade.price),
            "qty": write_amount(trade.qty),
            "quoteQty": write_amount(trade.value),
            "time": trade.time_ns // NS_PER_MS,
            "isBuyerMaker": is_buyer_maker(trade),
            "isBestMatch": True,
        }
        async for trade in in_steps(reversed(found) if is_latest else found)
    ]
    return await _respond(request, symbol, rows, is_latest=is_latest)


def aggregate(trades: Iterable[PublicTrade]) -> list[JsonMessage]:
    """Join consecutive trades that one command made at one price and for one side.

    An aggregate has the ID of its last trade, so that the next ID lies in the next aggregate.
    """
    rows = []
    for _, group in groupby(trades, key=lambda one: (one.time_ns, one.price, one.taker_side)):
        first, *others = group
        ids = [trade.trade_id for trade in (first, *others)]
        rows.append(
            {
                "a": max(ids),
                "p": write_amount(first.price),
                "q": write_amount(sum((trade.qty for trade in others), first.qty)),
                "f": min(ids),
                "l": max(ids),
                "T": first.time_ns // NS_PER_MS,
                "m": is_buyer_maker(first),
                "M": True,
            }
        )
    return rows


async def list_aggregates(request: DialectRequest) -> object:
    """The aggregates from `fromId` or `startTime` on, or else the latest ones."""
    (symbol,) = await market.symbols_asked_for(request)
    parameters, most = request.parameters, market.row_limit(request)
    since_ns, until_ns = await _start_ns(request, symbol), period_ns(request)[1]
    is_latest = "fromId" not in parameters and "startTime" not in parameters
    least_id = number(parameters, "fromId")
    if least_id:  # The first aggregate may begin with earlier trades of the same moment.
        first = await history.trades(request, symbol, limit=1, from_id=least_id)
        if not first:
            return []
        since_ns = max(since_ns, first[0].time_ns)
    trades: list[PublicTrade] = []
    while True:
        page = await history.trades(
            request,
            symbol,
            limit=_PAGE,
            since_ns=since_ns,
            until_ns=until_ns,
            from_id=trades[-1].trade_id + 1 if trades and not is_latest else 0,
            to_id=trades[-1].trade_id - 1 if trades and is_latest else history.FOREVER,
            newest_first=is_latest,
        )
        trades += page
        rows = [row for row in aggregate(trades) if row["a"] >= least_id]
        if len(page) < _PAGE or len(rows) > most:  # Only the last aggregate can be incomplete.
            rows = rows[:most][::-1] if is_latest else rows[:most]
            return await _respond(request, symbol, rows, is_latest=is_latest)
