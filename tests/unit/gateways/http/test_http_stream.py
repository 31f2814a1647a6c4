"""Streams over WebSocket: complete, numbered, resumable; a sign of life each second."""

import asyncio
import json

import pytest
import websockets
from websockets.asyncio.client import ClientConnection

from oms.gateways.api import describe
from oms.gateways.api.schema import contract
from oms.gateways.itch.days import Days
from oms.messages.admin_commands import Grant
from oms.messages.enums import Phase
from oms.messages.order import Happened
from tests.unit.gateways.http.test_http_instruments import Administrator
from tests.unit.gateways.http.test_http_who import administrator
from tests.unit.gateways.served_api import ServedApi, order, play


async def until(socket: ClientConnection, kind: str, count: int = 1) -> list[dict]:
    """The next messages of a kind."""
    found: list[dict] = []
    while len(found) < count:
        said = json.loads(await asyncio.wait_for(socket.recv(), 10))
        assert said["type"] != "error" or kind == "error", said
        if said["type"] == kind:
            found.append(said)
    return found


async def subscribe(socket: ClientConnection, **asked: str) -> dict:
    """The answer."""
    await socket.send(json.dumps({"op": "subscribe", "channel": "orders", "account": "A1"} | asked))
    return (await until(socket, "subscribed"))[0]


def test_a_stream_is_complete_and_goes_on_where_it_was_cut() -> None:
    """At a gateway that has never heard of the account before, too."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        async with api.stream() as socket:
            start = int((await subscribe(socket))["seq"])
            for number in range(5):
                await api.call("POST", "/v1/orders", order(f"x-{number}"))
            events = await until(socket, "event", 5)
        assert [int(one["seq"]) for one in events] == list(range(start + 1, start + 6))
        assert [one["order"]["client_order_id"] for one in events] == [f"x-{n}" for n in range(5)]
        await api.call("POST", "/v1/orders", order("x-5"))
        async with api.stream() as socket:
            assert (await subscribe(socket, after=events[2]["seq"]))["seq"] == events[2]["seq"]
            again = await until(socket, "event", 3)
        assert again[:2] == events[3:]
        assert again[2]["order"]["client_order_id"] == "x-5"

    play(scenario)


def test_the_past_comes_from_a_node_where_the_gateway_has_none() -> None:
    """Each event shows the order as it stood then, not as it stands now."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        made = (await api.call("POST", "/v1/orders", order("x-0"))).body
        await api.call("PATCH", f"/v1/orders/{made['order_id']}", {"order_qty": "5"})
        await api.call("DELETE", f"/v1/orders/{made['order_id']}")
        async with api.stream() as socket:
            assert (await subscribe(socket, after="0"))["seq"] == "0"
            events = await until(socket, "event", 3)
            await api.call("POST", "/v1/orders", order("x-1"))
            events += await until(socket, "event")
        assert [one["seq"] for one in events] == ["1", "2", "3", "4"]
        assert [one["event"] for one in events] == ["ACCEPTED", "REPLACED", "CANCELED", "ACCEPTED"]
        assert [one["order"]["leaves_qty"] for one in events] == ["10", "5", "0", "10"]

    play(scenario)


def test_market_and_depth() -> None:
    """Trades, best prices, and the whole book."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        async with api.stream() as socket:
            await subscribe(socket, channel="market", symbol="OAK")
            await subscribe(socket, channel="depth", symbol="OAK")
            assert (await until(socket, "depth"))[0]["bids"] == []
            await api.call("POST", "/v1/orders", order("x-1"))
            assert (await until(socket, "event"))[0]["bid_price"] == "99"
            assert (await until(socket, "depth"))[0]["bids"] == [["99", "10"]]
            await api.call("POST", "/v1/orders", order("x-2", side="SELL", account="A2"))
            events = await until(socket, "event", 2)
            assert {one["event"] for one in events} == {"TRADE", "TOP"}
        trades = (await api.call("GET", "/v1/instruments/OAK/trades")).body["trades"]
        assert [(one["price"], one["qty"]) for one in trades] == [("99", "10")]
        assert (await api.call("GET", "/v1/instruments/OAK")).body["last_price"] == "99"

    play(scenario)


def test_depth_is_what_the_publishers_tell() -> None:
    """From orders of before, too; what waits for a call alone is hidden; a new day begins anew."""

    async def scenario(api: ServedApi) -> None:
        async def bids(socket: ClientConnection) -> list[list[str]]:
            return (await until(socket, "depth"))[0]["bids"]

        await api.log_in()
        await api.call("POST", "/v1/orders", order("x-1"))
        await api.call("POST", "/v1/orders", order("x-2", is_hidden=True))
        async with api.stream() as socket:
            await subscribe(socket, channel="depth", symbol="OAK")
            assert await bids(socket) == [["99", "10"]]
            Administrator(api).set_phase(Phase.CLOSING_AUCTION)
            at_the_close = order("x-3", price="98.00", time_in_force="AT_THE_CLOSE")
            assert (await api.call("POST", "/v1/orders", at_the_close)).status == 201
            await api.call("POST", "/v1/orders", order("x-4", price="97.00"))
            assert await bids(socket) == [["99", "10"], ["97", "10"]]
            api.new_day()
            assert await bids(socket) == []

    play(scenario)


def test_a_fault_in_the_books_ends_nothing_else(monkeypatch: pytest.MonkeyPatch) -> None:
    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        async with api.stream() as socket:
            await subscribe(socket, channel="depth", symbol="OAK")
            await until(socket, "depth")
            monkeypatch.setattr("oms.gateways.api.nodes.books.RELOAD_PAUSE_S", 3_600)
            monkeypatch.setattr(Days, "hear", lambda *_: 1 // 0)
            await subscribe(socket)
            assert (await api.call("POST", "/v1/orders", order("x-1"))).status == 201
            assert (await until(socket, "event"))[0]["event"] == "ACCEPTED"
            # The subscription causes one reload, which also fails.
            while api.log.getvalue().count("books_fault") < 2:  # noqa: ASYNC110
                await asyncio.sleep(0.01)
        assert api.log.getvalue().count("books_fault") == 2
        api.log.truncate(api.log.seek(0))  # no other test may have one

    play(scenario)


def test_a_quiet_stream_says_that_it_lives() -> None:
    """With the last numbers, so that a missed message is seen."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        async with api.stream() as socket:
            seq = (await subscribe(socket))["seq"]
            beats = await until(socket, "heartbeat", 2)
        assert beats[-1]["seqs"] == {"orders:A1": seq}

    play(scenario)


BAD_WISHES = [
    ("no", "MALFORMED"),
    ("{}", "MALFORMED"),
    ('{"op": "subscribe", "channel": "orders"}', "MALFORMED"),
    ('{"op": "subscribe", "channel": "orders", "account": "A9"}', "NOT_ENTITLED"),
    ('{"op": "subscribe", "channel": "orders", "account": "A1", "after": "999"}', "NOT_FOUND"),
    ('{"op": "subscribe", "channel": "market", "symbol": "oak"}', "NOT_FOUND"),
    ('{"op": "subscribe", "channel": "depth", "symbol": "OAC"}', "NOT_FOUND"),
]


def test_a_wrong_wish_is_answered_and_the_stream_goes_on() -> None:
    """The likely symbol is named."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        async with api.stream() as socket:
            for text, code in BAD_WISHES:
                await socket.send(text)
                said = (await until(socket, "error"))[0]
                assert said["code"] == code, (text, said)
                if "oak" in text.lower():
                    assert "OAK" in said["detail"]
            await subscribe(socket)

    play(scenario)


def test_a_channel_is_left() -> None:
    """This is confirmed, and nothing more follows."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        async with api.stream() as socket:
            await subscribe(socket)
            wish = {"op": "unsubscribe", "channel": "orders", "account": "A1"}
            await socket.send(json.dumps(wish))
            assert (await until(socket, "unsubscribed"))[0]["channel"] == "orders:A1"
            await api.call("POST", "/v1/orders", order("x-1"))
            assert (await until(socket, "heartbeat"))[0]["seqs"] == {}

    play(scenario)


def test_a_wrong_address_is_explained() -> None:
    """As by HTTP, before the connection is open."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        port = api.server.port
        for url, status, text in (
            (f"ws://127.0.0.1:{port}/ws/oak@trade", 404, "/v1/stream"),
            (f"ws://127.0.0.2:{port}/v1/stream", 403, "127.0.0.2"),
        ):
            with pytest.raises(websockets.InvalidStatus) as refused:
                await websockets.connect(url, host="127.0.0.1")
            response = refused.value.response
            assert response.status_code == status
            assert text in json.loads(response.body)["detail"]

    play(scenario)


def test_who_is_nobody_is_told_why_as_by_http() -> None:
    """A browser cannot read why a handshake failed, and hears nothing unless the subprotocol that
    it has offered is accepted.
    """

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        over = api.token
        api.pass_time(901 * 1_000_000_000)
        url = f"ws://127.0.0.1:{api.server.port}/v1/stream"
        for token in (over, "nobody"):
            api.token = token
            said = await api.call("GET", "/v1/accounts")
            for stream in (api.stream(), websockets.connect(url, subprotocols=["quorate", token])):
                async with stream as socket:
                    assert socket.subprotocol in {None, "quorate"}
                    assert (socket.subprotocol is None) == (
                        "Authorization" in socket.request.headers
                    )
                    (error,) = await until(socket, "error")
                    assert error["code"] == said.body["code"] == "UNKNOWN_CREDENTIALS"
                    assert error["detail"] == said.body["detail"]
                    with pytest.raises(websockets.ConnectionClosed) as found:
                        await socket.recv()
                    assert found.value.rcvd.code == 4001

    play(scenario)


def test_a_right_that_is_taken_away_ends_the_channel() -> None:
    """At once; the connection stays."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        async with api.stream() as socket:
            await subscribe(socket)
            api.venue.apply([Grant(*next(administrator(api)), 2, 1, 0)])
            assert (await until(socket, "error"))[0]["code"] == "NOT_ENTITLED"
            await subscribe(socket, account="A2")

    play(scenario)


def test_a_fault_in_one_channel_ends_that_one_alone(monkeypatch: pytest.MonkeyPatch) -> None:
    """Its subscribers are disconnected and resume from their last number; others are unaffected."""
    tell = describe.order_event

    def fail_for_a1(happened: Happened, *names: object) -> contract.OrderEvent:
        if happened.order.account_id == 1:
            raise LookupError("on purpose")
        return tell(happened, *names)

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        async with api.stream() as one, api.stream() as other:
            after = (await subscribe(one))["seq"]
            await subscribe(other, account="A2")
            monkeypatch.setattr(describe, "order_event", fail_for_a1)
            assert (await api.call("POST", "/v1/orders", order("a"))).status == 201
            with pytest.raises(websockets.ConnectionClosed):
                await until(one, "event")
            assert one.close_code == 1011
            monkeypatch.undo()
            assert (await api.call("POST", "/v1/orders", order("b", account="A2"))).status == 201
            assert (await until(other, "event"))[0]["order"]["client_order_id"] == "b"
        async with api.stream() as one:
            await subscribe(one, after=after)
            assert (await until(one, "event"))[0]["order"]["client_order_id"] == "a"
            by_name = "/v1/orders/by-client-order-id?client_order_id=a"
            assert (await api.call("DELETE", by_name)).body["ord_status"] == "CANCELED"
            assert (await until(one, "event"))[0]["event"] == "CANCELED"
        assert "on purpose" in api.log.getvalue()
        api.log.truncate(0)  # it was wanted

    play(scenario)
