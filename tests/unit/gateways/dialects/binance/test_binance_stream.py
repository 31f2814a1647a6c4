"""Binance's streams: a book goes on behind its snapshot, and who signs hears of its own orders."""

import hmac
import json

import pytest
import websockets.asyncio.client as ws

from oms.gateways.api.streams import stream as api_stream
from oms.gateways.dialects.binance.klines import INTERVALS
from oms.gateways.dialects.binance.market import WORDS
from oms.messages.words import ORDER_EVENTS
from tests.unit.gateways.dialects.binance.binance_market_table import shortened
from tests.unit.gateways.dialects.binance.test_binance import KEY_ID, USER_ID, ask, with_others
from tests.unit.gateways.served_api import ServedApi, play, secret_of


def connect(served: ServedApi, path: str) -> ws.connect:
    return ws.connect(f"ws://127.0.0.1:{served.server.port}/binance/stream/{path}")


async def until(stream: ws.ClientConnection, **wanted: object) -> dict:
    """The first message with these fields."""
    while True:
        said = shortened(json.loads(await stream.recv()))
        if wanted.items() <= said.items():
            return said


async def buy(served: ServedApi, quantity: int) -> dict:
    order = {"symbol": "OAK", "side": "BUY", "type": "MARKET", "quantity": quantity}
    return (await ask(served, "POST", "/api/v3/order", **order)).body


def test_a_watched_book_is_the_snapshot_and_all_increments_behind_it() -> None:
    async def scenario(served: ServedApi) -> None:
        await with_others(served)
        async with connect(served, "ws") as stream:
            names = ["oak@depth@100ms", "oak@trade"]
            await stream.send(json.dumps({"method": "SUBSCRIBE", "params": names, "id": 1}))
            assert await until(stream, id=1) == {"id": 1, "result": None}
            book = shortened((await served.call("GET", "/binance/api/v3/depth?symbol=OAK")).body)
            known = book["lastUpdateId"]
            asks = dict(map(tuple, book["asks"]))
            for quantity in (1, 2):
                await buy(served, quantity)
                assert (await until(stream, e="trade"))["q"] == str(quantity)
                said = await until(stream, e="depthUpdate")
                assert said["U"] == known + 1
                known = said["u"]
                asks |= dict(map(tuple, said["a"]))
            book = shortened((await served.call("GET", "/binance/api/v3/depth?symbol=OAK")).body)
            assert book["lastUpdateId"] == known
            assert dict(map(tuple, book["asks"])) == asks == {"101": "497"}

    play(scenario)


def test_who_signs_hears_of_its_orders_and_nobody_else_does() -> None:
    async def scenario(served: ServedApi) -> None:
        await with_others(served)
        now = served.server._service.venue.requests.log_ns() // 1_000_000
        params = {"apiKey": KEY_ID, "timestamp": now}
        text = "&".join(f"{name}={value}" for name, value in params.items())
        async with connect(served, "ws-api/v3") as stream:
            for secret, status in (("another", 400), (secret_of(USER_ID, KEY_ID), 200)):
                params["signature"] = hmac.new(secret.encode(), text.encode(), "sha256").hexdigest()
                method = "userDataStream.subscribe.signature"
                await stream.send(json.dumps({"id": "a", "method": method, "params": params}))
                assert (await until(stream, id="a"))["status"] == status
            order = await buy(served, 3)
            reports = []
            while len(reports) < 2:
                event = (await until(stream, subscriptionId=0))["event"]
                reports += [event] if event["e"] == "executionReport" else []
            assert {one["i"] for one in reports} == {order["orderId"]}
            assert [(one["x"], one["l"], one["L"]) for one in reports] == [
                ("NEW", "0", "0"),
                ("TRADE", "3", "101"),
            ]

    play(scenario)


def test_a_stream_that_is_not_offered_is_refused_by_name() -> None:
    async def scenario(served: ServedApi) -> None:
        async with connect(served, "ws") as stream:
            await stream.send(b'{"method": "SUBSCRIBE", "params": ["oak@forceOrder"], "id": 2}')
            said = await until(stream, id=2)
            assert said["error"]["code"] == -1104
            assert "oak@forceOrder is not supported" in said["error"]["msg"]
            await stream.send(b'{"method": "SUBSCRIBE", "params": ["ack@kline_1m"], "id": 3}')
            assert (await until(stream, id=3))["error"]["code"] == -1121
            await stream.send(b"nonsense")
            assert (await until(stream, id=None))["error"]["code"] == 3

    play(scenario)


def test_candles_and_the_day_are_told_each_second() -> None:
    async def scenario(served: ServedApi) -> None:
        await with_others(served)
        await buy(served, 2)
        async with connect(served, "ws/oak@kline_1m/oak@ticker") as stream:
            assert (await until(stream, e="kline"))["k"]["v"] == "2"
            assert (await until(stream, e="24hrTicker"))["v"] == "2"
            await buy(served, 3)
            assert (await until(stream, e="kline"))["k"]["v"] == "5"
            assert (await until(stream, e="24hrTicker", v="5"))["c"] == "101"

    play(scenario)


def test_a_connection_has_as_many_streams_as_bots_open_on_one(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(api_stream, "SUBSCRIPTIONS_MAX", 1)  # of ours

    async def scenario(served: ServedApi) -> None:
        await with_others(served)
        candles = [f"{symbol}@kline_{one}" for symbol in ("oak", "elm") for one in INTERVALS]
        names = [*candles, "elm@trade", "elm@depth", "oak@trade"]
        async with connect(served, "ws") as stream:
            await stream.send(json.dumps({"method": "SUBSCRIBE", "params": names, "id": 1}))
            assert await until(stream, id=1) == {"id": 1, "result": None}
            await buy(served, 2)
            assert (await until(stream, e="trade"))["q"] == "2"

    play(scenario)


def test_every_event_of_an_order_has_a_word_or_is_known_to_have_none() -> None:
    assert set(WORDS.events) == set(ORDER_EVENTS.values())


@pytest.mark.parametrize("place", ["stream", "stream?streams=oak@trade"])
def test_combined_streams_name_themselves(place: str) -> None:
    async def scenario(served: ServedApi) -> None:
        await with_others(served)
        async with connect(served, place) as stream:
            request = {"method": "SUBSCRIBE", "params": ["oak@trade"], "id": 1}
            await stream.send(json.dumps(request))
            await until(stream, id=1)
            await buy(served, 1)
            said = shortened(json.loads(await stream.recv()))
            assert (said["stream"], said["data"]["q"]) == ("oak@trade", "1")

    play(scenario)
