"""Find the administrators' commands in a log entry, and match the engine's answers with them.

Called by `projector.py`. Reads the store once, at the start. An answer does not repeat the command:
it is found by its session, its number there and its kind, among the entry's commands that came in
time, in the entry's order. The commands of an act have no session. Their answers have the
`conn_epoch` 0, and their place in the entry as `client_seq` (oms/reference/acts.py).
"""

from collections.abc import Iterator
from typing import Final, NamedTuple

import msgspec

from oms.bounds import BATCH_HEADER_BYTES, COMMAND_BYTES
from oms.messages import words
from oms.messages.enums import CommandKind, LaterKind, StatusFlag
from oms.messages.event_records import Event
from oms.messages.reasons import RejectReason
from oms.messages.record_fields import CommandText, command_fields, is_batch
from oms.venue.history.store import Store

_GENESIS: Final = int(CommandKind.GENESIS)  # the first of the administrators' kinds
_TRADERS_KINDS: Final = bytes(range(_GENESIS))
NOT_APPLIED: Final = "NOT_APPLIED"  # Another command of the same act was rejected.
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
        self._acts: list[Command] = []  # This entry's unanswered ACT records.
        self._unsigned: dict[int, Command] = {}  # Its unanswered records without session, by place.
        self._answered_place = -1  # That of the last answered command of the current act, if any.

    def read(self, batch: bytes, time_ns: int) -> list[Command]:
        """Returns the commands that create the venue, which get no answers; the others wait for
        one.
        """
        self._open.clear()
        self._acts.clear()
        self._unsigned.clear()
        made: list[Command] = []
        if not batch[BATCH_HEADER_BYTES::COMMAND_BYTES].lstrip(_TRADERS_KINDS):
            return made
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
            elif not command.sender[0]:
                self._unsigned[command.place] = command
            elif not_after_ns >= time_ns:
                (self._acts if command.kind == LaterKind.ACT else self._open).append(command)
        return made

    def restore(self) -> Command:
        """The command that has caused a RESTORED event. It is the first of its entry."""
        return self._open.pop(0)

    def answered(self, answer: Event) -> Command | None:
        """Find and remove the command that an event answers; None: there is none."""
        sender = answer.session_id, answer.conn_epoch, answer.client_seq
        if answer.session_id and not answer.conn_epoch:
            self._answered_place = answer.client_seq - 1
            return self._unsigned.pop(self._answered_place)._replace(sender=sender)
        for nth, command in enumerate(self._open):
            if (command.sender, command.kind) == (sender, answer.qty):
                del self._open[: nth + 1]
                return command
        return None

    @property
    def has_acts(self) -> bool:
        return bool(self._acts)

    def left_by_act(self, answer: Event) -> list[tuple[Command, str]]:
        """The commands that got no answer of their own, of the act that this ANSWERED event ends.

        Each has its result. A repeated act has none, because the first one is already listed.
        """
        sender = answer.session_id, answer.conn_epoch, answer.client_seq
        answered, self._answered_place = self._answered_place, -1
        acts = (one for one in self._acts if one.sender == sender and one.place > answered)
        act = next(acts, None)
        if act is None:  # The event answers an order.
            return []
        self._acts.remove(act)
        if answer.flags & StatusFlag.REPEATED:
            return []
        result = NOT_APPLIED if answered >= 0 else words.REFUSALS[answer.reason]
        # The engine has not accepted the user that such an act names.
        is_disowned = answered < 0 and answer.reason == RejectReason.NOT_ENTITLED
        author = answer.session_id if is_disowned else answer.qty
        first = act.place - int(act.text.fields.get("command_count", 0))
        places = [place for place in self._unsigned if first <= place < act.place]
        return [(self._unsigned.pop(at)._replace(sender=(author, 0, 0)), result) for at in places]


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
