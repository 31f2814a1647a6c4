"""The exchanges' host names, and the DNS responses that make only these names exist.

The certificate, the resolver and the translation of requests all use this table, so every name that
resolves also has a certificate and an API. This module has no IO.
"""

import struct
from ipaddress import IPv4Address
from typing import Final, Literal, NamedTuple

Api = Literal["binance", "alpaca"]
DOMAINS: Final[dict[str, Api]] = {
    "binance.com": "binance",
    "binance.us": "binance",
    "binance.vision": "binance",
    "alpaca.markets": "alpaca",
}
# A wildcard in a certificate stands for one label, so deeper names need their own zones.
ZONES: Final = (
    *DOMAINS,
    "testnet.binance.vision",
    "data.alpaca.markets",
    "sandbox.alpaca.markets",
    "data.sandbox.alpaca.markets",
)
ADDRESS: Final = "127.0.0.2"  # The venue's own ports, which can be any, are at 127.0.0.1.
TLS_ADDRESSES: Final = ((ADDRESS, 443), (ADDRESS, 9443))

_HEADER_BYTES: Final = 12
_LABEL_BYTES_MAX: Final = 63
_FOUND: Final = 0x8580  # The flags of an authoritative response from a recursive server.
_NO_SUCH_NAME: Final = _FOUND | 3
_TYPE_A_CLASS_IN: Final = b"\0\1\0\1"
_NAME_OF_QUESTION: Final = b"\xc0\x0c"
_TTL_S: Final = 60


class Lookup(NamedTuple):
    """A DNS query's name, and the datagram that responds to the query."""

    name: str
    exists: bool
    response: bytes


def api_of(name: str) -> Api | None:
    """Return the API that a host name leads to, or None if the name does not exist."""
    name = name.lower().removesuffix(".")
    if name not in ZONES and name.partition(".")[2] not in ZONES:
        return None
    return DOMAINS[".".join(name.split(".")[-2:])]


def look_up(query: bytes) -> Lookup | None:
    """Respond to a DNS query (RFC 1035). Return None if the datagram is malformed."""
    at, labels = _HEADER_BYTES, []
    while at < len(query) and 0 < query[at] <= _LABEL_BYTES_MAX:
        labels.append(query[at + 1 : at + 1 + query[at]].decode("latin-1"))
        at += 1 + query[at]
    end = at + 1 + len(_TYPE_A_CLASS_IN)
    if end > len(query) or query[at]:
        return None
    name, question = ".".join(labels).lower(), query[_HEADER_BYTES:end]
    exists = api_of(name) is not None
    record = b""
    if exists and question.endswith(_TYPE_A_CLASS_IN):
        address = IPv4Address(ADDRESS).packed
        record = _NAME_OF_QUESTION + _TYPE_A_CLASS_IN + struct.pack(">IH4s", _TTL_S, 4, address)
    header = struct.pack(">5H", _FOUND if exists else _NO_SUCH_NAME, 1, bool(record), 0, 0)
    return Lookup(name, exists, query[:2] + header + question + record)
