"""Reads the instruments' current state, books and public trades.

The routes, streams and dialects call this module. Its functions raise Refusal for an unknown symbol
and when no node answers.
"""

import asyncio
from typing import Final

from msgspec.structs import replace

from oms.gateways.api import contract as c
from oms.gateways.api import describe
from oms.gateways.api.books import INSTRUMENT_ID_MAX
from oms.gateways.api.channels import MarketContent
from oms.gateways.api.venue import Venue
from oms.messages.enums import Phase
from oms.messages.link import GetBook
from oms.messages.views import BookView, InstrumentView

TOPS_AT_ONCE: Final = 64  # instruments whose best prices are asked for at the same time
_NO_TOP: Final = (0, 0)
# In these phases orders are only collected, and there is no best price.
_CALLS: Final = frozenset({
    Phase.PRE_OPEN, Phase.OPENING_AUCTION, Phase.VOLATILITY_AUCTION, Phase.CLOSING_AUCTION,
})  # fmt: skip


async def describe_instruments(venue: Venue, views: list[InstrumentView]) -> list[c.Instrument]:
    """These instruments, with their current phases, last prices and best prices."""
    reader = venue.reader
    now = [
        replace(
            view,
            phase=reader.phases.get(view.instrument_id, view.phase),
            last_price=reader.last_prices.get(view.instrument_id, view.last_price),
        )
        for view in views
    ]
    best = {one.instrument_id: _known_top(venue, one) for one in now}
    unknown = [one for one in now if best[one.instrument_id] is None]
    for first in range(0, len(unknown), TOPS_AT_ONCE):
        batch = unknown[first : first + TOPS_AT_ONCE]
        tops = await asyncio.gather(*(_learn_top(venue, one) for one in batch))
        best.update(zip((one.instrument_id for one in batch), tops, strict=True))
    return [
        describe.instrument(one, venue.names, best[one.instrument_id] or _NO_TOP) for one in now
    ]


def _known_top(venue: Venue, view: InstrumentView) -> tuple[int, int] | None:
    """The best prices, or None if a node must be queried for them.

    A book that was halted during an auction has no events for its best prices, although orders
    can be canceled. Outside continuous trading, any event therefore outdates a book with orders.
    """
    if view.phase in _CALLS:
        return _NO_TOP
    reader = venue.reader
    top = reader.tops.get(view.instrument_id)
    if view.phase == Phase.CONTINUOUS or top == _NO_TOP:
        return top
    seq, top = reader.queried_tops.get(view.instrument_id, (0, None))
    return top if seq == reader.event_seq else None


async def _learn_top(venue: Venue, view: InstrumentView) -> tuple[int, int]:
    reader, seq = venue.reader, venue.reader.event_seq
    found, _ = await venue.questions.ask(GetBook(view.instrument_id, 1), BookView, venue.seq)
    bid, ask = (side[0].price if side else 0 for side in (found.bids, found.asks))
    published = reader.tops.setdefault(view.instrument_id, (bid, ask))
    if view.phase == Phase.CONTINUOUS:
        return published
    reader.queried_tops[view.instrument_id] = seq, (bid, ask)
    return bid, ask


async def book(venue: Venue, symbol: str, depth: int, min_seq: int) -> c.Book:
    """The best displayed levels of a book.

    Outside continuous trading, a node's book can include orders that wait for an auction, with
    a market order at its collar. Market data leaves them out, and is used instead.
    """
    was_continuous = _is_continuous(venue, symbol)
    found = await _book_of_node(venue, symbol, depth, min_seq)
    if (was_continuous and _is_continuous(venue, symbol)) or not (found.bids or found.asks):
        return found
    await venue.wait_for_seq(min_seq)
    return await shown_book(venue, symbol, depth)


def _is_continuous(venue: Venue, symbol: str) -> bool:
    view = venue.instrument(symbol)
    return venue.reader.phases.get(view.instrument_id, view.phase) == Phase.CONTINUOUS


async def _book_of_node(venue: Venue, symbol: str, depth: int, min_seq: int) -> c.Book:
    request = GetBook(venue.instrument(symbol).instrument_id, depth)
    found, seq = await venue.questions.ask(request, BookView, min_seq)
    return describe.book(found, venue.names, seq)


async def shown_book(venue: Venue, symbol: str, levels: int) -> c.Book:
    """The best levels of a book as market data has it."""
    instrument_id = venue.instrument(symbol).instrument_id
    if instrument_id > INSTRUMENT_ID_MAX:
        return await _book_of_node(venue, symbol, levels, 0)
    found, seq = await venue.books.best_levels(instrument_id, levels)
    return describe.book(found, venue.names, seq)


async def trades(venue: Venue, symbol: str) -> list[c.Trade]:
    """The trading day's public trades that the gateway keeps."""
    channel = await venue.market(symbol)
    assert isinstance(channel.content, MarketContent)
    trades = channel.content.trades_since(venue.reader.day_seq)
    return [describe.public_trade(data, 0, venue.names) for data in trades]
