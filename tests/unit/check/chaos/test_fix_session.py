"""The FIX client's numbers, when connections are lost and messages with them."""

import pytest

from oms.check.chaos.fix_session import KEPT_MAX, BrokenSession, FixSession, Recovery
from oms.wire.fix import Field, Framer, encode, parse
from oms.wire.fix_values import NS

NOW_NS = 1_790_000_000 * NS


def said(data: bytes) -> list[str]:
    """What was written, the fields that count."""
    messages = [dict(parse(whole) or []) for whole in Framer(1 << 16).receive(data)]
    return [
        " ".join(
            f"{tag}={message[tag.encode()].decode()}"
            for tag in ("35", "34", "43", "36", "11", "112", "789")
            if tag.encode() in message
        )
        for message in messages
    ]


def heard(number: int, msg_type: bytes, *fields: Field) -> bytes:
    """A message of the venue."""
    return encode(b"FIX.4.4", [(b"35", msg_type), (b"34", b"%d" % number), *fields])


@pytest.fixture
def session() -> FixSession:
    """Logged on, with orders `a` and `b` sent and a heartbeat between them, and 2 to 4 heard."""
    session = FixSession("U1", "secret", heartbeat_s=10)
    assert said(session.log_on(NOW_NS)) == ["35=A 34=1 789=1"]
    session.receive(heard(1, b"A", (b"789", b"2")), NOW_NS)
    session.send(b"D", [(b"11", b"a")], NOW_NS)
    session.send(b"0", [], NOW_NS)
    session.send(b"D", [(b"11", b"b")], NOW_NS)
    for number in (2, 3, 4):
        session.receive(heard(number, b"8"), NOW_NS)
    return session


def test_what_the_venue_lacks_is_sent_again_and_the_rest_filled(session: FixSession) -> None:
    assert said(session.log_on(NOW_NS)) == ["35=A 34=5 789=5"]
    _, answer = session.receive(heard(5, b"A", (b"789", b"2")), NOW_NS)
    assert said(answer) == [
        "35=D 34=2 43=Y 11=a", "35=4 34=3 43=Y 36=4", "35=D 34=4 43=Y 11=b", "35=4 34=5 43=Y 36=6",
    ]  # fmt: skip


def test_who_repeats_requests_itself_has_all_of_it_filled(session: FixSession) -> None:
    session.sends_again = False
    session.log_on(NOW_NS)
    _, answer = session.receive(heard(5, b"A", (b"789", b"2")), NOW_NS)
    assert said(answer) == ["35=4 34=2 43=Y 36=6"]


def test_what_came_meanwhile_is_heard_before_what_is_new(session: FixSession) -> None:
    """The Logon's answer stands behind it in the numbers, and comes first."""
    session.log_on(NOW_NS)
    data = heard(7, b"A", (b"789", b"6"))
    data += heard(5, b"8", (b"43", b"Y"), (b"11", b"a")) + heard(6, b"4", (b"36", b"7"))
    news, answer = session.receive(data + heard(8, b"8", (b"11", b"b")), NOW_NS)
    assert [message.get(b"11") for message in news] == [None, b"a", b"b"]
    assert (answer, session.expected) == (b"", 9)


def test_a_hole_ends_the_connection(session: FixSession) -> None:
    with pytest.raises(BrokenSession, match="expected MsgSeqNum 5, but received 6"):
        session.receive(heard(6, b"8"), NOW_NS)


def test_what_was_heard_is_not_heard_again(session: FixSession) -> None:
    """A number that came before needs PossDupFlag (43=Y): without it the session is broken."""
    assert session.receive(heard(4, b"8", (b"43", b"Y")), NOW_NS) == ([], b"")
    with pytest.raises(BrokenSession):
        session.receive(heard(4, b"8"), NOW_NS)


def test_questions_are_answered(session: FixSession) -> None:
    _, answer = session.receive(heard(5, b"1", (b"112", b"HELLO")), NOW_NS)
    assert said(answer) == ["35=0 34=5 112=HELLO"]
    _, answer = session.receive(heard(6, b"2", (b"7", b"4"), (b"16", b"0")), NOW_NS)
    assert said(answer) == ["35=D 34=4 43=Y 11=b", "35=4 34=5 43=Y 36=6"]


def test_heartbeats_and_silence(session: FixSession) -> None:
    assert session.tick(NOW_NS + 9 * NS) == b""
    assert said(session.tick(NOW_NS + 10 * NS)) == ["35=0 34=5"]
    assert not session.is_silent(NOW_NS + 24 * NS)
    assert session.is_silent(NOW_NS + 25 * NS)


def test_so_many_messages_can_be_sent_again(session: FixSession) -> None:
    """Older ones are filled."""
    for _ in range(KEPT_MAX):
        session.send(b"D", [(b"11", b"c")], NOW_NS)
    _, answer = session.receive(heard(5, b"2", (b"7", b"1"), (b"16", b"0")), NOW_NS)
    first, *others = said(answer)
    assert first == "35=4 34=1 43=Y 36=5"
    assert len(others) == KEPT_MAX


def test_without_tag_789_new_messages_wait_for_the_requested_ones(session):
    session.recovery = Recovery.RESEND_REQUEST
    assert said(session.log_on(NOW_NS)) == ["35=A 34=5"]
    _, request = session.receive(heard(6, b"A") + heard(7, b"8"), NOW_NS)
    assert b"\x017=5\x0116=5\x01" in request
    news, _ = session.receive(heard(5, b"8", (b"43", b"Y")), NOW_NS)
    assert [one[b"34"] for one in news] == [b"5", b"7"]


def test_a_logon_with_a_low_number_is_refused(session):
    session.recovery = Recovery.RESEND_REQUEST
    session.log_on(NOW_NS)
    _, answers = session.receive(heard(1, b"A") + heard(2, b"2", (b"7", b"1")), NOW_NS)
    assert said(answers) == ["35=5 34=6"]
    assert session.has_old_numbers


def test_a_gap_fill_never_replaces_a_request_of_the_same_connection(session):
    session.recovery, session.sends_again = Recovery.RESEND_REQUEST, False
    session.log_on(NOW_NS)
    session.receive(heard(5, b"A"), NOW_NS)
    session.send(b"D", [(b"11", b"b")], NOW_NS)
    _, answers = session.receive(heard(6, b"2", (b"7", b"4")), NOW_NS)
    assert said(answers) == ["35=4 34=4 43=Y 36=6", "35=D 34=6 43=Y 11=b"]
