"""The unsent messages of one stream, and the decision when they are written.

`stream.py` fills the outbox, and the connection's task empties it. Public messages wait for a turn
(`turns.py`), and all others leave at once. The messages of one channel always keep their order, and
a response or heartbeat follows every message that was queued before it.
"""

import abc
import asyncio
from collections import deque
from collections.abc import AsyncIterator, Callable
from dataclasses import dataclass
from enum import Enum
from itertools import count
from operator import attrgetter
from typing import Final

from oms.bounds import SEND_BUFFER_BYTES_MAX
from oms.gateways.api.turns import Pacing

HEARTBEAT_S: Final = 1.0
PAST_AHEAD_BYTES: Final = 1 << 20  # With more unsent bytes, no further past messages are read.
BATCH_MAX: Final = 256  # The maximum number of messages in one write.
_NUMBERS: Final = count()
_NUMBER_OF: Final = attrgetter("number")


class End(Enum):
    """Why a stream is over."""

    GONE = "the client has disconnected, or the gateway is stopping"
    CUT_OFF = "the gateway has no leader; resume at another gateway"
    TOO_SLOW = "the client is reading too slowly; resume after the last seq that it has received"
    FAULT = "an internal error occurred in the gateway"
    REVOKED = "the stream's password or key has been revoked"


@dataclass(slots=True)
class _Entry:
    """A public message. The numbers give the order of the messages of different broadcasts."""

    number: int
    text: bytes
    next: _Entry | None = None


class Broadcast:
    """Public messages for many outboxes, in one linked list that each outbox reads in its turn.

    A message visits only the outboxes that have had a turn since the previous message.
    """

    def __init__(self) -> None:
        self.outboxes: set[Outbox] = set()
        self.caught_up: dict[Outbox, None] = {}
        self._last = _Entry(0, b"")

    def add(self, outbox: Outbox) -> None:
        self.outboxes.add(outbox)
        self.caught_up[outbox] = None

    def remove(self, outbox: Outbox) -> None:
        """The outbox keeps the messages so far."""
        outbox.collect()
        self.outboxes.remove(outbox)
        del self.caught_up[outbox]

    def say(self, text: bytes) -> None:
        entry = self._last.next = _Entry(next(_NUMBERS), text)
        self._last = entry
        outboxes, self.caught_up, start = self.caught_up, {}, (self, entry)
        for outbox in outboxes:
            outbox.expect(start)

    def fail(self) -> None:
        for outbox in self.outboxes:
            outbox.end(End.FAULT)


_Start = tuple[Broadcast | None, _Entry]  # The first entry that an outbox has not collected.


class Outbox(abc.ABC):
    """A connection reads either `batches` or `messages`. Each item counts as sent at the next."""

    def __init__(self, pacing: Pacing) -> None:
        self.pacing = pacing
        self.over = asyncio.Event()
        self.why = End.GONE  # It is valid once the stream is over.
        # It may write a batch without the connection's task, and returns whether it has.
        self.write_now: Callable[[list[bytes]], bool] | None = None
        self._turns = pacing.batch_writes
        self._urgent: deque[bytes] = deque()
        self._public: deque[bytes] = deque()  # They follow the urgent messages.
        self._starts: list[_Start] = []  # Their messages follow those in `_public`.
        self._unsent_bytes = 0
        self._has_room = asyncio.Event()
        self._has_turn = False
        self._is_heartbeat_due = False
        self._sleep: asyncio.Future[None] | None = None

    @abc.abstractmethod
    def _heartbeat(self) -> bytes:
        """Return a heartbeat that counts all messages so far."""

    def say(self, text: bytes) -> None:
        """Send a message at once, after all that are waiting."""
        self._add_urgent(text, overtakes=False)

    def say_own(self, text: bytes) -> None:
        """Send a message about the client's account at once.

        If each message needs its own write, a crowd's backlog of market data would delay this one.
        """
        is_single = self._turns is self.pacing.single_writes
        self._add_urgent(text, overtakes=is_single and self._turns.is_crowded)

    def say_in_turn(self, text: bytes) -> None:
        """Send a public message."""
        self.expect((None, _Entry(next(_NUMBERS), text)))

    def expect(self, start: _Start) -> None:
        self._starts.append(start)
        if len(self._starts) == 1:
            self._turns.add(self._take_turn)

    def collect(self) -> None:
        """Queue the public messages so far, and count them against the limit."""
        if not self._starts:
            return
        entries = []
        entry: _Entry | None
        for broadcast, first in self._starts:
            if broadcast is not None:
                broadcast.caught_up[self] = None
            entry = first
            while entry is not None:
                entries.append(entry)
                entry = entry.next
        if len(self._starts) > 1:
            entries.sort(key=_NUMBER_OF)
        self._starts.clear()
        texts = [one.text for one in entries]
        if self._admit(sum(map(len, texts))):
            self._public += texts

    def _admit(self, byte_count: int) -> bool:
        self._unsent_bytes += byte_count
        if self._unsent_bytes <= SEND_BUFFER_BYTES_MAX:
            return True
        self.end(End.TOO_SLOW)
        return False

    def _add_urgent(self, text: bytes, *, overtakes: bool) -> None:
        self.collect()
        if not self._admit(len(text)):
            return
        if not self._urgent:
            self.pacing.own_writes.add(self._wake)
        if not overtakes:
            self._urgent += self._public
            self._public.clear()
        self._urgent.append(text)

    def withdraw(self, mark: bytes) -> None:
        """Drop the unsent messages about an account that contain `mark`."""
        dropped_bytes = sum(len(text) for text in self._urgent if mark in text)
        self._urgent = deque(text for text in self._urgent if mark not in text)
        self._count_sent(dropped_bytes)

    def end(self, why: End) -> None:
        """End the stream. Only the first reason counts."""
        if not self.over.is_set():
            self.why = why
            self.over.set()
        self._wake()

    async def wait_for_room(self) -> None:
        self.collect()
        while self._unsent_bytes > PAST_AHEAD_BYTES and not self.over.is_set():
            self._has_room.clear()
            await self._has_room.wait()

    async def batches(self, *, has_heartbeats: bool = True) -> AsyncIterator[list[bytes]]:
        """Yield the messages for each write, with a heartbeat every second."""
        loop = asyncio.get_running_loop()
        if has_heartbeats:
            self.pacing.repeater.add(HEARTBEAT_S, self._request_heartbeat)
        while not self.over.is_set():
            if not (self._urgent or self._has_turn):
                self._sleep = loop.create_future()
                await self._sleep
            self.collect()
            self._has_turn = False
            self._urgent += self._public
            self._public.clear()
            if self._is_heartbeat_due:
                self._urgent.append(self._take_heartbeat())
            if self._urgent and not self.over.is_set():
                batch = [self._urgent.popleft() for _ in range(min(len(self._urgent), BATCH_MAX))]
                yield batch
                self._count_sent(sum(map(len, batch)))

    async def messages(self) -> AsyncIterator[bytes]:
        """Yield single messages, for a connection that cannot join them into one write."""
        loop, self._turns = asyncio.get_running_loop(), self.pacing.single_writes
        self.pacing.repeater.add(HEARTBEAT_S, self._request_heartbeat)
        while not self.over.is_set():
            if self._starts:
                self.collect()
                continue
            if self._urgent:
                text = self._urgent.popleft()
            elif self._has_turn and (self._public or self._is_heartbeat_due):
                text = self._public.popleft() if self._public else self._take_heartbeat()
                self._has_turn = False
                if self._public or self._is_heartbeat_due:
                    self._turns.add(self._take_turn)
            else:
                self._has_turn, self._sleep = False, loop.create_future()
                await self._sleep
                continue
            number = self.pacing.single_writes.begin_write()
            yield text
            self.pacing.single_writes.finish_write(number)
            self._count_sent(len(text))

    def _count_sent(self, byte_count: int) -> None:
        self._unsent_bytes -= byte_count
        if self._unsent_bytes <= PAST_AHEAD_BYTES:
            self._has_room.set()

    def _request_heartbeat(self) -> bool:
        if self.over.is_set():
            return False
        self._is_heartbeat_due = True
        self._turns.add(self._take_turn)
        return True

    def _take_heartbeat(self) -> bytes:
        self._is_heartbeat_due = False
        text = self._heartbeat()
        self._unsent_bytes += len(text)
        return text

    def _take_turn(self) -> None:
        self._has_turn = True
        if self._sleep is None or self._sleep.done():
            self.collect()  # The connection may be blocked by a client that does not read.
        elif not self._write_without_task():
            self._wake()

    def _write_without_task(self) -> bool:
        """Resuming a stream's task costs about as much as the write itself."""
        if self.write_now is None or self._urgent:
            return False
        self.collect()
        if self._is_heartbeat_due:
            self._public.append(self._take_heartbeat())
        texts = list(self._public)
        try:
            if len(texts) > BATCH_MAX or self.over.is_set() or not self.write_now(texts):
                return False
        except Exception:  # noqa: BLE001 - The task retries, and then only its stream ends.
            return False
        self._public.clear()
        self._has_turn = False
        self._count_sent(self._unsent_bytes)
        return True

    def _wake(self) -> None:
        if self._sleep is not None and not self._sleep.done():
            self._sleep.set_result(None)
