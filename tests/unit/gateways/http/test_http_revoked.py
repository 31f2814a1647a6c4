"""A revoked password, public key or API key ends the WebSockets that it opened, and no others."""

import asyncio
import hmac
import json
from collections.abc import Callable

import pytest
import websockets.asyncio.client as ws
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from websockets.exceptions import ConnectionClosed

from oms.gateways.api.schema.problems import Refusal
from oms.gateways.dialects import key_secrets
from oms.messages.enums import CredentialKind
from tests.unit.gateways import credentials as c
from tests.unit.gateways import served_api
from tests.unit.gateways.http.test_http_stream import subscribe, until
from tests.unit.gateways.http.test_http_who import signed
from tests.unit.gateways.served_api import ServedApi, play, secret_of

KEYS = {"OLD": 3, "NEW": 4}  # the API keys of U2, with their places


async def close_code(socket: ws.ClientConnection) -> int:
    async with asyncio.timeout(30):
        try:
            while True:
                await socket.recv()
        except ConnectionClosed as closed:
            return closed.rcvd.code


@pytest.mark.parametrize("revoke", c.REVOCATIONS)
def test_a_revoked_password_voids_its_tokens_and_ends_their_streams(revoke: Callable) -> None:
    async def scenario(api: ServedApi) -> None:
        await api.log_in("U2", "P2")
        other = await api.stream()
        await api.log_in()
        api.token = (await api.call("POST", "/v1/tokens/renew")).body["token"]
        async with api.stream() as socket, other:
            await subscribe(socket)
            c.change_other_things(api.venue)
            await subscribe(socket, channel="account")
            revoke(api.venue)
            assert (await until(socket, "error"))[0]["code"] == "UNKNOWN_CREDENTIALS"
            assert await close_code(socket) == 4001
            assert (await api.call("POST", "/v1/tokens/renew")).status == 401
            await subscribe(other, account="A2")

    play(scenario)


def test_each_stream_depends_on_its_own_credential() -> None:
    """The user has two passwords and a public key, and each is removed in turn."""

    async def scenario(api: ServedApi) -> None:
        key = Ed25519PrivateKey.generate()
        public = key.public_key().public_bytes_raw()
        c.set_credential(api.venue, c.U1, 2, CredentialKind.ED25519, verifier=public)
        url = f"ws://127.0.0.1:{api.server.port}/v1/stream"
        headers = signed(api, key, ("GET", "/v1/stream", ""))
        sockets = {2: await ws.connect(url, additional_headers=headers)}
        await api.log_in()
        sockets[0] = await api.stream()
        c.set_password(api.venue, c.U1, 1, CredentialKind.PASSWORD, b"second")
        await api.log_in("U1", "second")
        sockets[1] = await api.stream()
        for place in (0, 2, 1):
            for socket in sockets.values():
                await subscribe(socket)
            c.remove(api.venue, c.U1, place)
            assert await close_code(sockets.pop(place)) == 4001

    play(scenario)


def test_a_channel_cannot_be_subscribed_again_without_the_permission() -> None:
    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        async with api.stream() as socket:
            await subscribe(socket)
            c.take_account(api.venue, c.U1, 1)
            assert (await until(socket, "error"))[0]["code"] == "NOT_ENTITLED"
            await socket.send(json.dumps({"op": "subscribe", "channel": "orders", "account": "A1"}))
            while (answer := json.loads(await socket.recv()))["type"] == "heartbeat":
                pass
            assert answer["type"] == "error"

    play(scenario)


async def ask(socket: ws.ClientConnection, **request: object) -> str:
    await socket.send(json.dumps(request))
    return await socket.recv(decode=True)


async def binance_account(api: ServedApi, key_id: str) -> ws.ClientConnection:
    socket = await ws.connect(f"ws://127.0.0.1:{api.server.port}/binance/stream/ws-api/v3")
    now = api.server._service.venue.requests.log_ns() // 1_000_000
    text = f"apiKey={key_id}&timestamp={now}".encode()
    signature = hmac.new(secret_of(c.U2, key_id).encode(), text, "sha256").hexdigest()
    params = {"apiKey": key_id, "timestamp": now, "signature": signature}
    answer = await ask(socket, id=1, method="userDataStream.subscribe.signature", params=params)
    while '"status"' not in answer:
        answer = await socket.recv()
    assert json.loads(answer)["status"] == 200
    return socket


async def binance_market(api: ServedApi, key_id: str) -> ws.ClientConnection:
    url = f"ws://127.0.0.1:{api.server.port}/binance/stream/ws/oak@trade"
    return await ws.connect(url, additional_headers={"x-mbx-apikey": key_id})


async def alpaca_account(api: ServedApi, key_id: str) -> ws.ClientConnection:
    socket = await ws.connect(f"ws://127.0.0.1:{api.server.port}/alpaca/stream")
    answer = await ask(socket, action="auth", key=key_id, secret=secret_of(c.U2, key_id))
    assert '"authorized"' in answer
    return socket


async def alpaca_market(api: ServedApi, key_id: str) -> ws.ClientConnection:
    socket = await ws.connect(f"ws://127.0.0.1:{api.server.port}/alpaca/v2/iex")
    await socket.recv()
    answer = await ask(socket, action="auth", key=key_id, secret=secret_of(c.U2, key_id))
    assert '"authenticated"' in answer
    return socket


def add_api_keys(api: ServedApi) -> None:
    for key_id, place in KEYS.items():
        kind = CredentialKind.API_KEY
        c.set_credential(api.venue, c.U2, place, kind, salt=b"1", verifier=key_id.encode())


def open_streams(api: ServedApi) -> int:
    return sum(not one.over.is_set() for one in api.server._service.streams._streams)


@pytest.mark.parametrize(
    "connect", [binance_account, binance_market, alpaca_account, alpaca_market]
)
def test_a_removed_api_key_ends_its_streams(connect: Callable) -> None:
    async def scenario(api: ServedApi) -> None:
        add_api_keys(api)
        old, new = await connect(api, "OLD"), await connect(api, "NEW")
        async with await binance_market(api, ""), new:  # an anonymous stream
            c.remove(api.venue, c.U2, 0)  # the user's password
            assert open_streams(api) == 3
            c.remove(api.venue, c.U2, KEYS["OLD"])
            assert await close_code(old) == 4001
            assert open_streams(api) == 2
            c.disable(api.venue, c.U2)
            assert await close_code(new) == 4001
            assert open_streams(api) == 1

    play(scenario)


@pytest.mark.parametrize(("is_removed", "code"), [(False, 4001), (True, 1001)])
def test_a_stream_ends_when_the_file_behind_its_secret_changes(
    monkeypatch: pytest.MonkeyPatch, *, is_removed: bool, code: int
) -> None:
    monkeypatch.setattr(key_secrets, "PERIOD_S", 0.01)

    def changed_secret_of(user_id: int, key_id: str) -> str:
        if key_id == "NEW":
            return secret_of(user_id, key_id)
        if is_removed:
            raise Refusal("UNAVAILABLE", "the file is missing")
        return "another secret"

    async def scenario(api: ServedApi) -> None:
        add_api_keys(api)
        async with await alpaca_account(api, "NEW"):
            old = await alpaca_account(api, "OLD")
            monkeypatch.setattr(served_api, "secret_of", changed_secret_of)
            assert await close_code(old) == code
            assert open_streams(api) == 1

    play(scenario)
