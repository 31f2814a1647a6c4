"""A thousand browsers from one address log in together, under the usual limit of open files."""

import asyncio
import json
import re
import resource
from contextlib import AsyncExitStack, closing

import pytest
import uvloop
from websockets.asyncio.client import connect

from oms.wire.transport.process_start import raise_open_files
from perf import console_traffic
from perf.builds_in_turn import OWN
from perf.traders_venue import traders_config, traders_venue

BROWSERS = 1_000
LIMITS = resource.getrlimit(resource.RLIMIT_NOFILE)

pytestmark = [
    pytest.mark.integration,
    pytest.mark.slow,
    pytest.mark.timeout(600),
    pytest.mark.skipif(0 < LIMITS[1] < 8 * BROWSERS, reason="the host allows too few open files"),
]


async def call(connection, method, target, token="", body=b""):
    reader, writer = connection
    head = console_traffic.request_head(
        method, target, host="localhost", token=token, body_bytes=len(body)
    )
    writer.write(head + body)
    response = await reader.readuntil(b"\r\n\r\n")
    content = await reader.readexactly(int(re.search(rb"content-length: (\d+)", response)[1]))
    assert response.startswith(b"HTTP/1.1 200"), content
    return content


async def log_in(address, user):
    connection = await asyncio.open_connection(*address)
    with closing(connection[1]):
        login = json.dumps({"user": user.name, "password": user.password}).encode()
        return json.loads(await call(connection, "POST", "/v1/tokens", body=login))["token"]


async def browse(address, user, token, all_connected):
    async with AsyncExitStack() as stack:
        connections = []
        for _ in range(console_traffic.HTTP_CONNECTIONS):
            connections.append(await asyncio.open_connection(*address))
            stack.callback(connections[-1][1].close)
            await call(connections[-1], "GET", "/web/api.js")
        url = f"ws://{address[0]}:{address[1]}/v1/stream"
        stream = await stack.enter_async_context(
            connect(
                url, subprotocols=["quorate", token], proxy=None, max_queue=None, open_timeout=60
            )
        )
        await all_connected.wait()
        for connection in connections:
            assert json.loads(await call(connection, "GET", "/v1/me", token))["user"] == user.name
        await stream.send('{"op":"console","show":["AAPL"]}')
        while json.loads(await stream.recv())["type"] != "quotes":
            pass


def test_a_thousand_browsers_have_seven_connections_each():
    config = traders_config(BROWSERS)

    async def browse_all(address):
        # On a busy host, the logins can take longer than a connection may be idle.
        tokens = await asyncio.gather(*(log_in(address, user) for user in config.users))
        all_connected = asyncio.Barrier(BROWSERS)
        async with asyncio.TaskGroup() as browsers:
            for user, token in zip(config.users, tokens, strict=True):
                browsers.create_task(browse(address, user, token, all_connected))

    resource.setrlimit(resource.RLIMIT_NOFILE, (1_024, LIMITS[1]))
    try:
        with traders_venue(OWN, config, ["http"]) as venue:
            raise_open_files()
            uvloop.run(browse_all(venue.addresses_of("http")[0]))
    finally:
        resource.setrlimit(resource.RLIMIT_NOFILE, LIMITS)
