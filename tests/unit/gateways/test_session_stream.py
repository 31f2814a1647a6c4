"""The binary session's state table: time-outs, and a replay joined to the live stream."""

import hashlib

import pytest

from oms.bounds import EVENT_BYTES
from oms.gateways.binary.session import Session, State
from oms.gateways.session_stream import HELD_EVENTS_MAX
from oms.gateways.tcp.actions import Close, Replay, StartLogin
from oms.messages.commands import NewOrder
from oms.messages.passwords import hash_password
from oms.wire import ouch, soupbin
from oms.wire import ouch_messages as m
from tests.unit.gateways.binary.ouch_session import (
    DATE,
    LOGIN_NS,
    NAME,
    NOT_AFTER_NS,
    ORDER,
    SALT,
    S,
    checked,
    close_of,
    day_start,
    directory,
    live,
    logged_in,
    login,
    record,
    sent_numbers,
)

# ---- time


def test_heartbeat_after_a_second_of_silence() -> None:
    """With ticks every 100 ms the client hears something every second."""
    session = live()
    assert session.tick(S + 800_000_000) == []
    assert session.tick(2 * S) == [soupbin.SERVER_HEARTBEAT_PACKET]
    session.sent(2 * S)
    assert session.tick(2 * S + 800_000_000) == []


def test_client_hears_that_its_turn_for_the_password_will_come() -> None:
    """With many logins at once it waits, and must not think that nobody is there. Without a word of
    the log it hears nothing: then another gateway may have a way to the venue.
    """
    session = Session(directory(), 0)
    session.receive(login(), S, NOT_AFTER_NS)
    assert session.tick(2 * S) == [soupbin.SERVER_HEARTBEAT_PACKET]
    session.sent(2 * S)
    assert session.tick(2 * S + 800_000_000) == []
    assert session.password_checked(is_right=True, now_ns=3 * S) == [StartLogin(2)]
    assert session.tick(9 * S) == []


@pytest.mark.parametrize("field", [b"     ", b"    0", b"    1", b" 1000", b" 1500", b"99999", b""])
def test_client_that_keeps_to_the_specification_stays(field: bytes) -> None:
    """It sends a heartbeat when more than a second has passed, whatever time-out it asked for."""
    frame = login()[2:] + field
    session = live(packet=len(frame).to_bytes(2, "big") + frame)
    sent_ns = S
    for now_ns in range(S, 60 * S, 100_000_000):  # the gateway's timer
        if now_ns - sent_ns > S:
            assert session.receive(soupbin.CLIENT_HEARTBEAT_PACKET, now_ns, NOT_AFTER_NS) == []
            sent_ns = now_ns
        assert all(type(action) is bytes for action in session.tick(now_ns))


@pytest.mark.parametrize(
    ("timeout_ms", "seconds"), [(None, 15), (0, 15), (5_000, 5), (1, 2), (99_999, 60)]
)
def test_silent_client_is_closed(timeout_ms: int | None, seconds: int) -> None:
    """After 15 s, or the time that the client names, clamped to 2 to 60 s."""
    session = live(packet=login(timeout_ms=timeout_ms))
    session.sent((1 + seconds) * S)
    assert session.tick((1 + seconds) * S - 1) == []
    assert "heartbeat timeout" in close_of(session.tick((1 + seconds) * S)).reason


def test_any_byte_counts_as_a_heartbeat() -> None:
    """Also half a packet."""
    session = live()
    session.receive(b"\x00", 15 * S, NOT_AFTER_NS)
    session.sent(20 * S)
    assert session.tick(20 * S) == []


def test_client_is_not_silent_while_nobody_reads() -> None:
    """Backpressure must not look like a dead client."""
    session = live()
    session.reading_paused(is_paused=True, now_ns=2 * S)
    session.sent(40 * S)
    assert session.tick(40 * S) == []
    session.reading_paused(is_paused=False, now_ns=40 * S)
    session.sent(54 * S)
    assert session.tick(54 * S) == []
    close_of(session.tick(55 * S))


# ---- events


def test_live_events_are_sent_in_order_and_once() -> None:
    """SoupBinTCP's implicit number is the out_seq."""
    session = live()
    assert sent_numbers(session.deliver(record(1), 0, 1)) == [1]
    assert session.deliver(record(1), 0, 1) == []
    assert sent_numbers(session.deliver(b"x" + record(2), 1, 2)) == [2]


def test_hole_in_the_stream_closes_instead_of_skipping() -> None:
    """A client must never count a packet as another one's number."""
    session = live()
    assert close_of(session.deliver(record(2), 0, 2)).is_fault


def test_replay_joins_the_live_stream_without_a_seam() -> None:
    """Pieces, overlap and events that come meanwhile: each number once, in order."""
    session, _ = checked(login(sequence=3))
    actions = session.logged_in(logged_in(6), S, NOT_AFTER_NS)
    assert actions[0] == soupbin.login_accepted(NAME, 3)
    assert actions[1] == soupbin.live_from(7), "where the past ends, before any of it"
    assert actions[2] == Replay(2, 3, DATE)
    assert session.deliver(record(7), 0, 7) == []
    actions = session.replayed(record(3) + record(4))
    assert sent_numbers(actions) == [3, 4]
    assert actions[-1] == Replay(2, 5, DATE)
    assert session.deliver(record(8), 0, 8) == []
    actions = session.replayed(record(5) + record(6) + record(7))
    assert sent_numbers(actions) == [5, 6, 7, 8]
    assert session.state is State.LIVE
    assert sent_numbers(session.deliver(record(9), 0, 9)) == [9]


def test_orders_are_taken_while_the_replay_goes_on() -> None:
    """A long replay does not keep a client from canceling."""
    session, _ = checked(login())
    session.logged_in(logged_in(6), S, NOT_AFTER_NS)
    actions = session.receive(ORDER, S, NOT_AFTER_NS)
    assert [type(action) for action in actions] == [NewOrder]


def test_live_events_during_a_replay_are_bounded_and_none_is_lost() -> None:
    """One past the bound they are forgotten, and fetched with the replay instead."""
    session, _ = checked(login())
    session.logged_in(logged_in(1), S, NOT_AFTER_NS)
    last = HELD_EVENTS_MAX + 2
    for number in range(2, last + 2):
        assert session.deliver(record(number), 0, number) == []
    stream = b"".join(record(number) for number in range(1, last + 1))
    numbers: list[int] = []
    for start in range(0, len(stream), 4000 * EVENT_BYTES):
        numbers += sent_numbers(session.replayed(stream[start : start + 4000 * EVENT_BYTES]))
    assert numbers == list(range(1, last + 2))
    assert session.state is State.LIVE


def test_replay_of_another_day_closes() -> None:
    """The day may change between login and replay: those numbers are another stream's."""
    session, _ = checked(login())
    session.logged_in(logged_in(2), S, NOT_AFTER_NS)
    actions = session.replayed(record(1, timestamp_ns=LOGIN_NS + 1))
    assert close_of(actions).is_fault


def test_new_day_ends_the_session() -> None:
    """`Z`: nothing more in this session, ever; the next login gets the new one."""
    session = live()
    actions = session.deliver(day_start(), 0, 1)
    assert actions[0] == soupbin.END_OF_SESSION_PACKET
    assert "day" in close_of(actions).reason


def test_voided_login_closes_without_end_of_session() -> None:
    """A takeover ends the connection, not the session."""
    actions = live().voided("taken over by another login")
    assert [type(action) for action in actions] == [Close]


def test_closed_session_does_nothing() -> None:
    """Late calls from link, pool or timer find it closed."""
    session = live()
    session.voided("over")
    assert session.voided("over") == []
    assert session.deliver(record(1), 0, 1) == []
    assert session.replayed(record(1)) == []
    assert session.tick(99 * S) == []


def test_new_directory_is_used_at_once() -> None:
    """An instrument added a moment ago can be traded on connections that stand."""
    session = live()
    index = directory()
    index.instruments[b"YEW"] = 2
    session.use_directory(index)
    packet = soupbin.unsequenced(ouch.encode(m.EnterOrder(1, ord("B"), 10, b"YEW", 990_000)))
    (command,) = session.receive(packet, S, NOT_AFTER_NS)
    assert isinstance(command, NewOrder)
    assert command.instrument_id == 2


def test_hash_is_the_documented_scrypt() -> None:
    """Genesis and gateway must agree on one formula."""
    expected = hashlib.scrypt(b"SECRET", salt=SALT, n=4096, r=8, p=1, dklen=32)
    assert hash_password(b"secret", SALT) == expected
