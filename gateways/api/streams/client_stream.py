"""The rules that every stream of the API obeys, whichever protocol carries it.

`stream.py` adds the channels, for WebSockets, `Watch` and the dialects. `grpc/session_call.py`
adds a user's numbered session. A transport supplies only its reading and its writing. A stream ends
when a credential that was used on it is revoked, its input has a budget, and nothing of it outlasts
its end for long. `outbox.py` checks the rights, bounds the queue and makes the ending truthful.
"""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable, Coroutine
from typing import Final, Protocol

from oms.gateways.api.auth.logins import Credential, Login
from oms.gateways.api.calls import Shared, fault
from oms.gateways.api.message_budget import MessageBudget
from oms.gateways.api.nodes.followed_topic import UsedTopics
from oms.gateways.api.read_right import ReadRight, permitted
from oms.gateways.api.steps import Steps
from oms.gateways.api.stream_end import End
from oms.gateways.api.streams.outbox import Outbox
from oms.gateways.api.streams.turns import Pacing

FIRST_MESSAGE_WITHIN_S: Final = 10.0  # A login or a call's request must arrive in this time.
LAST_WRITE_S: Final = 0.5
DRAIN_ROUNDS_MAX: Final = 60

# A handler of a client's message returns True if it has sent the message to the log, whose own
# limits then apply instead of the connection's budget.
type Handle = Callable[[bytes], Awaitable[bool | None]]
type Work = Coroutine[None, None, None]


class Translator(Protocol):
    """Converts a stream's messages into those of another protocol."""

    def translate_now(self, texts: list[bytes], /) -> list[bytes] | None:
        """Return the client's messages, or None if any of the texts needs `translate`."""

    async def translate(self, text: bytes, /) -> list[bytes]:
        """Return the client's messages for one text. Raises: Refusal."""


class ClientStream(Outbox):
    """A client connection or streaming call. `who` is its latest login."""

    def __init__(self, shared: Shared, pacing: Pacing, who: Login) -> None:
        super().__init__(pacing)
        self.who = who
        self.peer: tuple[object, ...] = ()  # The host and port of an HTTP client.
        self._shared = shared
        self._credentials: set[Credential] = set()
        self._discarded_count = 0
        self._login_timer: asyncio.TimerHandle | None = None

    # ---- rights

    def depend_on(self, who: Login) -> None:
        """End the stream when this login's credential is revoked. Anonymous clients have none."""
        if who.asker.user.user_id:
            self._credentials.add(who.credential)

    def require_login(self) -> None:
        """End the stream unless its client logs in soon."""
        loop = asyncio.get_running_loop()
        self._login_timer = loop.call_later(FIRST_MESSAGE_WITHIN_S, self._end_without_login)

    def _end_without_login(self) -> None:
        if not self._credentials:
            self.finish(End.NO_LOGIN)

    def right_to(self, account_id: int) -> ReadRight:
        """Return the right of the present user to read an account."""
        venue, user_id = self._shared.venue, self.who.asker.user.user_id
        return ReadRight(lambda: venue.names, user_id=user_id, account_id=account_id)

    def recheck_rights(self) -> None:
        """Follow a change of the directory, so that `who` always has the current permissions."""
        names = self._shared.venue.names
        if any(credential.is_revoked(names) for credential in self._credentials):
            self.end(End.REVOKED)
            self.close()
        elif asker := names.asker_by_id(self.who.asker.user.user_id):
            self.who = self.who._replace(asker=asker)

    # ---- reading and writing

    async def serve(self, reading: Work, writing: Work, *, drains: bool = False) -> None:
        """Run both until the stream is over, and then give a blocked write a moment to complete.

        With `drains`, that moment lasts while the client is still sending. Such a client may read
        nothing before it has sent everything, and a gRPC call cannot read after its status.
        """
        reader, writer = asyncio.ensure_future(reading), asyncio.ensure_future(writing)
        writer.add_done_callback(lambda _: self.end(End.GONE))
        try:
            await self.over.wait()
            self.close()
            if not drains:
                reader.cancel()
            for _ in range(DRAIN_ROUNDS_MAX):
                discarded_count = self._discarded_count
                if not writer.done():
                    await asyncio.wait([writer], timeout=LAST_WRITE_S)
                if self._discarded_count == discarded_count:
                    break
            if writer.done():
                writer.result()
        finally:
            reader.cancel()
            writer.cancel()

    async def read(self, messages: AsyncIterator[bytes], handle: Handle) -> None:
        """Handle the client's messages, within its budget. Other clients go between any two."""
        loop, budget, used = asyncio.get_running_loop(), MessageBudget(), UsedTopics()
        async for message in messages:
            if not self.is_open:
                self._discarded_count += 1
                await asyncio.sleep(0)
                continue
            is_in_log = None
            try:
                is_in_log = await handle(message)
            except Exception as error:  # noqa: BLE001 - A fault ends only this stream.
                self.fail(error)
            used.release()
            if not is_in_log:
                has_login = bool(self._credentials)
                await asyncio.sleep(budget.spend(len(message), loop.time(), has_login=has_login))

    async def translated(
        self, translator: Translator, *, has_heartbeats: bool
    ) -> AsyncIterator[list[bytes]]:
        """Like `batches`, in another protocol. A batch can be empty.

        A translation can wait for a node, so the message's right is checked again after it.
        """
        used = UsedTopics()
        async for messages in self.unchecked_batches(has_heartbeats=has_heartbeats):
            ready: list[bytes] = []
            steps = Steps()
            for message in messages:
                text = permitted(message)
                payloads = translator.translate_now([text]) if text else []
                if payloads is not None:
                    ready += payloads
                    continue
                yield ready
                if steps.is_over():
                    await steps.pause()
                if self.over.is_set():
                    return
                try:
                    ready = await translator.translate(text)
                except Exception as error:  # noqa: BLE001 - A fault ends only this stream.
                    ready = []
                    if permitted(message):
                        self.fail(error)
                used.release()
                if not permitted(message):
                    ready = []
            yield ready

    def fail(self, error: Exception) -> None:
        """End the stream, because a message could not be handled. Its client resumes."""
        fault(self._shared, "stream", error)
        self.end(End.FAULT)

    def close(self) -> None:
        """Release what the stream holds. This can be repeated."""
        self.end(End.GONE)
        self.write_now = None
        if self._login_timer is not None:
            self._login_timer.cancel()
