"""What a counterparty's engineer gets wrong on the first day is named, with its cure."""

import json

import pytest

from oms.wire.fix import Field, encode
from oms.wire.fix_values import write_time
from tests.support.link_venue import NOW_NS
from tests.unit.gateways.fix.test_fix_orders import answer, logged_on
from tests.unit.gateways.fix_line import FIX, FixLine
from tests.unit.gateways.served_venue import ServedVenue, play

LOGON = {
    b"35": b"A", b"34": b"1", b"49": b"u1", b"52": write_time(NOW_NS), b"56": b"QUORATE",
    b"98": b"0", b"108": b"30", b"554": b"p1",
}  # fmt: skip
LATE = write_time(NOW_NS + 3600 * 10**9)

NO_LOGON = "the first message must be a FIX.4.2, FIX.4.4 or FIXT.1.1 Logon"


@pytest.mark.parametrize(
    ("begin_string", "said", "reason"),
    [
        (b"FIX.3.9", {}, NO_LOGON),
        (b"FIX.4.4", {b"35": b"0"}, NO_LOGON),
        (b"FIX.4.4", {b"56": b"VENUE"}, "TargetCompID (56) of the Logon must be QUORATE"),
        (
            b"FIX.4.4", {b"52": LATE},
            "SendingTime (52) of the Logon is more than 120 s from the venue's time",
        ),
        (b"FIX.4.4", {b"34": b"0"}, "MsgSeqNum (34) of the Logon must be 1 or more"),
        (b"FIX.4.4", {b"108": b""}, "Tag specified without a value in the Logon: field 108"),
        (b"FIX.4.4", {b"554": b"p2"}, "unknown user or wrong password"),
    ],
)  # fmt: skip
def test_the_gateway_says_why_a_logon_was_answered_by_closing(
    begin_string: bytes, said: dict[bytes, bytes], reason: str
) -> None:
    async def scenario(served: ServedVenue) -> None:
        line = await served.connect()
        line.writer.write(encode(begin_string, (LOGON | said).items()))
        await served.until(lambda: line.is_over)
        assert not line.heard
        said_last = json.loads(served.log.getvalue().splitlines()[-1])
        assert (said_last["event"], said_last["reason"]) == ("connection_closed", reason)

    play(scenario, FIX)


@pytest.mark.parametrize("begin_string", [b"FIX.4.2", b"FIX.4.4"])
def test_name_and_password_stand_where_most_clients_have_them(begin_string: bytes) -> None:
    """In FIX 4.2, which has no fields for them, too."""

    async def scenario(served: ServedVenue) -> None:
        line = await served.connect()
        line.begin_string = begin_string
        line.writer.write(encode(begin_string, (LOGON | {b"553": b"u1"}).items()))
        await served.until(lambda: bool(line.heard))
        assert line.messages[0][b"35"] == b"A"

    play(scenario, FIX)


def change(line: FixLine, msg_type: bytes, name: bytes, meant: bytes, *fields: Field) -> None:
    """A replace or a cancel of a buy order for OAK, or what differs of it."""
    said = {
        b"11": name, b"41": meant, b"55": b"OAK", b"54": b"1", b"60": write_time(NOW_NS),
        b"38": b"5", **({b"40": b"2", b"44": b"99"} if msg_type == b"G" else {}),
    }  # fmt: skip
    line.send(msg_type, *(said | dict(fields)).items())


ID_USED = "CLIENT_ORDER_ID_USED: ClOrdID (11) was already used for another request"


@pytest.mark.parametrize("msg_type", [b"F", b"G"])
@pytest.mark.parametrize(
    ("name", "meant", "text"),
    [
        (b"order-2", b"order-2", ID_USED),
        (b"order-1", b"order-2", ID_USED),
        (
            b"change-1", b"order-1",
            "ORDER_NOT_CANCELABLE: the order is open, but its current ClOrdID is order-2",
        ),
    ],
)  # fmt: skip
def test_a_change_by_a_wrong_id_is_answered(
    msg_type: bytes, name: bytes, meant: bytes, text: str
) -> None:
    """By the id that its order has, or had before it was replaced."""

    async def scenario(served: ServedVenue) -> None:
        line = await logged_on(served)
        line.enter(1)
        await answer(served, line)
        line.replace(1, 2, qty=8)
        await answer(served, line)
        change(line, msg_type, name, meant)
        refused = await answer(served, line)
        assert refused[b"35"] == b"9", refused
        said = {tag: refused[tag] for tag in (b"11", b"41", b"39", b"58")}
        assert said == {b"11": name, b"41": meant, b"39": b"0", b"58": text.encode()}

    play(scenario, FIX)


OTHER_ORDER = [
    (
        (b"55", b"ELM"),
        b"UNKNOWN_INSTRUMENT: Symbol (55) or another security identifier does not match the order",
    ),
    ((b"54", b"2"), b"BAD_SIDE: Side (54) does not match the order"),
    (
        (b"1", b"A2"),
        (
            b"NOT_ENTITLED: Account (1) does not match the order,"
            b" or you lack permission to trade for it"
        ),
    ),
]


@pytest.mark.parametrize("msg_type", [b"F", b"G"])
@pytest.mark.parametrize(("wrong", "text"), OTHER_ORDER)
def test_a_change_that_describes_another_order_is_told_what_differs(
    msg_type: bytes, wrong: Field, text: bytes
) -> None:
    async def scenario(served: ServedVenue) -> None:
        line = await logged_on(served)
        line.enter(1)
        await answer(served, line)
        change(line, msg_type, b"change-1", b"order-1", wrong)
        refused = await answer(served, line)
        assert (refused[b"35"], refused[b"39"], refused[b"58"]) == (b"9", b"0", text)

    play(scenario, FIX)


@pytest.mark.parametrize(
    ("first", "last", "tag"), [(b"0", b"0", b"7"), (b"0", b"1", b"7"), (b"3", b"2", b"16")]
)
def test_a_wish_for_messages_that_cannot_be_is_refused(
    first: bytes, last: bytes, tag: bytes
) -> None:
    """Without a refusal the client would wait for ever."""

    async def scenario(served: ServedVenue) -> None:
        line = await logged_on(served)
        line.send(b"2", (b"7", first), (b"16", last))
        refused = await answer(served, line)
        assert (refused[b"35"], refused[b"371"], refused[b"373"]) == (b"3", tag, b"5")

    play(scenario, FIX)
