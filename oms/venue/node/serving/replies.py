"""Where the answers to requests go: one reply each, never waited for.

Called by requests and reads. Promises: nothing blocks; a reply that its asker cannot take is
dropped and counted, because the asker will ask again.
"""

from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from typing import TypeVar

import msgspec
import zmq

from oms.messages import link
from oms.venue.node.monitors.slow_requests import SlowRequests
from oms.venue.node.rejections import EventsDamaged
from oms.venue.node.serving.queries import CannotAnswer, Queries
from oms.venue.plane.zmq_socket import ZmqSocket
from oms.venue.replication.errors import SCARCE
from oms.wire.transport.keys import Role
from oms.wire.transport.sockets import Socket

_encode = msgspec.msgpack.Encoder().encode
_T = TypeVar("_T")


@dataclass(frozen=True, slots=True)
class Asker:
    """Where an answer goes."""

    identity: bytes
    request_id: bytes
    role: Role


class Replies:
    """The sending side of the `router` socket."""

    def __init__(self, socket: Socket, queries: Queries, slow: SlowRequests) -> None:
        self.slow = slow
        self._socket = ZmqSocket(socket)
        self._queries = queries
        self.sent_count = 0
        self.lost_count = 0  # of these

    def query(self, asker: Asker, request: link.Request) -> None:
        """Answer from the state as it is now."""
        answer = self.read(asker, partial(self._queries.answer, request, asker.role))
        if answer is not None:
            self.answer(asker, answer)

    def query_waiting(self, asker: Asker, request: link.Request) -> None:
        """Like `query`, for a request that has waited since an earlier turn."""
        began_ns = self.slow.monotonic_ns()
        self.query(asker, request)
        self.slow.finished(type(request).__name__, began_ns)

    def read(self, asker: Asker, read: Callable[[], _T]) -> _T | None:
        """The result of `read`; None: it failed, and the reason was sent to the asker."""
        try:
            return read()
        except CannotAnswer as error:
            if isinstance(error, EventsDamaged):
                self._queries.on_damage(error)
            self.refuse(asker, str(error))
        except OSError as error:
            if error.errno not in SCARCE:
                raise
            self.refuse(asker, f"{error.strerror}; try again later")
        return None

    def answer(self, asker: Asker, answer: msgspec.Struct) -> None:
        """Send the answer that the request's docstring names."""
        self._send(asker, link.ANSWER, answer)

    def refuse(self, asker: Asker, reason: str) -> None:
        self._send(asker, link.REFUSAL, link.Refusal(reason))

    def forbid(self, asker: Asker, reason: str) -> None:
        """Refuse what every other node that knows as much refuses, too."""
        self._send(asker, link.FORBIDDEN, link.Refusal(reason))

    def not_leader(self, asker: Asker, leader: link.NotLeader) -> None:
        """Tell the asker whom to ask instead."""
        self._send(asker, link.NOT_LEADER, leader)

    def _send(self, asker: Asker, code: bytes, body: msgspec.Struct) -> None:
        self.sent_count += 1
        send, data = self._socket.send, _encode(body)
        try:
            # Only the first frame of a message can block.
            is_addressed = send(asker.identity, True) and send(asker.request_id, True)
            if not (is_addressed and send(code, True) and send(data)):
                self.lost_count += 1
        except zmq.ZMQError as error:
            # Gone, or not reading: it asks again. Anything else is our own fault.
            if error.errno not in {zmq.EAGAIN, zmq.EHOSTUNREACH}:
                raise
            self.lost_count += 1
