"""Opens each stream that a bot can have, to test faults. No stream reconnects by itself.

Each function is a context manager that takes a `Person`. Once the subscription is confirmed, it
yields an iterator over the messages as text, which ends when the connection closes.
"""

import contextlib
import hmac
import http.client
import json
import time
from urllib.parse import urlencode

import msgspec
from websockets.exceptions import ConnectionClosed
from websockets.sync.client import connect

from tests.support.fault_clients import WITHIN_S


@contextlib.contextmanager
def _websocket(person, path, requests, confirmation, *, is_packed=False, **options):
    host, port = person.venue.addresses_of("http")[0]
    if is_packed:
        options["additional_headers"] = {"Content-Type": "application/msgpack"}
    with connect(f"ws://{host}:{port}{path}", **options) as socket:
        for request in requests:
            socket.send(msgspec.msgpack.encode(request) if is_packed else json.dumps(request))
        messages = _messages(socket, is_packed)
        assert any(confirmation in message for message in messages)
        yield messages


def _messages(socket, is_packed):
    with contextlib.suppress(ConnectionClosed):
        while True:
            message = socket.recv(timeout=WITHIN_S, decode=not is_packed)
            yield str(msgspec.msgpack.decode(message)) if is_packed else message


def own_orders(person):
    request = {"op": "subscribe", "channel": "orders", "account": person.account}
    login = ["quorate", person.token]
    return _websocket(person, "/v1/stream", [request], "subscribed", subprotocols=login)


def own_market(person):
    request = {"op": "subscribe", "channel": "market", "symbol": "ALDER"}
    login = ["quorate", person.token]
    return _websocket(person, "/v1/stream", [request], "subscribed", subprotocols=login)


def binance_account(person):
    params = {"apiKey": person.api_key.key_id, "timestamp": time.time_ns() // 1_000_000}
    signature = hmac.new(person.api_key.secret.encode(), urlencode(params).encode(), "sha256")
    params["signature"] = signature.hexdigest()
    request = {"id": 1, "method": "userDataStream.subscribe.signature", "params": params}
    return _websocket(person, "/binance/stream/ws-api/v3", [request], "subscriptionId")


def binance_market(person, name="alder@bookTicker"):
    """It sends no key."""
    request = {"id": 1, "method": "SUBSCRIBE", "params": [name]}
    return _websocket(person, "/binance/stream/ws", [request], '"result"')


def _alpaca_login(person):
    return {"action": "auth", "key": person.api_key.key_id, "secret": person.api_key.secret}


def alpaca_account(person):
    requests = [_alpaca_login(person), {"action": "listen", "data": {"streams": ["trade_updates"]}}]
    return _websocket(person, "/alpaca/stream", requests, "listening")


def alpaca_market(person):
    requests = [_alpaca_login(person), {"action": "subscribe", "quotes": ["ALDER"]}]
    return _websocket(person, "/alpaca/v2/iex", requests, "subscription", is_packed=True)


@contextlib.contextmanager
def alpaca_server_sent_events(person):
    key = {"apca-api-key-id": person.api_key.key_id, "apca-api-secret-key": person.api_key.secret}
    address = person.venue.addresses_of("http")[0]
    with contextlib.closing(http.client.HTTPConnection(*address, timeout=WITHIN_S)) as connection:
        connection.request("GET", "/alpaca/v2/events/trades", headers=key)
        with connection.getresponse() as response:
            assert response.status == 200
            yield _whole_lines(response)


def _whole_lines(response):
    with contextlib.suppress(OSError, http.client.HTTPException):
        while (line := response.readline()).endswith(b"\n"):
            yield line.decode()
