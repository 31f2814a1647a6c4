"""Reads the orders of some symbols from a day file in NASDAQ TotalView-ITCH 5.0.

Called by `conversions.py`. The file has the messages of all symbols, each after its length in two
bytes. It is read in blocks, and `itch_orders.py` converts the messages of each chosen symbol.
"""

import re
import struct
from collections.abc import Callable, Collection, Sequence
from typing import BinaryIO, Final

import numpy as np

from oms.config import SettingsError
from oms.replay.blocks import Blocks
from oms.replay.converted import Converted
from oms.replay.formats.itch_orders import BODY_AT, InvalidMessage, Orders
from oms.replay.lobster import DAY_S, MESSAGE, NS, Kind
from oms.replay.refusal import choose_symbol, refusal

BLOCK_BYTES: Final = 1 << 24  # the directory of all symbols is in the first one
SYMBOL_BYTES: Final = 8
SIZES: Final = {ord("S"): 12, ord("R"): 39, ord("A"): 36, ord("F"): 40}  # a file begins so
_LENGTHS: Final = (36, 19, 35, 31, 23, 40, 44, 50, 39, 25, 20, 26, 28, 21, 12, 48)  # by frequency
_HEAD: Final = 2  # bytes of the length
_SYMBOL_AT: Final = {ord("R"): 11, ord("A"): 24, ord("F"): 24}
_NO_STOCK: Final = bytes(2)  # the stock locate of a system event
_DAY_NS: Final = DAY_S * NS
_MARKETS: Final = {"BX": b"B", "PSX": b"X"}  # Nasdaq's other markets, as its file names have them
_MARKET: Final = re.compile(r"(BX|PSX)[_.-]?ITCH", re.IGNORECASE)


def is_itch(head: bytes) -> bool:
    """Whether a file begins like a day file, or like one whose lengths are all zero."""
    return len(head) > _HEAD and head[2] in SIZES and not head[0] and head[1] in (0, SIZES[head[2]])


def market_of(file_name: str) -> bytes:
    """The code of the market whose operational halts apply. Only a file's name states it."""
    found = _MARKET.search(file_name)
    return _MARKETS[found[1].upper()] if found else b"Q"


def read(
    stream: BinaryIO, name: str, symbols: Sequence[str | None], on_block: Callable[[], None], *,
    market: bytes = b"Q", checks_times: bool = True,
) -> list[Converted]:  # fmt: skip
    """The messages of each symbol. None stands for the file's only one. Raises: SettingsError."""
    data = stream.read(BLOCK_BYTES)
    if not data[1]:
        why = "the file looks like ITCH 5.0, but the length prefix of its messages is 0"
        raise refusal(name, why, "use the exchange's original day file")
    chosen = _choose(data, name, symbols)
    orders = {locate: Orders(symbol, market) for locate, symbol in chosen.items()}
    day = _Day(name, orders, checks_times=checks_times)
    blocks = {locate: Blocks(name, on_block) for locate in chosen}
    while data:
        at = day.take(data)
        for locate, own in orders.items():
            try:
                blocks[locate].add(np.array(own.rows, dtype=MESSAGE))
            except OverflowError as error:
                raise _damaged(name, "an order reference number is too large") from error
            own.rows.clear()
        more = stream.read(BLOCK_BYTES)
        if not more and at < len(data):
            why = "the file ends in the middle of a message"
            raise refusal(name, why, "download the file again, because it is truncated")
        data = data[at:] + more
    return [_converted(one, orders[at], blocks.pop(at)) for at, one in chosen.items()]


class _Day:
    """Passes each message to the `orders` of its stock locate, and a system event to all."""

    def __init__(self, name: str, orders: dict[bytes, Orders], *, checks_times: bool) -> None:
        self._orders = orders
        self._name = name
        self._checks_times = checks_times
        self._others = _messages_of_others({*orders, _NO_STOCK})
        self._taken = 0  # bytes before the present block
        self._late_ns = self._late_at = 0  # the time and place of the last message beyond 24 hours

    def take(self, data: bytes) -> int:
        """Take the complete messages, and return their length in bytes. Raises: SettingsError."""
        at, skip, orders = 0, self._others.match, self._orders
        try:
            while found := skip(data, at):
                at = found.end()
                end = at + _HEAD + int.from_bytes(data[at : at + _HEAD], "big")
                if end > len(data):
                    break
                message = data[at + _HEAD : end]
                time_ns = int.from_bytes(message[5:BODY_AT], "big")
                if self._late_ns or time_ns >= _DAY_NS:
                    self._check_late(message, time_ns, self._taken + at)
                if message[:1] == b"S":
                    for each in orders.values():
                        each.take(message, time_ns)
                elif (own := orders.get(message[1:3])) is not None:
                    own.take(message, time_ns)
                at = end
        except (InvalidMessage, struct.error) as error:
            fault = error if isinstance(error, InvalidMessage) else "is too short"
            raise _damaged(self._name, f"the message at byte {self._taken + at} {fault}") from error
        self._taken += at
        return at

    def _check_late(self, message: bytes, time_ns: int, at: int) -> None:
        """A day of Quorate's own feed can exceed 24 hours, but then its times keep rising."""
        if not self._checks_times or len(message) < BODY_AT:
            return
        if time_ns < self._late_ns - NS:
            why = (
                f"the message at byte {self._late_at} has the time {self._late_ns // NS:,} s after "
                f"midnight, which is beyond the day and later than the messages after it"
            )
            raise _damaged(self._name, why)
        self._late_ns, self._late_at = time_ns, at


def _converted(symbol: str, orders: Orders, blocks: Blocks) -> Converted:
    messages = blocks.joined()
    if orders.is_only_closed and messages["kind"][-1] == Kind.HALT:
        messages = messages[:-1]  # The close must not extend a recording that ends before it.
    return Converted(messages, symbol, skipped=dict(orders.skipped), remarks=orders.remarks())


def _damaged(name: str, fault: str) -> SettingsError:
    why = f"the file contains invalid ITCH messages: {fault}"
    return refusal(name, why, "download the file again, and use the unchanged file of one day")


def _messages_of_others(locates: Collection[bytes]) -> re.Pattern[bytes]:
    """Matches many of them in a row, since a day has hundreds of millions."""
    wanted = b"|".join(map(re.escape, locates))
    forms = [
        rb"\x00%b.(?!%b).{%d}" % (re.escape(bytes([size])), wanted, size - 1) for size in _LENGTHS
    ]
    # The repetition is possessive, so that the matcher's stack does not grow.
    return re.compile(b"(?:%b)*+" % b"|".join(forms), re.DOTALL)


def _choose(data: bytes, name: str, symbols: Sequence[str | None]) -> dict[bytes, str]:
    """The symbols by their numbers on this day. Raises: SettingsError, which lists all symbols."""
    locates: dict[str, bytes] = {}
    at = 0
    while at + _HEAD < len(data):
        start = _SYMBOL_AT.get(data[at + _HEAD])
        if start is not None:
            text = data[at + _HEAD + start : at + _HEAD + start + SYMBOL_BYTES]
            locates[text.decode("ascii", "replace").rstrip()] = data[at + 3 : at + 5]
        at += _HEAD + (data[at] << 8 | data[at + 1])
    chosen = [choose_symbol(locates, symbol, name) for symbol in symbols]
    for symbol in chosen:
        if shared := [one for one in locates if one != symbol and locates[one] == locates[symbol]]:
            raise _damaged(name, f"{symbol} and {shared[0]} have the same stock locate")
    return {locates[symbol]: symbol for symbol in chosen}
