"""Writes a trading day as ITCH 5.0, in C. docs/protocols/market_data.md has the messages."""

from collections.abc import Callable
from typing import final

@final
class ItchStream:
    """One day's stream, from the entry that starts the day until the next day has its orders."""

    next_number: int  # of the next message
    is_over: bool  # the last message was written

    def __init__(
        self, symbol_of: Callable[[int], bytes], midnight_ns: int, is_packets: bool = False
    ) -> None:
        """`symbol_of` is called once for each instrument; `midnight_ns` is the value in
        DAY_STARTED. `is_packets`: for SoupBinTCP, whose packets have their type before the message.
        """

    def take(self, events: bytes, *, is_whole: bool = True) -> bytes:
        """The messages for whole entries, each after its length; none after the day's end.

        Without `is_whole`, the next call must begin with a further event of the last entry. An
        event must be in the same call as its leading records.
        """

    def end(self) -> bytes:
        """The last message, for a day that has not ended."""
