"""FIX sessions, over a socket: numbers, gaps, resends, refusals, endings."""

import pytest

from oms.wire.fix import encode
from tests.unit.gateways.fix.test_fix_orders import answer, check, logged_on
from tests.unit.gateways.fix_line import FIX, VENUE, FixLine
from tests.unit.gateways.served_venue import ServedVenue, play


def test_a_test_request_is_answered_under_a_number_of_the_log() -> None:
    async def scenario(served: ServedVenue) -> None:
        line = await logged_on(served)
        line.send(b"1", (b"112", b"HELLO"))
        check(await answer(served, line), "35=0 34=2 112=HELLO")

    play(scenario, FIX)


def test_what_was_sent_is_sent_again_the_same() -> None:
    """Reports with 43=Y and the first time; what is nobody's business twice is filled."""

    async def scenario(served: ServedVenue) -> None:
        line = await logged_on(served)
        line.send(b"1", (b"112", b"ONE"))
        line.enter(1)
        line.enter(2)
        line.send(b"1", (b"112", b"TWO"))
        await served.until(lambda: len(line.messages) == 5)
        line.send(b"2", (b"7", b"1"), (b"16", b"0"))
        await served.until(lambda: len(line.messages) == 9)
        again = line.messages[5:]
        check(again[0], "35=4 34=1 36=3 123=Y 43=Y")
        check(again[3], "35=4 34=5 36=6 123=Y 43=Y")
        for first, second in zip(line.messages[2:4], again[1:3], strict=True):
            assert second[b"43"] == b"Y"
            assert second[b"122"] == first[b"52"]
            changed = {b"9", b"10", b"43", b"52", b"122"}
            assert {t: v for t, v in first.items() if t not in changed} == {
                t: v for t, v in second.items() if t not in changed
            }

    play(scenario, FIX)


def test_only_what_was_asked_for_is_sent_again() -> None:
    async def scenario(served: ServedVenue) -> None:
        line = await logged_on(served)
        for number in range(1, 101):
            line.enter(number)
        await served.until(lambda: len(line.messages) == 101)
        line.send(b"2", (b"7", b"3"), (b"16", b"5"))
        line.enter(101)
        await served.until(lambda: len(line.messages) == 105)
        assert [message[b"34"] for message in line.messages[101:]] == [b"3", b"4", b"5", b"102"]

    play(scenario, FIX)


def test_missing_messages_are_asked_for_once_and_taken_in_order() -> None:
    async def scenario(served: ServedVenue) -> None:
        line = await logged_on(served)
        line.next_number = 4
        line.enter(4)
        line.enter(5)
        check(await answer(served, line), "35=2 34=2 7=2 16=0")
        line.next_number = 2
        line.enter(2)
        line.enter(3)
        await served.until(lambda: len(line.messages) == 6)
        orders = [message[b"11"] for message in line.of_type(b"8")]
        assert orders == [b"order-2", b"order-3", b"order-4", b"order-5"]

    play(scenario, FIX)


def test_a_lost_client_finds_its_numbers_and_reports() -> None:
    """At its next logon both sides go on from where the log has them."""

    async def scenario(served: ServedVenue) -> None:
        first = await logged_on(served)
        first.enter(1)
        await answer(served, first)
        first.drop()
        await served.until(lambda: not served.listener.connections)
        second = await served.connect()
        assert isinstance(second, FixLine)
        second.next_number = 3
        second.login(more=((b"789", b"2"),))
        await served.until(lambda: len(second.messages) == 2)
        check(second.messages[0], "35=A 34=3 789=4")
        check(second.messages[1], "35=8 34=2 43=Y 11=order-1 150=0")
        second.enter(2)
        check(await answer(served, second), "34=4 11=order-2 150=0")

    play(scenario, FIX)


def test_a_number_that_is_too_low_is_named() -> None:
    async def scenario(served: ServedVenue) -> None:
        first = await logged_on(served)
        first.enter(1)
        await answer(served, first)
        first.drop()
        await served.until(lambda: not served.listener.connections)
        line = await served.connect()
        line.login()
        await served.until(lambda: line.is_over)
        assert isinstance(line, FixLine)
        [logout] = line.messages
        check(logout, "35=5")
        assert logout[b"58"] == b"MsgSeqNum too low, expecting 3 but received 1"

    play(scenario, FIX)


def test_numbers_begin_anew_where_both_agree() -> None:
    async def scenario(served: ServedVenue) -> None:
        first = await logged_on(served)
        first.enter(1)
        await answer(served, first)
        first.send(b"5")
        await served.until(lambda: not served.listener.connections)
        line = await served.connect()
        assert isinstance(line, FixLine)
        line.login(more=((b"141", b"Y"),))
        check(await answer(served, line), "35=A 34=1 141=Y")
        line.enter(2)
        check(await answer(served, line), "34=2 11=order-2 150=0")

    play(scenario, FIX)


@pytest.mark.parametrize(
    ("msg_type", "fields", "expected"),
    [
        (b"0", [(b"999", b"HI")], "35=3 371=999 372=0 373=0"),
        (b"0", [(b"11", b"HI")], "35=3 371=11 372=0 373=2"),
        (b"1", [], "35=3 371=112 372=1 373=1"),
        (b"1", [(b"112", b"")], "35=3 371=112 372=1 373=4"),
        (b"1", [(b"112", b"x"), (b"112", b"x")], "35=3 371=112 372=1 373=13"),
        (b"1", [(b"112", b"x" * 65)], "35=3 371=112 372=1 373=5"),
        (b"zz", [], "35=3 372=zz 373=11"),
        (b"R", [(b"131", b"x")], "35=j 372=R 380=3"),
        (b"8", [], "35=3 372=8 373=1"),
    ],
)
def test_what_is_wrong_with_a_message_is_named_and_it_counts(
    msg_type: bytes, fields: list[tuple[bytes, bytes]], expected: str
) -> None:
    async def scenario(served: ServedVenue) -> None:
        line = await logged_on(served)
        line.send(msg_type, *fields)
        check(await answer(served, line), "34=2 45=2 " + expected)
        line.enter(3)
        check(await answer(served, line), "34=3 150=0")

    play(scenario, FIX)


def test_a_garbled_message_is_passed_over_and_asked_for() -> None:
    async def scenario(served: ServedVenue) -> None:
        line = await logged_on(served)
        line.writer.write(b"8=FIX.4.4\x019=18\x0135=0\x0134=2\x01garbled\x0110=000\x01")
        line.next_number = 3
        line.enter(3)
        check(await answer(served, line), "35=2 7=2")

    play(scenario, FIX)


def test_a_logout_is_answered_and_the_line_closed() -> None:
    async def scenario(served: ServedVenue) -> None:
        line = await logged_on(served)
        line.send(b"5")
        check(await answer(served, line), "35=5 34=2")
        await served.until(lambda: line.is_over)

    play(scenario, FIX)


@pytest.mark.parametrize(
    "logon",
    [
        encode(b"FIX.4.4", [(b"35", b"0"), (b"34", b"1")]),
        encode(b"FIX.5.0", [(b"35", b"A"), (b"34", b"1")]),
        encode(b"FIX.4.4", [(b"35", b"A"), (b"34", b"x"), (b"49", b"u1"), (b"56", VENUE)]),
        b"GET / HTTP/1.1\r\n\r\n" * 1000,
    ],
)
def test_who_does_not_begin_with_a_logon_hears_nothing(logon: bytes) -> None:
    async def scenario(served: ServedVenue) -> None:
        line = await served.connect()
        line.writer.write(logon)
        await served.until(lambda: line.is_over)
        assert line.heard == []

    play(scenario, FIX)


@pytest.mark.parametrize(("user", "password"), [("u1", "wrong"), ("nobody", "p1"), ("u1", "")])
def test_wrong_password_is_answered_by_closing_alone(user: str, password: str) -> None:
    """Nothing of it stands in the log: the owner's numbers are as they were."""

    async def scenario(served: ServedVenue) -> None:
        line = await served.connect()
        line.login(user=user, password=password or "x", more=((b"141", b"Y"),))
        await served.until(lambda: line.is_over)
        assert line.heard == []
        owner = await logged_on(served)
        check(owner.messages[0], "34=1")

    play(scenario, FIX)


def test_new_day_ends_the_numbers() -> None:
    async def scenario(served: ServedVenue) -> None:
        line = await logged_on(served)
        line.enter(1)
        await answer(served, line)
        served.venue.new_day()
        await served.until(lambda: bool(line.of_type(b"5")))
        line.send(b"5")
        await served.until(lambda: line.is_over)
        check(line.messages[-2], "35=8 34=3 150=C 39=C")  # it was for the day
        check(line.messages[-1], "35=5 34=4")
        again = await logged_on(served)
        check(again.messages[0], "35=A 34=1")

    play(scenario, FIX)
