"""Uses every kind of URL of Binance and Alpaca with keys of its own, and prints the results.

It names real exchanges, so it exits unless its network is isolated. The argument is a limit price.
"""

import base64
import json
import socket
import ssl
import sys
import time
from http.client import HTTPSConnection

import msgspec
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from websockets.sync.client import connect

assert [name for _, name in socket.if_nameindex()] == ["lo"], "the network is not isolated"
CONTEXT = ssl.create_default_context()
KEY = Ed25519PrivateKey.generate()
ALPACA = {"APCA-API-KEY-ID": "own", "APCA-API-SECRET-KEY": "own secret"}


def signed(**params):
    params |= {"apiKey": "own", "timestamp": time.time_ns() // 10**6}
    text = "&".join(f"{name}={params[name]}" for name in sorted(params))
    return params | {"signature": base64.b64encode(KEY.sign(text.encode())).decode()}


def ask(stream, method, params):
    stream.send(json.dumps({"id": 1, "method": method, "params": params}))
    return next(one for one in map(json.loads, stream) if "id" in one)


def request(connection, method, target, headers, body=None):
    connection.request(method, target, body, headers)
    response = connection.getresponse()
    return response.status, response.read()


alpaca = HTTPSConnection("paper-api.alpaca.markets", context=CONTEXT)
binance = HTTPSConnection("api.binance.us", context=CONTEXT)
with (
    connect("wss://ws-api.binance.com:443/ws-api/v3", ssl=CONTEXT, origin="https://x.test") as api,
    connect("wss://paper-api.alpaca.markets/stream", ssl=CONTEXT) as updates,
):
    terms = {"symbol": "OAK", "side": "BUY", "type": "LIMIT_MAKER", "quantity": 1}
    placed = ask(api, "order.place", signed(**terms, price=float(sys.argv[1])))["result"]
    canceled = ask(api, "order.cancel", signed(symbol="OAK", orderId=placed["orderId"]))["result"]
    print("signed order", canceled["status"])
    print("logon", ask(api, "session.logon", signed(recvWindow=59999.5))["status"])
    print("subscription", ask(api, "userDataStream.subscribe", {})["status"])
    updates.send(['{"action": "auth", "key": "own",', '"secret": "own secret"}'])
    print("alpaca", json.loads(updates.recv())["data"]["status"])
    order = {"symbol": "OAK", "side": "buy", "type": "limit", "time_in_force": "day", "qty": 1}
    body = json.dumps(order | {"limit_price": sys.argv[1], "client_order_id": "mine"}).encode()
    print("order", request(alpaca, "POST", "/v2/orders", ALPACA, iter([body[:9], body[9:]]))[0])
    events = (json.loads(one)["event"] for one in api)
    print("event", next(one["c"] for one in events if one["e"] == "executionReport"))

print("without a key", request(alpaca, "GET", "/v2/account", {})[0])
print("ticket", alpaca.sock.session.has_ticket)
for age_ms in (100_000, 0):
    timestamp = time.time_ns() // 10**6 - age_ms
    query = f"symbol=OAK&origClientOrderId=mine&recvWindow=60000&timestamp={timestamp}&signature=1"
    result = json.loads(
        request(binance, "DELETE", f"/api/v3/order?{query}", {"X-MBX-APIKEY": "own"})[1]
    )
    print("cancel", result.get("status") or result["code"])

with connect("wss://stream.testnet.binance.vision:9443/ws/oak@trade", ssl=CONTEXT) as prices:
    print("streams", *ask(prices, "LIST_SUBSCRIPTIONS", None)["result"])
packed = {"Content-Type": "application/msgpack"}
url = "wss://stream.data.alpaca.markets/v2/iex"
with connect(url, ssl=CONTEXT, additional_headers=packed) as prices:
    prices.recv()
    prices.send(msgspec.msgpack.encode({"action": "auth", "key": "own", "secret": "own secret"}))
    print("market data", msgspec.msgpack.decode(prices.recv())[0]["msg"])
