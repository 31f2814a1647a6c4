"""What a Logon proposes, as the log keeps it, and which FIX a session speaks."""

import pytest

from oms.gateways.fix.inbound import NUMBER_MAX
from oms.gateways.fix.proposal import Proposal
from oms.gateways.fix.texts import CURRENT
from oms.gateways.fix.versions import VERSIONS, version_fields
from oms.messages.enums import FixVersion
from oms.wire.fix import Field, encode, parse
from tests.unit.gateways.fix.test_fix_orders import answer, check
from tests.unit.gateways.fix_agreement import agree
from tests.unit.gateways.fix_line import FIX, FixLine
from tests.unit.gateways.served_venue import ServedVenue, play

LOGON = {b"8": b"FIX.4.4", b"34": b"7", b"98": b"0", b"108": b"30"}


@pytest.mark.parametrize(
    ("said", "agreed", "answered"),
    [
        ({}, FixVersion.EITHER, "A 98=0 108=30"),
        ({b"34": b"9", b"789": b"5"}, FixVersion.FIX44, "A 98=0 108=30 789=7"),
        ({b"789": b"5"}, FixVersion.FIX44, "A 98=0 108=30 789=8"),
        ({b"34": b"01", b"141": b"Y", b"789": b"1"}, FixVersion.FIX44, "5 58=MsgSeqNum too low"),
        ({b"141": b"Y"}, FixVersion.EITHER, "5 58=ResetSeqNumFlag (141) requires MsgSeqNum 1"),
        (
            {b"789": b"6"},
            FixVersion.EITHER,
            "5 58=NextExpectedMsgSeqNum (789) too high, the venue's next MsgSeqNum is 5",
        ),
        ({b"789": b"9" * 18}, FixVersion.EITHER, "5 58=NextExpectedMsgSeqNum (789) too high"),
        ({b"98": b"1"}, FixVersion.EITHER, "5 58=EncryptMethod (98) must be 0"),
        ({b"108": b"3600"}, FixVersion.EITHER, "A 98=0 108=3600"),
        ({b"108": b"3601"}, FixVersion.EITHER, "5 58=HeartBtInt (108) must be 0 to 3600"),
        ({b"108": b"-1"}, FixVersion.EITHER, "5 58=HeartBtInt (108) must be 0 to 3600"),
        ({b"108": b"9" * 18}, FixVersion.EITHER, "5 58=HeartBtInt (108) must be 0 to 3600"),
        (
            {},
            FixVersion.FIX42,
            "5 58=BeginString (8) must be FIX.4.2 for this session, not FIX.4.4",
        ),
    ],
)
def test_who_reads_the_log_gives_the_answer_that_the_client_got(
    said: dict[bytes, bytes], agreed: FixVersion, answered: str
) -> None:
    """The client's number 7 is expected, and ours is 5."""
    proposal = Proposal.of(LOGON | said, agreed)
    msg_type, body = proposal.answer(CURRENT.logon, expected=7, next_number=5)
    text = " ".join([msg_type.decode(), *(f"{tag.decode()}={v.decode()}" for tag, v in body)])
    assert text.startswith(answered)
    assert msg_type == b"5" or text == answered
    options = proposal.login_options(is_valid=not proposal.wrong_terms(CURRENT.logon))
    assert Proposal.of_login(msg_seq=proposal.number, options=options) == proposal


@pytest.mark.parametrize(
    ("said", "always_begins_anew", "is_let_in"),
    [
        ({}, False, False),
        ({}, True, True),  # by agreement: what is missing is asked for
        ({b"789": b"1"}, False, True),  # it expects our first message: nothing is lost
        ({b"789": b"3"}, False, False),
        ({b"34": b"1"}, False, True),
    ],
)
def test_a_first_logon_with_another_number_counts_on_from_a_day_that_is_over(
    said: dict[bytes, bytes], *, always_begins_anew: bool, is_let_in: bool
) -> None:
    proposal = Proposal.of(LOGON | said, FixVersion.EITHER, always_begins_anew=always_begins_anew)
    msg_type, body = proposal.answer(CURRENT.logon, expected=1, next_number=5)
    assert msg_type == (b"A" if is_let_in else b"5")
    assert is_let_in or b"expecting 1 but received 7" in dict(body)[b"58"]
    options = proposal.login_options(is_valid=True)
    assert Proposal.of_login(msg_seq=proposal.number, options=options) == proposal


def test_a_login_that_came_of_no_logon_proposes_nothing() -> None:
    assert Proposal.of_login(msg_seq=NUMBER_MAX, options=1) is None


def log_on(line: FixLine, begin_string: bytes) -> None:
    """FIX 4.2 has the password elsewhere."""
    line.begin_string, line.user = begin_string, b"u1"
    in_42: tuple[Field, ...] = ((b"95", b"2"), (b"96", b"p1"))
    proof = in_42 if begin_string == b"FIX.4.2" else ((b"554", b"p1"),)
    version = version_fields(VERSIONS[begin_string])
    line.send(b"A", *proof, (b"98", b"0"), (b"108", b"0"), (b"141", b"Y"), *version)


@pytest.mark.parametrize(
    ("agreed", "right", "wrong"),
    [
        (FixVersion.FIX44, b"FIX.4.4", b"FIX.4.2"),
        (FixVersion.FIX42, b"FIX.4.2", b"FIX.4.4"),
        (FixVersion.FIX50SP2, b"FIXT.1.1", b"FIX.4.4"),
        (FixVersion.FIX44, b"FIX.4.4", b"FIXT.1.1"),
    ],
)
def test_a_session_speaks_what_was_agreed(agreed: FixVersion, right: bytes, wrong: bytes) -> None:
    """The other version is refused in its own words, and changes no number."""

    async def scenario(served: ServedVenue) -> None:
        before, refused, after = [await served.connect() for _ in range(3)]
        assert isinstance(before, FixLine)
        assert isinstance(refused, FixLine)
        assert isinstance(after, FixLine)
        log_on(before, wrong)  # nothing is agreed: either will do
        check(await answer(served, before), "35=A 34=1")
        before.drop()
        await served.until(lambda: len(served.listener.connections) == 2)
        agree(served.venue, version=agreed)
        log_on(refused, wrong)
        logout = await answer(served, refused)
        check(logout, f"8={wrong.decode()} 35=5 34=2")
        assert logout[b"58"].startswith(b"BeginString (8) must be " + right)
        log_on(after, right)
        check(await answer(served, after), f"8={right.decode()} 35=A 34=1 141=Y")

    play(scenario, FIX)


@pytest.mark.parametrize(
    ("begin_string", "is_told"),
    [(b"FIX.5.0SP2", True), (b"FIX.4.3", True), (b"FIX.4.0", True), (b"FIX.3.9", False)],
)
def test_who_speaks_another_version_is_told_which_ones_there_are(
    begin_string: bytes, *, is_told: bool
) -> None:
    async def scenario(served: ServedVenue) -> None:
        line = await served.connect()
        data = encode(begin_string, [
            (b"35", b"A"), (b"34", b"1"), (b"49", b"u1"), (b"56", b"QUORATE"), (b"98", b"0"),
            (b"108", b"30"),
        ])  # fmt: skip
        heard = []
        line.take = heard.append  # type: ignore[method-assign]
        line.writer.write(data)
        await served.until(lambda: b"" in heard or line.reader.at_eof())
        answer = parse(b"".join(heard)) if is_told else []
        said = dict(answer or [])
        text = b"BeginString (8) must be FIX.4.2, FIX.4.4 or FIXT.1.1"
        assert said.get(b"58") == (text if is_told else None)
        assert said.get(b"8") == (begin_string if is_told else None)

    play(scenario, FIX)
