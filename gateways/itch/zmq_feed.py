"""Market data by ZeroMQ: a ROUTER that answers when there is something new.

Called by the publisher's server, and by its link when events have come. Promises: a client with a
key of the venue's or of a login may read all market data and nothing else; at most one answer waits
for each topic of a reader, however slowly it reads, and it continues where it was; a question
without news is answered after FOLLOW_WAIT_NS, so that the reader knows that the publisher lives.
"""

import asyncio
import contextlib
from pathlib import Path
from typing import Final, NamedTuple

import msgspec
import zmq

from oms.bounds import SYMBOL_BYTES_MAX
from oms.gateways.itch.days import Days
from oms.gateways.itch.topics import answer
from oms.link.directory import DirectoryIndex
from oms.link.events import Clock
from oms.link.zmq_readable import Readable
from oms.messages.link import ANSWER, FORBIDDEN, REFUSAL, FollowTopic, Frames, Refusal
from oms.transport import keys, sockets
from oms.transport.topics import ITCH, parse_book

QUESTIONS_MAX: Final = 8_192  # that wait; beyond: refused
FOLLOW_WAIT_NS: Final = 5_000_000_000
_REQUEST_FRAMES: Final = 3  # identity, request_id, body
_encode = msgspec.msgpack.Encoder().encode
_decode = msgspec.msgpack.Decoder(FollowTopic).decode


class _Question(NamedTuple):
    """Shape: its id, the first number that is new to the reader, when it ends without news."""

    request_id: bytes
    number: int
    until_ns: int


class ZmqFeed:
    """See the module's header."""

    def __init__(self, market: Days, folder: Path, directory: DirectoryIndex, clock: Clock) -> None:
        self.directory = directory
        self._market = market
        self._clock = clock
        self._context = sockets.context()
        known = keys.KeyFolder(folder)
        self._pair = known.pair(keys.Role.GATEWAY)
        self._zap = keys.ZapHandler(self._context, known.allowed())
        self._zap.login_of = self._login_of
        self._zap.newcomers = known.newcomers
        self._waiting: dict[tuple[bytes, str], _Question] = {}  # by reader and topic
        self._answers: dict[tuple[str, int], bytes] = {}  # by topic and number, for all readers
        self._readable: Readable | None = None

    def _login_of(self, key: bytes) -> str | None:
        user_id = self.directory.readers.get(key)
        return None if user_id is None else f"{keys.Role.LOGIN}-{user_id}"

    def open(self, address: str) -> None:
        self._socket = sockets.router(self._context, address, self._pair)
        loop = asyncio.get_running_loop()
        self._readable = Readable(loop, self._socket, self._take_question)
        loop.add_reader(self._zap.socket, self._zap.on_readable)

    def close(self) -> None:
        if self._readable is not None:
            asyncio.get_running_loop().remove_reader(self._zap.socket)
            self._readable.close()
        self._zap.close()
        self._context.term()

    def _take_question(self, message: list[bytes]) -> None:
        if len(message) != _REQUEST_FRAMES:
            return
        identity, request_id, body = message
        try:
            request = _decode(body)
            self._check(request.topic)
        except (ValueError, RecursionError) as error:
            self._send(identity, request_id, FORBIDDEN, _encode(Refusal(str(error))))
            return
        place = identity, request.topic
        if len(self._waiting) >= QUESTIONS_MAX and place not in self._waiting:
            refusal = Refusal(f"{QUESTIONS_MAX} questions wait; ask another publisher, or later")
            self._send(identity, request_id, REFUSAL, _encode(refusal))
            return
        until_ns = self._clock.monotonic_ns() + FOLLOW_WAIT_NS
        self._waiting[place] = _Question(request_id, request.from_topic_seq, until_ns)
        self._answer_if_due(place)

    def _check(self, topic: str) -> None:
        if topic != ITCH:
            _, symbol = parse_book(topic)
            if symbol.encode().ljust(SYMBOL_BYTES_MAX) not in self.directory.symbols.values():
                raise ValueError(f"there is no instrument {symbol!r}")

    def news(self) -> None:
        """Events have come, or time has passed."""
        self._zap.on_readable()
        self._answers.clear()
        for place in list(self._waiting):
            self._answer_if_due(place)

    def _answer_if_due(self, place: tuple[bytes, str]) -> None:
        """Answer a question if there is anything new, or it has waited long enough."""
        (identity, topic), question = place, self._waiting[place]
        asked = topic, question.number
        if asked not in self._answers:
            found = answer(self._market, *asked)
            self._answers[asked] = b"" if found is None else _encode(found)
        body = self._answers[asked]
        if not body and self._clock.monotonic_ns() >= question.until_ns:
            body = _encode(Frames([], max(question.number - 1, 0), True))
        if body:
            del self._waiting[place]
            self._send(identity, question.request_id, ANSWER, body)

    def _send(self, identity: bytes, request_id: bytes, code: bytes, body: bytes) -> None:
        with contextlib.suppress(zmq.Again, zmq.error.ZMQError):
            self._socket.send_multipart([identity, request_id, code, body], sockets.NOW)
        if self._readable is not None:
            self._readable.look()
