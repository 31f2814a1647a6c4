"""The documented order of messages in each WebSocket protocol, while every stream has to wait."""

import asyncio
import json
from functools import partial

import pytest

from oms.gateways.api.streams import outbox, stream
from oms.gateways.api.streams.turns import Pacing, Turns
from oms.gateways.dialects.binance import feeds
from oms.messages.enums import Side
from tests.unit.gateways.dialects.alpaca import test_alpaca_market_stream as alpaca
from tests.unit.gateways.dialects.binance.test_binance_feeds import (
    LocalBook,
    connect,
    receive,
    send,
)
from tests.unit.gateways.dialects.binance.test_binance_market import get
from tests.unit.gateways.served_api import order, play
from tests.unit.gateways.traded_market import TradedMarket, with_api_key


@pytest.fixture(autouse=True, params=["by task", "without task"])
def _slow_turns(monkeypatch, request):
    def crowded(is_trading):
        pacing = Pacing(is_trading)
        pacing.batch_writes = Turns(per_s=30, burst=0)
        return pacing

    if request.param == "by task":
        monkeypatch.setattr(outbox.Outbox, "_write_without_task", lambda _: False)
    monkeypatch.setattr(stream, "Pacing", crowded)
    monkeypatch.setattr(outbox, "HEARTBEAT_S", 0.01)
    monkeypatch.setattr(feeds, "FAST_S", 0.01)
    monkeypatch.setattr(feeds.PolledFeed, "period_s", 0.03)


def test_events_precede_the_heartbeat_the_account_and_the_confirmation_that_include_them():
    async def scenario(served):
        await served.log_in()
        seqs, held, trade_count = {}, 1_000_000, 0

        def check(is_last, message):
            nonlocal held, trade_count
            match message["type"]:
                case "subscribed" if message["channel"] != "account:A1":
                    seqs[message["channel"]] = message["seq"]
                case "unsubscribed":
                    del seqs[message["channel"]]
                case "heartbeat":
                    assert message["seqs"] == seqs
                case "event":
                    assert int(message["seq"]) == int(seqs[message["channel"]]) + 1
                    seqs[message["channel"]] = message["seq"]
                    held += int(message.get("last_qty") or 0)
                    trade_count += message["event"] == "TRADE"
                case "account":
                    assert position(message) <= held
            return is_last(message)

        def position(message):
            return int(message["account"]["positions"][0]["qty"]) if "account" in message else 0

        async with served.stream() as socket:
            request = {"op": "subscribe", "account": "A1", "symbol": "OAK"}
            for channel in ("market", "orders", "account"):
                await socket.send(json.dumps(request | {"channel": channel}))
            await receive(socket, partial(check, position))
            for number in range(10):
                await served.call("POST", "/v1/orders", order(f"b{number}"))
                sale = order(f"s{number}", account="A2", side="SELL")
                await served.call("POST", "/v1/orders", sale)
            await receive(socket, partial(check, lambda one: position(one) == 1_000_100))
            await served.call("POST", "/v1/orders", order("last", account="A2"))
            await socket.send(json.dumps(request | {"op": "unsubscribe", "channel": "market"}))
            for kind in ("unsubscribed", "heartbeat"):
                await receive(socket, partial(check, lambda one, kind=kind: one["type"] == kind))
            assert trade_count == 10

    play(scenario)


def test_binance_subscribers_share_a_feed_in_their_own_forms_and_leave_separately():
    async def scenario(served):
        market = TradedMarket(served)
        async with connect(served, "ws/oak@aggTrade") as raw, connect(served, "stream") as wrapped:
            await send(wrapped, "SUBSCRIBE", "oak@aggTrade")
            market.trade("OAK", "100", 1, 2, 3)
            event = await receive(raw)
            assert event["q"] == "6"
            assert await receive(wrapped) == {"stream": "oak@aggTrade", "data": event}
            await send(raw, "UNSUBSCRIBE", "oak@aggTrade")
            market.trade("OAK", "100", 7)
            assert (await receive(wrapped))["data"]["q"] == "7"
            await raw.send(json.dumps({"method": "LIST_SUBSCRIPTIONS", "id": 1}))
            assert await receive(raw) == {"result": [], "id": 1}
            await send(wrapped, "UNSUBSCRIBE", "oak@aggTrade")
            assert not served.server._service.venue._interests().instrument_ids

    play(scenario)


@pytest.mark.parametrize("name", ["oak@kline_1d", "!miniTicker@arr"])
def test_only_a_later_binance_subscriber_gets_the_unchanged_state(name):
    def state(event):
        return event["k"] if isinstance(event, dict) else [(one["s"], one["c"]) for one in event]

    async def scenario(served):
        market = TradedMarket(served)
        market.trade("OAK", "100", 1)
        market.pass_time(1)
        async with connect(served, f"ws/{name}") as first:
            expected = state(await receive(first))
            async with connect(served, f"ws/{name}") as later:
                assert state(await receive(later)) == expected
            await first.send(json.dumps({"method": "LIST_SUBSCRIPTIONS", "id": 1}))
            assert await receive(first) == {"result": [name], "id": 1}

    play(scenario)


def test_binance_subscribers_that_join_a_running_depth_stream_keep_exact_books():
    async def scenario(served):
        market, books = TradedMarket(served), {}
        for number in range(5):
            socket = await connect(served, "ws/oak@depth@100ms")
            books[socket] = LocalBook(await get(served, "depth", symbol="OAK"))
            market.enter("OAK", (Side.BUY, 1, f"99.0{number}"))
        final = LocalBook(await get(served, "depth", symbol="OAK"))
        assert len(final.sides["b"]) == 5
        for socket, book in books.items():
            while book.update_id < final.update_id:
                book.apply(await receive(socket))
            assert book.sides == final.sides
        await asyncio.gather(*(one.close() for one in books))

    play(scenario)


def test_alpaca_subscribers_get_waiting_trades_in_their_encodings_before_a_confirmation():
    async def scenario(served):
        market = with_api_key(served)
        async with alpaca.connect(served, "json") as one, alpaca.connect(served, "msgpack") as two:
            clients = alpaca.Client(one, "json"), alpaca.Client(two, "msgpack")
            for client in clients:
                await client.start(trades=["OAK"])
            market.trade("OAK", "100", 1, 2)
            for client in clients:
                assert (await client.ask(action="subscribe", quotes=["OAK"]))["s"] == 1
                assert await client.values("T s") == ["t", 2]
                assert await client.values("T quotes") == ["subscription", ["OAK"]]

    play(scenario)
