"""Many subscribers in one process, which do as little work for a message as possible.

Each has its own connection. They read until all expected fills have arrived, so a subscriber that
loses one gives no figure. A fill's delay counts from its timestamp in the log.
"""

import contextlib
import multiprocessing
import os
import select
import time
from collections.abc import Callable, Iterator
from multiprocessing.connection import Connection
from pathlib import Path
from statistics import median
from typing import Final, NamedTuple

import msgspec
import zmq

from oms.config import NodeAddress
from oms.messages import link
from oms.venue.plane.zmq_socket import ZmqSocket
from oms.wire import frames
from oms.wire.transport import keys, sockets
from perf.builds_in_turn import NoFigure, Run

SILENCE_S: Final = 60
_encode = msgspec.msgpack.Encoder().encode


class Audience(NamedTuple):
    """Each subscriber follows an account's ID or a topic, or subscribes to a prefix in bytes."""

    node: NodeAddress
    key_folder: Path
    subjects: list[int | str | bytes]
    fills: int  # The number that all subscribers together must receive.


class _Event(msgspec.Struct, gc=False):
    timestamp_ns: int
    match_id: int = 0


class _Update(msgspec.Struct, gc=False):
    events: list[_Event]
    cursor: bytes


_decode_update = msgspec.msgpack.Decoder(_Update).decode
_decode_frames = msgspec.msgpack.Decoder(link.Frames).decode


@contextlib.contextmanager
def listening(audience: Audience) -> Iterator[Callable[[], Run]]:
    """Connect the subscribers, and yield a function that waits for their figures."""
    spawn = multiprocessing.get_context("spawn")
    ours, theirs = spawn.Pipe()
    process = spawn.Process(target=_listen, args=(audience, theirs), daemon=True)
    process.start()
    theirs.close()

    def figures() -> Run:
        if not ours.poll(SILENCE_S):
            raise NoFigure("the subscribers have not received all fills")
        return dict(ours.recv())

    try:
        figures()
        yield figures
    finally:
        process.kill()
        process.join()


def _listen(audience: Audience, pipe: Connection[Run, None]) -> None:
    poller, by_fd = select.epoll(), {}
    for subject in audience.subjects:
        subscriber = _Subscriber(audience, subject)
        by_fd[subscriber.fd] = subscriber
        poller.register(subscriber.fd, select.EPOLLIN)
    pipe.send({})
    delays: list[int] = []
    ready, cpu_s, began_s = list(by_fd), time.process_time(), time.monotonic()
    while ready and len(delays) < audience.fills:
        for fd in ready:
            delays += by_fd[fd].read()
        if len(delays) < audience.fills:
            ready = [fd for fd, _ in poller.poll(SILENCE_S)]
    if not audience.fills:
        pipe.send({})
    elif len(delays) == audience.fills:
        cores = (time.process_time() - cpu_s) / (time.monotonic() - began_s)
        pipe.send({"fill_delay_ms": median(delays) / 1e6, "subscribers_cores": cores})


class _Subscriber:
    def __init__(self, audience: Audience, subject: int | str | bytes) -> None:
        known, node = keys.KeyFolder(audience.key_folder), audience.node
        context: sockets.Context = zmq.Context.instance()
        public = known.public(keys.node_name(node.node_id))
        self._subject, self._next_seq = subject, 0
        if isinstance(subject, bytes):
            socket = sockets.subscriber(
                context,
                node.feed,
                pair=known.pair(keys.Role.FEED),
                server_public=public,
                subscriptions=(subject,),
            )
        else:
            socket = sockets.dealer(
                context,
                node.router,
                pair=known.pair(keys.Role.LOGIN),
                server_public=public,
                identity=os.urandom(16).hex().encode(),
            )
            socket.poll(SILENCE_S * 1_000, zmq.POLLOUT)
        self._socket, self.fd = ZmqSocket(socket), socket.fileno()
        self._ask(None)
        if not socket.poll(SILENCE_S * 1_000):
            raise NoFigure(f"{node.node_id} has not responded to a subscriber")
        self.read()

    def read(self) -> list[int]:
        """Read the waiting messages, and return the delays of their fills in nanoseconds."""
        delays = []
        while (message := self._socket.receive_message()) is not None:
            now_ns = time.time_ns()
            delays += [now_ns - stamp_ns for stamp_ns in self._fill_times(message)]
        return delays

    def _fill_times(self, message: list[bytes]) -> list[int]:
        found = message[1:]
        if not isinstance(self._subject, bytes):
            _, code, body = message
            if code != link.ANSWER:
                raise NoFigure(f"a request was rejected: {msgspec.msgpack.decode(body)}")
            if isinstance(self._subject, int):
                update = _decode_update(body)
                self._ask(update.cursor)
                return [event.timestamp_ns for event in update.events if event.match_id]
            response = _decode_frames(body)
            found = response.frames
            self._next_seq = (self._next_seq or response.topic_seq + 1) + len(found)
            self._ask(None)
        return [frames.HEADER.unpack_from(one)[-1] for one in found if b"match_id" in one]

    def _ask(self, cursor: bytes | None) -> None:
        request: link.Request
        if isinstance(self._subject, bytes):
            return
        if isinstance(self._subject, int):
            request = link.FollowAccount(self._subject, cursor)
        else:
            request = link.FollowTopic(self._subject, self._next_seq)
        self._socket.send(bytes(8), has_more=True)
        self._socket.send(_encode(request))
