"""Alpaca's streams: an account's orders as JSON, prices as JSON or as MessagePack."""

import json

import websockets.asyncio.client as ws

from oms.gateways.api.queries.account_queries import AccountQueries
from oms.gateways.api.schema import contract as c
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.dialects.alpaca.words import WORDS
from oms.messages.words import ORDER_EVENTS
from tests.unit.gateways.dialects.alpaca.test_alpaca import ORDER, ask
from tests.unit.gateways.dialects.binance.test_binance import KEY_ID, USER_ID, with_others
from tests.unit.gateways.served_api import ServedApi, play, secret_of

KEY = {"key": KEY_ID, "secret": secret_of(USER_ID, KEY_ID)}


def connect(served: ServedApi, path: str, kind: str = "application/json") -> ws.connect:
    url = f"ws://127.0.0.1:{served.server.port}/alpaca/{path}"
    return ws.connect(url, additional_headers={"Content-Type": kind})


async def buy(served: ServedApi, **said: object) -> dict:
    return (await ask(served, "POST", "/orders", **ORDER | {"type": "market"} | said)).body


def test_an_account_hears_of_its_orders_once_it_has_proved_itself() -> None:
    async def scenario(served: ServedApi) -> None:
        await with_others(served)
        async with connect(served, "stream/") as stream:

            async def said(**request: object) -> dict:
                await stream.send(json.dumps(request))
                return await received()

            async def received() -> dict:
                frame = await stream.recv()
                assert isinstance(frame, bytes)  # Alpaca sends its JSON in binary frames.
                return json.loads(frame)["data"]

            listen = {"action": "listen", "data": {"streams": ["trade_updates"]}}
            assert (await said(**listen))["status"] == "unauthorized"
            proof = {"key_id": KEY_ID, "secret_key": "another"}
            assert (await said(action="authenticate", data=proof))["status"] == "unauthorized"
            proof["secret_key"] = KEY["secret"]
            assert (await said(action="authenticate", data=proof))["status"] == "authorized"
            assert (await said(**listen)) == {"streams": ["trade_updates"]}
            order = await buy(served, qty="3")
            new, fill = [await received() for _ in range(2)]
            assert (new["event"], fill["event"], fill["position_qty"]) == ("new", "fill", "1000003")
            assert new["order"]["id"] == fill["order"]["id"] == order["id"]
            assert (fill["price"], fill["qty"]) == ("101", "3")
            await buy(served, type="limit", qty="2", limit_price="90", time_in_force="ioc")
            events = [json.loads(await stream.recv())["data"]["event"] for _ in range(2)]
            assert events == ["new", "canceled"]

    play(scenario)


def test_a_fill_is_told_as_soon_as_a_node_answers(monkeypatch) -> None:
    """Between two leaders nobody may know what the account has."""
    account, silent = AccountQueries.read, [Refusal("UNAVAILABLE", "no node answers")] * 2

    async def account_at_last(queries: AccountQueries, account_id: int, min_seq: int) -> c.Account:
        if silent:
            raise silent.pop()
        return await account(queries, account_id, min_seq)

    async def scenario(served: ServedApi) -> None:
        await with_others(served)
        async with connect(served, "stream") as stream:
            await stream.send(json.dumps({"action": "auth"} | KEY))
            await stream.send(json.dumps({"action": "listen"}))
            monkeypatch.setattr(AccountQueries, "read", account_at_last)
            await buy(served, qty="3")
            while (said := json.loads(await stream.recv())["data"]).get("event") != "fill":
                pass
            assert (said["position_qty"], silent) == ("1000003", [])

    play(scenario)


def test_every_event_of_an_order_has_a_word_or_is_known_to_have_none() -> None:
    assert set(WORDS.letters["updates"]) == set(ORDER_EVENTS.values())
