"""Holds the unserved requests of a ROUTER socket, with a limit for each connection.

Nodes and market data gateways read their requests through `RequestQueue`. libzmq 4.3.5 can abort
the process if a connection with heartbeats breaks while its receive queue is full. libzmq's queue
is therefore very long, and `RequestQueue` empties it. Connections are served in turn, and each in
order. A connection that exceeds its limit loses its requests, and one with a read-only key is also
closed.
"""

import time
from collections import OrderedDict, deque
from dataclasses import dataclass, field
from typing import Final, NamedTuple, Protocol

from oms.runtime.process_log import Log
from oms.wire.transport import keys
from oms.wire.transport.connections import Connections

READS_PER_TURN: Final = 512
REQUEST_ID_BYTES_MAX: Final = 255
# A queued request counts as the size of its frames plus this estimate for its Python objects.
OVERHEAD_BYTES: Final = 512
# This limits the queued requests of one user's connection, to about 3,700 small ones.
USER_BYTES_MAX: Final = 2 << 20
# This limits the queued requests of a connection that uses one of the venue's own keys.
VENUE_BYTES_MAX: Final = 64 << 20
ALL_USERS_BYTES_MAX: Final = 32 << 20
SETTLE_S: Final = 0.05  # The last requests of a closed connection arrive within this time.
LOG_PERIOD_S: Final = 10.0
# A request has three frames: the sender's identity, the request ID and the body.
_FRAMES: Final = 3


class Source(Protocol):
    """The receiving side of the socket, as `oms.venue.plane.zmq_socket.ZmqSocket` provides it."""

    def receive_message_and_keep(self) -> list[bytes] | None: ...

    def kept_property(self, name: str) -> str | None: ...


class Request(NamedTuple):
    """A request and its sender. `feed_key` is a user's public key, or None for a venue's key."""

    identity: bytes
    request_id: bytes
    body: bytes
    key_name: str
    feed_key: bytes | None


@dataclass(slots=True)
class _Backlog:
    """The queued requests of one connection, each with its size. A malformed request is None."""

    is_user: bool
    size: int = 0
    requests: deque[tuple[Request | None, int]] = field(default_factory=deque)


class RequestQueue:
    """Queues the requests of a ROUTER socket by connection, and serves the connections in turn.

    The object's truth value is true while requests may be waiting, and its owner must then not
    sleep.
    """

    def __init__(
        self,
        source: Source,
        connections: Connections | None,
        log: Log,
        *,
        user_bytes_max: int = USER_BYTES_MAX,
    ) -> None:
        self._source = source
        self._connections = connections
        self._log = log
        self._user_bytes_max = user_bytes_max
        self._backlogs: OrderedDict[tuple[bytes, str], _Backlog] = OrderedDict()
        self._users_size = 0
        self._is_drained = True
        # This maps the number of each recently closed connection to the name of its key.
        self._closed: dict[str | None, str] = {}
        self._discarded_at = 0.0
        self._log_due: dict[str, float] = {}

    def __bool__(self) -> bool:
        return bool(self._backlogs) or not self._is_drained

    def take(self, count_max: int) -> list[Request]:
        """Read the socket, and return the next requests to serve."""
        self._read()
        taken = []
        for _ in range(count_max):
            if not self._backlogs:
                break
            sender, backlog = self._backlogs.popitem(last=False)
            request, size = backlog.requests.popleft()
            self._resize(backlog, -size)
            if backlog.requests:
                self._backlogs[sender] = backlog
            if request is not None:
                taken.append(request)
        return taken

    def is_discarding(self, key_name: str) -> bool:
        """Return whether libzmq may still hold requests of a closed connection with this key.

        The key must not connect meanwhile, or it could add requests faster than they are read.
        """
        self._forget_closed()
        return key_name in self._closed.values()

    def _read(self) -> None:
        source = self._source
        for _ in range(READS_PER_TURN):
            frames = source.receive_message_and_keep()
            self._is_drained = frames is None
            if frames is None:
                self._forget_closed()
                return
            if self._closed and source.kept_property(keys.CONNECTION_PROPERTY) in self._closed:
                self._discarded_at = time.monotonic()
            else:
                self._add(frames, str(source.kept_property("User-Id")))

    def _add(self, frames: list[bytes], key_name: str) -> None:
        sender = frames[0], key_name
        backlog = self._backlogs.get(sender)
        if backlog is None:
            backlog = self._backlogs[sender] = _Backlog(key_name.startswith(keys.Role.LOGIN))
        size = OVERHEAD_BYTES + sum(map(len, frames))
        backlog.requests.append((self._parse(frames, key_name, is_user=backlog.is_user), size))
        self._resize(backlog, size)
        if backlog.size > (self._user_limit() if backlog.is_user else VENUE_BYTES_MAX):
            peer = self._source.kept_property("Peer-Address")
            self._warn("requests_overrun", key_name, peer=peer, requests=len(backlog.requests))
            self._resize(backlog, -backlog.size)
            del self._backlogs[sender]
            if keys.role_of(key_name) in keys.READERS:
                self._close_sender(key_name)

    def _parse(self, frames: list[bytes], key_name: str, *, is_user: bool) -> Request | None:
        if len(frames) != _FRAMES or len(frames[1]) > REQUEST_ID_BYTES_MAX:
            self._warn("request_malformed", key_name, frames=len(frames))
            return None
        identity, request_id, body = frames
        key = bytes.fromhex(str(self._source.kept_property(keys.KEY_PROPERTY))) if is_user else None
        return Request(identity, request_id, body, key_name, key)

    def _user_limit(self) -> int:
        """Return how many bytes of requests one user's connection may have queued.

        If all users together exceed ALL_USERS_BYTES_MAX, each connection gets an equal share of
        that.
        """
        if self._users_size <= ALL_USERS_BYTES_MAX:
            return self._user_bytes_max
        return min(self._user_bytes_max, ALL_USERS_BYTES_MAX // len(self._backlogs))

    def _resize(self, backlog: _Backlog, change: int) -> None:
        backlog.size += change
        if backlog.is_user:
            self._users_size += change

    def _close_sender(self, key_name: str) -> None:
        """Close the connection of the message that was read last."""
        property_of = self._source.kept_property
        self._closed[property_of(keys.CONNECTION_PROPERTY)] = key_name
        self._discarded_at = time.monotonic()
        # libzmq implements ZMQ_SRCFD with the property "__fd".
        fd, admitted_at = property_of("__fd"), property_of(keys.ADMITTED_PROPERTY)
        if self._connections is not None and fd and admitted_at:
            self._connections.disconnect(int(fd), admitted_at=float(admitted_at))

    def _forget_closed(self) -> None:
        if self._closed and self._is_drained and time.monotonic() >= self._discarded_at + SETTLE_S:
            self._closed.clear()

    def _warn(self, event: str, key_name: str, **values: int | str | None) -> None:
        now = time.monotonic()
        if now >= self._log_due.get(event, 0.0):
            self._log_due[event] = now + LOG_PERIOD_S
            self._log.warning(event, key=key_name, **values)
