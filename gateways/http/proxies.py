"""Reads what a reverse proxy reports about a request: the client's address and the path prefix.

The server calls it, and it is pure. An address is accepted only from a listed proxy, and only the
last one, which that proxy has added. The client may have written all earlier addresses.
See docs/proxy.md, Client addresses.
"""

import re
from collections.abc import Iterable
from functools import lru_cache
from ipaddress import IPv4Address, IPv6Address, ip_address, ip_network
from typing import Final

from oms.gateways.api.problems import Refusal

FORWARDED_FOR: Final = b"x-forwarded-for"
_PREFIX: Final = re.compile(rb"(?:/[-\w.~%]+)*")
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
        return _client_in(headers[FORWARDED_FOR].rpartition(b",")[2].strip())

    def _is_listed(self, peer: str) -> bool:
        return bool(peer) and any(_address(peer) in network for network in self._networks)


def prefix_of(headers: dict[bytes, bytes]) -> str:
    """Return the prefix that a proxy has removed from the path, if any. Raises: Refusal."""
    prefix = headers.get(b"x-forwarded-prefix", b"").removesuffix(b"/")
    if not _PREFIX.fullmatch(prefix):
        raise Refusal("MALFORMED", "X-Forwarded-Prefix must be a path, such as /exchange")
    return prefix.decode()


@lru_cache(maxsize=_ADDRESSES_KEPT)
def _client_in(text: bytes) -> str:
    try:
        return str(_address(text.decode()))
    except ValueError:
        detail = "X-Forwarded-For must end with the client's IP address, without a port"
        raise Refusal("MALFORMED", detail) from None


def _address(text: str) -> IPv4Address | IPv6Address:
    """A socket that accepts both families reports an IPv4 client as `::ffff:10.0.0.1`."""
    address = ip_address(text)
    return (address.ipv4_mapped or address) if isinstance(address, IPv6Address) else address
