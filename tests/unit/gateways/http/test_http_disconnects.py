"""How the HTTP gateway's connections end: by the client's reset, or by the gateway's stop."""

import asyncio
import json
import socket
import struct

import pytest
from websockets.asyncio.client import connect
from websockets.frames import CloseCode, Frame, Opcode

from tests.support.disconnects import assert_is_disconnected
from tests.unit.gateways.http.test_http_ways import request
from tests.unit.gateways.served_api import order, play, serve

STREAM_PATHS = ("/v1/stream", "/binance/ws/oak@trade", "/alpaca/stream", "/alpaca/v2/iex")
UPGRADE = (
    "Connection: Upgrade",
    "Upgrade: websocket",
    "Sec-WebSocket-Version: 13",
    "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==",
)


def reset_on_close(sock):
    sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))


async def run_turns(turns):
    for _ in range(turns):
        await asyncio.sleep(0)


def collect_loop_errors():
    errors = []
    asyncio.get_running_loop().set_exception_handler(lambda _, context: errors.append(context))
    return errors


@pytest.mark.parametrize("turns", range(5))
@pytest.mark.parametrize("sent", [b"", b"POST /v1/orders HTTP/1.1\r\nContent-Length: 9\r\n"])
def test_no_connection_outlives_the_gateway(sent, turns):
    """A connection is closed however shortly before the stop it was opened."""

    async def scenario(api):
        with socket.create_connection(("127.0.0.1", api.server.port)) as client:
            client.sendall(sent and sent + b"Host: localhost\r\n\r\n")
            await run_turns(turns)
            await api.server.close()
            await asyncio.sleep(0)
            await assert_is_disconnected(client)
        api.server = await serve(api.venue, api.log)

    play(scenario)


@pytest.mark.parametrize("turns", range(5))
@pytest.mark.parametrize("ending", ["close frame", "end of file", "reset"])
def test_a_stream_that_its_client_ends_does_not_interrupt_the_stop(ending, turns):
    """The other streams are closed properly, however shortly before the stop the client left."""

    async def scenario(api):
        await api.log_in()
        async with api.stream() as leaving, api.stream() as staying:
            if ending == "close frame":
                leaving.transport.write(Frame(Opcode.CLOSE, b"").serialize(mask=True))
            elif ending == "end of file":
                leaving.transport.write_eof()
            else:
                reset_on_close(leaving.transport.get_extra_info("socket"))
                leaving.transport.abort()
            await run_turns(turns)
            await api.server.close()
            await leaving.wait_closed()
            await staying.wait_closed()
            assert staying.close_code == CloseCode.GOING_AWAY
        api.server = await serve(api.venue, api.log)

    play(scenario)


@pytest.mark.parametrize("path", STREAM_PATHS)
def test_a_stop_closes_a_stream_with_the_documented_code(path):
    async def scenario(api):
        await api.log_in()
        url = f"ws://127.0.0.1:{api.server.port}{path}"
        headers = {"Authorization": f"Bearer {api.token}"}
        async with connect(url, additional_headers=headers) as stream:
            await api.server.close()
            await stream.wait_closed()
            assert stream.close_code == CloseCode.GOING_AWAY
        api.server = await serve(api.venue, api.log)

    play(scenario)


@pytest.mark.parametrize("path", STREAM_PATHS)
def test_a_handshake_during_the_stop_gets_the_same_code(path):
    """The gateway has read the request, but has not begun to serve it."""
    going_away = Frame(Opcode.CLOSE, struct.pack("!H", CloseCode.GOING_AWAY))

    async def scenario(api):
        await api.log_in()
        reader, writer = await asyncio.open_connection("127.0.0.1", api.server.port)
        stopping, may_serve = asyncio.Event(), asyncio.Event()
        router = api.server._router

        async def late_router(*asgi):
            stopping.set()
            await may_serve.wait()
            await router(*asgi)

        api.server._router = late_router
        writer.write(request(api, f"GET {path}", "", *UPGRADE))
        await stopping.wait()
        stopped = asyncio.ensure_future(api.server.close())
        await run_turns(5)
        may_serve.set()
        response = await reader.read()
        writer.close()
        await stopped
        assert response.startswith(b"HTTP/1.1 101 "), response
        assert response.endswith(going_away.serialize(mask=False)), response
        api.server = await serve(api.venue, api.log)

    play(scenario)


def test_a_stream_that_its_client_resets_causes_no_error():
    """The reset arrives at each step between a subscription and its confirmation."""
    subscribe = json.dumps({"op": "subscribe", "channel": "depth", "symbol": "OAK"})

    async def scenario(api):
        errors = collect_loop_errors()
        await api.log_in()
        for turns in range(8):
            async with api.stream() as stream:
                reset_on_close(stream.transport.get_extra_info("socket"))
                await stream.send(subscribe)
                await run_turns(turns)
                stream.transport.abort()
            await api.call("GET", "/v1/accounts")
        assert not errors

    play(scenario)


def test_a_reset_with_two_requests_in_progress_causes_no_error():
    """The second request waits unparsed while the first one is answered."""

    async def scenario(api):
        await api.log_in()
        await api.call("GET", "/v1/orders?account=A1")
        api.venue.is_full = True  # The order waits for the leader.
        _, writer = await asyncio.open_connection("127.0.0.1", api.server.port)
        reset_on_close(writer.get_extra_info("socket"))
        writer.write(request(api, "POST /v1/orders", json.dumps(order("a"))))
        writer.write(request(api, "GET /v1/accounts"))
        while not api.server._state.tasks:  # noqa: ASYNC110 - There is no event for this.
            await asyncio.sleep(0.001)
        [answering] = api.server._state.tasks
        [connection] = [one for one in api.server._state.connections if one._is_paused]
        connection.transport.abort()
        writer.transport.abort()
        await run_turns(5)
        api.venue.is_full = False
        await answering

    play(scenario)
