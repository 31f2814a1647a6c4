"""A bare HTTP server, which is the yardstick for the time that the HTTP gateway adds to an order.

It uses the gateway's server library, and only decodes a request's JSON and sends it back.
"""

import contextlib
import multiprocessing
import socket
from collections.abc import Awaitable, Callable, Iterator, Mapping
from typing import cast

import msgspec
import uvicorn

Message = Mapping[str, object]


@contextlib.contextmanager
def bare_server() -> Iterator[tuple[str, int]]:
    """Run the server in another process, and provide its address."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        process = multiprocessing.Process(target=_serve, args=(listener,), daemon=True)
        process.start()
        try:
            yield listener.getsockname()
        finally:
            process.kill()
            process.join()


def _serve(listener: socket.socket) -> None:
    config = uvicorn.Config(
        _echo,
        lifespan="off",
        log_level="error",
        access_log=False,  # The gateway also turns off these two.
        proxy_headers=False,
        timeout_keep_alive=3_600,
    )
    uvicorn.Server(config).run([listener])


async def _echo(
    _scope: Message,
    receive: Callable[[], Awaitable[Message]],
    send: Callable[[Message], Awaitable[None]],
) -> None:
    request = cast("bytes", (await receive())["body"])
    body = msgspec.json.encode(msgspec.json.decode(request))
    headers = [(b"content-type", b"application/json"), (b"content-length", b"%d" % len(body))]
    await send({"type": "http.response.start", "status": 201, "headers": headers})
    await send({"type": "http.response.body", "body": body})
