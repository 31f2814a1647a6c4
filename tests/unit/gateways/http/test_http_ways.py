"""Short requests for plain paths are answered without the application: nobody sees a difference."""

import asyncio
import json
import re

import pytest

from oms.gateways.http import server
from oms.gateways.http.endpoint import Endpoint
from tests.unit.gateways.served_api import ServedApi, order, play, serve

MOVES = re.compile(rb'(?<=date: )[^\r]+|(?<=quorate-seq: )\d+|(?<=;r=)\d+|(?<="seq":")\d+')


def request(
    api: ServedApi, first: str, body: str = "", *lines: str, is_chunked: bool = False
) -> bytes:
    """A chunked request also repeats a header, which sends it through the application."""
    head = [first + " HTTP/1.1", f"Host: 127.0.0.1:{api.server.port}", *lines]
    if api.token:
        head.append(f"Authorization: Bearer {api.token}")
    data = body.encode("latin-1")
    if is_chunked:
        head += ["Transfer-Encoding: chunked", "X: 1", "X: 2"]
        data = b"%x\r\n%b\r\n" % (len(data), data) if data else b""
        data += b"0\r\n\r\n"
    elif data:
        head.append(f"Content-Length: {len(data)}")
    return "\r\n".join([*head, "", ""]).encode() + data


def test_both_ways_lead_to_the_same_answer(monkeypatch: pytest.MonkeyPatch) -> None:
    """Byte for byte, but for the numbers that go on."""
    by_app = []
    call = Endpoint.__call__

    async def counted(endpoint: Endpoint, *asgi: object) -> None:
        by_app.append(endpoint)
        await call(endpoint, *asgi)

    monkeypatch.setattr(Endpoint, "__call__", counted)
    cases = (
        ("GET /v1/accounts",),
        ("GET /v1/accounts?",),
        ("GET /v1/orders?account=A1&limit=2",),
        ("GET /v1/orders?account=A1&limit=2&limit=3",),
        ("GET /v1/orders?what=1",),
        ("GET /v1/orders/by-client-order-id",),
        ("GET /v1/instruments", "{}"),
        ("POST /v1/orders", "{"),
        ("POST /v1/orders", '{"symbol": "OAK"}'),
        ("POST /v1/orders", '{"symbol": "\xff"}'),
        ("POST /v1/tokens", '{"user": "U1"}'),
    )

    async def scenario(api: ServedApi) -> None:
        for is_known in (False, True):
            if is_known:
                await api.log_in()
            for first, *body in cases:
                lines = (*body, "Connection: close") if body else ("", "Connection: close")
                direct, other = [
                    MOVES.sub(b"", await api.raw(request(api, first, *lines, is_chunked=way)))
                    for way in (False, True)
                ]
                assert direct == other, first
                assert direct.startswith(b"HTTP/1.1 "), first

    play(scenario)
    assert len(by_app) == 2 * len(cases)


def test_requests_behind_one_another_are_answered_in_their_order() -> None:
    """Whichever way each of them goes, and however they are cut into pieces."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        ways = (False, True, False, False, True, True, False)
        names = [f"n{place}" for place in range(len(ways))]
        sent = b"".join(
            request(api, "POST /v1/orders", json.dumps(order(name)), is_chunked=is_chunked)
            for name, is_chunked in zip(names, ways, strict=True)
        )
        sent += request(api, "GET /v1/accounts", "", "Connection: close")
        answer = await api.raw(sent)
        found = re.findall(rb'"client_order_id":"(\w+)"', answer)
        assert found == [name.encode() for name in names], answer
        assert answer.count(b"HTTP/1.1 ") == len(ways) + 1

    play(scenario)


@pytest.mark.parametrize("is_chunked", [False, True])
def test_what_waits_when_the_gateway_stops_is_answered(
    monkeypatch: pytest.MonkeyPatch, *, is_chunked: bool
) -> None:
    """And its client hears that the connection ends."""
    monkeypatch.setattr(server, "STOP_WITHIN_S", 30.0)  # however slow the machine is

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        await api.call(
            "GET", "/v1/orders?account=A1"
        )  # the account is known: nothing else is asked
        api.venue.is_full = True  # the leader takes nothing
        sent = request(api, "POST /v1/orders", json.dumps(order("a")), is_chunked=is_chunked)
        asked = asyncio.ensure_future(api.raw(sent))
        while not api.server._state.tasks:  # noqa: ASYNC110 - nobody tells
            await asyncio.sleep(0.001)
        stopped = asyncio.ensure_future(api.server.close())
        await asyncio.sleep(0)
        assert not asked.done()
        api.venue.is_full = False
        answer = await asked
        assert answer.startswith(b"HTTP/1.1 201 "), answer
        assert b"\r\nconnection: close\r\n" in answer
        await stopped
        api.server = await serve(api.venue, api.log)

    play(scenario)
