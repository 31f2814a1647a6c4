"""Ending a TLS connection before the test's event loop ends."""

import asyncio
import contextlib


async def disconnect(writer: asyncio.StreamWriter) -> None:
    """Close the socket now.

    After `close`, the socket stays open until the server answers the `close_notify` alert, and the
    gRPC library does not answer it. If uvloop ends with an open socket, it warns, and it can crash
    because warnings are errors in the tests.
    """
    writer.transport.abort()
    with contextlib.suppress(OSError):
        await writer.wait_closed()
