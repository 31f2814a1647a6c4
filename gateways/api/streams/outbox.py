"""The unsent messages of one stream, and the decision when they are written.

`client_stream.py` extends the outbox, and the connection's task empties it. Public messages wait
for a turn (`turns.py`), and all others leave at once. The messages of one channel always keep their
order, and a response or heartbeat follows every message that was queued before it. A message leaves
only with its right, and an ending that promises all messages only after the last one.
"""

import asyncio
from collections import deque
from collections.abc import AsyncIterator, Callable
from dataclasses import dataclass
from itertools import count
from operator import attrgetter
from typing import Final

from oms.bounds import SEND_BUFFER_BYTES_MAX
from oms.gateways.api.read_right import Queued, permitted
from oms.gateways.api.stream_end import End
from oms.gateways.api.streams.turns import Pacing

HEARTBEAT_S: Final = 1.0
PAST_AHEAD_BYTES: Final = 1 << 20  # With more unsent bytes, no further past messages are read.
BATCH_MAX: Final = 256  # The maximum number of messages in one write.
FINISH_S: Final = 2.0  # A stream that is ending waits this long for each further write.
PATIENCE_S: Final = 60.0  # A replay, and a call whose client has sent all requests, wait this long.
_NUMBERS: Final = count()
_NUMBER_OF: Final = attrgetter("number")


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


class Outbox:
    """A connection reads either `batches` or `messages`. Each item counts as sent at the next."""

    buffer_count = 1  # The unsent messages may fill this many send buffers.

    def __init__(self, pacing: Pacing) -> None:
        self.pacing = pacing
        self.over = asyncio.Event()
        self.is_open = True  # A stream that is finishing or over is not open.
        self.why, self.detail = End.GONE, ""  # The reason is valid once the stream is over.
        self._finishing: asyncio.TimerHandle | None = None
        # It may write a batch without the connection's task, and returns whether it has.
        self.write_now: Callable[[list[bytes]], bool] | None = None
        self._turns = pacing.batch_writes
        self._urgent: deque[Queued] = deque()
        self._public: deque[bytes] = deque()  # They follow the urgent messages.
        self._starts: list[_Start] = []  # Their messages follow those in `_public`.
        self._unsent_bytes = 0
        self._has_room = asyncio.Event()
        self._has_turn = False
        self._is_heartbeat_due = False
        self._sleep: asyncio.Future[None] | None = None

    def _heartbeat(self) -> bytes:
        """Return a heartbeat that counts all messages so far, if the protocol has one."""
        return b""

    def say(self, text: Queued) -> None:
        """Send a message at once, after all that are waiting."""
        self._add_urgent(text, overtakes=False)

    def say_own(self, text: Queued) -> None:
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
        if self._unsent_bytes <= self.buffer_count * SEND_BUFFER_BYTES_MAX:
            return True
        self.end(End.TOO_SLOW)
        return False

    def _add_urgent(self, text: Queued, *, overtakes: bool) -> None:
        self.collect()
        if not (self.is_open and self._admit(len(text))):
            return
        if not self._urgent:
            self.pacing.own_writes.add(self._wake)
        if not overtakes:
            self._urgent += self._public
            self._public.clear()
        self._urgent.append(text)

    def end(self, why: End, detail: str = "") -> None:
        """End the stream now, without its unsent messages. Only the first reason counts."""
        if not self.over.is_set():
            self.why, self.detail, self.is_open = why, detail or why.value, False
            self.over.set()
            self._urgent.clear()
            self._public.clear()
        if self._finishing is not None:
            self._finishing.cancel()
        self._has_room.set()
        self._wake()

    def finish(self, why: End, detail: str = "") -> None:
        """End a stream of `batches` after its unsent messages, and accept no further ones.

        If the client does not read them, it gets a reason that tells it to resume.
        """
        if self.is_open:
            self.why, self.detail, self.is_open = why, detail or why.value, False
            self._wait_for_last_writes()
            self._wake()

    def _wait_for_last_writes(self) -> None:
        if self._finishing is not None:
            self._finishing.cancel()
        wait_s = PATIENCE_S if self.why is End.DONE else FINISH_S
        ending = (End.UNREAD, "") if self.why.is_complete else (self.why, self.detail)
        self._finishing = asyncio.get_running_loop().call_later(wait_s, self.end, *ending)

    async def wait_for_room(self) -> None:
        """Return when a replay may continue, or when the stream is over."""
        self.collect()
        while self._unsent_bytes > PAST_AHEAD_BYTES and not self.over.is_set():
            self._has_room.clear()
            try:
                async with asyncio.timeout(PATIENCE_S):
                    await self._has_room.wait()
            except TimeoutError:
                self.end(End.TOO_SLOW)

    async def batches(self, *, has_heartbeats: bool = True) -> AsyncIterator[list[bytes]]:
        """Yield the messages for each write, with a heartbeat every second."""
        async for batch in self.unchecked_batches(has_heartbeats=has_heartbeats):
            if texts := list(filter(None, map(permitted, batch))):
                yield texts

    async def unchecked_batches(self, *, has_heartbeats: bool) -> AsyncIterator[list[Queued]]:
        """Like `batches`, for a caller that passes each message through `permitted` itself."""
        loop = asyncio.get_running_loop()
        if has_heartbeats:
            self.pacing.repeater.add(HEARTBEAT_S, self._request_heartbeat)
        while not self.over.is_set():
            if not self._urgent:
                if not self.is_open:
                    self.end(self.why, self.detail)
                elif not self._has_turn:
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
                if not (self.is_open or self.over.is_set()):
                    self._wait_for_last_writes()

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
            if shown := permitted(text):
                number = self.pacing.single_writes.begin_write()
                yield shown
                self.pacing.single_writes.finish_write(number)
            self._count_sent(len(text))

    def _count_sent(self, byte_count: int) -> None:
        self._unsent_bytes -= byte_count
        self._has_room.set()  # Every write restarts the patience of `wait_for_room`.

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
