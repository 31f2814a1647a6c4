"""Whose session it is, and where both sides' numbers stand, when a client does the unusual."""

import pytest

from oms.gateways.fix.inbound import NUMBER_MAX
from oms.messages.commands import RefusedRequest, SessionMessage
from oms.messages.link import ReplaySession
from tests.unit.gateways.fix.test_fix_orders import answer, check, logged_on
from tests.unit.gateways.fix_line import FIX, FixLine
from tests.unit.gateways.served_venue import ServedVenue, play


async def pass_time(served: ServedVenue, seconds: float) -> None:
    """A tenth of a second a turn; the TCP side has its own timer."""
    for _ in range(round(seconds * 10)):
        served.venue.clock.now_ns += 100_000_000
        for connection in served.listener.connections:
            connection.tick(served.venue.clock.now_ns)
        await served.until(lambda: True)


async def with_heartbeats(served: ServedVenue) -> FixLine:
    """Logged on, with 30 seconds between heartbeats."""
    line = await served.connect()
    assert isinstance(line, FixLine)
    line.login(heartbeat_s=30)
    check(await answer(served, line), "35=A 108=30")
    return line


def test_a_client_that_is_heard_keeps_its_session() -> None:
    """A second connection hears nothing and changes nothing."""

    async def scenario(served: ServedVenue) -> None:
        first = await with_heartbeats(served)
        second = await served.connect()
        second.login()
        await served.until(lambda: second.is_over)
        assert second.heard == []
        first.enter(1)
        check(await answer(served, first), "34=2 150=0 11=order-1")

    play(scenario, FIX)


def test_a_client_that_is_silent_loses_its_session() -> None:
    async def scenario(served: ServedVenue) -> None:
        first = await with_heartbeats(served)
        await pass_time(served, 37)  # 1.2 times 30 s
        check(first.messages[-1], "35=1 112=TEST")
        second = await served.connect()
        assert isinstance(second, FixLine)
        second.next_number = 2
        second.login(more=((b"789", b"1"),))
        await served.until(lambda: first.is_over and bool(second.messages))
        check(second.messages[0], "35=A")

    play(scenario, FIX)


def test_silence_is_asked_about_once_and_then_over() -> None:
    """Our own heartbeats go on meanwhile."""

    async def scenario(served: ServedVenue) -> None:
        line = await with_heartbeats(served)
        await pass_time(served, 71)
        kinds = [message[b"35"] for message in line.messages]
        assert kinds == [b"A", b"0", b"1", b"0"]
        await pass_time(served, 2)
        await served.until(lambda: line.is_over)

    play(scenario, FIX)


def test_numbers_begin_anew_in_the_middle_of_a_session() -> None:
    """What was asked for before is answered before; what is sent behind it comes behind it."""

    async def scenario(served: ServedVenue) -> None:
        line = await logged_on(served)
        line.enter(1)
        line.next_number = 1
        line.login(more=((b"141", b"Y"),))
        line.enter(2)
        await served.until(lambda: len(line.messages) == 5)
        check(line.messages[1], "34=2 11=order-1 150=0")
        check(line.messages[2], "35=A 34=1 141=Y")
        check(line.messages[3], "34=2 148=REPORTS_MISSING")  # The first report crossed the reset.
        check(line.messages[4], "34=3 11=order-2 150=0")
        line.send(b"2", (b"7", b"2"), (b"16", b"0"))
        await served.until(lambda: any(isinstance(r, ReplaySession) for r in requests(served)))
        [asked] = [r for r in requests(served) if isinstance(r, ReplaySession)]
        assert asked.began_ns > 0  # a node that is behind has other messages under these numbers
        assert len(served.listener.connections) == 1

    play(scenario, FIX)


def requests(served: ServedVenue) -> list[object]:
    return [request for _, request in served.venue.requests]


@pytest.mark.parametrize(
    "logon", [((b"141", b"Y"), (b"789", b"7")), ((b"141", b"Y"), (b"383", b"x"))]
)
def test_a_logon_that_is_refused_resets_nothing(logon: tuple[tuple[bytes, bytes], ...]) -> None:
    async def scenario(served: ServedVenue) -> None:
        owner = await logged_on(served)
        owner.enter(1)
        await answer(served, owner)
        owner.drop()
        await served.until(lambda: not served.listener.connections)
        line = await served.connect()
        line.login(more=logon)
        await served.until(lambda: line.is_over)
        again = await served.connect()
        assert isinstance(again, FixLine)
        again.next_number = 3
        again.login()
        check(await answer(served, again), "35=A")
        assert int(again.messages[0][b"34"]) >= 3

    play(scenario, FIX)


@pytest.mark.parametrize("number", [NUMBER_MAX + 1, 10**17, 10**30])
def test_a_number_that_the_log_cannot_say_ends_one_session(number: int) -> None:
    """Commands of all sessions go to the leader in one frame: this one must not spoil it."""

    async def scenario(served: ServedVenue) -> None:
        other = await logged_on(served, "u2")
        line = await logged_on(served)
        line.send(b"4", (b"36", b"%d" % number))
        check(await answer(served, line), "35=3 373=5 371=36")
        line.enter(1, _34=str(number))
        line.send(b"0", number=number)
        await served.until(lambda: line.is_over)
        third = await served.connect()
        assert isinstance(third, FixLine)
        third.next_number = number
        third.login()
        await served.until(lambda: third.is_over)
        other.enter(1)
        check(await answer(served, other), "150=0")

    play(scenario, FIX)


def test_a_repeat_says_when_it_was_sent_first() -> None:
    async def scenario(served: ServedVenue) -> None:
        line = await logged_on(served)
        line.enter(1)
        await answer(served, line)
        line.send(b"0", (b"43", b"Y"), number=2)
        check(await answer(served, line), "35=3 45=2 371=122 373=1")
        line.send(b"0", (b"43", b"Y"), (b"122", b"20260101-00:00:00"), number=2)
        line.enter(2)
        check(await answer(served, line), "11=order-2 150=0")
        line.send(b"0", (b"43", b"Y"), (b"122", b"20990101-00:00:00"), number=2)
        check(await answer(served, line), "35=3 45=2 373=10")
        await served.until(lambda: line.is_over)
        check(line.messages[-1], "35=5")

    play(scenario, FIX)


def test_a_reject_goes_back_the_way_its_message_came() -> None:
    async def scenario(served: ServedVenue) -> None:
        line = await logged_on(served)
        line.send(b"0", (b"115", b"DESK"), (b"116", b"ANN"), (b"999", b"x"))
        check(await answer(served, line), "35=3 128=DESK 129=ANN 371=999 373=0")
        assert line.messages[-1][b"58"] == b"Invalid tag number"
        line.send(b"0", (b"128", b"D" * 40), (b"145", b"HERE"), (b"-1", b"x"))
        check(await answer(served, line), "35=3 144=HERE 371=-1 373=0")
        assert line.messages[-1][b"58"] == b"Invalid tag number"

    play(scenario, FIX)


def test_what_the_log_did_not_say_is_not_waited_for() -> None:
    """A venue on its disk's reserve sends no heartbeats, and requests no missing messages."""

    async def scenario(served: ServedVenue) -> None:
        line = await with_heartbeats(served)
        is_squeezed = True

        def step() -> None:
            served.venue.run()
            if is_squeezed:
                served.venue.pushed = [
                    RefusedRequest(
                        one.session_id, one.conn_epoch, one.client_seq, one.not_after_ns, 0, 1
                    )
                    if isinstance(one, SessionMessage)
                    else one
                    for one in served.venue.pushed
                ]
            original()

        original, served.venue.step = served.venue.step, step  # type: ignore[method-assign]
        line.next_number = 3
        line.enter(3)
        await pass_time(served, 1)
        assert len(line.messages) == 1
        is_squeezed = False
        await pass_time(served, 10)
        check(line.messages[-1], "35=2 7=2")
        line.next_number = 2
        line.enter(2)
        check(await answer(served, line), "11=order-2 150=0")

    play(scenario, FIX)


@pytest.mark.parametrize("again", [(b"5",), (b"A", (b"141", b"Y")), (b"1", (b"112", b"X"))])
def test_an_administrative_message_that_comes_again_only_counts(
    again: tuple[bytes, *tuple[tuple[bytes, bytes], ...]],
) -> None:
    """Old engines answer a ResendRequest with them: a Logout of then ends nothing now."""

    async def scenario(served: ServedVenue) -> None:
        line = await logged_on(served)
        line.enter(1, _34="3")
        line.next_number = 3
        line.enter(2)
        check(await answer(served, line), "35=2 7=2")
        kind, *fields = again
        logon = ((b"98", b"0"), (b"108", b"0"), (b"554", b"p1")) if kind == b"A" else ()
        old = (b"43", b"Y"), (b"122", b"20260921-12:00:00")
        line.send(kind, *old, *logon, *fields, number=2)
        check(await answer(served, line), "35=8 34=3 11=order-2 150=0")

    play(scenario, FIX)
