"""Sends requests to the nodes' ROUTER sockets with the administrator's key and waits for answers.

Called by the local venue, `oms admin`, `oms status` and the demo's audit; one instance belongs to
one thread. A timeout limits the wait for the connection and then the wait for the response. The
network's own time is added to it (oms/wire/transport/deadline.py). A response is matched to its
request by number, and a late response to an earlier request is dropped.
"""

import os
import time
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Final, Protocol, Self

import msgspec
import zmq

from oms.config import NodeAddress
from oms.messages import link
from oms.wire.transport import dialing, keys, sockets
from oms.wire.transport.deadline import Deadline
from oms.wire.transport.requests import Reply, Requests, parse, send
from oms.wire.transport.watchdog import Watchdog

CONNECT_POLL_S: Final = 0.005
_LOOK_MS: Final = 10  # The time between two checks of a deadline that the network may extend.


class NoAnswer(Exception):
    """The node did not answer in time; whether it got the request is unknown."""


class NotTheLeader(Exception):
    """The node does not lead; `leader_id`: the node that does, if this one knows it."""

    def __init__(self, node_id: str, leader_id: str | None) -> None:
        super().__init__(f"{node_id} is not the leader (the leader is {leader_id or 'unknown'})")
        self.leader_id = leader_id


class RequestRefused(Exception):
    """The node refused the request; the text has its reason."""


class RequestForbidden(RequestRefused):
    """The key does not permit the request, and no other node would accept it either."""


class Asks(Protocol):
    """The part of `NodeRequests` that a session uses."""

    @property
    def node_ids(self) -> list[str]:
        """The names of all nodes."""

    def ask[T: msgspec.Struct](
        self, node_id: str, request: link.Request, answer: type[T], timeout_s: float
    ) -> T:
        """Send one request to one node and return its answer."""


class NodeRequests:
    """A connection to each node."""

    def __init__(
        self,
        nodes: Sequence[NodeAddress],
        key_folder: Path,
        asks_as: str = keys.Role.ADMIN,
        *,
        identity: bytes = b"",
    ) -> None:
        """`asks_as`: the owner of the key; nodes answer fewer requests of others than `admin`."""
        self._key_folder = key_folder
        self._pair = keys.KeyFolder(key_folder).pair(asks_as)
        # This precedes the context, so that there is nothing to close if a key is missing.
        self._routers = self._routers_of(nodes)
        self._context = sockets.context_of(self)
        self._identity_bytes = len(identity)
        self._sockets = {node_id: self._connect(node_id, identity) for node_id in self._routers}
        self._watchdogs = {node_id: Watchdog() for node_id in self._routers}
        self._requests = Requests()

    @property
    def node_ids(self) -> list[str]:
        return list(self._sockets)

    def ask[T: msgspec.Struct](
        self, node_id: str, request: link.Request, answer: type[T], timeout_s: float
    ) -> T:
        """Send one request to one node. Raises: NoAnswer, NotTheLeader, RequestRefused."""
        if node_id not in self._sockets:
            raise NoAnswer(f"{node_id} is not a node of the cluster")
        return next(self.ask_each(node_id, [request], answer, timeout_s))

    def ask_each[T: msgspec.Struct](
        self, node_id: str, requests: Sequence[link.Request], answer: type[T], timeout_s: float
    ) -> Iterator[T]:
        """Send all requests to one node, and then yield the answers in order. Raises: as `ask`."""
        connecting, request_ids = Deadline(timeout_s), []
        for request in requests:
            is_known = node_id in self._sockets
            if not is_known or (request_id := self._send_by(node_id, request, connecting)) is None:
                raise NoAnswer(f"{node_id} cannot be reached")
            request_ids.append(request_id)
        deadline = Deadline(timeout_s)
        for request_id in request_ids:
            yield self._receive(node_id, request_id, answer, deadline)

    def ask_all[T: msgspec.Struct](
        self,
        request: link.Request,
        answer: type[T],
        timeout_s: float,
        node_ids: Sequence[str] | None = None,
    ) -> dict[str, T | None]:
        """Ask all nodes, or the named ones, at once; None for each without an answer in time."""
        asked = self.node_ids if node_ids is None else list(node_ids)
        connecting = {node_id: Deadline(timeout_s / 2) for node_id in asked}
        sent: dict[str, tuple[bytes, Deadline]] = {}
        while connecting:
            for node_id, deadline in list(connecting.items()):
                is_last_attempt = self._has_passed(node_id, deadline)
                if (request_id := self._send(node_id, request)) is not None:
                    sent[node_id] = request_id, Deadline(timeout_s)
                if node_id in sent or is_last_attempt:
                    del connecting[node_id]
            if connecting:
                time.sleep(CONNECT_POLL_S)
        answers: dict[str, T | None] = dict.fromkeys(asked)
        for node_id, (request_id, deadline) in sent.items():
            try:
                answers[node_id] = self._receive(node_id, request_id, answer, deadline)
            except NoAnswer, RequestRefused:
                continue
        return answers

    def set_nodes(self, nodes: Sequence[NodeAddress]) -> None:
        """Reconnect if the nodes or their addresses have changed. Raises: SettingsError."""
        known = {node_id: address for node_id, (address, _) in self._routers.items()}
        if known == {node.node_id: node.router for node in nodes}:
            return
        self._routers = self._routers_of(nodes)
        for socket in self._sockets.values():
            dialing.close(socket)
        identity = os.urandom(self._identity_bytes)
        self._sockets = {node_id: self._connect(node_id, identity) for node_id in self._routers}
        self._watchdogs = {node_id: Watchdog() for node_id in self._routers}

    def close(self) -> None:
        for socket in self._sockets.values():
            dialing.close(socket)
        self._context.term()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _routers_of(self, nodes: Sequence[NodeAddress]) -> dict[str, tuple[str, bytes]]:
        known = keys.KeyFolder(self._key_folder)
        return {
            node.node_id: (node.router, known.public(keys.node_name(node.node_id)))
            for node in nodes
        }

    def _connect(self, node_id: str, identity: bytes) -> sockets.Socket:
        address, public = self._routers[node_id]
        return sockets.dealer(
            self._context,
            address,
            pair=self._pair,
            server_public=public,
            identity=identity,
            is_measured=True,
        )

    def _replace_if_lost(self, node_id: str) -> None:
        socket = self._sockets[node_id]
        is_silent = dialing.must_replace(socket, self._watchdogs[node_id], time.monotonic_ns())
        has_moved = not socket.poll(0, zmq.POLLOUT) and dialing.has_moved(socket)
        if has_moved or (is_silent and not socket.poll(0)):
            dialing.close(socket)
            # The node ignores the old identity for as long as it has the old connection.
            self._sockets[node_id] = self._connect(node_id, os.urandom(self._identity_bytes))

    def _has_passed(self, node_id: str, deadline: Deadline) -> bool:
        return deadline.has_passed(dialing.DIALS[self._sockets[node_id]])

    def _send_by(self, node_id: str, request: link.Request, deadline: Deadline) -> bytes | None:
        while (request_id := self._send(node_id, request)) is None:
            if self._has_passed(node_id, deadline):
                return None
            self._sockets[node_id].poll(_LOOK_MS, zmq.POLLOUT)
        return request_id

    def _send(self, node_id: str, request: link.Request) -> bytes | None:
        self._replace_if_lost(node_id)
        socket = self._sockets[node_id]
        if not socket.poll(0, zmq.POLLOUT):
            return None
        frames = self._requests.frames(request)
        self._watchdogs[node_id].expect(time.monotonic_ns())
        return frames[0] if send(socket, frames) else None

    def _receive[T: msgspec.Struct](
        self, node_id: str, request_id: bytes, answer: type[T], deadline: Deadline
    ) -> T:
        socket = self._sockets[node_id]
        while True:
            while not socket.poll(max(_LOOK_MS, round(deadline.left_s * 1000)), zmq.POLLIN):
                if self._has_passed(node_id, deadline):
                    raise NoAnswer(f"{node_id} did not respond in time")
            reply = parse(socket.recv_multipart())
            self._watchdogs[node_id].received()
            if reply is not None and reply.request_id == request_id:
                return _decode(node_id, reply, answer)


def _decode[T: msgspec.Struct](node_id: str, reply: Reply, answer: type[T]) -> T:
    _, code, body = reply
    if code == link.ANSWER:
        return msgspec.msgpack.decode(body, type=answer)
    if code == link.NOT_LEADER:
        refusal = msgspec.msgpack.decode(body, type=link.NotLeader)
        raise NotTheLeader(node_id, refusal.leader_id)
    refusal_type = RequestForbidden if code == link.FORBIDDEN else RequestRefused
    raise refusal_type(f"{node_id}: {msgspec.msgpack.decode(body, type=link.Refusal).reason}")
