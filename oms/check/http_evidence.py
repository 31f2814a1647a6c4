"""Combines the histories of HTTP and gRPC clients, and finds errors that show without the log.

Called by the judge; `http_witness.py` compares the result with the log. Promises: no message is
missing or repeated, also after a new connection; a number has the same content at all gateways.
"""

import contextlib
from collections.abc import Iterable
from typing import Final, Generic, NamedTuple, TypeVar
from urllib.parse import parse_qsl

import msgspec

from oms.check.evidence import NEVER_NS, Owned, by_owner
from oms.check.history import Frame, FrameKind, History
from oms.check.verdict import Kind, Verdict

_ORDERS: Final = "orders:"  # such a channel's name continues with the account
_ENTERING: Final = b"POST /v1/orders"
_ENTERING_LINK: Final = b"POST /v1/links"
_CANCELING_LINK: Final = b"DELETE /v1/links"
_LOOKING_UP: Final = b"GET /v1/orders/by-client-order-id"
_ABOUT_ONE: Final = (b"PATCH ", b"DELETE ")
_REFUSED: Final = 400
_FAILED: Final = 500
# After these a request may still have taken effect: only the gateway has refused it, its name is in
# the log, or its order does not exist any more.
_UNDECIDED: Final = frozenset({
    "UNKNOWN_CREDENTIALS", "CLOCK_SKEW", "TOO_MANY_REQUESTS", "NOT_YET",
    "CLIENT_ORDER_ID_USED", "NOT_FOUND",
})  # fmt: skip
_T = TypeVar("_T")


class Order(msgspec.Struct, frozen=True, gc=False):
    """The compared fields of an order."""

    order_id: str
    client_order_id: str | None
    ord_status: str
    cum_qty: str
    order_qty: str
    price: str | None


class Message(msgspec.Struct, frozen=True, gc=False):
    """A message of a stream."""

    type: str
    channel: str = ""
    seq: str = "0"
    event: str = ""
    exec_id: str = ""
    last_qty: str | None = None
    last_price: str | None = None
    order: Order | None = None
    seqs: dict[str, str] = {}


class ReceivedEvent(msgspec.Struct, frozen=True, gc=False):
    """A numbered event. `told_ns` NEVER_NS: another clock."""

    message: Message
    text: bytes
    told_ns: int


class _Named(msgspec.Struct, frozen=True, gc=False):
    """The compared fields of a request or refusal."""

    client_order_id: str | None = None
    code: str = ""
    is_final: bool | None = None
    take_profit: object = None  # This or `stop_loss` makes an order the entry of a link.
    stop_loss: object = None


class _LinkOf(msgspec.Struct, Generic[_T], frozen=True):
    """The orders of a link, in a request or in its response."""

    legs: list[_T]
    entry: _T | None = None

    @property
    def orders(self) -> list[_T]:
        return self.legs if self.entry is None else [self.entry, *self.legs]


class _Request(NamedTuple):
    """A request about one order or link. An order without a client order ID has an empty name."""

    names: list[str]
    is_link: bool = False  # The response is a link.
    is_lookup: bool = False  # It asks for the outcome of a request with a deadline.


class HttpEvidence(Owned):
    """All that one user's clients sent and received."""

    def __init__(self, user: str) -> None:
        super().__init__(user)
        self.sent: dict[str, int] = {}  # when each client order id was first sent
        self.sent_as_linked: dict[str, set[bool]] = {}  # whether it was part of a link
        self.accepted: dict[str, int] = {}  # when it was first accepted
        self.shown: dict[str, str] = {}  # the order_id in the answer
        self.refused: set[str] = set()
        self.orders: dict[Order, None] = {}  # as shown in answers


class HttpStories:
    """The evidence by user, and the events by account."""

    def __init__(self, verdict: Verdict) -> None:
        self.users: dict[str, HttpEvidence] = {}
        self.accounts: dict[str, dict[int, ReceivedEvent]] = {}  # by name, then by number
        self._verdict = verdict

    def add(self, histories: Iterable[History], clock: str) -> None:
        for evidence, is_timed, frames in by_owner(histories, clock, self.users, HttpEvidence):
            reader = _Reader(self, evidence, is_timed=is_timed)
            for frame in frames:
                reader.take(frame)

    def note(self, kind: Kind, who: str, text: str, number: int = 1) -> None:
        self._verdict.note(kind, f"{who} (HTTP): {text}", number)


class _Reader:
    """Adds the frames of one history to its owner's evidence."""

    def __init__(self, stories: HttpStories, evidence: HttpEvidence, *, is_timed: bool) -> None:
        self._stories = stories
        self._evidence = evidence
        self._is_timed = is_timed
        self._asked: dict[int, _Request | None] = {}  # by connection; None: another request
        self._words: dict[str, bytes] = {}  # the first request with each client order id
        self._reused: set[str] = set()  # used by different requests
        self._last: dict[tuple[int, str], int] = {}  # the last number by connection and channel

    def take(self, frame: Frame) -> None:
        evidence = self._evidence
        if frame.kind == FrameKind.SENT:
            evidence.sent_count += 1
            if not frame.body.startswith(b"{"):
                self._note_request(frame)
        elif frame.kind == FrameKind.RECEIVED:
            evidence.message_count += 1
            told_ns = frame.monotonic_ns if self._is_timed else NEVER_NS
            try:
                if frame.out_seq:
                    self._note_answer(frame, told_ns)
                else:
                    self._note_message(frame, told_ns)
            except (msgspec.MsgspecError, ValueError) as error:
                text = f"received an unreadable message: {error}"
                self._stories.note(Kind.CONTRADICTED, evidence.user, text)

    def _note_request(self, frame: Frame) -> None:
        line, _, body = frame.body.partition(b"\n")
        line, _, query = line.partition(b"?")
        if line == _LOOKING_UP:
            parameters = dict(parse_qsl(query.decode("latin-1")))
            name = parameters.get("client_order_id", "")
            if "deadline" in parameters and name in self._evidence.sent:
                self._asked[frame.connection] = _Request([name], is_lookup=True)
                return
        if not line.startswith(_ABOUT_ONE) and line not in {_ENTERING, _ENTERING_LINK}:
            self._asked[frame.connection] = None
            return
        orders: list[_Named] = []
        with contextlib.suppress(msgspec.MsgspecError):  # the client sent an invalid request
            if line == _ENTERING_LINK:
                orders = msgspec.json.decode(body, type=_LinkOf[_Named]).orders
            else:
                orders = [msgspec.json.decode(body or b"{}", type=_Named)]
        is_link = line.startswith((_ENTERING_LINK, _CANCELING_LINK))
        for order in orders:
            if order.client_order_id:
                has_legs = (order.take_profit, order.stop_loss) != (None, None)
                self._note_name(order.client_order_id, frame, is_linked=is_link or has_legs)
        names = [order.client_order_id or "" for order in orders]
        self._asked[frame.connection] = _Request(names, is_link)

    def _note_name(self, name: str, frame: Frame, *, is_linked: bool) -> None:
        evidence, now_ns = self._evidence, frame.monotonic_ns if self._is_timed else 0
        evidence.sent[name] = min(evidence.sent.get(name, NEVER_NS), now_ns)
        evidence.sent_as_linked.setdefault(name, set()).add(is_linked)
        if self._words.setdefault(name, frame.body) != frame.body:
            self._reused.add(name)

    def _note_answer(self, frame: Frame, told_ns: int) -> None:
        request = self._asked.get(frame.connection)
        if request is None:
            return
        if frame.out_seq < _REFUSED:
            self._note_acceptance(request, frame.body, told_ns)
        elif frame.out_seq < _FAILED and (names := list(filter(None, request.names))):
            problem = msgspec.json.decode(frame.body, type=_Named)
            if problem.is_final:
                self._evidence.refused.update(names)
            elif not request.is_lookup:
                self._note_rejection(names, problem.code)

    def _note_acceptance(self, request: _Request, body: bytes, told_ns: int) -> None:
        evidence = self._evidence
        if request.is_link:
            orders = msgspec.json.decode(body, type=_LinkOf[Order]).orders
        else:
            orders = [msgspec.json.decode(body, type=Order)]
        evidence.orders |= dict.fromkeys(orders)
        if len(orders) < len(request.names):
            text = f"a link of {len(request.names)} orders was accepted with {len(orders)}"
            self._stories.note(Kind.CONTRADICTED, evidence.user, text)
        for name, order in zip(request.names, orders, strict=False):
            if name:
                evidence.accepted[name] = min(evidence.accepted.get(name, NEVER_NS), told_ns)
                evidence.shown[name] = order.order_id

    def _note_rejection(self, names: list[str], code: str) -> None:
        is_reused = len(set(names)) < len(names) or not self._reused.isdisjoint(names)
        if code == "CLIENT_ORDER_ID_USED" and not is_reused:
            text = f"an identical retry of order {names[0]} was treated as a different order"
            self._stories.note(Kind.CONTRADICTED, self._evidence.user, text)
        elif code not in _UNDECIDED:
            self._evidence.refused.update(names)

    def _note_message(self, frame: Frame, told_ns: int) -> None:
        message = msgspec.json.decode(frame.body, type=Message)
        for channel, seq in message.seqs.items():
            self._expect(frame.connection, channel, int(seq))
        if not message.channel.startswith(_ORDERS):
            return
        place, number = (frame.connection, message.channel), int(message.seq)
        if message.type == "event":
            self._expect(*place, number - 1)
            account = message.channel.removeprefix(_ORDERS)
            self._keep_event(account, number, ReceivedEvent(message, frame.body, told_ns))
        self._last[place] = number

    def _expect(self, connection: int, channel: str, number: int) -> None:
        """The venue reports the channel's last number: compare it with the last one received."""
        last = self._last.get((connection, channel), number)
        if last != number:
            kind = Kind.LOST if last < number else Kind.DUPLICATED
            text = f"{channel} was received up to {last}, but continues after {number}"
            self._stories.note(kind, self._evidence.user, text)

    def _keep_event(self, account: str, number: int, told: ReceivedEvent) -> None:
        events = self._stories.accounts.setdefault(account, {})
        before = events.setdefault(number, told)
        if before.text != told.text:
            text = f"event {number} of {account} was received twice, with different content"
            self._stories.note(Kind.CONTRADICTED, self._evidence.user, text)
        elif told.told_ns < before.told_ns:
            events[number] = told
