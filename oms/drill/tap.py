"""Records the messages between the program and the venue, and holds, drops or repeats one.

The tap is the relay of the bot launcher, and runs in the forwarder's thread. A scenario controls it
from the main thread through its public attributes. Only the chosen request and later changes of
orders are ever held, because a signed request expires while it waits.
"""

import asyncio
import contextlib
from collections.abc import Callable
from dataclasses import dataclass
from typing import Final, Literal

from oms.drill.verdict.record import Kind, Message, Note, Run
from oms.drill.wire.conversation import FixConversation, HttpConversation, Piece
from oms.testvenue.bots.launch import Connection, Launched

FIX_PORT: Final = 9001
HTTP_PORT: Final = 9002
MESSAGES_MAX: Final = 50_000
HOLD_S_MAX: Final = 4.0  # Binance's default recvWindow is 5 s.
STALL_S_MAX: Final = 2.0
TOO_SLOW: Final = "the host was too slow"
_HEAD_START_S: Final = 0.3  # The held request meets the injected fault before the next one does.
_POLL_S: Final = 0.01
_PULSE_S: Final = 0.1
_READ_BYTES: Final = 1 << 16
EventFault = Literal["drop", "repeat"]
_Conversation = FixConversation | HttpConversation


@dataclass(slots=True)
class Trap:
    """Holds one request until the scenario has decided its fate."""

    kind: Kind
    skipped: int = 0  # This many matching requests pass first.
    caught: Message | None = None
    fate: Literal["forward", "lose"] | None = None


class Tap:
    """The tap of one scenario. It outlives a restart of the program."""

    def __init__(self, run: Run, now: Callable[[], float]) -> None:
        self.trap: Trap | None = None
        self.event_fault: EventFault | None = None  # It is cleared when it has happened.
        self.blocks_subscriptions = False
        self.is_muted = False  # The program receives no message.
        self.error: Exception | None = None
        self._run, self._now = run, now
        self._changes_wait_until = 0.0

    async def serve(self, launched: Launched) -> None:
        """Forward the program's connections until its namespace has no process left."""
        self._changes_wait_until = 0.0
        pulse = asyncio.create_task(self._measure_stalls())
        try:
            await launched.serve(self._relay)
        finally:
            pulse.cancel()

    async def _measure_stalls(self) -> None:
        run = self._run
        while True:
            due_t = self._now() + _PULSE_S
            await asyncio.sleep(_PULSE_S)
            run.longest_stall_s = max(run.longest_stall_s, self._now() - due_t)
            if run.longest_stall_s > STALL_S_MAX:
                run.disturbance = TOO_SLOW

    async def _relay(self, program: Connection, venue: Connection) -> None:
        is_fix = program[1].get_extra_info("sockname")[1] == FIX_PORT
        conversation = FixConversation() if is_fix else HttpConversation()
        try:
            await asyncio.gather(
                self._to_venue(conversation, program, venue),
                self._to_program(conversation, program, venue),
            )
        except Exception as error:  # noqa: BLE001 - the main thread raises it
            self.error = error

    async def _to_venue(
        self, conversation: _Conversation, program: Connection, venue: Connection
    ) -> None:
        with contextlib.closing(program[1]), contextlib.closing(venue[1]):
            while True:
                data = await _read(program[0])
                for raw, message in conversation.from_program(data):
                    if message is not None and not await self._admit(message):
                        return
                    await _write(venue[1], raw)
                if not data:
                    return

    async def _to_program(
        self, conversation: _Conversation, program: Connection, venue: Connection
    ) -> None:
        with contextlib.closing(program[1]):
            while True:
                data = await _read(venue[0])
                if program[1].is_closing():
                    return
                pieces = conversation.from_venue(data)
                await _write(program[1], b"".join(self._delivered(piece) for piece in pieces))
                if not data:
                    return

    async def _admit(self, request: Message) -> bool:
        """Record a request, and wait for its turn. Return whether it reaches the venue."""
        self._record(self._run.sent, request)
        if request.kind & Kind.SUBSCRIPTION:  # A client can subscribe on a pooled connection.
            await _until(lambda: not self.blocks_subscriptions)
        elif request.kind & Kind.CHANGE:
            await _until(lambda: self._now() >= self._changes_wait_until)
            trap = self.trap
            if trap is not None and trap.caught is None and request.kind & trap.kind:
                if trap.skipped:
                    trap.skipped -= 1
                    self._changes_wait_until = self._now() + _HEAD_START_S
                else:
                    await self._hold(request, trap)
        if self._now() - request.t > HOLD_S_MAX:
            self._run.disturbance = TOO_SLOW
        return not request.is_lost

    async def _hold(self, request: Message, trap: Trap) -> None:
        self._changes_wait_until = float("inf")
        trap.caught = request
        await _until(lambda: trap.fate is not None)
        self._changes_wait_until = self._now() + _HEAD_START_S
        request.is_lost = trap.fate == "lose"

    def _delivered(self, piece: Piece) -> bytes:
        """Record a piece from the venue, and return the bytes that the program receives."""
        message = piece.message
        if message is None:
            return b"" if self.is_muted else piece.raw
        fault = self.event_fault if message.kind & Kind.FILL else None
        if fault is not None:
            effect = "never arrives" if fault == "drop" else "arrives twice"
            self._run.faults.append(Note(self._now(), f"the event of this fill {effect}"))
        message.is_lost = self.is_muted or fault == "drop"
        self._record(self._run.received, message)
        if fault is not None:
            self.event_fault = None
        if fault == "repeat":
            return piece.raw + self._delivered(piece.repeated())
        return b"" if message.is_lost else piece.raw

    def _record(self, messages: list[Message], message: Message) -> None:
        message.t = self._now()
        if len(messages) < MESSAGES_MAX:
            messages.append(message)
        else:
            self._run.disturbance = f"the program exceeded the limit of {MESSAGES_MAX:,} messages"


async def _until(condition: Callable[[], bool]) -> None:
    while not condition():  # noqa: ASYNC110 - another thread changes the condition
        await asyncio.sleep(_POLL_S)


async def _read(reader: asyncio.StreamReader) -> bytes:
    try:
        return await reader.read(_READ_BYTES)
    except OSError:
        return b""  # A broken connection is closed like one that has ended.


async def _write(writer: asyncio.StreamWriter, data: bytes) -> None:
    if not writer.is_closing():
        with contextlib.suppress(OSError):  # The reader of this connection notices its end.
            writer.write(data)
            await writer.drain()
