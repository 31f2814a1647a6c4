"""A venue of real node processes, and a stand-in for a gateway and a feed reader around it.

Used by tests/integration. Keeps what it heard, so that a test can compare it with what the nodes
replay. Runs the fast engine when it is built, else the reference engine.
"""

import contextlib
import importlib.util
import threading
import time
from collections.abc import Callable, Sequence
from typing import Self

import msgspec
import zmq
from msgspec.structs import replace

from oms.bounds import EVENT_BYTES, GATEWAY_HEARTBEAT_NS
from oms.config.timeouts import TEST_ELECTION_TIMEOUT_MS
from oms.local.venue import LocalVenue
from oms.messages import link
from oms.messages.commands import Command, NewOrder
from oms.messages.enums import EventKind, Side
from oms.messages.event_records import Event, unpack_events
from oms.wire import frames
from oms.wire.frames import Header
from oms.wire.transport import keys, sockets, topics
from oms.wire.transport.sockets import Context, Socket
from tests.support.node_parts import CONFIG, GATEWAY, SESSION, login, order

TIMEOUT_S = 20.0
ORDERS_PER_PUSH = 400
OUTCOMES = frozenset({EventKind.ORDER_ACCEPTED, EventKind.ORDER_REJECTED})
_encode = msgspec.msgpack.Encoder().encode


def engine_kind() -> str:
    """The fast engine, if this tree has it built."""
    return "core" if importlib.util.find_spec("oms._core.engine") else "reference"


@contextlib.contextmanager
def node_venue(folder, config=CONFIG, *, node_module="", is_test=False):
    """Three formatted nodes without gateways, not started; nothing runs afterwards."""
    venue = LocalVenue.format(
        folder / "venue",
        replace(config, timetable="manual"),
        gateway_count=0,
        is_test=is_test,
        election_timeout_ms=TEST_ELECTION_TIMEOUT_MS,
    )
    venue.node_module = node_module
    for node in venue.nodes:
        path = venue.folder.node_settings(node.node_id)
        lines = [line for line in path.read_text().splitlines() if not line.startswith("engine")]
        path.write_text("\n".join([f'engine = "{engine_kind()}"', *lines]) + "\n")
    with venue:
        yield venue


class Rig:
    """Pushes like a gateway, listens like a gateway and like a feed reader."""

    def __init__(self, venue: LocalVenue, feed_topics: tuple[bytes, ...] = ()) -> None:
        self.venue = venue
        self._context: Context = sockets.context()
        gateway, reader = keys.load(venue.keys, "gateway"), keys.load(venue.keys, "feed")
        self._push = self._connect_pushes()
        self._listening: list[Socket] = []
        for node in venue.nodes:
            public = keys.KeyFolder(venue.keys).public(keys.node_name(node.node_id))
            self._listening += [
                sockets.subscriber(
                    self._context,
                    node.pub,
                    pair=gateway,
                    server_public=public,
                    subscriptions=(topics.ENGINE, topics.STATUS),
                ),
                sockets.subscriber(
                    self._context,
                    node.feed,
                    pair=reader,
                    server_public=public,
                    subscriptions=feed_topics,
                ),
            ]
        self.engine: dict[int, bytes] = {}  # event_seq -> record, as published
        self.events: list[Event] = []  # the same in order of arrival, repeats left out
        self.feed: dict[bytes, dict[int, bytes]] = {}  # topic -> topic_seq -> frame
        self.heartbeats: list[tuple[bytes, Header]] = []
        self.roles: dict[str, link.Status] = {}
        self._decided: set[tuple[int, int, int]] = set()
        self._is_closing = threading.Event()
        self._heartbeats = threading.Thread(target=self._send_heartbeats, daemon=True)

    def _connect_pushes(self) -> dict[str, Socket]:
        pair, folder = keys.load(self.venue.keys, "gateway"), keys.KeyFolder(self.venue.keys)
        return {
            node.node_id: sockets.push(
                self._context,
                node.pull,
                pair=pair,
                server_public=folder.public(keys.node_name(node.node_id)),
            )
            for node in self.venue.nodes
        }

    def push(self, node_id: str, *commands: Command, gateway_id: int = GATEWAY) -> None:
        """One PUSH frame to one node, waiting until it can be sent."""
        socket = self._push[node_id]
        assert socket.poll(int(TIMEOUT_S * 1_000), zmq.POLLOUT), f"{node_id} does not read"
        socket.send(_encode(link.Push(gateway_id, list(commands))), zmq.NOBLOCK)

    def read(self, timeout_ms: int = 10) -> None:
        """Take in what has arrived."""
        poller = zmq.Poller()
        for socket in self._listening:
            poller.register(socket, zmq.POLLIN)
        for socket, _ in poller.poll(timeout_ms):
            with contextlib.suppress(zmq.Again):
                while True:
                    topic, frame = socket.recv_multipart(zmq.NOBLOCK)
                    self._take(topic, frame)

    def _take(self, topic: bytes, frame: bytes) -> None:
        header, body = frames.unpack(frame)
        if topic == topics.STATUS:
            status = msgspec.msgpack.decode(body, type=link.Status)
            self.roles[status.node_id] = status
        elif topic == topics.ENGINE:
            for offset, event in enumerate(unpack_events(body)):
                assert event.event_seq == header.number + offset
                record = body[offset * EVENT_BYTES : (offset + 1) * EVENT_BYTES]
                known = self.engine.setdefault(event.event_seq, record)
                assert known == record, f"two truths about event {event.event_seq}"
                if known is record:
                    self.events.append(event)
                if event.kind in OUTCOMES:
                    self._decided.add(_identity(event))
        elif header.kind == frames.FrameKind.HEARTBEAT:
            self.heartbeats.append((topic, header))
        else:
            known = self.feed.setdefault(topic, {}).setdefault(header.number, frame)
            assert known == frame, f"two truths about {topic!r} {header.number}"

    def wait(self, is_done: Callable[[], bool], what: str) -> None:
        """Read until a condition holds."""
        deadline = time.monotonic() + TIMEOUT_S
        while not is_done():
            assert time.monotonic() < deadline, f"{what} did not happen"
            self.read()

    def wait_ready(self) -> str:
        """Wait until every running node has sent its status and one accepts; returns that one."""
        pids = self.venue.pids()
        running = {node.node_id for node in self.venue.nodes if pids[node.node_id] is not None}

        def leaders() -> list[str]:
            return [name for name in running if name in self.roles and self.roles[name].accepting]

        self.roles.clear()
        self.wait(lambda: running <= self.roles.keys() and bool(leaders()), "an accepting leader")
        return leaders()[0]

    @property
    def term(self) -> int:
        """The highest term in any node's latest status."""
        return max((status.term for status in self.roles.values()), default=0)

    def log_in(self, session_id: int = SESSION, *, keeps_lease: bool = True) -> int:
        """Log a trading session in, and return its epoch.

        With `keeps_lease`, heartbeats keep the session logged in, however long a step takes.
        """
        if keeps_lease and not self._heartbeats.is_alive():
            self._heartbeats.start()
        before = len(self.events)
        request = login(session_id, nonce=time.monotonic_ns())

        def logins() -> list[Event]:
            seen = self.seen(EventKind.SESSION_LOGGED_IN, before)
            return [event for event in seen if event.client_seq == request.nonce]

        self._deliver(lambda: [] if logins() else [request], "the login")
        return logins()[0].conn_epoch

    def enter(self, entered: list[NewOrder], per_push: int = ORDERS_PER_PUSH) -> None:
        """Push orders to the leader, and wait until each one is accepted or rejected."""

        def undecided() -> list[NewOrder]:
            return [order for order in entered if _identity(order) not in self._decided]

        self._deliver(undecided, "an outcome for every order", per_push)

    def _deliver(
        self, undecided: Callable[[], Sequence[Command]], what: str, per_push: int = 1
    ) -> None:
        """Push the undecided commands once to each new leader, until none is left.

        Tests provoke changes of the leader, which lose uncommitted commands.
        """
        pushed_in_term = 0

        def is_done() -> bool:
            nonlocal pushed_in_term
            commands = undecided()
            for status in self.roles.values():
                if status.accepting and status.term == self.term > pushed_in_term:
                    pushed_in_term = status.term
                    for start in range(0, len(commands), per_push):
                        self.push(status.node_id, *commands[start : start + per_push])
            return not commands

        self.wait(is_done, what)

    def _send_heartbeats(self) -> None:
        """Send heartbeats to every node, because any of them can become the leader."""
        pushes = list(self._connect_pushes().values())
        heartbeat = msgspec.msgpack.encode(link.Push(GATEWAY, []))
        try:
            while not self._is_closing.wait(GATEWAY_HEARTBEAT_NS / 1e9):
                for socket in pushes:
                    with contextlib.suppress(zmq.Again):
                        socket.send(heartbeat, zmq.NOBLOCK)
        finally:
            for socket in pushes:
                socket.close(0)

    def seen(self, kind: EventKind, start: int = 0) -> list[Event]:
        """Published events of one kind."""
        return [event for event in self.events[start:] if event.kind == kind]

    def close(self) -> None:
        """Close every socket."""
        self._is_closing.set()
        if self._heartbeats.is_alive():
            self._heartbeats.join()
        for socket in [*self._push.values(), *self._listening]:
            socket.close(0)
        self._context.term()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


def _identity(item: NewOrder | Event) -> tuple[int, int, int]:
    return item.session_id, item.conn_epoch, item.client_seq


def orders(epoch: int, first: int, count: int) -> list[NewOrder]:
    """Buys and sells in turn, so that they trade."""
    return [
        msgspec.structs.replace(
            order(
                number,
                side=Side.BUY if number % 2 else Side.SELL,
                account_id=1 if number % 2 else 2,
            ),
            session_id=SESSION,
            conn_epoch=epoch,
            not_after_ns=time.time_ns() + 60_000_000_000,
        )
        for number in range(first, first + count)
    ]


def replay_events(venue: LocalVenue, node_id: str, after: int = 0) -> bytes:
    """Every event record a node has, behind the first so many."""
    data = b""
    while True:
        request = link.ReplayEvents(after + len(data) // EVENT_BYTES + 1)
        records = venue.requests().ask(node_id, request, link.Records, TIMEOUT_S)
        data += records.data
        if records.is_end:
            return data
