"""Resolves host names for all connections between the venue's processes.

`look_up` never waits. It returns the last answer, which outlasts any failure of DNS, and refreshes
that answer on a separate thread for each name, so one slow name delays no other. Both ends of a
connection must choose the same family, so IPv6 is used only for a name without an IPv4 address.
"""

import contextlib
import socket
import sys
import time
from threading import Thread
from typing import Final

from oms.config import is_name
from oms.runtime.addresses import split_address

# Only Linux pins threads to CPUs, and a client's system may lack the Unix modules that `affinity`
# imports.
if sys.platform == "linux":
    from oms.runtime import affinity

# This is the minimum time between two DNS lookups of a name that has an address.
REFRESH_S: Final = 1.0
# This is the minimum time between two DNS lookups of a name that has never been resolved.
RETRY_S: Final = 0.2
# If DNS rotates several addresses, each one is kept for this long, so that a handshake can
# complete.
KEEP_S: Final = 5.0


def look_up(host: str) -> str | None:
    """Return the last known IP address of `host`, and refresh it in the background."""
    return _name(host).look_up() if is_name(host) else host


def resolve(host: str) -> str:
    """Return the IP address of `host`, and wait for DNS if none is known yet. Raises: OSError."""
    if not is_name(host):
        return host
    name = _name(host)
    return name.address or name.query()


def is_awaited(host: str) -> bool:
    """Whether the first lookup of `host` has begun, and has neither succeeded nor failed."""
    return host in _names and _names[host].address is None and not _names[host].has_failed


def split(address: str) -> tuple[str, int]:
    """Return the host and the port of `host:port` or `[host]:port`."""
    host, port = split_address(address)
    return host, int(port)


class _Name:
    """One host name, and the IP address that DNS last returned for it."""

    def __init__(self, host: str) -> None:
        self._host = host
        self._thread: Thread | None = None
        self._due_s = 0.0
        self._keep_s = 0.0
        self.address: str | None = None
        self.has_failed = False

    def look_up(self) -> str | None:
        is_running = self._thread is not None and self._thread.is_alive()
        if not is_running and time.monotonic() >= self._due_s:
            self._due_s = time.monotonic() + (REFRESH_S if self.address else RETRY_S)
            self._thread = Thread(target=self._refresh, name="names", daemon=True)
            # If the system cannot start a thread now, a later call tries again.
            with contextlib.suppress(RuntimeError):
                self._thread.start()
        return self.address

    def _refresh(self) -> None:
        if sys.platform == "linux":
            affinity.unpin()
        try:
            self.query()
        except OSError:
            self.has_failed = True

    def query(self) -> str:
        """Query DNS, and store the answer. Raises: OSError."""
        try:
            found = self._addresses(socket.AF_INET)
        except OSError as error:
            if error.errno == socket.EAI_AGAIN and self.address and ":" not in self.address:
                # Keep the known IPv4 address, because a DNS timeout does not show that it is gone.
                raise
            found = self._addresses(socket.AF_UNSPEC)
        found = [one for one in found if ":" not in one] or found
        if self.address is None or self.address not in found or time.monotonic() >= self._keep_s:
            self.address, self._keep_s = found[0], time.monotonic() + KEEP_S
        return self.address

    def _addresses(self, family: socket.AddressFamily) -> list[str]:
        try:
            found = socket.getaddrinfo(self._host, None, family, socket.SOCK_STREAM)
        except UnicodeError as error:
            raise OSError(f"{self._host!r} is not a valid host name") from error
        return [str(one[4][0]) for one in found]


_names: Final[dict[str, _Name]] = {}


def _name(host: str) -> _Name:
    return _names.setdefault(host, _Name(host))
