"""Asks a demo's own process for its audit, and to kill the leader, as the console's page wishes.

Called by the server. The demo answers at a Unix socket in the venue's folder; without one: null.
"""

import asyncio
from pathlib import Path
from typing import Final

from starlette.types import Receive, Scope, Send

from oms.gateways.api.calls import Shared
from oms.gateways.api.problems import Refusal
from oms.gateways.http.endpoint import JSON, login_of, respond, respond_problem
from oms.system import short_socket_path

ANSWERS_S: Final = 2.0


async def answer_of_demo(
    shared: Shared, socket: Path, word: bytes, scope: Scope, receive: Receive, send: Send
) -> None:
    """Answer an ASGI request; `word`: the command for the demo."""
    del receive
    try:
        answer = b"null"  # a browser would report a 404 in its own console
        if socket.exists():  # noqa: ASYNC240 - one look at a file of this machine
            login_of(shared, scope)
            answer = await asyncio.wait_for(_ask_demo(socket, word), ANSWERS_S)
    except (OSError, TimeoutError):
        await respond_problem(send, Refusal("UNAVAILABLE", "the demo is not responding"))
    except Refusal as refusal:
        await respond_problem(send, refusal)
    else:
        await respond(send, 200, answer, [JSON])


async def _ask_demo(socket: Path, word: bytes) -> bytes:
    with short_socket_path(socket) as name:
        reader, writer = await asyncio.open_unix_connection(name)
    writer.write(word)
    try:
        return await reader.readline()
    finally:
        writer.close()
