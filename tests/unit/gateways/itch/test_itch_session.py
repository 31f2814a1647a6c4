"""A reader of market data by TCP: a slow one is disconnected, and can resume."""

import random
from types import SimpleNamespace

import pytest

from oms.gateways.itch.session import TAKEN_WITHIN_NS, Session
from oms.gateways.tcp.actions import CheckPassword, Close, Replay
from oms.messages.enums import Entitlement
from oms.wire import soupbin
from tests.support.seeds import seed_of_this_run
from tests.unit.gateways.binary.ouch_session import directory, login

DATE, PACKET = 2026112201, soupbin.sequenced(b"S" + bytes(11))


def reader(days, number):
    """Somebody who has logged in, and what it gets first."""
    session = Session(days, directory(), 0)
    session.receive(login(sequence=number), 0, 0)
    accepted, asked, _ = session.password_checked(is_right=True, now_ns=0)
    assert soupbin.parse_login_accepted(accepted[2:]).sequence == number
    return session, asked


def tick(session, now_ns):
    """Its heartbeats go on."""
    session.receive(soupbin.CLIENT_HEARTBEAT_PACKET, now_ns, 0)
    session.sent(now_ns)
    return session.tick(now_ns)


def test_who_reads_too_slowly_is_closed_and_goes_on_where_it_was():
    day = SimpleNamespace(next_place=11, is_over=False)
    session, asked = reader({DATE: day}, 1)
    assert asked == Replay(2, 1, DATE)
    assert tick(session, TAKEN_WITHIN_NS - 1) == []
    _, asked = session.replayed(5 * PACKET)
    assert asked.from_out_seq == 6
    for now_ns in (TAKEN_WITHIN_NS, 2 * TAKEN_WITHIN_NS - 1):
        assert tick(session, now_ns) == []
    assert tick(session, 2 * TAKEN_WITHIN_NS) == [Close("the client is reading too slowly")]
    session, asked = reader({DATE: day}, 6)
    assert asked.from_out_seq == 6
    session.replayed(5 * PACKET)
    for times in range(1, 5):  # it has everything
        assert tick(session, times * TAKEN_WITHIN_NS) == []


@pytest.mark.parametrize("bits", [Entitlement.READ, Entitlement.DROP_COPY, 0])
def test_any_permission_suffices_for_a_login(bits):
    session = Session({DATE: SimpleNamespace(next_place=1)}, directory(bits=bits), 0)
    session.receive(login(), 0, 0)
    response, *_ = session.password_checked(is_right=True, now_ns=0)
    assert response[2:3] == (b"A" if bits else b"J")


def test_a_silent_reader_is_disconnected_after_fifteen_seconds():
    session, _ = reader({DATE: SimpleNamespace(next_place=1, is_over=False)}, 1)
    for now_ms, is_closed in ((14_900, False), (15_100, True)):
        actions = session.tick(now_ms * 1_000_000)
        assert any(isinstance(one, Close) for one in actions) == is_closed


def test_a_day_that_is_gone_is_not_said_to_be_over():
    days = {DATE: SimpleNamespace(next_place=11, is_over=False)}
    session, _ = reader(days, 1)
    days.clear()
    (close,) = session.replayed(b"")
    assert "no longer available" in close.reason


def test_whatever_a_reader_sends_it_is_answered_or_closed():
    seed = seed_of_this_run()
    dice, let_in, known = random.Random(seed), 0, directory()
    days = {DATE: SimpleNamespace(next_place=11, is_over=False)}
    packets = [login(sequence=1), soupbin.CLIENT_HEARTBEAT_PACKET, soupbin.pack(b"+"[0], b"hello"),
               login(sequence=2, session=b"%d" % DATE), soupbin.LOGOUT_PACKET]  # fmt: skip
    for _ in range(3_000):
        sent = bytearray(b"".join(dice.choices(packets, k=3)))
        for _ in range(dice.randint(0, 3)):
            sent[dice.randrange(len(sent))] = dice.randrange(256)
        session = Session(days, known, 0)
        actions = session.receive(bytes(sent[: dice.randint(1, len(sent))]), 0, 0)
        if any(isinstance(one, CheckPassword) for one in actions):
            actions += session.password_checked(is_right=True, now_ns=0)
            let_in += any(isinstance(one, Replay) for one in actions)
        assert session.is_closed == any(isinstance(one, Close) for one in actions), f"seed {seed}"
    assert let_in > 100, f"seed {seed}"
