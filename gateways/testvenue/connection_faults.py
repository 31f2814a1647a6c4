"""Finds the session of an HTTP connection, so that faults reach it however its client logged in.

`http_hooks.py` uses it. A stream belongs to the login that was made on it. Any
other connection belongs to the token, signature or API key of its latest request. A client that
reads a dialect's public data without a key is anonymous, unless `oms run-bot` runs it.
"""

import asyncio
from typing import Final, cast
from urllib.parse import parse_qsl
from weakref import WeakValueDictionary

from starlette.types import Receive, Scope, Send

from oms.gateways.api.calls import HttpRequest, Shared, identify
from oms.gateways.api.names import Names
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.streams.stream import Streams
from oms.gateways.dialects.alpaca.dialect import ALPACA
from oms.gateways.dialects.binance.dialect import BINANCE
from oms.gateways.http.protocol import LatestRequest
from oms.gateways.http.websocket import WRITE_NOW
from oms.gateways.testvenue.api_faults import request_kind
from oms.gateways.testvenue.faults import FaultInjector, Outlet
from oms.gateways.testvenue.stream_faults import DisturbedStream
from oms.gateways.testvenue.websocket_requests import WebSocketRequests
from oms.testvenue.faults.anonymous import ANONYMOUS_ID, source_address

_KEY_HEADERS: Final = (BINANCE.key_header, ALPACA.key_header)
_PUBLIC_PREFIXES: Final = tuple(f"{one.prefix}/" for one in (BINANCE, ALPACA) if one.public)
Peer = tuple[object, ...]  # The client's host and port.


class ConnectionFaults:
    """The faults of one gateway's connections."""

    def __init__(self, injector: FaultInjector, shared: Shared, streams: Streams) -> None:
        self._injector = injector
        self._shared = shared
        self._streams = streams
        self._outlets: WeakValueDictionary[Peer, Outlet] = WeakValueDictionary()

    def outlet(self, transport: asyncio.Transport, latest: LatestRequest) -> asyncio.Transport:
        """The transport to which a new connection writes."""
        peer = tuple(transport.get_extra_info("peername") or ())[:2]
        outlet = self._injector.outlet(
            transport,
            lambda: self._session_of(peer, latest()),
            kind_of_request=lambda: _kind_of(latest()),
        )
        self._outlets[peer] = cast("Outlet", outlet)
        return outlet

    def around_messages(self, scope: Scope, receive: Receive, send: Send) -> tuple[Receive, Send]:
        """The functions that carry a request and its response, or the messages of its stream."""
        outlet = self._outlets.get(tuple(scope.get("client") or ()))
        if outlet is None:  # The client disconnected before its address was known.
            return receive, send
        scope.get("state", {}).pop(WRITE_NOW, None)  # Every message must pass the faults.
        requests = WebSocketRequests(receive)
        if scope["type"] == "websocket" and scope["path"].startswith(f"{BINANCE.prefix}/"):
            receive = requests.receive
        return receive, DisturbedStream(self._injector, outlet, scope["path"], send, requests)

    def _session_of(self, peer: Peer, request: HttpRequest) -> int:
        """The ID of the connection's session, or 0. Signatures and secrets are not checked."""
        for stream in self._streams:
            if stream.peer == peer and stream.who.asker.session_id:
                return stream.who.asker.session_id
        names, headers = self._shared.venue.names, request.headers
        for header in _KEY_HEADERS:
            if found := names.api_keys.get(headers.get(header, b"").decode("latin-1")):
                return found[0].session_id
        who, _ = identify(self._shared, headers, "", "", b"", "", peer=None)
        if not isinstance(who, Refusal):
            return who.asker.session_id
        if signer := names.asker(headers.get(b"quorate-user", b"").decode("latin-1")):
            return signer.session_id
        is_public = request.target.startswith(_PUBLIC_PREFIXES)
        return keyless_session(names, request.peer) if is_public else 0


def keyless_session(names: Names, host: str) -> int:
    """The session whose faults apply to a client at this address that has sent no key."""
    for key_id, (asker, _) in names.api_keys.items():
        if source_address(key_id) == host:
            return asker.session_id
    return ANONYMOUS_ID


def _kind_of(request: HttpRequest) -> str:
    path, _, query = request.target.partition("?")
    return request_kind(request.method, path, dict(parse_qsl(query)))
