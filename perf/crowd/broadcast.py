"""The yardstick for the CPU time of a message: a plain broadcast with the library `websockets`.

As a program, this file prints its port, and serves until its standard input ends. It answers each
message of a client with one message to all clients.
"""

import asyncio
import contextlib
import sys
from typing import Final

import uvloop
from websockets.asyncio.server import ServerConnection, broadcast, serve
from websockets.exceptions import ConnectionClosed

TEXT: Final = "x" * 175  # A market event has about this length.


async def _handle(connection: ServerConnection) -> None:
    with contextlib.suppress(ConnectionClosed):
        async for _ in connection:
            broadcast(connection.server.connections, TEXT)


async def _serve() -> None:
    async with serve(_handle, "127.0.0.1", 0, compression=None) as server:
        print(next(iter(server.sockets)).getsockname()[1], flush=True)
        await asyncio.to_thread(sys.stdin.read)


if __name__ == "__main__":
    uvloop.run(_serve())
