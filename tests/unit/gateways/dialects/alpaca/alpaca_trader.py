"""A client of Alpaca's Trading API that checks every response against the documented table."""

import asyncio
import json
import re
from contextlib import asynccontextmanager
from urllib.parse import urlencode

from tests.support.documented import check
from tests.unit.gateways.dialects.alpaca import alpaca_trading_table as table
from tests.unit.gateways.dialects.alpaca.test_alpaca import ask
from tests.unit.gateways.dialects.binance.test_binance import KEY_ID, USER_ID, give_key
from tests.unit.gateways.served_api import order, secret_of
from tests.unit.gateways.traded_market import TradedMarket

ACCOUNT_ID = 2  # It is the account of the user with the API key.
WAIT_S = 30


def endpoint_of(method, path):
    for name, endpoint in table.ENDPOINTS.items():
        if re.fullmatch(re.sub(r"\{\w+}", "[^/]+", name), f"{method} /v2{path}"):
            return endpoint
    raise AssertionError(f"{method} {path} is not in the table")


class AlpacaTrader:
    """The key's user trades by Alpaca's API, and another account trades by REST."""

    def __init__(self, served):
        self.served, self.market = served, TradedMarket(served)

    async def _send(self, method, path, parameters):
        self.served.venue.run()
        give_key(self.served)  # A change of the directory drops the key.
        if method in {"POST", "PATCH"}:
            return await ask(self.served, method, path, **parameters)
        return await ask(self.served, method, f"{path}?{urlencode(parameters)}")

    async def call(self, method, path, expect=200, **parameters):
        answer = await self._send(method, path, parameters)
        assert answer.status == expect, answer
        check(answer.body, table.ERROR if expect >= 400 else endpoint_of(method, path).response)
        return answer.body

    async def get(self, path, **parameters):
        return await self.call("GET", path, **parameters)

    async def error(self, method, path, expect=422, **parameters):
        return (await self.call(method, path, expect, **parameters))["message"]

    async def enter(self, side="buy", qty=10, limit_price=None, **more):
        kind = "market" if limit_price is None else "limit"
        entry = {"symbol": "OAK", "side": side, "qty": qty, "limit_price": limit_price}
        return await self.call(
            "POST", "/orders", **entry | {"type": kind, "time_in_force": "day"} | more
        )

    async def other_enters(self, side, qty, price, symbol="OAK"):
        await self.served.log_in()
        name = f"other-{self.served.venue.log_index}"
        body = order(name, symbol=symbol, side=side, price=str(price), order_qty=str(qty))
        answer = await self.served.call("POST", "/v1/orders", body)
        self.served.token = ""
        assert answer.status == 201, answer

    async def others_trade_at(self, price):
        for side in ("BUY", "SELL"):
            await self.other_enters(side, 1, price)

    @asynccontextmanager
    async def events(self, **parameters):
        """Open the server-sent events."""
        self.served.venue.run()
        give_key(self.served)
        port = self.served.server.port
        reader, writer = await asyncio.open_connection("127.0.0.1", port)
        writer.write(
            f"GET /alpaca/v2/events/trades?{urlencode(parameters)} HTTP/1.1\r\n"
            f"host: 127.0.0.1:{port}\r\napca-api-key-id: {KEY_ID}\r\n"
            f"apca-api-secret-key: {secret_of(USER_ID, KEY_ID)}\r\n\r\n".encode()
        )
        try:
            head = await asyncio.wait_for(reader.readuntil(b"\r\n\r\n"), WAIT_S)
            assert b"text/event-stream" in head, head
            yield TradeEvents(reader)
        finally:
            writer.close()


class TradeEvents:
    """Reads a chunked body of server-sent events."""

    def __init__(self, reader):
        self._reader = reader

    async def take(self, count=None, *, is_checked=True):
        """The next events, or without a count all until the body ends."""
        events = []
        async with asyncio.timeout(WAIT_S):
            while len(events) != count and (size := int(await self._reader.readline(), 16)):
                piece = await self._reader.readexactly(size + 2)
                if piece.startswith(b"data: "):
                    events.append(json.loads(piece.removeprefix(b"data: ")))
                    if is_checked:
                        check(events[-1], table.TRADE_EVENT)
        return events


def values(row, names):
    return tuple(row[name] for name in names.split())


def column(rows, name):
    return [row[name] for row in rows]
