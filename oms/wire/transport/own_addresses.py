"""Finds the addresses at which other hosts reach a host that resolves its own name to loopback.

Debian and Ubuntu give a host's own name the address 127.0.1.1. `oms.service.main` looks for the
real addresses before it starts a process, and passes them on in an environment variable. Every
listener on that name then uses them too. The listener also keeps the loopback address, to which
local programs connect.
"""

import os
import socket
from collections.abc import Iterable
from ipaddress import ip_address
from typing import Final

from oms.config import is_name
from oms.wire.transport import names

# This environment variable has values such as "host1=10.0.0.1 host1=10.1.0.1".
VARIABLE: Final = "QUORATE_OWN_ADDRESSES"
_ANY_PORT: Final = 9


def is_loopback_alias(host: str) -> bool:
    """Whether `host` is a name that means a loopback address here, but may not on other hosts."""
    if not is_name(host) or host.rstrip(".").rpartition(".")[2].lower() == "localhost":
        return False
    try:
        return ip_address(names.resolve(host)).is_loopback
    except OSError:
        return False


def toward(peers: Iterable[str]) -> list[str]:
    """Return this host's addresses on its routes to the peers, or none if all are on loopback.

    Raises: OSError if a peer cannot be resolved or has no route, and no other one has a route.
    """
    found: dict[str, None] = {}
    failure: OSError | None = None
    for peer in peers:
        try:
            address = names.resolve(peer)
            if not ip_address(address).is_loopback:
                found[_source_for(address)] = None
        except OSError as error:
            failure = OSError(error.errno, f"{peer}: {error.strerror or error}")
    if failure is not None and not found:
        raise failure
    return list(found)


def _source_for(address: str) -> str:
    """Return the local IP address from which this host would send to `address`.

    Connecting a datagram socket selects a route, and sends nothing.
    """
    family = socket.AF_INET6 if ":" in address else socket.AF_INET
    with socket.socket(family, socket.SOCK_DGRAM) as probe:
        probe.connect((address, _ANY_PORT))
        return str(probe.getsockname()[0])


def to_variable(host: str, addresses: Iterable[str]) -> str:
    return " ".join(f"{host}={one}" for one in addresses)


def besides(host: str) -> list[str]:
    """Return the further addresses on which a listener on `host` must listen."""
    pairs = (pair.partition("=") for pair in os.environ.get(VARIABLE, "").split())
    return [address for name, _, address in pairs if name == host]
