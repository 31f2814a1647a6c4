"""Checks that a server in the test's own event loop has closed a connection."""

import asyncio
import contextlib


async def assert_is_disconnected(client):
    """`client` is a blocking socket. What the server has sent before it closes is discarded."""
    client.settimeout(5)  # The server's own time limits are longer.
    with contextlib.suppress(ConnectionResetError):
        while await asyncio.to_thread(client.recv, 1 << 16):
            pass
