"""Splits a network address into its host and its port, and recognizes loopback.

Called wherever settings, options or headers contain `HOST:PORT`. Pure. The callers check the two
parts, because some accept the port 0 or `*`, and each has its own error.
"""

import socket
from ipaddress import ip_address


def is_loopback(host: str) -> bool:
    """Whether `host` is `localhost` or a loopback address. Any other name can mean another host."""
    if host.lower() == "localhost":
        return True
    try:
        return ip_address(host if ":" in host else socket.inet_aton(host)).is_loopback
    except OSError, ValueError:
        return False


def split_address(address: str) -> tuple[str, str]:
    """Return the host without brackets, and the port. A text without a colon has an empty host."""
    host, _, port = address.rpartition(":")
    return host.removeprefix("[").removesuffix("]"), port
