"""The trades of one instrument on one day, as FIX market data reports them.

Called by `market.py`. Pure but for the book that it reads. An ITCH book repeats a busted trade with
a negative quantity, and has one record for all trades of an auction. A tape instead reports a bust
as a correction of the published trade. All subscribers share a tape, and each has only a position.
"""

from bisect import bisect_left, bisect_right
from typing import Final, NamedTuple

from oms.wire.itch_book import ItchBook

_WORDS: Final = 6  # of a record in `ItchBook.trades_view`
_NUMBER, _TIME, _MATCH_ID, _PRICE, _QTY = range(5)
_ITCH_TIME_NS: Final = 1 << 48  # ITCH's time since midnight wraps to 0 here.


class Trade(NamedTuple):
    """A trade, or the correction of the trade with the same `match_id`."""

    number: int  # of the ITCH message
    match_id: int
    price: int
    qty: int  # of the trade, as it was published last
    time_ns: int  # since 1970
    busted_qty: int = 0  # If this is not 0, the record corrects an earlier one.


class Tape:
    """`midnight_ns` is the beginning of the book's trading day."""

    def __init__(self, book: ItchBook, midnight_ns: int) -> None:
        self._book = book
        self._midnight_ns = midnight_ns
        self._read_number = 0  # Busts up to this message are in the next two tables.
        self._busted: dict[int, int] = {}  # the busted quantity, by the published match ID
        self._corrections: dict[int, tuple[int, int]] = {}  # match ID and quantity, by message

    def count_after(self, number: int) -> int:
        """The number of trades and busts after this ITCH message."""
        numbers = self._column(_NUMBER)
        return len(numbers) - bisect_right(numbers, number)

    def after(self, number: int, count_max: int, wall_ns: int) -> list[Trade]:
        """The first trades and busts after this ITCH message."""
        self._read_busts()
        numbers = self._column(_NUMBER)
        first = bisect_right(numbers, number)
        places = range(first, min(first + count_max, len(numbers)))
        return [self._trade_at(place, wall_ns) for place in places]

    def last(self, wall_ns: int) -> Trade | None:
        """The latest trade that still stands, without any part that was busted."""
        self._read_busts()
        quantities, match_ids = self._column(_QTY), self._column(_MATCH_ID)
        for place in reversed(range(len(quantities))):
            remaining = quantities[place] - self._busted.get(match_ids[place], 0)
            if remaining > 0:
                return self._trade_at(place, wall_ns)._replace(qty=remaining)
        return None

    def _trade_at(self, place: int, wall_ns: int) -> Trade:
        record = self._book.trades_view().cast("q")[place * _WORDS :]
        number, price, qty = record[_NUMBER], record[_PRICE], record[_QTY]
        time_ns = self._midnight_ns + record[_TIME]
        time_ns += round((wall_ns - time_ns) / _ITCH_TIME_NS) * _ITCH_TIME_NS
        if qty > 0:
            return Trade(number, record[_MATCH_ID], price, qty, time_ns)
        match_id, published_qty = self._corrections[number]
        return Trade(number, match_id, price, published_qty, time_ns, -qty)

    def _read_busts(self) -> None:
        numbers, quantities = self._column(_NUMBER), self._column(_QTY)
        first = bisect_right(numbers, self._read_number)
        for place in [place for place, qty in enumerate(quantities[first:], first) if qty < 0]:
            published = self._published_before(place)
            match_id = self._column(_MATCH_ID)[published]
            busted = self._busted.get(match_id, 0)
            self._corrections[numbers[place]] = match_id, quantities[published] - busted
            self._busted[match_id] = busted - quantities[place]
        self._read_number = self._book.number

    def _published_before(self, bust: int) -> int:
        """The place of the record that contains a busted trade. Match IDs increase, and that of an
        auction follows those of its trades.
        """
        quantities, match_ids = self._column(_QTY), self._column(_MATCH_ID)

        def latest_match_id(place: int) -> int:
            while place and quantities[place] < 0:
                place -= 1
            return match_ids[place]

        return bisect_left(range(bust), match_ids[bust], key=latest_match_id)

    def _column(self, word: int) -> memoryview[int]:
        return self._book.trades_view().cast("q")[word::_WORDS]
