"""The same few requests for OAK in the Binance, Alpaca and native APIs, without any recovery."""

import hmac
import http.client
import json
import os
import ssl
import time
from socket import if_nameindex
from types import MappingProxyType
from typing import NamedTuple
from urllib.parse import urlencode

from websockets.exceptions import WebSocketException
from websockets.sync.client import connect

VENUE = "127.0.0.1:9002"
KEY, SECRET = os.environ["QUORATE_KEY_ID"], os.environ["QUORATE_SECRET"]


class Rejected(Exception):
    """The request had no effect."""


class Unknown(Exception):
    """The request may or may not have had its effect."""


class State(NamedTuple):
    filled: int
    is_open: bool


def connect_to_venue():
    return http.client.HTTPConnection(VENUE, timeout=5)


def request(method, target, headers, body=None, connect_to=connect_to_venue):
    """`target` is a function, because a signature expires during a rate limit."""
    while True:
        connection = connect_to()
        try:
            connection.request(method, target(), body and json.dumps(body), headers)
            response = connection.getresponse()
            text = response.read()
        except (OSError, http.client.HTTPException) as error:
            raise Unknown(error) from error
        finally:
            connection.close()
        if response.status >= 500:
            raise Unknown(response.status)
        if response.status < 400:
            return json.loads(text or "{}")
        if response.status != 429:
            raise Rejected(text)
        time.sleep(int(response.headers["Retry-After"]))


class Binance:
    key, secret = KEY, SECRET
    prefix = "/binance"
    streams = trading = f"ws://{VENUE}/binance/stream"

    def connection(self):
        return connect_to_venue()

    def call(self, method, path, *, is_signed=True, **parameters):
        def target():
            if not is_signed:
                return f"{self.prefix}/api/v3/{path}?{urlencode(parameters)}"
            query = urlencode(parameters | {"timestamp": int(time.time() * 1000)})
            signature = hmac.new(self.secret.encode(), query.encode(), "sha256").hexdigest()
            return f"{self.prefix}/api/v3/{path}?{query}&signature={signature}"

        return request(method, target, {"X-MBX-APIKEY": self.key}, connect_to=self.connection)

    def send(self, name, side, qty, price=None):
        terms = {"type": "LIMIT", "price": price, "timeInForce": "GTC"}
        order = {"symbol": "OAK", "side": side, "quantity": qty, "newClientOrderId": name}
        self.call("POST", "order", **order, **(terms if price else {"type": "MARKET"}))

    def query(self, name):
        order = self.call("GET", "order", symbol="OAK", origClientOrderId=name)
        is_open = order["status"] in {"NEW", "PARTIALLY_FILLED"}
        return State(int(float(order["executedQty"])), is_open)

    def cancel(self, name):
        self.call("DELETE", "order", symbol="OAK", origClientOrderId=name)

    def bid(self):
        best = self.call("GET", "ticker/bookTicker", is_signed=False, symbol="OAK")
        return float(best["bidPrice"])

    def cash(self):
        balances = self.call("GET", "account")["balances"]
        return max(float(one["free"]) for one in balances)

    def trade_stream(self):
        """Return the URL of a stream of trades, and the messages that subscribe to it."""
        return f"{self.streams}/ws/oak@trade", []

    def price_in(self, event):
        return event.get("p")


class BinanceWebSocket(Binance):
    """Sends its signed requests on one WebSocket, which also has its order events."""

    METHODS = MappingProxyType(
        {
            "POST order": "order.place",
            "GET order": "order.status",
            "DELETE order": "order.cancel",
            "GET account": "account.status",
        }
    )
    socket = None

    def call(self, method, path, *, is_signed=True, **parameters):
        if not is_signed:
            return super().call(method, path, is_signed=False, **parameters)
        while True:
            try:
                self.socket = self.socket or self.log_on()
                response = self.ask(self.socket, self.METHODS[f"{method} {path}"], parameters)
            except (OSError, WebSocketException) as error:
                self.socket = None
                raise Unknown(error) from error
            if response["status"] >= 500:
                raise Unknown(response["status"])
            if response["status"] < 400:
                return response["result"]
            if response["status"] != 429:
                raise Rejected(response["error"])
            times = response["error"]["data"]
            time.sleep((times["retryAfter"] - times["serverTime"]) / 1000)

    def log_on(self):
        socket = connect(f"{self.trading}/ws-api/v3", max_queue=None)
        login = {"apiKey": self.key, "recvWindow": 60_000, "timestamp": int(time.time() * 1000)}
        signature = hmac.new(self.secret.encode(), urlencode(login).encode(), "sha256").hexdigest()
        self.ask(socket, "session.logon", login | {"signature": signature})
        socket.send(json.dumps({"id": None, "method": "userDataStream.subscribe"}))
        return socket

    def ask(self, socket, method, parameters):
        params = {"timestamp": int(time.time() * 1000)} | parameters
        socket.send(json.dumps({"id": method, "method": method, "params": params}))
        while (response := json.loads(socket.recv(timeout=5))).get("id") != method:
            pass
        return response


class BinanceOwnUrls(BinanceWebSocket):
    """Has Binance's URLs and a key of its own, and signs every request on its WebSocket."""

    key, secret = "own", "own secret"
    prefix = ""
    streams, trading = "wss://stream.binance.com:9443", "wss://ws-api.binance.com"

    def __init__(self):
        assert [name for _, name in if_nameindex()] == ["lo"], "the network is not isolated"
        self.context = ssl.create_default_context()

    def connection(self):
        return http.client.HTTPSConnection("api.binance.com", timeout=5, context=self.context)

    def log_on(self):
        return connect(f"{self.trading}/ws-api/v3", ssl=self.context, max_queue=None)

    def ask(self, socket, method, parameters):
        signed = parameters | {"apiKey": self.key, "timestamp": int(time.time() * 1000)}
        text = urlencode(sorted(signed.items()))
        signature = hmac.new(self.secret.encode(), text.encode(), "sha256").hexdigest()
        return super().ask(socket, method, signed | {"signature": signature})


class Alpaca:
    def call(self, method, path, body=None):
        headers = {"APCA-API-KEY-ID": KEY, "APCA-API-SECRET-KEY": SECRET}
        return request(method, lambda: f"/alpaca/v2/{path}", headers, body)

    def send(self, name, side, qty, price=None):
        order = {"symbol": "OAK", "side": side.lower(), "qty": qty, "client_order_id": name}
        terms = {"type": "limit", "limit_price": price} if price else {"type": "market"}
        self.call("POST", "orders", order | terms | {"time_in_force": "day"})

    def find(self, name):
        return self.call("GET", f"orders:by_client_order_id?client_order_id={name}")

    def query(self, name):
        order = self.find(name)
        is_open = order["status"] in {"new", "partially_filled", "pending_cancel"}
        return State(int(float(order["filled_qty"])), is_open)

    def cancel(self, name):
        self.call("DELETE", f"orders/{self.find(name)['id']}")

    def bid(self):
        return self.call("GET", "stocks/OAK/quotes/latest")["quote"]["bp"]

    def cash(self):
        return float(self.call("GET", "account")["cash"])

    def trade_stream(self):
        login = {"action": "auth", "key": KEY, "secret": SECRET}
        return f"ws://{VENUE}/alpaca/v2/iex", [login, {"action": "subscribe", "trades": ["OAK"]}]

    def price_in(self, events):
        return events[-1].get("p")


class Native:
    def __init__(self):
        login = request("POST", lambda: "/v1/tokens", {}, {"user": "BOT", "password": "DRILL"})
        self.headers = {"Authorization": f"Bearer {login['token']}"}

    def call(self, method, path, body=None):
        return request(method, lambda: f"/v1/{path}", self.headers, body)

    def send(self, name, side, qty, price=None):
        order = {"symbol": "OAK", "side": side, "order_qty": str(qty), "client_order_id": name}
        self.call("POST", "orders", order | ({"price": price} if price else {"ord_type": "MARKET"}))

    def query(self, name):
        order = self.call("GET", f"orders/by-client-order-id?client_order_id={name}")
        return State(int(order["cum_qty"]), order["leaves_qty"] != "0")

    def cancel(self, name):
        self.call("DELETE", f"orders/by-client-order-id?client_order_id={name}")

    def bid(self):
        return float(self.call("GET", "instruments/OAK/book")["bids"][0]["price"])


APIS = {
    "binance": Binance,
    "websocket": BinanceWebSocket,
    "tls": BinanceOwnUrls,
    "alpaca": Alpaca,
    "native": Native,
}
