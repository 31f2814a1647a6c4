"""Signed Binance requests and the user data stream, checked against the documented fields."""

import asyncio
import contextlib
import hmac
import json

from tests.support.documented import check
from tests.unit.gateways.dialects.binance.binance_market_table import shortened
from tests.unit.gateways.dialects.binance.binance_trading_table import ENDPOINTS, ERROR, EVENTS
from tests.unit.gateways.dialects.binance.test_binance import KEY_ID, USER_ID, ask, give_key
from tests.unit.gateways.dialects.binance.test_binance_stream import connect, until
from tests.unit.gateways.served_api import order, secret_of

WAIT_S = 60


async def send(served, method, path, **parameters):
    """Send a request for a path below /api/v3, or for an absolute one."""
    served.venue.run()
    give_key(served)  # A change of the directory drops the key.
    return await ask(served, method, _absolute(path), **parameters)


def _absolute(path):
    return path if path.startswith("/") else f"/api/v3/{path}"


async def call(served, method, path, **parameters):
    """The body of a successful response, without the trailing zeros of its amounts."""
    answer = await send(served, method, path, **parameters)
    assert answer.status == 200, answer
    check(answer.body, ENDPOINTS[f"{method} {_absolute(path)}"].response)
    return shortened(answer.body)


async def error(served, method, path, **parameters):
    """The body of an error."""
    answer = await send(served, method, path, **parameters)
    assert answer.status == 400, answer
    check(answer.body, ERROR)
    return answer.body


async def other_enters(served, side, price, qty):
    """Enter an order of another account."""
    await served.log_in()
    name = f"other-{served.venue.log_index}"
    body = order(name, side=side, price=str(price), order_qty=str(qty))
    answer = await served.call("POST", "/v1/orders", body)
    served.token = ""
    assert answer.status == 201, answer


async def trade_at(served, price):
    """Let the other account trade one share with itself."""
    await other_enters(served, "BUY", price, 1)
    await other_enters(served, "SELL", price, 1)


def column(rows, name):
    return [one[name] for one in rows]


class UserStream:
    """A subscription to the user data stream."""

    def __init__(self, socket):
        self._socket = socket

    async def next(self, *kinds):
        """The next event of one of these kinds."""
        async with asyncio.timeout(WAIT_S):
            while True:
                event = json.loads(await self._socket.recv())["event"]
                check(event, EVENTS[event["e"]])
                if event["e"] in kinds:
                    return shortened(event)

    async def reports(self, count):
        """The next execution reports."""
        return [await self.next("executionReport") for _ in range(count)]


@contextlib.asynccontextmanager
async def user_stream(served):
    give_key(served)
    now = served.server._service.venue.requests.log_ns() // 1_000_000
    text = f"apiKey={KEY_ID}&timestamp={now}".encode()
    signature = hmac.new(secret_of(USER_ID, KEY_ID).encode(), text, "sha256").hexdigest()
    params = {"apiKey": KEY_ID, "timestamp": now, "signature": signature}
    async with connect(served, "ws-api/v3") as socket:
        method = "userDataStream.subscribe.signature"
        await socket.send(json.dumps({"id": "a", "method": method, "params": params}))
        assert (await until(socket, id="a"))["status"] == 200
        yield UserStream(socket)
