"""Binance's market streams send the documented events, and a client can keep a book from them."""

import asyncio
import json
import random
from collections.abc import Callable
from unittest.mock import Mock

import pytest
import websockets.asyncio.client as ws
from websockets.exceptions import InvalidStatus

from oms.gateways.api.schema.problems import Refusal
from oms.gateways.dialects.binance import feeds
from oms.gateways.dialects.binance.depth import DepthUpdates
from oms.gateways.itch.days import Days
from oms.messages.enums import Side
from tests.support.documented import check
from tests.unit.gateways.dialects.binance import binance_market_table as documented
from tests.unit.gateways.dialects.binance.test_binance_market import get, start_of_minute
from tests.unit.gateways.served_api import ServedApi, order, play
from tests.unit.gateways.traded_market import TradedMarket

SEED = 58


@pytest.fixture(autouse=True)
def short_periods(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(feeds, "SLOW_S", 0.05)
    monkeypatch.setattr(feeds, "FAST_S", 0.01)
    monkeypatch.setattr(feeds.PolledFeed, "period_s", 0.05)


def connect(served: ServedApi, path: str) -> ws.connect:
    return ws.connect(f"ws://127.0.0.1:{served.server.port}/binance/stream/{path}")


async def receive(socket: ws.ClientConnection, is_wanted: Callable = lambda _: True) -> dict:
    async with asyncio.timeout(60):
        while not is_wanted(message := json.loads(await socket.recv())):
            pass
    return documented.shortened(message)


async def send(socket: ws.ClientConnection, method: str, *params: object) -> dict:
    await socket.send(json.dumps({"method": method, "params": params, "id": 7}))
    return await receive(socket, lambda message: isinstance(message, dict) and "id" in message)


class LocalBook:
    """A book that is kept by the procedure in Binance's document."""

    def __init__(self, snapshot: dict) -> None:
        self.update_id = snapshot["lastUpdateId"]
        self.sides = {"b": dict(snapshot["bids"]), "a": dict(snapshot["asks"])}

    def apply(self, update: dict) -> None:
        if update["u"] <= self.update_id:
            return
        assert update["U"] <= self.update_id + 1
        self.update_id = update["u"]
        for name, side in self.sides.items():
            changed = side | dict(update[name])
            self.sides[name] = {price: qty for price, qty in changed.items() if qty != "0"}


def test_every_stream_sends_the_documented_fields() -> None:
    kinds = {name.partition("@")[2].partition("@")[0] for name in documented.STREAMS}
    assert {*feeds._LIVE, *feeds._STATISTICS, *feeds._PARTIAL_DEPTHS} <= kinds

    async def scenario(served: ServedApi) -> None:
        market = TradedMarket(served)
        market.trade("OAK", "100", 1)
        async with connect(served, f"stream?streams={'/'.join(documented.STREAMS)}") as socket:
            market.enter("OAK", (Side.BUY, 5, "99"), (Side.SELL, 5, "101"), (Side.BUY, 1, "101"))
            waiting = set(documented.STREAMS)
            while waiting:
                message = json.loads(await asyncio.wait_for(socket.recv(), 60))
                check(message, {"stream": str, "data": documented.STREAMS[message["stream"]]})
                waiting.discard(message["stream"])
            for name in documented.UNSUPPORTED_STREAMS:
                assert name in (await send(socket, "SUBSCRIBE", name))["error"]["msg"]

    play(scenario)


def test_an_update_continues_a_snapshot_from_any_moment_that_it_covers() -> None:
    print(f"seed {SEED}")
    rng = random.Random(SEED)

    async def scenario(served: ServedApi) -> None:
        market = TradedMarket(served)
        await served.log_in()
        updates = DepthUpdates(market.request.call.venue, "OAK")
        await updates.start()
        books, last_id = [], None
        for step in range(120):
            side = rng.choice((Side.BUY, Side.SELL))
            price = str(rng.randrange(97, 104))
            if step % 40 == 20:
                market.new_day()
            elif step == 50:
                market.auction("OAK", "100", 3)
            elif step == 70:
                await served.call("POST", "/v1/orders", order("g", time_in_force="GTC", price="90"))
            elif step == 110:
                market.split("OAK", 2, 1)
            else:
                market.enter("OAK", (side, rng.randrange(1, 3), price))
            snapshot = await get(served, "depth", symbol="OAK")
            books.append(LocalBook(snapshot))
            if step % 8 == 7:
                update = documented.shortened(json.loads(json.dumps(await updates.next_update())))
                assert last_id in {None, update["U"] - 1}
                last_id = update["u"]
                for book in books:
                    book.apply(update)
                    assert vars(book) == vars(books[-1])
        assert books[0].sides["b"]["45"] == "20"

    play(scenario)


def test_books_and_updates_continue_after_a_temporary_fault(monkeypatch) -> None:
    async def scenario(served: ServedApi) -> None:
        market = TradedMarket(served)
        market.enter("OAK", (Side.BUY, 1, "97"), (Side.BUY, 2, "99"))
        book = LocalBook(await get(served, "depth", symbol="OAK"))
        updates = DepthUpdates(market.request.call.venue, "OAK")
        await updates.start()
        with monkeypatch.context() as patch:
            patch.setattr(Days, "take", Mock(side_effect=MemoryError))
            market.enter("OAK", (Side.SELL, 5, "99"))
            while "books_fault" not in served.log.getvalue():  # noqa: ASYNC110
                await asyncio.sleep(0.01)
        book.apply(documented.shortened(json.loads(json.dumps(await updates.next_update()))))
        assert book.sides == {"b": {"97": "1"}, "a": {"99": "3"}}
        assert vars(book) == vars(LocalBook(await get(served, "depth", symbol="OAK")))
        served.log.truncate(served.log.seek(0))

    play(scenario)


@pytest.mark.parametrize(("pause_s", "loads"), [(3_600, 2), (0, 5)])
def test_a_lasting_fault_reloads_the_books_only_after_a_pause(monkeypatch, pause_s, loads) -> None:
    async def scenario(served: ServedApi) -> None:
        venue = TradedMarket(served).request.call.venue
        monkeypatch.setattr(Days, "hear", Mock(side_effect=MemoryError))
        for _ in range(5):
            with pytest.raises(Refusal):
                await venue.books.present(1)
        assert served.log.getvalue().count("books_fault") == loads
        served.log.truncate(served.log.seek(0))

    monkeypatch.setattr("oms.gateways.api.nodes.books.RELOAD_PAUSE_S", pause_s)
    play(scenario)


def test_both_speeds_give_the_whole_book_and_no_connection_affects_another() -> None:
    async def scenario(served: ServedApi) -> None:
        market = TradedMarket(served)
        names = ("oak@depth", "oak@depth@100ms")
        async with connect(served, "ws") as idle, connect(served, "stream") as socket:
            await send(idle, "SUBSCRIBE", *names)
            await send(idle, "UNSUBSCRIBE", *names)
            await send(socket, "SUBSCRIBE", *names)
            books = {name: LocalBook(await get(served, "depth", symbol="OAK")) for name in names}
            market.enter("OAK", *((Side.SELL, 2, str(price)) for price in range(101, 131)))
            served.venue.elect("n2")
            market.enter("OAK", (Side.BUY, 3, "102"))
            final = LocalBook(await get(served, "depth", symbol="OAK"))
            assert len(final.sides["a"]) == 29
            while any(book.update_id < final.update_id for book in books.values()):
                message = await receive(socket)
                books[message["stream"]].apply(message["data"])
            assert all(book.sides == final.sides for book in books.values())
            await send(idle, "SUBSCRIBE", "oak@depth5")
            partial = await receive(idle)
            assert partial == await get(served, "depth", symbol="OAK", limit=5)

    play(scenario)


def test_streamed_trades_and_aggregates_are_those_of_the_rest_api() -> None:
    async def scenario(served: ServedApi) -> None:
        market = TradedMarket(served)
        async with (
            connect(served, "ws/oak@trade") as one,
            connect(served, "ws/oak@aggTrade") as all_,
        ):
            market.auction("OAK", "100", 1, 2)
            market.trade("OAK", "101", 3, 4)
            market.trade("OAK", "101", 5, taker=Side.SELL)
            rows = await get(served, "aggTrades", symbol="OAK")
            assert [row["q"] for row in rows] == ["3", "7", "5"]
            for row in rows:
                assert row.items() < (await receive(all_)).items()
            for row in await get(served, "trades", symbol="OAK"):
                event = await receive(one)
                listed = [row[name] for name in ("id", "price", "qty", "time", "isBuyerMaker")]
                assert [event[letter] for letter in "tpqTm"] == listed

    play(scenario)


def test_each_candle_is_closed_once_with_its_final_values() -> None:
    async def scenario(served: ServedApi) -> None:
        market = TradedMarket(served)
        first_ms = start_of_minute(market)
        market.pass_time(1)
        async with connect(served, "ws/oak@kline_1m") as socket:
            market.trade("OAK", "100", 1, 2)
            candles = [(await receive(socket))["k"]]
            market.trade("OAK", "101", 4)
            market.pass_time(120)
            candles += [(await receive(socket))["k"] for _ in range(3)]
        assert [[one[letter] for letter in "txvnfL"] for one in candles] == [
            [first_ms, False, "3", 2, 1, 2],
            [first_ms, True, "7", 3, 1, 3],
            [first_ms + 60_000, True, "0", 0, -1, -1],
            [first_ms + 120_000, False, "0", 0, -1, -1],
        ]

    play(scenario)


def test_the_stream_of_all_tickers_repeats_only_those_that_changed() -> None:
    async def scenario(served: ServedApi) -> None:
        market = TradedMarket(served)
        async with connect(served, "ws/!miniTicker@arr") as socket:
            assert [one["s"] for one in await receive(socket)] == ["OAK", "ELM"]
            market.trade("ELM", "51", 2)
            assert [(one["s"], one["c"], one["q"]) for one in await receive(socket)] == [
                ("ELM", "51", "102")
            ]

    play(scenario)


def test_subscriptions_and_properties_are_managed_as_documented() -> None:
    async def scenario(served: ServedApi) -> None:
        market = TradedMarket(served)
        async with connect(served, "ws/elm@trade") as socket:
            names = ("oak@trade", "oak@aggTrade")
            assert await send(socket, "SUBSCRIBE", *names) == {"result": None, "id": 7}
            assert (await send(socket, "SUBSCRIBE", "oak@depth", "ash@depth"))["code"] == -1121
            await send(socket, "UNSUBSCRIBE", "oak@trade", "elm@trade")
            assert (await send(socket, "LIST_SUBSCRIPTIONS"))["result"] == ["oak@aggTrade"]
            assert (await send(socket, "GET_PROPERTY", "combined"))["result"] is False
            assert (await send(socket, "SET_PROPERTY", "combined", True))["result"] is None
            market.trade("ELM", "50", 1)
            market.trade("OAK", "100", 1)
            assert (await receive(socket))["stream"] == "oak@aggTrade"
            for request, code in (
                (("GET_PROPERTY", "color"), 0),
                (("SET_PROPERTY", "combined", "yes"), 1),
                (("SET_PROPERTY", 1, True), 2),
                (("GET_PROPERTY", "combined", True), 2),
                (("SUBSCRIBE", 1), 2),
                (("LISTEN",), 2),
            ):
                answer = await send(socket, *request)
                assert answer["code"] == answer["error"]["code"] == code

    play(scenario)


@pytest.mark.parametrize(
    ("path", "word"), [("ws/ash@trade", "ASH"), ("ws?timeUnit=MICROSECOND", "timeUnit")]
)
def test_a_refused_handshake_names_its_cause(path: str, word: str) -> None:
    async def scenario(served: ServedApi) -> None:
        with pytest.raises(InvalidStatus) as refused:
            await connect(served, path)
        assert word in json.loads(refused.value.response.body)["quorate"]["detail"]

    play(scenario)
