"""The pending states of `rewriters.py` for a FIX session.

Each message is replaced by exactly one other, so both sides keep their sequence numbers. This
module has no IO.
"""

from collections.abc import Collection
from typing import Final

from oms.drill.verdict.record import Message
from oms.drill.wire.conversation import Piece
from oms.drill.wire.editing import fix_tags, with_tags
from oms.drill.wire.fix_messages import read_fix
from oms.drill.wire.rewriters import PendingCancels, PendingOrder

_HEADER: Final = (b"35", b"34", b"49", b"56", b"52", b"43", b"122", b"50", b"57", b"115", b"128")
_PENDING_CANCEL: Final = b"6"
_CANCELED: Final = b"4"
_Tags = dict[bytes, bytes]
_Changes = dict[bytes, bytes | None]


class FixPendingOrder(PendingOrder):
    """A market order that is reported as New, and is filled later."""

    def to_venue(self, piece: Piece) -> bytes:
        if piece.message is not self._order:
            return piece.raw
        return with_tags(piece.raw, {b"40": b"2", b"44": self._price.encode()})

    def to_program(self, piece: Piece) -> Piece:
        tags = _tags_of(piece)
        is_own = self.client_id.encode("latin-1") in {tags.get(b"11"), tags.get(b"41")}
        if tags.get(b"35") != b"8" or not is_own:
            return piece
        return _changed(piece, {b"40": b"1", b"44": None})


class FixPendingCancels(PendingCancels):
    """An OrderCancelRequest becomes an OrderStatusRequest, whose report becomes Pending Cancel."""

    def __init__(self) -> None:
        super().__init__()
        self._names: dict[bytes, _Changes] = {}  # ClOrdID and OrigClOrdID, by OrderID.

    def to_venue(self, piece: Piece) -> bytes:
        tags = _tags_of(piece)
        is_cancel = tags.get(b"35") == b"F" and {b"11", b"41", b"54"} <= tags.keys()
        if not (self.is_collecting and is_cancel and piece.message):
            return piece.raw
        self.unanswered.append(piece.message)
        query = _keeping(tags, (b"1", b"54", b"55")) | {b"35": b"H", b"11": tags[b"41"]}
        return with_tags(piece.raw, query)

    def to_program(self, piece: Piece) -> Piece:
        tags = _tags_of(piece)
        if tags.get(b"35") != b"8":
            return piece
        if tags[b"150"] == b"I" or tags.get(b"20") == b"3":
            name = tags.get(b"11", b"").decode("latin-1")
            if cancel := next((one for one in self.unanswered if name in one.targets), None):
                piece = _changed(piece, self._response(cancel, tags))
                self.unanswered.remove(cancel)
            elif tags[b"37"] in self._names and _is_open(tags):
                piece = _changed(piece, {b"39": _PENDING_CANCEL})
        elif tags[b"150"] == _CANCELED and (names := self._names.get(tags[b"37"])):
            piece = _changed(piece, names | {b"58": None, b"378": None})
        return piece

    def _response(self, cancel: Message, status: _Tags) -> _Changes:
        names: _Changes = {b"11": cancel.client_id.encode("latin-1"), b"41": status[b"11"]}
        if not _is_open(status):
            reason = b"0" if status[b"37"].isdigit() else b"1"  # Too late, or an unknown order.
            rejection = {b"35": b"9", b"434": b"1", b"102": reason}
            return {**_keeping(status, (b"37", b"39")), **names, **rejection}
        self.order_ids.append(int(status[b"37"]))
        self._names.setdefault(status[b"37"], names)
        return names | {
            b"17": b"P%b-%b" % (status[b"37"], status[b"34"]),
            b"20": b"0" if b"20" in status else None,
            b"150": _PENDING_CANCEL,
            b"39": _PENDING_CANCEL,
        }


def _is_open(report: _Tags) -> bool:
    return float(report[b"151"]) > 0


def _tags_of(piece: Piece) -> _Tags:
    return fix_tags(piece.raw) if piece.raw and piece.message and piece.message.api == "fix" else {}


def _keeping(tags: _Tags, kept: Collection[bytes]) -> _Changes:
    return {tag: None for tag in tags if tag not in _HEADER and tag not in kept}


def _changed(piece: Piece, changes: _Changes) -> Piece:
    raw = with_tags(piece.raw, changes)
    return Piece(raw, read_fix(raw, is_from_venue=True))
