"""The session methods of Binance's WebSocket API, and its subscriptions to user data."""

import hmac
import json

import websockets.asyncio.client as ws

from oms.gateways.dialects.binance.session import METHODS
from oms.messages.enums import CredentialKind
from tests.support.documented import check, check_parameters
from tests.unit.gateways import credentials
from tests.unit.gateways.dialects.binance import binance_market_table as documented
from tests.unit.gateways.dialects.binance.test_binance_feeds import connect, receive
from tests.unit.gateways.served_api import RATES, ServedApi, order, play, secret_of

USERS = {"KEY1": credentials.U1, "KEY2": credentials.U2}
BY_SIGNATURE = "userDataStream.subscribe.signature"


def add_keys(served: ServedApi) -> None:
    """Give each user a key and one account."""
    credentials.take_account(served.venue, credentials.U1, 2)
    for key_id, user_id in USERS.items():
        kind, verifier = CredentialKind.API_KEY, key_id.encode()
        credentials.set_credential(served.venue, user_id, 3, kind, salt=b"1", verifier=verifier)


def signed(served: ServedApi, key_id: str, **more: object) -> dict[str, object]:
    now_ms = served.server._service.venue.requests.log_ns() // 1_000_000
    params = {"timestamp": now_ms, "apiKey": key_id} | more
    text = "&".join(f"{name}={value}" for name, value in sorted(params.items()))
    secret = secret_of(USERS[key_id], key_id)
    return params | {"signature": hmac.new(secret.encode(), text.encode(), "sha256").hexdigest()}


async def call(socket: ws.ClientConnection, method: str, **params: object) -> dict:
    """A response. A successful one is checked against the documented fields."""
    await socket.send(json.dumps({"id": "a", "method": method, "params": params}))
    response = await receive(socket, lambda message: "id" in message)
    if response["status"] == 200:
        check(response, documented.method_response(method.removeprefix("v3/")))
    return response


async def result(socket: ws.ClientConnection, method: str, **params: object) -> dict:
    return (await call(socket, method, **params))["result"]


async def subscription_of(socket: ws.ClientConnection, kind: str) -> int:
    """The subscription ID of the next event of that kind."""
    return (await receive(socket, lambda message: message["event"]["e"] == kind))["subscriptionId"]


def test_every_method_is_documented() -> None:
    check_parameters({name: one.parameters for name, one in METHODS.items()}, documented.METHODS)


def test_a_session_logs_on_subscribes_and_logs_out() -> None:
    async def scenario(served: ServedApi) -> None:
        add_keys(served)
        await served.log_in()
        async with connect(served, "ws-api/v3") as socket:
            assert await result(socket, "ping") == {}
            assert (await result(socket, "v3/time"))["serverTime"] > 0
            assert (await call(socket, "userDataStream.subscribe"))["error"]["code"] == -1002
            wrong = signed(served, "KEY1") | {"signature": "0" * 64}
            assert (await call(socket, "session.logon", **wrong))["error"]["code"] == -1022
            assert (await result(socket, "session.status"))["apiKey"] is None
            status = await result(
                socket, "session.logon", **signed(served, "KEY1", recvWindow=9000)
            )
            assert (status["apiKey"], status["userDataStream"]) == ("KEY1", False)
            assert status["connectedSince"] <= status["authorizedSince"] <= status["serverTime"]
            assert await result(socket, "userDataStream.subscribe") == {"subscriptionId": 0}
            assert (await call(socket, "userDataStream.subscribe"))["error"]["code"] == -2035
            assert (await result(socket, "session.status"))["userDataStream"] is True
            await served.call("POST", "/v1/orders", order("first"))
            assert await subscription_of(socket, "executionReport") == 0
            status = await result(socket, "session.logout")
            assert (status["apiKey"], status["userDataStream"]) == (None, False)
            assert await subscription_of(socket, "eventStreamTerminated") == 0
            await served.call("POST", "/v1/orders", order("second"))
            await socket.send(json.dumps({"id": 1, "method": "userDataStream.subscribe"}))
            assert (await receive(socket))["status"] == 401

    play(scenario)


def test_one_connection_follows_several_accounts_each_with_its_own_rights() -> None:
    async def scenario(served: ServedApi) -> None:
        add_keys(served)
        async with connect(served, "ws-api/v3") as socket:
            await call(socket, "session.logon", **signed(served, "KEY1"))
            await call(socket, BY_SIGNATURE, **signed(served, "KEY2"))
            await call(socket, "userDataStream.subscribe")
            credentials.change_other_things(served.venue)
            for number, subscription_id in ((1, 1), (2, 0)):
                await served.log_in(f"U{number}", f"P{number}")
                await served.call("POST", "/v1/orders", order("o", account=f"A{number}"))
                assert await subscription_of(socket, "executionReport") == subscription_id
            await call(socket, "session.logout")
            assert await result(socket, "session.subscriptions") == [{"subscriptionId": 0}]
            await call(socket, BY_SIGNATURE, **signed(served, "KEY1"))
            credentials.take_account(served.venue, credentials.U2, 2)
            assert await subscription_of(socket, "eventStreamTerminated") == 0
            answer = await call(socket, "userDataStream.unsubscribe", subscriptionId=0)
            assert answer["error"]["code"] == -2036
            assert await result(socket, "userDataStream.unsubscribe", subscriptionId=2) == {}
            assert await subscription_of(socket, "eventStreamTerminated") == 2
            assert await result(socket, "session.subscriptions") == []

    play(scenario)


def test_what_is_not_offered_gets_a_clear_error() -> None:
    async def scenario(served: ServedApi) -> None:
        async with connect(served, "ws-api/v3") as socket:
            assert "use the REST API" in (await call(socket, "depth"))["error"]["msg"]
            assert (await call(socket, "ping", color="red"))["error"]["code"] == -1104
            assert (await call(socket, "session.logon"))["error"]["code"] == -1102

    play(scenario)


def test_responses_report_the_rate_limit_unless_the_client_declines() -> None:
    async def scenario(served: ServedApi) -> None:
        async with connect(served, "ws-api/v3?returnRateLimits=false") as socket:
            assert "rateLimits" not in await call(socket, "ping")
            (limit,) = (await call(socket, "ping", returnRateLimits=True))["rateLimits"]
            assert limit["rateLimitType"] == "REQUEST_WEIGHT"
            while (response := await call(socket, "ping"))["status"] == 200:
                pass
            times = response["error"]["data"]
            assert (response["status"], times["retryAfter"] - times["serverTime"]) == (429, 1_000)

    play(scenario, rates=RATES | {"reads": 1})
