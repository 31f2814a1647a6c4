"""Client order ids: how many a user may have, when they are forgotten, and that a restore keeps
them.
"""

import random

import msgspec
import pytest

from oms._core import Engine
from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.enums import (
    Entitlement,
    EventFlag,
    EventKind,
    KillScope,
    NameOption,
    Phase,
    StatusFlag,
    TimeInForce,
)
from oms.messages.event_records import Event
from oms.messages.reasons import NameReject, RejectReason
from tests.unit._core.venue import BUYER, FREE, NEVER, SELLER, TICK, Venue

ROOM = 12
HAS_NAME = EventFlag.HAS_NAME | StatusFlag.REPEATED
TIMES = (TimeInForce.GTC, TimeInForce.IOC)


class NamingVenue(Venue):
    """A venue with room for a few client order ids; its buyer is also an administrator."""

    def __init__(self) -> None:
        admin = ac.Grant(*FREE, BUYER, 0, Entitlement.ADMIN)
        super().__init__(
            client_order_ids_max=ROOM, more=(admin,)
        )  # fmt: skip

    def named(
        self, session: int, client_order_id: bytes, *, tif: int = TimeInForce.GTC,
        enter_before_ns: int = 0,
    ) -> Event:  # fmt: skip
        """Enter an order with this id that does not trade; returns the answer."""
        order = self.new(session, 1, (100 + session) * TICK, tif=tif)
        nobody = {"session_id": 0, "conn_epoch": 0, "client_seq": 0, "not_after_ns": 0}
        request = msgspec.structs.replace(order, user_ref_num=0, **nobody)
        events = self.apply(
            c.Named(
                session, 1, self.seq[session], NEVER, request, client_order_id,
                NameOption.ANSWERS_REPEAT, enter_before_ns=enter_before_ns,
            )
        )  # fmt: skip
        return next(event for event in events if event.out_seq)

    def administrate(self, kind: type[c.Command], *fields: int) -> None:
        """Apply an administrator's command."""
        self.seq[BUYER] += 1
        events = self.apply(kind(BUYER, 1, self.seq[BUYER], NEVER, *fields))
        assert EventKind.ADMIN_APPLIED in [event.kind for event in events]

    def new_day(self, date: int) -> None:
        """End the day, and begin the next one in continuous trading."""
        self.administrate(ac.EndDay)
        for _ in range(3):
            self.apply()
        self.administrate(ac.StartDay, date, self.now_ns)
        self.administrate(ac.SetPhase, 1, Phase.CONTINUOUS)


def test_nobody_has_more_than_half_of_the_room() -> None:
    """A client that sends all the time must not keep others from entering orders."""
    venue = NamingVenue()
    answers = [venue.named(BUYER, b"id-%d" % n).kind for n in range(ROOM // 2)]
    assert answers == [EventKind.ORDER_ACCEPTED] * (ROOM // 2)
    refused = venue.named(BUYER, b"one-more")
    assert (refused.kind, refused.reason) == (EventKind.ORDER_REJECTED, RejectReason.CAPACITY)
    assert (
        venue.named(SELLER, b"id-0").kind == EventKind.ORDER_ACCEPTED
    )  # the same id, another owner
    venue.engine.verify()


@pytest.mark.parametrize("byte", [0x00, 0x01, 0x20, 0x21, 0x7E, 0x7F, 0x80, 0xA1, 0xFE, 0xFF])
def test_an_id_has_only_visible_characters_at_every_position(byte: int) -> None:
    """The engine checks eight characters at once. Only the zeros at the end are padding."""
    venue = NamingVenue()
    venue.administrate(ac.SetCapacity, 10_000)
    for size in (1, 7, 8, 9, 16, 36, 57, 63, 64):
        for at in range(size):
            sent = b"x" * at + bytes([byte]) + b"y" * (size - at - 1)
            text = sent.rstrip(b"\0")
            is_valid = bool(text) and all(0x21 <= one <= 0x7E for one in text)
            answer = venue.named(BUYER, sent, tif=TimeInForce.IOC)
            assert (answer.reason != NameReject.BAD_CLIENT_ORDER_ID) == is_valid, sent


def test_ids_of_old_days_make_room_when_somebody_needs_it() -> None:
    """A new day has the whole capacity. The IDs of live orders stay, whatever their age."""
    venue = NamingVenue()
    for n in range(3):  # immediate or cancel: over at once
        assert venue.named(BUYER, b"over-%d" % n, tif=TimeInForce.IOC).order_id == n + 1
    for n in range(3):
        assert venue.named(BUYER, b"lives-on-%d" % n).order_id == n + 4
    assert venue.named(BUYER, b"no-room").reason == RejectReason.CAPACITY
    venue.new_day(20260106)
    answers = [venue.named(BUYER, b"new-%d" % n) for n in range(7)]
    assert [answer.reason for answer in answers] == [0] * 6 + [RejectReason.CAPACITY]
    again = venue.named(BUYER, b"lives-on-1")
    assert (again.kind, again.order_id, again.flags) == (EventKind.ORDER_STATUS, 5, HAS_NAME)
    venue.engine.verify()


def test_a_refusal_is_kept_until_its_request_can_enter_no_more() -> None:
    """After that, the same id is a new request: every clock has passed the old one's time limit."""
    venue = NamingVenue()
    venue.administrate(ac.SetKill, KillScope.VENUE, 0, 1)
    until = venue.now_ns + 3
    assert venue.named(BUYER, b"x", enter_before_ns=until).reason == RejectReason.ENTRY_OFF
    repeated = venue.named(BUYER, b"x", enter_before_ns=until)
    assert (repeated.kind, repeated.reason) == (EventKind.ORDER_STATUS, RejectReason.ENTRY_OFF)
    assert venue.named(BUYER, b"x", enter_before_ns=until).kind == EventKind.ORDER_STATUS
    assert venue.named(BUYER, b"x", enter_before_ns=until).reason == NameReject.TOO_LATE
    assert venue.named(BUYER, b"x").kind == EventKind.ORDER_REJECTED  # another one, refused anew
    assert venue.named(BUYER, b"x").kind == EventKind.ORDER_STATUS


def test_thousands_of_ids_are_found_while_there_is_more_room_for_them() -> None:
    """The hash table grows while it is in use."""
    venue = NamingVenue()
    venue.administrate(ac.SetCapacity, 10_000)
    for n in range(3_000):
        assert venue.named(BUYER, b"id-%d" % n).order_id == n + 1
        if n % 500 == 0:
            venue.engine.verify()
    for n in range(0, 3_000, 7):
        assert venue.named(BUYER, b"id-%d" % n).order_id == n + 1
    venue.engine.verify()


@pytest.mark.parametrize("seed", range(3))
def test_a_restored_engine_knows_the_same_ids(seed: int) -> None:
    """With free slots, ended orders and live ones, later ids get the same slots."""
    rng = random.Random(seed)
    venue = NamingVenue()
    for step in range(200):
        venue.named(
            rng.choice((BUYER, SELLER)), b"id-%d" % rng.randint(1, 30), tif=rng.choice(TIMES)
        )
        if step % 40 == 39:
            venue.new_day(20260106 + step)
        if step % 9 == 0:
            before = venue.engine.state_digest(), venue.engine.scrub_digest(step)
            restored = Engine()
            restored.restore(venue.engine.snapshot())
            restored.verify()
            assert restored.snapshot() == venue.engine.snapshot()
            assert (restored.state_digest(), restored.scrub_digest(step)) == before
            venue.engine = restored
