"""A node's ZeroMQ sockets: those it listens on, and those to the other nodes.

Called by the composition root. Promises: what was made is closed again in one go; a door that
cannot be opened stops the start with four lines. Raft's links are not here (raft_transport.py).
"""

from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import NamedTuple

import zmq

from oms.bounds import FEED_CONNECTIONS_MAX
from oms.config import NodeAddress, NodeSettings
from oms.errors import InvalidConfiguration, VenueUnavailable
from oms.messages.link import Replaced
from oms.runtime.process_log import Log
from oms.venue.node.peer import Peer
from oms.wire.transport import dialing, keys, sockets, topics
from oms.wire.transport.administering_keys import AdministeringKeys
from oms.wire.transport.connections import Connections
from oms.wire.transport.keys import ZapHandler
from oms.wire.transport.process_start import open_files_max, wait_for_name
from oms.wire.transport.sockets import Socket

_READ = "docs/trouble.md, Startup errors"


class Doors(NamedTuple):
    """The sockets that others connect to."""

    pull: Socket
    pub: Socket
    feed: Socket
    router: Socket


class NodeSockets:
    """One context and everything in it."""

    def __init__(self, settings: NodeSettings, say: Log) -> None:
        """Raises: SettingsError (a key file)."""
        self._settings = settings
        self._say = say
        self._keys = keys.KeyFolder(Path(settings.keys))
        self._pair = self._keys.pair(keys.node_name(settings.node_id))
        self._context = sockets.context()
        self._made: list[Socket] = []
        self._connectors: dict[Socket, Callable[[], Socket]] = {}
        self.zap = ZapHandler(self._context, Path(settings.keys))
        self.administering = AdministeringKeys(Path(settings.keys))

    def doors(self) -> Doors:
        """Open them. Raises: SettingsError."""
        address = self._address()
        wait_for_name(address.raft)
        made: list[Socket] = []
        for make, where in (
            (sockets.pull, address.pull),
            (sockets.pub, address.pub),
            (sockets.feed, address.feed),
            (sockets.router, address.router),
        ):
            try:
                made.append(make(self._context, where, self._pair))
            except zmq.ZMQError as error:
                raise VenueUnavailable(
                    what=f"cannot listen on {where}",
                    why=str(error),
                    do="free the port, or set another address in node.toml",
                    read=_READ,
                ) from error
        self._made += made
        doors = Doors(*made)
        self._limit_readers(sockets.DOMAIN_FEED, doors.feed)
        self._limit_readers(sockets.DOMAIN_ROUTER, doors.router)
        for domain, door in (sockets.DOMAIN_PULL, doors.pull), (sockets.DOMAIN_PUB, doors.pub):
            monitor = sockets.monitor(self._context, door, domain)
            self._made.append(monitor)
            self.zap.unlimited[domain] = Connections(monitor, open_files_max(), lambda _count: None)
        return doors

    def _limit_readers(self, domain: str, door: Socket) -> None:
        """A reader has a connection to either, as many may have been refused a moment ago, and half
        of the files are for all others.
        """
        most = min(FEED_CONNECTIONS_MAX, open_files_max() // 8)
        monitor = sockets.monitor(self._context, door, domain)
        self._made.append(monitor)

        def say_full(count: int) -> None:
            self._say.warning("readers_refused", socket=domain, connections=count, bound=most)

        self.zap.places[domain] = Connections(monitor, most, say_full)

    def _address(self) -> NodeAddress:
        for node in self._settings.nodes:
            if node.node_id == self._settings.node_id:
                return node
        raise InvalidConfiguration(
            what=f"node {self._settings.node_id!r} has no address",
            why="the node is not in the list of nodes",
            do="add the node to `nodes` in node.toml",
            read=_READ,
        )

    def _others(self) -> list[tuple[NodeAddress, bytes]]:
        """The other nodes and their public keys."""
        return [
            (node, self._keys.public(keys.node_name(node.node_id)))
            for node in self._settings.nodes
            if node.node_id != self._settings.node_id
        ]

    def statuses(self) -> list[Peer]:
        """The other nodes' status: digests and clocks are compared with it."""
        return [self._status_of(node, public) for node, public in self._others()]

    def _status_of(self, node: NodeAddress | Replaced, public: bytes) -> Peer:
        connect = partial(
            sockets.subscriber,
            self._context,
            node.pub,
            pair=self._pair,
            server_public=public,
            subscriptions=(topics.STATUS, topics.SPARSE_STATUS),
        )
        return Peer(node.node_id, self._open(connect))

    def join(self, by: Replaced) -> Peer | None:
        """Know a node that came while this one ran; its status, unless the settings have it."""
        if by.node_id in {node.node_id for node in self._settings.nodes}:
            return None
        name = keys.node_name(by.node_id)
        self.zap.admit(name, by.key)
        return self._status_of(by, self._keys.public_or(name, by.key))

    def routers(self) -> list[Peer]:
        """Ends at the other nodes' ROUTERs, to fetch what this node lacks."""
        dealer = partial(sockets.dealer, self._context, pair=self._pair, is_measured=True)
        return [
            Peer(node.node_id, self._open(partial(dealer, node.router, server_public=public)))
            for node, public in self._others()
        ]

    def reconnect(self, socket: Socket) -> Socket:
        """Close a peer's socket, and return a new one for the same address."""
        connect = self._connectors.pop(socket)
        dialing.close(socket)
        return self._open(connect)

    def _open(self, connect: Callable[[], Socket]) -> Socket:
        socket = connect()
        self._connectors[socket] = connect
        return socket

    def close(self) -> None:
        """Close every socket; what is unsent is lost."""
        self.zap.close()
        for socket in [*self._made, *self._connectors]:
            dialing.close(socket)
        self._context.term()
