"""Sends acts through the gateway's own session, and returns the engine's answer to each.

An act is a user's administrative commands with an idempotency key (oms/reference/acts.py). It stays
in the session's window until it is answered, also across a failover. This module never sends an act
that a node could not decode, because the session's later commands would wait for it forever.
"""

import asyncio
from collections.abc import Callable
from functools import partial
from typing import Final, NamedTuple

import msgspec

from oms.gateways.api.names import Asker
from oms.gateways.api.nodes.reader import EventReader, Handle
from oms.gateways.api.nodes.requests import OUTCOME_GRACE_S, Requests
from oms.gateways.api.schema.problems import Refusal
from oms.messages.busts import uncorrected_notes
from oms.messages.commands import Act
from oms.messages.enums import EventKind
from oms.messages.event_records import KEY_REPEATED, unpack_event
from oms.messages.records import field_at
from oms.messages.words import NS_PER_MS
from oms.venue.link.asking import Answer

WITHIN_MS: Final = 5_000  # An act takes effect within this time, or never.


class ActAnswer(NamedTuple):
    """The engine's decision about an act."""

    reason: int  # It is 0 if every command was applied.
    applied: int  # The number of commands that were applied.
    event_seq: int  # The act's first event. It is 0 if the commands were not looked at.
    is_repeat: bool
    bad_field: str  # The rejected command's invalid field, if the events name one.
    notes: tuple[str, ...] = ()  # What a bust has left uncorrected, if the events name it.
    is_key_repeated: bool = False  # Whether a command's own key had been applied by another act.


class Acts:
    """See the module's header. Only the instance with the `reader` reports what events name."""

    def __init__(self, requests: Requests, reader: EventReader | None = None) -> None:
        self._requests = requests
        self._rejected = 0, ""  # The event_seq and the field of the last rejected command.
        self._noted: tuple[int, tuple[str, ...]] = 0, ()  # Likewise for the last notes.
        self._key_repeated_seq = 0  # The event_seq of the last command whose key was a repeat.
        if reader is not None:
            applied = int(EventKind.ADMIN_APPLIED)
            reader.handlers[applied] = partial(self._on_applied, reader, reader.handlers[applied])
            reader.handlers[int(EventKind.ADMIN_REJECTED)] = partial(self._on_rejected, reader)

    def deadline_ns(self, asker: Asker) -> int:
        return min(self._requests.log_ns() + WITHIN_MS * NS_PER_MS, asker.deadline_ns)

    async def send(
        self, act: Act, on_answer: Callable[[ActAnswer], None] = lambda _: None
    ) -> ActAnswer | None:
        """Return the answer, or None if it is late. `on_answer` also receives a late answer.

        Raises:
            Refusal: Nothing was sent.
        """
        try:
            msgspec.msgpack.decode(msgspec.msgpack.encode(act), type=Act)
        except (msgspec.ValidationError, OverflowError) as error:
            raise Refusal("MALFORMED", f"a value is out of range: {error}") from None
        answered: asyncio.Future[ActAnswer] = asyncio.get_running_loop().create_future()

        def take(answer: Answer) -> None:
            event_seq, field = self._rejected
            is_own = not answer.is_repeat and event_seq >= answer.event_seq > 0
            noted_seq, notes = self._noted
            has_notes = not answer.is_repeat and noted_seq >= answer.event_seq > 0
            found = ActAnswer(
                answer.reason, answer.order_id, answer.event_seq, answer.is_repeat,
                field if is_own else "", notes if has_notes else (),
                not answer.is_repeat and self._key_repeated_seq >= answer.event_seq > 0,
            )  # fmt: skip
            on_answer(found)
            if not answered.done():
                answered.set_result(found)

        self._requests.push(act, take)
        try:
            return await asyncio.wait_for(answered, WITHIN_MS / 1000 + OUTCOME_GRACE_S)
        except TimeoutError:
            return None

    def _on_applied(self, reader: EventReader, earlier: Handle, data: bytes, offset: int) -> None:
        """A kind of event has one handler, so this one also calls the handler that it replaced."""
        earlier(data, offset)
        event = unpack_event(data, offset)
        if event.reason == KEY_REPEATED:
            self._key_repeated_seq = reader.event_seq
        if notes := uncorrected_notes(event):
            self._noted = reader.event_seq, notes

    def _on_rejected(self, reader: EventReader, data: bytes, offset: int) -> None:
        event = unpack_event(data, offset)
        field = field_at(event.qty, event.bad_field) if event.bad_field else ""
        self._rejected = reader.event_seq, field
