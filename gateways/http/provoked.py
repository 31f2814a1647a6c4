"""Finds the session of an HTTP connection, so that faults reach it however its client logged in.

The server uses it, only in test venues. A WebSocket belongs to the login of its stream. Any other
connection belongs to the token, signature or API key of its latest request.
"""

from typing import Final

from oms.gateways.api.calls import Shared, identify
from oms.gateways.api.problems import Refusal
from oms.gateways.api.stream import Streams
from oms.gateways.dialects.alpaca.dialect import ALPACA
from oms.gateways.dialects.binance.dialect import BINANCE

_KEY_HEADERS: Final = (BINANCE.key_header, ALPACA.key_header)


def session_of(
    shared: Shared, streams: Streams, peer: tuple[object, ...], headers: dict[bytes, bytes]
) -> int:
    """The ID of the connection's session, or 0. Signatures and secrets are not checked."""
    for stream in streams:
        if stream.peer == peer and stream.who.asker.session_id:
            return stream.who.asker.session_id
    names = shared.venue.names
    for header in _KEY_HEADERS:
        if found := names.api_keys.get(headers.get(header, b"").decode("latin-1")):
            return found[0].session_id
    who, _ = identify(shared, headers, "", "", b"", "")
    if not isinstance(who, Refusal):
        return who.asker.session_id
    signer = names.asker(headers.get(b"quorate-user", b"").decode("latin-1"))
    return 0 if signer is None else signer.session_id
