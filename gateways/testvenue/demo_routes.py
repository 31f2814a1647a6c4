"""Asks the process of `oms demo` for its audit, and to kill the leader, for the console.

Called by the server. A demo is its venue's control process. Any other venue answers with null,
because a browser would report a 404 in its own console.
"""

from typing import Final

from starlette.types import Receive, Scope, Send

from oms.gateways.api.calls import Shared
from oms.gateways.api.problems import Refusal
from oms.gateways.http.endpoint import JSON, login_of, respond, respond_problem
from oms.gateways.testvenue.control_client import ControlClient
from oms.testvenue.controls import NULL, Control, Request

ANSWERS_S: Final = 2.0


async def answer_of_demo(
    shared: Shared, client: ControlClient | None, control: Control, scope: Scope, receive: Receive,
    send: Send,
) -> None:  # fmt: skip
    """Answer an ASGI request. `client` is None unless the venue is a test venue."""
    del receive
    reply = None
    try:
        if client is not None and client.may_be_running:
            login_of(shared, scope)
            reply = await client.ask_if_running(Request(control=control), ANSWERS_S)
    except (OSError, ValueError):
        await respond_problem(send, Refusal("UNAVAILABLE", "the demo is not responding"))
    except Refusal as refusal:
        await respond_problem(send, refusal)
    else:
        await respond(send, 200, bytes(NULL if reply is None else reply.result), [JSON])
