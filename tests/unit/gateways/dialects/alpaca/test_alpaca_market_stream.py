"""Alpaca's market data stream in JSON and MessagePack, compared with `alpaca_market_table.py`."""

import asyncio
from collections import deque
from datetime import datetime

import msgspec
import pytest
import websockets.asyncio.client as ws

from oms.gateways.api.streams import client_stream, outbox
from oms.gateways.dialects import connection
from oms.gateways.dialects.alpaca import market_feed
from oms.messages.enums import Phase, Side
from tests.support.documented import check
from tests.unit.gateways.dialects.alpaca.alpaca_market_table import (
    CHANNELS,
    MESSAGES,
    REJECTED_CHANNELS,
)
from tests.unit.gateways.dialects.alpaca.test_alpaca import ask
from tests.unit.gateways.dialects.binance.test_binance import KEY_ID, USER_ID
from tests.unit.gateways.served_api import ServedApi, play, secret_of
from tests.unit.gateways.traded_market import with_api_key

AUTH = {"action": "auth", "key": KEY_ID, "secret": secret_of(USER_ID, KEY_ID)}
both_encodings = pytest.mark.parametrize("encoding", ["json", "msgpack"])


@pytest.fixture(autouse=True)
def _quick_heartbeats(monkeypatch) -> None:
    monkeypatch.setattr(outbox, "HEARTBEAT_S", 0.02)
    monkeypatch.setattr(client_stream, "FIRST_MESSAGE_WITHIN_S", 100)


def connect(served: ServedApi, encoding: str, path: str = "v2/iex") -> ws.connect:
    url = f"ws://127.0.0.1:{served.server.port}/alpaca/{path}"
    return ws.connect(url, additional_headers={"Content-Type": f"application/{encoding}"})


class Client:
    """Checks each message against the table."""

    def __init__(self, socket: ws.ClientConnection, encoding: str) -> None:
        self.socket, self.codec = socket, getattr(msgspec, encoding)
        self._rows: deque[dict] = deque()

    async def next(self) -> dict:
        if not self._rows:
            self._rows.extend(self.codec.decode(await asyncio.wait_for(self.socket.recv(), 60)))
        row = self._rows.popleft()
        if "t" in row and self.codec is msgspec.msgpack:
            row["t"] = datetime.isoformat(row["t"]).replace("+00:00", "Z")
        check(row, MESSAGES[row["T"]])
        return row

    async def values(self, names: str) -> list:
        row = await self.next()
        return [row.get(name) for name in names.split()]

    async def ask(self, **request: object) -> dict:
        await self.socket.send(self.codec.encode(request))
        return await self.next()

    async def start(self, **lists: list[str]) -> None:
        assert (await self.next())["msg"] == "connected"
        assert (await self.ask(**AUTH))["msg"] == "authenticated"
        assert (await self.ask(action="subscribe", **lists))["T"] == "subscription"


def test_the_table_has_every_channel() -> None:
    assert set(market_feed.CHANNELS) == set(CHANNELS)


@both_encodings
def test_requests_get_the_documented_confirmations_and_errors(encoding, monkeypatch) -> None:
    async def scenario(served: ServedApi) -> None:
        with_api_key(served)
        async with connect(served, encoding) as socket:
            client = Client(socket, encoding)
            await client.next()
            assert (await client.ask(action="subscribe", trades=["OAK"]))["code"] == 401
            assert (await client.ask(**AUTH | {"secret": "x"}))["msg"] == "auth failed"
            assert (await client.ask(**AUTH))["msg"] == "authenticated"
            assert (await client.ask(**AUTH))["code"] == 403
            await socket.send(b"\xc1")
            assert await client.values("code msg") == [400, "invalid syntax"]
            for request, code in (
                ({"action": "listen"}, 400),
                ({"trades": "OAK"}, 400),
                ({"quotes": ["ELM"], "trades": ["ASH"]}, 400),
                ({"quotes": ["*"]}, 405),
                *(({"quotes": ["ELM"], name: ["OAK"]}, 410) for name in REJECTED_CHANNELS),
            ):
                assert (await client.ask(**{"action": "subscribe"} | request))["code"] == code

            unused = dict.fromkeys(REJECTED_CHANNELS) | {"quotes": None, "dailyBars": []}
            assert await client.ask(action="subscribe", trades=["OAK"], bars=["*"], **unused) == {
                "T": "subscription",
                "trades": ["OAK"],
                "quotes": [],
                "bars": ["*"],
                "corrections": ["OAK"],
                "cancelErrors": ["OAK"],
            }
            left = await client.ask(action="unsubscribe", trades=["OAK"], bars=["*"], **unused)
            assert left == {"T": "subscription", "trades": [], "quotes": [], "bars": []}
            assert (await client.ask(action="subscribe", quotes=["ELM"]))["quotes"] == ["ELM"]

    monkeypatch.setattr(connection, "STREAMS_MAX", 1)
    play(scenario)


def test_a_client_that_does_not_authenticate_is_disconnected(monkeypatch) -> None:
    async def scenario(served: ServedApi) -> None:
        async with connect(served, "json") as socket:
            assert [msgspec.json.decode(text)[0]["msg"] async for text in socket] == [
                "connected",
                "auth timeout",
            ]

    monkeypatch.setattr(client_stream, "FIRST_MESSAGE_WITHIN_S", 0)
    play(scenario)


@both_encodings
def test_trades_quotes_busts_and_halts_are_sent_for_the_subscribed_symbols(encoding) -> None:
    async def scenario(served: ServedApi) -> None:
        market = with_api_key(served)
        async with connect(served, encoding, "v2/sip") as socket:
            client = Client(socket, encoding)
            await client.start(trades=["OAK"], quotes=["ELM"], statuses=["*"])
            market.trade("OAK", "100", 3)
            trade = await client.next()
            latest = (await ask(served, "GET", "/stocks/OAK/trades/latest")).body["trade"]
            if encoding == "msgpack":  # Python's times have only microseconds.
                latest["t"] = datetime.fromisoformat(latest["t"]).isoformat().replace("+00:00", "Z")
            assert trade == {"T": "t", "S": "OAK"} | latest
            market.bust(trade["i"])
            assert await client.values("T i p s") == ["x", trade["i"], 100, 3]
            market.enter("ELM", (Side.BUY, 5, "49"))
            assert await client.values("T S bp bs ap as") == ["q", "ELM", 49, 5, 0, 0]

            market.set_phase("OAK", Phase.HALTED)
            assert await client.values("T S sc") == ["s", "OAK", "H"]
            market.auction("OAK", "101", 2, 4)
            assert await client.values("T sc") == ["s", "Q"]
            assert await client.values("T s c") == ["t", 6, ["@", "X"]]
            assert await client.values("T sc") == ["s", "T"]

            await client.ask(action="unsubscribe", trades=["OAK"])
            market.auction("OAK", "101", 1)  # It ends no halt, and its trade is not wanted.
            market.enter("ELM", (Side.BUY, 1, "49"))
            assert await client.values("T bs") == ["q", 6]

    play(scenario)


@both_encodings
def test_bars_are_sent_when_their_minute_is_over_and_again_after_a_bust(encoding) -> None:
    async def scenario(served: ServedApi) -> None:
        market = with_api_key(served)
        market.trade("OAK", "99", 1)
        market.pass_time(60)
        async with connect(served, encoding) as socket:
            client = Client(socket, encoding)
            await client.start(bars=["*"], dailyBars=["OAK"], updatedBars=["OAK"])
            market.trade("OAK", "100", 3)
            market.trade("OAK", "104", 1)
            market.pass_time(60)
            bar = await client.next()
            latest = (await ask(served, "GET", "/stocks/OAK/bars/latest")).body["bar"]
            assert bar == {"T": "b", "S": "OAK"} | latest
            assert (bar["v"], bar["n"], bar["vw"]) == (4, 2, 101)
            assert await client.values("T t o v") == ["d", "2026-09-21T00:00:00Z", 99, 5]
            market.bust(market.last_match_id())
            assert await client.values("T t c v") == ["u", bar["t"], 100, 3]
            market.new_day()
            market.trade("ELM", "50", 7)
            market.pass_time(60)
            assert await client.values("T S v") == ["b", "ELM", 7]

    play(scenario)


def test_a_wildcard_includes_an_instrument_that_is_listed_later() -> None:
    async def scenario(served: ServedApi) -> None:
        market = with_api_key(served)
        async with connect(served, "json") as socket:
            client = Client(socket, "json")
            await client.start(statuses=["*"])
            market.list_instrument("ASH")
            receiving = asyncio.ensure_future(client.values("T S"))
            while not receiving.done():
                market.set_phase("ASH", Phase.CONTINUOUS)
                market.set_phase("ASH", Phase.HALTED)
                await asyncio.wait([receiving], timeout=0.05)
            assert receiving.result() == ["s", "ASH"]

    play(scenario)


@both_encodings
def test_the_account_stream_sends_only_what_the_client_listens_to(encoding) -> None:
    codec = getattr(msgspec, encoding)
    order = {"symbol": "OAK", "side": "buy", "type": "limit", "time_in_force": "day", "qty": "1"}

    async def scenario(served: ServedApi) -> None:
        with_api_key(served)
        async with connect(served, encoding, "stream") as socket:

            async def listen(*streams: str) -> dict:
                await socket.send(codec.encode({"action": "listen", "data": {"streams": streams}}))
                return codec.decode(await socket.recv())["data"]

            early = await listen("trade_updates")
            assert (early["status"], early["action"]) == ("unauthorized", "listen")
            await socket.send(codec.encode(AUTH))
            await socket.recv()
            assert await listen("trade_updates", "weather") == {"streams": ["trade_updates"]}
            assert await listen() == {"streams": []}
            await ask(served, "POST", "/orders", **order, limit_price="90")
            assert await listen("trade_updates") == {"streams": ["trade_updates"]}
            await ask(served, "POST", "/orders", **order, limit_price="91")
            assert codec.decode(await socket.recv())["data"]["order"]["limit_price"] == "91"

    play(scenario)
