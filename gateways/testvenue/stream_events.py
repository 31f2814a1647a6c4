"""Tells what a message on a stream is about, so that a fault can wait for a kind of event.

`stream_faults.py` calls it, only while such a fault waits. It reads messages in the formats that
Binance, Alpaca and the venue document, so the code that writes them needs no hooks. Heartbeats,
errors and the answers to a client's requests are not events.
"""

from collections.abc import Callable
from typing import Final

import msgspec

from oms.gateways.dialects.alpaca.dialect import ALPACA
from oms.gateways.dialects.binance.dialect import BINANCE

DEPTH_UPDATE: Final = "depth"  # It is market data too, but the only kind that has U and u.
_BINANCE_KINDS: Final = {
    "executionReport": "order",
    "listStatus": "order",
    "outboundAccountPosition": "balance",
    "balanceUpdate": "balance",
    "depthUpdate": DEPTH_UPDATE,
    "eventStreamTerminated": "",
    "listenKeyExpired": "",
    "serverShutdown": "",
}
_ALPACA_CONTROL_MESSAGES: Final = frozenset(("success", "error", "subscription"))


def websocket_event_kind(path: str, text: str | None, binary: bytes | None) -> str:
    """Returns "order", "balance", "market", DEPTH_UPDATE, or an empty string for no event."""
    if binary and not binary.startswith(b"{"):  # Alpaca's account stream has JSON in binary frames.
        message = msgspec.msgpack.decode(binary)
    else:
        message = msgspec.json.decode(binary or text or "null")
    return _KIND_BY_PREFIX.get(f"/{path.split('/')[1]}", _own_kind)(message)


def server_sent_event_kind(piece: bytes) -> str:
    """The only server-sent events are Alpaca's order events. Their heartbeats are comments."""
    return "order" if piece.startswith(b"data:") or b"\ndata:" in piece else ""


def _binance_kind(message: object) -> str:
    if not isinstance(message, dict):
        return "market"  # The streams of all symbols send arrays.
    if message.keys() & {"id", "error", "code"}:
        return ""
    for envelope in ("data", "event"):
        if envelope in message:
            return _binance_kind(message[envelope])
    return _BINANCE_KINDS.get(message.get("e", ""), "market")


def _alpaca_kind(message: object) -> str:
    if isinstance(message, list):
        has_data = any(row["T"] not in _ALPACA_CONTROL_MESSAGES for row in message)
        return "market" if has_data else ""
    return "order" if isinstance(message, dict) and message.get("stream") == "trade_updates" else ""


def _own_kind(message: object) -> str:
    if not isinstance(message, dict):
        return ""
    if "order" in message:
        return "order"
    return {"account": "balance", "event": "market", "depth": "market"}.get(message["type"], "")


_KIND_BY_PREFIX: Final[dict[str, Callable[[object], str]]] = {
    BINANCE.prefix: _binance_kind,
    ALPACA.prefix: _alpaca_kind,
}
