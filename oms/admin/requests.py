"""Sends requests to the nodes' ROUTER sockets with the administrator's key and waits for answers.

Called by the local venue, `oms admin`, `oms status` and the demo's audit; one instance belongs to
one thread. Promises: every call ends at its timeout, an answer is matched to its request by number,
and a late answer to an earlier request is dropped.
"""

import os
import time
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Final, Self, TypeVar

import msgspec
import zmq

from oms.config import NodeAddress
from oms.messages import link
from oms.transport import keys, sockets
from oms.transport.requests import Reply, Requests, parse, send
from oms.transport.watchdog import Watchdog

CONNECT_POLL_S: Final = 0.005

_T = TypeVar("_T", bound=msgspec.Struct)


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

    def ask(self, node_id: str, request: link.Request, answer: type[_T], timeout_s: float) -> _T:
        """Send one request to one node. Raises: NoAnswer, NotTheLeader, RequestRefused."""
        if node_id not in self._sockets:
            raise NoAnswer(f"{node_id} is not a node of the cluster")
        deadline = time.monotonic() + timeout_s
        request_id = self._send(node_id, request, deadline)
        if request_id is None:
            raise NoAnswer(f"{node_id} cannot be reached")
        return self._receive(node_id, request_id, answer, deadline)

    def ask_each(
        self, node_id: str, requests: Sequence[link.Request], answer: type[_T], timeout_s: float
    ) -> Iterator[_T]:
        """Send all requests to one node, and then yield the answers in order. Raises: as `ask`."""
        deadline, request_ids = time.monotonic() + timeout_s, []
        for request in requests:
            is_known = node_id in self._sockets
            if not is_known or (request_id := self._send(node_id, request, deadline)) is None:
                raise NoAnswer(f"{node_id} cannot be reached")
            request_ids.append(request_id)
        for request_id in request_ids:
            yield self._receive(node_id, request_id, answer, deadline)

    def ask_all(
        self,
        request: link.Request,
        answer: type[_T],
        timeout_s: float,
        node_ids: Sequence[str] | None = None,
    ) -> dict[str, _T | None]:
        """Ask all nodes, or the named ones, at once; None for each without an answer in time."""
        started = time.monotonic()
        asked = self.node_ids if node_ids is None else list(node_ids)
        request_ids: dict[str, bytes] = {}
        while len(request_ids) < len(asked):
            for node_id in asked:
                if node_id not in request_ids:
                    request_id = self._send(node_id, request, 0.0)
                    if request_id is not None:
                        request_ids[node_id] = request_id
            if time.monotonic() - started > timeout_s / 2:
                break
            if len(request_ids) < len(asked):
                time.sleep(CONNECT_POLL_S)
        answers: dict[str, _T | None] = dict.fromkeys(asked)
        for node_id, request_id in request_ids.items():
            try:
                answers[node_id] = self._receive(node_id, request_id, answer, started + timeout_s)
            except (NoAnswer, RequestRefused):
                continue
        return answers

    def set_nodes(self, nodes: Sequence[NodeAddress]) -> None:
        """Reconnect if the nodes or their addresses have changed. Raises: SettingsError."""
        known = {node_id: address for node_id, (address, _) in self._routers.items()}
        if known == {node.node_id: node.router for node in nodes}:
            return
        self._routers = self._routers_of(nodes)
        for socket in self._sockets.values():
            socket.close(0)
        identity = os.urandom(self._identity_bytes)
        self._sockets = {node_id: self._connect(node_id, identity) for node_id in self._routers}
        self._watchdogs = {node_id: Watchdog() for node_id in self._routers}

    def close(self) -> None:
        for socket in self._sockets.values():
            socket.close(0)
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
            self._context, address, pair=self._pair, server_public=public, identity=identity
        )

    def _replace_if_silent(self, node_id: str) -> None:
        socket = self._sockets[node_id]
        if self._watchdogs[node_id].expire(time.monotonic_ns()) and not socket.poll(0):
            socket.close(0)
            # The node ignores the old identity for as long as it has the old connection.
            self._sockets[node_id] = self._connect(node_id, os.urandom(self._identity_bytes))

    def _send(self, node_id: str, request: link.Request, deadline: float) -> bytes | None:
        self._replace_if_silent(node_id)
        socket = self._sockets[node_id]
        if not socket.poll(_milliseconds_to(deadline), zmq.POLLOUT):
            return None
        frames = self._requests.frames(request)
        self._watchdogs[node_id].expect(time.monotonic_ns())
        return frames[0] if send(socket, frames) else None

    def _receive(self, node_id: str, request_id: bytes, answer: type[_T], deadline: float) -> _T:
        socket = self._sockets[node_id]
        while True:
            if not socket.poll(_milliseconds_to(deadline), zmq.POLLIN):
                raise NoAnswer(f"{node_id} did not respond in time")
            reply = parse(socket.recv_multipart())
            self._watchdogs[node_id].received()
            if reply is not None and reply.request_id == request_id:
                return _decode(node_id, reply, answer)


def _decode(node_id: str, reply: Reply, answer: type[_T]) -> _T:
    _, code, body = reply
    if code == link.ANSWER:
        return msgspec.msgpack.decode(body, type=answer)
    if code == link.NOT_LEADER:
        refusal = msgspec.msgpack.decode(body, type=link.NotLeader)
        raise NotTheLeader(node_id, refusal.leader_id)
    refusal_type = RequestForbidden if code == link.FORBIDDEN else RequestRefused
    raise refusal_type(f"{node_id}: {msgspec.msgpack.decode(body, type=link.Refusal).reason}")


def _milliseconds_to(deadline: float) -> int:
    return max(0, round((deadline - time.monotonic()) * 1000))
