"""Converts the ITCH 5.0 messages of one symbol to LOBSTER's, which repeat the side and the price.

Called by `itch.py`. Pure. A replace becomes a deletion and a new order. An execution in a cross
(not printable) becomes a reduction, since the book did not trade. Statements that a replay cannot
apply are counted or reported.
"""

import struct
from collections import Counter
from typing import Final

from oms.messages.busts import STAND_IN_ORDERS
from oms.replay.lobster import HALTED, RESUMED, Kind, Row
from oms.replay.refusal import printed

BODY_AT: Final = 11  # after type, stock locate, tracking number and time
# The fields that follow, big-endian, by type.
_ADDED: Final = struct.Struct(">QcI8sI")  # A, F, P: order, side, shares, symbol, price
_EXECUTED_AT: Final = struct.Struct(">QIQcI")  # C: also whether it is printed, price
_REDUCED: Final = struct.Struct(">QI")  # X: order, shares
_DELETED: Final = struct.Struct(">Q")  # D: order
_REPLACED: Final = struct.Struct(">QQII")  # U: order, its new number, shares, price
_CROSSED: Final = struct.Struct(">Q8sIQc")  # Q: shares, symbol, price, match, cross
_ACTION: Final = struct.Struct(">8xc")  # H: trading state; Y: short sale restriction
_OPERATIONAL: Final = struct.Struct(">8xcc")  # h: market, action
_LISTED: Final = struct.Struct(">10xIc3xc")  # R: round lot, round lots only, authenticity
_EVENT: Final = struct.Struct(">c")  # S: code
_DIRECTIONS: Final = {b"B": 1, b"S": -1}
# These types concern auctions, market makers and retail programs, or precede a message H.
_INFORMATION: Final = b"IJKLNOVW"
_EARLIER: Final = "{} of orders that the file never enters"


class InvalidMessage(ValueError):
    """The text states what is wrong with the message, and can follow its name."""


class Orders:
    """The orders of `symbol` on the market with the code `market`. The caller takes the `rows`."""

    def __init__(self, symbol: str, market: bytes) -> None:
        self.rows: list[Row] = []
        self.skipped = Counter[str]()
        self._stock = symbol.ljust(8).encode("ascii", "replace")
        self._market = market
        self._entered: dict[int, tuple[int, int]] = {}  # direction and price by reference
        self._stand_in: int | None = None  # Quorate adds this order only to describe a bust.
        self._halts: set[str] = set()  # Trading resumes when none of these causes is left.
        self._counted = Counter[str]()
        self._terms: dict[str, str] = {}  # remarks by subject
        self._has_closed = False

    def remarks(self) -> tuple[str, ...]:
        counts = (f"{what}: {count:,}" for what, count in self._counted.items())
        return (*self._terms.values(), *counts)

    def take(self, message: bytes, time_ns: int) -> None:
        """Raises: InvalidMessage, or struct.error if the message is too short."""
        match message[:1]:
            case b"A" | b"F":
                reference, side, shares, stock, price = _ADDED.unpack_from(message, BODY_AT)
                direction = self._direction(side, stock)
                if reference >= STAND_IN_ORDERS and not price:
                    self._stand_in = reference
                else:
                    self._enter(time_ns, reference, direction, shares, price)
            case b"D":
                self._change(time_ns, Kind.DELETE, _DELETED.unpack_from(message, BODY_AT)[0], 0)
            case b"X":
                self._change(time_ns, Kind.REDUCE, *_REDUCED.unpack_from(message, BODY_AT))
            case b"E":
                self._change(time_ns, Kind.EXECUTE, *_REDUCED.unpack_from(message, BODY_AT))
            case b"C":
                self._execute_at_price(message, time_ns)
            case b"U":
                old, new, shares, price = _REPLACED.unpack_from(message, BODY_AT)
                if old in self._entered:
                    direction = self._entered[old][0]
                    self._change(time_ns, Kind.DELETE, old, 0)
                    self._enter(time_ns, new, direction, shares, price)
                else:
                    self.skipped[_EARLIER.format("replacements")] += 1
            case b"P":
                _, side, shares, stock, price = _ADDED.unpack_from(message, BODY_AT)
                direction = self._direction(side, stock)
                self.rows.append((time_ns, Kind.EXECUTE_HIDDEN, direction, shares, 0, price))
            case b"Q":
                shares, _, price, *_ = _CROSSED.unpack_from(message, BODY_AT)
                self.rows.append((time_ns, Kind.AUCTION, -1, min(shares, 0xFFFF_FFFF), -1, price))
            case _:
                self._take_statement(message, time_ns)

    def _take_statement(self, message: bytes, time_ns: int) -> None:
        match message[:1]:
            case b"H":
                (state,) = _ACTION.unpack_from(message, BODY_AT)
                is_halted = _one_of(b"HPQT", state, "trading state") != b"T"
                self._set_halt(time_ns, "trading action", is_halted=is_halted)
            case b"h":
                market, action = _OPERATIONAL.unpack_from(message, BODY_AT)
                is_halted = _one_of(b"HT", action, "operational halt action") == b"H"
                if market == self._market:
                    self._set_halt(time_ns, "operational", is_halted=is_halted)
                elif is_halted:
                    self.skipped["operational halts of other markets"] += 1
            case b"S":
                self._system_event(time_ns, *_EVENT.unpack_from(message, BODY_AT))
            case b"R":
                self._list(*_LISTED.unpack_from(message, BODY_AT))
            case b"Y" if _ACTION.unpack_from(message, BODY_AT)[0] != b"0":
                self._terms["short sales"] = (
                    "short sales were restricted under Regulation SHO, but yours are not"
                )
            case b"B":
                self._counted["trades that are replayed although they were broken later"] += 1
            case kind if kind not in _INFORMATION + b"Y":
                self.skipped[f"messages of the unknown type {_text(kind)}"] += 1

    def _direction(self, side: bytes, stock: bytes) -> int:
        if stock != self._stock:
            raise InvalidMessage(
                f"has the stock {_text(stock)}, but the stock locate of {_text(self._stock)}"
            )
        return _DIRECTIONS.get(side) or _DIRECTIONS[_one_of(b"BS", side, "side")]

    def _enter(self, time_ns: int, reference: int, direction: int, shares: int, price: int) -> None:
        self._entered[reference] = (direction, price)
        self.rows.append((time_ns, Kind.NEW, direction, shares, reference, price))

    def _change(self, time_ns: int, kind: Kind, reference: int, shares: int) -> None:
        if reference in self._entered:
            direction, price = self._entered[reference]
            self.rows.append((time_ns, kind, direction, shares, reference, price))
            if kind == Kind.DELETE:
                del self._entered[reference]
        else:
            self.skipped[_EARLIER.format("executions" if kind == Kind.EXECUTE else "cancels")] += 1

    def _execute_at_price(self, message: bytes, time_ns: int) -> None:
        reference, shares, _, printable, price = _EXECUTED_AT.unpack_from(message, BODY_AT)
        is_printed = _one_of(b"NY", printable, "printable flag") == b"Y"
        if is_printed and reference in self._entered and price != self._entered[reference][1]:
            self._counted["executions that are replayed at the displayed price, not their own"] += 1
        if reference != self._stand_in:
            self._change(time_ns, Kind.EXECUTE if is_printed else Kind.REDUCE, reference, shares)

    def _system_event(self, time_ns: int, code: bytes) -> None:
        if code == b"O" and self._has_closed:
            raise InvalidMessage("begins a second day")
        self._has_closed |= code in b"EC"
        if code == b"E" and self._entered:  # The remaining orders are deleted, and cannot trade.
            self._set_halt(time_ns, "closed", is_halted=True)

    def _list(self, round_lot: int, has_only_round_lots: bytes, authenticity: bytes) -> None:
        if has_only_round_lots == b"Y" and round_lot > 1:
            self._terms["lot"] = f"the exchange accepted only multiples of {round_lot:,} shares"
        if authenticity == b"T":
            self._terms["test"] = "the exchange lists this symbol as a test security"

    def _set_halt(self, time_ns: int, cause: str, *, is_halted: bool) -> None:
        was_halted = bool(self._halts)
        self._halts = self._halts | {cause} if is_halted else self._halts - {cause}
        if was_halted != bool(self._halts):
            self.rows.append((time_ns, Kind.HALT, -1, 0, 0, RESUMED if was_halted else HALTED))

    @property
    def is_only_closed(self) -> bool:
        """Whether the end of the system hours is the only cause of the present halt."""
        return self._halts == {"closed"}


def _one_of(allowed: bytes, code: bytes, field: str) -> bytes:
    if code not in allowed:
        raise InvalidMessage(f"has the {field} {_text(code)}, not {' or '.join(allowed.decode())}")
    return code


def _text(code: bytes) -> str:
    return printed(code.decode("latin-1").rstrip(" "))
