"""Reads what a reverse proxy reports about a request: the client's address and the path prefix.

The server calls it, and it is pure. An address is accepted only if a listed proxy has added it, so
the list is read from the right up to the first unlisted address. The client may have written the
rest. See docs/proxy.md, Client addresses.
"""

import re
from collections.abc import Iterable, Sequence
from functools import lru_cache
from ipaddress import IPv4Address, IPv6Address, ip_address, ip_network
from typing import Final

from oms.gateways.api.schema.problems import Refusal

FORWARDED_FOR: Final = b"x-forwarded-for"
_PREFIX: Final = re.compile(rb"(?:/[-\w.~%]+)*")
_WITH_PORT: Final = re.compile(rb"(?:\[([^]]+)\]|([\d.]+))(?::\d{1,5})?")
_HOPS_MAX: Final = 16
_ADDRESSES_KEPT: Final = 8_192  # Parsing an address for each request would be expensive.


class Proxies:
    """The proxies that `trusted_proxies` lists."""

    def __init__(self, networks: Iterable[str]) -> None:
        self._networks = [ip_network(one) for one in networks]
        self._is_trusted = lru_cache(maxsize=_ADDRESSES_KEPT)(self._is_listed)

    def client_of(self, peer: str, headers: dict[bytes, bytes]) -> str:
        """Return the client's address for a request from `peer`. Raises: Refusal."""
        if FORWARDED_FOR not in headers or not self._is_trusted(peer):
            return peer
        client = peer
        for entry in reversed(headers[FORWARDED_FOR].rsplit(b",", _HOPS_MAX)):
            client = _client_in(entry.strip())
            if not self._is_trusted(client):
                break
        return client

    def _is_listed(self, peer: str) -> bool:
        return bool(peer) and any(_address(peer) in network for network in self._networks)


def joined_headers(fields: Sequence[tuple[bytes, bytes]]) -> dict[bytes, bytes]:
    """Return the headers by name. Each proxy may have added its own X-Forwarded-For line."""
    headers = dict(fields)
    if FORWARDED_FOR in headers:
        headers[FORWARDED_FOR] = b",".join(value for name, value in fields if name == FORWARDED_FOR)
    return headers


def prefix_of(headers: dict[bytes, bytes]) -> str:
    """Return the prefix that a proxy has removed from the path, if any. Raises: Refusal."""
    prefix = headers.get(b"x-forwarded-prefix", b"").removesuffix(b"/")
    if not _PREFIX.fullmatch(prefix):
        raise Refusal("MALFORMED", "X-Forwarded-Prefix must be a path, such as /exchange")
    return prefix.decode()


@lru_cache(maxsize=_ADDRESSES_KEPT)
def _client_in(text: bytes) -> str:
    if found := _WITH_PORT.fullmatch(text):
        text = found[1] or found[2]
    try:
        return str(_address(text.decode()))
    except ValueError:
        detail = "X-Forwarded-For must list IP addresses, such as 192.0.2.1 or [2001:db8::1]:4711"
        raise Refusal("MALFORMED", detail) from None


def _address(text: str) -> IPv4Address | IPv6Address:
    """A socket that accepts both families reports an IPv4 client as `::ffff:10.0.0.1`."""
    address = ip_address(text)
    return (address.ipv4_mapped or address) if isinstance(address, IPv6Address) else address
