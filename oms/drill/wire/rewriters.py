"""The faults for which the tap changes messages: failed reads, and Alpaca's pending states.

The venue has no pending state. A pending market order therefore rests as a limit order, and a
pending cancel reaches the venue as a query. The scenario later fills or cancels the order, so that
positions, lists, streams and reserved shares all agree. This module has no IO.
"""

import re
from decimal import Decimal
from http import HTTPStatus
from typing import Final
from uuid import uuid4

import msgspec

from oms.drill.verdict.record import Kind, Message
from oms.drill.wire import editing, http_messages, stand_ins
from oms.drill.wire.conversation import Piece
from oms.drill.wire.editing import JsonObject
from oms.gateways.dialects.alpaca.words import read_order_uuid

_CANCEL: Final = re.compile(rb"DELETE (/alpaca/v2/orders)(/[\w-]+)?/?\?? ")
_OPEN: Final = ("new", "accepted", "held", "partially_filled")


class Rewriter:
    """Changes no message. The tap calls both methods in its own thread."""

    def to_venue(self, piece: Piece) -> bytes:
        return piece.raw

    def to_program(self, piece: Piece) -> Piece:
        return piece


class FailedReads(Rewriter):
    """Replaces the response to each read of the account or its orders with a server error."""

    def __init__(self, *, only_positions: bool = False) -> None:
        self.first: Message | None = None  # The first request that has failed.
        self._only_positions = only_positions

    def to_program(self, piece: Piece) -> Piece:
        request = piece.message.request if piece.message else None
        if request is None or not request.kind & Kind.ACCOUNT_READ:
            return piece
        if self._only_positions and request.position_of is None:
            return piece
        self.first = self.first or request
        error = stand_ins.server_error(request.api)
        is_http = piece.raw.startswith(b"HTTP/")
        raw = error.raw if is_http else stand_ins.server_error_on_websocket(piece.raw)
        return Piece(raw, http_messages.read_response(error, request))


class PendingOrder(Rewriter):
    """Enters one market order with a limit at which it rests, and reports it as a market order."""

    def __init__(self, order: Message, price: Decimal) -> None:
        self.client_id = order.client_id or str(uuid4())
        self._order, self._price = order, f"{price:f}"


class AlpacaPendingOrder(PendingOrder):
    """A pending market order in the Alpaca API."""

    def to_venue(self, piece: Piece) -> bytes:
        if piece.message is not self._order:
            return piece.raw
        try:
            body = msgspec.json.decode(editing.http_frame(piece.raw).body, type=JsonObject)
        except ValueError:
            return piece.raw  # The scenario notices that the order does not rest.
        body |= {"type": "limit", "limit_price": self._price, "client_order_id": self.client_id}
        return editing.with_body(piece.raw, msgspec.json.encode(body))

    def to_program(self, piece: Piece) -> Piece:
        if piece.message is None or piece.message.api != "alpaca" or not piece.message.filled:
            return piece
        return piece._replace(raw=editing.with_objects_changed(piece.raw, self._show_as_market))

    def _show_as_market(self, order: JsonObject) -> None:
        if order.get("client_order_id") == self.client_id:
            order.update(type="market", order_type="market", limit_price=None)


class PendingCancels(Rewriter):
    """Acknowledges cancels, and collects the orders that the scenario must cancel."""

    def __init__(self) -> None:
        self.is_collecting = True
        self.order_ids: list[int] = []
        self.unanswered: list[Message] = []


class AlpacaPendingCancels(PendingCancels):
    """Pending cancels of one order or of all orders in the Alpaca API."""

    def to_venue(self, piece: Piece) -> bytes:
        match = _CANCEL.match(piece.raw)
        if not (self.is_collecting and match and piece.message):
            return piece.raw
        self.unanswered.append(piece.message)
        return b"GET %b%b %b" % (match[1], match[2] or b"?limit=500", piece.raw[match.end() :])

    def to_program(self, piece: Piece) -> Piece:
        message = piece.message
        if message is None or message.api != "alpaca":
            return piece
        if message.request and message.request in self.unanswered:
            if message.status == HTTPStatus.OK:
                piece = self._acknowledged(piece, message.request)
            self.unanswered.remove(message.request)
        elif message.filled.keys() & self.order_ids:
            return piece._replace(raw=editing.with_objects_changed(piece.raw, self._show_pending))
        return piece

    def _acknowledged(self, piece: Piece, cancel: Message) -> Piece:
        found = msgspec.json.decode(editing.http_frame(piece.raw).body)
        if isinstance(found, list):
            self.order_ids += map(_order_id, found)
            response = stand_ins.cancels_accepted([order["id"] for order in found])
        elif found["status"] in _OPEN:
            self.order_ids.append(_order_id(found))
            response = stand_ins.cancel_accepted()
        else:
            response = stand_ins.not_cancelable(found["status"])
        return Piece(response.raw, http_messages.read_response(response, cancel))

    def _show_pending(self, order: JsonObject) -> None:
        if order.get("status") in _OPEN and _order_id(order) in self.order_ids:
            order["status"] = "pending_cancel"


def _order_id(order: JsonObject) -> int:
    return int(read_order_uuid(str(order["id"]))[0])
