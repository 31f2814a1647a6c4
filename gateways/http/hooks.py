"""The points at which a test venue changes what an HTTP gateway does.

The methods here are the defaults, which change nothing. `gateways/testvenue` overrides them.
"""

import asyncio
from collections.abc import Sequence
from typing import Final, Literal

from starlette.types import Receive, Scope, Send

from oms.gateways.api.calls import Route
from oms.gateways.api.hooks import ApiHooks
from oms.gateways.dialects.table import Dialect
from oms.gateways.http.protocol import LatestRequest

DemoControl = Literal["demo-audit", "demo-last-kill", "demo-kill"]


class HttpHooks(ApiHooks):
    """The hooks of an HTTP gateway."""

    def wrap_dialect(self, dialect: Dialect) -> Dialect:
        return dialect

    def extra_routes(self) -> Sequence[Route]:
        return ()

    def wrap_http_transport(
        self, transport: asyncio.Transport, latest: LatestRequest
    ) -> asyncio.Transport:
        del latest
        return transport

    def wrap_messages(self, scope: Scope, receive: Receive, send: Send) -> tuple[Receive, Send]:
        del scope
        return receive, send

    async def ask_demo(self, control: DemoControl, scope: Scope) -> bytes:
        """Return the JSON response of `/v1/demo`. Raises: Refusal.

        Without a demo it is null, because a browser would report a 404 in its own console.
        """
        del control, scope
        return b"null"


NO_HTTP_HOOKS: Final = HttpHooks()
