"""Refuses requests that name another host than the gateway.

Called by the server before anything else of a request. Pure. Otherwise a page of another host could
use the venue through a visitor's browser: by a request to the gateway, which has that page's host
as its Origin, or by a host name that leads to the gateway's address.
"""

from collections.abc import Iterable
from functools import lru_cache
from typing import Final

from oms.gateways.api.schema.problems import Refusal
from oms.runtime.addresses import split_address

_LOOPBACK: Final = ("127.0.0.1", "localhost", "[::1]")
_NAMES_KEPT: Final = 1_024  # in the cache: the same headers come again and again


class Hosts:
    """The gateway's host names: `names`, and those of loopback."""

    def __init__(self, names: Iterable[str]) -> None:
        self._names = frozenset(_name_of(name.encode()) for name in (*names, *_LOOPBACK))

    def refusal(self, headers: dict[bytes, bytes]) -> Refusal | None:
        """The refusal of a request with these headers; None: it is for this gateway."""
        host, origin = headers.get(b"host"), headers.get(b"origin")
        if host is None:
            text = "the Host header is required"
            return Refusal("MALFORMED", text)
        if _name_of(host) not in self._names:
            return _foreign_host(f"Host {host.decode('latin-1')!r}")
        if origin and _name_of(origin) not in self._names:
            return _foreign_host(f"Origin {origin.decode('latin-1')!r}")
        return None


def _foreign_host(what: str) -> Refusal:
    text = f"{what} is not allowed; to allow it, add the name to `hosts` in gateway.toml"
    return Refusal("FOREIGN_HOST", text)


@lru_cache(maxsize=_NAMES_KEPT)
def _name_of(text: bytes) -> str:
    """A host's name without scheme, port and capitals."""
    host = text.decode("utf-8", "replace").strip().lower().rpartition("://")[2].rstrip("/")
    if host.count(":") > 1 and host[0] != "[":
        return f"[{host}]"  # an IPv6 address without brackets
    name, port = split_address(host)
    if port.isdigit():
        host = f"[{name}]" if host.startswith("[") else name
    return host.removesuffix(".")
