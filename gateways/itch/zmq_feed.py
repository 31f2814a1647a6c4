"""Market data by ZeroMQ: a ROUTER that answers when there is something new.

Called by the publisher's server, and by its link when events have come. Promises: a client with a
key of the venue's or of a login may read all market data and nothing else; a revoked key gets no
more data; at most one answer waits for each topic of a reader, however slowly it reads, and it
continues where it was; a question without news is answered after FOLLOW_WAIT_NS, so that the reader
knows that the publisher lives. A gateway that is cut off from the leader rejects every request.
"""

import asyncio
import contextlib
from pathlib import Path
from typing import Final, NamedTuple

import msgspec
import zmq

from oms.bounds import SYMBOL_BYTES_MAX
from oms.gateways.itch.days import Days
from oms.gateways.itch.requests import Requests
from oms.gateways.itch.topics import answer, last_number, with_gap
from oms.messages.link import ANSWER, FORBIDDEN, REFUSAL, FollowTopic, Frames, Refusal
from oms.runtime.process_log import Log
from oms.venue.link.cutoff import Cutoff
from oms.venue.link.directory import DirectoryIndex
from oms.venue.link.events import Clock
from oms.venue.link.standby import Standby
from oms.wire.transport import keys, sockets
from oms.wire.transport.request_queue import Request
from oms.wire.transport.topics import ITCH, parse_book

QUESTIONS_MAX: Final = 8_192  # that wait; beyond: refused
FOLLOW_WAIT_NS: Final = 5_000_000_000
KEY_CHECK_NS: Final = 1_000_000_000  # The period of the check for keys that have left the files.
KEY_REVOKED: Final = "this feed key was revoked: ask the operator for a new one"
BEHIND: Final = "this gateway has not reached the requested number; use another gateway"
_encode = msgspec.msgpack.Encoder().encode
_decode = msgspec.msgpack.Decoder(FollowTopic).decode


class _Question(NamedTuple):
    """A request that waits for news."""

    request_id: bytes
    number: int  # the first one that is new to the reader
    until_ns: int  # when it is answered without news
    feed_key: bytes | None  # see `Request`
    wants_gap: bool


class ZmqFeed:
    """See the module's header."""

    def __init__(
        self,
        market: Days,
        folder: Path,
        directory: DirectoryIndex,
        clock: Clock,
        standby: Standby,
        cutoff: Cutoff,
    ) -> None:
        self._cutoff = cutoff
        self._standby = standby
        self._is_catching_up = False
        self.directory = directory
        self._market = market
        self._clock = clock
        self._context = sockets.context()
        self._pair = keys.load(folder, keys.Role.GATEWAY)
        self._zap = keys.ZapHandler(self._context, folder)
        self._zap.login_of = self._login_of
        self._keys_due_ns = 0
        self._waiting: dict[tuple[bytes, str], _Question] = {}  # by reader and topic
        self._answers: dict[tuple[str, int, bool], bytes] = {}  # by request, for all readers
        self._requests: Requests | None = None

    @property
    def has_readers(self) -> bool:
        return bool(self._waiting)

    def _login_of(self, key: bytes) -> str | None:
        user_id = self.directory.readers.get(key)
        return None if user_id is None else f"{keys.Role.LOGIN}-{user_id}"

    def directory_changed(self, directory: DirectoryIndex) -> None:
        """Reject the waiting requests of keys that have been revoked."""
        self.directory = directory
        for place, question in list(self._waiting.items()):
            if self._is_revoked(question.feed_key):
                del self._waiting[place]
                self._forbid(place[0], question.request_id, KEY_REVOKED)

    def _is_revoked(self, feed_key: bytes | None) -> bool:
        return feed_key is not None and feed_key not in self.directory.readers

    def open(self, address: str, log: Log) -> None:
        self._socket = sockets.router(self._context, address, self._pair)
        self._requests = Requests(self._socket, self._take_question, self._zap, log)
        asyncio.get_running_loop().add_reader(self._zap.socket, self._zap.on_readable)

    def close(self) -> None:
        if self._requests is not None:
            asyncio.get_running_loop().remove_reader(self._zap.socket)
            self._requests.close()
        self._zap.close()
        self._context.term()

    def _take_question(self, message: Request) -> None:
        identity, request_id, body, _, feed_key = message
        if self._is_revoked(feed_key):
            self._forbid(identity, request_id, KEY_REVOKED)
            return
        try:
            request = _decode(body)
            self._check(request.topic)
        except (ValueError, RecursionError) as error:
            self._forbid(identity, request_id, str(error))
            return
        place = identity, request.topic
        if len(self._waiting) >= QUESTIONS_MAX and place not in self._waiting:
            refusal = Refusal(
                f"{QUESTIONS_MAX} requests are pending; retry later or use another gateway"
            )
            self._send(identity, request_id, REFUSAL, _encode(refusal))
            return
        until_ns = self._clock.monotonic_ns() + FOLLOW_WAIT_NS
        self._waiting.pop(place, None)  # The requests stay in the order of their deadlines.
        self._waiting[place] = _Question(
            request_id=request_id,
            number=request.from_topic_seq,
            until_ns=until_ns,
            feed_key=feed_key,
            wants_gap=request.with_history,
        )
        if not self._standby.wake() and not self._is_catching_up:
            self._is_catching_up = True
            self._standby.when_current(self._caught_up)
        self._answer_if_due(place)

    def _caught_up(self) -> None:
        self._is_catching_up = False
        self.news()

    def _check(self, topic: str) -> None:
        if topic != ITCH:
            _, symbol = parse_book(topic)
            if symbol.encode().ljust(SYMBOL_BYTES_MAX) not in self.directory.symbols.values():
                raise ValueError(f"there is no instrument {symbol!r}")

    def tick(self) -> None:
        """Respond to the requests that may wait no longer, although no event has arrived."""
        if (now_ns := self._clock.monotonic_ns()) >= self._keys_due_ns:
            self._keys_due_ns = now_ns + KEY_CHECK_NS
            self._zap.disconnect_withdrawn()
        oldest = next(iter(self._waiting.values()), None)
        if oldest and (self._cutoff.reason or now_ns >= oldest.until_ns):
            self.news()

    def news(self) -> None:
        """Events have come, or time has passed."""
        self._zap.on_readable()
        self._answers.clear()
        for place in list(self._waiting):
            self._answer_if_due(place)

    def _answer_if_due(self, place: tuple[bytes, str]) -> None:
        """Answer a question if there is anything new, or it has waited long enough."""
        (identity, topic), question = place, self._waiting[place]
        if self._cutoff.reason:
            del self._waiting[place]
            refusal = Refusal(f"{self._cutoff.reason}; use another gateway")
            self._send(identity, question.request_id, REFUSAL, _encode(refusal))
            return
        if self._is_catching_up:
            return
        asked = topic, question.number, question.wants_gap
        if asked not in self._answers:
            found = answer(self._market, topic, question.number)
            self._answers[asked] = b"" if found is None else self._body(topic, question, found)
        code, body = ANSWER, self._answers[asked]
        if not body and self._clock.monotonic_ns() >= question.until_ns:
            if question.number > last_number(self._market) + 1:
                code, body = REFUSAL, _encode(Refusal(BEHIND))
            else:
                body = self._body(topic, question, Frames([], max(question.number - 1, 0), True))
        if body:
            del self._waiting[place]
            self._send(identity, question.request_id, code, body)

    def _body(self, topic: str, question: _Question, found: Frames) -> bytes:
        if question.wants_gap:
            found = with_gap(self._market, topic, question.number, found)
        return _encode(found)

    def _forbid(self, identity: bytes, request_id: bytes, reason: str) -> None:
        self._send(identity, request_id, FORBIDDEN, _encode(Refusal(reason)))

    def _send(self, identity: bytes, request_id: bytes, code: bytes, body: bytes) -> None:
        with contextlib.suppress(zmq.Again, zmq.error.ZMQError):
            self._socket.send_multipart([identity, request_id, code, body], sockets.NOW)
        if self._requests is not None:
            self._requests.look()
