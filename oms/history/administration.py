"""Find the administrators' commands in a log entry, and match the engine's answers with them.

Called by `projector.py`. Reads the store once, at the start. An answer does not repeat the command:
it is found by its session, its number there and its kind, among the entry's commands that came in
time, in the entry's order.
"""

from collections.abc import Iterator
from typing import Final, NamedTuple

import msgspec

from oms.bounds import BATCH_HEADER_BYTES, COMMAND_BYTES
from oms.history.store import Store
from oms.messages.enums import CommandKind, LaterKind
from oms.messages.event_records import Event
from oms.messages.record_fields import CommandText, command_fields, is_batch

_GENESIS: Final = int(CommandKind.GENESIS)  # the first of the administrators' kinds
_IN_ORDER: Final = "SELECT command, fields FROM admin ORDER BY log_index, place"


class Command(NamedTuple):
    """A command. Shape: its place in the entry; its kind's number; its session_id, conn_epoch and
    client_seq; its other fields.
    """

    place: int
    kind: int
    sender: tuple[int, int, int]
    text: CommandText


class Administration:
    """The administrators' commands, entry by entry."""

    def __init__(self, begins_with: int = 0) -> None:
        self._begins_with = begins_with  # commands still to come that create the venue
        self._open: list[Command] = []  # this entry's unanswered commands

    def read(self, batch: bytes, time_ns: int) -> list[Command]:
        """Returns the commands that create the venue, which get no answers; the others wait for
        one.
        """
        self._open.clear()
        made: list[Command] = []
        if not is_batch(batch):  # the engine ignores it
            return made
        for command, not_after_ns in _admin_commands(batch):
            if command.kind == _GENESIS:
                self._begins_with = int(command.text.fields.get("records_following", 0)) + 1
            if command.kind == LaterKind.RESTORE:  # It has no session and no deadline.
                self._open.append(command)
            elif self._begins_with:
                self._begins_with -= 1
                made.append(command)
            elif not_after_ns >= time_ns:
                self._open.append(command)
        return made

    def restore(self) -> Command:
        """The command that has caused a RESTORED event. It is the first of its entry."""
        return self._open.pop(0)

    def answered(self, answer: Event) -> Command | None:
        """Find and remove the command that an event answers; None: there is none."""
        sender = answer.session_id, answer.conn_epoch, answer.client_seq
        for nth, command in enumerate(self._open):
            if (command.sender, command.kind) == (sender, answer.qty):
                del self._open[: nth + 1]
                return command
        return None


def commands_left(store: Store) -> int:
    """Count the commands still to come that create the venue, from those in the tables."""
    left = 0
    for command, fields in store.db.execute(_IN_ORDER):
        if command == CommandKind.GENESIS.name:
            left = int(msgspec.json.decode(fields).get("records_following", 0)) + 1
        if not left:
            break
        left -= 1
    return left


def _admin_commands(batch: bytes) -> Iterator[tuple[Command, int]]:
    """The administrators' commands of an entry, each with the log time after which it is void."""
    for place, kind in enumerate(batch[BATCH_HEADER_BYTES::COMMAND_BYTES]):
        if kind >= _GENESIS:
            offset = BATCH_HEADER_BYTES + place * COMMAND_BYTES
            text = command_fields(batch[offset : offset + COMMAND_BYTES])
            session_id, conn_epoch, client_seq, not_after_ns = (
                int(text.fields.pop(name, 0))
                for name in ("session_id", "conn_epoch", "client_seq", "not_after_ns")
            )
            yield Command(place, kind, (session_id, conn_epoch, client_seq), text), not_after_ns
