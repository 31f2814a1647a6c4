"""Order book snapshots and updates in Binance's form.

Both are read from the gateway's copy of the public books, and numbered by the book's last market
data message. The numbers are therefore the same at every gateway, and no client's state affects
another client. An update lists every level that was touched, also if its quantity is the same
again, so that it continues a snapshot from any moment that it covers.
"""

from typing import Final

from oms.gateways.api import markets
from oms.gateways.api.nodes.books import (
    INSTRUMENT_ID_MAX,
    NO_BOOK,
    PublicBook,
    levels_of,
    short_number,
)
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.steps import in_steps
from oms.gateways.api.venue import Venue
from oms.gateways.dialects.binance import market
from oms.gateways.dialects.binance.amounts import write_amount, write_units
from oms.gateways.dialects.connection import JsonMessage
from oms.gateways.dialects.table import DialectRequest
from oms.messages.views import InstrumentView

LEVELS: Final = 100
LEVELS_MAX: Final = 5_000
Side = list[tuple[str, str]]  # Prices and quantities, with the best price first.


async def order_book(request: DialectRequest) -> object:
    venue = request.call.venue
    (symbol,) = await market.symbols_asked_for(request)
    levels = market.row_limit(request, LEVELS, LEVELS_MAX)
    if venue.leader.leader_id is None:
        # This fails if the gateway is cut off from every node.
        await markets.book(venue, symbol, 1, 0)
    return await snapshot(venue, symbol, levels)


async def snapshot(venue: Venue, symbol: str, levels: int) -> JsonMessage:
    """The best levels of a book. Raises: Refusal."""
    if venue.instrument(symbol).instrument_id > INSTRUMENT_ID_MAX:
        found = await markets.book(venue, symbol, levels, 0)
        bids, asks = (
            [(write_amount(one.price), write_amount(one.qty)) for one in side]
            for side in (found.bids, found.asks)
        )
        return {"lastUpdateId": int(found.seq), "bids": bids, "asks": asks}
    book = await _present_book(venue, symbol)
    number, view = book.number, venue.instrument(symbol)
    sides = [_levels(book, is_ask=is_ask, most=levels) for is_ask in (False, True)]
    bids, asks = [
        [_write_level(view, *level) async for level in in_steps(side.items())] for side in sides
    ]
    return {"lastUpdateId": short_number(number), "bids": bids, "asks": asks}


class DepthUpdates:
    """One stream's position in the changes of a book."""

    def __init__(self, venue: Venue, symbol: str) -> None:
        self._venue = venue
        self._symbol = symbol
        self._book = NO_BOOK
        self._number = 0  # The last market data message that the stream has covered.

    async def start(self) -> None:
        """Start at the book's present state. Raises: Refusal."""
        if self._venue.instrument(self._symbol).instrument_id > INSTRUMENT_ID_MAX:
            text = f"depth updates exist only for the first {INSTRUMENT_ID_MAX:,} instruments"
            raise Refusal("NOT_OFFERED", text)
        self._book = await _present_book(self._venue, self._symbol)
        self._number = self._book.number

    async def next_update(self) -> JsonMessage | None:
        """The changes since the last update, if there are any. Raises: Refusal."""
        book = await _present_book(self._venue, self._symbol)
        if book.number <= self._number:
            return None
        bids, asks = (self._changed_levels(book, is_ask=is_ask) for is_ask in (False, True))
        update = {"U": short_number(self._number) + 1, "u": short_number(book.number)}
        self._book, self._number = book, book.number
        return update | {"b": bids, "a": asks}

    def _changed_levels(self, book: PublicBook, *, is_ask: bool) -> Side:
        changed = _levels(book, is_ask=is_ask, since=self._number + 1)
        if book is not self._book:  # A new day or a reload has replaced the book.
            standing = _levels(self._book, is_ask=is_ask)
            touched = _levels(self._book, is_ask=is_ask, since=self._number + 1)
            changed = dict.fromkeys(standing | touched, 0) | _levels(book, is_ask=is_ask) | changed
            changed = dict(sorted(changed.items(), reverse=not is_ask))
        return _write_side(self._venue, self._symbol, changed)


async def _present_book(venue: Venue, symbol: str) -> PublicBook:
    return await venue.books.present(venue.instrument(symbol).instrument_id)


def _levels(
    book: PublicBook, *, is_ask: bool, since: int = 0, most: int | None = None
) -> dict[int, int]:
    """The quantities of `levels_of`, by price."""
    return {one.price: one.qty for one in levels_of(book, is_ask=is_ask, since=since, most=most)}


def _write_side(venue: Venue, symbol: str, levels: dict[int, int]) -> Side:
    view = venue.instrument(symbol)
    return [_write_level(view, price, qty) for price, qty in levels.items()]


def _write_level(view: InstrumentView, price: int, qty: int) -> tuple[str, str]:
    return write_units(price, view.price_scale), write_units(qty, view.quantity_scale)
