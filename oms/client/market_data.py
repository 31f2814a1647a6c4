"""The books of a market, kept up to date by the client: all displayed orders, levels and trades.

Called by users. The books are made from the publishers' ITCH stream, from the day's first message.
When a publisher dies, the next one continues at the same message. Promises: no message is missing
in a book, and a book is never read in the middle of an order's effects.

    with MarketData.connect(publishers, keys, ["ALDER"]) as market:
        for book in market:
            print(book.symbol, book.best, book.bids[:5])
"""

import contextlib
from collections.abc import AsyncIterator, Iterator, Sequence
from pathlib import Path
from typing import Final, Protocol, Self, cast

import numpy as np

from oms.client import feed_prices
from oms.client.addresses import Address, read_addresses
from oms.client.errors import ConnectionLost, FeedLost
from oms.client.feed import FeedMessage, FeedReader, ItchPackets
from oms.client.price_tables import Records, record_type, table_of
from oms.client.prices import PriceUnits
from oms.messages.printing import object_text, row_text
from oms.wire.errors import ProtocolError
from oms.wire.itch_book import ItchBook, ItchBooks
from oms.wire.transport.topics import ITCH

LEVEL: Final = record_type(("price", "<i8"), ("qty", "<i8"), ("orders", "<i8"))
ORDER: Final = record_type(("number", "<i8"), ("price", "<i8"), ("qty", "<i8"), ("side", "S8"))
TRADE: Final = record_type(
    *((name, "<i8") for name in ("number", "time_ns", "match_id", "price", "qty")), ("side", "S8")
)


class Book(ItchBook):
    """The order book of one instrument, as `MarketData` maintains it.

    Prices are `PriceUnits`, and quantities are in the instrument's smallest unit. The tables are
    NumPy record arrays, which `pandas.DataFrame` accepts.

    Attributes:
        symbol: The instrument.
        volume: The day's traded quantity, excluding busted trades.
        value: The sum of quantity times price over the day's trades, excluding busted trades.
        phase: The trading phase, as in the ITCH Stock Trading Action message.
        number: The ITCH sequence number of the last message about this instrument.
    """

    @property
    def best(self) -> tuple[PriceUnits, int, PriceUnits, int]:
        """The bid price, bid quantity, ask price and ask quantity. An empty side has zeros."""
        bid, bid_qty, ask, ask_qty = super().best
        self._note("best", bid, ask)
        return PriceUnits(bid), bid_qty, PriceUnits(ask), ask_qty

    @property
    def prices(self) -> tuple[PriceUnits, PriceUnits, PriceUnits]:
        """The day's last, lowest and highest trade price, or zeros without trades."""
        last, lowest, highest = map(PriceUnits, super().prices)
        self._note("prices", last, lowest, highest)
        return last, lowest, highest

    @property
    def call(self) -> tuple[PriceUnits, int, int, str]:
        """The current auction's price, volume, imbalance and imbalance side."""
        price, volume, imbalance, side = super().call
        self._note("call", price)
        return PriceUnits(price), volume, imbalance, side

    @property
    def bids(self) -> Records:
        """The buy levels, best first, with the columns `price`, `qty` and `orders`."""
        return self._table("bids", self.levels_since(False), LEVEL)

    @property
    def asks(self) -> Records:
        """The sell levels, best first, with the columns `price`, `qty` and `orders`."""
        return self._table("asks", self.levels_since(True), LEVEL)

    @property
    def orders(self) -> Records:
        """The displayed orders, with the columns `number`, `price`, `qty` and `side`.

        Orders at the same price are listed by time priority.
        """
        return self._table("orders", self.standing(), ORDER)

    @property
    def trades(self) -> Records:
        """The day's trades. A busted trade is repeated with a negative quantity.

        The columns are `number`, `time_ns` (since midnight), `match_id`, `price`, `qty` and `side`
        (of the incoming order).
        """
        return self._table("trades", self.trades_view(), TRADE)

    def _table(self, kind: str, rows: bytes | memoryview, row: np.dtype[np.void]) -> Records:
        table = table_of(rows, row)
        self._note(kind, *table["price"][:1].tolist())
        return table

    def _note(self, kind: str, *prices: int) -> None:
        feed_prices.note(self.symbol, kind, prices.__iter__)

    def __repr__(self) -> str:
        texts = {
            "best": row_text(self.best, 0, 2),
            "prices": row_text(self.prices, 0, 1, 2),
            "call": row_text(self.call, 0),
        }
        names = ("symbol", "phase", "best", "prices", "volume", "value", "call", "number")
        return object_text(self, names, texts)


class Feed(Protocol):
    """The messages of the topic `itch|` from 1 on: a FeedReader, or a market in `oms.lab`."""

    @property
    def is_current(self) -> bool:
        """Whether a publisher is connected and all of its messages were read."""

    def next(self, timeout: float | None = None) -> FeedMessage | None:
        """The next message, or None when there is none within `timeout` seconds."""

    def close(self) -> None:
        """Close the feed."""


class MarketData:
    """Full-depth order books, built from the venue's ITCH feed.

    Create it with `MarketData.connect`, or with `MarketData.open` under asyncio. ``market[symbol]``
    returns a `Book`, and raises KeyError for a symbol that was not requested or is not listed.
    Iterating with ``for`` or ``async for`` yields each book that changes. The books are updated
    only during iteration and in `next` and `wait`.

    If a gateway fails, another one continues at the same message. A book never shows a partly
    processed order.

    Args:
        feed: A reader of the topic ``itch|`` that starts at sequence number 1.
        symbols: The instruments whose books to build. The default is all instruments.
    """

    def __init__(self, feed: Feed, symbols: Sequence[str] = ()) -> None:
        self._feed = feed
        self._all = ItchBooks(lambda symbol: None if symbols else Book(symbol))
        wanted = [symbols] if isinstance(symbols, str) else symbols
        self._all.books.update((symbol, Book(symbol)) for symbol in wanted)
        self._changed: dict[Book, Book] = {}  # for `next`, oldest first

    @classmethod
    def connect(
        cls, publishers: Address | Sequence[Address], key_folder: Path | str,
        symbols: Sequence[str] = (), *, timeout_s: float = 15.0,
    ) -> Self:  # fmt: skip
        """Connect, and replay the day's messages to build the books.

        Args:
            publishers: The address of a market data (ITCH) gateway, or a list of them, each as
                "host:port" or (host, port).
            key_folder: A directory created by ``oms admin feed-key``, or the venue's own key
                directory.
            symbols: The instruments whose books to build. The default is all instruments.
            timeout_s: The maximum time to wait for each response, in seconds.

        Returns:
            The market data, with every book up to date.

        Raises:
            ConnectionLost: No gateway responded in time.
            FeedForbidden: The key is not permitted, or a symbol is unknown.
        """
        addresses = read_addresses(publishers)
        market = cls(FeedReader(addresses, key_folder, ITCH, from_seq=1), symbols)
        with market._closing_on_error():
            while not market.is_current:
                market._take_or_fail(market._feed.next(timeout_s), timeout_s)
            for topic in market._unheard():
                with FeedReader(addresses, key_folder, topic) as feed:
                    feed.next(timeout_s)
        return market

    @classmethod
    async def open(
        cls, publishers: Address | Sequence[Address], key_folder: Path | str,
        symbols: Sequence[str] = (), *, timeout_s: float = 15.0,
    ) -> Self:  # fmt: skip
        """Connect and build the books, without blocking the event loop.

        Args:
            publishers: The address of a market data (ITCH) gateway, or a list of them, each as
                "host:port" or (host, port).
            key_folder: A directory created by ``oms admin feed-key``, or the venue's own key
                directory.
            symbols: The instruments whose books to build. The default is all instruments.
            timeout_s: The maximum time to wait for each response, in seconds.

        Returns:
            The market data, with every book up to date.

        Raises:
            ConnectionLost: No gateway responded in time.
            FeedForbidden: The key is not permitted, or a symbol is unknown.
        """
        addresses = read_addresses(publishers)
        stream = FeedReader(addresses, key_folder, ITCH, from_seq=1)
        market = cls(stream, symbols)
        with market._closing_on_error():
            while not stream.was_current:
                message = await stream.wait(0)
                if message or not stream.was_current:
                    market._take_or_fail(message or await stream.wait(timeout_s), timeout_s)
            for topic in market._unheard():
                with FeedReader(addresses, key_folder, topic) as feed:
                    await feed.wait(timeout_s)
        return market

    @contextlib.contextmanager
    def _closing_on_error(self) -> Iterator[None]:
        try:
            yield
        except BaseException:
            self.close()
            raise
        self._changed.clear()

    def _unheard(self) -> list[str]:
        """Topics of wanted instruments that are not in the day's stream: they may not exist."""
        return [f"best.{symbol}|" for symbol, book in self._all.books.items() if not book.number]

    def _take_or_fail(self, message: FeedMessage | None, timeout_s: float) -> None:
        if message is not None:
            self._update_books(message)
        elif not self.is_current:
            msg = (
                f"no market data gateway responded within {timeout_s} s; "
                "`oms status` shows their addresses"
            )
            raise ConnectionLost(msg)

    def __getitem__(self, symbol: str) -> Book:
        """The book of a symbol. Raises: KeyError if it was not requested or is not listed."""
        return cast("Book", self._all.books[symbol])

    @property
    def is_current(self) -> bool:
        """Whether the feed is connected and the books include every message known to exist."""
        return self._feed.is_current

    def next(self, timeout: float | None = None) -> Book | None:
        """Update the books, and return the next book that has changed.

        Args:
            timeout: The maximum time to wait, in seconds. None waits indefinitely.

        Returns:
            The book, or None after a timeout.

        Raises:
            FeedLost: The missed messages cannot be retrieved. The next call continues after the
                gap.
            FeedForbidden: The key does not permit reading a topic, or was revoked.
            ProtocolError: A message could not be decoded.
        """
        while not self._changed:
            try:
                message = self._feed.next(timeout)
            except FeedLost:
                continue  # `_update_books` reports the gap, unless the books' day was complete.
            if message is None:
                return None
            self._update_books(message)
        return self._changed.pop(next(iter(self._changed)))

    async def wait(self, timeout: float | None = None) -> Book | None:  # noqa: ASYNC109 - as `next`
        """Return the next book that has changed, without blocking the event loop.

        Args:
            timeout: The maximum time to wait, in seconds. None waits indefinitely.

        Returns:
            The book, or None after a timeout.

        Raises:
            FeedLost: The missed messages cannot be retrieved. The next call continues after the
                gap.
            FeedForbidden: The key does not permit reading a topic, or was revoked.
            ProtocolError: A message could not be decoded.
        """
        assert isinstance(self._feed, FeedReader), "use next() with an in-process market"
        while not self._changed:
            try:
                message = await self._feed.wait(timeout)
            except FeedLost:
                continue  # As in `next`.
            if message is None:
                return None
            self._update_books(message)
        return self._changed.pop(next(iter(self._changed)))

    def __iter__(self) -> Iterator[Book]:
        while (book := self.next()) is not None:
            yield book

    async def __aiter__(self) -> AsyncIterator[Book]:
        while (book := await self.wait()) is not None:
            yield book

    def _update_books(self, message: FeedMessage) -> None:
        assert isinstance(message, ItchPackets), "the ITCH topic contains only ITCH packets"
        expected, was_over = self._all.next_number, self._all.is_over
        self._all.next_number = message.number
        try:
            changed = self._all.take(message.packets)
        except ValueError as error:
            raise ProtocolError(0, str(error)) from error
        self._changed.update((book, book) for book in cast("list[Book]", changed))
        if message.number != expected > 1 and not was_over:
            raise FeedLost(ITCH, expected, message.number - 1)

    def close(self) -> None:
        """Close the feed. The books keep their content."""
        self._feed.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_error: object) -> None:
        self.close()
