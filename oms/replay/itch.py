"""Reads the orders of some symbols from a day file in NASDAQ TotalView-ITCH 5.0.

Called by `recording.py`. The file has the messages of all symbols, each after its length in two
bytes. A replace becomes a deletion and a new order. An execution in a cross (not printable) becomes
a reduction, since the book did not trade. The file is read in blocks.
"""

import re
import struct
from collections.abc import Callable, Collection, Sequence
from typing import BinaryIO, Final

import numpy as np

from oms.replay.blocks import Blocks
from oms.replay.lobster import HALTED, MESSAGE, RESUMED, Kind, Messages, Row
from oms.replay.refusal import choose_symbol, refusal

BODY_AT: Final = 11  # after type, stock locate, tracking number and time
# The fields that follow, big-endian, by type.
_ADDED: Final = struct.Struct(">QcI8sI")  # A, F: order, side, shares, symbol, price
_EXECUTED_AT: Final = struct.Struct(">QIQcI")  # C: also whether it is printed, price
_REDUCED: Final = struct.Struct(">QI")  # X: order, shares
_DELETED: Final = struct.Struct(">Q")  # D: order
_REPLACED: Final = struct.Struct(">QQII")  # U: order, its new number, shares, price
_CROSSED: Final = struct.Struct(">Q8sIQc")  # Q: shares, symbol, price, match, cross
_ACTION: Final = struct.Struct(">8sc")  # H: symbol, trading state
BLOCK_BYTES: Final = 1 << 24  # the directory of all symbols is in the first one
SYMBOL_BYTES: Final = 8
SIZES: Final = {ord("S"): 12, ord("R"): 39, ord("A"): 36, ord("F"): 40}  # a file begins so
_LENGTHS: Final = (36, 19, 35, 31, 23, 40, 44, 50, 39, 25, 20, 26, 28, 21, 12, 48)  # by frequency
_HEAD: Final = 2  # bytes of the length
_SYMBOL_AT: Final = {ord("R"): 11, ord("A"): 24, ord("F"): 24}


def is_itch(head: bytes) -> bool:
    """Whether a file begins like a day file, or like one whose lengths are all zero."""
    return len(head) > _HEAD and head[2] in SIZES and not head[0] and head[1] in (0, SIZES[head[2]])


class _Orders:
    """Converts one symbol's messages to LOBSTER's, which repeat the order's side and price."""

    def __init__(self) -> None:
        self.rows: list[Row] = []
        self._entered: dict[int, tuple[int, int]] = {}  # direction and price by reference
        self._state = RESUMED

    def take(self, message: bytes) -> None:
        time_ns = int.from_bytes(message[5:BODY_AT], "big")
        match message[:1]:
            case b"A" | b"F":
                reference, side, shares, _, price = _ADDED.unpack_from(message, BODY_AT)
                self._enter(time_ns, reference, 1 if side == b"B" else -1, shares, price)
            case b"D":
                self._change(time_ns, Kind.DELETE, _DELETED.unpack_from(message, BODY_AT)[0], 0)
            case b"X":
                self._change(time_ns, Kind.REDUCE, *_REDUCED.unpack_from(message, BODY_AT))
            case b"E":
                self._change(time_ns, Kind.EXECUTE, *_REDUCED.unpack_from(message, BODY_AT))
            case b"C":
                reference, shares, _, printable, _ = _EXECUTED_AT.unpack_from(message, BODY_AT)
                kind = Kind.REDUCE if printable == b"N" else Kind.EXECUTE
                self._change(time_ns, kind, reference, shares)
            case b"U":
                old, new, shares, price = _REPLACED.unpack_from(message, BODY_AT)
                if old in self._entered:
                    direction = self._entered[old][0]
                    self._change(time_ns, Kind.DELETE, old, 0)
                    self._enter(time_ns, new, direction, shares, price)
            case b"P":
                _, side, shares, _, price = _ADDED.unpack_from(message, BODY_AT)
                direction = 1 if side == b"B" else -1
                self.rows.append((time_ns, Kind.EXECUTE_HIDDEN, direction, shares, 0, price))
            case b"Q":
                shares, _, price, *_ = _CROSSED.unpack_from(message, BODY_AT)
                self.rows.append((time_ns, Kind.AUCTION, -1, min(shares, 0xFFFF_FFFF), -1, price))
            case b"H":
                state = RESUMED if _ACTION.unpack_from(message, BODY_AT)[1] == b"T" else HALTED
                if state != self._state:
                    self._state = state
                    self.rows.append((time_ns, Kind.HALT, -1, 0, 0, state))

    def _enter(self, time_ns: int, reference: int, direction: int, shares: int, price: int) -> None:
        self._entered[reference] = (direction, price)
        self.rows.append((time_ns, Kind.NEW, direction, shares, reference, price))

    def _change(self, time_ns: int, kind: Kind, reference: int, shares: int) -> None:
        if reference in self._entered:  # else entered before the file begins
            direction, price = self._entered[reference]
            self.rows.append((time_ns, kind, direction, shares, reference, price))
            if kind == Kind.DELETE:
                del self._entered[reference]


def read(
    stream: BinaryIO, name: str, symbols: Sequence[str | None], on_block: Callable[[], None]
) -> dict[str, Messages]:
    """The messages of each symbol. None stands for the file's only one. Raises: SettingsError."""
    data = stream.read(BLOCK_BYTES)
    if not data[1]:
        why = "the file looks like ITCH 5.0, but the length prefix of its messages is 0"
        raise refusal(name, why, "use the exchange's original day file")
    chosen = _choose(data, name, symbols)
    orders = {locate: _Orders() for locate in chosen}
    blocks = {locate: Blocks(name, on_block) for locate in chosen}
    others = _messages_of_others(chosen)
    try:
        while data:
            at = 0
            while found := others.match(data, at):
                at = found.end()
                size = int.from_bytes(data[at : at + _HEAD], "big")
                if at + _HEAD + size > len(data):
                    break
                if (own := orders.get(data[at + 3 : at + 5])) is not None:
                    own.take(data[at + _HEAD : at + _HEAD + size])
                at += _HEAD + size
            for locate, own in orders.items():
                blocks[locate].add(np.array(own.rows, dtype=MESSAGE))
                own.rows.clear()
            more = stream.read(BLOCK_BYTES)
            if not more and at < len(data):
                why = "the file ends in the middle of a message"
                raise refusal(name, why, "download the file again, because it is truncated")
            data = data[at:] + more
    except (struct.error, OverflowError) as error:
        why = "the file contains invalid ITCH messages"
        raise refusal(name, why, "download the file again, because it is damaged") from error
    return {symbol: blocks.pop(locate).joined() for locate, symbol in chosen.items()}


def _messages_of_others(locates: Collection[bytes]) -> re.Pattern[bytes]:
    """Matches many of them in a row, since a day has hundreds of millions."""
    wanted = b"|".join(map(re.escape, locates))
    forms = [
        rb"\x00%b.(?!%b).{%d}" % (re.escape(bytes([size])), wanted, size - 1) for size in _LENGTHS
    ]
    # The limit bounds the matcher's stack. A possessive `*+` gives wrong matches before Python
    # 3.11.5, and Debian 12 has 3.11.2.
    return re.compile(b"(?:%b){0,1000}" % b"|".join(forms), re.DOTALL)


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
    return {locates[symbol]: symbol for symbol in chosen}
