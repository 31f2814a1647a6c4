"""A FIX and an OUCH client that encode a plan's requests, and count the venue's responses.

Messages are encoded before a round is timed. During the round, a session only keeps the responses
and counts those that answer a request. It examines them afterward.
"""

import re
import socket
import time
from collections import Counter
from collections.abc import Mapping, Sequence
from typing import Final, Protocol

from oms.check.chaos.fix_session import BEGIN_STRING, VENUE, FixSession
from oms.config import UserConfig
from oms.wire import ouch, soupbin
from oms.wire import ouch_messages as m
from oms.wire.appendage import Option, Tag, build_appendage
from oms.wire.fix import Field, encode
from oms.wire.fix_values import write_time
from perf.bench_fix import ANSWER_S, OuchLine
from perf.flows.catalog import Flow, Kind
from perf.flows.plan import Action, Order, Request
from perf.timed_client import Wire

_PARTIES: Final = (
    (b"453", b"2"),
    *((b"448", b"DESK7"), (b"447", b"D"), (b"452", b"1")),
    *((b"448", b"TRADER12"), (b"447", b"D"), (b"452", b"11")),
)
_ORDER_FIELDS: Final[Mapping[Kind, Sequence[Field]]] = {
    Kind.POST_ONLY: [(b"18", b"6")],
    Kind.GTC: [(b"59", b"1")],
    Kind.ICEBERG: [(b"111", b"100")],
    Kind.FURTHER_TAGS: [(b"15", b"USD"), (b"58", b"basket"), (b"167", b"CS"), (b"528", b"A")],
    Kind.PARTIES: _PARTIES,
}
_CANCEL_FIELDS: Final[Mapping[Kind, Sequence[Field]]] = {
    Kind.FURTHER_TAGS: [(b"58", b"basket"), (b"167", b"CS")],
    Kind.PARTIES: _PARTIES,
}
_QUICKFIX_FIELDS: Final[Mapping[Action, Sequence[Field]]] = {
    Action.NEW: [(b"21", b"1"), (b"59", b"0")],
    Action.REPLACE: [(b"21", b"1")],
    Action.CANCEL: [],
}
_MSG_TYPES: Final = {Action.NEW: b"D", Action.REPLACE: b"G", Action.CANCEL: b"F"}
_EXEC_TYPES: Final = {b"0": "accepted", b"8": "rejected", b"5": "replaced", b"4": "canceled"}
_FAILURE: Final = re.compile(rb"\x0135=[359j]\x01")  # A Logout, or a reject of any other kind.
_OUCH_TYPES: Final = {b"SA": "accepted", b"SJ": "rejected", b"SU": "replaced", b"SC": "canceled"}
_MESSAGES_PER_MS: Final = 20  # The timestamps of prepared messages advance at this rate.


class Session(Protocol):
    """One client's session. `socket` is connected from `prepare` until `finish`."""

    socket: socket.socket
    wire: Wire

    def prepare(self, requests: Sequence[Request]) -> list[bytes]:
        """Return a message for each request."""

    def receive(self, data: bytes) -> int:
        """Keep the bytes, and return the number of requests that they answer."""

    def finish(self) -> Counter[str]:
        """Return the round's responses, in the form of `expected_responses`."""


class FixClient:
    """A FIX 4.4 session without heartbeats, which stays logged on between rounds."""

    wire = Wire.FIX

    def __init__(self, address: tuple[str, int], user: UserConfig, flow: Flow) -> None:
        self.socket = socket.create_connection(address, ANSWER_S)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        session = FixSession(user.name, user.password, heartbeat_s=0)
        self.socket.sendall(session.log_on(time.time_ns()))
        session.receive(self.socket.recv(1 << 16), time.time_ns())
        if not session.is_logged_on:
            raise ConnectionError(f"the Logon of {user.name} was rejected")
        self._sender = user.name.encode()
        self._flow = flow
        self._next_number = session.next_number
        self._received: list[bytes] = []
        self._partial_field = b""

    def prepare(self, requests: Sequence[Request]) -> list[bytes]:
        first, began_ns = self._next_number, time.time_ns()
        self._next_number += len(requests)
        messages, now = [], b""
        for at, request in enumerate(requests):
            if at % _MESSAGES_PER_MS == 0:
                now = write_time(began_ns + at // _MESSAGES_PER_MS * 1_000_000)
            header = [(b"35", _MSG_TYPES[request.action]), (b"34", b"%d" % (first + at))]
            header += [(b"49", self._sender), (b"52", now), (b"56", VENUE)]
            body = fix_body(self._flow, request, number=first + at, first_number=first, now=now)
            messages.append(encode(BEGIN_STRING, header + body))
        return messages

    def send(self, msg_type: bytes, body: list[Field]) -> None:
        """Send a message that belongs to no plan."""
        header = [(b"35", msg_type), (b"34", b"%d" % self._next_number), (b"49", self._sender)]
        header += [(b"52", write_time(time.time_ns())), (b"56", VENUE)]
        self._next_number += 1
        self.socket.sendall(encode(BEGIN_STRING, header + body))

    def receive(self, data: bytes) -> int:
        self._received.append(data)
        data = self._partial_field + data
        if failure := _FAILURE.search(data):
            text = data[failure.start() :][:300].replace(b"\x01", b"|").decode()
            raise ConnectionError(f"the FIX gateway rejected a request: {text}")
        end = max(0, data.rfind(b"\x01"))
        self._partial_field = data[end:]
        return data.count(b"\x01150=", 0, end) - data.count(b"\x01150=F", 0, end)

    def finish(self) -> Counter[str]:
        data = b"".join(self._received)
        self._received.clear()
        counts = Counter({name: data.count(b"\x01150=" + key) for key, name in _EXEC_TYPES.items()})
        counts["executed_qty"] = sum(map(int, re.findall(rb"\x0132=(\d+)", data)))
        return counts


class OuchClient:
    """An OUCH session. It logs in for each round, because an idle one would need heartbeats."""

    socket: socket.socket
    wire = Wire.OUCH

    def __init__(self, address: tuple[str, int], user: UserConfig) -> None:
        self.address = address
        self._user = user
        self._is_logged_in = False
        self._next_number = 1
        self._splitter = soupbin.FrameSplitter()
        self._frames: list[bytes] = []

    def prepare(self, requests: Sequence[Request]) -> list[bytes]:
        first = self._next_number
        self._next_number += len(requests)
        messages = [
            soupbin.unsequenced(ouch.encode(_ouch_message(request, first + at, first)))
            for at, request in enumerate(requests)
        ]
        if not self._is_logged_in:
            self.socket, self._is_logged_in = OuchLine(self.address, self._user).socket, True
            self._splitter = soupbin.FrameSplitter()
        return messages

    def receive(self, data: bytes) -> int:
        frames = list(self._splitter.feed(data))
        self._frames += frames
        return sum(frame[:2] in _OUCH_TYPES for frame in frames)

    def finish(self) -> Counter[str]:
        self.socket.close()
        self._is_logged_in = False
        frames, self._frames = self._frames, []
        counts = Counter(_OUCH_TYPES[frame[:2]] for frame in frames if frame[:2] in _OUCH_TYPES)
        executions = (frame for frame in frames if frame[:2] == b"SE")
        counts["executed_qty"] = sum(int.from_bytes(frame[14:18]) for frame in executions)
        return counts


def fix_body(
    flow: Flow, request: Request, *, number: int, first_number: int, now: bytes
) -> list[Field]:
    """Return the fields after the header. `first_number` is that of the plan's first request."""
    action, order, earlier = request
    fields = [(b"11", b"ORD-%d" % number)]
    if action is not Action.NEW:
        fields.append((b"41", b"ORD-%d" % (first_number + earlier)))
    fields += _order_fields(action, order)
    fields += [(tag, value.replace(b"%d", b"%d" % number)) for tag, value in flow.varying_fields]
    fields.append((b"60", now))
    if not flow.has_quickfix_layout:
        return fields
    values = dict([*_QUICKFIX_FIELDS[action], *fields])
    return sorted(values.items(), key=lambda field: int(field[0]))


def _order_fields(action: Action, order: Order) -> list[Field]:
    fields = [(b"55", order.symbol), (b"54", b"1" if order.is_buy else b"2")]
    fields.append((b"38", b"%d" % order.qty))
    if action is Action.CANCEL:
        return [*fields, *_CANCEL_FIELDS.get(order.kind, ())]
    fields += [(b"40", b"4" if order.stop_price else b"2"), (b"44", _decimal(order.price))]
    if order.stop_price:
        fields.append((b"99", _decimal(order.stop_price)))
    return [*fields, *_ORDER_FIELDS.get(order.kind, ())]


def _decimal(price: int) -> bytes:
    return (b"%d.%04d" % divmod(price, 10_000)).removesuffix(b"00")


def _ouch_message(
    request: Request, number: int, first_number: int
) -> m.EnterOrder | m.ReplaceRequest | m.CancelRequest:
    action, order, earlier = request
    if action is Action.CANCEL:
        return m.CancelRequest(first_number + earlier)
    appendage = b""
    if order.kind is Kind.POST_ONLY:
        appendage = build_appendage([Option(Tag.POST_ONLY, ord("P"))])
    elif order.kind is Kind.STOP:
        appendage = build_appendage([Option(Tag.STOP_PRICE, order.stop_price)])
    if action is Action.REPLACE:
        return m.ReplaceRequest(
            first_number + earlier, number, order.qty, order.price, appendage=appendage
        )
    side = m.SIDE_BUY if order.is_buy else m.SIDE_SELL
    return m.EnterOrder(number, side, order.qty, order.symbol, order.price, appendage=appendage)
