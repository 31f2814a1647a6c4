"""A process' ZeroMQ sockets to all nodes: PUSH, SUB and DEALER, on the loop.

Called by a gateway's composition root; `commands.py` and `events.py` decide what goes where. One
PUSH per node, used for the leader only; SUB to every node's `pub`; DEALER to every node's ROUTER.
"""

import asyncio
from collections.abc import Callable
from functools import partial
from pathlib import Path

import zmq

from oms.config import NodeAddress
from oms.messages.link import Replaced
from oms.venue.link.connection_watch import ConnectionWatch
from oms.venue.link.events import VenueEvents
from oms.venue.link.pace import IDLE_TICK_NS
from oms.venue.link.zmq_readable import OnMessage, Readable
from oms.venue.plane.link import WiresBase
from oms.venue.plane.zmq_socket import ZmqSocket
from oms.wire.transport import dialing, keys, sockets, topics
from oms.wire.transport.requests import send
from oms.wire.transport.sockets import KeyPair


class ZmqWires(WiresBase):
    """See the module's header. Raises: SettingsError when a key cannot be read."""

    def __init__(self, nodes: list[NodeAddress], keys_folder: Path, gateway_id: int) -> None:
        self._own_topics = topics.SPARSE_STATUS, topics.held(gateway_id)
        self._unsubscribed: set[str] = set()
        self._sparse_ids: set[str] = set()
        self._context: zmq.Context[zmq.Socket[bytes]] = zmq.Context()
        self._known = known = keys.KeyFolder(keys_folder)
        self._pair = known.pair(keys.Role.GATEWAY)
        self._push_pair = self._pair
        self._nodes: dict[str, tuple[NodeAddress | Replaced, bytes]] = {}  # with the public key
        self._pushes: dict[str, ZmqSocket] = {}
        self._subscribers: dict[str, zmq.Socket[bytes]] = {}
        self._dealers: dict[str, zmq.Socket[bytes]] = {}
        self._publications: dict[str, Readable] = {}
        self._answers: dict[str, Readable] = {}
        self._watches: dict[str, ConnectionWatch] = {}
        self._now_ns = 0  # The time of the last `look`.
        for node in nodes:
            self._connect(node, known.public(keys.node_name(node.node_id)))

    def _connect(self, node: NodeAddress | Replaced, public: bytes) -> None:
        self._nodes[node.node_id] = node, public
        self._watches[node.node_id] = ConnectionWatch()
        self._connect_push(node.node_id)
        self._connect_subscriber(node.node_id)
        self._connect_dealer(node.node_id)

    def _connect_push(self, node_id: str) -> None:
        node, public = self._nodes[node_id]
        push = sockets.push(self._context, node.pull, pair=self._push_pair, server_public=public)
        self._pushes[node_id] = ZmqSocket(push)

    def _connect_subscriber(self, node_id: str) -> None:
        node, public = self._nodes[node_id]
        shared = () if node_id in self._unsubscribed else (topics.ENGINE,)
        statuses = () if node_id in self._sparse_ids else (topics.STATUS,)
        self._subscribers[node_id] = sockets.subscriber(
            self._context,
            node.pub,
            pair=self._pair,
            server_public=public,
            subscriptions=(*shared, *statuses, *self._own_topics),
        )

    def _connect_dealer(self, node_id: str) -> None:
        node, public = self._nodes[node_id]
        self._dealers[node_id] = sockets.dealer(
            self._context, node.router, pair=self._pair, server_public=public, is_measured=True
        )

    def push_with(self, pair: KeyPair | None) -> None:
        """Push under this key from now on, or under the shared key if it is None.

        Frames that the old sockets have not sent are lost, and the windows send them again.
        """
        if (pair or self._pair) != self._push_pair:
            self._push_pair = pair or self._pair
            for node_id in self._nodes:
                self._pushes[node_id].socket.close(0)
                self._connect_push(node_id)

    def start(
        self,
        loop: asyncio.AbstractEventLoop,
        events: VenueEvents,
        unfailing: Callable[[OnMessage], OnMessage],
    ) -> None:
        """Hand what arrives on. `unfailing` makes what takes it one that raises nothing."""
        self._loop = loop
        self._events = events
        self._unfailing = unfailing
        events.asker.is_receiving = self._is_receiving
        events.asker.round_trip_ns = self._round_trip_ns
        events.leader_round_trip_ns = self._leader_round_trip_ns
        for node_id in self._nodes:
            self._read_publications(node_id)
            self._read_answers(node_id)

    def _read_publications(self, node_id: str) -> None:
        take = self._unfailing(partial(self._events.on_publication, node_id))
        self._publications[node_id] = Readable(self._loop, self._subscribers[node_id], take)

    def _read_answers(self, node_id: str) -> None:
        take = self._unfailing(partial(self._on_reply, node_id))
        self._answers[node_id] = Readable(self._loop, self._dealers[node_id], take)

    def _on_reply(self, node_id: str, frames: list[bytes]) -> None:
        self._watches[node_id].note_reply(frames, self._now_ns)
        self._events.on_reply(frames)

    def ask(self, node_id: str, request_id: bytes, body: bytes) -> bool:
        """Send to a node's ROUTER. False: it would block."""
        if not send(self._dealers[node_id], (request_id, body)):
            return False
        self._answers[node_id].look()
        return True

    def _is_receiving(self, node_id: str, within_ns: int) -> bool:
        return dialing.is_receiving(self._dealers[node_id], within_ns)

    def _leader_round_trip_ns(self) -> int:
        return self._round_trip_ns(self._events.leader.leader_id or "")

    def _round_trip_ns(self, node_id: str) -> int:
        dealer = self._dealers.get(node_id)
        return 0 if dealer is None else dialing.round_trip_ns(dealer)

    def lease_ns(self) -> int:
        """Return the longest gateway lease that a node has reported, or 0."""
        return max((watch.lease_ns for watch in self._watches.values()), default=0)

    def is_connected(self, node_id: str) -> bool:
        """Whether the node's statuses arrive, and a push to it would be accepted."""
        if not self._watches[node_id].has_statuses:
            return False
        return bool(self._pushes[node_id].socket.get(zmq.EVENTS) == zmq.POLLOUT)

    def unsubscribe(self, node_id: str) -> None:
        """Stop receiving the events that a node publishes for all gateways."""
        self._unsubscribed.add(node_id)
        self._subscribers[node_id].unsubscribe(topics.ENGINE)
        self._publications[node_id].look()

    def subscribe(self, node_id: str) -> None:
        """Undo `unsubscribe`."""
        self._unsubscribed.remove(node_id)
        self._subscribers[node_id].subscribe(topics.ENGINE)
        self._publications[node_id].look()

    def receive_statuses(self, node_id: str, *, is_sparse: bool) -> None:
        """Receive only the sparse statuses of a node, or all of them again."""
        if is_sparse:
            self._sparse_ids.add(node_id)
            self._subscribers[node_id].unsubscribe(topics.STATUS)
        else:
            self._sparse_ids.remove(node_id)
            self._subscribers[node_id].subscribe(topics.STATUS)
        self._publications[node_id].look()

    def look(self, now_ns: int) -> None:
        """Connect to new nodes, replace silent sockets, and check every socket for messages."""
        # A silence can have begun at the previous look, unless this process was suspended.
        since_ns = max(self._now_ns, now_ns - IDLE_TICK_NS)
        self._now_ns = now_ns
        self._connect_new_nodes()
        for node_id, watch in self._watches.items():
            watch.tick(self._events.leader.statuses.get(node_id), since_ns)
            self._replace_silent_sockets(node_id, now_ns)
        for readable in self._publications.values():
            readable.look()
        for readable in self._answers.values():
            readable.look()

    def _connect_new_nodes(self) -> None:
        for status in self._events.leader.statuses.values():
            for by in status.replaced:
                if by.node_id not in self._nodes:
                    self._connect(by, self._known.public_or(keys.node_name(by.node_id), by.key))
                    self._read_publications(by.node_id)
                    self._read_answers(by.node_id)
                    self._events.asker.node_ids.append(by.node_id)

    def _replace_silent_sockets(self, node_id: str, now_ns: int) -> None:
        watch = self._watches[node_id]
        if dialing.must_replace(self._subscribers[node_id], watch.subscriber, now_ns):
            self._publications[node_id].close()
            self._connect_subscriber(node_id)
            self._read_publications(node_id)
        has_no_responses = dialing.must_replace(self._dealers[node_id], watch.dealer, now_ns)
        if has_no_responses:
            dialing.stop_measuring(self._dealers[node_id])
            self._answers[node_id].close()
            self._connect_dealer(node_id)
            self._read_answers(node_id)
        # Without responses, nothing shows that the pushes arrive.
        push = self._pushes[node_id].socket
        if dialing.must_replace(push, watch.push, now_ns) or has_no_responses:
            push.close(0)
            self._connect_push(node_id)

    def close(self) -> None:
        """Close every socket; what is unsent is lost, and is resent by whoever comes next."""
        for dealer in self._dealers.values():
            dialing.stop_measuring(dealer)
        for readable in [*self._publications.values(), *self._answers.values()]:
            readable.close()
        for socket in [*self._subscribers.values(), *self._dealers.values()]:
            socket.close(0)  # Before `start`, it has no reader that closes it.
        for push in self._pushes.values():
            push.socket.close(0)
        self._context.term()
