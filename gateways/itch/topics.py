"""The content of a topic: the stream itself, or what has changed in an instrument's book.

Called by `zmq_feed.py`, and by `oms.lab` for a market in memory. Pure but for the days that it
reads. Promises: any publisher can continue for another one, because a reader's position is the
number of a message and nothing else; a late reader gets all changes in one answer.
"""

from bisect import bisect_left
from struct import Struct, iter_unpack
from typing import Final

import msgspec

from oms.gateways.itch.days import PLACES, Days
from oms.messages.book_topics import Best, BookMessage, Depth, Statistics, Trades
from oms.messages.link import Frames, FramesAfterGap
from oms.wire import frames
from oms.wire.frames import FrameKind
from oms.wire.itch_book import ItchBook
from oms.wire.transport.topics import ITCH, parse_book

TRADES_MAX: Final = 10_000  # in one answer
_KINDS: Final = {
    "best": FrameKind.BEST,
    "depth": FrameKind.DEPTH,
    "trades": FrameKind.TRADES,
    "statistics": FrameKind.STATISTICS,
}
_TRADE: Final = Struct("<qqqqq8s")
_encode = msgspec.msgpack.Encoder().encode


class TradesAfterGap(Trades, frozen=True, gc=False):
    """The response if the messages before `first_number` belong to days that are not kept."""

    first_number: int


def answer(market: Days, topic: str, number: int) -> Frames | None:
    """What is new since the message with this number, it included; None: nothing yet. For 0, or a
    number of a day that is not kept: all of the present day. Trades continue with the oldest day
    that is kept instead. Raises: ValueError.
    """
    session = market.newest
    last = last_number(market)
    if number // PLACES % 100 != session % 100:  # The number belongs to another history.
        number = 0
    if topic == ITCH:
        return _stream_since(market, number, last)
    kind, symbol = parse_book(topic)
    if number > last:
        return None
    message: BookMessage | None = None
    if kind == "trades" and PLACES <= number < session * PLACES:
        message = _earlier_trades(market, symbol, number)
    if message is None:
        book = market.days[session].books.books.get(symbol) or ItchBook(symbol)
        message = _message(kind, book, number if number > session * PLACES else 0, last)
    if message is None:
        return None
    frame = frames.pack(_KINDS[kind], 0, message.number, 0, _encode(message))
    return Frames([frame], message.number, message.number == last)


def last_number(market: Days) -> int:
    return market.newest * PLACES + market.days[market.newest].next_place - 1


def with_gap(market: Days, topic: str, number: int, found: Frames) -> FramesAfterGap:
    """Add the first number of an ITCH response that has skipped a missing day, or else 0."""
    is_missing = number >= PLACES and number // PLACES not in market.days
    has_gap = topic == ITCH and is_missing and bool(found.frames)
    first = market.newest * PLACES + 1 if has_gap else 0
    return FramesAfterGap(found.frames, found.topic_seq, found.is_end, first)


def _earlier_trades(market: Days, symbol: str, number: int) -> Trades | None:
    """Continue from a number of an earlier day. Return None if that day has no further trades."""
    session = min(kept for kept in market.days if kept >= number // PLACES)
    day = market.days[session]
    book = day.books.books.get(symbol) or ItchBook(symbol)
    rest = _trades(book, number, session * PLACES + day.next_place - 1)
    if session > number // PLACES:
        return TradesAfterGap(symbol, rest.number, rest.trades, first_number=session * PLACES + 1)
    return rest if rest.trades else None


def _stream_since(market: Days, number: int, last: int) -> Frames | None:
    session, place = divmod(number, PLACES)
    day = market.days.get(session)
    if session > market.newest:
        return None  # another publisher is ahead
    if day is None:
        session, place = market.newest, 1
    elif day.is_over and place >= day.next_place:
        session, place = min(later for later in market.days if later > session), 1
    packets, behind = market.days[session].read(place)
    if not packets:
        return None
    frame = frames.pack(FrameKind.ITCH, 0, session * PLACES + place, 0, packets)
    sent_up_to = session * PLACES + behind - 1
    return Frames([frame], sent_up_to, sent_up_to == last)


def _message(kind: str, book: ItchBook, since: int, last: int) -> BookMessage | None:
    """The content of a topic about a book; None: nothing has changed."""
    if kind == "best":
        best = Best(book.symbol, last, *book.best)
        return best if not since or _is_news(book, best, since) else None
    if kind == "depth":
        bids, asks = (
            list(iter_unpack("<qqq", book.levels_since(side, since))) for side in (False, True)
        )
        is_news = bids or asks or not since
        return Depth(book.symbol, last, not since, bids, asks) if is_news else None
    if kind == "trades":
        trades = _trades(book, since, last)
        return trades if trades.trades or not since else None
    if book.day_number < since:
        return None
    figures = (*book.prices, book.volume, book.value, *book.call)
    return Statistics(book.symbol, last, book.phase, *figures)


def _trades(book: ItchBook, since: int, last: int) -> Trades:
    """Decode only the trades of one response, because a reader can be a whole day behind."""
    with book.trades_view() as trades:
        offsets = range(0, len(trades), _TRADE.size)
        first = bisect_left(offsets, since, key=lambda at: _TRADE.unpack_from(trades, at)[0])
        wanted = bytes(trades[first * _TRADE.size : (first + TRADES_MAX + 1) * _TRADE.size])
    found = [(*trade, side.rstrip(b"\0").decode()) for *trade, side in _TRADE.iter_unpack(wanted)]
    if len(found) > TRADES_MAX:
        found = found[:TRADES_MAX]
        last = found[-1][0]
    return Trades(book.symbol, last, found)


def _is_news(book: ItchBook, best: Best, since: int) -> bool:
    """Whether a level has changed that is, or was, as good as the best."""
    bid, ask = book.levels_since(False, since)[:8], book.levels_since(True, since)[:8]
    return (bool(bid) and int.from_bytes(bid, "little") >= best.bid_price) or (
        bool(ask) and int.from_bytes(ask, "little") <= (best.ask_price or 1 << 63)
    )
