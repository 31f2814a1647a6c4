"""The binary session's state table: logins and bad input."""

import pytest

from oms import bounds
from oms.bounds import CLIENT_FRAME_BYTES_MAX
from oms.gateways.binary.session import Session, State
from oms.gateways.tcp.actions import CheckPassword, Close, PauseReading, ResumeReading, StartLogin
from oms.messages.commands import NewOrder
from oms.messages.enums import Entitlement, Protocol
from oms.messages.passwords import is_right_password
from oms.wire import soupbin
from tests.unit.gateways.binary.ouch_session import (
    DATE,
    NAME,
    NOT_AFTER_NS,
    ORDER,
    S,
    checked,
    close_of,
    directory,
    live,
    logged_in,
    login,
    record,
    sent_numbers,
)

# ---- logging in


@pytest.mark.parametrize("timeout_ms", [None, 5_000])
def test_both_versions_of_the_login_are_taken(timeout_ms: int | None) -> None:
    """3.00 and 4.1 clients exist; both get the 3.00 answer."""
    session, actions = checked(login(timeout_ms=timeout_ms))
    assert actions == [StartLogin(2)]
    actions = session.logged_in(logged_in(0), S, NOT_AFTER_NS)
    assert actions == [soupbin.login_accepted(NAME, 1), ResumeReading()]


def test_password_is_checked_against_the_logs_hash_without_case() -> None:
    """The protocol ignores case; the log never holds a password."""
    credentials = directory().credentials("Mm01", Protocol.OUCH)
    assert credentials.session_id == 2
    salt, key_hash = credentials.salt, credentials.key_hash
    assert is_right_password(b"SeCrEt", salt=salt, key_hash=key_hash)
    assert not is_right_password(b"secreT2", salt=salt, key_hash=key_hash)


@pytest.mark.parametrize(
    ("user", "bits"), [(b"nobody", Entitlement.ENTER), (b"mm01", Entitlement.READ), (b"mm01", 0)]
)
def test_unknown_or_unentitled_user_is_not_authorized(user: bytes, bits: int) -> None:
    """The answer is the same as for a wrong password, and takes as long."""
    index = directory(bits=bits)
    credentials = index.credentials(user.decode(), Protocol.OUCH)
    assert credentials.session_id == 0
    assert not is_right_password(b"", salt=credentials.salt, key_hash=credentials.key_hash)
    _, actions = checked(login(user=user), index=index)
    assert actions[0] == soupbin.login_rejected(soupbin.REJECT_NOT_AUTHORIZED)
    assert "unknown user or wrong password" in close_of(actions).reason


def test_user_added_since_the_login_is_let_in() -> None:
    """The log knew the user before this gateway did: that is no wrong password."""
    session = Session(directory(bits=0), 0)
    session.receive(login(), S, NOT_AFTER_NS)
    session.use_directory(directory())
    (check,) = session.password_checked(is_right=False, now_ns=S)
    assert check == CheckPassword(b"secret", directory().credentials("MM01", Protocol.OUCH))
    assert session.password_checked(is_right=True, now_ns=S) == [StartLogin(2)]


def test_wrong_password_is_not_authorized() -> None:
    """`J A`, then the server closes."""
    session = Session(directory(), 0)
    session.receive(login(), S, NOT_AFTER_NS)
    actions = session.password_checked(is_right=False, now_ns=S)
    assert actions[0] == soupbin.login_rejected(soupbin.REJECT_NOT_AUTHORIZED)
    assert session.state is State.CLOSED


@pytest.mark.parametrize("session_name", [b"2026112101", b"00000000", b"X"])
def test_another_session_is_not_available(session_name: bytes) -> None:
    """A session of another history must not be answered with today's stream."""
    _, actions = checked(login(session=session_name))
    assert actions[0] == soupbin.login_rejected(soupbin.REJECT_NO_SESSION)
    close_of(actions)


def test_session_that_ended_while_logging_in_is_left_to_the_next_attempt() -> None:
    """The day may change between password and log."""
    session, _ = checked(login(session=NAME))
    actions = session.logged_in(logged_in(0, date=DATE + 1), S, NOT_AFTER_NS)
    assert actions == [close_of(actions)]


def test_a_day_that_the_directory_does_not_know_yet_is_for_the_log_to_refuse() -> None:
    """A new gateway may have an old directory; a refused client would take the day for ended."""
    session, actions = checked(login(session=NAME), index=directory(date=DATE - 1))
    assert actions == [StartLogin(2)]
    actions = session.logged_in(logged_in(0), S, NOT_AFTER_NS)
    assert actions[0] == soupbin.login_accepted(NAME, 1)


def test_current_session_may_be_named() -> None:
    """A reconnecting client names the session it was in."""
    assert live(out_seq=4, packet=login(session=NAME, sequence=5)).state is State.LIVE


def test_client_ahead_of_the_venue_is_refused_loudly() -> None:
    """It has seen what we do not have: never clamp."""
    session, _ = checked(login(sequence=7))
    actions = session.logged_in(logged_in(5), S, NOT_AFTER_NS)
    assert actions[0] == soupbin.login_rejected(soupbin.REJECT_NO_SESSION)
    assert close_of(actions).is_fault


def test_next_number_is_not_ahead() -> None:
    """One past the bound is refused, the bound itself is the normal reconnect."""
    session, _ = checked(login(sequence=6))
    actions = session.logged_in(logged_in(5), S, NOT_AFTER_NS)
    assert actions[0] == soupbin.login_accepted(NAME, 6)
    assert session.state is State.LIVE


def test_sequence_zero_means_only_what_comes_next() -> None:
    """`A` then reports the real start."""
    session, _ = checked(login(sequence=0))
    actions = session.logged_in(logged_in(5), S, NOT_AFTER_NS)
    assert actions[0] == soupbin.login_accepted(NAME, 6)
    assert sent_numbers(session.deliver(record(6), 0, 6)) == [6]


def test_no_login_closes_after_ten_seconds() -> None:
    """A socket without a login holds nothing for long."""
    session = Session(directory(), 0)
    assert session.tick(10 * S - 1) == []
    assert "timed out waiting for a login request" in close_of(session.tick(10 * S)).reason


def test_login_that_is_not_decided_closes() -> None:
    """During a long outage the client shall try again, perhaps elsewhere."""
    session, _ = checked(login())
    assert session.tick(16 * S - 1) == []
    close_of(session.tick(16 * S))


def test_nothing_but_the_answer_goes_out_before_it() -> None:
    """The first packet from the server is `A` or `J`: no heartbeat before."""
    session, _ = checked(login())
    assert session.tick(5 * S) == []


def test_messages_behind_the_login_are_kept_until_it_is_decided() -> None:
    """Some clients do not wait for the answer; their order is not lost."""
    session, actions = checked(login() + ORDER + soupbin.CLIENT_HEARTBEAT_PACKET)
    assert actions == [StartLogin(2)]
    actions = session.logged_in(logged_in(0), S, NOT_AFTER_NS)
    assert [type(action) for action in actions] == [bytes, NewOrder, ResumeReading]


def test_socket_is_read_while_the_login_is_not_decided_up_to_a_bound() -> None:
    """A gateway that does not read misses that the client is gone; what it reads needs memory."""
    session, _ = checked(login())
    packet = soupbin.unsequenced(bytes(1_000))
    size = len(packet) - 2
    for _ in range(bounds.LOGIN_HELD_BYTES_MAX // size):
        assert session.receive(packet, S, NOT_AFTER_NS) == []
    assert session.receive(packet, S, NOT_AFTER_NS) == [PauseReading()]
    assert session.receive(packet, S, NOT_AFTER_NS) == []


def test_malformed_message_behind_the_login_closes() -> None:
    """The same judgement as later."""
    session, _ = checked(login() + soupbin.unsequenced(b"?"))
    actions = session.logged_in(logged_in(0), S, NOT_AFTER_NS)
    assert "malformed" in close_of(actions).reason


def test_login_decided_after_the_client_left_does_nothing() -> None:
    """The link logs such a login out again."""
    session, _ = checked(login())
    session.voided("the client closed the connection")
    assert session.logged_in(logged_in(0), S, NOT_AFTER_NS) == []
    assert session.password_checked(is_right=True, now_ns=S) == []


# ---- input


@pytest.mark.parametrize(
    "packet",
    [
        ORDER,
        soupbin.CLIENT_HEARTBEAT_PACKET,
        soupbin.LOGOUT_PACKET,
        soupbin.login_accepted(b"", 1),
        soupbin.pack(ord("?")),
    ],
)
def test_anything_before_the_login_closes(packet: bytes) -> None:
    """The client speaks first, and only `L`."""
    session = Session(directory(), 0)
    assert close_of(session.receive(packet, S, NOT_AFTER_NS)).is_fault


def test_debug_packets_are_ignored_in_every_state() -> None:
    """`+` is text for people."""
    debug = soupbin.pack(soupbin.DEBUG, b"hello")
    session = Session(directory(), 0)
    assert session.receive(debug, S, NOT_AFTER_NS) == []
    assert live().receive(debug, S, NOT_AFTER_NS) == []


@pytest.mark.parametrize(
    "data",
    [
        b"\x00\x00",
        (CLIENT_FRAME_BYTES_MAX + 1).to_bytes(2, "big"),
        soupbin.unsequenced(b""),
        soupbin.unsequenced(b"O"),
        soupbin.unsequenced(b"?" + bytes(50)),
        soupbin.pack(soupbin.SEQUENCED, b"x"),
        soupbin.END_OF_SESSION_PACKET,
        login(),
    ],
)
def test_malformed_input_closes_with_a_reason(data: bytes) -> None:
    """Whatever was right before it is still submitted."""
    actions = live().receive(ORDER + data + ORDER, S, NOT_AFTER_NS)
    assert [type(action) for action in actions] == [NewOrder, Close]
    assert close_of(actions).is_fault


def test_commands_are_numbered_from_one_without_gaps() -> None:
    """The engine applies only the next number of the epoch."""
    session = live()
    actions = session.receive(ORDER * 3, S, NOT_AFTER_NS)
    actions += session.receive(ORDER, S, NOT_AFTER_NS)
    assert [a.client_seq for a in actions if isinstance(a, NewOrder)] == [1, 2, 3, 4]
    assert all(isinstance(a, NewOrder) and a.not_after_ns == NOT_AFTER_NS for a in actions)


def test_logout_closes_at_once() -> None:
    """`O` is no fault."""
    actions = live().receive(soupbin.LOGOUT_PACKET + ORDER, S, NOT_AFTER_NS)
    assert [type(action) for action in actions] == [Close]
    assert not close_of(actions).is_fault
