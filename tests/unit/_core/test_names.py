"""A symbol, a firm or a user's name is taken once, however many there are, and after a restore."""

from collections.abc import Callable

import pytest

from oms._core.engine import Engine
from oms.admin.genesis import RULE_VERSION
from oms.messages import admin_commands as ac
from oms.messages.commands import Command, Genesis
from oms.messages.enums import EventKind, Phase
from oms.messages.event_records import unpack_events
from oms.messages.packing import pack_batch
from oms.messages.reasons import RejectReason

FREE = (0, 0, 0, 0)
MANY = 300


def instrument(number: int, name: int) -> Command:
    return ac.AddInstrument(*FREE, number, b"S%d" % name, 1, 1, 100, 0, 500, Phase.CONTINUOUS)


def account(number: int, name: int) -> Command:
    return ac.AddAccount(*FREE, number, 1, b"F%03d" % name, 0, 0, 0, 0)


def user(number: int, name: int) -> Command:
    return ac.AddUser(*FREE, number, 1, b"user %d" % name, b"", b"")


@pytest.mark.parametrize("kind", [instrument, account, user])
def test_a_name_is_taken_once(kind: Callable[[int, int], Command]) -> None:
    engine = Engine()
    room = 2 * MANY
    opening: list[Command] = [
        Genesis(1, RULE_VERSION, 10 * MANY, 64, room, 1, room, room, 1, 1),
        ac.AddParticipant(*FREE, 1, b"P"),
    ]
    engine.apply(1, pack_batch(1, opening + [kind(n, n) for n in range(1, MANY + 1)]))
    assert {event.reason for event in unpack_events(engine.events())} == {RejectReason.NONE}
    restored = Engine()
    restored.restore(engine.snapshot())
    again = pack_batch(2, [kind(MANY + 1, n) for n in range(1, MANY + 1)])
    for one in (engine, restored):
        one.apply(2, again)
        refused = unpack_events(one.events())
        assert [event.kind for event in refused] == [EventKind.ADMIN_REJECTED] * MANY
        assert {event.reason for event in refused} == {RejectReason.BAD_VALUE}
        one.apply(3, pack_batch(3, [kind(MANY + 1, MANY + 1)]))
        assert [e.kind for e in unpack_events(one.events())] == [EventKind.DIRECTORY_CHANGED]
