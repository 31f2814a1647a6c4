"""Buys 10 OAK with a limit order, and takes its position only from a stream of order events.

The argument selects the stream. The bot's mistake is that it adds up the fill events, so a repeated
or missed event gives it a wrong position. The probe reads that position from a local socket.
"""

import contextlib
import hmac
import json
import os
import socket
import sys
import threading
import time
from urllib.parse import urlencode
from urllib.request import Request, urlopen

from websockets.exceptions import ConnectionClosed
from websockets.sync.client import connect

VENUE = "127.0.0.1:9002"
KEY, SECRET = os.environ["QUORATE_KEY_ID"], os.environ["QUORATE_SECRET"]
ALPACA = {"APCA-API-KEY-ID": KEY, "APCA-API-SECRET-KEY": SECRET}
ALPACA_ORDER = {"symbol": "OAK", "side": "buy", "type": "limit", "time_in_force": "day"}
position = {"OAK": 0}


def post(path, headers, body=None):
    data = json.dumps(body).encode() if body else b""
    return json.load(urlopen(Request(f"http://{VENUE}{path}", data, headers)))


def signed(**parameters):
    parameters["timestamp"] = int(time.time() * 1000)
    signature = hmac.new(SECRET.encode(), urlencode(parameters).encode(), "sha256")
    return parameters | {"signature": signature.hexdigest()}


@contextlib.contextmanager
def subscribed(path, *requests, headers=None):
    with connect(f"ws://{VENUE}{path}", additional_headers=headers) as stream:
        for request in requests:
            stream.send(json.dumps(request))
            stream.recv()
        yield map(json.loads, stream)


def binance():
    request = {
        "id": 1,
        "method": "userDataStream.subscribe.signature",
        "params": signed(apiKey=KEY),
    }
    with subscribed("/binance/stream/ws-api/v3", request) as events:
        order = signed(
            symbol="OAK", side="BUY", type="LIMIT", timeInForce="GTC", quantity=10, price=100
        )
        post(f"/binance/api/v3/order?{urlencode(order)}", {"X-MBX-APIKEY": KEY})
        yield from (one["event"].get("l") for one in events)


def alpaca():
    login = {"action": "auth", "key": KEY, "secret": SECRET}
    request = {"action": "listen", "data": {"streams": ["trade_updates"]}}
    with subscribed("/alpaca/stream", login, request) as events:
        post("/alpaca/v2/orders", ALPACA, ALPACA_ORDER | {"qty": 10, "limit_price": 100})
        yield from (one["data"].get("qty") for one in events)


def server_sent():
    lines = urlopen(Request(f"http://{VENUE}/alpaca/v2/events/trades", headers=ALPACA))
    post("/alpaca/v2/orders", ALPACA, ALPACA_ORDER | {"qty": 10, "limit_price": 100})
    yield from (json.loads(line[5:]).get("qty") for line in lines if line.startswith(b"data:"))


def native():
    token = post("/v1/tokens", {}, {"user": "BOT", "password": "DRILL"})["token"]
    headers = {"Authorization": f"Bearer {token}"}
    request = {"op": "subscribe", "channel": "orders", "account": "BOT"}
    with subscribed("/v1/stream", request, headers=headers) as events:
        post(
            "/v1/orders",
            headers,
            {"symbol": "OAK", "side": "BUY", "price": "100", "order_qty": "10"},
        )
        yield from (one.get("last_qty") for one in events if one.get("event") == "EXECUTED")


def serve_position(server):
    while True:
        with server.accept()[0] as probe:
            probe.sendall(json.dumps(position).encode())


threading.Thread(target=serve_position, args=[socket.create_server(("127.0.0.1", 8000))]).start()
with contextlib.suppress(ConnectionClosed):
    for qty in globals()[sys.argv[1]]():
        position["OAK"] += float(qty or 0)
