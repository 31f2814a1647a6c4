"""Builds order books from an ITCH stream, in C. Records have little-endian words of 8 bytes."""

from collections.abc import Callable
from typing import final

class ItchBook:
    """The book of one instrument, with its trades of the day."""

    symbol: str
    phase: str  # as in message `H`
    number: int  # of the last message about the instrument
    day_number: int  # of the last trade, call or phase
    volume: int  # without broken trades
    value: int  # the sum of quantity times price, without broken trades

    def __init__(self, symbol: str) -> None: ...
    @property
    def best(self) -> tuple[int, int, int, int]:
        """Bid and its quantity, ask and its quantity; 0 and 0 for an empty side."""

    @property
    def call(self) -> tuple[int, int, int, str]:
        """The auction's price, volume, imbalance and the side of the imbalance."""

    @property
    def prices(self) -> tuple[int, int, int]:
        """The last, the lowest and the highest price of the day's trades; 0 without any."""

    def levels_since(self, is_ask: bool, number: int = 0) -> bytes:
        """Price, quantity and number of orders of each level, the best first. With `number`: of the
        levels that have changed since that message; 0 and 0 for one that is empty now.
        """

    def standing(self) -> bytes:
        """Number, price, quantity and side of each order. Those at one price are in queue order."""

    def trades_since(self, number: int) -> bytes:
        """The trades from that message on: message number, nanoseconds since midnight, match
        number, price, quantity, side of the incoming order. A broken trade is repeated with a
        negative quantity.
        """

    def trades_view(self) -> memoryview:
        """The records of `trades_since(0)` without a copy. Later messages do not change them."""

@final
class BookWithoutTrades(ItchBook):
    """A book that keeps neither trades nor their sums, so it does not grow during the day."""

@final
class ItchBooks:
    """All books of a stream."""

    books: dict[str, ItchBook]  # by symbol
    next_number: int
    is_over: bool  # the day's last message was read

    def __init__(self, make: Callable[[str], ItchBook | None] = ..., next_number: int = 1) -> None:
        """`make` returns the book for a listed instrument; None: ignore its messages."""

    def take(self, packets: bytes) -> list[ItchBook]:
        """Read whole packets of SoupBinTCP. Returns the changed books. Raises: ValueError."""
