"""The ledgers of REST, Alpaca and Binance clients, which poll, and of WebSocket and gRPC clients.

The simulated venue has no reporting database, so the lists cover two trading days, and a polling
client returns on every day.
"""

import asyncio
import hmac
import json
from abc import abstractmethod
from collections.abc import AsyncIterator
from datetime import datetime
from typing import Any

from google.protobuf.json_format import MessageToDict
from grpc import StatusCode
from websockets.client import ClientProtocol
from websockets.frames import Frame, Opcode
from websockets.uri import parse_uri

from oms.grpc import quorate_pb2 as pb
from tests.ledgers.ledger import Ledger, amount, decimal
from tests.ledgers.venue import PASSWORD, SYMBOL, Amount, Line, Venue
from tests.simulation.world import MS, SECOND

Listed = dict[tuple[object, int], Amount]  # The key is a fill's ID and time.


class Api:
    """The HTTP requests of one user."""

    def __init__(self, venue: Venue, user: str) -> None:
        self.venue, self.user = venue, user
        self.key = venue.admin.add_api_key(user)
        login = self.call("POST", "/v1/tokens", {}, {"user": user, "password": PASSWORD})
        self.bearer = {"authorization": f"Bearer {login['token']}"}

    def call(self, method: str, path: str, headers: dict[str, str], body: object = None) -> Any:
        response = bytearray()
        line = Line(self.venue, "http", response.extend)
        data = json.dumps(body) if body else ""
        headers = headers | {"host": "127.0.0.1", "connection": "close"}
        lines = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
        request = f"{method} {path} HTTP/1.1\r\n{lines}content-length: {len(data)}\r\n\r\n{data}"
        line.send(request.encode())
        self.venue.until(lambda: not line.is_open, path)
        if method in {"POST", "PATCH"} and b'"reason":"RATE_LIMIT"' in response:
            self.venue.wait(SECOND)  # The production rate limit must never reject a cancel.
            return self.call(method, path, headers, body)
        assert response.startswith(b"HTTP/1.1 20"), (path, response)
        return json.loads(response.partition(b"\r\n\r\n")[2])


class ApiLedger(Ledger):
    may_skip_a_day = False

    def __init__(self, api: Api) -> None:
        super().__init__(api.venue, api.user)
        self.api = api


class PollingLedger(ApiLedger):
    @abstractmethod
    def poll(self) -> tuple[list[Amount], Listed]:
        """List the open orders, and the fills that are not busted."""

    def catch_up(self) -> None:
        orders, fills = self.poll()
        listed_from_ns = self.venue.day_starts_ns[-2:][0]
        self.orders = dict(enumerate(orders))
        self.fills = {
            key: one for key, one in self.fills.items() if key[1] < listed_from_ns
        } | fills


def _time_ns(text: str) -> int:
    return int(datetime.fromisoformat(text).timestamp() * SECOND)


class RestLedger(PollingLedger):
    def poll(self) -> tuple[list[Amount], Listed]:
        api = self.api
        orders = api.call("GET", f"/v1/orders?account={self.user}&open=true", api.bearer)
        fills = api.call("GET", f"/v1/executions?account={self.user}", api.bearer)
        self._paths = [f"/v1/orders/{one['order_id']}" for one in orders["orders"]]
        return [amount(one["leaves_qty"], one["price"]) for one in orders["orders"]], {
            (one["exec_id"], _time_ns(one["time"])): amount(one["last_qty"], one["last_price"])
            for one in fills["executions"]
            if not one["is_busted"]
        }

    def enter(self, side: str, qty: int, price: int, tif: str) -> None:
        order = {"symbol": SYMBOL, "side": side, "order_qty": str(qty), "price": decimal(price)}
        self.api.call("POST", "/v1/orders", self.api.bearer, order | {"time_in_force": tif})

    def cancel(self, key: int) -> None:
        self.api.call("DELETE", self._paths[key], self.api.bearer)

    def replace(self, key: int, qty: int) -> None:
        self.api.call("PATCH", self._paths[key], self.api.bearer, {"order_qty": str(qty)})


def _rest_of(total: str, filled: str, price: str) -> Amount:
    return amount(str(float(total) - float(filled)), price)


class AlpacaLedger(PollingLedger):
    def poll(self) -> tuple[list[Amount], Listed]:
        key = {"APCA-API-KEY-ID": self.api.key.key_id, "APCA-API-SECRET-KEY": self.api.key.secret}
        orders = self.api.call("GET", "/alpaca/v2/orders", key)
        fills = self.api.call("GET", "/alpaca/v2/account/activities/FILL", key)
        return [_rest_of(one["qty"], one["filled_qty"], one["limit_price"]) for one in orders], {
            (one["id"], _time_ns(one["transaction_time"])): amount(one["qty"], one["price"])
            for one in fills
        }


class BinanceLedger(PollingLedger):
    def poll(self) -> tuple[list[Amount], Listed]:
        orders, fills = self._get("openOrders"), self._get("myTrades")
        return [_rest_of(one["origQty"], one["executedQty"], one["price"]) for one in orders], {
            (one["id"], one["time"] * MS): amount(one["qty"], one["price"]) for one in fills
        }

    def _get(self, name: str) -> Any:
        key, query = self.api.key, f"symbol={SYMBOL}&timestamp={self.venue.world.wall_ns() // MS}"
        signature = hmac.new(key.secret.encode(), query.encode(), "sha256").hexdigest()
        path = f"/binance/api/v3/{name}?{query}&signature={signature}"
        return self.api.call("GET", path, {"X-MBX-APIKEY": key.key_id})


class StreamLedger(ApiLedger):
    after = "0"

    def book(self, event: dict[str, Any]) -> None:
        assert int(event["seq"]) == int(self.after) + 1, f"{self.name} has {self.after}: {event}"
        self.after = event["seq"]
        if order := event.get("order"):
            self.orders[order["order_id"]] = amount(order["leaves_qty"], order.get("price", "0"))
        if event["event"] == "EXECUTED":
            self.book_fill(event["exec_id"], amount(event["last_qty"], event["last_price"]))
        elif "BUST" in event["event"]:
            del self.fills[event["exec_id"]]


class WebSocketLedger(StreamLedger):
    def catch_up(self) -> None:
        if not self.is_connected:
            self._protocol = ClientProtocol(parse_uri("ws://127.0.0.1/v1/stream"))
            self.line = Line(self.venue, "http", self._receive)
            request = self._protocol.connect()
            request.headers.update(self.api.bearer)
            self._protocol.send_request(request)
            self.line.send(b"".join(self._protocol.data_to_send()))
        # A heartbeat has this number too, but waiting a second for it would slow every life down.
        last = self.venue.last_topic_seq(self.user)
        self.venue.until(lambda: int(self.after) >= last, self.name)

    def _receive(self, data: bytes) -> None:
        self._protocol.receive_data(data)
        for frame in self._protocol.events_received():
            if not isinstance(frame, Frame):
                wanted = {"channel": "orders", "account": self.user, "after": self.after}
                self._protocol.send_text(json.dumps({"op": "subscribe"} | wanted).encode())
            elif frame.opcode is Opcode.TEXT:
                message = json.loads(frame.data)
                assert message["type"] != "error", f"{self.name}: {message}"
                if message["type"] == "event":
                    self.book(message)
        self.line.send(b"".join(self._protocol.data_to_send()))


class GrpcLedger(StreamLedger):
    """It calls `Trade` only to catch up, and stands in for the gRPC library's context."""

    _date: str | None = None

    def catch_up(self) -> None:
        for _ in range(3):
            status, detail = self._call()
            if status is StatusCode.OK:
                return
            if detail.startswith("a new trading day has begun"):
                self._date, self.after = None, "0"
        raise AssertionError(f"{self.name}: {status}: {detail}")

    def _call(self) -> tuple[StatusCode, str]:
        gateway = self.venue.any_gateway("http")
        self._outcome = StatusCode.OK, ""
        task = gateway.loop.create_task(gateway.program.trades.serve(self._requests(), self))
        self.venue.until(task.done, self.name)
        if not task.cancelled():
            task.result()
        return self._outcome

    async def _requests(self) -> AsyncIterator[bytes]:
        login = pb.TradeLogin(after=self.after, trading_date=self._date)
        yield pb.TradeRequest(login=login).SerializeToString()

    def invocation_metadata(self) -> Any:
        return self.api.bearer.items()

    def peer(self) -> str:
        return "ipv4:127.0.0.1:1"

    async def write(self, data: bytes) -> None:
        message = pb.TradeMessage.FromString(data)
        self._date = message.logged_in.trading_date or self._date
        for event in message.events:
            self.book(MessageToDict(event, preserving_proto_field_name=True))

    async def abort(self, status: StatusCode, detail: str, _trailer: object = ()) -> None:
        self._outcome = status, detail
        raise asyncio.CancelledError
